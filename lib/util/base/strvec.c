/* strvec.c - a growable list of owned strings. */
#include "util/base/strvec.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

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

bool strvec_has(const struct strvec *t, const char *text)
{
	size_t i = 0;

	while (i < t->count && strcmp(t->list[i], text) != 0)
		i++;
	return i < t->count;
}

static int compare(const char *entry, const char *name)
{
	size_t n = strlen(name);
	int d = strncmp(entry, name, n);

	if (d != 0)
		return d;
	return entry[n] == '=' ? 0 : 1;
}

/* Return the index of `name`, or the index at which to insert it. */
static size_t find(const struct strvec *t, const char *name)
{
	size_t i = 0;

	while (i < t->count && compare(t->list[i], name) != 0)
		i++;
	if (i < t->count)
		return i;
	for (i = 0; i < t->count && strcmp(t->list[i], name) < 0; i++)
		;
	return i;
}

/* Store and take ownership of `text`, which is "NAME=VALUE", or NULL if its
 * allocation failed. */
static void put(struct strvec *t, const char *name, char *text)
{
	size_t at = find(t, name);

	if (text == NULL) {
		t->failed = true;
	} else if (at < t->count && compare(t->list[at], name) == 0) {
		free(t->list[at]);
		t->list[at] = text;
	} else {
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
		if (compare(t->list[i], name) == 0)
			free(t->list[i]);
		else
			t->list[kept++] = t->list[i];
	if (t->list != NULL)
		t->list[kept] = NULL;
	t->count = kept;
}

const char *strvec_get(const struct strvec *t, const char *name)
{
	size_t at = find(t, name);

	return at < t->count && compare(t->list[at], name) == 0
	               ? t->list[at] + strlen(name) + 1 : NULL;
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
