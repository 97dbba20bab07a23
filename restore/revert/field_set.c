/* field_set.c - the sets of fields in an object's managedFields. */
#include "restore/revert/field_set.h"

#include "util/base/str.h"
#include "util/formats/json_edit.h"

/* ---- operations on sets; JSON_DEPTH_MAX bounds the recursion ---- */

static bool is_member(const struct json *node)
{
	return json_count(node) == 0 || json_member(node, ".") != NULL;
}

static int add_self(struct json *node, struct err *e)
{
	AUTO_JSON struct json *empty = NULL;

	if (json_edit_new_object(&empty, e) < 0)
		return -1;
	return json_edit_set(node, ".", empty, e);
}

static int unite(struct json *set, const struct json *other, struct err *e)
{
	const struct json *child;
	const char *key;
	void *it = NULL;

	while ((key = json_each(other, &it, &child)) != NULL) {
		struct json *own = json_edit_member(set, key);
		const bool stays_member = is_member(own) || is_member(child);

		if (!json_edit_is_object(own)) {
			if (json_edit_set(set, key, child, e) < 0)
				return -1;
		} else if (unite(own, child, e) < 0 ||
		           (stays_member && !is_member(own) &&
		            add_self(own, e) < 0)) {
			return -1;
		}
	}
	return 0;
}

/* Keep the fields of `set` that `other` has, or those that it lacks. */
static void filter(struct json *set, const struct json *other, bool common)
{
	const struct json *unused;
	void *it = NULL;
	const char *key = json_each(set, &it, &unused);

	while (key != NULL) {
		const char *next = json_each(set, &it, &unused);
		const struct json *theirs = json_member(other, key);
		struct json *own = json_edit_member(set, key);
		const bool in_other = theirs != NULL && is_member(theirs);
		const bool stays_member = is_member(own) && in_other == common;

		filter(own, theirs, common);
		if (json_count(own) == 1 || !stays_member)
			json_edit_remove(own, ".");
		if (json_count(own) == 0 && !stays_member)
			json_edit_remove(set, key);
		key = next;
	}
}

static void intersect(struct json *set, const struct json *other)
{
	filter(set, other, true);
}

static void subtract(struct json *set, const struct json *other)
{
	filter(set, other, false);
}

int field_set_add_object(struct json *set, const struct json *object,
                         struct err *e)
{
	const struct json *all = json_find(object, "metadata.managedFields");

	for (size_t i = 0; i < json_count(all); i++)
		if (unite(set, json_find(json_item(all, i), "fieldsV1"), e) < 0)
			return -1;
	return 0;
}

/* ---- lookups ---- */

const struct json *field_set_member(const struct json *set, const char *name)
{
	char key[BUF_MAX_LINE];

	(void)snprintf(key, sizeof(key), "f:%s", name);
	return json_member(set, key);
}

/* *out is NULL unless `name` is that of a list item. */
static int parse_key(const char *name, struct json **out, struct err *e)
{
	const char *text = str_skip_prefix(name, "k:");

	*out = NULL;
	if (text != NULL &&
	    json_parse_stored(out, text, strlen(text), BUF_MAX_TEXT, e) < 0)
		return err_wrap(e, "invalid list key in managedFields");
	return 0;
}

int field_set_list_key(const struct json *set, struct json **out, struct err *e)
{
	const struct json *unused;
	const char *name;
	void *it = NULL;

	*out = NULL;
	while (*out == NULL && (name = json_each(set, &it, &unused)) != NULL)
		if (parse_key(name, out, e) < 0)
			return -1;
	return 0;
}

/* A manifest may omit a key field that has a default, such as a protocol. */
static bool has_key(const struct json *item, const struct json *key)
{
	const struct json *value;
	const char *field;
	void *it = NULL;

	while ((field = json_each(key, &it, &value)) != NULL)
		if (json_member(item, field) != NULL &&
		    !json_edit_is_equal(json_member(item, field), value))
			return false;
	return key != NULL;
}

