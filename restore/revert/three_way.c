/* three_way.c - undo a change to a JSON document, and keep later changes. */
#include "restore/revert/three_way.h"

#include "restore/revert/field_set.h"
#include "util/base/str.h"
#include "util/files/file.h"
#include "util/formats/json_edit.h"

/* In the functions below, a struct three_way describes one value, and NULL is
 * an absent value.  JSON_DEPTH_MAX bounds the recursion. */
struct merge {
	const struct json *root_fields;
	struct buf path;                /* of the current value */
	bool is_in_annotation;
	struct strvec *conflicts;
	struct err *e;
};

enum outcome { KEEP_LIVE, TAKE_BEFORE, CHANGED_TWICE };

static int merge_map(struct merge *m, const struct three_way *c,
                     struct json *live);

static enum outcome compare(const struct three_way *c, const struct json *live)
{
	if (json_edit_is_equal(c->before, c->after) ||
	    json_edit_is_equal(live, c->before))
		return KEEP_LIVE;
	return json_edit_is_equal(live, c->after) ? TAKE_BEFORE : CHANGED_TWICE;
}

static int add_conflict(struct merge *m)
{
	if (buf_check(&m->path, m->e) < 0)
		return -1;
	if (!strvec_has(m->conflicts, m->path.data))
		strvec_add(m->conflicts, "%s", m->path.data);
	return strvec_check(m->conflicts, m->e);
}

static void shorten_path(struct merge *m, size_t len)
{
	m->path.len = len;
	if (m->path.data != NULL)
		m->path.data[len] = '\0';
}

/* ---- lists; the members of `key` name the key fields ---- */

static bool is_same_item(const struct json *key, const struct json *a,
                         const struct json *b)
{
	const struct json *unused;
	const char *field;
	void *it = NULL;

	while ((field = json_each(key, &it, &unused)) != NULL)
		if (!json_edit_is_equal(json_member(a, field),
		                        json_member(b, field)))
			return false;
	return true;
}

/* Return the index of the item with the key of `item`, or the item count. */
static size_t index_of(const struct json *key, const struct json *list,
                       const struct json *item)
{
	size_t i = 0;

	while (i < json_count(list) &&
	       !is_same_item(key, json_item(list, i), item))
		i++;
	return i;
}

static const struct json *find_item(const struct json *key,
                                    const struct json *list,
                                    const struct json *item)
{
	return json_item(list, index_of(key, list, item));
}

static bool is_keyed(const struct json *key, const struct json *list)
{
	for (size_t i = 0; i < json_count(list); i++)
		if (!json_edit_is_object(json_item(list, i)) ||
		    index_of(key, list, json_item(list, i)) != i)
			return false;
	return list == NULL || json_edit_is_list(list);
}

/* Do the items that all three lists have appear in the same order in the first
 * two? */
static bool is_same_order(const struct json *key, const struct json *a,
                          const struct json *b, const struct json *third)
{
	size_t previous = 0;

	for (size_t i = 0; i < json_count(a); i++) {
		const size_t at = index_of(key, b, json_item(a, i));

		if (at == json_count(b) ||
		    find_item(key, third, json_item(a, i)) == NULL)
			continue;
		if (at < previous)
			return false;
		previous = at;
	}
	return true;
}

static bool is_in_both(const struct json *key, const struct three_way *c,
                       const struct json *item)
{
	return find_item(key, c->before, item) != NULL &&
	       find_item(key, c->after, item) != NULL;
}

/* The items that all three lists have swap places; the others stay. */
static int restore_order(struct merge *m, const struct json *key,
                         const struct three_way *c, struct json *live)
{
	AUTO_JSON struct json *old = NULL;
	int rc = json_edit_copy(live, &old, m->e);
	size_t slot = 0;

	for (size_t i = 0; rc == 0 && i < json_count(c->before); i++) {
		const struct json *item = find_item(key, old,
		                                    json_item(c->before, i));

		if (item == NULL || !is_in_both(key, c, item))
			continue;
		while (!is_in_both(key, c, json_item(old, slot)))
			slot++;
		json_edit_remove_item(live, slot);
		rc = json_edit_insert(live, slot++, item, m->e);
	}
	return rc;
}

static int merge_order(struct merge *m, const struct json *key,
                       const struct three_way *c, struct json *live)
{
	if (is_same_order(key, c->before, c->after, live) ||
	    is_same_order(key, live, c->before, c->after))
		return 0;
	if (is_same_order(key, live, c->after, c->before))
		return restore_order(m, key, c, live);
	return add_conflict(m);
}

