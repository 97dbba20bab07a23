/* client_cert.c - renew the client certificate of a kubeconfig. */
#include "cluster/rebuild/client_cert.h"

#include "cluster/kube/kubeconfig_in.h"
#include "cluster/rebuild/word_map.h"
#include "util/base/base64.h"
#include "util/files/atomic_file.h"
#include "util/files/file.h"
#include "util/net/pem.h"

enum { DAY_S = 86400, VALIDITY_S = 365 * DAY_S };

int client_cert_sign(const struct buf *pem, const struct cert_pair *ca,
                     int64_t now, struct buf *out, struct err *e)
{
	const struct cert_spec spec = {
		.from = now - DAY_S, .until = now + VALIDITY_S,
	};

	if (!cert_is_signed_by(pem, &ca->cert))
		return err_set(e, ERR_REFUSED, "this cluster's CA did not "
		               "issue the certificate");
	return cert_renew(pem, &spec, ca, out, e);
}

/* The kubelet requires its current certificate to remain a symbolic link. */
static int edit(const char *file, const char *from, const char *to,
                struct err *e)
{
	AUTO(file_wipe) struct buf text = BUF_INIT(BUF_MAX_CONFIG);
	char path[PATH_MAX];
	struct stat st;
	int rc;

	if (realpath(file, path) == NULL || stat(path, &st) < 0)
		return err_sys(e, "cannot find '%s'", file);
	if (file_read(path, &text, e) < 0)
		return -1;
	rc = word_map_replace(&text, from, to, e);
	if (rc == 0)
		return err_set(e, ERR_REFUSED, "the certificate in '%s' has an "
		               "unsupported encoding", path);
	if (rc < 0 ||
	    atomic_file_save(path, &text, st.st_mode & 0777, true, e) < 0)
		return -1;
	if (geteuid() == 0 && chown(path, st.st_uid, st.st_gid) < 0)
		return err_sys(e, "cannot set the owner of '%s'", path);
	return 0;
}

static void add_first_block(struct buf *out, const char *pem)
{
	const char *block;
	size_t len;

	if (cert_next(&pem, &block, &len))
		buf_append(out, block, len);
}

int client_cert_replace(const char *file, const struct buf *pem, struct err *e)
{
	AUTO(kubeconfig_in_close) struct kubeconfig_in k = { .insecure = 0 };
	AUTO(file_wipe) struct buf old = BUF_INIT(BUF_MAX_CONFIG);
	AUTO(file_wipe) struct buf from = BUF_INIT(BUF_MAX_TEXT);
	AUTO(buf_close) struct buf to = BUF_INIT(BUF_MAX_TEXT);

	if (kubeconfig_in_read(&k, file, NULL, e) < 0 ||
	    pem_read_certs(k.cert.path, "certificate", &old, e) < 0)
		return -1;
	if (!cert_share_key(&old, pem))
		return err_set(e, ERR_REFUSED, "the key of '%s' has just "
		               "changed", k.user_file);
	if (k.cert.data.fd >= 0) {
		if (file_read(k.cert.path, &from, e) < 0)
			return -1;
		base64_encode(&to, pem->data, pem->len, false);
	} else {
		add_first_block(&from, old.data);
		add_first_block(&to, pem->data);
	}
	if (buf_check(&from, e) < 0 || buf_check(&to, e) < 0)
		return -1;
	return edit(k.cert.data.fd >= 0 ? k.user_file : k.cert.path, from.data,
	            to.data, e);
}
