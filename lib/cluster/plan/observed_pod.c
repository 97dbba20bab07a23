/* observed_pod.c - describe a static pod from its manifest. */
#include "cluster/plan/observed_pod.h"

#include "cluster/plan/desired.h"

static const struct yaml_node *first_of(const struct yaml_node *map,
                                        const char *key)
{
	const struct yaml_node *list = yaml_get(map, key);

	return list == NULL || list->kind != YAML_LIST ? NULL : list->first;
}

static void put_words(struct jsonout *o, const struct yaml_node *container)
{
	static const char *const keys[] = { "command", "args" };

	jsonout_list(o, "args");
	for (int i = 0; i < 2; i++)
		for (const struct yaml_node *n = first_of(container, keys[i]);
		     n != NULL; n = n->next)
			if (n->kind == YAML_SCALAR)
				jsonout_str(o, NULL, n->text);
	jsonout_end(o);
}

static void put_config(struct jsonout *o, const struct yaml_node *pod,
                       const struct yaml_node *container)
{
	const struct yaml_node *user = yaml_get(container, "securityContext");
	const char *digest = config_text_in(yaml_get(yaml_get(
		pod, "metadata"), "annotations"), DESIRED_DIGEST, NULL);

	jsonout_str(o, "image", config_text_in(container, "image", ""));
	if (yaml_get(user, "runAsUser") != NULL)
		jsonout_fmt(o, "user", "%s:%s",
		            config_text_in(user, "runAsUser", "0"),
		            config_text_in(user, "runAsGroup", "0"));
	put_words(o, container);
	jsonout_list(o, "env");
	for (const struct yaml_node *n = first_of(container, "env"); n != NULL;
	     n = n->next)
		jsonout_fmt(o, NULL, "%s=%s", config_text_in(n, "name", ""),
		            config_text_in(n, "value", ""));
	jsonout_end(o);
	jsonout_object(o, "labels");
	if (digest != NULL)
		jsonout_str(o, DESIRED_DIGEST, digest);
	jsonout_end(o);
}

/* Return the host path of the named volume, or NULL. */
static const char *dir_of(const struct yaml_node *spec, const char *name)
{
	for (const struct yaml_node *n = first_of(spec, "volumes"); n != NULL;
	     n = n->next)
		if (strcmp(config_text_in(n, "name", ""), name) == 0)
			return config_text_in(yaml_get(n, "hostPath"), "path",
			                      NULL);
	return NULL;
}

static void put_binds(struct jsonout *o, const struct yaml_node *spec,
                      const struct yaml_node *container)
{
	jsonout_list(o, "binds");
	for (const struct yaml_node *n = first_of(container, "volumeMounts");
	     n != NULL; n = n->next) {
		const char *from = dir_of(spec, config_text_in(n, "name", ""));

		if (from != NULL)
			jsonout_fmt(o, NULL, "%s:%s", from,
			            config_text_in(n, "mountPath", ""));
	}
	jsonout_end(o);
}

void observed_pod_put(struct jsonout *o, const char *name,
                      const struct yaml_node *pod, bool runs)
{
	const struct yaml_node *spec = yaml_get(pod, "spec");
	const struct yaml_node *container = first_of(spec, "containers");

	jsonout_object(o, NULL);
	jsonout_str(o, "name", name);
	jsonout_str(o, "state", runs ? "running" : "exited");
	put_config(o, pod, container);
	put_binds(o, spec, container);
	jsonout_end(o);
}
