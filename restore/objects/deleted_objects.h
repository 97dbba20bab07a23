/* deleted_objects.h - find the objects of a snapshot that no longer exist.
 *
 * The selected objects are returned with their dependencies: the Namespace, the
 * volumes of claims, and the definitions of custom resources. */
#pragma once

#include "backup/query/selector.h"
#include "restore/objects/live_objects.h"
#include "restore/objects/query_args.h"
#include "util/base/arena.h"
#include "util/base/strvec.h"

enum {
	DELETED_OBJECTS_CLASSES = 4,    /* see deleted_objects_find_class() */
	DELETED_OBJECTS_RANKS = 24,     /* ranks give the creation order */
	DELETED_OBJECTS_CUSTOM = 22,    /* the rank of custom resources */
	DELETED_OBJECTS_LAST = 23,      /* the rank of webhooks */
	DELETED_OBJECTS_EXCLUDED = 253, /* by its mark */
	DELETED_OBJECTS_MADE = 254,     /* missing, but Kubernetes recreates
	                                 * it */
	DELETED_OBJECTS_NOT = 255,      /* exists, or was not selected */
};

/* A mark overrides the selection. */
enum deleted_objects_mark {
	DELETED_OBJECTS_MARK_NONE,
	DELETED_OBJECTS_MARK_DEPENDENT, /* selected with its owner or CRD */
	DELETED_OBJECTS_MARK_SEPARATE,  /* related, but deleted on its own */
	DELETED_OBJECTS_MARK_EXCLUDED,  /* by --exclude */
	DELETED_OBJECTS_MARK_NOT_COPIED,        /* see namespace_copy.h */
};

struct deleted_objects_uid {
	uint64_t fingerprint;           /* of the UID; 0 if there is none */
	size_t index;                   /* of the key in the snapshot */
};

struct deleted_objects {
	const struct query_args *query; /* borrowed; for printed commands */
	struct database d;              /* the snapshot, sorted by key */
	struct live_objects now;
	bool compared;                  /* `now` was given */
	struct selector pick;
	const char *labels;             /* a label selector, or NULL */
	bool *excluded;                 /* NULL, or for each key whether it is
	                                 * taken out of the selection; it has
	                                 * one spare element */
	unsigned char *ranks;           /* one for each key of the snapshot */
	unsigned char *marks;           /* likewise, or NULL */
	size_t picked;                  /* number of selected keys */
	/* Objects that may still exist, by resource type, because the list of
	 * live objects may not cover that type. */
	struct tally unknown;
	struct tally unchecked;         /* see deleted_objects_doubt() */
	size_t foreign;                 /* selected keys that are no objects */
	struct tally unlisted;          /* namespaces that `now` skips */
	struct object_export *reader;   /* borrowed */
	struct strvec new_keys;         /* of objects that get another name */
	struct arena rewritten;         /* the records of a copy */
	uint64_t seed;
	struct deleted_objects_uid *uids;       /* sorted; built on demand */
};
#define DELETED_OBJECTS_INIT { .d = DATABASE_INIT, .now = LIVE_OBJECTS_INIT, \
                               .unknown = TALLY_INIT, .unlisted = TALLY_INIT }

/* Compute the ranks once `d` and `now` are open. It may be called again if
 * `now` has changed. Call deleted_objects_close() even on failure. */
int deleted_objects_choose(struct deleted_objects *m, struct err *e) MUST_USE;
/* Decode the i-th key.  Returns false unless it has the form of an object's. */
bool deleted_objects_get(const struct deleted_objects *m, size_t i,
                         struct record *r, struct resource_key *n);
/* Decode the i-th object.  `out` is unchanged if `i` is the number of keys. */
int deleted_objects_read(const struct deleted_objects *m, size_t i,
                         struct document *out, struct err *e) MUST_USE;
/* Likewise, describe its current version. */
int deleted_objects_describe(struct deleted_objects *m, size_t i,
                             struct live_objects_details *out, struct err *e)
	MUST_USE;
/* Return the index of the key of `r`, or else the number of keys. */
size_t deleted_objects_index(const struct deleted_objects *m,
                             const struct record *r);
/* Allocate `m->marks` unless they exist. */
int deleted_objects_prepare_marks(struct deleted_objects *m, struct err *e)
	MUST_USE;
/* Take over the sorted view `v`.  There must be no marks yet. */
void deleted_objects_replace_view(struct deleted_objects *m,
                                  const struct keyspace *v);
/* Count an object whose current state is unknown.  If the user may not read it,
 * it is only `unchecked` if the newest backup has it or, without such a backup,
 * if it `is_optional`.  Otherwise, it is `unknown`. */
int deleted_objects_doubt(struct deleted_objects *m, size_t i, bool is_optional,
                          struct err *e) MUST_USE;
/* Did the user request this object by its name? */
bool deleted_objects_is_named(const struct deleted_objects *m,
                              const struct record *r);
/* Return the position of a resource in the creation order. */
unsigned char deleted_objects_rank(const char *resource);
/* Does the user's selection include `r`?  `n` receives its parsed key. */
bool deleted_objects_is_selected(struct deleted_objects *m,
                                 const struct record *r,
                                 struct resource_key *n);
/* Is the object generated by every cluster, or only valid in the old one? Kinds
 * that users also create are classified by content in controller_owned.h. */
bool deleted_objects_is_generated(const struct resource_key *n);
/* Is the key not that of a Kubernetes object? */
bool deleted_objects_is_foreign(const struct deleted_objects *m,
                                const struct record *r,
                                const struct resource_key *n);
/* Also select the key with index `at`, if there is one and it is missing. */
void deleted_objects_add(struct deleted_objects *m, size_t at);
/* Find the index of the object with this UID, or else the number of keys. */
int deleted_objects_find_uid(struct deleted_objects *m, const char *uid,
                             size_t *out, struct err *e) MUST_USE;
/* Does the object with this UID exist, or will it be restored? If so, it
 * recreates the objects that it owned. */
int deleted_objects_returns(struct deleted_objects *m, const char *uid,
                            bool *out, struct err *e) MUST_USE;
/* Return the index of the key "REGISTRY/REST", where REGISTRY is the prefix of
 * `r` and `fmt` gives REST. Returns the number of keys if there is none. */
__attribute__((format(printf, 3, 4)))
size_t deleted_objects_find(const struct deleted_objects *m,
                            const struct record *r, const char *fmt, ...);
/* Like deleted_objects_find(), for the volume of a claim. */
size_t deleted_objects_find_volume(const struct deleted_objects *m,
                                   const struct document *claim);
/* Like deleted_objects_find(), for an object's StorageClass, PriorityClass,
 * RuntimeClass or IngressClass.  `which` counts these from 0. */
size_t deleted_objects_find_class(const struct deleted_objects *m,
                                  const struct document *one, size_t which);
/* Like deleted_objects_find(), for the definition of a custom resource. */
size_t deleted_objects_find_definition(const struct deleted_objects *m,
                                       const struct record *r,
                                       const struct resource_key *n);
/* Does the second snapshot have a lower revision than the first? */
bool deleted_objects_is_reversed(const struct deleted_objects *m);
void deleted_objects_close(struct deleted_objects *m);
