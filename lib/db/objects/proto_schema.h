/* proto_schema.h - the protobuf layout and JSON field names of Kubernetes
 * objects. They come from share/kubernetes/types.tsv, which scripts/kube-types
 * generates. */
#pragma once

#include "util/base/err.h"

enum proto_schema_kind {
	PROTO_SCHEMA_STRING,
	PROTO_SCHEMA_INT,
	PROTO_SCHEMA_BOOL,
	PROTO_SCHEMA_BYTES,
	PROTO_SCHEMA_DOUBLE,
	PROTO_SCHEMA_MESSAGE,
};

struct proto_schema_message;

struct proto_schema_field {
	uint32_t number;
	const char *name;               /* in JSON */
	enum proto_schema_kind kind;
	/* For PROTO_SCHEMA_MESSAGE; NULL if the type is not in the table. */
	const struct proto_schema_message *message;
	bool list, map;                 /* a map's keys are strings */
	/* Like Go's omitempty tag, and a Go pointer, which is omitted only if
	 * the field is absent. */
	bool omit_empty, pointer;
	bool inlined;                   /* its fields are merged into the
	                                 * parent */
};

struct proto_schema_message {
	const char *name;               /* "apps/v1.Deployment" */
	const struct proto_schema_field *fields;
	size_t count;
};

struct proto_schema {
	char *text;                     /* holds the names */
	struct proto_schema_message *messages; /* sorted by name */
	struct proto_schema_field *fields;
	size_t count, n_fields;
};
#define PROTO_SCHEMA_INIT { .text = NULL }

/* Load the built-in table. Call proto_schema_close() afterwards, even on
 * failure. */
int proto_schema_open(struct proto_schema *t, struct err *e) MUST_USE;
void proto_schema_close(struct proto_schema *t);
/* Find the message for an API version and kind, such as "apps/v1" and
 * "Deployment", or return NULL. */
const struct proto_schema_message *proto_schema_of_kind(
	const struct proto_schema *t, const char *api_version,
	const char *kind);
/* Return the first minor version whose API server cannot read such an object
 * from etcd, or 0 if all versions can. */
unsigned proto_schema_dropped_in(const char *api_version, const char *kind);
const struct proto_schema_field *proto_schema_field(
	const struct proto_schema_message *m, uint32_t number);
