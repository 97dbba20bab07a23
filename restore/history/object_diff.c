/* object_diff.c - show how two versions of an etcd value differ. */
#include "restore/history/object_diff.h"

#include "backup/query/field_diff.h"
#include "backup/query/line_diff.h"
#include "db/objects/object.h"
#include "db/objects/resource_key.h"
#include "util/base/colour.h"
#include "util/base/crc32c.h"
#include "util/base/shown.h"
#include "util/base/str.h"
#include "util/base/utf8.h"
#include "util/files/file.h"
#include "util/formats/json_edit.h"

#define LAST_APPLIED "kubectl.kubernetes.io/last-applied-configuration"

struct comparison {
	struct object_diff *d;
	struct jsonout *json;           /* NULL: print text */
	struct json *versions[2];
	bool is_secret;
	struct buf lost;                /* fields that the schema lacks */
	struct buf text;                /* the value being printed */
	const char *path;               /* of the field being printed */
	size_t count;                   /* of the fields shown */
};

/* ---- decoding ---- */

static bool is_text(const unsigned char *at, size_t len)
{
	uint32_t c;

	for (size_t n; len > 0; at += n, len -= n) {
		n = utf8_decode(at, len, &c);
		if (n == 0 || c == 0)
			return false;
	}
	return true;
}

/* Represent a value that is not an object as {"value": ...}. */
static int wrap_value(const struct record *r, struct json **out, struct err *e)
{
	AUTO(file_wipe) struct buf text = BUF_INIT(BUF_MAX_STATE);
	struct jsonout o = JSONOUT_INIT(&text, 0);

	jsonout_object(&o, NULL);
	if (r->value_len == 0)
		jsonout_str(&o, "value", "");
	else if (is_text(r->value, r->value_len))
		jsonout_text(&o, "value", r->value, r->value_len);
	else
		jsonout_fmt(&o, "value", "(%zu bytes, CRC32C %08x)",
		            r->value_len,
		            (unsigned)crc32c_update(0, r->value, r->value_len));
	jsonout_end(&o);
	if (buf_check(&text, e) < 0)
		return -1;
	return json_parse_buf(out, &text, e);
}

/* The key also decides, because a damaged value has no kind. */
static bool is_secret(const struct record *r, const struct object *o)
{
	struct resource_key n;

	return strcmp(o->kind, "Secret") == 0 ||
	       (resource_key_parse(&n, r->key, r->key_len) &&
	        strcmp(n.resource, "secrets") == 0);
}

static int decode(struct comparison *c, struct record r, struct json **out,
                  struct err *e)
{
	struct object_print p = {
		.types = &c->d->types, .secrets = true, .lost = &c->lost,
	};
	AUTO(file_wipe) struct buf plain = BUF_INIT(BUF_MAX_RPC);
	struct object o;
	const int rc = secret_keys_decrypt(c->d->keys, &r, &plain, &o, e);

	c->is_secret |= is_secret(&r, &o);
	if (rc < 0 || (o.form == OBJECT_PROTOBUF && c->d->types.text == NULL &&
	               proto_schema_open(&c->d->types, e) < 0))
		return -1;
	if (o.form == OBJECT_OTHER || o.form == OBJECT_CBOR)
		return wrap_value(&r, out, e);
	return object_json_parse(&o, &p, out, e);
}

/* Return the wrapped value with its JSON object parsed, or NULL if it has none.
 * On any failure, the value is simply shown as text. */
static struct json *parse_wrapped(const struct json *wrapped)
{
	const char *value = json_text_at(wrapped, "value");
	AUTO(file_wipe) struct buf text = BUF_INIT(BUF_MAX_STATE);
	struct err unused = ERR_INIT;
	struct json *parsed = NULL;

	if (json_count(wrapped) != 1 || value[0] != '{')
		return NULL;
	buf_printf(&text, "{\"value\":%s}", value);
	if (text.failed || json_parse_buf(&parsed, &text, &unused) < 0)
		parsed = NULL;
	return parsed;
}

