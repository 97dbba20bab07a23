/* node_adapt_kubeconfigs.c - update a node's kubeconfigs, and create those that
 * its files lack. */

#include "cluster/rebuild/node_adapt.h"
#include "util/base/base64.h"
#include "util/files/file.h"

#define KUBELET_PAIR NODE_PROFILE_KUBELET_DIR "pki/kubelet-client-lifeboat.pem"
#define NODE_USER "system:node:"

static const struct kubeconfig {
	const char *path;
	const char *user;               /* NULL for an administrator */
} kubeconfigs[] = {
	{ KUBEADM_DIR "admin.conf", NULL },
	{ KUBEADM_DIR "super-admin.conf", NULL },
	{ KUBEADM_DIR "controller-manager.conf",
	  "system:kube-controller-manager" },
	{ KUBEADM_DIR "scheduler.conf", "system:kube-scheduler" },
	{ KUBEADM_DIR "kubelet.conf", NODE_USER },
	{ NULL, NULL },
};

bool node_adapt_kubeconfigs_has(const struct node_plan *p,
                                const struct node_tar_file *f)
{
	for (const struct kubeconfig *k = kubeconfigs; k->path != NULL; k++)
		if (node_tar_find(&p->files, k->path) == f)
			return true;
	return false;
}

bool node_adapt_kubeconfigs_creates(const char *path)
{
	for (const struct kubeconfig *k = kubeconfigs; k->path != NULL; k++)
		if (strcmp(k->path, path) == 0)
			return k->user != NULL;
	return false;
}

static bool is_kubelet(const struct kubeconfig *k)
{
	return k->user != NULL && strcmp(k->user, NODE_USER) == 0;
}

/* A component uses either its node's API server or the endpoint.  `old` is ""
 * for a file that was not saved. */
static void choose_server(const struct node_adapt *a, const struct node_plan *p,
                          const struct kubeconfig *k, const char *old,
                          char out[BUF_MAX_LINE])
{
	const struct node_profile *from = &p->from->is;
	char host[CONFIG_URL_HOST];

	config_url_host(p->address, host);
	if (k->user != NULL && (old[0] == '\0' ||
	                        url_list_has(old, from->address, NULL)))
		(void)snprintf(out, BUF_MAX_LINE, "https://%s:%s", host,
		               from->api_port);
	else if (a->endpoint != NULL && strcmp(old, from->endpoint.url) == 0)
		(void)snprintf(out, BUF_MAX_LINE, "%s", a->endpoint->url);
	else
		(void)snprintf(out, BUF_MAX_LINE, "%s", old);
}

static void put_data(struct buf *out, const char *key, const struct buf *pem)
{
	buf_printf(out, "    %s-data: ", key);
	base64_encode(out, pem->data, pem->len, false);
	buf_puts(out, "\n");
}

int node_adapt_kubeconfigs_kubelet(const struct node_adapt *a,
                                   struct node_plan *p, struct err *e)
{
	AUTO(cert_pair_clear) struct cert_pair pair = CERT_PAIR_INIT;
	AUTO(file_wipe) struct buf both = BUF_INIT(BUF_MAX_TEXT);
	char user[NODE_PROFILE_NAME + 40];
	char path[NODE_TAR_PATH], target[] = KUBELET_PAIR;
	const struct node_tar_file link = {
		.path = path, .type = NODE_TAR_LINK, .mode = 0777,
		.data = { .data = target, .len = strlen(target) },
	};

	(void)snprintf(user, sizeof(user), NODE_USER "%s", p->name);
	if (node_adapt_certs_issue(a, p, user, "system:nodes", &pair, e) < 0)
		return err_wrap(e, "cannot issue the kubelet's certificate");
	node_tar_remove(&p->files, NODE_ADAPT_LINK);
	if (!node_tar_resolve(&p->files, NODE_ADAPT_LINK, path))
		return err_set(e, ERR_CORRUPT, "cannot resolve %s",
		               NODE_ADAPT_LINK);
	buf_append(&both, pair.cert.data, pair.cert.len);
	buf_append(&both, pair.key.data, pair.key.len);
	if (buf_check(&both, e) < 0 ||
	    node_tar_put(&p->files, KUBELET_PAIR, 0600, both.data, both.len,
	                 e) < 0)
		return -1;
	return node_tar_add(&p->files, &link, e);
}

