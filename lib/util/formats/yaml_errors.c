/* yaml_errors.c - diagnoses common YAML syntax mistakes. */
#include "util/formats/yaml_errors.h"

#include "util/base/utf8.h"

#define STRAY_COLON "mapping values are not allowed"

static const struct {
	const char *problem;            /* substring of libyaml's message */
	bool from_start;                /* report the start of the context */
	const char *text;
} reasons[] = {
	{ "could not find expected ':'", true,
	  "a key must be followed by ':' and a space" },
	{ STRAY_COLON, false, "unexpected ':'" },
	{ "unexpected end of stream", true, "unclosed quote" },
	{ "expected ',' or ']'", true,
	  "unclosed '[', or a missing comma after it" },
	{ "expected ',' or '}'", true,
	  "unclosed '{', or a missing comma after it" },
	{ "did not find expected key", false,
	  "unexpected indentation: the keys of a map must start in the same "
	  "column" },
	{ "sequence entries are not allowed", false,
	  "a list must start on its own line" },
	{ "expected node content", false,
	  "a value is missing, or a '[' or '{' is "
	  "not closed" },
	{ "cannot start any token", false,
	  "a key or value cannot start with this character" },
	{ "", false, "invalid YAML" },
};

/* Return the start of line `n` (0-based) and store its end in `*end`. */
static const char *line_of(const struct yaml_errors *w, size_t n,
                           const char **end)
{
	const char *p = w->text, *last = w->text + w->len, *nl;

	while ((nl = memchr(p, '\n', (size_t)(last - p))) != NULL && n-- > 0)
		p = nl + 1;
	*end = nl != NULL ? nl : last;
	return p;
}

/* Return the byte at a position, or NUL past the end of the line. */
static char char_at(const struct yaml_errors *w, struct yaml_errors_position at)
{
	const char *end, *p = line_of(w, at.line, &end);
	uint32_t c;

	for (; at.column > 0 && p < end; at.column--)
		p += utf8_decode(p, (size_t)(end - p), &c);
	return p < end ? *p : '\0';
}

static bool is_odd(uint32_t c)
{
	return c == 0xa0 || (c >= 0x2000 && c <= 0x200b) || c == 0x202f ||
	       c == 0x205f || c == 0x3000;
}

static void name_odd(uint32_t c, char *out, size_t size)
{
	(void)snprintf(out, size,
	               "found a %s (U+%04X) instead of a normal space",
	               c == 0xa0 ? "no-break space" : "Unicode space",
	               (unsigned)c);
}

bool yaml_errors_odd_blank(const char *text, size_t *before, char *what,
                           size_t size)
{
	size_t len = strlen(text), n, i = 0;
	char last = '\0';
	uint32_t c;

	for (*before = 0; i < len; i += n, ++*before) {
		n = utf8_decode(text + i, len - i, &c);
		if (n == 0)
			return false;
		if (is_odd(c) && (i == 0 || last == ':' ||
		                  (i == 1 && last == '-'))) {
			name_odd(c, what, size);
			return true;
		}
		last = n == 1 ? (char)c : '\0';
	}
	return false;
}

/* Find a Unicode space in a line, ignoring comments. With `after_key`, only one
 * that directly follows a ':' counts. */
static bool odd_in_line(const char *p, const char *end, bool after_key,
                        size_t *column, char out[YAML_ERRORS_MAX])
{
	uint32_t c = 0, last;

	for (*column = 0; p < end && *p != '#'; ++*column) {
		last = c;
		p += utf8_decode(p, (size_t)(end - p), &c);
		if (is_odd(c) && (!after_key || last == ':')) {
			name_odd(c, out, YAML_ERRORS_MAX);
			return true;
		}
	}
	return false;
}

/* Find the first Unicode space between the start of the context and the
 * problem. Also check the previous line: such a space after a key's ':' turns
 * that line into a scalar, and the parser fails only on the next one. */
static bool find_odd(const struct yaml_errors *w,
                     struct yaml_errors_position *at,
                     char out[YAML_ERRORS_MAX])
{
	const char *end, *p, *last = w->text + w->len;

	size_t from = w->from.line < w->at.line ? w->from.line : w->at.line;

	at->line = from > 0 ? from - 1 : 0;
	for (p = line_of(w, at->line, &end); at->line <= w->at.line;
	     at->line++) {
		if (odd_in_line(p, end, at->line < from, &at->column, out))
			return true;
		if (end == last)
			return false;
		p = end + 1;
		end = memchr(p, '\n', (size_t)(last - p));
		if (end == NULL)
			end = last;
	}
	return false;
}

/* Return whether the line is a Markdown code fence. */
static bool is_fence(const struct yaml_errors *w)
{
	const char *end, *p = line_of(w, w->at.line, &end);

	return end - p >= 3 && strncmp(p, "```", 3) == 0;
}

static bool find_tab(const struct yaml_errors *w,
                     struct yaml_errors_position *at)
{
	const char *end, *p = line_of(w, w->at.line, &end);

	for (*at = (struct yaml_errors_position){ w->at.line, 0 };
	     p < end && *p == ' '; p++)
		at->column++;
	return p < end && *p == '\t';
}

/* Detect values that start with a YAML indicator, as in "cron: *\/5 * * * *"
 * and "cron: @daily". */
static bool find_mark(const struct yaml_errors *w,
                      struct yaml_errors_position *at)
{
	char c;

	*at = strstr(w->context, "alias") != NULL ||
	      strstr(w->context, "anchor") != NULL ? w->from : w->at;
	c = char_at(w, *at);
	return at->column > 0 && c != '\0' && strchr("*&@`%|>", c) != NULL;
}

struct yaml_errors_position yaml_errors_explain(const struct yaml_errors *w,
                                                char out[YAML_ERRORS_MAX],
                                                const char **out_hint)
{
	struct yaml_errors_position at;
	size_t i = 0;

	*out_hint = NULL;
	if (find_odd(w, &at, out))
		return at;
	if (is_fence(w)) {
		(void)snprintf(out, YAML_ERRORS_MAX, "``` is a Markdown code "
		               "fence, not YAML");
		*out_hint = "delete the line";
		return (struct yaml_errors_position){ w->at.line, 0 };
	}
	if (find_tab(w, &at)) {
		(void)snprintf(out, YAML_ERRORS_MAX,
		               "indent with spaces, not tabs (%s)", w->problem);
		return at;
	}
	if (find_mark(w, &at)) {
		(void)snprintf(out, YAML_ERRORS_MAX, "a value that starts with "
		               "'%c' must be quoted (%s)", char_at(w, at),
		               w->problem);
		return at;
	}
	while (strstr(w->problem, reasons[i].problem) == NULL)
		i++;
	if (strstr(w->problem, STRAY_COLON) != NULL)
		*out_hint = "align the keys of a map and follow each with "
		            "': '; quote a value that contains ': '";
	(void)snprintf(out, YAML_ERRORS_MAX, "%s (%s%s%s)", reasons[i].text,
	               w->problem, w->context[0] != '\0' ? " " : "",
	               w->context);
	return reasons[i].from_start ? w->from : w->at;
}
