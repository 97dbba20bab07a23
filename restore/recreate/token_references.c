/* token_references.c - references to generated token Secrets. */
#include "restore/recreate/token_references.h"

#include "restore/objects/controller_owned.h"
#include "restore/objects/pod_spec.h"
#include "util/formats/json_edit.h"

/* Up to Kubernetes 1.23, a controller creates a Secret with a random name for
 * each ServiceAccount. It is not restored, so its name does not come back. */

/* Is `name`, which has the form of one, a generated token Secret in the
 * namespace of `one` that neither exists nor is restored? */
static bool is_lost_token(struct deleted_objects *m,
                          const struct document *one, const char *name)
{
	const size_t at = deleted_objects_find(m, &one->at, "secrets/%s/%.300s",
	                                       one->names.space, name);
	AUTO(object_export_free) struct document secret = DOCUMENT_INIT;
	struct err unused = ERR_INIT;

	/* A Secret that cannot be decrypted is not restored either. */
	if (deleted_objects_read(m, at, &secret, &unused) == 0 &&
	    !controller_owned_is_token(&secret))
		return false;
	return live_objects_is_lost(live_objects_look(&m->now, &secret.at,
	                                              &secret.names));
}

static void find_references(struct deleted_objects *m,
                            const struct document *one, const struct json *j,
                            struct strvec *found)
{
	const char *text = json_text(j);
	const struct json *value;
	void *it = NULL;

	if (text != NULL) {
		if (controller_owned_is_token_name(text) &&
		    !strvec_has(found, text) && is_lost_token(m, one, text))
			strvec_add(found, "%s", text);
		return;
	}
	for (size_t i = 0; (value = json_item(j, i)) != NULL; i++)
		find_references(m, one, value, found);
	while (json_each(j, &it, &value) != NULL)
		find_references(m, one, value, found);
}

static void drop_from_account(struct json *account, const char *secret,
                              struct buf *notes)
{
	struct json *all = json_edit_find(account, "secrets");

	for (size_t i = json_count(all); i-- > 0;) {
		if (!json_is_text(json_item(all, i), "name", secret))
			continue;
		buf_printf(notes, "the reference to the generated token Secret "
		           "%s is omitted\n", secret);
		json_edit_remove_item(all, i);
	}
	if (json_count(all) == 0)
		json_edit_remove(account, "secrets");
}

int token_references_adapt(struct deleted_objects *m,
                           const struct document *one,
                           struct json *object, struct buf *notes,
                           struct err *e)
{
	const char *resource = one->names.resource;
	AUTO(strvec_clear) struct strvec found = STRVEC_INIT;
	AUTO(strvec_clear) struct strvec remaining = STRVEC_INIT;

	if (strcmp(resource, "secrets") == 0)
		return 0;
	find_references(m, one, object, &found);
	for (size_t i = 0; i < found.count; i++)
		if (strcmp(resource, "serviceaccounts") == 0)
			drop_from_account(object, found.list[i], notes);
		else if (strcmp(resource, "pods") == 0)
			pod_spec_drop_token(pod_spec_find(object),
			                    found.list[i], notes);
	if (found.count > 0)
		find_references(m, one, object, &remaining);
	for (size_t i = 0; i < remaining.count; i++)
		buf_printf(notes, "it refers to the generated token Secret %s, "
		           "which is not restored; change the reference to a "
		           "new token\n", remaining.list[i]);
	if (strvec_check(&found, e) < 0)
		return -1;
	return strvec_check(&remaining, e);
}
