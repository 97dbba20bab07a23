/* node_adapt_rehearsal.c - reduce a node to a control plane on its own. */

#include "cluster/rebuild/node_adapt.h"
#include "util/base/str.h"

/* A kubelet that reaches no API server runs only static pods. */
#define NO_SERVER "https://127.0.0.1:1"

static bool uses_kms(const struct yaml *keys)
{
	for (const struct yaml_node *r = yaml_first(yaml_root(keys),
	                                            "resources");
	     r != NULL; r = r->next)
		for (const struct yaml_node *p = yaml_first(r, "providers");
		     p != NULL; p = p->next)
			if (yaml_get(p, "kms") != NULL)
				return true;
	return false;
}

static const char *flag(const struct launch *l, const char *name)
{
	const char *value = launch_flag(l, name);

	return value != NULL ? value : "";
}

static int check_self_contained(const struct node_plan *p,
                                const struct launch *api, struct err *e)
{
	const char *path = p->from->is.encryption, *needed = NULL;
	const char *cloud = flag(api, "cloud-provider");
	AUTO_YAML struct yaml *keys = NULL;

	if (path[0] != '\0' && node_profile_yaml(&keys, &p->files, path, e) < 0)
		return -1;
	if (keys != NULL && uses_kms(keys))
		needed = "a KMS provider";
	else if (flag(api, "etcd-servers-overrides")[0] != '\0')
		needed = "a second etcd cluster";
	else if (str_has_prefix(flag(api, "audit-webhook-mode"), "blocking"))
		needed = "a blocking audit webhook";
	else if (cloud[0] != '\0' && strcmp(cloud, "external") != 0)
		needed = "an in-tree cloud provider";
	if (needed == NULL)
		return 0;
	(void)err_set(e, ERR_REFUSED, "the API server needs %s, which an "
	              "isolated copy cannot reach", needed);
	return err_hint(e, "test these backups with 'lifeboat snapshot drill'");
}

static int set_server(struct node_plan *p, struct node_tar_file *f,
                      struct err *e)
{
	char host[CONFIG_URL_HOST], server[BUF_MAX_LINE] = NO_SERVER;
	AUTO_YAML struct yaml *config = NULL;

	config_url_host(p->address, host);
	if (f != node_tar_find(&p->files, KUBEADM_DIR "kubelet.conf"))
		(void)snprintf(server, sizeof(server), "https://%s:%s", host,
		               p->from->is.api_port);
	if (node_profile_yaml(&config, &p->files, f->path, e) < 0)
		return -1;
	return word_map_replace(&f->data,
	                        config_text_in(node_profile_current(config,
	                                                            "cluster"),
	                                       "server", ""), server, e);
}

static void remove_other_pods(const struct node_adapt *a, struct node_plan *p)
{
	const struct node_tar *saved = &p->from->files;

	for (size_t i = 0; i < saved->count; i++) {
		const struct node_tar_file *f = &saved->list[i];
		const char *name = node_profile_manifest_name(saved, f);

		if (name == NULL ||
		    str_list_has("etcd.yaml kube-apiserver.yaml "
		                 "kube-controller-manager.yaml "
		                 "kube-scheduler.yaml", " ", name))
			continue;
		reporter_change(a->events, p->host, name, "is left out");
		node_tar_remove(&p->files, f->path);
	}
}

int node_adapt_rehearsal(const struct node_adapt *a, struct node_plan *p,
                         struct err *e)
{
	AUTO(word_map_clear) struct word_map m = { STRVEC_INIT };
	AUTO(launch_clear) struct launch api = LAUNCH_INIT;
	struct node_profile is;

	if (node_profile_read(&is, &p->files, e) < 0 ||
	    node_inspect_pod(&p->files, "kube-apiserver", &api, e) < 0 ||
	    check_self_contained(p, &api, e) < 0)
		return -1;
	remove_other_pods(a, p);
	node_tar_remove(&p->files, "/etc/lifeboat");
	word_map_add(&m, "imagePullPolicy: ", "Always", "IfNotPresent");
	if (strcmp(flag(&api, "etcd-servers"), "https://127.0.0.1:2379") != 0)
		word_map_add(&m, "--etcd-servers=", flag(&api, "etcd-servers"),
		             is.client.url);
	for (size_t i = 0; i < p->files.count; i++) {
		struct node_tar_file *f = &p->files.list[i];

		if (node_adapt_kubeconfigs_has(p, f) && set_server(p, f, e) < 0)
			return -1;
		if (f->data.len > 0 && word_map_apply(&m, &f->data, e) < 0)
			return -1;
	}
	return 0;
}
