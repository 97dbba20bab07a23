/* json.c - JSON parsing and typed accessors on top of Jansson. */
#include "util/formats/json.h"

#include <jansson.h>

#include "util/files/file.h"
#include "util/formats/json_edit.h"

enum {
	KEY_MAX = 256,                  /* bytes of one key in a path */
	PARSE_FLAGS = JSON_REJECT_DUPLICATES | JSON_DECODE_ANY,
	STORED_FLAGS = PARSE_FLAGS | JSON_ALLOW_NUL,
};

/* struct json is an opaque alias for Jansson's json_t. */
static const json_t *in(const struct json *j)
{
	return (const json_t *)(const void *)j;
}

static const struct json *out_of(const json_t *v)
{
	return (const struct json *)(const void *)v;
}

/* Jansson recurses up to 2048 levels. Apply a lower limit to untrusted
 * input. */
static bool too_deep(const char *text, size_t len)
{
	bool quoted = false;
	int depth = 0;

	for (size_t i = 0; i < len; i++) {
		char c = text[i];

		if (quoted && c == '\\')
			i++;
		else if (c == '"')
			quoted = !quoted;
		else if (quoted)
			continue;
		else if ((c == '{' || c == '[') && ++depth > JSON_DEPTH_MAX)
			return true;
		else if (c == '}' || c == ']')
			depth--;
	}
	return false;
}

/* Return the length of Jansson's message without the input that it quotes,
 * which may be secret. */
static int reason_len(const char *text)
{
	const char *end = strstr(text, " near ");

	return end == NULL ? (int)strlen(text) : (int)(end - text);
}

static int check_size(const char *text, size_t len, size_t max, struct err *e)
{
	if (len > max)
		return err_set(e, ERR_CORRUPT,
		               "JSON text is longer than %zu bytes", max);
	if (too_deep(text, len))
		return err_set(e, ERR_CORRUPT,
		               "JSON text is nested deeper than %d levels",
		               JSON_DEPTH_MAX);
	return 0;
}

static int set_parsed(struct json **out, json_t *v, const json_error_t *je,
                      struct err *e)
{
	if (v == NULL)
		return err_set(e, ERR_CORRUPT,
		               "invalid JSON: line %d column %d: %.*s",
		               je->line,
		               je->column, reason_len(je->text), je->text);
	*out = (struct json *)(void *)v;
	return 0;
}

int json_parse(struct json **out, const char *text, size_t len, size_t max,
               struct err *e)
{
	json_error_t je;

	if (check_size(text, len, max, e) < 0)
		return -1;
	return set_parsed(out, json_loadb(len > 0 ? text : "", len, PARSE_FLAGS,
	                                  &je), &je, e);
}

int json_parse_buf(struct json **out, const struct buf *text, struct err *e)
{
	return json_parse(out, text->data, text->len, text->max, e);
}

/* ---- a fast path for stored objects ---- */

/* The API server writes JSON without white space, and most of it is ASCII
 * strings without escapes. These functions read that several times faster than
 * Jansson, and pass every other string and all numbers to it. They return NULL
 * for a text that is invalid or not compact; Jansson then parses all of it, and
 * reports any error. */
struct compact { const char *at, *end; };

static json_t *compact_value(struct compact *c, int depth);

static bool compact_take(struct compact *c, char expected)
{
	if (c->at == c->end || *c->at != expected)
		return false;
	c->at++;
	return true;
}

/* Consume a string if it is ASCII without escapes, and return its content. */
static const char *compact_plain(struct compact *c, size_t *out_len)
{
	const char *start, *at;

	if (c->at == c->end || *c->at != '"')
		return NULL;
	for (at = start = c->at + 1; at < c->end && *at != '"'; at++)
		if ((unsigned char)(*at - ' ') > '~' - ' ' || *at == '\\')
			return NULL;
	if (at == c->end)
		return NULL;
	c->at = at + 1;
	*out_len = (size_t)(at - start);
	return start;
}

/* Let Jansson parse the text up to the next delimiter outside a string. */
static json_t *compact_token(struct compact *c)
{
	const char *start = c->at;
	const size_t left = (size_t)(c->end - start);
	bool quoted = false;
	size_t n = 0;

	for (; n < left && (quoted || !strchr(",:[]{}", start[n])); n++)
		if (start[n] == '"')
			quoted = !quoted;
		else if (start[n] == '\\' && n + 1 < left)
			n++;
	c->at += n;
	return json_loadb(start, n, STORED_FLAGS, NULL);
}

static bool compact_key(struct compact *c, char out[KEY_MAX])
{
	size_t len = 0;
	const char *text = compact_plain(c, &len);
	json_t *token = NULL;
	bool usable;

	if (text == NULL) {
		token = compact_token(c);
		text = json_string_value(token);
		len = json_string_length(token);
	}
	usable = text != NULL && len < KEY_MAX &&
	         (token == NULL || strlen(text) == len);
	if (usable) {
		(void)memcpy(out, text, len);
		out[len] = '\0';
	}
	json_decref(token);
	return usable;
}

