/* ownership.c - give a restored object its field managers and its owners. */
#include "restore/apply/ownership.h"

#include "util/formats/json_edit.h"
#include "util/formats/jsonout.h"

static int copy_list(const struct json *stored, const char *path,
                     struct json **out, struct err *e)
{
	const struct json *list = json_find(stored, path);

	return json_item(list, 0) == NULL ? 0 : json_edit_copy(list, out, e);
}

int ownership_read(struct ownership *o, const struct json *stored,
                   struct err *e)
{
	if (copy_list(stored, "metadata.managedFields", &o->managers, e) < 0)
		return -1;
	return copy_list(stored, "metadata.ownerReferences", &o->owners, e);
}

void ownership_clear(struct ownership *o)
{
	json_free(o->managers);
	json_free(o->owners);
	*o = (struct ownership){ .managers = NULL };
}

/* CloudNativePG rebuilds the status of a restored Cluster from its claims, but
 * only from those that have no owner.  It then adopts them. */
static bool adopts(const struct json *owner, const struct json *object)
{
	return json_is_text(object, "kind", "PersistentVolumeClaim") &&
	       json_is_text(owner, "apiVersion", "postgresql.cnpg.io/v1") &&
	       json_find(owner, "status.latestGeneratedNode") == NULL;
}

/* Set `uid` to that of the live object with the owner's name.  If there is no
 * suitable one, set it to "", and `*out_reason` to an explanation. */
static int find_owner(struct live_cluster *c, const struct json *object,
                      const struct json *owner, char uid[OBJECT_UID],
                      const char **out_reason, struct err *e)
{
	const bool is_copy = c->m->query->undo.to_namespace != NULL;
	AUTO_JSON struct json *live = NULL;
	char path[LIVE_CLUSTER_PATH];
	struct resource_key n;
	struct record r;
	size_t at;

	uid[0] = '\0';
	*out_reason = is_copy ? "is not copied" : "does not exist";
	if (deleted_objects_find_uid(c->m, json_text_at(owner, "uid"), &at,
	                             e) < 0)
		return -1;
	if (at == c->m->d.view.count ||
	    !deleted_objects_get(c->m, at, &r, &n) ||
	    (is_copy && !deleted_objects_is_selected(c->m, &r, &n)))
		return 0;
	live_cluster_path_of(c, &r, &n, path);
	if (live_cluster_get(c, path, &live, e) < 0)
		return err_wrap(e, "cannot read its owner");
	if (adopts(live, object))
		*out_reason = "adopts it once its operator runs";
	else if (json_find(live, "metadata.deletionTimestamp") == NULL)
		(void)snprintf(uid, OBJECT_UID, "%s",
		               json_text_at(live, "metadata.uid"));
	return 0;
}

static bool has_owner(const struct json *list, const struct json *owner)
{
	for (size_t i = 0; i < json_count(list); i++)
		if (json_is_text(json_item(list, i), "kind",
		                 json_text_at(owner, "kind")) &&
		    json_is_text(json_item(list, i), "name",
		                 json_text_at(owner, "name")))
			return true;
	return false;
}

/* managedFields name each owner reference by its UID. */
static void replace_uid(struct buf *text, const char *old, const char *uid)
{
	const size_t len = strlen(old);

	for (char *at = text->len > 0 ? strstr(text->data, old) : NULL;
	     at != NULL && len > 0 && strlen(uid) == len;
	     at = strstr(at + len, old))
		(void)memcpy(at, uid, len);
}

static void put_value(struct jsonout *out, const struct json *value)
{
	AUTO(buf_close) struct buf text = BUF_INIT(BUF_MAX_RPC);

	json_print(value, &text, false);
	jsonout_raw(out, NULL, text.failed ? "null" : text.data);
	out->b->failed |= text.failed;
}

/* Write the live owners, and then the missing ones with their new UIDs. */
static int put_owners(const struct ownership *o, struct live_cluster *c,
                      const struct ownership_patch *p, struct jsonout *out,
                      struct buf *managers, size_t *out_added, struct err *e)
{
	const struct json *live = json_find(p->live,
	                                    "metadata.ownerReferences");

	for (size_t i = 0; i < json_count(live); i++)
		put_value(out, json_item(live, i));
	for (size_t i = 0; i < json_count(o->owners); i++) {
		const struct json *old = json_item(o->owners, i);
		AUTO_JSON struct json *owner = NULL;
		char uid[OBJECT_UID];
		const char *reason;

		if (find_owner(c, p->live, old, uid, &reason, e) < 0)
			return -1;
		replace_uid(managers, json_text_at(old, "uid"), uid);
		if (has_owner(live, old))
			continue;
		if (uid[0] == '\0') {
			buf_printf(p->notes, "it no longer belongs to %s %s, "
			           "which %s\n", json_text_at(old, "kind"),
			           json_text_at(old, "name"), reason);
			continue;
		}
		if (json_edit_copy(old, &owner, e) < 0 ||
		    json_edit_set_text(owner, "uid", uid, e) < 0)
			return -1;
		put_value(out, owner);
		++*out_added;
	}
	return 0;
}

