/* node_patch.c - the labels, annotations and taints of a node. */
#include "cluster/kube/node_patch.h"

#include "cluster/config/kubeadm.h"
#include "util/formats/jsonout.h"

/* ---- labels and taints from cluster.yml ---- */

/* These annotations list the labels and taints that came from cluster.yml. An
 * entry that cluster.yml no longer has is removed from the node; those that
 * others added are kept. */
#define LABELS "lifeboat.labels"
#define TAINTS "lifeboat.taints"

static const char *text(const struct yaml_node *map, const char *key)
{
	return config_text_in(map, key, "");
}

/* The name of a label or taint in these lists: its key, or "KEY:EFFECT". */
static void name_own(const struct yaml_node *own, char out[600])
{
	if (own->kind == YAML_MAP)
		(void)snprintf(out, 600, "%s:%s", text(own, "key"),
		               text(own, "effect"));
	else
		(void)snprintf(out, 600, "%s", own->key);
}

/* `own` is the first of the node's labels or taints, or NULL. */
static bool has_own(const struct yaml_node *own, const char *name)
{
	char other[600];

	for (; own != NULL; own = own->next) {
		name_own(own, other);
		if (strcmp(other, name) == 0)
			return true;
	}
	return false;
}

/* Take the next name from the comma-separated `*list`; returns false at the
 * end. */
static bool next_name(const char **list, char out[600])
{
	size_t len = *list == NULL ? 0 : strcspn(*list, ",");

	if (len == 0 || len >= 600)
		return false;
	(void)snprintf(out, 600, "%.*s", (int)len, *list);
	*list += len + ((*list)[len] == ',');
	return true;
}

/* ---- labels and annotations ---- */

/* A node's current labels or annotations, and the patch that receives the
 * differences. */
struct map_patch {
	struct jsonout *o;
	const struct json *current;
	bool differs;
};

static void patch_entry(struct map_patch *m, const char *key, const char *value)
{
	const char *current = json_text(json_member(m->current, key));

	if (value == NULL ? current == NULL
	                  : current != NULL && strcmp(current, value) == 0)
		return;
	m->differs = true;
	jsonout_str(m->o, key, value);
}

static bool is_role(const char *key)
{
	return strncmp(key, "node-role.kubernetes.io/", 24) == 0 &&
	       config_role(key + 24) != 0;
}

static void write_labels(struct map_patch *m, const struct config_node *n,
                         const char *before)
{
	const struct yaml_node *own = yaml_first(n->at, "labels");
	char key[64], name[600];

	for (unsigned i = 0; i < CONFIG_ROLES; i++) {
		(void)snprintf(key, sizeof(key), "node-role.kubernetes.io/%s",
		               config_role_word(i));
		if (yaml_get(yaml_get(n->at, "labels"), key) == NULL)
			patch_entry(m, key, (n->roles & 1U << i) != 0 ? "true"
			            : NULL);
	}
	while (next_name(&before, name))
		if (!has_own(own, name) && !is_role(name))
			patch_entry(m, name, NULL);
	for (; own != NULL; own = own->next)
		if (own->kind == YAML_SCALAR)
			patch_entry(m, own->key, own->text);
}

/* ---- taints, which are replaced as a whole list ---- */

static bool has_taint(const struct json *all, const char *key,
                      const char *effect)
{
	for (size_t i = 0; i < json_count(all); i++) {
		const struct json *t = json_item(all, i);

		if (json_is_text(t, "key", key) &&
		    json_is_text(t, "effect", effect))
			return true;
	}
	return false;
}

static void write_taint(struct jsonout *o, const char *key, const char *value,
                        const char *effect)
{
	jsonout_object(o, NULL);
	jsonout_str(o, "key", key);
	jsonout_str(o, "value", value);
	jsonout_str(o, "effect", effect);
	jsonout_end(o);
}

static const struct {
	unsigned role;
	const char *key, *effect;
} role_taints[] = {
	{ CONFIG_ETCD, "node-role.kubernetes.io/etcd", "NoExecute" },
	{ CONFIG_CONTROL, "node-role.kubernetes.io/controlplane",
	  "NoSchedule" },
};

/* Check whether the node needs the taint of that role. A node that is also a
 * worker accepts all pods. */
static bool needs_taint(const struct config_node *n, unsigned role)
{
	return (n->roles & CONFIG_WORKER) == 0 && (n->roles & role) != 0;
}

/* Check whether `key` is a role taint that the node no longer needs. */
static bool is_obsolete(const struct config_node *n, const char *key)
{
	for (int i = 0; i < 2; i++)
		if (key != NULL && strcmp(key, role_taints[i].key) == 0)
			return !needs_taint(n, role_taints[i].role);
	return false;
}

