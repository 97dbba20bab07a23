/* yamlout.c - converts JSON values to YAML. */
#include "util/formats/yamlout.h"

#include "util/base/utf8.h"

/* ---- deciding whether a string needs quotes ---- */

/* Words that YAML 1.1 parsers do not read as strings. */
static bool is_keyword(const char *s, size_t len)
{
	static const char words[][sizeof("false")] = {
		"", "~", "null", "true", "false", "yes", "no", "on", "off", "y",
		"n", "<<", "=", ".nan", ".inf", "+.inf", "-.inf",
	};

	if (len >= sizeof(words[0]))
		return false;
	for (size_t i = 0; i < COUNT(words); i++)
		if ((s[0] | 0x20) == (words[i][0] | 0x20) &&
		    words[i][len] == '\0' &&
		    strcasecmp(s, words[i]) == 0)
			return true;
	return false;
}

static size_t digits(const char *s)
{
	return strspn(s, "0123456789");
}

/* Match a date such as "2026-01-31", optionally followed by a time. */
static bool is_date(const char *s)
{
	size_t month, day;

	if (digits(s) != 4 || s[4] != '-')
		return false;
	month = digits(s + 5);
	if (month < 1 || month > 2 || s[5 + month] != '-')
		return false;
	day = digits(s + 6 + month);
	return (day == 1 || day == 2) &&
	       strchr("Tt ", s[6 + month + day]) != NULL;
}

/* Match a number in any base, including "1_000", "1:30:00" and "1e3". */
static bool is_number(const char *s)
{
	size_t n;

	s += s[0] == '-' || s[0] == '+';
	if (digits(s + (s[0] == '.')) == 0)
		return false;
	if (s[0] == '0' && s[1] != '\0' && strchr("xXoObB", s[1]) != NULL)
		return s[2 + strspn(s + 2, "0123456789abcdefABCDEF_")] == '\0';
	n = strspn(s, "0123456789_.:");
	if (s[n] == 'e' || s[n] == 'E') {
		n += s[n + 1] == '-' || s[n + 1] == '+' ? 2 : 1;
		return digits(s + n) > 0 && s[n + digits(s + n)] == '\0';
	}
	return s[n] == '\0' || is_date(s);
}

/* Characters that YAML parsers reject or treat as line breaks. In YAML 1.1, the
 * latter include U+0085, U+2028 and U+2029. */
static bool is_escaped(uint32_t c)
{
	return utf8_is_control(c) || c == 0xfeff || c == 0xfffe || c == 0xffff;
}

/* Return whether the text needs no escapes other than for newlines. */
static bool is_printable(const char *s, size_t len)
{
	uint32_t c;

	for (size_t i = 0, n; i < len; i += n) {
		c = (unsigned char)s[i];
		n = c < 0x80 ? 1 : utf8_decode(s + i, len - i, &c);
		if (n == 0 || (is_escaped(c) && c != '\n'))
			return false;
	}
	return true;
}

static bool is_plain(const char *s)
{
	size_t n = strlen(s);

	if (strchr("-?:", s[0]) != NULL && (s[1] == ' ' || s[1] == '\0'))
		return false;
	return strchr(" ,[]{}#&*!|>'\"%@`", s[0]) == NULL &&
	       s[n - 1] != ' ' && s[n - 1] != ':' && strstr(s, ": ") == NULL &&
	       strstr(s, " #") == NULL;
}

static bool is_letter(char c)
{
	return (c | 0x20) >= 'a' && (c | 0x20) <= 'z';
}

/* A quick test for most keys and values, which certainly need no quotes: a
 * letter, followed by letters, digits and "-./:", but not ending in ":". */
static bool is_name(const char *s, size_t len)
{
	bool valid = is_letter(s[0]) && s[len - 1] != ':';

	/* Branches on each character would often be mispredicted. */
	for (size_t i = 1; i < len; i++)
		valid &= is_letter(s[i]) | (s[i] >= '-' && s[i] <= ':');
	return valid && !is_keyword(s, len);
}

/* ---- strings ---- */

static void put_newline(struct buf *out, int indent)
{
	static const char start[] = "\n                                ";

	if ((size_t)indent < sizeof(start) - 1)
		buf_append(out, start, 1 + (size_t)indent);
	else
		buf_printf(out, "\n%*s", indent, "");
}

static void put_escape(struct buf *out, uint32_t c)
{
	static const struct { uint32_t c; char letter; } letters[] = {
		{ '"', '"' }, { '\\', '\\' }, { '\n', 'n' }, { '\t', 't' },
		{ '\r', 'r' }, { 0x85, 'N' }, { 0x2028, 'L' }, { 0x2029, 'P' },
	};

	for (size_t i = 0; i < COUNT(letters); i++)
		if (letters[i].c == c) {
			buf_printf(out, "\\%c", letters[i].letter);
			return;
		}
	buf_printf(out, c < 0x100 ? "\\x%02X" : "\\u%04X", c);
}

static void put_double(struct buf *out, const char *s, size_t len)
{
	uint32_t c;

	buf_puts(out, "\"");
	for (size_t i = 0, n; i < len; i += n) {
		n = utf8_decode(s + i, len - i, &c);
		if (n == 0)                     /* invalid UTF-8 */
			buf_puts(out, "\\uFFFD");
		else if (c == '"' || c == '\\' || is_escaped(c))
			put_escape(out, c);
		else
			buf_append(out, s + i, n);
		n += n == 0;
	}
	buf_puts(out, "\"");
}

