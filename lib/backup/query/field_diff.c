/* field_diff.c - list the fields in which two JSON documents differ. */
#include "backup/query/field_diff.h"

#include "util/base/str.h"
#include "util/files/file.h"

/* Pairing items by name takes quadratic time. */
enum { NAMED_ITEMS_MAX = 500 };

enum shape { ABSENT, FIELD, MAP, LIST };

struct walk {
	struct buf path;
	struct buf text[2];             /* the two values being compared */
	field_diff_fn fn;
	void *arg;
	struct err *e;
};

static int compare(struct walk *w, const struct json *a, const struct json *b);

static enum shape shape_of(const struct json *j)
{
	if (j == NULL)
		return ABSENT;
	if (json_count(j) == 0)
		return FIELD;
	if (json_item(j, 0) == NULL)
		return MAP;
	for (size_t i = 0; i < json_count(j); i++)
		if (json_count(json_item(j, i)) > 0)
			return LIST;
	return FIELD;
}

static int compare_fields(struct walk *w, const struct json *a,
                          const struct json *b)
{
	const struct json *const both[2] = { a, b };

	for (int i = 0; a != NULL && b != NULL && i < 2; i++) {
		buf_clear(&w->text[i]);
		json_print(both[i], &w->text[i], false);
		if (buf_check(&w->text[i], w->e) < 0)
			return -1;
	}
	if (a != NULL && b != NULL &&
	    strcmp(w->text[0].data, w->text[1].data) == 0)
		return 0;
	return w->fn(w->arg, w->path.len > 0 ? w->path.data : "", a, b, w->e);
}

/* Compare at the current path, then shorten the path to `parent_len`. */
static int descend(struct walk *w, size_t parent_len, const struct json *a,
                   const struct json *b)
{
	if (buf_check(&w->path, w->e) < 0 || compare(w, a, b) < 0)
		return -1;
	w->path.len = parent_len;
	w->path.data[parent_len] = '\0';
	return 0;
}

static int compare_member(struct walk *w, const char *key, const struct json *a,
                          const struct json *b)
{
	const size_t len = w->path.len;

	if (key[0] == '\0' || strpbrk(key, ".[]\" /:") != NULL)
		buf_printf(&w->path, "[\"%s\"]", key);
	else
		buf_printf(&w->path, "%s%s", len > 0 ? "." : "", key);
	return descend(w, len, a, b);
}

static int compare_maps(struct walk *w, const struct json *a,
                        const struct json *b)
{
	const struct json *value;
	const char *key;
	void *it = NULL;

	while ((key = json_each(a, &it, &value)) != NULL)
		if (compare_member(w, key, value, json_member(b, key)) < 0)
			return -1;
	while ((key = json_each(b, &it, &value)) != NULL)
		if (json_member(a, key) == NULL &&
		    compare_member(w, key, NULL, value) < 0)
			return -1;
	return 0;
}

static const char *name_at(const struct json *list, size_t i, const char *key)
{
	return json_text_at(json_item(list, i), key);
}

/* Return the index of the first item with that name, or the item count. */
static size_t find_item(const struct json *list, const char *key,
                        const char *name)
{
	size_t i = 0;

	while (i < json_count(list) && strcmp(name_at(list, i, key), name) != 0)
		i++;
	return i;
}

static bool has_unique_names(const struct json *list, const char *key)
{
	if (json_count(list) > NAMED_ITEMS_MAX)
		return false;
	for (size_t i = 0; i < json_count(list); i++) {
		const char *name = name_at(list, i, key);

		if (name[0] == '\0' || find_item(list, key, name) != i)
			return false;
	}
	return true;
}

static bool is_in_same_order(const struct json *a, const struct json *b)
{
	size_t previous = 0;

	for (size_t i = 0; i < json_count(a); i++) {
		const size_t k = find_item(b, "name", name_at(a, i, "name"));

		if (k == json_count(b))
			continue;
		if (k < previous)
			return false;
		previous = k;
	}
	return true;
}

static int compare_item(struct walk *w, const char *key, const char *name,
                        const struct json *a, const struct json *b)
{
	const size_t len = w->path.len;

	buf_printf(&w->path, "[%s=%s]", key, name);
	return descend(w, len, json_item(a, find_item(a, key, name)),
	               json_item(b, find_item(b, key, name)));
}

static int compare_by_name(struct walk *w, const char *key,
                           const struct json *a, const struct json *b)
{
	for (size_t i = 0; i < json_count(a); i++)
		if (compare_item(w, key, name_at(a, i, key), a, b) < 0)
			return -1;
	for (size_t i = 0; i < json_count(b); i++) {
		const char *name = name_at(b, i, key);

		if (find_item(a, key, name) == json_count(a) &&
		    compare_item(w, key, name, a, b) < 0)
			return -1;
	}
	return 0;
}

static int compare_lists(struct walk *w, const struct json *a,
                         const struct json *b)
{
	const size_t len = w->path.len;

	/* Pairing by name would hide a new order, which matters in lists such
	 * as initContainers.  Controllers reorder conditions all the time. */
	if (has_unique_names(a, "name") && has_unique_names(b, "name") &&
	    is_in_same_order(a, b))
		return compare_by_name(w, "name", a, b);
	if (len > 0 && str_has_suffix(w->path.data, ".conditions") &&
	    has_unique_names(a, "type") && has_unique_names(b, "type"))
		return compare_by_name(w, "type", a, b);
	for (size_t i = 0; i < json_count(a) || i < json_count(b); i++) {
		buf_printf(&w->path, "[%zu]", i);
		if (descend(w, len, json_item(a, i), json_item(b, i)) < 0)
			return -1;
	}
	return 0;
}

/* The recursion is bounded by JSON_DEPTH_MAX. */
static int compare(struct walk *w, const struct json *a, const struct json *b)
{
	const enum shape x = shape_of(a), y = shape_of(b);

	if (x == ABSENT && y == ABSENT)
		return 0;
	if (x != y && x != ABSENT && y != ABSENT)
		return compare(w, a, NULL) < 0 ? -1 : compare(w, NULL, b);
	if (x == MAP || y == MAP)
		return compare_maps(w, a, b);
	if (x == LIST || y == LIST)
		return compare_lists(w, a, b);
	return compare_fields(w, a, b);
}

int field_diff_run(const struct json *before, const struct json *after,
                   field_diff_fn fn, void *arg, struct err *e)
{
	struct walk w = {
		.path = BUF_INIT(BUF_MAX_RPC),
		.text = { BUF_INIT(BUF_MAX_STATE), BUF_INIT(BUF_MAX_STATE) },
		.fn = fn, .arg = arg, .e = e,
	};
	const int rc = compare(&w, before, after);

	buf_close(&w.path);
	file_wipe(&w.text[0]);
	file_wipe(&w.text[1]);
	return rc;
}
