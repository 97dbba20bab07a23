/* object.c - detects the encoding of an object and reads its metadata. */
#include "db/objects/object.h"

#include "db/objects/json_peek.h"
#include "util/base/clock.h"
#include "util/base/str.h"
#include "util/formats/protobuf.h"

static const char magic[] = { 'k', '8', 's', '\0' };
static const char encrypted[] = "k8s:enc:";
static const char cbor[] = "\xd9\xd9\xf7";      /* RFC 8949, section 3.4.6 */

static void read_type(struct object *o, const struct protobuf_field *type)
{
	const unsigned char *at = type->data;
	struct protobuf_field f;

	while (protobuf_next(&f, &at, type->data + type->len))
		if (f.type == PROTOBUF_BYTES && f.number == 1)
			str_copy_upto(o->api_version, sizeof(o->api_version),
			              f.data, f.len);
		else if (f.type == PROTOBUF_BYTES && f.number == 2)
			str_copy_upto(o->kind, sizeof(o->kind), f.data, f.len);
}

/* Parse the runtime.Unknown envelope: the type, then the object's bytes. */
static void read_envelope(struct object *o, const unsigned char *at,
                          const unsigned char *end)
{
	struct protobuf_field f;

	o->data = end;
	o->len = 0;
	while (protobuf_next(&f, &at, end))
		if (f.type == PROTOBUF_BYTES && f.number == 1) {
			read_type(o, &f);
		} else if (f.type == PROTOBUF_BYTES && f.number == 2) {
			o->data = f.data;
			o->len = f.len;
		}
	o->form = at == end && o->kind[0] != '\0' ? OBJECT_PROTOBUF
	          : OBJECT_OTHER;
}

static void read_json(struct object *o, struct json_peek all)
{
	struct json_peek version, kind;

	if (!json_peek_member(all, "apiVersion", &version) ||
	    !json_peek_member(all, "kind", &kind))
		return;
	json_peek_text(version, o->api_version, sizeof(o->api_version));
	json_peek_text(kind, o->kind, sizeof(o->kind));
	if (o->api_version[0] != '\0' && o->kind[0] != '\0')
		o->form = OBJECT_JSON;
}

/* The value is "k8s:enc:aescbc:v1:KEY:" followed by the ciphertext. */
static void read_encrypted(struct object *o, const char *text, size_t len)
{
	size_t n = 0;

	o->form = OBJECT_ENCRYPTED;
	for (int colons = 0; n < len && n + 1 < sizeof(o->provider); n++)
		if (text[n] == ':' && ++colons == 3)
			break;
	(void)snprintf(o->provider, sizeof(o->provider), "%.*s", (int)n, text);
}

/* OwnerReference fields: 4 is uid, and 6 controller. */
static void read_owner(struct object_meta *out,
                       const struct protobuf_field *owner)
{
	const struct protobuf_field uid = protobuf_find(owner->data, owner->len,
	                                                4);

	if (uid.type == PROTOBUF_BYTES && uid.len > 0 &&
	    protobuf_find(owner->data, owner->len, 6).varint != 0)
		str_copy_upto(out->controller, sizeof(out->controller),
		              uid.data, uid.len);
}

/* ObjectMeta fields: 5 is uid, 8 creationTimestamp, 9 deletionTimestamp and 13
 * ownerReferences. */
static void read_meta(struct object_meta *out,
                      const struct protobuf_field *meta)
{
	const unsigned char *at = meta->data;
	struct protobuf_field f, t;

	while (protobuf_next(&f, &at, meta->data + meta->len)) {
		const unsigned char *in = f.data;

		if (f.type == PROTOBUF_BYTES && f.number == 5)
			str_copy_upto(out->uid, sizeof(out->uid), f.data,
			              f.len);
		if (f.type == PROTOBUF_BYTES && f.number == 13)
			read_owner(out, &f);
		out->ending |= f.type == PROTOBUF_BYTES && f.number == 9 &&
		               f.len > 0;
		while (f.type == PROTOBUF_BYTES && f.number == 8 &&
		       protobuf_next(&t, &in, f.data + f.len))
			if (t.type == PROTOBUF_VARINT && t.number == 1)
				out->created = (int64_t)t.varint;
	}
}