int field_set_item(const struct json *set, const struct json *item,
                   const struct json **out, struct err *e)
{
	const struct json *node;
	const char *name;
	void *it = NULL;

	*out = NULL;
	while (*out == NULL && (name = json_each(set, &it, &node)) != NULL) {
		AUTO_JSON struct json *key = NULL;

		if (parse_key(name, &key, e) < 0)
			return -1;
		if (has_key(item, key))
			*out = node;
	}
	return 0;
}

/* ---- managers ---- */

/* The API server identifies an Apply entry without its API version. */
static bool is_same_entry(const struct json *a, const struct json *b)
{
	return json_is_text(a, "manager", json_text_at(b, "manager")) &&
	       json_is_text(a, "operation", json_text_at(b, "operation")) &&
	       strcmp(json_text_at(a, "subresource"),
	              json_text_at(b, "subresource")) == 0 &&
	       (json_is_text(a, "operation", "Apply") ||
	        json_is_text(a, "apiVersion", json_text_at(b, "apiVersion")));
}

/* Return the index of the same manager's entry, or the length of the list. */
static size_t find_entry(const struct json *list, const struct json *entry)
{
	size_t i = 0;

	while (i < json_count(list) &&
	       !is_same_entry(json_item(list, i), entry))
		i++;
	return i;
}

static int add_entry(struct json *list, const struct json *entry, struct err *e)
{
	const size_t i = find_entry(list, entry);

	if (i == json_count(list))
		return json_edit_insert(list, i, entry, e);
	return unite(json_edit_find(json_edit_item(list, i), "fieldsV1"),
	             json_find(entry, "fieldsV1"), e);
}

/* Add the part of the old entry `entry` that is within `reverted`. */
static int add_share(struct json *list, const struct json *entry,
                     const struct json *reverted, struct err *e)
{
	AUTO_JSON struct json *share = NULL;

	if (json_edit_copy(entry, &share, e) < 0)
		return -1;
	intersect(json_edit_find(share, "fieldsV1"), reverted);
	if (json_count(json_find(share, "fieldsV1")) == 0)
		return 0;
	return add_entry(list, share, e);
}

int field_set_hand_back(const struct json *live, const struct json *old,
                        const char *own, struct json **out, struct err *e)
{
	AUTO_JSON struct json *reverted = NULL;
	int rc = json_edit_new_list(out, e);

	if (rc == 0)
		rc = json_edit_new_object(&reverted, e);
	for (size_t i = 0; rc == 0 && i < json_count(live); i++) {
		const struct json *entry = json_item(live, i);

		rc = json_is_text(entry, "manager", own)
		     ? unite(reverted, json_find(entry, "fieldsV1"), e)
		     : json_edit_insert(*out, json_count(*out), entry, e);
	}
	for (size_t i = 0; rc == 0 && i < json_count(old); i++)
		if (!json_is_text(json_item(old, i), "manager", own))
			rc = add_share(*out, json_item(old, i), reverted, e);
	return rc;
}

int field_set_hand_back_all(const struct json *live, const struct json *old,
                            struct json **out, struct err *e)
{
	int rc = json_edit_new_list(out, e);

	for (size_t i = 0; rc == 0 && i < json_count(old); i++)
		if (!json_is_text(json_item(old, i), "subresource", "status"))
			rc = add_entry(*out, json_item(old, i), e);
	for (size_t i = 0; rc == 0 && i < json_count(live); i++)
		if (json_is_text(json_item(live, i), "subresource", "status"))
			rc = add_entry(*out, json_item(live, i), e);
	return rc;
}

/* ---- fields that changed their manager without a write of ours ---- */

/* Return the fields that the manager of `entry` has in `object`, or NULL. */
static const struct json *fields_in(const struct json *object,
                                    const struct json *entry)
{
	const struct json *all = json_find(object, "metadata.managedFields");

	return json_find(json_item(all, find_entry(all, entry)), "fieldsV1");
}

