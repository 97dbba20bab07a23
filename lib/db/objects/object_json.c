/* object_json.c - converts a protobuf-encoded Kubernetes object to JSON. */

#include <math.h>

#include "db/objects/json_peek.h"
#include "db/objects/object.h"
#include "util/base/base64.h"
#include "util/files/file.h"
#include "util/formats/json.h"
#include "util/formats/jsonout.h"
#include "util/formats/protobuf.h"

enum { DEPTH_MAX = 40 };

/* This annotation of `kubectl apply` repeats the values of a Secret. */
#define LAST_APPLIED "kubectl.kubernetes.io/last-applied-configuration"

struct printer {
	struct object_print *p;
	struct jsonout *o;
	bool hide;                      /* redact the contents of a Secret */
	unsigned depth;
	char path[400];                 /* path of the current message */
	size_t path_len;
	size_t item;                    /* its index, if in a list */
	struct err *e;
};

/* The bytes of a message. */
struct bytes { const unsigned char *data; size_t len; };

static int print_fields(struct printer *j, const struct proto_schema_message *m,
                        struct bytes in);

/* ---- fields missing from the schema ---- */

/* Append `key`, or the list index if it is NULL, to a path such as
 * "spec.containers[0]", truncating if necessary. Returns the value for
 * leave(). */
static size_t enter(struct printer *j, const char *key)
{
	const size_t old_len = j->path_len, space = sizeof(j->path) - old_len;
	char *end = j->path + old_len;
	int n;

	if (key == NULL)
		n = snprintf(end, space, "[%zu]", j->item);
	else
		n = snprintf(end, space, "%s%s", old_len > 0 ? "." : "", key);
	j->path_len += (size_t)n < space ? (size_t)n : space - 1;
	return old_len;
}

static void leave(struct printer *j, size_t old_len)
{
	j->path_len = old_len;
	j->path[old_len] = '\0';
}

/* Return whether a field holds any non-zero value. Go also writes empty fields,
 * and messages that consist only of those. */
static bool has_content(const struct protobuf_field *f, unsigned depth)
{
	const unsigned char *at = f->data, *read = at;
	struct protobuf_field in;

	if (f->type != PROTOBUF_BYTES)
		return f->varint != 0;
	if (depth == DEPTH_MAX)
		return true;
	for (; protobuf_next(&in, &at, f->data + f->len); read = at)
		if (has_content(&in, depth + 1))
			return true;
	/* Bytes that did not parse as a field are a non-empty string. Test
	 * `read`, because a failed protobuf_next() may have advanced `at`. */
	return read != f->data + f->len;
}

static void report_lost(const struct printer *j, const struct protobuf_field *f)
{
	if (j->p->lost != NULL && has_content(f, 0))
		buf_printf(j->p->lost, "%s%sfield %" PRIu32 "\n", j->path,
		           j->path_len > 0 ? ": " : "", f->number);
}

/* ---- messages that are a single JSON value ---- */

static int64_t number_of(struct bytes in, uint32_t number)
{
	const unsigned char *at = in.data;
	struct protobuf_field f;
	int64_t v = 0;

	while (protobuf_next(&f, &at, in.data + in.len))
		if (f.number == number && f.type == PROTOBUF_VARINT)
			v = (int64_t)f.varint;
	return v;
}

static struct bytes text_of(struct bytes in, uint32_t number)
{
	const unsigned char *at = in.data;
	struct protobuf_field f;
	struct bytes v = { .data = in.data };

	while (protobuf_next(&f, &at, in.data + in.len))
		if (f.number == number && f.type == PROTOBUF_BYTES)
			v = (struct bytes){ f.data, f.len };
	return v;
}

static void put_time(struct printer *j, const char *key, struct bytes in,
                     bool micro)
{
	time_t seconds = (time_t)number_of(in, 1);
	char text[64] = "", fraction[32] = "";
	struct tm tm;

	if (in.len == 0) {
		jsonout_str(j->o, key, NULL);
		return;
	}
	if (micro)
		(void)snprintf(fraction, sizeof(fraction), ".%06d",
		               (int)(number_of(in, 2) / 1000 % 1000000));
	if (gmtime_r(&seconds, &tm) != NULL)
		(void)strftime(text, sizeof(text), "%Y-%m-%dT%H:%M:%S", &tm);
	jsonout_fmt(j->o, key, "%s%sZ", text, fraction);
}