/* Compare two plain JSON values by their fields, unless only their formatting
 * differs. */
static void expand_plain_json(struct json *versions[2])
{
	struct json *parsed[2] = {
		parse_wrapped(versions[0]), parse_wrapped(versions[1]),
	};
	const bool expands = parsed[0] != NULL && parsed[1] != NULL &&
	                     !json_edit_is_equal(parsed[0], parsed[1]);

	for (int i = 0; i < 2; i++) {
		json_free(expands ? versions[i] : parsed[i]);
		if (expands)
			versions[i] = parsed[i];
	}
}

/* ---- text ---- */

/* escape_name() truncates long texts, so pass it whole characters in pieces. */
static void print_escaped(const char *text, size_t len)
{
	char piece[ESCAPE_MAX / 5];

	while (len > 0) {
		size_t n = 0;
		uint32_t c;

		while (n < len && n + 4 < sizeof(piece)) {
			const size_t step = utf8_decode(text + n, len - n, &c);

			n += step > 0 ? step : 1;
		}
		str_copy_upto(piece, sizeof(piece), text, n);
		(void)fputs(SHOWN_NAME(piece), stdout);
		text += n;
		len -= n;
	}
}

static void print_field(const char *path, bool added, const char *position,
                        const char *text, size_t len)
{
	const enum colour colour = added ? COLOUR_GOOD : COLOUR_BAD;

	(void)printf("    %s%c ", colour_begin(colour), added ? '+' : '-');
	print_escaped(path, strlen(path));
	(void)printf("%s: ", position);
	print_escaped(text, len);
	(void)printf("%s\n", colour_end(colour));
}

static void print_line(void *arg, bool added, const struct line_diff_line *line)
{
	const struct comparison *c = arg;
	char position[32];

	(void)snprintf(position, sizeof(position), ", line %zu", line->number);
	print_field(c->path, added, position, line->text,
	            line->len - (line->text[line->len - 1] == '\n'));
}

/* Return a string that has no NUL, "" for an absent field, or else NULL. */
static const char *text_of(const struct json *value)
{
	const char *text = value == NULL ? "" : json_text(value);

	return text != NULL && strlen(text) == json_text_len(value) ? text
	                                                            : NULL;
}

static int format_value(struct comparison *c, const struct json *value,
                        struct err *e)
{
	buf_clear(&c->text);
	json_print(value, &c->text, false);
	return buf_check(&c->text, e);
}

static int print_change(struct comparison *c, const struct json *const both[2],
                        bool hidden, struct err *e)
{
	static const char placeholder[] = "(hidden)";
	const char *before = text_of(both[0]), *after = text_of(both[1]);

	if (!hidden && before != NULL && after != NULL &&
	    (strchr(before, '\n') != NULL || strchr(after, '\n') != NULL))
		return line_diff_run(before, after, print_line, c, e);
	for (int i = 0; i < 2; i++) {
		if (both[i] == NULL)
			continue;
		if (hidden)
			print_field(c->path, i == 1, "", placeholder,
			            strlen(placeholder));
		else if (format_value(c, both[i], e) == 0)
			print_field(c->path, i == 1, "", c->text.data,
			            c->text.len);
		else
			return -1;
	}
	return 0;
}

/* ---- JSON ---- */

static int put_change(struct comparison *c, const struct json *const both[2],
                      bool hidden, struct err *e)
{
	const char *change = both[0] == NULL ? "added" : "changed";

	jsonout_object(c->json, NULL);
	jsonout_str(c->json, "path", c->path);
	jsonout_str(c->json, "change", both[1] == NULL ? "removed" : change);
	if (hidden)
		jsonout_bool(c->json, "hidden", true);
	for (int i = 0; !hidden && i < 2; i++) {
		if (both[i] == NULL)
			continue;
		if (format_value(c, both[i], e) < 0)
			return -1;
		jsonout_raw(c->json, i == 0 ? "before" : "after", c->text.data);
	}
	jsonout_end(c->json);
	return 0;
}

