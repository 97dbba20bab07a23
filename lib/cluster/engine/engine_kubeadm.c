/* engine_kubeadm.c - run components as kubeadm does: in static pods, with the
 * kubelet as a systemd service. */
#include "cluster/engine/engine.h"

#include "cluster/engine/component.h"
#include "cluster/engine/kubeadm_host.h"
#include "cluster/engine/runtime_switch.h"
#include "util/formats/json_lookup.h"

/* Get the agent's description of a component; *out is NULL if there is none.
 * Unless `fresh` is set, its state may be outdated. */
static int describe(struct fleet_host *h, const char *name, bool fresh,
                    const struct json **out, struct err *e)
{
	const struct json *look = NULL;
	int rc = 0;

	if (desired_is_component(name))
		rc = fresh ? kubeadm_host_look(h, &look, e)
		           : kubeadm_host_look_cached(h, &look, e);
	*out = json_lookup_item(json_member(look, "components"), "name", name);
	return rc;
}

static int find(struct fleet_host *h, const char *name,
                enum engine_presence *out, struct err *e)
{
	const struct json *j;
	int rc = describe(h, name, true, &j, e);

	*out = j == NULL ? ENGINE_ABSENT : ENGINE_STOPPED;
	if (json_is_text(j, "state", "running"))
		*out = ENGINE_ACTIVE;
	return rc;
}

static int has(struct fleet_host *h, const char *name, bool *out, struct err *e)
{
	const struct json *j;
	int rc = describe(h, name, false, &j, e);

	*out = j != NULL;
	return rc;
}

static int read_component(struct fleet_host *h, const char *name,
                          struct observed *out, struct err *e)
{
	const struct json *j;

	if (describe(h, name, true, &j, e) < 0)
		return -1;
	if (j == NULL)
		return err_set(e, ERR_MISSING, "%s: kubeadm does not run %s",
		               h->node->address, name);
	return observed_add(out, j, ENGINE_KUBEADM, e);
}

static int crash_log(struct fleet_host *h, const char *name, struct buf *out,
                     struct err *e)
{
	return kubeadm_host_call(h, "why", name, NULL, out, e);
}

static int start(struct fleet_host *h, const char *name, struct err *e)
{
	return kubeadm_host_call(h, "start", name, NULL, NULL, e);
}

static int stop(struct fleet_host *h, const char *name, unsigned grace_s,
                struct err *e)
{
	char seconds[16];

	(void)snprintf(seconds, sizeof(seconds), "%u", grace_s);
	return kubeadm_host_call(h, "stop", name, seconds, NULL, e);
}

static int pause_component(struct fleet_host *h, const char *name,
                           unsigned grace_s, struct err *e)
{
	if (strcmp(name, "kubelet") != 0)
		return stop(h, name, grace_s, e);
	return kubeadm_host_call(h, "pause", NULL, NULL, NULL, e);
}

static int remove_component(struct fleet_host *h, const char *name,
                            struct err *e)
{
	return kubeadm_host_call(h, "remove", name, NULL, NULL, e);
}

static int stage(const struct engine_change *c, struct err *e)
{
	return kubeadm_host_stage(c->cluster, c->h, c->want, e);
}

static int keep(struct fleet_host *h, const char *name, struct err *e)
{
	return kubeadm_host_call(h, "keep", name, NULL, NULL, e);
}

static int undo(struct fleet_host *h, const char *name, struct err *e)
{
	return kubeadm_host_call(h, "undo", name, NULL, NULL, e);
}

/* If the component replaces an RKE container, that container is stopped but
 * kept, so that the change can be reverted. */
static int apply(const struct engine_change *c, struct err *e)
{
	const char *name = c->want->name;
	const char *verb = c->verdict == DRIFT_STOPPED ? "start" : "place";
	struct err why = ERR_INIT;
	int rc = 0;

	if (c->verdict == DRIFT_DIFFERENT && keep(c->h, name, e) < 0)
		return -1;
	if (c->verdict != DRIFT_DIFFERENT ||
	    runtime_switch_stop_old(c, e) == 0) {
		if ((c->verdict == DRIFT_SAME ||
		     kubeadm_host_call(c->h, verb, name, NULL, NULL, e) == 0) &&
		    c->wait_healthy(c, e) == 0)
			return 0;
		if (c->verdict != DRIFT_DIFFERENT)
			return -1;
		rc = stop(c->h, name, 0, &why);
		runtime_switch_undo(c);
		if (rc == 0)
			rc = undo(c->h, name, &why);
	}
	if (rc == 0)
		rc = component_start(c->h, name, &why);
	return component_finish_revert(c, rc, &why, e);
}

const struct engine engine_kubeadm = {
	.takeover = "handing over",
	.poll_ms = 4000,                /* each check is an agent call */
	.find = find, .has = has, .stage = stage,
	.apply = apply, .keep = keep, .undo = undo, .read = read_component,
	.crash_log = crash_log, .start = start, .stop = stop,
	.pause = pause_component, .remove = remove_component,
};
