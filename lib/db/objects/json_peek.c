/* json_peek.c - a non-validating scanner that skips over JSON values. */
#include "db/objects/json_peek.h"

static void space(struct json_peek *s)
{
	while (s->at < s->end && (*s->at == ' ' || *s->at == '\t' ||
	                          *s->at == '\r' || *s->at == '\n'))
		s->at++;
}

/* Skip the string whose opening quote is at `s->at`. */
static bool string(struct json_peek *s)
{
	for (s->at++; s->at < s->end; s->at++)
		if (*s->at == '\\' && s->at + 1 < s->end) {
			s->at++;
		} else if (*s->at == '"') {
			s->at++;
			return true;
		}
	s->at = s->end;
	return false;
}

/* Skip a value of any type. */
static bool value(struct json_peek *s)
{
	size_t depth = 0;

	while (s->at < s->end) {
		char c = *s->at;

		if (depth == 0 && (c == ',' || c == '}' || c == ']'))
			return true;
		if (c == '"') {
			if (!string(s))
				return false;
			continue;
		}
		depth += c == '{' || c == '[';
		depth -= c == '}' || c == ']';
		s->at++;
	}
	return depth == 0;
}

bool json_peek_next(struct json_peek_walk *w)
{
	struct json_peek *s = &w->value;

	if (w->name != NULL && !value(s))
		return false;
	space(s);
	if (s->at == s->end || *s->at != (w->name == NULL ? '{' : ','))
		return false;
	s->at++;
	space(s);
	if (s->at == s->end || *s->at != '"')
		return false;
	w->name = s->at + 1;
	if (!string(s))
		return false;
	w->name_len = (size_t)(s->at - w->name) - 1;
	space(s);
	if (s->at == s->end || *s->at++ != ':')
		return false;
	space(s);
	return true;
}

bool json_peek_next_item(struct json_peek_walk *w)
{
	struct json_peek *s = &w->value;

	if (w->name != NULL && !value(s))
		return false;
	space(s);
	if (s->at == s->end || *s->at != (w->name == NULL ? '[' : ','))
		return false;
	w->name = s->at++;
	space(s);
	return s->at < s->end && *s->at != ']';
}

const char *json_peek_end(const struct json_peek_walk *w)
{
	const struct json_peek *s = &w->value;

	return s->at < s->end && (*s->at == '}' || *s->at == ']') ? s->at + 1
	       : NULL;
}

struct json_peek json_peek_value(struct json_peek from)
{
	struct json_peek rest = from;

	(void)value(&rest);
	return (struct json_peek){ from.at, rest.at };
}

bool json_peek_is(const struct json_peek_walk *w, const char *name)
{
	return w->name_len == strlen(name) &&
	       memcmp(w->name, name, w->name_len) == 0;
}

bool json_peek_member(struct json_peek object, const char *name,
                      struct json_peek *out)
{
	struct json_peek_walk w = { .value = object };

	while (json_peek_next(&w))
		if (json_peek_is(&w, name)) {
			*out = w.value;
			return true;
		}
	return false;
}

void json_peek_text(struct json_peek value, char *out, size_t size)
{
	size_t n = 0;

	if (value.at < value.end && *value.at == '"')
		for (const char *c = value.at + 1; c < value.end && *c != '"' &&
		     n + 1 < size; c++)
			out[n++] = *c;
	out[n] = '\0';
}
