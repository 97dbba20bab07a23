/* type_check.c - check the types in a cluster.yml against the schema. */
#include "cluster/config/type_check.h"

#include <math.h>

#include "cluster/config/schema.h"
#include "util/base/shown.h"

/* The node that is being checked, with its schema map and its path. */
struct cursor {
	struct diag *notes;
	const struct yaml_node *node;
	const char *map;
	char path[DIAG_PATH];
};

static void check_map(const struct cursor *s);

/* ---- scalars, as RKE's YAML parser reads them ---- */

/* Copy an unquoted number without the underscores that group its digits. */
static bool copy_digits(const struct yaml_node *n, char out[64])
{
	size_t len = 0;

	if (n->kind != YAML_SCALAR || n->quoted || strlen(n->text) >= 64 ||
	    strchr("0123456789+-.", n->text[0]) == NULL)
		return false;
	for (const char *c = n->text; *c != '\0'; c++)
		if (*c != '_')
			out[len++] = *c;
	out[len] = '\0';
	return len > 0;
}

/* 0x10, 0o20, 020 and 0b10000 are 16. */
bool type_check_whole(const struct yaml_node *n, long long *out)
{
	char text[64], *digits, *end;
	int base = 0;
	long long v;

	if (!copy_digits(n, text))
		return false;
	digits = text + strspn(text, "+-");
	if (digits - text > 1)
		return false;
	if (digits[0] == '0' && (digits[1] == 'o' || digits[1] == 'b')) {
		base = digits[1] == 'o' ? 8 : 2;
		(void)memmove(digits, digits + 2, strlen(digits + 2) + 1);
	}
	if (!isdigit((unsigned char)digits[0]))
		return false;
	errno = 0;
	v = strtoll(text, &end, base);
	if (*end != '\0' || errno != 0)
		return false;
	*out = v;
	return true;
}

bool type_check_fraction(const struct yaml_node *n, double *out)
{
	char text[64], *end;
	long long whole;
	double v;

	if (type_check_whole(n, &whole)) {
		*out = (double)whole;
		return true;
	}
	if (!copy_digits(n, text) ||
	    text[strspn(text, "0123456789.+-eE")] != '\0')
		return false;
	v = strtod(text, &end);
	if (end == text || *end != '\0' || !isfinite(v))
		return false;
	*out = v;
	return true;
}

bool type_check_number(const struct yaml_node *n, long long *out)
{
	const double limit = 9.2e18;
	double v;

	if (type_check_whole(n, out))
		return true;
	if (!type_check_fraction(n, &v) || v > limit || v < -limit)
		return false;
	*out = (long long)v;
	return true;
}

/* "yes", "Yes" and "YES" are booleans; "yEs" is a string. */
static bool has_bool_case(const char *text)
{
	size_t capitals = 0;

	for (const char *c = text; *c != '\0'; c++)
		capitals += isupper((unsigned char)*c) != 0;
	return capitals == 0 || capitals == strlen(text) ||
	       (capitals == 1 && isupper((unsigned char)text[0]));
}

bool type_check_bool(const struct yaml_node *n, bool *out)
{
	static const char *const words[] = {
		"false", "true", "no", "yes", "off", "on", "n", "y",
	};

	if (n->kind != YAML_SCALAR || n->quoted || !has_bool_case(n->text))
		return false;
	for (size_t i = 0; i < COUNT(words); i++)
		if (strcasecmp(n->text, words[i]) == 0) {
			*out = i % 2 == 1;
			return true;
		}
	return false;
}

bool type_check_is_missing(const struct yaml_node *n)
{
	return n->kind == YAML_SCALAR ? n->text[0] == '\0' || yaml_is_null(n)
	       : n->first == NULL;
}

bool type_check_is_empty(const struct yaml_node *n)
{
	double v;

	return type_check_is_missing(n) ||
	       (type_check_fraction(n, &v) && v == 0);
}

/* ---- unknown keys ---- */

/* Detect a no-break space or a similar Unicode space by its UTF-8 prefix. */
static bool has_unicode_space(const char *key)
{
	return strncmp(key, "\xc2\xa0", 2) == 0 ||
	       strncmp(key, "\xe2\x80", 2) == 0 ||
	       strncmp(key, "\xe3\x80\x80", 3) == 0;
}

static bool is_parent(const char *map, const char *name, const char *key)
{
	struct schema_key up, k;

	return schema_find(map, name, &up) && up.kind == SCHEMA_MAP &&
	       schema_find(up.map, key, &k);
}

/* Find the sibling map under which the key `n` probably belongs: the preceding
 * one if that is empty, or `services`, whose keys are unique. */
static const char *likely_parent(const struct cursor *s,
                                 const struct yaml_node *n)
{
	const struct yaml_node *before = NULL;

	for (const struct yaml_node *c = s->node->first; c != n; c = c->next)
		before = c;
	if (before != NULL && yaml_is_null(before) &&
	    is_parent(s->map, before->key, n->key))
		return before->key;
	return is_parent(s->map, "services", n->key) ? "services" : NULL;
}

static void report_unknown(const struct cursor *s, const struct yaml_node *n)
{
	/* The search for a hint is slow, and later notes are only counted. */
	const bool is_shown = s->notes->count < DIAG_MAX;
	const char *parent = is_shown ? likely_parent(s, n) : NULL;
	char near[64], hint[160] = "";

	if (parent != NULL)
		(void)snprintf(hint, sizeof(hint), "; it belongs under '%s'",
		               parent);
	else if (is_shown && schema_nearest(s->map, n->key, near))
		(void)snprintf(hint, sizeof(hint), "; did you mean '%s'?",
		               near);
	diag_add(s->notes, DIAG_WARNING, n->key_line, n->key_column, s->path,
	         "unknown key '%.100s' is ignored%s", SHOWN_NAME(n->key), hint);
}

