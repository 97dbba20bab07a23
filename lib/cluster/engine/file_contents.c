/* file_contents.c - the contents of the files that a node should have. */
#include "cluster/engine/file_contents.h"

#include "cluster/certs/cert_pem.h"
#include "cluster/certs/kubeconfig.h"
#include "cluster/certs/pki.h"
#include "cluster/config/yaml_json.h"
#include "cluster/plan/drift.h"
#include "util/base/digest.h"
#include "util/files/file.h"

static int fill(const struct state *s, struct node_files_entry *f,
                struct err *e)
{
	const struct kubeconfig_target w = {
		.cluster = "kubernetes", .server = f->server, .user = f->name,
		.join_server = f->join_server, .pair = state_get(s, f->name),
	};
	const char *at, *first;
	size_t len;

	if (w.pair == NULL)
		return err_set(e, ERR_MISSING, "the cluster state has no '%s', "
		               "which '%s' requires", f->name, f->path);
	if (f->kind == NODE_FILES_KUBECONFIG)
		return kubeconfig_print(s, &w, &f->text, e);
	if (f->kind == NODE_FILES_PUBLIC)
		return cert_pem_print_public(&w.pair->key, &f->text, e);
	at = w.pair->cert.data;
	if (cert_next(&at, &first, &len))
		buf_printf(&f->text, "%.*s\n", (int)len, first);
	return buf_check(&f->text, e);
}

int file_contents_fill(const struct file_contents *c, struct node_files *all,
                       struct err *e)
{
	for (size_t i = 0; i < all->count; i++)
		if (all->list[i].kind >= NODE_FILES_SIGNER &&
		    fill(c->state, &all->list[i], e) < 0)
			return -1;
	return 0;
}

const struct buf *file_contents_of(const struct file_contents *c,
                                   const struct node_files_entry *f)
{
	const struct cert_pair *p;

	switch (f->kind) {
	case NODE_FILES_TEXT:
	case NODE_FILES_SIGNER:
	case NODE_FILES_PUBLIC:
	case NODE_FILES_KUBECONFIG:
		return &f->text;
	case NODE_FILES_CLUSTER:
		return &c->cluster;
	case NODE_FILES_STATE:
		return &c->state_text;
	case NODE_FILES_CERT:
	case NODE_FILES_KEY:
		p = state_get(c->state, f->name);
		/* Old versions of RKE had one certificate for all kubelets. */
		if (p == NULL && strncmp(f->name, "kube-node-", 10) == 0)
			p = state_get(c->state, "kube-node");
		if (p == NULL)
			return NULL;
		return f->kind == NODE_FILES_KEY ? &p->key : &p->cert;
	case NODE_FILES_ENCRYPTION:
		return c->state->encryption.len > 0 ? &c->state->encryption
		       : NULL;
	case NODE_FILES_SIGNING_KEY:
		return c->state->signing_key.len > 0 ? &c->state->signing_key
		       : NULL;
	}
	return NULL;
}

static void digest_texts(struct digest *d, const struct strvec *t)
{
	for (size_t i = 0; i < t->count; i++)
		if (!drift_is_for_first_start(t->list[i]))
			digest_update(d, t->list[i], strlen(t->list[i]) + 1);
	digest_update(d, "", 1);
}

/* Add the planned settings to the digest. They cannot be read back from the
 * files that kubeadm generates, so a change is detected by the digest. */
static void digest_plan(struct digest *d, const struct config *config,
                        const struct k8s_release *k,
                        const struct desired_container *want)
{
	const struct yaml_node *own = config_find(config,
	                                          "kubeadm.kubelet_config");
	AUTO(buf_close) struct buf text = BUF_INIT(BUF_MAX_CONFIG);

	digest_texts(d, &want->entrypoint);
	digest_texts(d, &want->args);
	digest_texts(d, &want->env);
	digest_texts(d, &want->binds);
	buf_printf(&text, "%s ", want->user);
	if (want->kind == DESIRED_SERVICE)
		buf_printf(&text, "%u.%u ", k->version.minor, k->version.patch);
	if (want->kind == DESIRED_SERVICE && own != NULL)
		yaml_json_print(own, &text);
	d->failed |= text.failed;
	digest_update(d, text.data, text.len);
}

/* Return how many bytes of the file the digest covers. Previous etcd CAs follow
 * the first certificate, and dropping them must not restart an API server. */
static size_t digested_length(const struct desired_container *want,
                              const struct node_files_entry *f,
                              const struct buf *b)
{
	const char *at = b->data, *first;
	size_t len;

	if (want->kind == DESIRED_POD && f->kind == NODE_FILES_CERT &&
	    strcmp(want->name, "kube-apiserver") == 0 &&
	    (strcmp(f->name, PKI_ETCD_CA) == 0 ||
	     strcmp(f->name, PKI_ETCD_CLIENT) == 0) &&
	    cert_next(&at, &first, &len))
		return (size_t)(at - b->data);
	return b->len;
}

int file_contents_digest(const struct file_contents *c,
                         const struct config *config,
                         const struct k8s_release *k, size_t node,
                         const struct desired_container *want, char out[65],
                         struct err *e)
{
	const struct desired one = { .list = { *want }, .count = 1 };
	AUTO(node_files_clear) struct node_files files = NODE_FILES_INIT;
	AUTO(digest_clear) struct digest all = DIGEST_INIT;

	if (node_files_list(config, k, node, &one, &files, e) < 0)
		return -1;
	/* No component reads this address, so it must not restart one. */
	for (size_t i = 0; i < files.count; i++)
		files.list[i].join_server[0] = '\0';
	if (file_contents_fill(c, &files, e) < 0 || digest_init(&all, e) < 0)
		return -1;
	if (want->kind != DESIRED_CONTAINER)
		digest_plan(&all, config, k, want);
	for (size_t i = 0; i < files.count; i++) {
		const struct node_files_entry *f = &files.list[i];
		const struct buf *b = file_contents_of(c, f);

		/* These files are read on every use, so a change does not
		 * require a restart. */
		if (b == NULL || f->kind == NODE_FILES_CLUSTER ||
		    f->kind == NODE_FILES_STATE)
			continue;
		digest_update(&all, f->path, strlen(f->path) + 1);
		digest_update(&all, b->data, digested_length(want, f, b));
	}
	return digest_final_hex(&all, out, e);
}

void file_contents_clear(struct file_contents *c)
{
	file_wipe(&c->cluster);
	file_wipe(&c->state_text);
}
