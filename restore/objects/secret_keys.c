/* secret_keys.c - the keys for objects that are encrypted at rest. */
#include "restore/objects/secret_keys.h"

#include "db/distro/distro.h"
#include "restore/conf/print_notice.h"
#include "util/base/notice.h"
#include "util/files/file.h"
#include "util/files/rooted.h"

/* See node_files.h. */
#define HOST_STATE "/etc/kubernetes/lifeboat/cluster.lifeboat"

int secret_keys_open(struct secret_keys *k, const struct query_flags *s,
                     struct err *e)
{
	*k = (struct secret_keys){ .backups.notice = print_notice };
	k->search_host = s->encryption_config == NULL && s->token_file == NULL;
	if (s->encryption_config != NULL &&
	    encryption_config_read(&k->config, s->encryption_config, e) < 0)
		return -1;
	if (s->token_file == NULL)
		return 0;
	return k3s_bootstrap_read_token(&k->token, s->token_file, e);
}

/* Open a separate view of the bootstrap keys, because the command's own view
 * may be unsorted, or limited to another prefix. */
static int open_view(struct keyspace *v, struct database *d, struct err *e)
{
	const struct keyspace_options o = {
		.revision = d->view.revision, .prefix = K3S_BOOTSTRAP_PREFIX,
	};

	return database_view(d, v, &o, e);
}

/* New keys go first: all k3s clusters give their first key the same name, and
 * aescbc does not reliably detect a wrong key. */
static int add_keys(struct encryption_config *all, const struct buf *text,
                    struct err *e)
{
	AUTO(encryption_config_clear) struct encryption_config more = {};

	/* With encryption disabled, only the identity provider is listed. */
	if (encryption_config_parse(&more, K3S_BOOTSTRAP_ENCRYPTION, text,
	                            e) < 0 && e->kind != ERR_MISSING)
		return -1;
	if (more.count + all->count > ENCRYPTION_CONFIG_KEYS)
		return err_set(e, ERR_LIMIT,
		               "there are too many encryption keys");
	(void)memcpy(more.keys + more.count, all->keys,
	             all->count * sizeof(all->keys[0]));
	more.count += all->count;
	*all = more;
	return 0;
}

static int load_one(struct secret_keys *k, struct database *d, struct err *e)
{
	AUTO(file_wipe) struct buf plain = BUF_INIT(BUF_MAX_RPC);
	AUTO(file_wipe) struct buf text = BUF_INIT(BUF_MAX_RPC);
	AUTO(keyspace_close) struct keyspace v = KEYSPACE_INIT;

	if (open_view(&v, d, e) < 0 ||
	    k3s_bootstrap_open(&v, &k->token, &plain, e) < 0 ||
	    k3s_bootstrap_file(&plain, K3S_BOOTSTRAP_ENCRYPTION, &text,
	                       e) < 0 ||
	    (text.len > 0 && add_keys(&k->config, &text, e) < 0))
		return err_wrap(e, "'%.120s'", d->in.path);
	return 0;
}

/* Succeed if the token decrypts the bootstrap data of at least one snapshot,
 * because it may have been rotated between the two. */
static int load_all(struct secret_keys *k, struct err *e)
{
	struct err why = ERR_INIT;
	size_t failed = 0;

	for (size_t i = k->count; i-- > 0; )
		failed += load_one(k, k->snapshots[i], &why) < 0;
	if (failed == k->count)
		return err_copy(e, &why);
	if (failed > 0)
		notice_send(print_notice, "warning: %s", ERR_TEXT(&why));
	return 0;
}

int secret_keys_load(struct secret_keys *k, struct database *first,
                     struct database *second, struct err *e)
{
	key_search_add(&k->backups, first);
	key_search_add(&k->backups, second);
	k->snapshots[0] = first;
	k->snapshots[1] = second;
	k->count = second != NULL ? 2 : 1;
	return k->token.path != NULL ? load_all(k, e) : 0;
}

static int read_token(const struct distro_etcd *d,
                      struct k3s_bootstrap_token *out, char path[PATH_MAX],
                      struct err *e)
{
	if (d->server_dir[0] == '\0')
		return 0;
	(void)snprintf(path, PATH_MAX, "%s/token", d->server_dir);
	if (k3s_bootstrap_read_token(out, path, e) == 0)
		return 1;
	k3s_bootstrap_clear_token(out);
	return -1;
}