/* Add the next member or item to an object or array. */
static bool compact_add(struct compact *c, json_t *to, int depth)
{
	char key[KEY_MAX];
	size_t count;

	/* These Jansson functions fail if the value is NULL. */
	if (json_is_array(to))
		return json_array_append_new(to, compact_value(c, depth)) == 0;
	count = json_object_size(to);
	return compact_key(c, key) && compact_take(c, ':') &&
	       json_object_set_new_nocheck(to, key,
	                                   compact_value(c, depth)) == 0 &&
	       json_object_size(to) > count;    /* not a duplicate key */
}

/* Fill the empty object or array `v`, and free it on failure. */
static json_t *compact_fill(struct compact *c, json_t *v, char closer,
                            int depth)
{
	if (v != NULL && depth <= JSON_DEPTH_MAX) {
		if (compact_take(c, closer))
			return v;
		while (compact_add(c, v, depth)) {
			if (compact_take(c, closer))
				return v;
			if (!compact_take(c, ','))
				break;
		}
	}
	json_decref(v);
	return NULL;
}

static json_t *compact_value(struct compact *c, int depth)
{
	size_t len;
	const char *text = compact_plain(c, &len);

	if (text != NULL)
		return json_stringn_nocheck(text, len);
	if (compact_take(c, '{'))
		return compact_fill(c, json_object(), '}', depth + 1);
	if (compact_take(c, '['))
		return compact_fill(c, json_array(), ']', depth + 1);
	return compact_token(c);
}

static json_t *compact_parse(const char *text, size_t len)
{
	struct compact c = { text, text + len };
	json_t *v = compact_value(&c, 0);

	/* Go's encoder ends the text with a newline. */
	(void)compact_take(&c, '\n');
	if (c.at == c.end)
		return v;
	json_decref(v);
	return NULL;
}

/* ---- stored objects ---- */

/* Copy the text, appending ".0" to each integer that exceeds 64 bits, so that
 * Jansson parses it as a real number. */
static void widen_numbers(const char *text, size_t len, struct buf *out)
{
	const char *at = text, *end = text + len, *from = text;

	while (at < end) {
		size_t n = 0;
		char number[24];

		if (*at == '"') {
			for (at++; at < end && *at != '"'; at++)
				at += *at == '\\';
			at++;
			continue;
		}
		while (at + n < end && at[n] != '\0' &&
		       strchr("+-.0123456789eE", at[n]) != NULL)
			n++;
		(void)snprintf(number, sizeof(number), "%.*s", (int)n, at);
		at += n == 0 ? 1 : n;
		errno = 0;
		(void)strtoll(number, NULL, 10);
		if (n == 0 || errno != ERANGE ||
		    strcspn(number, ".eE") < strlen(number))
			continue;
		buf_append(out, from, (size_t)(at - from));
		buf_puts(out, ".0");
		from = at;
	}
	buf_append(out, from, (size_t)(end - from));
}

int json_parse_stored(struct json **out, const char *text, size_t len,
                      size_t max, struct err *e)
{
	struct buf wide = BUF_INIT(max + max / 8);
	json_error_t je;
	json_t *v = len > 0 && len <= max ? compact_parse(text, len) : NULL;

	if (v != NULL) {
		*out = (struct json *)(void *)v;
		return 0;
	}
	if (check_size(text, len, max, e) < 0)
		return -1;
	v = json_loadb(len > 0 ? text : "", len, STORED_FLAGS, &je);
	if (v == NULL && json_error_code(&je) == json_error_numeric_overflow) {
		widen_numbers(text, len, &wide);
		if (!wide.failed)
			v = json_loadb(wide.data, wide.len, STORED_FLAGS, &je);
		file_wipe(&wide);
	}
	return set_parsed(out, v, &je, e);
}

/* ---- reading values ---- */

void json_free(struct json *j)
{
	json_decref((json_t *)(void *)j);
}

const struct json *json_member(const struct json *j, const char *key)
{
	return out_of(json_object_get(in(j), key));
}

const struct json *json_item(const struct json *j, size_t i)
{
	return out_of(json_array_get(in(j), i));
}

size_t json_count(const struct json *j)
{
	if (json_is_array(in(j)))
		return json_array_size(in(j));
	return json_object_size(in(j));
}

const char *json_each(const struct json *j, void **it,
                      const struct json **value)
{
	/* Iterating does not modify the object, so the cast is safe. */
	json_t *o = (json_t *)(uintptr_t)j;

	*it = *it == NULL ? json_object_iter(o)
	                  : json_object_iter_next(o, *it);
	if (*it == NULL)
		return NULL;
	*value = out_of(json_object_iter_value(*it));
	return json_object_iter_key(*it);
}

