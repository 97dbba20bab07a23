/* node_adapt_exclude.c - disable what would be harmful on the new host. */
#include <stdio.h>
#include <string.h>

#include "cluster/rebuild/node_adapt.h"
#include "db/distro/distro.h"
#include "util/base/str.h"

/* ---- static pods ---- */

/* The kubelet would run a copy such as etcd.yaml.bak before etcd has data.  It
 * ignores a file that it cannot parse. */
static bool is_stray_copy(const struct node_tar *files, const char *path,
                          const char *file_name)
{
	struct err ignored = ERR_INIT;
	struct yaml *manifest = NULL;
	bool is;

	if (node_profile_yaml(&manifest, files, path, &ignored) < 0)
		return false;
	is = node_inspect_stray_pod(manifest, file_name) != NULL;
	yaml_free(manifest);
	return is;
}

static const char *why_disabled(const struct node_plan *p, const char *path,
                                const char *name)
{
	if (name == NULL)
		return NULL;
	if (is_stray_copy(&p->files, path, name))
		return "it duplicates one of kubeadm's manifests";
	if (p->is_copy &&
	    word_map_occurs(node_profile_text(&p->files, path), "keepalived"))
		return "keepalived needs its own priority and addresses on "
		       "this host; set them, and remove the dot";
	return NULL;
}

int node_adapt_exclude_pods(const struct node_adapt *a, struct node_plan *p,
                            struct err *e)
{
	const struct node_tar *saved = &p->from->files;
	char hidden[NODE_TAR_PATH];

	for (size_t i = 0; i < saved->count; i++) {
		const struct node_tar_file *f = &saved->list[i];
		const char *name = node_profile_manifest_name(saved, f);
		const char *reason = why_disabled(p, f->path, name);
		const struct buf *text = node_profile_text(&p->files, f->path);

		if (reason == NULL)
			continue;
		(void)snprintf(hidden, sizeof(hidden), DISTRO_MANIFESTS ".%s",
		               name);
		reporter_warn(a->events, p->host, "%s is disabled as '%s', "
		              "because %s", name, hidden, reason);
		if (node_tar_put(&p->files, hidden, 0600, text->data, text->len,
		                 e) < 0)
			return -1;
		node_tar_remove(&p->files, f->path);
	}
	return 0;
}

/* ---- the kubelet ---- */

static bool is_own_address(const struct node_plan *p, const char *address)
{
	return strcmp(address, p->from->is.address) == 0 ||
	       str_list_has("0.0.0.0 ::", " ", address) ||
	       node_plan_is_host(p, address);
}

static void map_node_ip(const struct node_adapt *a, const struct node_plan *p,
                        const char *all, struct word_map *m)
{
	char address[NODE_PROFILE_ADDRESS];
	const char *at = all, *item;
	size_t len;

	while (at != NULL && str_list_next(&at, ",", &item, &len)) {
		str_copy_upto(address, sizeof(address), item, len);
		if (is_own_address(p, address))
			continue;
		reporter_warn(a->events, p->host, "the kubelet gets "
		              "--node-ip=%s, because the host lacks %s",
		              p->address, address);
		word_map_add(m, "--node-ip=", all, p->address);
		word_map_add(m, "--node-ip ", all, p->address);
		return;
	}
}

/* A Node's provider ID cannot change, and a cloud controller deletes the Node
 * when that instance is gone. */
static void map_provider_id(const struct node_adapt *a,
                            const struct node_plan *p, const char *id,
                            struct word_map *m)
{
	if (id == NULL || id[0] == '\0')
		return;
	if (strcmp(p->name, p->from->is.name) == 0) {
		reporter_warn(a->events, p->host, "the node keeps the provider "
		              "ID %.200s; give another instance a new host "
		              "name", id);
		return;
	}
	reporter_warn(a->events, p->host, "the kubelet gets no provider ID, "
	              "because %.200s is another host's", id);
	word_map_add(m, "--provider-id ", id, "''");
	word_map_add(m, "", id, "");
}

int node_adapt_exclude_identity(const struct node_adapt *a,
                                const struct node_plan *p, struct word_map *m,
                                struct err *e)
{
	struct launch l = LAUNCH_INIT;
	struct yaml *config = NULL;
	int rc;

	if (node_profile_yaml(&config, &p->files, NODE_INSPECT_KUBELET_CONFIG,
	                      e) < 0)
		return -1;
	node_inspect_kubelet_flags(&l, &p->files);
	map_node_ip(a, p, launch_flag(&l, "node-ip"), m);
	map_provider_id(a, p, launch_flag(&l, "provider-id"), m);
	map_provider_id(a, p,
	                config_text_in(yaml_root(config), "providerID", ""), m);
	rc = launch_check(&l, e);
	launch_clear(&l);
	yaml_free(config);
	return rc;
}
