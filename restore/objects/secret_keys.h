/* secret_keys.h - the keys for objects that are encrypted at rest.
 *
 * They come from --encryption-config and, for k3s and RKE2, from the bootstrap
 * data in the snapshots, which --token-file decrypts.  Without either option,
 * this host's files are used once an encrypted value is read: those of its
 * distribution (distro.h), or else its copy of the cluster state.  If none of
 * these keys fits, those inside the backups are tried (key_search.h). */
#pragma once

#include "backup/datadir/database.h"
#include "backup/keys/key_search.h"
#include "backup/query/selector.h"
#include "db/objects/object.h"
#include "db/secrets/encryption_config.h"
#include "db/secrets/k3s_bootstrap.h"
#include "restore/conf/query_flags.h"

enum { SECRET_KEYS_SNAPSHOTS = 2 };

struct secret_keys {
	struct encryption_config config;
	struct k3s_bootstrap_token token;       /* `path` is NULL if unset */
	struct database *snapshots[SECRET_KEYS_SNAPSHOTS];
	size_t count;
	struct key_search backups;
	bool search_host;               /* not yet done, and no file is given */
	char host_token[PATH_MAX];
	struct err host_error;          /* of that search */
	bool failed;                    /* a value could not be decrypted */
};

/* Read the files that the options name.  Call secret_keys_clear() even on
 * failure. */
int secret_keys_open(struct secret_keys *k, const struct query_flags *s,
                     struct err *e) MUST_USE;
/* Add the keys from the bootstrap data of the open snapshots, which are
 * borrowed; `second` may be NULL.  Fails if the token fits neither. */
int secret_keys_load(struct secret_keys *k, struct database *first,
                     struct database *second, struct err *e) MUST_USE;
/* Like object_read(), but if `r` is encrypted, decrypt it into `plain` and
 * point `r` there.  On failure, `out` is OBJECT_ENCRYPTED. */
int secret_keys_decrypt(struct secret_keys *k, struct record *r,
                        struct buf *plain, struct object *out, struct err *e)
	MUST_USE;
/* Like selector_learn(), but decrypt the CRDs for which there is a key. */
int secret_keys_learn(struct secret_keys *k, struct selector *p,
                      const struct keyspace *v, struct err *e) MUST_USE;
/* If a value could not be decrypted, add hints to `e`. */
void secret_keys_hint(const struct secret_keys *k, struct err *e);
void secret_keys_clear(struct secret_keys *k);

/* Read the token of this host's k3s or RKE2 server, and store its path in
 * `path`, which must outlive `out`.  Return 1, or 0 on other hosts. */
int secret_keys_host_token(struct k3s_bootstrap_token *out, char path[PATH_MAX],
                           struct err *e) MUST_USE;
