/* kubeadm_host.c - drive kubeadm on a host through `lifeboat-onhost
 * kubeadm`. */
#include "cluster/engine/kubeadm_host.h"

#include "cluster/config/kubeadm.h"
#include "cluster/hosts/agent.h"
#include "cluster/plan/kubeadm_config.h"
#include "cluster/plan/kubeadm_patch.h"
#include "util/base/str.h"
#include "util/files/file.h"

/* Both commands of the agent have the subcommands that control a component. */
static const char *command_for(const struct fleet_host *h)
{
	return h->config->unmanaged ? "unmanaged" : "kubeadm";
}

static int query(struct fleet_host *h, const char *verb, struct json **out,
                 struct err *e)
{
	const struct agent o = AGENT_HOST_CALL(command_for(h), verb);

	return agent_ask(h, &o, out, e);
}

int kubeadm_host_look_cached(struct fleet_host *h, const struct json **out,
                             struct err *e)
{
	if (h->engine == ENGINE_KUBEADM && h->look == NULL &&
	    query(h, "look", &h->look, e) < 0)
		return -1;
	*out = h->look;
	return 0;
}

int kubeadm_host_look(struct fleet_host *h, const struct json **out,
                      struct err *e)
{
	if (h->look_is_stale)
		fleet_forget_look(h);
	return kubeadm_host_look_cached(h, out, e);
}

int kubeadm_host_programs(struct fleet_host *h, struct json **out,
                          struct err *e)
{
	return query(h, "programs", out, e);
}

int kubeadm_host_call(struct fleet_host *h, const char *verb, const char *word,
                      const char *more, struct buf *output, struct err *e)
{
	const struct agent o =
		AGENT_HOST_CALL(command_for(h), verb, word, more);

	if (str_list_has("start stop pause", " ", verb))
		h->look_is_stale = true;
	else if (strcmp(verb, "why") != 0)
		fleet_forget_look(h);
	return agent_run(h, &o, output, e);
}

/* Consumes and wipes `text`, because the user's environment variables in it may
 * be secret. */
static int add(struct memtar *p, const char *path, struct buf *text,
               struct err *e)
{
	const struct tar_entry part = { .mode = 0600 };
	char name[200];
	int rc = buf_check(text, e);

	(void)snprintf(name, sizeof(name), "stage%s", path);
	if (rc == 0)
		rc = memtar_add(p, name, &part, text->len == 0 ? ""
		                : text->data, text->len, e);
	file_wipe(text);
	return rc;
}

static int add_patches(struct engine_cluster cluster,
                       const struct fleet_host *h,
                       const struct desired_container *want, struct memtar *p,
                       struct err *e)
{
	struct buf text = BUF_INIT(BUF_MAX_TEXT);
	char digest[65], path[160];

	if (file_contents_digest(cluster.contents, cluster.c, cluster.k,
	                         h->number, want, digest, e) < 0)
		return -1;
	if (want->kind == DESIRED_SERVICE) {
		kubeadm_patch_unit(want, digest, &text);
		return add(p, KUBEADM_UNIT_FILE, &text, e);
	}
	kubeadm_patch_pod(want, digest, &text);
	(void)snprintf(path, sizeof(path), KUBEADM_PATCHES "/%s+strategic.json",
	               want->name);
	if (add(p, path, &text, e) < 0)
		return -1;
	kubeadm_patch_flags(cluster.k, want, &text);
	(void)snprintf(path, sizeof(path), KUBEADM_PATCHES "/%s1+json.json",
	               want->name);
	return add(p, path, &text, e);
}

/* `d` is a shallow copy, in which `want` replaces the entry of the same
 * name. */
static int pack(struct engine_cluster cluster, const struct fleet_host *h,
                struct desired d, const struct desired_container *want,
                struct memtar *p, struct strvec *names, struct err *e)
{
	const struct kubeadm_config t = {
		.c = cluster.c, .k = cluster.k, .node = h->node, .d = &d,
	};
	AUTO(file_wipe) struct buf text = BUF_INIT(BUF_MAX_TEXT);

	for (size_t i = 0; i < d.count; i++) {
		struct desired_container *one = &d.list[i];

		if (!desired_is_component(one->name) ||
		    (want != NULL && strcmp(want->name, one->name) != 0))
			continue;
		if (want != NULL)
			*one = *want;
		strvec_add(names, "%s", one->name);
		if (add_patches(cluster, h, one, p, e) < 0)
			return -1;
	}
	if (kubeadm_config_print(&t, &text, e) < 0 ||
	    add(p, KUBEADM_HOST_FILE, &text, e) < 0)
		return -1;
	return memtar_finish(p, e);
}

int kubeadm_host_stage(struct engine_cluster cluster, struct fleet_host *h,
                       const struct desired_container *want, struct err *e)
{
	AUTO(desired_clear) struct desired d = { .count = 0 };
	AUTO(memtar_clear) struct memtar files = MEMTAR_INIT;
	AUTO(strvec_clear) struct strvec names = STRVEC_INIT;
	struct agent o = AGENT_HOST_CALL("kubeadm", "stage");

	if (desired_node(cluster.c, cluster.k, h->number, &d, e) < 0 ||
	    pack(cluster, h, d, want, &files, &names, e) < 0 ||
	    strvec_check(&names, e) < 0)
		return -1;
	o.more = (const char *const *)names.list;
	o.files = &files;
	return agent_run(h, &o, NULL, e);
}

int kubeadm_host_phase(struct fleet_host *h, const struct buf *config,
                       const char *phase, const char *part, struct err *e)
{
	struct agent o = AGENT_HOST_CALL("kubeadm", "phase", phase, part);
	struct buf text = BUF_INIT(BUF_MAX_TEXT);
	AUTO(memtar_clear) struct memtar files = MEMTAR_INIT;

	o.files = &files;
	buf_append(&text, config->data, config->len);
	if (add(&files, KUBEADM_CLUSTER_FILE, &text, e) < 0 ||
	    memtar_finish(&files, e) < 0)
		return -1;
	return agent_run(h, &o, NULL, e);
}

int kubeadm_host_lacks(struct fleet_host *h, const char *runtime,
                       const struct strvec *images, const char *extra,
                       struct buf *out, struct err *e)
{
	struct agent o = AGENT_HOST_CALL("kubeadm", "lacks", runtime, extra);

	o.more = (const char *const *)images->list;
	return agent_run(h, &o, out, e);
}
