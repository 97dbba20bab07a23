/* http_tls.c - loads and checks the TLS identity of an HTTP client. */
#include "util/net/http_tls.h"

#include "util/base/str.h"
#include "util/files/file.h"
#include "util/net/pem.h"

static int read_pair(struct http_tls *id, const struct http_options *o,
                     struct err *e)
{
	if (str_is_set(o->cert_file) != str_is_set(o->key_file))
		return err_set(e, ERR_USAGE, "a client certificate and its key "
		               "must be given together");
	if (!str_is_set(o->cert_file))
		return 0;
	if (pem_read_certs(o->cert_file, "certificate", &id->cert, e) < 0 ||
	    pem_read_key(o->key_file, &id->key, e) < 0)
		return -1;
	if (pem_match(&id->cert, &id->key))
		return 0;
	return pem_refuse_pair(o->cert_file, o->key_file, e);
}

static int copy(const char *text, char **out, struct err *e)
{
	if (text == NULL)
		return 0;
	*out = strdup(text);
	return *out == NULL ? err_nomem(e) : 0;
}

int http_tls_init(struct http_tls *id, const struct http_options *o,
                  struct err *e)
{
	id->ca = id->cert = id->key = (struct buf)BUF_INIT(BUF_MAX_CONFIG);
	if (str_is_set(o->ca_file) &&
	    pem_read_certs(o->ca_file, "CA", &id->ca, e) < 0)
		return -1;
	if (read_pair(id, o, e) < 0)
		return -1;
	id->any_server = o->any_server;
	return copy(o->unix_socket, &id->unix_socket, e) < 0 ? -1
	       : copy(o->name, &id->name, e);
}

void http_tls_clear(struct http_tls *id)
{
	buf_close(&id->ca);
	buf_close(&id->cert);
	file_wipe(&id->key);
	free(id->unix_socket);
	free(id->name);
	id->unix_socket = id->name = NULL;
}
