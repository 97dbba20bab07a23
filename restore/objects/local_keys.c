/* local_keys.c - checks restored data against the keys that are at hand. */
#include "restore/objects/local_keys.h"

#include "backup/keys/key_check.h"
#include "db/distro/distro.h"
#include "db/secrets/state_keys.h"
#include "util/files/file.h"

/* The file is an EncryptionConfiguration or a cluster state. */
static int load_file(struct key_set *k, const char *path, struct err *e)
{
	AUTO(file_wipe) struct buf text = BUF_INIT(BUF_MAX_STATE);
	int rc = state_keys_read(path, &text, e);

	key_set_init(k, "'%s'", path);
	if (rc == 0)
		key_set_from_text(k, text.data, text.len);
	return rc;
}

/* k3s and RKE2 replace the host's keys with those in the restored data. */
static void load_bootstrap(struct key_set *k, const struct keyspace *v,
                           const struct k3s_bootstrap_token *token)
{
	AUTO(file_wipe) struct buf plain = BUF_INIT(BUF_MAX_RPC);
	AUTO(file_wipe) struct buf text = BUF_INIT(BUF_MAX_RPC);
	struct err why = ERR_INIT;

	key_set_init(k, "the bootstrap data");
	if (token == NULL || token->path == NULL)
		key_set_unknown(k, "only the server token unlocks them");
	else if (k3s_bootstrap_open(v, token, &plain, &why) < 0 ||
	         k3s_bootstrap_file(&plain, K3S_BOOTSTRAP_ENCRYPTION, &text,
	                            &why) < 0)
		key_set_unknown(k, why.text);
	else if (text.len > 0)
		key_set_from_text(k, text.data, text.len);
	else
		key_set_unknown(k, "they are not in the bootstrap data");
}

static void load_host(struct key_set *k)
{
	struct err why = ERR_INIT;
	struct distro_etcd d;

	key_set_init(k, "this host");
	if (distro_find(NULL, &d, &why) != 1 || d.encryption_config[0] == '\0')
		key_set_unknown(k, "no encryption configuration was found on "
		                "this host; give the one that the API server "
		                "will use with --encryption-config");
	else if (load_file(k, d.encryption_config, &why) < 0)
		key_set_unknown(k, why.text);
}

static int report(const struct rewrite_flags *s, const struct key_check *c,
                  struct buf *warnings, struct err *e)
{
	char text[KEY_CHECK_TEXT];
	const enum key_check_result result = key_check_describe(c, text);

	if (result == KEY_CHECK_UNKNOWN)
		buf_printf(warnings, "%s\n", text);
	if (result != KEY_CHECK_FAILED)
		return 0;
	if (s->encryption_config == NULL || s->accept_missing_keys) {
		buf_printf(warnings, "%s; add it before you start the API "
		           "server\n", text);
		return 0;
	}
	(void)err_set(e, ERR_REFUSED, "%s", text);
	return err_hint(e, "add it to that file; if the key is lost, pass "
	                "--accept-missing-keys");
}

int local_keys_check(const struct rewrite_flags *s,
                     const struct k3s_bootstrap_token *token,
                     const struct keyspace *v, struct buf *warnings,
                     struct err *e)
{
	AUTO(key_set_clear) struct key_set keys = {};
	struct key_check c = { .keys = &keys };

	if (s->encryption_config == NULL && k3s_bootstrap_exists(v))
		load_bootstrap(&keys, v, token);
	else if (s->encryption_config == NULL)
		load_host(&keys);
	else if (load_file(&keys, s->encryption_config, e) < 0)
		return -1;
	else if (keys.unknown[0] != '\0')
		return err_set(e, ERR_USAGE, "%s: %s", keys.source,
		               keys.unknown);
	if (key_check_view(&c, v, e) < 0)
		return -1;
	return report(s, &c, warnings, e);
}
