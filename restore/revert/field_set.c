/* field_set.c - the sets of fields in an object's managedFields. */
#include "restore/revert/field_set.h"

#include <stdio.h>
#include <string.h>

#include "util/base/str.h"
#include "util/formats/json_edit.h"

/* ---- union and intersection; JSON_DEPTH_MAX bounds the recursion ---- */

static _Bool is_member(const struct json *node)
{
	return json_count(node) == 0 || json_member(node, ".") != NULL;
}

static int add_self(struct json *node, struct err *e)
{
	struct json *empty = NULL;
	int rc = json_edit_new_object(&empty, e);

	if (rc == 0)
		rc = json_edit_set(node, ".", empty, e);
	json_free(empty);
	return rc;
}

static int unite(struct json *set, const struct json *other, struct err *e)
{
	const struct json *child;
	const char *key;
	void *it = NULL;

	while ((key = json_each(other, &it, &child)) != NULL) {
		struct json *own = json_edit_member(set, key);
		const _Bool stays_member = is_member(own) || is_member(child);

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

/* Remove the children of `set` that `other` lacks. */
static void intersect(struct json *set, const struct json *other)
{
	const struct json *unused;
	void *it = NULL;
	const char *key = json_each(set, &it, &unused);

	while (key != NULL) {
		const char *next = json_each(set, &it, &unused);
		const struct json *theirs = json_member(other, key);
		struct json *own = json_edit_member(set, key);
		const _Bool stays_member = theirs != NULL && is_member(own) &&
		                           is_member(theirs);

		intersect(own, theirs);
		if (json_count(own) == 1)
			json_edit_remove(own, ".");
		if (json_count(own) == 0 && !stays_member)
			json_edit_remove(set, key);
		key = next;
	}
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

int field_set_list_key(const struct json *set, struct json **out,
                       struct err *e)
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
static _Bool has_key(const struct json *item, const struct json *key)
{
	const struct json *value;
	const char *field;
	void *it = NULL;

	while ((field = json_each(key, &it, &value)) != NULL)
		if (json_member(item, field) != NULL &&
		    !json_edit_is_equal(json_member(item, field), value))
			return 0;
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
		struct json *key;

		if (parse_key(name, &key, e) < 0)
			return -1;
		if (has_key(item, key))
			*out = node;
		json_free(key);
	}
	return 0;
}

/* ---- managers ---- */

/* The API server identifies an Apply entry without its API version. */
static _Bool is_same_entry(const struct json *a, const struct json *b)
{
	return json_is_text(a, "manager", json_text_at(b, "manager")) &&
	       json_is_text(a, "operation", json_text_at(b, "operation")) &&
	       strcmp(json_text_at(a, "subresource"),
	              json_text_at(b, "subresource")) == 0 &&
	       (json_is_text(a, "operation", "Apply") ||
	        json_is_text(a, "apiVersion", json_text_at(b, "apiVersion")));
}

static int add_entry(struct json *list, const struct json *entry, struct err *e)
{
	for (size_t i = 0; i < json_count(list); i++) {
		struct json *same = json_edit_item(list, i);

		if (is_same_entry(same, entry))
			return unite(json_edit_find(same, "fieldsV1"),
			             json_find(entry, "fieldsV1"), e);
	}
	return json_edit_insert(list, json_count(list), entry, e);
}

/* Add the part of the old entry `entry` that is within `reverted`. */
static int add_share(struct json *list, const struct json *entry,
                     const struct json *reverted, struct err *e)
{
	struct json *share = NULL;
	int rc = json_edit_copy(entry, &share, e);

	intersect(json_edit_find(share, "fieldsV1"), reverted);
	if (rc == 0 && json_count(json_find(share, "fieldsV1")) > 0)
		rc = add_entry(list, share, e);
	json_free(share);
	return rc;
}

int field_set_hand_back(const struct json *live, const struct json *old,
                        const char *own, struct json **out, struct err *e)
{
	struct json *reverted = NULL;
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
	json_free(reverted);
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