/* Add the fields that the manager of `entry` has kept since `before`. */
static int add_kept(struct json *set, const struct json *entry,
                    const struct json *before, struct err *e)
{
	const struct json *old = fields_in(before, entry);
	AUTO_JSON struct json *kept = NULL;

	if (old == NULL)
		return 0;
	if (json_edit_copy(old, &kept, e) < 0)
		return -1;
	intersect(kept, json_find(entry, "fieldsV1"));
	return unite(set, kept, e);
}

static bool has_old_data(const struct field_set_versions *v, const char *field)
{
	const char *key = str_skip_prefix(field, "f:");
	const struct json *old, *now;

	if (key == NULL)
		return false;
	old = json_member(json_find(v->before, "data"), key);
	now = json_member(json_find(v->live, "data"), key);
	return old == now || json_edit_is_equal(old, now);
}

/* A Secret's stringData is stored as data, but its managers are recorded under
 * stringData.  Add those fields to `set` if they have their old values. */
static int add_string_data(struct json *set, const struct field_set_versions *v,
                           struct err *e)
{
	AUTO_JSON struct json *all = NULL;
	AUTO_JSON struct json *keys = NULL;
	const struct json *node;
	const char *field;
	void *it = NULL;

	if (!json_is_text(v->live, "apiVersion", "v1") ||
	    !json_is_text(v->live, "kind", "Secret"))
		return 0;
	if (json_edit_new_object(&all, e) < 0 ||
	    json_edit_new_object(&keys, e) < 0 ||
	    field_set_add_object(all, v->before, e) < 0 ||
	    field_set_add_object(all, v->after, e) < 0)
		return -1;
	while ((field = json_each(json_member(all, "f:stringData"), &it,
	                          &node)) != NULL)
		if (has_old_data(v, field) &&
		    json_edit_set(keys, field, node, e) < 0)
			return -1;
	if (json_count(keys) > 0 &&
	    json_edit_set(set, "f:stringData", keys, e) < 0)
		return -1;
	return 0;
}

/* Remove the fields of `within` that the manager gained during the change. */
static int remove_gained(struct json *entry, const struct json *within,
                         const struct field_set_versions *v, struct err *e)
{
	AUTO_JSON struct json *gained = NULL;

	if (json_is_text(entry, "subresource", "status"))
		return 0;
	if (json_edit_copy(within, &gained, e) < 0)
		return -1;
	intersect(gained, fields_in(v->after, entry));
	subtract(gained, fields_in(v->before, entry));
	subtract(json_edit_find(entry, "fieldsV1"), gained);
	return 0;
}

int field_set_undo_claims(struct json *list, const struct field_set_versions *v,
                          struct err *e)
{
	const struct json *old = json_find(v->before, "metadata.managedFields");
	AUTO_JSON struct json *strings = NULL;
	AUTO_JSON struct json *unchanged = NULL;
	int rc = 0;

	if (json_edit_new_object(&strings, e) < 0 ||
	    add_string_data(strings, v, e) < 0 ||
	    json_edit_copy(strings, &unchanged, e) < 0)
		rc = -1;
	for (size_t i = 0; rc == 0 && i < json_count(list); i++)
		rc = add_kept(unchanged, json_item(list, i), v->before, e);
	for (size_t i = json_count(list); rc == 0 && i-- > 0;) {
		struct json *entry = json_edit_item(list, i);
		const struct json *fields = json_find(entry, "fieldsV1");

		rc = remove_gained(entry, unchanged, v, e);
		subtract(strings, fields);
		if (fields != NULL && json_count(fields) == 0)
			json_edit_remove_item(list, i);
	}
	for (size_t i = 0; rc == 0 && i < json_count(old); i++)
		rc = add_share(list, json_item(old, i), strings, e);
	return rc;
}