/* A file that was copied from a web page has many such keys, so they are
 * reported once for each map. */
static void report_unicode_spaces(const struct cursor *s)
{
	const struct yaml_node *first = NULL;
	unsigned count = 0;

	for (const struct yaml_node *n = s->node->first; n != NULL;
	     n = n->next)
		if (has_unicode_space(n->key)) {
			first = first == NULL ? n : first;
			count++;
		}
	if (count > 0)
		diag_add(s->notes, DIAG_WARNING, first->key_line,
		         first->key_column, s->path, "%u %s with a no-break "
		         "space instead of a regular space and %s ignored",
		         count,
		         count == 1 ? "key begins" : "keys begin",
		         count == 1 ? "is" : "are");
}

/* ---- values ---- */

__attribute__((format(printf, 2, 3)))
static void report_type(const struct cursor *s, const char *fmt, ...)
{
	va_list ap;

	va_start(ap, fmt);
	diag_addv(s->notes, DIAG_ERROR, s->node, s->path, fmt, ap);
	va_end(ap);
}

static const char *type_name(const struct yaml_node *n)
{
	if (n->kind == YAML_MAP)
		return "a map";
	if (n->kind == YAML_LIST)
		return "a list";
	return n->quoted ? "a quoted string" : "a string";
}

/* Return true for one short word, which a message may quote because it is
 * unlikely to be a secret. */
static bool is_word(const struct yaml_node *n)
{
	size_t len = n->kind == YAML_SCALAR ? strlen(n->text) : 0;

	for (size_t i = 0; i < len; i++)
		if (!isalnum((unsigned char)n->text[i]) && n->text[i] != '-')
			return false;
	return len > 0 && len < 24;
}

static void check_text(const struct cursor *s)
{
	if (s->node->kind != YAML_SCALAR)
		report_type(s, "expected a string, not %s", type_name(s->node));
}

static void check_number(const struct cursor *s)
{
	struct yaml_node plain = *s->node;
	long long v;

	if (type_check_number(s->node, &v))
		return;
	plain.quoted = false;
	if (type_check_number(&plain, &v))
		report_type(s, "expected a number, not a quoted string: write "
		            "%lld", v);
	else
		report_type(s, "expected a number, not %s", type_name(s->node));
}

static void check_bool(const struct cursor *s)
{
	struct yaml_node plain = *s->node;
	bool v;

	if (type_check_bool(s->node, &v))
		return;
	plain.quoted = false;
	if (type_check_bool(&plain, &v))
		report_type(s, "expected true or false, not a quoted string: "
		            "write %s", v ? "true" : "false");
	else
		report_type(s, "expected true or false, not %s",
		            type_name(s->node));
}

static bool is_list(const struct cursor *s)
{
	if (s->node->kind == YAML_LIST)
		return true;
	if (is_word(s->node))
		report_type(s, "expected a list, not a string: write [%s]",
		            s->node->text);
	else
		report_type(s, "expected a list, not %s", type_name(s->node));
	return false;
}

static bool is_map(const struct cursor *s)
{
	if (s->node->kind == YAML_MAP)
		return true;
	report_type(s, "expected a map, not %s", type_name(s->node));
	return false;
}

/* Call `check` for each child of a map or list. */
static void check_children(const struct cursor *s,
                           void (*check)(const struct cursor *s))
{
	unsigned i = 0;

	for (const struct yaml_node *n = s->node->first; n != NULL;
	     n = n->next, i++) {
		struct cursor c = {
			.notes = s->notes, .node = n, .map = s->map,
		};

		if (yaml_is_null(n))
			continue;
		if (n->key != NULL)
			(void)snprintf(c.path, sizeof(c.path), "%.100s.%.50s",
			               s->path, n->key);
		else
			(void)snprintf(c.path, sizeof(c.path), "%.140s[%u]",
			               s->path, i);
		check(&c);
	}
}

static void check_value(const struct cursor *s, enum schema_kind kind)
{
	if (kind == SCHEMA_TEXT)
		check_text(s);
	else if (kind == SCHEMA_NUMBER)
		check_number(s);
	else if (kind == SCHEMA_BOOL)
		check_bool(s);
	else if (kind == SCHEMA_MAP)
		check_map(s);
	else if ((kind == SCHEMA_TEXTS || kind == SCHEMA_MAPS) && is_list(s))
		check_children(s, kind == SCHEMA_MAPS ? check_map : check_text);
	else if ((kind == SCHEMA_PAIRS || kind == SCHEMA_NAMED) && is_map(s))
		check_children(s,
		               kind == SCHEMA_NAMED ? check_map : check_text);
}

static void check_key(const struct cursor *s, const struct yaml_node *n)
{
	struct cursor c = { .notes = s->notes, .node = n };
	struct schema_key k;

	if (type_check_is_empty(n))
		return;
	if (!schema_find(s->map, n->key, &k)) {
		if (!has_unicode_space(n->key))
			report_unknown(s, n);
		return;
	}
	c.map = k.map;
	(void)snprintf(c.path, sizeof(c.path), "%.100s%s%.50s", s->path,
	               s->path[0] == '\0' ? "" : ".", n->key);
	check_value(&c, k.kind);
}

static void check_map(const struct cursor *s)
{
	if (!is_map(s))
		return;
	report_unicode_spaces(s);
	for (const struct yaml_node *n = s->node->first; n != NULL; n = n->next)
		check_key(s, n);
}

void type_check_run(const struct yaml_node *root, struct diag *notes)
{
	const struct cursor s = {
		.notes = notes, .node = root, .map = "cluster",
	};

	check_map(&s);
}
