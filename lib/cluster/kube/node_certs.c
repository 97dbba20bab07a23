/* node_certs.c - read the certificates of a node. */
#include "cluster/kube/node_certs.h"

#include "cluster/config/kubeadm.h"
#include "cluster/kube/kubeconfig_in.h"
#include "util/base/clock.h"
#include "util/base/str.h"
#include "util/files/file.h"
#include "util/files/rooted.h"
#include "util/formats/json_lookup.h"
#include "util/net/pem.h"

/* Each CA precedes the certificates that it signs. */
static const char *const kubeadm_files[] = {
	"pki/ca.crt", "pki/apiserver.crt", "pki/apiserver-kubelet-client.crt",
	"admin.conf", "super-admin.conf", "controller-manager.conf",
	"scheduler.conf", "kubelet.conf",
	"pki/front-proxy-ca.crt", "pki/front-proxy-client.crt",
	"pki/etcd/ca.crt", "pki/etcd/server.crt", "pki/etcd/peer.crt",
	"pki/etcd/healthcheck-client.crt", "pki/apiserver-etcd-client.crt",
};

/* Keep one certificate of `text`.  Of a CA bundle, that is the one that expires
 * last, because a rotation leaves the old CA in it. */
static struct node_cert *append(struct node_certs *all, const char *path,
                                const char *text, const char *error)
{
	struct node_cert *c = &all->list[all->count++];
	struct err why = ERR_INIT;
	struct cert_info is;
	const char *block;
	size_t len;

	*c = (struct node_cert){ .pem = BUF_INIT(BUF_MAX_TEXT) };
	while ((c->pem.len == 0 || c->is.authority) &&
	       cert_next(&text, &block, &len) &&
	       cert_read(block, len, &is, &why) == 0) {
		if (c->pem.len > 0 && (is.until <= c->is.until ||
		                       strcmp(c->is.name, c->is.signer) != 0))
			continue;
		c->is = is;
		buf_clear(&c->pem);
		buf_append(&c->pem, block, len);
	}
	c->kind = c->is.authority ? NODE_CERT_CA : NODE_CERT_EXTERNAL;
	str_copy_upto(c->path, sizeof(c->path), path, strlen(path));
	if (error[0] == '\0' && c->pem.len == 0)
		error = "no valid certificate found";
	str_copy_upto(c->error, sizeof(c->error), error, strlen(error));
	return c;
}

static bool exists(const char *root, const char *path, char out[PATH_MAX])
{
	rooted_path(root, path, out);
	return access(out, F_OK) == 0 || errno != ENOENT;
}

/* `out` stays empty if the user logs in without a certificate. */
static int read_kubeconfig(const char *root, const char *file, struct buf *out,
                           struct err *e)
{
	AUTO(kubeconfig_in_close) struct kubeconfig_in k = { .insecure = 0 };
	char local[PATH_MAX];
	int rc = kubeconfig_in_read(&k, file, NULL, e);

	if (rc == 0 && k.cert.path[0] != '\0') {
		rooted_path(k.cert.data.fd < 0 ? root : "", k.cert.path, local);
		rc = pem_read_certs(local, "certificate", out, e);
	}
	return rc;
}

static struct node_cert *add_file(struct node_certs *all, const char *root,
                                  const char *path)
{
	AUTO(file_wipe) struct buf text = BUF_INIT(BUF_MAX_CONFIG);
	struct err why = ERR_INIT;
	char local[PATH_MAX];

	if (all->count == NODE_CERTS_MAX || !exists(root, path, local))
		return NULL;
	if ((str_has_suffix(path, ".conf")
	     ? read_kubeconfig(root, local, &text, &why)
	     : pem_read_certs(local, "certificate", &text, &why)) < 0)
		return append(all, path, "", ERR_BRIEF(&why));
	return text.len > 0 ? append(all, path, text.data, "") : NULL;
}

void node_certs_read(struct node_certs *all, const char *root)
{
	const struct node_cert *ca = NULL;      /* if the node has its key */
	char path[100], local[PATH_MAX];

	for (size_t i = 0; i < COUNT(kubeadm_files); i++) {
		struct node_cert *c;

		(void)snprintf(path, sizeof(path), KUBEADM_DIR "%s",
		               kubeadm_files[i]);
		c = add_file(all, root, path);
		if (c == NULL)
			continue;
		if (str_has_suffix(path, "ca.crt")) {
			(void)memcpy(path + strlen(path) - 3, "key", 4);
			ca = c->pem.len > 0 && exists(root, path, local) ? c
			                                                 : NULL;
		} else if (str_has_suffix(path, "kubelet.conf")) {
			c->kind = NODE_CERT_KUBELET;
		} else if (ca != NULL && c->pem.len > 0 &&
		           cert_is_signed_by(&c->pem, &ca->pem)) {
			c->kind = NODE_CERT_KUBEADM;
		}
	}
}

void node_certs_add(struct node_certs *all, const char *path)
{
	struct node_cert *c = path != NULL ? add_file(all, "", path) : NULL;

	for (size_t i = 0; c != NULL && i + 1 < all->count; i++)
		if (strcmp(all->list[i].path, path) == 0 ||
		    cert_is_same(&all->list[i].pem, &c->pem)) {
			buf_close(&all->list[--all->count].pem);
			return;
		}
}

