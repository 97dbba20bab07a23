/* object.h - a Kubernetes object as stored in etcd.
 *
 * Most objects are protobuf in an envelope that names their kind. Custom
 * resources are JSON, or CBOR behind a feature gate. With encryption at rest,
 * some can be decrypted only with the API server's key. All input is treated as
 * untrusted. */
#pragma once

#include "db/objects/proto_schema.h"
#include "util/base/buf.h"
#include "util/formats/json.h"

enum object_form {
	OBJECT_OTHER,                   /* not a Kubernetes object */
	OBJECT_PROTOBUF, OBJECT_JSON, OBJECT_ENCRYPTED,
	OBJECT_CBOR,                    /* recognised, but not decoded */
};

struct object {
	enum object_form form;
	char api_version[128], kind[128];       /* "" if unknown */
	char provider[80];              /* OBJECT_ENCRYPTED: "aescbc:v1:KEY" */
	const unsigned char *data;      /* the payload; borrowed */
	size_t len;
};

/* Identify a value. Never fails: anything unrecognised is OBJECT_OTHER. */
void object_read(struct object *out, const void *value, size_t len);

enum { OBJECT_UID = 64 };

struct object_meta {
	int64_t created;                /* Unix time; 0 if unknown */
	char uid[OBJECT_UID];
	char controller[OBJECT_UID];    /* the UID of its controlling owner */
	bool ending;                    /* it is being deleted */
};
/* Read the metadata of an object. Fields that are unknown are left empty. */
void object_meta(const struct object *o, struct object_meta *out);

/* Return whether a field is set by the API server or refers to the object's
 * previous incarnation, and so must be omitted to recreate it. Suitable as the
 * `skip` callback of yamlout_json(). */
bool object_is_server_field(const char *owner, const char *key);

struct object_print {
	const struct proto_schema *types;
	bool secrets;                   /* show the contents of Secrets */
	/* Let object_json_parse() return metadata.managedFields as an empty
	 * list. It is often most of an object. */
	bool omits_managed_fields;
	/* If not NULL, receives a line such as "spec.containers[0]: field 3"
	 * for each non-empty field that is omitted because the schema lacks
	 * it. */
	struct buf *lost;
};
/* Append the object as JSON. Fails with ERR_CORRUPT if the bytes do not match
 * its kind, and with ERR_REFUSED if it is encrypted or CBOR, or its kind is not
 * in the schema. */
int object_json(const struct object *o, struct object_print *p, struct buf *out,
                struct err *e) MUST_USE;
/* Parse the output of object_json(). Free the result with json_free(). */
int object_json_parse(const struct object *o, struct object_print *p,
                      struct json **out, struct err *e) MUST_USE;
