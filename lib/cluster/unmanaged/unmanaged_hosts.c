/* unmanaged_hosts.c - parse the value of --ssh. */
#include "cluster/unmanaged/unmanaged_hosts.h"

#include "util/base/str.h"
#include "util/files/memfile.h"
#include "util/formats/jsonout.h"
#include "util/net/url.h"

static bool is_port(const char *text)
{
	const size_t digits = strspn(text, "0123456789");

	return digits > 0 && digits <= 5 && text[digits] == '\0' &&
	       text[0] != '0' && strtoul(text, NULL, 10) <= 65535;
}

static bool is_user(const char *text)
{
	return text[0] != '\0' && text[0] != '-' && url_is_one_word(text);
}

/* Cut the port, or else NULL, and the brackets of an IPv6 address off. */
static char *cut_port(char **host)
{
	char *colon = strrchr(*host, ':'), *end = strchr(*host, ']');

	if ((*host)[0] == '[' && end != NULL &&
	    (end[1] == '\0' || end[1] == ':')) {
		++*host;
		*end = '\0';
		return end[1] == ':' ? end + 2 : NULL;
	}
	if (colon == NULL || colon != strchr(*host, ':'))
		return NULL;
	*colon = '\0';
	return colon + 1;
}

static int put_node(struct jsonout *o, const char *item, size_t len,
                    struct err *e)
{
	char text[400], *host = text, *at, *port;

	str_copy_upto(text, sizeof(text), item, len);
	at = strrchr(text, '@');
	if (at != NULL) {
		*at = '\0';
		host = at + 1;
	}
	port = cut_port(&host);
	if (len >= sizeof(text) || !config_is_host(host) || host[0] == '-' ||
	    (at != NULL && !is_user(text)) || (port != NULL && !is_port(port)))
		return err_set(e, ERR_USAGE, "--ssh: '%.*s' is not of the form "
		               "[USER@]HOST[:PORT]", len > 100 ? 100 : (int)len,
		               item);
	jsonout_object(o, NULL);
	jsonout_str(o, "address", host);
	if (at != NULL)
		jsonout_str(o, "user", text);
	if (port != NULL)
		jsonout_str(o, "port", port);
	jsonout_raw(o, "role", "[\"etcd\"]");
	jsonout_end(o);
	return 0;
}

static int print_nodes(const char *list, struct buf *out, struct err *e)
{
	struct jsonout o = JSONOUT_INIT(out, 1);
	const char *item;
	size_t len, count = 0;

	jsonout_object(&o, NULL);
	jsonout_list(&o, "nodes");
	for (; str_list_next(&list, ",", &item, &len); count++)
		if (put_node(&o, item, len, e) < 0)
			return -1;
	jsonout_end(&o);
	jsonout_end(&o);
	if (count == 0)
		return err_set(e, ERR_USAGE, "--ssh names no host");
	return buf_check(out, e);
}

int unmanaged_hosts_parse(struct config *out, const char *list, struct err *e)
{
	AUTO(buf_close) struct buf text = BUF_INIT(BUF_MAX_TEXT);
	AUTO(memfile_close) struct memfile file = MEMFILE_INIT;
	AUTO(diag_clear) struct diag notes = DIAG_INIT;

	if (print_nodes(list, &text, e) < 0 ||
	    memfile_open(&file, text.data, text.len, e) < 0 ||
	    config_read(out, file.path, &notes, e) < 0)
		return -1;
	out->unmanaged = true;
	/* Messages, the lock and local directories identify a host by its
	 * address. */
	for (size_t i = 0; i < out->count; i++)
		for (size_t k = 0; k < i; k++)
			if (strcmp(out->nodes[i].address,
			           out->nodes[k].address) == 0)
				return err_set(e, ERR_USAGE, "--ssh names %s "
				               "twice", out->nodes[i].address);
	return 0;
}