/* Format a duration as Go does, for example "1h2m3.5s". */
static void put_duration(struct printer *j, const char *key, struct bytes in)
{
	int64_t ns = number_of(in, 1);
	uint64_t v = ns < 0 ? -(uint64_t)ns : (uint64_t)ns;
	uint64_t s = v / 1000000000, part = v % 1000000000;
	char rest[40];
	size_t n;

	if (v != 0 && s == 0) {
		const char *unit = "ns";
		double per = 1;

		if (v >= 1000000) {
			unit = "ms";
			per = 1e6;
		} else if (v >= 1000) {
			unit = "µs";
			per = 1e3;
		}
		jsonout_fmt(j->o, key, "%s%.9g%s", ns < 0 ? "-" : "",
		            (double)v / per, unit);
		return;
	}
	n = (size_t)snprintf(rest, sizeof(rest), "%" PRIu64 ".%09" PRIu64,
	                     s % 60, part);
	while (rest[n - 1] == '0')
		n--;
	rest[rest[n - 1] == '.' ? n - 1 : n] = '\0';
	if (s >= 3600)
		jsonout_fmt(j->o, key, "%s%" PRIu64 "h%" PRIu64 "m%ss",
		            ns < 0 ? "-" : "", s / 3600, s / 60 % 60, rest);
	else if (s >= 60)
		jsonout_fmt(j->o, key, "%s%" PRIu64 "m%ss", ns < 0 ? "-" : "",
		            s / 60, rest);
	else
		jsonout_fmt(j->o, key, "%s%ss", ns < 0 ? "-" : "", rest);
}

/* The field normally holds JSON or is empty. Anything else becomes base64. */
static void put_raw(struct printer *j, const char *key, struct bytes in)
{
	struct bytes raw = text_of(in, 1);
	AUTO(buf_close) struct buf text = BUF_INIT(BUF_MAX_RPC);
	struct err why = ERR_INIT;
	AUTO_JSON struct json *parsed = NULL;

	if (raw.len == 0) {
		jsonout_str(j->o, key, NULL);
	} else if (json_parse_stored(&parsed, (const char *)raw.data, raw.len,
	                             BUF_MAX_RPC, &why) == 0) {
		json_print(parsed, &text, false);
		if (!text.failed)
			jsonout_raw(j->o, key, text.data);
	} else {
		base64_encode(&text, raw.data, raw.len, false);
		jsonout_str(j->o, key, text.data);
	}
	/* Fail the whole object rather than print it with a wrong field. */
	if (text.failed || why.kind == ERR_SYS)
		j->o->b->failed = true;
}

static void put_int(struct printer *j, const char *key, int64_t v)
{
	char text[32];

	(void)snprintf(text, sizeof(text), "%" PRId64, v);
	jsonout_raw(j->o, key, text);
}

static void put_text(struct printer *j, const char *key, struct bytes v)
{
	jsonout_text(j->o, key, v.data, v.len);
}

static bool put_special(struct printer *j, const char *key, const char *name,
                        struct bytes in)
{
	if (strcmp(name, "meta/v1.Time") == 0)
		put_time(j, key, in, false);
	else if (strcmp(name, "meta/v1.MicroTime") == 0)
		put_time(j, key, in, true);
	else if (strcmp(name, "meta/v1.Duration") == 0)
		put_duration(j, key, in);
	else if (strcmp(name, "resource.Quantity") == 0)
		put_text(j, key, text_of(in, 1));
	else if (strcmp(name, "intstr.IntOrString") == 0 &&
	         number_of(in, 1) == 0)
		put_int(j, key, (int32_t)number_of(in, 2));
	else if (strcmp(name, "intstr.IntOrString") == 0)
		put_text(j, key, text_of(in, 3));
	else if (strcmp(name, "runtime.RawExtension") == 0 ||
	         strcmp(name, "meta/v1.FieldsV1") == 0)
		put_raw(j, key, in);
	else
		return false;
	return true;
}

/* ---- one value ---- */

