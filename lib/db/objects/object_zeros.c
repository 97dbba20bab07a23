/* object_zeros.c - checks that a value with zeros still has its format. */
#include "db/objects/object_zeros.h"

#include "db/objects/object.h"
#include "util/formats/protobuf.h"

enum { DEPTH_MAX = 32 };

#define BEGINS(value, len, literal) \
	((len) >= sizeof(literal) - 1 && \
	 memcmp(value, literal, sizeof(literal) - 1) == 0)

/* The table is constant and rarely needed, so it is loaded once, on demand.
 * Without it, fewer fields are checked, and the zeros remain a suspicion. */
static const struct proto_schema_message *type_of(const struct object *o)
{
	static struct proto_schema types = PROTO_SCHEMA_INIT;
	struct err ignored = ERR_INIT;

	if (types.text == NULL && proto_schema_open(&types, &ignored) < 0) {
		proto_schema_close(&types);
		return NULL;
	}
	return proto_schema_of_kind(&types, o->api_version, o->kind);
}

/* A string may contain zeros, but no field has the number 0.  If `type` is
 * NULL, the contents of the fields are not checked. */
static bool parses(const struct proto_schema_message *type,
                   const unsigned char *at, size_t len, unsigned depth)
{
	const unsigned char *end = at + len;

	while (at < end && depth < DEPTH_MAX) {
		const struct proto_schema_field *field = NULL;
		struct protobuf_field f;

		if (!protobuf_next(&f, &at, end))
			return false;
		if (type != NULL && f.type == PROTOBUF_BYTES)
			field = proto_schema_field(type, f.number);
		if (field != NULL && (field->map || field->message != NULL) &&
		    !parses(field->map ? NULL : field->message, f.data, f.len,
		            depth + 1))
			return false;
	}
	return true;
}

bool object_zeros_are_damage(const void *value, size_t len)
{
	static const unsigned char never_in_ciphertext[64];
	struct object o;

	if (BEGINS(value, len, "{\"apiVersion\":\"") ||
	    BEGINS(value, len, "{\"kind\":\""))
		return memchr(value, 0, len) != NULL;
	object_read(&o, value, len);
	if (o.form == OBJECT_ENCRYPTED)
		return memmem(value, len, never_in_ciphertext,
		              sizeof(never_in_ciphertext)) != NULL;
	if (o.form == OBJECT_PROTOBUF)
		return !parses(type_of(&o), o.data, o.len, 0);
	return BEGINS(value, len, "k8s\0\n");
}

bool object_zeros_are_usual(const void *value, size_t len)
{
	struct object o;

	object_read(&o, value, len);
	return o.form == OBJECT_PROTOBUF &&
	       strcmp(o.kind, "RangeAllocation") == 0;
}
