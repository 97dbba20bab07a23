/* node_changes.c - compares a node's files with those of its last snapshot. */
#include "snapshotd/repository/node_changes.h"

#include "backup/archive/manifest.h"
#include "backup/archive/snapshot_parts.h"
#include "snapshotd/conf/discovery.h"
#include "snapshotd/repository/node_backup.h"
#include "snapshotd/repository/repository.h"
#include "util/files/file.h"

bool node_changes_apply(const struct settings *s)
{
	return s->cluster_state != NULL || discovery_wants_node_files(s);
}

static bool contains(const struct buf *text, const char *word)
{
	return text->len > 0 &&
	       memmem(text->data, text->len, word, strlen(word)) != NULL;
}

static int read_node_files(struct node_changes *out, struct digest *keys,
                           const struct settings *s, struct err *e)
{
	AUTO(node_collect_clear) struct node_collect c = NODE_COLLECT_INIT;
	AUTO(memtar_clear) struct memtar files = MEMTAR_INIT;

	/* The snapshots warn about c.problems. */
	if (node_backup_read(s, &c, e) < 0)
		return -1;
	out->has_api_server = node_tar_find(
		&c.files, DISTRO_MANIFESTS "kube-apiserver.yaml") != NULL;
	for (size_t i = 0; i < c.files.count; i++) {
		const struct buf *text = &c.files.list[i].data;

		if (contains(text, "EncryptionConfig") ||
		    contains(text, "PRIVATE KEY"))
			digest_update(keys, text->data, text->len);
	}
	if (c.files.count == 0)
		return 0;
	if (node_tar_write(&c.files, &files, e) < 0)
		return -1;
	return digest_of_hex(files.tar.data, files.tar.len,
	                     out->parts[TAR_ENTRY_NODE_FILES], e);
}

/* A cluster.yml is watched only if it has its own keys for Secrets. */
static int read_part(struct node_changes *out, struct digest *keys,
                     enum tar_entry_role role, const char *path, struct err *e)
{
	AUTO(file_wipe) struct buf text = BUF_INIT(BUF_MAX_STATE);

	if (path != NULL && file_read(path, &text, e) < 0)
		return -1;
	if (text.len == 0 ||
	    (role == TAR_ENTRY_CONFIG && !contains(&text, "custom_config")))
		return 0;
	digest_update(keys, text.data, text.len);
	return digest_of_hex(text.data, text.len, out->parts[role], e);
}

int node_changes_read(const struct settings *s, struct node_changes *out,
                      struct err *e)
{
	AUTO(digest_clear) struct digest keys = DIGEST_INIT;

	(void)memset(out, 0, sizeof(*out));
	if (digest_init(&keys, e) < 0 ||
	    read_part(out, &keys, TAR_ENTRY_STATE, s->cluster_state, e) < 0)
		return -1;
	/* An RKE zip has only the state. */
	if (s->format == 0 && (read_part(out, &keys, TAR_ENTRY_CONFIG,
	                                 s->cluster_config, e) < 0 ||
	                       read_node_files(out, &keys, s, e) < 0))
		return -1;
	if (digest_final_hex(&keys, out->keys, e) < 0)
		return -1;
	return digest_of_hex(out->parts, sizeof(out->parts), out->all, e);
}

static bool has_part(const struct manifest *m, const char *checksum)
{
	char saved[DIGEST_HEX + 1];

	for (size_t i = 0; i < m->part_count; i++) {
		digest_hex(m->parts[i].sha256, DIGEST_LEN, saved);
		if (strcmp(saved, checksum) == 0)
			return true;
	}
	return false;
}

int node_changes_are_saved(const struct settings *s,
                           const struct node_changes *now, struct err *e)
{
	AUTO(repository_close) struct repository repo = REPOSITORY_INIT;
	AUTO(manifest_clear) struct manifest m = MANIFEST_INIT;
	const struct catalog_entry *en;

	if (repository_open(&repo, s, e) < 0)
		return -1;
	en = node_backup_newest(&repo.list, SETTINGS_NODE(s));
	if (en == NULL)
		return 0;
	if (snapshot_parts_stored_manifest(repo.store, en->name, &m, e) < 0)
		return -1;
	for (size_t i = 0; i < TAR_ENTRY_OTHER; i++)
		if (now->parts[i][0] != '\0' && !has_part(&m, now->parts[i]))
			return 0;
	return 1;
}