static int corrupt(const struct printer *j, const char *what)
{
	return err_set(j->e, ERR_CORRUPT, "the object's '%s' is damaged", what);
}

static bool is_list(const struct proto_schema_message *m)
{
	return m->count == 1 && strcmp(m->fields[0].name, "[]") == 0;
}

static int put_list(struct printer *j, const char *key,
                    const struct proto_schema_field *f, struct bytes in);

static int put_message(struct printer *j, const char *key,
                       const struct proto_schema_field *f, struct bytes in)
{
	/* A type that is not in the schema has no known fields. */
	static const struct proto_schema_message none = { .name = "" };
	const struct proto_schema_message *m =
		f->message == NULL ? &none : f->message;
	size_t old_len;
	int rc;

	if (put_special(j, key, m->name, in))
		return 0;
	if (is_list(m))
		return put_list(j, key, &m->fields[0], in);
	if (j->depth == DEPTH_MAX)
		return err_set(j->e, ERR_LIMIT, "the object is nested more "
		               "than %d levels deep", DEPTH_MAX);
	old_len = enter(j, key);
	j->depth++;
	jsonout_object(j->o, key);
	rc = print_fields(j, m, in);
	jsonout_end(j->o);
	j->depth--;
	leave(j, old_len);
	return rc;
}

/* Replace a Secret's value with a placeholder that no API server accepts. */
static void put_hidden(struct jsonout *o, const char *key, size_t len)
{
	jsonout_fmt(o, key, "(%zu bytes)", len);
}

static bool has_bytes(const struct proto_schema_field *f)
{
	return f->kind == PROTO_SCHEMA_MESSAGE ||
	       f->kind == PROTO_SCHEMA_STRING || f->kind == PROTO_SCHEMA_BYTES;
}

static int put_value(struct printer *j, const char *key,
                     const struct proto_schema_field *f,
                     const struct protobuf_field *v)
{
	struct bytes in = { v->data, v->len };
	struct buf text = BUF_INIT(BUF_MAX_RPC);
	double d;
	char number[40];

	if (has_bytes(f) && v->type != PROTOBUF_BYTES)
		return corrupt(j, f->name);
	switch (f->kind) {
	case PROTO_SCHEMA_MESSAGE:
		return put_message(j, key, f, in);
	case PROTO_SCHEMA_STRING:
		put_text(j, key, in);
		return 0;
	case PROTO_SCHEMA_BYTES:
		base64_encode(&text, in.data, in.len, false);
		jsonout_str(j->o, key, buf_text(&text));
		if (text.failed)
			j->o->b->failed = true;
		buf_close(&text);
		return 0;
	case PROTO_SCHEMA_BOOL:
		jsonout_bool(j->o, key, v->varint != 0);
		return 0;
	case PROTO_SCHEMA_DOUBLE:
		(void)memcpy(&d, &v->varint, sizeof(d));
		(void)snprintf(number, sizeof(number), "%.17g", d);
		/* JSON cannot represent infinity or NaN. */
		jsonout_raw(j->o, key, isfinite(d) ? number : "null");
		return 0;
	default:
		put_int(j, key, (int64_t)v->varint);
		return 0;
	}
}

static bool is_empty(const struct proto_schema_field *f,
                     const struct protobuf_field *v)
{
	if (f->kind == PROTO_SCHEMA_MESSAGE || f->pointer)
		return false;
	return has_bytes(f) ? v->len == 0 : v->varint == 0;
}

/* ---- fields ---- */

static int put_list(struct printer *j, const char *key,
                    const struct proto_schema_field *f, struct bytes in)
{
	const unsigned char *at = in.data;
	const size_t old_len = enter(j, key);
	struct protobuf_field v;
	size_t i = 0;
	int rc = 0;

	jsonout_list(j->o, key);
	while (rc == 0 && protobuf_next(&v, &at, in.data + in.len))
		if (v.number == f->number) {
			j->item = i++;
			rc = put_value(j, NULL, f, &v);
		}
	jsonout_end(j->o);
	leave(j, old_len);
	return rc;
}