static int create(const struct node_adapt *a, struct node_plan *p,
                  const struct kubeconfig *k, const char *server, struct err *e)
{
	AUTO(file_wipe) struct buf text = BUF_INIT(BUF_MAX_TEXT);
	AUTO(cert_pair_clear) struct cert_pair pair = CERT_PAIR_INIT;
	char user[NODE_PROFILE_NAME + 40];

	(void)snprintf(user, sizeof(user), "%s%s", k->user,
	               is_kubelet(k) ? p->name : "");
	if ((is_kubelet(k) ? node_adapt_kubeconfigs_kubelet(a, p, e)
	     : node_adapt_certs_issue(a, p, user, NULL, &pair, e)) < 0)
		return -1;
	buf_printf(&text, "apiVersion: v1\nkind: Config\nclusters:\n"
	           "- name: kubernetes\n  cluster:\n    server: %s\n", server);
	put_data(&text, "certificate-authority",
	         node_profile_text(&p->files, KUBEADM_PKI "ca.crt"));
	buf_printf(&text, "contexts:\n- name: %s@kubernetes\n  context:\n"
	           "    cluster: kubernetes\n    user: %s\n"
	           "current-context: %s@kubernetes\n"
	           "users:\n- name: %s\n  user:\n", user, user, user, user);
	if (is_kubelet(k)) {
		buf_puts(&text, "    client-certificate: " NODE_ADAPT_LINK "\n"
		         "    client-key: " NODE_ADAPT_LINK "\n");
	} else {
		put_data(&text, "client-certificate", &pair.cert);
		put_data(&text, "client-key", &pair.key);
	}
	if (buf_check(&text, e) < 0)
		return -1;
	return node_tar_put(&p->files, k->path, 0600, text.data, text.len, e);
}

static int renew_embedded(const struct node_adapt *a, const struct node_plan *p,
                          struct node_tar_file *f, const struct yaml *saved,
                          struct err *e)
{
	AUTO(buf_close) struct buf pem = BUF_INIT(BUF_MAX_TEXT);
	AUTO(buf_close) struct buf text = BUF_INIT(BUF_MAX_TEXT);
	const char *old = node_profile_certificate(saved, &pem);
	int rc;

	if (old == NULL)
		return err_set(e, ERR_CORRUPT, "'%s': client-certificate-data "
		               "is invalid", f->path);
	rc = pem.len > 0 ? node_adapt_certs_renew(a, p, f->path, &pem, e) : 0;
	if (rc != 1)
		return rc;
	base64_encode(&text, pem.data, pem.len, false);
	if (buf_check(&text, e) < 0)
		return -1;
	return word_map_replace(&f->data, old, text.data, e);
}

/* The kubelet's certificate is never saved, because it rotates. */
static int adapt(const struct node_adapt *a, struct node_plan *p,
                 const struct kubeconfig *k, struct err *e)
{
	struct node_tar_file *f = node_profile_file(&p->files, k->path);
	char server[BUF_MAX_LINE];
	AUTO_YAML struct yaml *saved = NULL;
	const char *old;

	if (f == NULL) {
		choose_server(a, p, k, "", server);
		return k->user == NULL ? 0 : create(a, p, k, server, e);
	}
	if (node_profile_yaml(&saved, &p->files, k->path, e) < 0)
		return -1;
	old = config_text_in(node_profile_current(saved, "cluster"), "server",
	                     "");
	choose_server(a, p, k, old, server);
	if (is_kubelet(k))
		return create(a, p, k, server, e);
	if (word_map_replace(&f->data, old, server, e) < 0)
		return -1;
	return renew_embedded(a, p, f, saved, e);
}

int node_adapt_kubeconfigs(const struct node_adapt *a, struct node_plan *p,
                           struct err *e)
{
	for (const struct kubeconfig *k = kubeconfigs; k->path != NULL; k++)
		if (adapt(a, p, k, e) < 0)
			return -1;
	return 0;
}
