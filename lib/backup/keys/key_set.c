/* key_set.c - loads the API server's keys from their various sources. */
#include "backup/keys/key_set.h"

#include "db/secrets/state_keys.h"
#include "util/base/str.h"
#include "util/files/file.h"
#include "util/formats/yaml.h"

#define FLAG "encryption-provider-config"
/* A parser's own message may quote a key. */
#define INVALID "the encryption configuration is invalid or has too many keys"

void key_set_init(struct key_set *k, const char *source_fmt, ...)
{
	key_set_clear(k);
	STR_FORMAT_ARGS(k->source, source_fmt);
}

void key_set_unknown(struct key_set *k, const char *why)
{
	str_copy_upto(k->unknown, sizeof(k->unknown), why, strcspn(why, "\n"));
}

void key_set_clear(struct key_set *k)
{
	explicit_bzero(k, sizeof(*k));
}

void key_set_from_text(struct key_set *k, const char *text, size_t len)
{
	const struct yaml_notes silent = { .report = NULL };
	struct err why = ERR_INIT;
	AUTO_YAML struct yaml *y = NULL;

	if (yaml_parse_loose(&y, k->source, text, len, &silent, &why) < 0 ||
	    encryption_config_load(&k->config, yaml_root(y), &why) < 0)
		key_set_unknown(k, INVALID);
}

void key_set_from_cluster(struct key_set *k, const struct buf *text,
                          bool is_custom, const struct yaml_node *cluster_yml)
{
	const struct yaml_node *api =
		yaml_get(yaml_get(cluster_yml, "services"), "kube-api");
	const struct yaml_node *custom = yaml_get(
		yaml_get(api, "secrets_encryption_config"), "custom_config");
	struct err why = ERR_INIT;

	if (yaml_get(custom, "resources") != NULL && !is_custom) {
		if (encryption_config_load(&k->config, custom, &why) < 0)
			key_set_unknown(k, INVALID);
	} else if (text != NULL && text->len > 0) {
		key_set_from_text(k, text->data, text->len);
	} else if (cluster_yml == NULL ||
	           yaml_get(yaml_get(api, "extra_args"), FLAG) != NULL) {
		key_set_unknown(k, "the cluster state does not have the API "
		                "servers' encryption configuration");
	}
}

/* Operators keep old copies of the file, which repeat most keys. */
static int add_key(struct encryption_config *all,
                   const struct encryption_config_key *k, struct err *e)
{
	for (size_t i = 0; i < all->count; i++)
		if (strcmp(all->keys[i].name, k->name) == 0 &&
		    strcmp(all->keys[i].provider, k->provider) == 0 &&
		    memcmp(all->keys[i].key, k->key, sizeof(k->key)) == 0)
			return 0;
	if (all->count == ENCRYPTION_CONFIG_KEYS)
		return err_set(e, ERR_LIMIT, INVALID);
	all->keys[all->count++] = *k;
	return 0;
}

static int add_file(struct key_set *all, const char *name,
                    const struct buf *text, bool *has_invalid, struct err *e)
{
	static const char kind[] = "EncryptionConfig";
	struct key_set one;
	int rc = 0;

	if (text->len == 0 ||
	    memmem(text->data, text->len, kind, strlen(kind)) == NULL)
		return 0;
	key_set_init(&one, "%s", name);
	key_set_from_text(&one, text->data, text->len);
	*has_invalid |= one.unknown[0] != '\0';
	for (size_t i = 0; rc == 0 && i < one.config.count; i++)
		rc = add_key(&all->config, &one.config.keys[i], e);
	key_set_clear(&one);
	return rc;
}

void key_set_from_node_files(struct key_set *k, const struct buf *tar)
{
	AUTO(node_tar_clear) struct node_tar t = NODE_TAR_INIT;
	struct err why = ERR_INIT;
	bool has_api_server = false, has_invalid = false;
	int rc = node_tar_parse(&t, tar->data, tar->len, &why);

	for (size_t i = 0; rc == 0 && i < t.count; i++) {
		const char *path = t.list[i].path;

		has_api_server |= str_has_suffix(path, "/kube-apiserver.yaml");
		rc = add_file(k, path, &t.list[i].data, &has_invalid, &why);
	}
	if (rc < 0)
		key_set_unknown(k, why.text);
	else if (k->config.count == 0 && has_invalid)
		key_set_unknown(k, INVALID);
	else if (k->config.count == 0 && !has_api_server)
		key_set_unknown(k, "the node files have no API server");
}

static void load_cluster(struct key_set *k, const struct buf *parts)
{
	const struct buf *text = &parts[TAR_ENTRY_CONFIG];
	const struct yaml_notes silent = { .report = NULL };
	AUTO(file_wipe) struct buf own = BUF_INIT(BUF_MAX_STATE);
	struct err why = ERR_INIT;      /* it may quote a key */
	AUTO_YAML struct yaml *y = NULL;
	bool is_custom;

	if (state_keys_find(&parts[TAR_ENTRY_STATE], &own, &is_custom,
	                    &why) < 0 ||
	    (text->len > 0 && yaml_parse_loose(&y, "cluster.yml", text->data,
	                                       text->len, &silent, &why) < 0))
		key_set_unknown(k, "the snapshot's cluster state or "
		                "cluster.yml is invalid");
	else
		key_set_from_cluster(k, &own, is_custom,
		                     y ? yaml_root(y) : NULL);
}

void key_set_from_snapshot(struct key_set *k, const struct buf *parts)
{
	key_set_init(k, "the snapshot");
	if (parts[TAR_ENTRY_STATE].len > 0)
		load_cluster(k, parts);
	else if (parts[TAR_ENTRY_NODE_FILES].len > 0)
		key_set_from_node_files(k, &parts[TAR_ENTRY_NODE_FILES]);
	else
		key_set_unknown(k, "the snapshot has neither node files nor a "
		                "cluster state");
	/* Unencrypted Secrets need no key from the backup. */
	k->config.rejects_plaintext = false;
}