static bool is_same_manager(const struct json *a, const struct json *b)
{
	static const char *const fields[] = {
		"manager", "operation", "subresource",
	};

	for (size_t i = 0; i < COUNT(fields); i++)
		if (strcmp(json_text_at(a, fields[i]),
		           json_text_at(b, fields[i])) != 0)
			return false;
	return true;
}

static bool has_manager(const struct json *list, const struct json *entry)
{
	for (size_t i = 0; i < json_count(list); i++)
		if (is_same_manager(json_item(list, i), entry))
			return true;
	return false;
}

static bool is_own(const struct json *entry)
{
	return json_is_text(entry, "manager", OWN_MANAGER_UNDELETE);
}

/* An empty list would leave the managers unchanged, and [{}] removes them. */
static void put_managers(const struct json *stored, const struct json *live,
                         struct jsonout *out)
{
	size_t count = 0;

	for (size_t i = 0; i < json_count(stored); i++) {
		const struct json *entry = json_item(stored, i);

		if (is_own(entry) || has_manager(live, entry))
			continue;
		put_value(out, entry);
		count++;
	}
	for (size_t i = 0; i < json_count(live); i++) {
		if (is_own(json_item(live, i)))
			continue;
		put_value(out, json_item(live, i));
		count++;
	}
	if (count == 0)
		jsonout_raw(out, NULL, "{}");
}

/* Begin a patch of the list `key`, which fails if `live` has been replaced or,
 * unless it is new, changed. */
static void begin_patch(struct jsonout *out, const struct ownership_patch *p,
                        const struct json *live, const char *key)
{
	jsonout_object(out, NULL);
	jsonout_object(out, "metadata");
	jsonout_str(out, "uid", json_text_at(live, "metadata.uid"));
	if (!p->is_new)
		jsonout_str(out, "resourceVersion",
		            json_text_at(live, "metadata.resourceVersion"));
	jsonout_list(out, key);
}

static int send_patch(struct live_cluster *c, struct ownership_patch *p,
                      struct jsonout *out, struct json **result, struct err *e)
{
	for (int i = 0; i < 3; i++)
		jsonout_end(out);
	return live_cluster_patch(c, p->path, out->b, result, &p->status, e);
}

int ownership_set_managers(struct live_cluster *c, struct ownership_patch *p,
                           const struct json *managers, struct err *e)
{
	AUTO(buf_close) struct buf body = BUF_INIT(BUF_MAX_RPC);
	struct jsonout patch = JSONOUT_INIT(&body, 0);

	begin_patch(&patch, p, p->live, "managedFields");
	put_managers(NULL, managers, &patch);
	return send_patch(c, p, &patch, NULL, e);
}

/* The patch of the owners makes Lifeboat their manager, so it comes first. */
int ownership_restore(const struct ownership *o, struct live_cluster *c,
                      struct ownership_patch *p, struct err *e)
{
	AUTO(buf_close) struct buf text = BUF_INIT(BUF_MAX_RPC);
	AUTO(buf_close) struct buf body = BUF_INIT(BUF_MAX_RPC);
	struct jsonout out = JSONOUT_INIT(&body, 0);
	AUTO_JSON struct json *managers = NULL;
	AUTO_JSON struct json *patched = NULL;
	const struct json *live = p->live;
	size_t added = 0;

	if (o->managers != NULL)
		json_print(o->managers, &text, false);
	begin_patch(&out, p, live, "ownerReferences");
	if (put_owners(o, c, p, &out, &text, &added, e) < 0 ||
	    (added > 0 && send_patch(c, p, &out, &patched, e) < 0) ||
	    (o->managers != NULL &&
	     (buf_check(&text, e) < 0 ||
	      json_parse_buf(&managers, &text, e) < 0)))
		return -1;
	if (patched != NULL)
		live = patched;
	if (managers == NULL &&
	    !own_manager_remains(live, OWN_MANAGER_UNDELETE))
		return 0;
	buf_clear(&body);
	out = (struct jsonout)JSONOUT_INIT(&body, 0);
	begin_patch(&out, p, live, "managedFields");
	put_managers(managers, json_find(live, "metadata.managedFields"), &out);
	return send_patch(c, p, &out, NULL, e);
}