static void add_item_to_path(struct merge *m, const struct json *key,
                             const struct json *item)
{
	const char *field, *separator = "[";
	const struct json *value;
	void *it = NULL;

	while ((field = json_each(key, &it, &value)) != NULL) {
		value = json_member(item, field);
		buf_printf(&m->path, "%s%s=", separator, field);
		if (json_text(value) != NULL)
			buf_puts(&m->path, json_text(value));
		else if (value != NULL)
			json_print(value, &m->path, false);
		separator = ",";
	}
	buf_puts(&m->path, "]");
}

/* An item that the change modified, and that was modified again later. */
static int merge_inside_item(struct merge *m, const struct json *key,
                             const struct json *list_fields,
                             struct three_way *one, struct json *live)
{
	const struct json *item = one->before != NULL ? one->before
	                                              : one->after;
	const size_t len = m->path.len;
	int rc = field_set_item(list_fields, item, &one->fields, m->e);

	if (!m->is_in_annotation)
		add_item_to_path(m, key, item);
	if (rc == 0 && (one->before == NULL || one->after == NULL ||
	                live == NULL ||
	                (one->fields != NULL && json_count(one->fields) == 0)))
		rc = add_conflict(m);
	else if (rc == 0)
		rc = merge_map(m, one, live);
	shorten_path(m, len);
	return rc;
}

/* Merge the item with the key of `item`.  A missing one is inserted at *next,
 * which is then set to the position after the item. */
static int merge_item(struct merge *m, const struct json *key,
                      const struct three_way *c, struct json *live,
                      const struct json *item, size_t *next)
{
	struct three_way one = {
		.before = find_item(key, c->before, item),
		.after = find_item(key, c->after, item),
	};
	size_t at = index_of(key, live, item);
	struct json *own = json_edit_item(live, at);
	const enum outcome outcome = compare(&one, own);

	if (own != NULL)
		*next = at + 1;
	if (outcome == KEEP_LIVE)
		return 0;
	if (outcome == CHANGED_TWICE)
		return merge_inside_item(m, key, c->fields, &one, own);
	if (own != NULL)
		json_edit_remove_item(live, at);
	else
		at = (*next)++;
	return one.before == NULL ? 0
	       : json_edit_insert(live, at, one.before, m->e);
}

static int merge_items(struct merge *m, const struct json *key,
                       const struct three_way *c, struct json *live)
{
	size_t next = 0;

	if (merge_order(m, key, c, live) < 0)
		return -1;
	for (size_t i = 0; i < json_count(c->before); i++)
		if (merge_item(m, key, c, live, json_item(c->before, i),
		               &next) < 0)
			return -1;
	for (size_t i = 0; i < json_count(c->after); i++) {
		const struct json *item = json_item(c->after, i);

		if (find_item(key, c->before, item) == NULL &&
		    merge_item(m, key, c, live, item, &next) < 0)
			return -1;
	}
	return 0;
}

static int merge_list(struct merge *m, const struct three_way *c,
                      struct json *live)
{
	AUTO_JSON struct json *key = NULL;

	if (field_set_list_key(c->fields, &key, m->e) < 0)
		return -1;
	if (json_count(key) > 0 && is_keyed(key, c->before) &&
	    is_keyed(key, c->after) && is_keyed(key, live))
		return merge_items(m, key, c, live);
	return add_conflict(m);
}

/* ---- the last-applied annotation ---- */

/* A text that is not a JSON object can only be merged as a whole. */
static struct json *parse_annotation(const struct json *value)
{
	struct err unused = ERR_INIT;
	struct json *parsed = NULL;

	if (json_text(value) != NULL &&
	    json_parse_stored(&parsed, json_text(value), json_text_len(value),
	                      BUF_MAX_RPC, &unused) == 0 &&
	    json_edit_is_object(parsed))
		return parsed;
	json_free(parsed);
	return NULL;
}

/* The text stays as it is unless its meaning changes.  Conflicts are reported
 * with the annotation's path, because its contents may be secret. */
static int merge_annotation(struct merge *m, const struct three_way *c,
                            struct json *annotations)
{
	const struct json *text = json_member(annotations,
	                                      THREE_WAY_LAST_APPLIED);
	struct json *all[] = {
		parse_annotation(c->before), parse_annotation(c->after),
		parse_annotation(text), parse_annotation(text),
	};
	const struct three_way inner = { all[0], all[1], m->root_fields };
	AUTO(file_wipe) struct buf merged = BUF_INIT(BUF_MAX_RPC);
	int rc;

