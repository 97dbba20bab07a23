/* live_objects.h - look up objects in a second snapshot or in kubectl
 * output. */
#pragma once

#include "backup/datadir/database.h"
#include "backup/query/tally.h"
#include "restore/objects/object_export.h"
#include "restore/objects/records.h"

/* An item of kubectl's output; see struct live_objects_details. */
struct live_objects_object {
	char *kind, *space, *name;
	char *uid, *bound_to;           /* NULL where they are not needed */
	char *text;                     /* the JSON of a Service or a CRD */
	bool terminating, deletes_disk;
};

enum live_objects_state {
	LIVE_OBJECTS_NO,
	LIVE_OBJECTS_TERMINATING,       /* it has a deletionTimestamp */
	LIVE_OBJECTS_SPACE_TERMINATING,  /* its namespace has one */
	LIVE_OBJECTS_YES,
	LIVE_OBJECTS_UNKNOWN,           /* the list may lack its kind */
	LIVE_OBJECTS_SPACE_UNKNOWN,     /* the list may lack its namespace */
};

/* Is the object gone, or about to go? */
static inline bool live_objects_is_lost(enum live_objects_state s)
{
	return s == LIVE_OBJECTS_NO || s == LIVE_OBJECTS_TERMINATING ||
	       s == LIVE_OBJECTS_SPACE_TERMINATING;
}

static inline bool live_objects_is_unknown(enum live_objects_state s)
{
	return s == LIVE_OBJECTS_UNKNOWN || s == LIVE_OBJECTS_SPACE_UNKNOWN;
}

/* The current version of a Namespace, PersistentVolume or claim.  All but
 * `state` is empty if there is none. */
struct live_objects_details {
	enum live_objects_state state;
	char uid[64];
	char bound_to[512];             /* a claim's volume, or a volume's claim
	                                 * as "NAMESPACE/NAME" */
	bool deletes_disk;              /* the reclaim policy is Delete */
};

/* Queries a running cluster. `look` reports a failure as LIVE_OBJECTS_UNKNOWN.
 * `read` sets *out to NULL if the object does not exist. */
struct live_objects_source {
	enum live_objects_state (*look)(void *arg, const struct record *r,
	                                const struct resource_key *n);
	int (*read)(void *arg, const struct record *r, struct json **out,
	            struct err *e);
	void *arg;
};

struct live_objects {
	struct live_objects_source source;      /* if set, it is used alone */
	struct database d;
	struct keyspace_filter filter;  /* optional; set it before opening */
	struct object_export *reader;   /* borrowed; set it before opening */
	struct live_objects_object *list;  /* kubectl items, by name */
	size_t count, capacity;
	struct tally kinds, scopes;     /* listed kinds, and "KIND NAMESPACE" */
	struct tally spaces;            /* namespaces with listed objects */
	/* `is_list`: the source is kubectl output. `some`: it lacks some
	 * kinds. */
	bool is_list, some;
	bool has_items;                 /* a List, not just single objects */
	bool all_kinds;                 /* --all-kinds: the list is complete */
	unsigned minor;                 /* Kubernetes minor version, or 0 */
	/* Objects other than Secrets that were taken as alive, because they
	 * could not be decrypted. */
	bool undecrypted;
};
#define LIVE_OBJECTS_INIT { .d = DATABASE_INIT, .kinds = TALLY_INIT, \
                            .scopes = TALLY_INIT, .spaces = TALLY_INIT }

/* Open a snapshot in any format, or the YAML or JSON output of `kubectl get`.
 * Call live_objects_close() even on failure. */
int live_objects_open(struct live_objects *p, const struct backup_ref *ref,
                      struct err *e) MUST_USE;
/* Return the current state of the snapshot's record `r`, whose parsed key is
 * `n`. */
enum live_objects_state live_objects_look(struct live_objects *p,
                                          const struct record *r,
                                          const struct resource_key *n);
/* The same with details.  Fails if the current version cannot be decoded. */
int live_objects_describe(struct live_objects *p, const struct record *r,
                          struct live_objects_details *out, struct err *e)
	MUST_USE;
/* Read the current version of an object. Free *out with json_free(); it is NULL
 * unless the state is LIVE_OBJECTS_YES. Of kubectl's output, only the CRDs and
 * Services of a JSON list can be read. */
int live_objects_read(struct live_objects *p, const struct record *r,
                      struct json **out, struct err *e) MUST_USE;
/* Call `visit` for each readable Service of a snapshot or a JSON list. */
void live_objects_each_service(struct live_objects *p,
                               void (*visit)(void *arg, const struct json *j),
                               void *arg);
void live_objects_close(struct live_objects *p);