const char *json_text(const struct json *j)
{
	return json_string_value(in(j));
}

bool json_is_text(const struct json *j, const char *path, const char *text)
{
	const char *has = json_text(json_find(j, path));

	return has != NULL && strcmp(has, text) == 0;
}

const char *json_text_at(const struct json *j, const char *path)
{
	const char *text = json_text(json_find(j, path));

	return text == NULL ? "" : text;
}

size_t json_text_len(const struct json *j)
{
	return json_string_length(in(j));
}

const struct json *json_find(const struct json *j, const char *path)
{
	while (j != NULL && *path != '\0') {
		char key[KEY_MAX];
		size_t n;

		if (*path == '[') {
			char *end;
			unsigned long i = strtoul(path + 1, &end, 10);

			if (end == path + 1 || *end != ']')
				return NULL;
			j = json_item(j, i);
			path = end + 1;
		} else {
			n = strcspn(path, ".[");
			if (n >= sizeof(key))
				return NULL;
			(void)memcpy(key, path, n);
			key[n] = '\0';
			j = json_member(j, key);
			path += n;
		}
		if (*path == '.')
			path++;
	}
	return json_is_null(in(j)) ? NULL : j;
}

static int type_error(const struct json *j, const char *path, const char *want,
                      struct err *e)
{
	static const char *const kinds[] = {
		[JSON_OBJECT] = "an object", [JSON_ARRAY] = "a list",
		[JSON_STRING] = "a string", [JSON_INTEGER] = "an integer",
		[JSON_REAL] = "a floating-point number", [JSON_NULL] = "null",
		[JSON_TRUE] = "true or false", [JSON_FALSE] = "true or false",
	};

	return err_set(e, ERR_CORRUPT, "'%s': expected %s, found %s", path,
	               want, kinds[json_typeof(in(j))]);
}

static int absent(const char *path, struct err *e)
{
	return err_set(e, ERR_CORRUPT, "'%s' is missing", path);
}

int json_opt_str(const struct json *j, const char *path, const char **out,
                 struct err *e)
{
	const struct json *v = json_find(j, path);

	if (v == NULL)
		return 0;
	if (!json_is_string(in(v)))
		return type_error(v, path, "a string", e);
	*out = json_string_value(in(v));
	return 0;
}

/* Parse all of `s` as an unsigned number in `base`, allowing only digits. */
static bool digits(const char *s, int base, uint64_t *out)
{
	const char *set = base == 16 ? "0123456789abcdefABCDEF" : "0123456789";
	size_t n = strlen(s);
	unsigned long long v;

	if (n == 0 || n > 20 || strspn(s, set) != n || (base == 16 && n > 16))
		return false;
	errno = 0;
	v = strtoull(s, NULL, base);
	if (errno != 0)
		return false;
	*out = v;
	return true;
}

int json_opt_u64(const struct json *j, const char *path, uint64_t *out,
                 struct err *e)
{
	const struct json *v = json_find(j, path);

	if (v == NULL)
		return 0;
	if (json_is_string(in(v))) {
		if (!digits(json_string_value(in(v)), 10, out))
			return type_error(v, path, "a number", e);
		return 0;
	}
	if (!json_is_integer(in(v)))
		return type_error(v, path, "a number", e);
	if (json_integer_value(in(v)) < 0)
		return err_set(e, ERR_CORRUPT, "'%s' is negative", path);
	*out = (uint64_t)json_integer_value(in(v));
	return 0;
}

int json_opt_i64(const struct json *j, const char *path, int64_t *out,
                 struct err *e)
{
	const struct json *v = json_find(j, path);
	const char *s;
	uint64_t u;
	bool minus;

	if (v == NULL)
		return 0;
	if (json_is_integer(in(v))) {
		*out = json_integer_value(in(v));
		return 0;
	}
	s = json_string_value(in(v));
	minus = s != NULL && *s == '-';
	if (s == NULL || !digits(s + minus, 10, &u) || u > INT64_MAX)
		return type_error(v, path, "a number", e);
	*out = minus ? -(int64_t)u : (int64_t)u;
	return 0;
}

int json_opt_hex(const struct json *j, const char *path, uint64_t *out,
                 struct err *e)
{
	const struct json *v = json_find(j, path);

	if (v == NULL)
		return 0;
	if (!json_is_string(in(v)) ||
	    !digits(json_string_value(in(v)), 16, out))
		return type_error(v, path, "hex digits", e);
	return 0;
}

int json_opt_bool(const struct json *j, const char *path, bool *out,
                  struct err *e)
{
	const struct json *v = json_find(j, path);

	if (v == NULL)
		return 0;
	if (!json_is_boolean(in(v)))
		return type_error(v, path, "true or false", e);
	*out = json_is_true(in(v));
	return 0;
}

