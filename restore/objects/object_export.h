/* object_export.h - print objects to standard output as YAML documents for
 * `kubectl apply`. */
#pragma once

#include "backup/query/etcd_prefix.h"
#include "db/mvcc/keyspace.h"
#include "db/objects/object.h"
#include "db/objects/resource_key.h"
#include "restore/objects/secret_keys.h"
#include "util/base/shown.h"

struct object_export {
	struct proto_schema types;
	bool secrets;                   /* show the data of Secrets */
	bool omits_managed_fields;      /* see struct object_print */
	struct secret_keys keys;        /* see secret_keys_load() */
	struct etcd_prefix *prefix;     /* for searches; borrowed, or NULL */
	struct buf plain;               /* the last decrypted value */
	unsigned minor;                 /* target Kubernetes version; 0: a
	                                 * current one */
	const struct keyspace *cluster;  /* `minor` is detected from it on
	                                  * demand */
	size_t count, failed;
	enum err_kind why;              /* of the first failure */
	size_t old;                     /* objects with obsolete API versions */
	size_t lossy;                   /* objects with omitted fields */
};
#define OBJECT_EXPORT_INIT \
	{ .types = PROTO_SCHEMA_INIT, .plain = BUF_INIT(BUF_MAX_RPC) }

/* A decoded object. */
struct document {
	struct record at;               /* borrowed */
	struct resource_key names;
	struct json *json;
	struct buf lost;                /* fields that are not in `json`; see
	                                 * object.h */
};
#define DOCUMENT_INIT { .json = NULL, .lost = BUF_INIT(BUF_MAX_TEXT) }

/* A formatted object. */
struct object_export_text {
	struct buf yaml;
	bool old;                       /* its API version is obsolete */
};

/* `d` starts as OBJECT_EXPORT_INIT.  `version` is the target Kubernetes
 * version, such as "1.34"; for NULL, see object_export_for().  Call
 * object_export_close() even on failure. */
int object_export_open(struct object_export *d, const struct query_flags *s,
                       const char *version, struct err *e) MUST_USE;
/* If no version was requested, target the version of the cluster in `v`. The
 * view is borrowed and must be sorted by key. */
void object_export_for(struct object_export *d, const struct keyspace *v);

/* Like object_read(), but decrypts the value if necessary.  `out` is valid
 * until the next call that reads through `d`; on failure it is
 * OBJECT_ENCRYPTED. */
int object_export_decrypt(struct object_export *d, const struct record *r,
                          struct object *out, struct err *e) MUST_USE;
/* The same for only the metadata, which is empty on failure. */
int object_export_meta(struct object_export *d, const struct record *r,
                       struct object_meta *out, struct err *e) MUST_USE;
/* Decode a record. Call object_export_free() even on failure. Unless the value
 * is encrypted, this does not modify `d`, and any thread may call it. */
int object_export_read(struct object_export *d, const struct record *r,
                       struct document *out, struct err *e) MUST_USE;
void object_export_free(struct document *one);
/* Return whether the object matches the label selector, which may be NULL.  An
 * unreadable object counts as a failure; see object_export_fail(). */
bool object_export_has_labels(struct object_export *d, const struct record *r,
                              const char *labels);

/* Printing takes three steps.  The first converts `one->json` to an API version
 * that the target serves. */
int object_export_convert(struct object_export *d, struct document *one,
                          struct err *e) MUST_USE;
/* Format a converted object. This does not modify `d`, and any thread may call
 * it. Always pass `out` to object_export_write(), which reports any failure. */
void object_export_format(const struct object_export *d,
                          const struct json *object,
                          struct object_export_text *out);
/* Print and free the text. Unknown fields are not reported. */
int object_export_write(struct object_export *d,
                        struct object_export_text *text, struct err *e)
	MUST_USE;
/* Format "deployments/web in namespace shop" for messages. Returns `out`. */
const char *object_export_title(const struct record *r, char out[ESCAPE_MAX]);
#define SHOWN_OBJECT(r) object_export_title(r, (char[ESCAPE_MAX]){})
/* Report the unknown fields on standard error, except those that `skip` would
 * remove in json_edit_prune(). */
void object_export_report_unknown(struct object_export *d,
                                  const struct document *one,
                                  bool (*skip)(const char *owner,
                                               const char *key));
/* Report on standard error that an object cannot be printed, so that the caller
 * can continue with the others. */
void object_export_fail(struct object_export *d, const struct record *r,
                        const struct err *why);
/* Fail if object_export_fail() was called. */
int object_export_check(const struct object_export *d, struct err *e) MUST_USE;
/* Print the final warnings, which concern all objects. */
void object_export_warn(const struct object_export *d);
void object_export_close(struct object_export *d);
