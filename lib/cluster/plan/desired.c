/* desired.c - assemble the list of containers for a node. */
#include "cluster/plan/desired.h"

#include "cluster/config/engine_traits.h"
#include "cluster/plan/desired_builder.h"
#include "util/base/str.h"

/* RKE's service-sidekick container never runs. Its volume provides the
 * entrypoint script of the Kubernetes components. */
static void add_sidekick(const struct desired_builder *p)
{
	struct desired_container *d = desired_builder_add(p, "service-sidekick",
	                                                  K8S_RELEASE_TOOLS);

	d->host_network = d->runs = false;
	strvec_add(&d->entrypoint, "/bin/bash");
}

static int build(const struct config *c, const struct k8s_release *k,
                 size_t node, bool shared, struct desired *out, struct err *e)
{
	const struct desired_builder p = {
		.c = c, .k = k, .node = &c->nodes[node], .out = out,
		.shared = shared,
	};

	*out = (struct desired){ .count = 0 };
	if ((p.node->roles & CONFIG_ETCD) != 0)
		desired_etcd(&p);
	if (!engine_traits(k->engine)->is_native)
		add_sidekick(&p);
	if ((p.node->roles & CONFIG_CONTROL) != 0)
		desired_control(&p);
	desired_worker(&p);
	for (size_t i = 0; i < out->count; i++)
		if (strvec_check(&out->list[i].entrypoint, e) < 0 ||
		    strvec_check(&out->list[i].args, e) < 0 ||
		    strvec_check(&out->list[i].env, e) < 0 ||
		    strvec_check(&out->list[i].binds, e) < 0 ||
		    strvec_check(&out->list[i].files, e) < 0)
			return -1;
	return 0;
}

int desired_node(const struct config *c, const struct k8s_release *k,
                 size_t node, struct desired *out, struct err *e)
{
	return build(c, k, node, false, out, e);
}

int desired_shared(const struct config *c, const struct k8s_release *k,
                   size_t node, struct desired *out, struct err *e)
{
	return build(c, k, node, true, out, e);
}

struct desired_container *desired_find(const struct desired *d,
                                       const char *name)
{
	for (size_t i = 0; i < d->count; i++)
		if (strcmp(d->list[i].name, name) == 0)
			return (struct desired_container *)&d->list[i];
	return NULL;
}

const char *desired_flag(const struct desired_container *c, const char *flag)
{
	const char *value = c == NULL ? NULL : strvec_get(&c->args, flag);

	if (value != NULL || c == NULL)
		return value;
	return strvec_get(&c->entrypoint, flag);
}

void desired_clear(struct desired *d)
{
	for (size_t i = 0; i < d->count; i++) {
		strvec_clear(&d->list[i].entrypoint);
		strvec_clear(&d->list[i].args);
		strvec_clear(&d->list[i].env);
		strvec_clear(&d->list[i].binds);
		strvec_clear(&d->list[i].files);
	}
	d->count = 0;
}

const char *const desired_components[] = {
	"kubelet", "etcd", "kube-apiserver", "kube-controller-manager",
	"kube-scheduler", NULL,
};

bool desired_is_component(const char *name)
{
	return str_is_one_of(name, desired_components);
}
