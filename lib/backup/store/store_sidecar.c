/* store_sidecar.c - find, write and delete the replacements of a sidecar. */
#include "backup/store/store_sidecar.h"

#define SUFFIX STORE_SIDECAR_SUFFIX

enum { DIGITS = 9, FIRST = 999999999 };

size_t store_sidecar_stem(const char *path)
{
	const char *mark = strrchr(path, '~');

	if (mark == NULL || strspn(mark + 1, "0123456789") != DIGITS ||
	    strcmp(mark + 1 + DIGITS, SUFFIX) != 0)
		return 0;
	return (size_t)(mark - path);
}

static bool replaces(const char *other, const char *path)
{
	const size_t stem = strlen(path) - strlen(SUFFIX);

	return strncmp(other, path, stem) == 0 &&
	       store_sidecar_stem(other) == stem;
}

static const char *find_known(const struct store *s, const char *path)
{
	char *const *all = s->replacements.list;
	const char *found = NULL;

	for (size_t i = 0; i < s->replacements.count; i++)
		if (replaces(all[i], path) &&
		    (found == NULL || strcmp(all[i], found) < 0))
			found = all[i];
	return found;
}

/* A bucket lists any prefix, and returns the rest of each name.  That rest must
 * include a part of the stem, so that a long listing can skip ahead. */
int store_sidecar_find(struct store *s, char path[STORE_NAME_MAX + 1],
                       bool is_fresh, struct err *e)
{
	AUTO(store_list_clear) struct store_list l = STORE_LIST_INIT;
	char prefix[STORE_NAME_MAX + 1];
	const char *found;

	STR_COPY(prefix, path);
	prefix[strlen(path) - strlen(SUFFIX) - 1] = '\0';
	if (store_uses_segments(s) && (is_fresh || find_known(s, path)) &&
	    s->ops->list_segments(s, prefix, &l, e) < 0)
		return -1;
	for (size_t i = 0; i < l.count; i++)
		strvec_add(&s->replacements, "%s%s", prefix, l.items[i].name);
	found = find_known(s, path);
	if (found != NULL)
		(void)snprintf(path, STORE_NAME_MAX + 1, "%s", found);
	return strvec_check(&s->replacements, e);
}

int store_sidecar_write(struct store *s, char path[STORE_NAME_MAX + 1],
                        const struct buf *text, struct err *e)
{
	const size_t stem = strlen(path) - strlen(SUFFIX);
	const struct buf empty = { .data = (char[1]){} };
	long number = FIRST;

	if (store_sidecar_find(s, path, true, e) < 0)
		return -1;
	if (path[stem] == '~')
		number = strtol(path + stem + 1, NULL, 10) - 1;
	else if (s->ops->note(s, path, text, e) == 0)
		return 0;
	else if (store_locked_size(s, path, e) < 0)
		return -1;
	if (number < 0 ||
	    snprintf(path + stem, STORE_NAME_MAX + 1 - stem, "~%0*ld" SUFFIX,
	             DIGITS, number) > (int)(STORE_NAME_MAX - stem))
		return err_set(e, ERR_LIMIT, "cannot replace '%s'", path);
	if (text == NULL)
		text = &empty;
	if (s->ops->note(s, path, text, e) < 0 &&
	    store_locked_size(s, path, e) != (int64_t)text->len)
		return -1;
	strvec_add(&s->replacements, "%s", path);
	return strvec_check(&s->replacements, e);
}

int store_sidecar_remove(struct store *s, const char *path, struct err *e)
{
	for (size_t i = 0; i < s->replacements.count; i++) {
		char *other = s->replacements.list[i];

		if (!replaces(other, path))
			continue;
		if (s->ops->note(s, other, NULL, e) < 0)
			return -1;
		other[0] = '\0';
	}
	return s->ops->note(s, path, NULL, e);
}
