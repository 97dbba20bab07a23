/* desired_builder.c - helpers shared by the desired_*.c files. */
#include "cluster/plan/desired_builder.h"

#include "cluster/certs/pki.h"
#include "cluster/config/engine_traits.h"
#include "cluster/config/kubeadm.h"
#include "cluster/config/service_settings.h"
#include "cluster/plan/desired_kubeadm.h"

struct desired_container *desired_builder_add(const struct desired_builder *p,
                                              const char *name,
                                              enum k8s_release_image image)
{
	struct desired_container *d = &p->out->list[p->out->count++];

	*d = (struct desired_container){
		.name = name, .host_network = true, .runs = true,
	};
	STR_COPY(d->image, p->k->images[image]);
	return d;
}

bool desired_builder_since(const struct desired_builder *p, unsigned minor)
{
	return p->k->version.major > 1 || p->k->version.minor >= minor;
}

void desired_builder_bind(const struct desired_builder *p,
                          struct desired_container *d, const char *bind)
{
	size_t n = strlen(bind);

	/* RKE applies SELinux labels only up to Kubernetes 1.21. */
	if (desired_builder_since(p, 22) && n > 2 && bind[n - 1] == 'z' &&
	    (bind[n - 2] == ':' || bind[n - 2] == ','))
		n -= 2;
	strvec_add(&d->binds, "%.*s", (int)n, bind);
}

void desired_builder_bind_prefixed(const struct desired_builder *p,
                                   struct desired_container *d,
                                   const char *from, const char *to)
{
	char bind[512];

	(void)snprintf(bind, sizeof(bind), "%.200s%s:%.200s",
	               config_prefix(p->c), from, to);
	desired_builder_bind(p, d, bind);
}

const char *desired_builder_etcd_ca(const struct config *c)
{
	return c->etcd_ca ? DESIRED_SSL PKI_ETCD_CA ".pem"
	       : DESIRED_SSL PKI_CA ".pem";
}

void desired_builder_etcd_cert(const struct config_node *n, char out[160])
{
	char name[STATE_NAME];

	pki_host_name("kube-etcd", n, name);
	(void)snprintf(out, 160, DESIRED_SSL "%s", name);
}

void desired_builder_members(const struct config *c, const char *prefix,
                             struct strvec *flags)
{
	AUTO(strvec_clear) struct strvec all = STRVEC_INIT;

	for (size_t i = 0; i < c->count; i++)
		if ((c->nodes[i].roles & CONFIG_ETCD) != 0)
			strvec_add(&all, "%s%s=https://%s:2380", prefix,
			           c->nodes[i].name, c->nodes[i].internal);
	strvec_set_list(flags, "initial-cluster", &all);
}

void desired_builder_cloud(const struct desired_builder *p,
                           struct strvec *flags)
{
	const char *name = config_text(p->c, "cloud_provider.name");

	strvec_set(flags, "cloud-provider", "%s",
	           strcmp(name, "external-aws") == 0 ? "external" : name);
	if (name[0] != '\0')
		strvec_set(flags, "cloud-config",
		           "/etc/kubernetes/cloud-config");
}

void desired_builder_flags(const struct desired_builder *p,
                           const char *component, struct strvec *flags)
{
	if (!engine_traits(p->k->engine)->uses_kubeadm_settings ||
	    !kubeadm_is_plain(p->c))
		k8s_release_flags(p->k, component, flags);
	else if (strcmp(component, "kube-apiserver") == 0)
		strvec_set(flags, "enable-admission-plugins",
		           "NodeRestriction");
}

static void add_list(const struct yaml_node *list, struct strvec *to)
{
	for (const struct yaml_node *n = list == NULL ? NULL : list->first;
	     n != NULL; n = n->next)
		if (n->kind == YAML_SCALAR)
			strvec_add(to, "%s", n->text);
}

/* Add the user's settings for `node`, or the shared ones if it is NULL.
 * `extra_args` adds or replaces a flag; `extra_args_array` repeats one. */
static void add_settings(const struct config *c, const struct config_node *node,
                         const char *service, struct desired_container *d,
                         struct strvec *flags, struct strvec *more)
{
	const struct yaml_node *n = service_settings_find(c, node, service,
	                                                  "extra_args");

	for (n = n == NULL ? NULL : n->first; n != NULL; n = n->next)
		if (n->kind == YAML_SCALAR)
			strvec_set(flags, n->key, "%s",
			           yaml_is_null(n) ? "" : n->text);
	n = service_settings_find(c, node, service, "extra_args_array");
	for (n = n == NULL ? NULL : n->first; n != NULL; n = n->next)
		for (const struct yaml_node *v = n->first; v != NULL;
		     v = v->next)
			if (v->kind == YAML_SCALAR)
				strvec_add(more, "%s=%s", n->key, v->text);
	add_list(service_settings_find(c, node, service, "extra_binds"),
	         &d->binds);
	add_list(service_settings_find(c, node, service, "extra_env"), &d->env);
}

/* Return the value that extra_args gives a flag on this node, or NULL. */
static const char *extra_arg(const struct desired_builder *p,
                             const char *service, const char *flag)
{
	const struct config_node *node = p->shared ? NULL : p->node;
	const char *shared = config_text_in(service_settings_find(
		p->c, NULL, service, "extra_args"), flag, NULL);

	return config_text_in(service_settings_find(
		p->c, node, service, "extra_args"), flag, shared);
}

/* Drop the defaults that a component rejects together with a user's flag. */
static void drop_conflicts(const struct desired_builder *p, const char *service,
                           struct strvec *flags)
{
	const char *file = extra_arg(p, service, "authorization-config");
	const char *tls = extra_arg(p, service, "tls-min-version");

	if (strcmp(service, "kube-api") == 0 && file != NULL && file[0] != '\0')
		strvec_drop(flags, "authorization-mode");
	if (strcmp(service, "etcd") == 0 && tls != NULL &&
	    strcmp(tls, "TLS1.3") == 0)
		strvec_drop(flags, "cipher-suites");
}

void desired_builder_finish(const struct desired_builder *p,
                            struct desired_container *d, const char *service,
                            struct strvec *flags, struct strvec *to)
{
	struct strvec more = STRVEC_INIT;

	if (engine_traits(p->k->engine)->has_static_pods) {
		desired_kubeadm_begin(p, d, flags);
		to = &d->args;
	}
	drop_conflicts(p, service, flags);
	add_settings(p->c, NULL, service, d, flags, &more);
	if (!p->shared)
		add_settings(p->c, p->node, service, d, flags, &more);
	for (size_t i = 0; i < flags->count; i++)
		strvec_add(to, "--%s", flags->list[i]);
	for (size_t i = 0; i < more.count; i++)
		strvec_add(to, "--%s", more.list[i]);
	d->args.failed |= flags->failed || more.failed;
	strvec_clear(&more);
	strvec_clear(flags);
	if (engine_traits(p->k->engine)->has_static_pods)
		desired_kubeadm_end(d);
}

struct desired_container *desired_builder_kube(const struct desired_builder *p,
                                               const char *name)
{
	struct desired_container *d =
		desired_builder_add(p, name, K8S_RELEASE_KUBERNETES);

	/* The entrypoint script comes from the volume of service-sidekick. */
	d->volumes_from = "service-sidekick";
	strvec_add(&d->entrypoint, "/opt/rke-tools/entrypoint.sh");
	strvec_add(&d->entrypoint, "%s", name);
	desired_builder_bind_prefixed(p, d, "/etc/kubernetes",
	                              "/etc/kubernetes:z");
	return d;
}