/* A map entry is a message with a key and a value. */
static int put_entry(struct printer *j, const struct proto_schema_field *f,
                     struct bytes in)
{
	struct bytes key = text_of(in, 1);
	const unsigned char *at = in.data;
	const bool is_varint = f->kind == PROTO_SCHEMA_INT ||
	                       f->kind == PROTO_SCHEMA_BOOL;
	struct protobuf_field v, value = {
		.type = is_varint ? PROTOBUF_VARINT : PROTOBUF_BYTES,
		.data = in.data,
	};
	AUTO_FREE char *name = strndup((const char *)key.data, key.len);

	if (name == NULL)
		return err_nomem(j->e);
	while (protobuf_next(&v, &at, in.data + in.len))
		if (v.number == 2)
			value = v;
	if (j->hide && (j->depth == 0 || strcmp(name, LAST_APPLIED) == 0)) {
		put_hidden(j->o, name, value.len);
		return 0;
	}
	return put_value(j, name, f, &value);
}

static int put_map(struct printer *j, const char *key,
                   const struct proto_schema_field *f, struct bytes in)
{
	const unsigned char *at = in.data;
	const size_t old_len = enter(j, key);
	struct protobuf_field v;
	int rc = 0;

	jsonout_object(j->o, key);
	while (rc == 0 && protobuf_next(&v, &at, in.data + in.len))
		if (v.number == f->number)
			rc = v.type != PROTOBUF_BYTES ? corrupt(j, f->name)
			     : put_entry(j, f, (struct bytes){ v.data, v.len });
	jsonout_end(j->o);
	leave(j, old_len);
	return rc;
}

static int put_absent(struct printer *j, const struct proto_schema_field *f)
{
	const struct protobuf_field none = { .type = 2, .data = (void *)"" };

	if (f->omit_empty || f->pointer)
		return 0;
	if (!f->list && !f->map)
		return put_value(j, f->name, f, &none);
	jsonout_str(j->o, f->name, NULL);
	return 0;
}

static int print_field(struct printer *j, const struct proto_schema_field *f,
                       struct bytes in)
{
	const struct protobuf_field last =
		protobuf_find(in.data, in.len, f->number);

	if (f->inlined && f->message != NULL)
		return print_fields(j, f->message,
		                    (struct bytes){ last.data, last.len });
	if (last.number == 0)
		return put_absent(j, f);
	if (f->map)
		return put_map(j, f->name, f, in);
	if (f->list)
		return put_list(j, f->name, f, in);
	return f->omit_empty && is_empty(f, &last) ? 0
	       : put_value(j, f->name, f, &last);
}

static int print_fields(struct printer *j, const struct proto_schema_message *m,
                        struct bytes in)
{
	const unsigned char *at = in.data, *end = in.data + in.len;
	struct protobuf_field v;

	while (protobuf_next(&v, &at, end))
		if (proto_schema_field(m, v.number) == NULL)
			report_lost(j, &v);
	if (at != end)
		return corrupt(j, m->name);
	for (size_t i = 0; i < m->count; i++)
		if (print_field(j, &m->fields[i], in) < 0)
			return -1;
	return 0;
}

/* ---- Secrets that are stored as JSON ---- */

static size_t decoded_len(const struct json *value)
{
	const char *base64 = json_text(value);

	return base64 == NULL ? 0 : strcspn(base64, "=") * 3 / 4;
}

/* Copy the member `key` of the object `owner`, without the Secret's values. */
static void put_redacted(struct jsonout *o, const char *owner, const char *key,
                         const struct json *value)
{
	struct buf text = BUF_INIT(BUF_MAX_RPC);
	const struct json *member;
	const char *name;
	void *it = NULL;

	if (strcmp(owner, "data") == 0) {
		put_hidden(o, key, decoded_len(value));
	} else if (strcmp(owner, "stringData") == 0 ||
	           (key != NULL && strcmp(key, LAST_APPLIED) == 0)) {
		put_hidden(o, key, json_text_len(value));
	} else if ((name = json_each(value, &it, &member)) != NULL) {
		jsonout_object(o, key);
		for (; name != NULL; name = json_each(value, &it, &member))
			put_redacted(o, key != NULL ? key : "", name, member);
		jsonout_end(o);
	} else {
		json_print(value, &text, false);
		jsonout_raw(o, key, text.failed ? "null" : text.data);
		o->b->failed |= text.failed;
		buf_close(&text);
	}
}

