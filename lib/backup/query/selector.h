/* selector.h - select keys by kubectl-style arguments or by etcd key prefix. */
#pragma once

#include "db/mvcc/keyspace.h"
#include "db/objects/resource_key.h"
#include "util/base/notice.h"
#include "util/formats/jsonout.h"

enum { SELECTOR_KINDS = 256 };

/* Marks an argument as a prefix of etcd keys, whatever follows. */
#define SELECTOR_KEY_MARK "key:"

struct selector_kind {
	char word[200];                 /* "deploy", "boats.example.org" */
	bool own, custom;               /* built in, or a custom resource;
	                                 * neither is set if unknown */
	bool seen;                      /* see selector_note_kind() */
};

struct selector {
	const char *prefix;             /* "/registry/pods/", or NULL */
	char word[4096];                /* "pods,svc", "" for all */
	/* expanded from `word` */
	struct selector_kind kinds[SELECTOR_KINDS];
	size_t n_kinds;
	bool overflow;                  /* a kind did not fit */
	bool has_encrypted_crds;        /* selector_learn() skipped a CRD */
	const char *name;               /* "web", or NULL */
	const char *space;              /* namespace, or NULL: all */
	/* Set these after parsing.  `maybe_key` is an argument such as
	 * "config/db", which may be an etcd key instead of objects, or NULL. */
	const char *maybe_key;
	bool accepts_keys;              /* otherwise, such a key is an error */
	bool has_keys, has_objects;     /* that match it, as far as known */
};

/* Return the key prefix if `arg` cannot name objects: "/KEY", "key:KEY" or
 * "A/B/C".  Otherwise, return NULL. */
const char *selector_key_prefix(const char *arg);
/* Is the key `p->maybe_key`, or below it? */
bool selector_has_maybe_key(const struct selector *p, const struct record *r);
/* Parse a key, "KINDS", "KINDS/NAME" or "KINDS" "NAME", starting at argv[0].
 * KINDS is written as for kubectl: "deploy", "pods,svc" or "all". */
int selector_parse(struct selector *p, int argc, char **argv, const char *space,
                   struct err *e) MUST_USE;
/* Resolve the kinds against the CRDs in `v`. Call this before selector_has().
 * `decrypt` may replace the value of each CRD.  ERR_USAGE if `p->maybe_key`
 * matches keys, unless they are accepted and no objects match. */
int selector_learn(struct selector *p, const struct keyspace *v,
                   void (*decrypt)(void *arg, struct record *r), void *arg,
                   struct err *e) MUST_USE;
/* After selector_learn(), warn if an encrypted CRD may define a requested
 * kind. */
void selector_warn_encrypted(const struct selector *p, notice_fn notice);
/* Is one of the kinds a well-known one, or does `v` have a key of such a kind
 * or with the requested prefix? */
bool selector_is_recognized(const struct selector *p, const struct keyspace *v);
/* Does the record match? `out` receives the parsed key, which is empty if the
 * key is not an object. */
bool selector_has(const struct selector *p, const struct record *r,
                  struct resource_key *out);
/* Match cluster-scoped objects in spite of a namespace filter: the Namespace
 * itself and, as in kubectl, objects whose kind was requested. */
bool selector_has_cluster_scoped(const struct selector *p,
                                 const struct resource_key *n);
/* Record that `resource` occurs in the data being searched. */
void selector_note_kind(struct selector *p, const char *resource);
/* Warn about each requested kind that is not a well-known one and did not
 * occur.  If `strict`, a probable typo is ERR_MISSING instead. */
int selector_check_kinds(const struct selector *p, bool strict,
                         notice_fn notice, struct err *e) MUST_USE;
/* Return true if the record is not a Kubernetes object, and is therefore shown
 * by its whole key. Outside the default registry prefix, a key such as
 * "/app/jobs/1" may only look like an object's, so the value decides. */
bool selector_is_plain_key(const struct record *r);
/* Format the display name: "deployments/web", or the key of a non-object. */
void selector_title(const struct record *r, const struct resource_key *n,
                    char *out, size_t size);
/* Write the key and its parts as members of a JSON object. */
void selector_json(struct jsonout *o, const struct record *r,
                   const struct resource_key *n);
/* Set ERR_MISSING for an empty selection, with a spelling suggestion. */
int selector_none(const struct selector *p, const struct keyspace *v,
                  const char *file, struct err *e) MUST_USE;