/* ---- comparing ---- */

/* Tools copy a Secret's data into annotations of various names, so only the
 * fields that are known to be harmless are shown. */
static bool is_hidden(const struct comparison *c, const char *path)
{
	static const char *const harmless[] = {
		"apiVersion", "kind", "type", "immutable", NULL,
	};

	if (c->d->show_secrets)
		return false;
	if (str_has_prefix(path, "metadata.annotations"))
		return c->is_secret || strstr(path, LAST_APPLIED) != NULL;
	return c->is_secret && !str_has_prefix(path, "metadata.") &&
	       !str_is_one_of(path, harmless);
}

static int show_field(void *arg, const char *path, const struct json *before,
                      const struct json *after, struct err *e)
{
	const struct json *const both[2] = { before, after };
	struct comparison *c = arg;

	if (str_has_prefix(path, "metadata.managedFields"))
		return 0;
	c->path = path;
	c->count++;
	if (c->json != NULL)
		return put_change(c, both, is_hidden(c, path), e);
	return print_change(c, both, is_hidden(c, path), e);
}

void object_diff_note(struct jsonout *json, const char *text)
{
	if (json != NULL)
		jsonout_str(json, "note", text);
	else
		(void)printf("    (%s)\n", SHOWN_NAME(text));
}

static int show_fields(struct comparison *c, struct err *e)
{
	if (c->json != NULL)
		jsonout_list(c->json, "fields");
	else
		expand_plain_json(c->versions);
	if (field_diff_run(c->versions[0], c->versions[1], show_field, c,
	                   e) < 0)
		return -1;
	if (c->json != NULL)
		jsonout_end(c->json);
	if (c->lost.len > 0 || c->lost.failed)
		object_diff_note(c->json, "fields that this version of "
		                 "Lifeboat cannot decode were not compared");
	else if (c->count == 0)
		object_diff_note(c->json, "no field changed, apart from any "
		                 "managedFields");
	return 0;
}

/* Turn a failure to decode into a note, unless the system has failed. */
static int explain(struct jsonout *json, struct err *why, struct err *e)
{
	if (why->kind == ERR_SYS)
		return err_copy(e, why);
	(void)err_wrap(why, "cannot show the fields");
	err_join_hints(why);
	object_diff_note(json, why->text);
	return 0;
}

int object_diff_show(struct object_diff *d, const struct record *before,
                     const struct record *after, struct jsonout *json,
                     struct err *e)
{
	struct comparison c = {
		.d = d, .json = json, .lost = BUF_INIT(BUF_MAX_LINE),
		.text = BUF_INIT(BUF_MAX_STATE),
	};
	struct err why = ERR_INIT;
	int rc;

	if ((before != NULL && decode(&c, *before, &c.versions[0], &why) < 0) ||
	    (after != NULL && decode(&c, *after, &c.versions[1], &why) < 0))
		rc = explain(json, &why, e);
	else
		rc = show_fields(&c, e);
	json_free(c.versions[0]);
	json_free(c.versions[1]);
	buf_close(&c.lost);
	file_wipe(&c.text);
	return rc;
}

int object_diff_show_decoded(struct object_diff *d, struct json *before,
                             struct json *after, struct jsonout *json,
                             struct err *e)
{
	struct comparison c = {
		.d = d, .json = json, .versions = { before, after },
		.is_secret = json_is_text(before, "kind", "Secret"),
		.text = BUF_INIT(BUF_MAX_STATE),
	};
	const int rc = show_fields(&c, e);

	file_wipe(&c.text);
	return rc;
}

void object_diff_close(struct object_diff *d)
{
	proto_schema_close(&d->types);
}