	m->is_in_annotation = true;
	if (all[0] == NULL || all[1] == NULL || all[2] == NULL)
		rc = add_conflict(m);
	else
		rc = merge_map(m, &inner, all[2]);
	m->is_in_annotation = false;
	if (rc == 0 && !json_edit_is_equal(all[2], all[3])) {
		json_print(all[2], &merged, false);
		buf_puts(&merged, "\n");
		rc = buf_check(&merged, m->e);
	}
	if (rc == 0 && merged.len > 0)
		rc = json_edit_set_text(annotations, THREE_WAY_LAST_APPLIED,
		                        merged.data, m->e);
	for (size_t i = 0; i < COUNT(all); i++)
		json_free(all[i]);
	return rc;
}

/* ---- maps ---- */

/* The members of these maps are independent, so an absent map is an empty one.
 * Any other map may be a structure that is only valid as a whole. */
static bool is_dictionary(const char *name)
{
	static const char *const all[] = {
		"labels", "annotations", "data", "binaryData", "stringData",
		"limits", "requests", NULL,
	};

	return str_is_one_of(name, all);
}

static bool is_mergeable_map(const char *name, const struct three_way *c,
                             const struct json *live)
{
	const struct json *const all[] = { c->before, c->after, live };

	for (size_t i = 0; i < COUNT(all); i++)
		if (all[i] == NULL ? !is_dictionary(name)
		                   : !json_edit_is_object(all[i]))
			return false;
	return c->fields == NULL || json_count(c->fields) > 0 ||
	       strcmp(name, "labels") == 0 || strcmp(name, "annotations") == 0;
}

static bool is_empty(const struct json *j)
{
	return j != NULL && json_count(j) == 0;
}

/* The member `name` of `parent` was changed twice. */
static int merge_inside_member(struct merge *m, const struct three_way *c,
                               struct json *parent, const char *name)
{
	struct json *live = json_edit_member(parent, name), *empty = NULL;
	const bool is_map = is_mergeable_map(name, c, live);
	/* An emptied structure, such as emptyDir, still has a meaning. */
	const bool may_vanish = (!is_map || is_dictionary(name)) &&
	                        !is_empty(c->before) && !is_empty(live);
	int rc = 0;

	if (strcmp(name, THREE_WAY_LAST_APPLIED) == 0 && !m->is_in_annotation)
		return merge_annotation(m, c, parent);
	if (live == NULL) {
		rc = is_map ? json_edit_new_object(&empty, m->e)
		            : json_edit_new_list(&empty, m->e);
		if (rc == 0)
			rc = json_edit_set(parent, name, empty, m->e);
		json_free(empty);
		live = json_edit_member(parent, name);
	}
	if (rc == 0)
		rc = is_map ? merge_map(m, c, live) : merge_list(m, c, live);
	if (may_vanish && json_count(live) == 0)
		json_edit_remove(parent, name);
	return rc;
}

static void add_member_to_path(struct merge *m, const char *name)
{
	if (name[0] == '\0' || strpbrk(name, ".[]\" /:") != NULL)
		buf_printf(&m->path, "[\"%s\"]", name);
	else
		buf_printf(&m->path, "%s%s", m->path.len > 0 ? "." : "", name);
}

static int merge_member(struct merge *m, const struct three_way *c,
                        struct json *parent, const char *name)
{
	const struct three_way one = {
		json_member(c->before, name), json_member(c->after, name),
		field_set_member(c->fields, name),
	};
	const enum outcome outcome = compare(&one, json_member(parent, name));
	const size_t len = m->path.len;
	int rc;

	if (outcome == KEEP_LIVE)
		return 0;
	if (outcome == TAKE_BEFORE)
		return json_edit_set(parent, name, one.before, m->e);
	if (!m->is_in_annotation)
		add_member_to_path(m, name);
	rc = merge_inside_member(m, &one, parent, name);
	shorten_path(m, len);
	return rc;
}

static int merge_map(struct merge *m, const struct three_way *c,
                     struct json *live)
{
	const struct json *unused;
	const char *name;
	void *it = NULL;

	while ((name = json_each(c->before, &it, &unused)) != NULL)
		if (merge_member(m, c, live, name) < 0)
			return -1;
	while ((name = json_each(c->after, &it, &unused)) != NULL)
		if (json_member(c->before, name) == NULL &&
		    merge_member(m, c, live, name) < 0)
			return -1;
	return 0;
}

int three_way_revert(const struct three_way *change, struct json *live,
                     struct strvec *conflicts, struct err *e)
{
	struct merge m = {
		.root_fields = change->fields, .path = BUF_INIT(BUF_MAX_TEXT),
		.conflicts = conflicts, .e = e,
	};
	const int rc = merge_map(&m, change, live);

	buf_close(&m.path);
	return rc;
}