/* ---- objects ---- */

static bool is_hidden(const struct object *o, const struct object_print *p)
{
	return !p->secrets && strcmp(o->kind, "Secret") == 0 &&
	       strcmp(o->api_version, "v1") == 0;
}

static int print_protobuf(const struct object *ob, struct object_print *p,
                          struct buf *out, struct err *e)
{
	const struct proto_schema_message *m =
		proto_schema_of_kind(p->types, ob->api_version, ob->kind);
	struct jsonout o = JSONOUT_INIT(out, 0);
	struct printer j = {
		.p = p, .o = &o, .e = e, .hide = is_hidden(ob, p),
	};
	int rc;

	if (m == NULL)
		return err_set(e, ERR_REFUSED,
		               "no protobuf schema is known for %s %s",
		               ob->api_version, ob->kind);
	jsonout_object(&o, NULL);
	jsonout_str(&o, "apiVersion", ob->api_version);
	jsonout_str(&o, "kind", ob->kind);
	rc = print_fields(&j, m, (struct bytes){ ob->data, ob->len });
	jsonout_end(&o);
	return rc == 0 ? buf_check(out, e) : -1;
}

/* Copy the stored JSON after checking that it is valid. */
static int print_json(const struct object *o, const struct object_print *p,
                      struct buf *out, struct err *e)
{
	struct jsonout redacted = JSONOUT_INIT(out, 0);
	AUTO_JSON struct json *j = NULL;

	if (json_parse_stored(&j, (const char *)o->data, o->len, out->max, e) <
	    0)
		return -1;
	if (is_hidden(o, p))
		put_redacted(&redacted, "", NULL, j);
	else
		buf_append(out, o->data, o->len);
	return buf_check(out, e);
}

int object_json(const struct object *o, struct object_print *p, struct buf *out,
                struct err *e)
{
	switch (o->form) {
	case OBJECT_PROTOBUF:
		return print_protobuf(o, p, out, e);
	case OBJECT_JSON:
		return print_json(o, p, out, e);
	case OBJECT_ENCRYPTED:
		return err_set(e, ERR_REFUSED, "the object is encrypted (%s)",
		               o->provider);
	case OBJECT_CBOR:
		return err_set(e, ERR_REFUSED, "the object is stored as CBOR "
		               "(feature gate CBORServingAndStorage), which "
		               "Lifeboat cannot decode");
	default:
		return err_set(e, ERR_REFUSED,
		               "the value is not a Kubernetes object");
	}
}

static int parse_text(const struct object_print *p, struct json_peek all,
                      struct json **out, struct err *e)
{
	AUTO(file_wipe) struct buf rest = BUF_INIT(BUF_MAX_RPC);
	struct json_peek fields;

	if (!p->omits_managed_fields ||
	    !json_peek_member(all, "metadata", &fields) ||
	    !json_peek_member(fields, "managedFields", &fields))
		return json_parse_stored(out, all.at,
		                         (size_t)(all.end - all.at), rest.max,
		                         e);
	fields = json_peek_value(fields);
	/* Growing the buffer would leave copies that are not wiped. */
	(void)buf_reserve(&rest, (size_t)(fields.at - all.at) + strlen("[]") +
	                         (size_t)(all.end - fields.end));
	buf_append(&rest, all.at, (size_t)(fields.at - all.at));
	buf_puts(&rest, "[]");
	buf_append(&rest, fields.end, (size_t)(all.end - fields.end));
	if (buf_check(&rest, e) < 0)
		return -1;
	return json_parse_stored(out, rest.data, rest.len, rest.max, e);
}

int object_json_parse(const struct object *o, struct object_print *p,
                      struct json **out, struct err *e)
{
	AUTO(file_wipe) struct buf text = BUF_INIT(BUF_MAX_RPC);

	if (o->form == OBJECT_JSON && !is_hidden(o, p))
		return parse_text(p, json_peek_bytes(o->data, o->len), out, e);
	if (object_json(o, p, &text, e) < 0)
		return -1;
	return parse_text(p, json_peek_bytes(text.data, text.len), out, e);
}