static bool is_stale(const struct yaml_node *own, const char *before,
                     const char *key, const char *effect)
{
	char current[600], name[600];

	(void)snprintf(current, sizeof(current), "%s:%s",
	               key == NULL ? "" : key, effect == NULL ? "" : effect);
	while (next_name(&before, name))
		if (strcmp(name, current) == 0)
			return !has_own(own, current);
	return false;
}

/* Return the value that cluster.yml gives the taint, or its current one. */
static const char *value_of(const struct config_node *n,
                            const struct json *taint)
{
	for (const struct yaml_node *own = yaml_first(n->at, "taints");
	     own != NULL; own = own->next)
		if (json_is_text(taint, "key", text(own, "key")) &&
		    json_is_text(taint, "effect", text(own, "effect")) &&
		    text(own, "value")[0] != '\0')
			return text(own, "value");
	return json_text_at(taint, "value");
}

/* Write the complete list: the node's current taints, minus the stale ones,
 * plus the missing ones. */
static bool write_taints(struct jsonout *o, const struct config_node *n,
                         bool of_roles, const struct json *current,
                         const char *before)
{
	const struct yaml_node *own = yaml_first(n->at, "taints");
	bool differs = false;

	jsonout_list(o, "taints");
	for (size_t i = 0; i < json_count(current); i++) {
		const struct json *t = json_item(current, i);
		const char *key = json_text(json_member(t, "key"));
		const char *effect = json_text(json_member(t, "effect"));
		const char *value = value_of(n, t);

		differs |= strcmp(value, json_text_at(t, "value")) != 0;
		if (is_obsolete(n, key) || is_stale(own, before, key, effect))
			differs = true;
		else
			write_taint(o, key, value, effect);
	}
	for (int i = 0; of_roles && i < 2; i++)
		if (needs_taint(n, role_taints[i].role) &&
		    !has_taint(current, role_taints[i].key,
		               role_taints[i].effect)) {
			write_taint(o, role_taints[i].key, "true",
			            role_taints[i].effect);
			differs = true;
		}
	for (; own != NULL; own = own->next)
		if (!has_taint(current, text(own, "key"),
		               text(own, "effect")) &&
		    !is_obsolete(n, text(own, "key"))) {
			write_taint(o, text(own, "key"), text(own, "value"),
			            text(own, "effect"));
			differs = true;
		}
	jsonout_end(o);
	return differs;
}

/* ---- the patch ---- */

static void write_list(struct map_patch *m, const char *key,
                       const struct yaml_node *own)
{
	AUTO(buf_close) struct buf list = BUF_INIT(BUF_MAX_TEXT);
	char name[600];

	for (; own != NULL; own = own->next) {
		name_own(own, name);
		buf_printf(&list, "%s%s", list.len > 0 ? "," : "", name);
	}
	patch_entry(m, key, list.data);
}

/* kubeadm finds control plane nodes by the label KUBEADM_CONTROL_PLANE, and a
 * node's container runtime by this annotation. */
#define RUNTIME "kubeadm.alpha.kubernetes.io/cri-socket"

bool node_patch(const struct config *c, const struct config_node *n,
                enum engine_id engine, const struct json *current,
                struct buf *out)
{
	bool kubeadm = engine == ENGINE_KUBEADM;
	struct jsonout o = JSONOUT_INIT(out, 0);
	struct map_patch labels = {
		.o = &o, .current = json_find(current, "metadata.labels"),
	};
	struct map_patch annots = {
		.o = &o, .current = json_find(current, "metadata.annotations"),
	};
	bool taints;

	jsonout_object(&o, NULL);
	jsonout_object(&o, "metadata");
	jsonout_object(&o, "labels");
	write_labels(&labels, n,
	             json_text(json_member(annots.current, LABELS)));
	if ((kubeadm || json_member(annots.current, RUNTIME) != NULL) &&
	    yaml_get(yaml_get(n->at, "labels"), KUBEADM_CONTROL_PLANE) == NULL)
		patch_entry(&labels, KUBEADM_CONTROL_PLANE, kubeadm &&
		            (n->roles & CONFIG_CONTROL) != 0 ? "" : NULL);
	jsonout_end(&o);
	jsonout_object(&o, "annotations");
	patch_entry(&annots, "rke.cattle.io/external-ip", n->address);
	patch_entry(&annots, "rke.cattle.io/internal-ip", n->internal);
	patch_entry(&annots, RUNTIME, kubeadm ? kubeadm_runtime(c, n) : NULL);
	write_list(&annots, LABELS, yaml_first(n->at, "labels"));
	write_list(&annots, TAINTS, yaml_first(n->at, "taints"));
	jsonout_end(&o);
	jsonout_end(&o);
	jsonout_object(&o, "spec");
	taints = write_taints(&o, n, !kubeadm || !kubeadm_is_plain(c),
	                      json_find(current, "spec.taints"),
	                      json_text(json_member(annots.current, TAINTS)));
	jsonout_end(&o);
	jsonout_end(&o);
	return labels.differs || annots.differs || taints;
}