static void read_created(struct object_meta *out, struct json_peek value)
{
	struct err ignored = ERR_INIT;
	char time[64];
	int64_t ns;

	json_peek_text(value, time, sizeof(time));
	if (clock_parse(time, &ns, &ignored) == 0)
		out->created = ns / CLOCK_NS;
}

static void read_json_owners(struct object_meta *out, struct json_peek list)
{
	struct json_peek_walk w = { .value = list };
	struct json_peek flag, uid;

	while (json_peek_next_item(&w))
		if (json_peek_member(w.value, "controller", &flag) &&
		    flag.at < flag.end && *flag.at == 't' &&
		    json_peek_member(w.value, "uid", &uid))
			json_peek_text(uid, out->controller,
			               sizeof(out->controller));
}

static void read_json_meta(struct object_meta *out, struct json_peek all)
{
	struct json_peek_walk w = { .name = NULL };

	if (!json_peek_member(all, "metadata", &w.value))
		return;
	while (json_peek_next(&w))
		if (json_peek_is(&w, "deletionTimestamp"))
			out->ending = w.value.at < w.value.end &&
			              *w.value.at == '"';
		else if (json_peek_is(&w, "uid"))
			json_peek_text(w.value, out->uid, sizeof(out->uid));
		else if (json_peek_is(&w, "creationTimestamp"))
			read_created(out, w.value);
		else if (json_peek_is(&w, "ownerReferences"))
			read_json_owners(out, w.value);
}

void object_meta(const struct object *o, struct object_meta *out)
{
	const unsigned char *at = o->data;
	struct protobuf_field f;

	*out = (struct object_meta){ .created = 0 };
	if (o->form == OBJECT_JSON)
		read_json_meta(out, json_peek_bytes(o->data, o->len));
	/* The metadata is field 1 in every stored kind. */
	while (o->form == OBJECT_PROTOBUF &&
	       protobuf_next(&f, &at, o->data + o->len))
		if (f.type == PROTOBUF_BYTES && f.number == 1)
			read_meta(out, &f);
}

bool object_is_server_field(const char *owner, const char *key)
{
	static const char *const all[][2] = {
		{ "", "status" }, { "metadata", "uid" },
		{ "metadata", "resourceVersion" }, { "metadata", "generation" },
		{ "metadata", "creationTimestamp" }, { "metadata", "selfLink" },
		{ "metadata", "deletionTimestamp" },
		{ "metadata", "deletionGracePeriodSeconds" },
		{ "metadata", "managedFields" },
		{ "metadata", "ownerReferences" }, { "claimRef", "uid" },
		{ "claimRef", "resourceVersion" },
	};

	for (size_t i = 0; i < COUNT(all); i++)
		if (all[i][0][0] == owner[0] &&
		    strcmp(all[i][0], owner) == 0 &&
		    strcmp(all[i][1], key) == 0)
			return true;
	return false;
}

void object_read(struct object *out, const void *value, size_t len)
{
	const unsigned char *at = value;

	*out = (struct object){ .data = at, .len = len };
	if (len >= sizeof(magic) && memcmp(at, magic, sizeof(magic)) == 0)
		read_envelope(out, at + sizeof(magic), at + len);
	else if (len >= strlen(encrypted) &&
	         memcmp(at, encrypted, strlen(encrypted)) == 0)
		read_encrypted(out, (const char *)value + strlen(encrypted),
		               len - strlen(encrypted));
	else if (len >= strlen(cbor) && memcmp(at, cbor, strlen(cbor)) == 0)
		out->form = OBJECT_CBOR;
	else if (len > 0 && at[0] == '{')
		read_json(out, json_peek_bytes(value, len));
}