void yamlout_single(struct buf *out, const char *s)
{
	buf_puts(out, "'");
	for (; *s != '\0'; s++) {
		if (*s == '\'')
			buf_puts(out, "'");
		buf_append(out, s, 1);
	}
	buf_puts(out, "'");
}

/* Write a literal block scalar ("|") with its indentation and chomping
 * indicators. */
static void put_lines(struct buf *out, const char *s, int indent)
{
	size_t n = strlen(s);

	buf_puts(out, "|");
	if (s[0] == ' ' || s[0] == '\n')
		buf_puts(out, "2");
	if (s[n - 1] != '\n')
		buf_puts(out, "-");
	else if (n == 1 || s[n - 2] == '\n')
		buf_puts(out, "+");
	while (*s != '\0') {
		n = strcspn(s, "\n");
		buf_puts(out, "\n");
		if (n > 0)
			buf_printf(out, "%*s%.*s", indent, "", (int)n, s);
		s += n + (s[n] == '\n');
	}
}

static void put_text(struct buf *out, const char *s, size_t len, int indent)
{
	bool lines, printable;

	if (is_name(s, len)) {
		buf_append(out, s, len);
		return;
	}
	lines = strchr(s, '\n') != NULL;
	printable = is_printable(s, len);
	if (lines && printable && strstr(s, " \n") == NULL && s[len - 1] != ' ')
		put_lines(out, s, indent);
	else if (lines || is_keyword(s, len) || is_number(s) || !printable)
		put_double(out, s, len);
	else if (is_plain(s))
		buf_puts(out, s);
	else
		yamlout_single(out, s);
}

void yamlout_line(struct buf *out, const char *key, const char *text)
{
	buf_printf(out, "%s: ", key);
	put_double(out, text, strlen(text));
	buf_puts(out, "\n");
}

/* ---- values ---- */

struct writer {
	struct buf *out;
	bool (*skip)(const char *owner, const char *key);
};

struct member { const char *key; const struct json *value; };

/* Most maps are small enough for the stack and for an insertion sort. */
enum { SMALL_MAP = 16 };

static int by_key(const void *a, const void *b)
{
	return strcmp(((const struct member *)a)->key,
	              ((const struct member *)b)->key);
}

static void sort_members(struct member *all, size_t n)
{
	if (n > SMALL_MAP) {
		qsort(all, n, sizeof(*all), by_key);
		return;
	}
	for (size_t i = 1, k; i < n; i++) {
		const struct member m = all[i];

		for (k = i; k > 0 && by_key(&all[k - 1], &m) > 0; k--)
			all[k] = all[k - 1];
		all[k] = m;
	}
}

static void put_value(const struct writer *w, const char *owner,
                      const struct json *j, int indent);

static bool is_list(const struct json *j)
{
	return json_item(j, 0) != NULL;
}

/* Write a string, number, boolean, null, {} or []. */
static void put_scalar(struct buf *out, const struct json *j, int indent)
{
	const char *text = json_text(j);

	if (text != NULL)
		put_text(out, text, json_text_len(j), indent);
	else
		json_print(j, out, false);
}

static void put_member(const struct writer *w, const struct member *m,
                       int indent)
{
	put_text(w->out, m->key, strlen(m->key), 0);
	if (json_count(m->value) == 0) {
		buf_append(w->out, ": ", 2);
		put_scalar(w->out, m->value, indent + 2);
		return;
	}
	if (!is_list(m->value))
		indent += 2;
	buf_append(w->out, ":", 1);
	put_newline(w->out, indent);
	put_value(w, m->key, m->value, indent);
}

static void put_map(const struct writer *w, const char *owner,
                    const struct json *j, int indent)
{
	const size_t count = json_count(j);
	struct member small[SMALL_MAP];
	struct member *all = count <= SMALL_MAP ? small
	                     : calloc(count, sizeof(*all));
	const struct json *value;
	const char *key;
	void *it = NULL;
	size_t n = 0;

	if (all == NULL) {
		w->out->failed = true;
		return;
	}
	while ((key = json_each(j, &it, &value)) != NULL)
		if (w->skip == NULL || !w->skip(owner, key))
			all[n++] = (struct member){ key, value };
	sort_members(all, n);
	for (size_t i = 0; i < n; i++) {
		if (i > 0)
			put_newline(w->out, indent);
		put_member(w, &all[i], indent);
	}
	if (n == 0)
		buf_puts(w->out, "{}");
	if (all != small)
		free(all);
}

static void put_list(const struct writer *w, const char *owner,
                     const struct json *j, int indent)
{
	for (size_t i = 0; i < json_count(j); i++) {
		if (i > 0)
			put_newline(w->out, indent);
		buf_puts(w->out, "- ");
		put_value(w, owner, json_item(j, i), indent + 2);
	}
}

static void put_value(const struct writer *w, const char *owner,
                      const struct json *j, int indent)
{
	if (json_count(j) == 0)
		put_scalar(w->out, j, indent);
	else if (is_list(j))
		put_list(w, owner, j, indent);
	else
		put_map(w, owner, j, indent);
}

void yamlout_json(struct buf *out, const struct json *j,
                  bool (*skip)(const char *owner, const char *key))
{
	const struct writer w = { .out = out, .skip = skip };

	put_value(&w, "", j, 0);
	buf_puts(out, "\n");
}
