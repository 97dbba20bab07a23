/* strvec.c - a growable list of owned strings. */
#include "util/base/strvec.h"

#include "util/base/array.h"

/* Insert `text` at index `at`. The list takes ownership of it. */
static void insert(struct strvec *t, size_t at, char *text)
{
	/* Reserve one extra slot for the terminating NULL. */
	char **more = array_grow(t->list, t->count + 1, &t->room,
	                         sizeof(*more));

	if (more == NULL) {
		t->failed = true;
		free(text);
		return;
	}
	t->list = more;
	for (size_t i = t->count; i > at; i--)
		t->list[i] = t->list[i - 1];
	t->list[at] = text;
	t->list[++t->count] = NULL;
}

void strvec_add(struct strvec *t, const char *fmt, ...)
{
	char *text = NULL;
	va_list ap;

	va_start(ap, fmt);
	if (vasprintf(&text, fmt, ap) < 0)
		t->failed = true;
	else
		insert(t, t->count, text);
	va_end(ap);
}

void strvec_add_all(struct strvec *t, const struct strvec *more)
{
	for (size_t i = 0; i < more->count; i++)
		strvec_add(t, "%s", more->list[i]);
}

bool strvec_has(const struct strvec *t, const char *text)
{
	size_t i = 0;

	while (i < t->count && strcmp(t->list[i], text) != 0)
		i++;
	return i < t->count;
}

static bool is_named(const char *entry, const char *name)
{
	const size_t n = strlen(name);

	return strncmp(entry, name, n) == 0 && entry[n] == '=';
}

/* Return the entry for `name`, or NULL. */
static char **find(const struct strvec *t, const char *name)
{
	for (size_t i = 0; i < t->count; i++)
		if (is_named(t->list[i], name))
			return &t->list[i];
	return NULL;
}

/* Store and take ownership of `text`, which is "NAME=VALUE", or NULL if its
 * allocation failed. */
static void put(struct strvec *t, const char *name, char *text)
{
	char **entry = find(t, name);
	size_t at = 0;

	if (text == NULL) {
		t->failed = true;
	} else if (entry != NULL) {
		free(*entry);
		*entry = text;
	} else {
		while (at < t->count && strcmp(t->list[at], name) < 0)
			at++;
		insert(t, at, text);
	}
}

void strvec_set(struct strvec *t, const char *name, const char *fmt, ...)
{
	char *value = NULL, *text = NULL;
	va_list ap;

	va_start(ap, fmt);
	if (vasprintf(&value, fmt, ap) < 0 ||
	    asprintf(&text, "%s=%s", name, value) < 0)
		text = NULL;
	va_end(ap);
	free(value);
	put(t, name, text);
}

void strvec_set_list(struct strvec *t, const char *name,
                     const struct strvec *values)
{
	size_t len = strlen(name) + 2;
	char *text, *at;

	for (size_t i = 0; i < values->count; i++)
		len += strlen(values->list[i]) + 1;
	text = values->failed ? NULL : malloc(len);
	if (text != NULL) {
		at = stpcpy(stpcpy(text, name), "=");
		for (size_t i = 0; i < values->count; i++)
			at = stpcpy(stpcpy(at, i > 0 ? "," : ""),
			            values->list[i]);
	}
	put(t, name, text);
}

void strvec_drop(struct strvec *t, const char *name)
{
	size_t kept = 0;

	for (size_t i = 0; i < t->count; i++)
		if (is_named(t->list[i], name))
			free(t->list[i]);
		else
			t->list[kept++] = t->list[i];
	if (t->list != NULL)
		t->list[kept] = NULL;
	t->count = kept;
}

const char *strvec_get(const struct strvec *t, const char *name)
{
	char **entry = find(t, name);

	return entry != NULL ? *entry + strlen(name) + 1 : NULL;
}

int strvec_check(const struct strvec *t, struct err *e)
{
	return t->failed ? err_nomem(e) : 0;
}

void strvec_clear(struct strvec *t)
{
	for (size_t i = 0; i < t->count; i++)
		free(t->list[i]);
	free(t->list);
	*t = (struct strvec)STRVEC_INIT;
}

void strvec_wipe(struct strvec *t)
{
	for (size_t i = 0; i < t->count; i++)
		explicit_bzero(t->list[i], strlen(t->list[i]));
	strvec_clear(t);
}