void node_certs_clear(struct node_certs *all)
{
	while (all->count > 0)
		buf_close(&all->list[--all->count].pem);
}

/* ---- expiry ---- */

static int64_t warning_s(const struct node_cert *c)
{
	const int64_t tenth = (c->is.until - c->is.from) / 10;

	return c->kind != NODE_CERT_KUBEADM && tenth < NODE_CERTS_WARN_S
	       ? tenth : NODE_CERTS_WARN_S;
}

bool node_certs_is_due(const struct node_cert *c, int64_t now)
{
	return c->error[0] == '\0' && c->is.until - now <= warning_s(c);
}

const struct node_cert *node_certs_first(const struct node_certs *all,
                                         int64_t now)
{
	const struct node_cert *first = NULL;

	for (size_t i = 0; i < all->count; i++) {
		const struct node_cert *c = &all->list[i];

		if (c->error[0] == '\0' && (warning_s(c) == NODE_CERTS_WARN_S ||
		                            node_certs_is_due(c, now)) &&
		    (first == NULL || c->is.until < first->is.until))
			first = c;
	}
	return first;
}

const char *node_certs_describe(const struct node_cert *c, int64_t now,
                                char out[ERR_MESSAGE_MAX])
{
	char when[CLOCK_TEXT];

	/* Nanoseconds cannot represent "never", the year 9999. */
	clock_format_local(c->is.until < INT64_MAX / CLOCK_NS
	                   ? c->is.until * CLOCK_NS : INT64_MAX, when);
	if (c->error[0] != '\0')
		(void)snprintf(out, ERR_MESSAGE_MAX, "cannot check the "
		               "certificate of %s: %s", c->path, c->error);
	else
		(void)snprintf(out, ERR_MESSAGE_MAX, "the %scertificate of %s "
		               "%s at %s", c->kind == NODE_CERT_CA ? "CA " : "",
		               c->path,
		               c->is.until > now ? "expires" : "expired", when);
	return out;
}

/* ---- renewal ---- */

/* Only control plane nodes have this file, unlike copies of admin.conf. */
static bool is_scheduler(const struct node_cert *c, enum node_cert_kind kind)
{
	return c->kind == kind && str_has_suffix(c->path, "/scheduler.conf");
}

bool node_certs_has_ca_key(const struct node_certs *all)
{
	for (size_t i = 0; i < all->count; i++)
		if (is_scheduler(&all->list[i], NODE_CERT_KUBEADM))
			return true;
	return false;
}

/* Return why `c` blocks a renewal and what to do, or NULL. */
static const char *obstacle(const struct node_cert *c, int64_t now)
{
	if (c->error[0] != '\0')
		return "restore the file, or remove this host from --ssh";
	if (c->kind == NODE_CERT_CA && c->is.until <= now)
		return "kubeadm cannot renew a CA; follow \"Manual Rotation of "
		       "CA Certificates\" in the Kubernetes documentation";
	if (is_scheduler(c, NODE_CERT_EXTERNAL) ||
	    (c->kind == NODE_CERT_EXTERNAL && c->is.until <= now &&
	     !str_has_suffix(c->path, "admin.conf")))
		return "the host lacks the key of its CA; have your external "
		       "CA sign the requests of 'kubeadm certs generate-csr', "
		       "or restore the key if it was deleted";
	return NULL;
}

int node_certs_check_renewable(const struct node_certs *all, int64_t now,
                               struct err *e)
{
	for (size_t i = 0; i < all->count; i++) {
		const char *hint = obstacle(&all->list[i], now);

		if (hint == NULL)
			continue;
		(void)err_set(e, ERR_REFUSED, "%s; it cannot be renewed",
		              NODE_CERTS_TEXT(&all->list[i], now));
		return err_hint(e, "%s", hint);
	}
	return 0;
}

/* ---- JSON ---- */

void node_certs_put(const struct node_certs *all, struct jsonout *o,
                    const char *key)
{
	jsonout_list(o, key);
	for (size_t i = 0; i < all->count; i++) {
		jsonout_object(o, NULL);
		jsonout_str(o, "path", all->list[i].path);
		jsonout_u64(o, "kind", all->list[i].kind);
		jsonout_str(o, "error", all->list[i].error);
		jsonout_str(o, "pem", all->list[i].pem.data);
		jsonout_end(o);
	}
	jsonout_end(o);
}

void node_certs_from_json(struct node_certs *all, const struct json *list)
{
	for (size_t i = 0; i < json_count(list) && all->count < NODE_CERTS_MAX;
	     i++) {
		const struct json *j = json_item(list, i);
		const int64_t kind = json_lookup_number(j, "kind", -1);
		struct node_cert *c = append(all, json_text_at(j, "path"),
		                             json_text_at(j, "pem"),
		                             json_text_at(j, "error"));

		if (kind == NODE_CERT_KUBEADM || kind == NODE_CERT_KUBELET)
			c->kind = (enum node_cert_kind)kind;
	}
}
