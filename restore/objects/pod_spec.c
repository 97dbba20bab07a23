/* pod_spec.c - remove what a stored Pod may have, but a new one may not. */
#include "restore/objects/pod_spec.h"

#include "util/base/str.h"
#include "util/formats/json_edit.h"
#include "util/formats/json_lookup.h"

struct json *pod_spec_find(struct json *object)
{
	static const char *const paths[] = {
		"spec", "spec.template.spec", "template.spec",
		"spec.jobTemplate.spec.template.spec",
	};

	for (size_t i = 0; i < COUNT(paths); i++) {
		struct json *spec = json_edit_find(object, paths[i]);

		if (json_find(spec, "containers") != NULL)
			return spec;
	}
	return NULL;
}

/* Return the i-th container, counting init containers last, or NULL. */
static struct json *container_at(struct json *spec, size_t i)
{
	struct json *regular = json_edit_find(spec, "containers");

	if (i < json_count(regular))
		return json_edit_item(regular, i);
	return json_edit_item(json_edit_find(spec, "initContainers"),
	                      i - json_count(regular));
}

bool pod_spec_is_shared(struct json *spec)
{
	static const char own[] = "name configMap secret emptyDir projected "
		"downwardAPI persistentVolumeClaim ephemeral image";
	const struct json *all = json_find(spec, "volumes"), *one;
	const char *key;

	for (size_t i = 0; i < json_count(all); i++)
		for (void *it = NULL;
		     (key = json_each(json_item(all, i), &it, &one)) != NULL; )
			if (!str_list_has(own, " ", key))
				return true;
	for (size_t i = 0; (one = container_at(spec, i)) != NULL; i++) {
		all = json_find(one, "ports");
		for (size_t k = 0; k < json_count(all); k++)
			if (json_lookup_number(json_item(all, k), "hostPort",
			                       0) != 0)
				return true;
	}
	return json_lookup_flag(spec, "hostNetwork");
}

void pod_spec_drop_ephemeral(struct json *spec, struct buf *notes)
{
	const struct json *all = json_find(spec, "ephemeralContainers");

	for (size_t i = 0; i < json_count(all); i++)
		buf_printf(notes, "ephemeral container %s is omitted, because "
		           "a new Pod cannot have one\n",
		           json_text_at(json_item(all, i), "name"));
	json_edit_remove(spec, "ephemeralContainers");
}

/* A list whose entries server-side apply identifies by one or two members. */
struct keyed_list {
	const char *name, *key, *second_key;
};

/* Check quickly that a list has distinct strings as keys, as most lists do.
 * Returns false if that is not certain. */
static bool is_distinct(const struct json *list, const struct keyed_list *k)
{
	const size_t count = json_count(list);
	const char *seen[128];

	if (count > COUNT(seen))
		return false;
	for (size_t i = 0; i < count; i++) {
		seen[i] = json_text(json_member(json_item(list, i), k->key));
		if (seen[i] == NULL)
			return false;
		for (size_t n = 0; n < i; n++)
			if (seen[n][0] == seen[i][0] &&
			    strcmp(seen[n], seen[i]) == 0)
				return false;
	}
	return true;
}

/* Return the index of the next entry with the key of entry `i`, or 0. */
static size_t find_duplicate(const struct json *list,
                             const struct keyed_list *k, size_t i)
{
	const struct json *a = json_item(list, i), *b;
	const struct json *key = json_member(a, k->key);

	for (size_t n = i + 1; (b = json_item(list, n)) != NULL; n++)
		if (json_edit_is_equal(key, json_member(b, k->key)) &&
		    json_edit_is_equal(json_member(a, k->second_key),
		                       json_member(b, k->second_key)))
			return n;
	return 0;
}

/* The last definition of a variable wins, but the entries up to it can expand
 * the earlier one as $(NAME). */
static bool is_expanded(const struct json *env, size_t first, size_t last)
{
	char reference[300];

	(void)snprintf(reference, sizeof(reference), "$(%s)",
	               json_text_at(json_item(env, first), "name"));
	for (size_t i = first + 1; i <= last; i++)
		if (strstr(json_text_at(json_item(env, i), "value"),
		           reference) != NULL)
			return true;
	return false;
}

static void drop_duplicates(struct json *parent, const struct keyed_list *k,
                            struct buf *notes)
{
	struct json *list = json_edit_find(parent, k->name);
	size_t i = 0;

	if (is_distinct(list, k))
		return;
	while (json_item(list, i) != NULL) {
		const struct json *entry = json_item(list, i);
		const struct json *key = json_member(entry, k->key);
		const size_t later = find_duplicate(list, k, i);
		bool redundant;

		if (later == 0 || key == NULL) {
			i++;
			continue;
		}
		if (strcmp(k->name, "env") == 0)
			redundant = !is_expanded(list, i, later);
		else
			redundant = json_edit_is_equal(entry,
			                               json_item(list, later));
		buf_printf(notes, "%s has a duplicate entry ", k->name);
		json_print(key, notes, false);
		if (redundant) {
			buf_puts(notes, "; the earlier one has no effect and "
			         "is omitted\n");
			json_edit_remove_item(list, i);
		} else {
			buf_puts(notes, ", which server-side apply rejects; "
			         "use 'kubectl create' or --apply\n");
			i++;
		}
	}
}

void pod_spec_drop_duplicates(struct json *spec, struct buf *notes)
{
	static const struct keyed_list of_pod[] = {
		{ "imagePullSecrets", "name", "" }, { "hostAliases", "ip", "" },
	};
	static const struct keyed_list of_container[] = {
		{ "env", "name", "" }, { "ports", "containerPort", "protocol" },
	};
	struct json *container;

	for (size_t k = 0; k < COUNT(of_pod); k++)
		drop_duplicates(spec, &of_pod[k], notes);
	for (size_t i = 0; (container = container_at(spec, i)) != NULL; i++)
		for (size_t k = 0; k < COUNT(of_container); k++)
			drop_duplicates(container, &of_container[k], notes);
}

/* Remove the standard token mounts of a volume. Returns whether any other mount
 * of it remains. */
static bool drop_token_mounts(struct json *container, const char *volume)
{
	struct json *mounts = json_edit_find(container, "volumeMounts");
	bool remains = false;

	for (size_t i = json_count(mounts); i-- > 0;) {
		const struct json *mount = json_item(mounts, i);

		if (!json_is_text(mount, "name", volume))
			continue;
		if (json_is_text(mount, "mountPath", "/var/run/secrets/"
		                 "kubernetes.io/serviceaccount"))
			json_edit_remove_item(mounts, i);
		else
			remains = true;
	}
	return remains;
}

void pod_spec_drop_token(struct json *spec, const char *secret,
                         struct buf *notes)
{
	struct json *volumes = json_edit_find(spec, "volumes"), *container;

	for (size_t v = json_count(volumes); v-- > 0;) {
		const struct json *volume = json_item(volumes, v);
		const char *name = json_text_at(volume, "name");
		bool in_use = false;

		if (!json_is_text(volume, "secret.secretName", secret))
			continue;
		for (size_t i = 0; (container = container_at(spec, i)) != NULL;
		     i++)
			in_use |= drop_token_mounts(container, name);
		if (in_use)
			continue;
		buf_printf(notes, "the volume of the generated token Secret %s "
		           "is omitted; Kubernetes mounts a new token\n",
		           secret);
		json_edit_remove_item(volumes, v);
	}
}
