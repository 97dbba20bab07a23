/* key_set.h - the keys with which an API server would read restored data.
 *
 * Loading never fails.  If the source cannot be read, the keys are unknown,
 * which is not the same as an API server that has none. */
#pragma once

#include "backup/archive/node_tar.h"
#include "db/secrets/encryption_config.h"

struct key_set {
	struct encryption_config config;
	char source[200];               /* for messages */
	char unknown[200];              /* why the keys are unknown, or "" */
};

/* Start with no keys.  Wipe the set with key_set_clear(). */
__attribute__((format(printf, 2, 3)))
void key_set_init(struct key_set *k, const char *source_fmt, ...);
void key_set_unknown(struct key_set *k, const char *why);
/* Load an EncryptionConfiguration. */
void key_set_from_text(struct key_set *k, const char *text, size_t len);
/* Load the keys of a managed cluster.  `text` and `is_custom` are from its
 * state (state_keys.h).  `text` and `cluster_yml` may be NULL. */
void key_set_from_cluster(struct key_set *k, const struct buf *text,
                          bool is_custom, const struct yaml_node *cluster_yml);
/* Load the keys of every EncryptionConfiguration among the node files. */
void key_set_from_node_files(struct key_set *k, const struct buf *tar);
/* Initialise `k` from a snapshot's entries, indexed by enum tar_entry_role. */
void key_set_from_snapshot(struct key_set *k, const struct buf *parts);
void key_set_clear(struct key_set *k);