int secret_keys_host_token(struct k3s_bootstrap_token *out, char path[PATH_MAX],
                           struct err *e)
{
	struct distro_etcd d;
	int found = distro_find(NULL, &d, e);

	return found == 1 ? read_token(&d, out, path, e) : found;
}

/* The snapshot may be from another cluster, so a failure here matters only if a
 * value cannot be decrypted.  secret_keys_hint() reports it then. */
static void search_distribution(struct secret_keys *k)
{
	struct err *e = &k->host_error;
	struct distro_etcd d;

	if (distro_find(NULL, &d, e) != 1)
		return;
	*e = d.encryption_error;
	if (d.encryption_config[0] != '\0' &&
	    encryption_config_read(&k->config, d.encryption_config, e) == 0)
		(void)fprintf(stderr, "using the encryption keys in %s\n",
		              d.encryption_config);
	if (k->count > 0 && read_token(&d, &k->token, k->host_token, e) == 1 &&
	    load_all(k, e) == 0)
		(void)fprintf(stderr, "using the server token in %s\n",
		              k->host_token);
}

/* The etcd hosts of a managed cluster have a copy of its state.  The daemon's
 * container can read it, but cannot ask Docker for the distribution. */
static void search_state(struct secret_keys *k)
{
	const char *root = distro_root(NULL);
	struct err why = ERR_INIT;
	char path[PATH_MAX];

	if (root == NULL)
		return;
	rooted_path(root, HOST_STATE, path);
	if (encryption_config_read(&k->config, path, &why) == 0) {
		(void)fprintf(stderr, "using the encryption keys in %s\n",
		              path);
		k->host_error.kind = ERR_NONE;
	}
	/* Any other error means that the host has no state with keys. */
	if (why.sys == EACCES)
		k->host_error = why;
}

int secret_keys_decrypt(struct secret_keys *k, struct record *r,
                        struct buf *plain, struct object *out, struct err *e)
{
	object_read(out, r->value, r->value_len);
	if (out->form != OBJECT_ENCRYPTED)
		return 0;
	if (k->search_host) {
		k->search_host = false;
		search_distribution(k);
		if (k->config.count == 0)
			search_state(k);
	}
	buf_clear(plain);
	if (encryption_config_decrypt(&k->config, r->key, r->key_len, r->value,
	                              r->value_len, plain, e) < 0 &&
	    (e->kind != ERR_REFUSED ||
	     key_search_decrypt(&k->backups, r, plain, e) != 1)) {
		k->failed = true;
		return -1;
	}
	r->value = (const unsigned char *)plain->data;
	r->value_len = plain->len;
	object_read(out, r->value, r->value_len);
	return 0;
}

struct definition {
	struct secret_keys *keys;
	struct buf plain;
};

/* Without its key, a CRD only fails to supply its short names. */
static void decrypt_definition(void *arg, struct record *r)
{
	struct definition *d = arg;
	struct err unused = ERR_INIT;
	struct object o;

	(void)!secret_keys_decrypt(d->keys, r, &d->plain, &o, &unused);
}

int secret_keys_learn(struct secret_keys *k, struct selector *p,
                      const struct keyspace *v, struct err *e)
{
	struct definition d = { k, BUF_INIT(BUF_MAX_RPC) };
	const int rc = selector_learn(p, v, decrypt_definition, &d, e);

	file_wipe(&d.plain);
	return rc;
}

void secret_keys_hint(const struct secret_keys *k, struct err *e)
{
	AUTO(keyspace_close) struct keyspace v = KEYSPACE_INIT;
	struct err unused = ERR_INIT;   /* an error only omits the hint */

	if (!k->failed)
		return;
	if (k->backups.problem.kind != ERR_NONE)
		(void)err_hint(e, "a snapshot's keys are unavailable: %s",
		               ERR_TEXT(&k->backups.problem));
	if (k->host_error.kind != ERR_NONE)
		(void)err_hint(e, "this host's keys are unavailable: %s",
		               ERR_TEXT(&k->host_error));
	if (k->token.path == NULL && k->count > 0 &&
	    open_view(&v, k->snapshots[0], &unused) == 0 &&
	    k3s_bootstrap_exists(&v))
		(void)err_hint(e, "this snapshot of k3s or RKE2 contains its "
		               "keys; give the server token with --token-file");
}

void secret_keys_clear(struct secret_keys *k)
{
	encryption_config_clear(&k->config);
	k3s_bootstrap_clear_token(&k->token);
	key_search_clear(&k->backups);
}
