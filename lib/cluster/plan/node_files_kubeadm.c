/* node_files_kubeadm.c - the table of kubeadm's file names. */
#include "cluster/plan/node_files_kubeadm.h"

#include "cluster/certs/pki.h"
#include "cluster/config/kubeadm.h"

#define PAIR(file, name, per_host) \
	{ "pki/" file ".crt", NODE_FILES_CERT, name, per_host }, \
	{ "pki/" file ".key", NODE_FILES_KEY, name, per_host }

static const struct row {
	const char *file;               /* below KUBEADM_DIR */
	enum node_files_kind kind;
	const char *name;               /* in the state */
	bool per_host;                       /* each host has its own entry */
} rows[] = {
	PAIR("ca", PKI_CA, false),
	PAIR("apiserver", "kube-apiserver", false),
	PAIR("apiserver-kubelet-client", "kube-apiserver", false),
	PAIR("apiserver-etcd-client", PKI_ETCD_CLIENT, false),
	PAIR("front-proxy-ca", PKI_FRONT_CA, false),
	PAIR("front-proxy-client", "kube-apiserver-proxy-client", false),
	PAIR("etcd/ca", PKI_ETCD_CA, false),
	PAIR("etcd/server", "kube-etcd", true),
	PAIR("etcd/peer", "kube-etcd", true),
	PAIR("etcd/healthcheck-client", PKI_ETCD_CLIENT, false),
	PAIR("kubelet", "kube-kubelet", true),
	{ "pki/ca-signing.crt", NODE_FILES_SIGNER, PKI_CA, false },
	{ "pki/sa.key", NODE_FILES_KEY, PKI_TOKENS, false },
	{ "pki/sa.pub", NODE_FILES_PUBLIC, PKI_TOKENS, false },
	{ "admin.conf", NODE_FILES_KUBECONFIG, "kube-admin", false },
	{ "controller-manager.conf", NODE_FILES_KUBECONFIG,
	  "kube-controller-manager", false },
	{ "scheduler.conf", NODE_FILES_KUBECONFIG, "kube-scheduler", false },
	{ "kubelet.conf", NODE_FILES_KUBECONFIG, "kube-node", true },
};
enum { ROWS = COUNT(rows) };

static const struct row *find(const char *path)
{
	size_t n = strlen(KUBEADM_DIR);

	for (size_t i = 0; i < ROWS; i++)
		if (strncmp(path, KUBEADM_DIR, n) == 0 &&
		    strcmp(path + n, rows[i].file) == 0)
			return &rows[i];
	return NULL;
}

bool node_files_kubeadm_has(const char *path)
{
	return find(path) != NULL;
}

void node_files_kubeadm_describe(const struct node_files_render *t,
                                 struct node_files_entry *f)
{
	const struct row *r = find(f->path);

	f->kind = r->kind;
	f->secret =
		r->kind == NODE_FILES_KEY || r->kind == NODE_FILES_KUBECONFIG;
	if (r->per_host)
		pki_host_name(r->name, t->node, f->name);
	else
		STR_COPY(f->name, r->name);
	/* This port has the API server, or nginx-proxy on other nodes. */
	if (r->kind == NODE_FILES_KUBECONFIG &&
	    ((t->node->roles & CONFIG_CONTROL) != 0 ||
	     !kubeadm_endpoint_url(t->c, f->server)))
		(void)snprintf(f->server, sizeof(f->server),
		               "https://127.0.0.1:6443");
	if (strcmp(r->file, "admin.conf") == 0 &&
	    !kubeadm_endpoint_url(t->c, f->join_server))
		f->join_server[0] = '\0';
}

void node_files_kubeadm_list(struct strvec *out)
{
	for (size_t i = 0; i < ROWS; i++)
		strvec_add(out, KUBEADM_DIR "%s", rows[i].file);
}
