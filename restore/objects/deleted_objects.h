/* deleted_objects.h - find the objects of a snapshot that no longer exist.
 *
 * The selected objects are returned with their dependencies: the Namespace, the
 * volumes of claims, and the definitions of custom resources. */
#ifndef RESTORE_DELETED_OBJECTS_H
#define RESTORE_DELETED_OBJECTS_H

#include "backup/query/selector.h"
#include "restore/objects/live_objects.h"

enum {
	DELETED_OBJECTS_RANKS = 18,     /* ranks give the creation order */
	DELETED_OBJECTS_LAST = 17,      /* the rank of webhooks */
	DELETED_OBJECTS_MADE = 254,     /* missing, but Kubernetes recreates
	                                 * it */
	DELETED_OBJECTS_NOT = 255,      /* exists, or was not selected */
};

struct deleted_objects_uid {
	uint64_t fingerprint;           /* of the UID; 0 if there is none */
	size_t index;                   /* of the key in the snapshot */
};

struct deleted_objects {
	struct database d;              /* the snapshot, sorted by key */
	struct live_objects now;
	_Bool compared;                 /* `now` was given */
	struct selector pick;
	unsigned char *ranks;           /* one for each key of the snapshot */
	size_t picked;                  /* number of selected keys */
	/* Objects that may still exist, by resource type, because the list of
	 * live objects may not cover that type. */
	struct tally unknown;
	struct tally unlisted;          /* namespaces that `now` skips */
	struct object_export *reader;   /* borrowed */
	uint64_t seed;
	struct deleted_objects_uid *uids;       /* sorted; built on demand */
};
#define DELETED_OBJECTS_INIT { .d = DATABASE_INIT, .now = LIVE_OBJECTS_INIT, \
                               .unknown = TALLY_INIT, .unlisted = TALLY_INIT }

/* Compute the ranks once `d` and `now` are open. It may be called again if
 * `now` has changed. Call deleted_objects_close() even on failure. */
int deleted_objects_choose(struct deleted_objects *m, struct err *e) MUST_USE;
/* Also select the key with index `at`, if there is one and it is missing. */
void deleted_objects_add(struct deleted_objects *m, size_t at);
/* Does the object with this UID exist, or will it be restored? If so, it
 * recreates the objects that it owned. */
int deleted_objects_returns(struct deleted_objects *m, const char *uid,
                            _Bool *out, struct err *e) MUST_USE;
/* Return the index of the key "REGISTRY/REST", where REGISTRY is the prefix of
 * `r`. Returns the number of keys if the snapshot lacks it. */
size_t deleted_objects_find(const struct deleted_objects *m,
                            const struct record *r, const char *rest);
/* Like deleted_objects_find(), for the volume of a claim. */
size_t deleted_objects_find_volume(const struct deleted_objects *m,
                                   const struct document *claim);
/* Like deleted_objects_find(), for the definition of a custom resource. */
size_t deleted_objects_find_definition(const struct deleted_objects *m,
                                       const struct record *r,
                                       const struct resource_key *n);
/* Does the second snapshot have a lower revision than the first? */
_Bool deleted_objects_is_reversed(const struct deleted_objects *m);
void deleted_objects_close(struct deleted_objects *m);

#endif
