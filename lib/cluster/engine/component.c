/* component.c - control a component through the engine that runs it. */
#include "cluster/engine/component.h"

/* The state of kubeadm's variant is read last, because that may take an agent
 * call, and only matters during a migration. */
int component_engine(struct fleet_host *h, const char *name,
                     const struct engine **out, struct err *e)
{
	enum engine_presence kubeadm = ENGINE_ABSENT, rke = ENGINE_ABSENT;
	bool exists = false;

	/* Such a host has no RKE containers and no Lifeboat services. */
	if (h->config->unmanaged) {
		*out = &engine_kubeadm;
		return 0;
	}
	if (engine_kubeadm.has(h, name, &exists, e) < 0 ||
	    (exists && h->services == &service_manager_docker &&
	     engine_rke.find(h, name, &rke, e) < 0) ||
	    (rke == ENGINE_ACTIVE &&
	     engine_kubeadm.find(h, name, &kubeadm, e) < 0))
		return -1;
	*out = !exists || (rke == ENGINE_ACTIVE && kubeadm != ENGINE_ACTIVE)
	       ? &engine_rke : &engine_kubeadm;
	return 0;
}

int component_is_kubeadms(struct fleet_host *h, const char *name, bool *out,
                          struct err *e)
{
	const struct engine *engine = NULL;
	int rc = component_engine(h, name, &engine, e);

	*out = engine == &engine_kubeadm;
	return rc;
}

int component_has(struct fleet_host *h, const char *name, bool *out,
                  struct err *e)
{
	const struct engine *engine;

	*out = false;
	if (component_engine(h, name, &engine, e) < 0)
		return -1;
	return engine->has(h, name, out, e);
}

int component_read(struct fleet_host *h, const char *name, struct observed *out,
                   struct err *e)
{
	const struct engine *engine;

	if (component_engine(h, name, &engine, e) < 0)
		return -1;
	return engine->read(h, name, out, e);
}

int component_runs(struct fleet_host *h, const char *name, bool *out,
                   struct err *e)
{
	AUTO(observed_clear) struct observed r = OBSERVED_INIT;
	int rc = component_read(h, name, &r, e);

	*out = rc == 0 && strcmp(r.list[0].state, "running") == 0;
	return rc == 0 || e->kind == ERR_MISSING ? 0 : -1;
}

int component_stop(struct fleet_host *h, const char *name, unsigned grace_s,
                   struct err *e)
{
	const struct engine *engine;

	if (component_engine(h, name, &engine, e) < 0)
		return -1;
	return engine->stop(h, name, grace_s, e);
}

int component_pause(struct fleet_host *h, const char *name, unsigned grace_s,
                    struct err *e)
{
	const struct engine *engine;

	if (component_engine(h, name, &engine, e) < 0)
		return -1;
	return engine->pause(h, name, grace_s, e);
}

int component_start(struct fleet_host *h, const char *name, struct err *e)
{
	const struct engine *engine;

	if (component_engine(h, name, &engine, e) < 0)
		return -1;
	return engine->start(h, name, e);
}

/* Remove RKE's container first, because it would become the active variant once
 * kubeadm's component is gone. */
int component_remove(struct fleet_host *h, const char *name, struct err *e)
{
	enum engine_presence kubeadm = ENGINE_ABSENT;

	if (engine_kubeadm.find(h, name, &kubeadm, e) < 0 ||
	    engine_rke.remove(h, name, e) < 0)
		return -1;
	return kubeadm == ENGINE_ABSENT ? 0 : engine_kubeadm.remove(h, name, e);
}

int component_remove_containers(struct fleet_host *h, bool pods, struct err *e)
{
	AUTO(service_names_clear) struct service_names names = {};
	const struct strvec *chosen = pods ? &names.pods : &names.managed;
	int rc = h->services->list(h, &names, e);

	for (size_t i = 0; rc == 0 && i < chosen->count; i++)
		rc = h->services->remove(h, chosen->list[i], e);
	return rc;
}

int component_finish_revert(const struct engine_change *c, int rc,
                            const struct err *why, struct err *e)
{
	if (rc < 0)
		return err_wrap(e, "the new %s failed, and the old one could "
		                "not be restarted (%.100s)", c->want->name,
		                why->text);
	c->wait_reverted(c);
	return err_wrap(e, "the new %s failed, so the old one was restarted",
	                c->want->name);
}