int json_opt_list(const struct json *j, const char *path,
                  const struct json **out, struct err *e)
{
	const struct json *v = json_find(j, path);

	if (v == NULL)
		return 0;
	if (!json_is_array(in(v)))
		return type_error(v, path, "a list", e);
	*out = v;
	return 0;
}

int json_get_object(const struct json *j, const char *path,
                    const struct json **out, struct err *e)
{
	const struct json *v = json_find(j, path);

	if (v == NULL)
		return absent(path, e);
	if (!json_is_object(in(v)))
		return type_error(v, path, "an object", e);
	*out = v;
	return 0;
}

/* A required getter checks for presence and then calls the optional one. */
#define GET(name, type) \
	int json_get_##name(const struct json *j, const char *path, type *out, \
	                    struct err *e) \
	{ \
		if (json_find(j, path) == NULL) \
			return absent(path, e); \
		return json_opt_##name(j, path, out, e); \
	}
GET(str, const char *)
GET(u64, uint64_t)
GET(i64, int64_t)
GET(hex, uint64_t)
GET(bool, bool)
GET(list, const struct json *)
#undef GET

static int to_buf(const char *text, size_t len, void *b)
{
	buf_append(b, text, len);
	return ((struct buf *)b)->failed ? -1 : 0;
}

void json_print(const struct json *j, struct buf *b, bool indent)
{
	size_t flags = JSON_ENCODE_ANY | (indent ? JSON_INDENT(2) :
	                                           JSON_COMPACT);

	if (json_dump_callback(in(j), to_buf, b, flags) != 0)
		b->failed = true;
}

/* ---- editing ---- */

static json_t *editable(const struct json *j)
{
	return (json_t *)(uintptr_t)j;
}

int json_edit_copy(const struct json *j, struct json **out, struct err *e)
{
	json_t *copy = json_deep_copy(in(j));

	if (copy == NULL)
		return err_nomem(e);
	*out = (struct json *)(void *)copy;
	return 0;
}

struct json *json_edit_find(struct json *j, const char *path)
{
	return (struct json *)(uintptr_t)json_find(j, path);
}

struct json *json_edit_member(struct json *j, const char *key)
{
	return (struct json *)(uintptr_t)json_member(j, key);
}

struct json *json_edit_item(struct json *j, size_t i)
{
	return (struct json *)(uintptr_t)json_item(j, i);
}

int json_edit_set_text(struct json *object, const char *key, const char *text,
                       struct err *e)
{
	if (json_object_set_new(editable(object), key, json_string(text)) < 0)
		return err_nomem(e);
	return 0;
}

int json_edit_new_object(struct json **out, struct err *e)
{
	*out = (struct json *)(void *)json_object();
	return *out != NULL ? 0 : err_nomem(e);
}

int json_edit_new_list(struct json **out, struct err *e)
{
	*out = (struct json *)(void *)json_array();
	return *out != NULL ? 0 : err_nomem(e);
}

int json_edit_set(struct json *object, const char *key,
                  const struct json *value, struct err *e)
{
	if (value == NULL)
		json_edit_remove(object, key);
	else if (json_object_set_new(editable(object), key,
	                             json_deep_copy(in(value))) < 0)
		return err_nomem(e);
	return 0;
}

int json_edit_insert(struct json *list, size_t i, const struct json *value,
                     struct err *e)
{
	if (json_array_insert_new(editable(list), i,
	                          json_deep_copy(in(value))) < 0)
		return err_nomem(e);
	return 0;
}

bool json_edit_is_object(const struct json *j)
{
	return json_is_object(in(j));
}

bool json_edit_is_list(const struct json *j)
{
	return json_is_array(in(j));
}

void json_edit_remove(struct json *object, const char *key)
{
	/* It only fails if there is nothing to remove. */
	(void)json_object_del(editable(object), key);
}

void json_edit_remove_item(struct json *list, size_t i)
{
	/* It only fails if there is nothing to remove. */
	(void)json_array_remove(editable(list), i);
}

void json_edit_prune(struct json *j, const char *owner,
                     bool (*skip)(const char *owner, const char *key))
{
	json_t *v = editable(j);
	void *next = json_is_object(v) ? json_object_iter(v) : NULL;

	for (size_t i = 0; json_is_array(v) && i < json_array_size(v); i++)
		json_edit_prune(json_edit_item(j, i), owner, skip);
	while (next != NULL) {
		const char *key = json_object_iter_key(next);
		void *value = json_object_iter_value(next);

		next = json_object_iter_next(v, next);
		if (skip(owner, key))
			json_edit_remove(j, key);
		else
			json_edit_prune(value, key, skip);
	}
}

bool json_edit_is_equal(const struct json *a, const struct json *b)
{
	return a == b || json_equal(in(a), in(b));
}
