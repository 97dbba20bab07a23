/* engine_rke.c - run components as containers, as RKE does. */
#include "cluster/engine/engine.h"

#include "cluster/engine/component.h"
#include "cluster/engine/runtime_switch.h"

/* A crashing kubelet prints its error followed by some 6,000 lines of stack
 * traces. */
enum { CRASHES = 3, LAST_LINES = 10000, NAME_SIZE = 120 };

static int read_container(struct fleet_host *h, const char *name,
                          struct observed *out, struct err *e)
{
	return h->services->read(h, name, out, e);
}

static int find(struct fleet_host *h, const char *name,
                enum engine_presence *out, struct err *e)
{
	AUTO(observed_clear) struct observed r = OBSERVED_INIT;
	struct err why = ERR_INIT;

	*out = ENGINE_ABSENT;
	if (h->services->read(h, name, &r, &why) < 0)
		return why.kind == ERR_MISSING ? 0 : err_copy(e, &why);
	*out = strcmp(r.list[0].state, "running") == 0 ||
	       strcmp(r.list[0].restart, "always") == 0 ? ENGINE_ACTIVE
	                                                : ENGINE_STOPPED;
	return 0;
}

static int has(struct fleet_host *h, const char *name, bool *out, struct err *e)
{
	return h->services->has(h, name, out, e);
}

static int crash_log(struct fleet_host *h, const char *name, struct buf *out,
                     struct err *e)
{
	struct err ignored = ERR_INIT;
	struct service_state state;

	if (h->services->state(h, name, &state, e) < 0)
		return -1;
	if (state.running && state.restarts < CRASHES)
		return 0;
	buf_puts(out, "\n");
	(void)!h->services->logs(h, name, true, LAST_LINES, out, &ignored);
	return 0;
}

static int start(struct fleet_host *h, const char *name, struct err *e)
{
	if (h->services->enable(h, name, true, e) < 0)
		return -1;
	return h->services->start(h, name, e);
}

static int pause_container(struct fleet_host *h, const char *name,
                           unsigned grace_s, struct err *e)
{
	return h->services->stop(h, name, grace_s, e);
}

static int stop(struct fleet_host *h, const char *name, unsigned grace_s,
                struct err *e)
{
	if (h->services->enable(h, name, false, e) < 0)
		return -1;
	return h->services->stop(h, name, grace_s, e);
}

static int remove_container(struct fleet_host *h, const char *name,
                            struct err *e)
{
	return h->services->remove(h, name, e);
}

/* A replaced container is kept under this name, as in RKE. */
static void old_name_of(const char *name, char out[NAME_SIZE])
{
	(void)snprintf(out, NAME_SIZE, "old-%.100s", name);
}

static int undo(struct fleet_host *h, const char *name, struct err *e)
{
	char old[NAME_SIZE];

	old_name_of(name, old);
	if (h->services->remove(h, name, e) < 0)
		return -1;
	return h->services->rename(h, old, name, e);
}

/* Create the container if necessary, start it, and wait until it is healthy. */
static int bring_up(const struct engine_change *c, struct err *e)
{
	struct fleet_host *h = c->h;

	if ((c->verdict == DRIFT_DIFFERENT || c->verdict == DRIFT_MISSING) &&
	    h->services->create(h, c->want, c->digest, e) < 0)
		return -1;
	if (!c->want->runs)
		return 0;
	if (c->verdict != DRIFT_SAME &&
	    h->services->start(h, c->want->name, e) < 0)
		return -1;
	return c->wait_healthy(c, e);
}

/* Replace a kubeadm component with a container. The container from before the
 * migration is not reused, because its keys and flags are outdated. */
static int take_back(struct engine_change c, struct err *e)
{
	const char *name = c.want->name;
	struct err why = ERR_INIT;
	int rc;

	c.verdict = DRIFT_DIFFERENT;
	if (c.from->keep != NULL && c.from->keep(c.h, name, e) < 0)
		return -1;
	if (runtime_switch_stop_old(&c, e) < 0 ||
	    remove_container(c.h, name, e) < 0) {
		rc = c.from->start(c.h, name, &why);
		return component_finish_revert(&c, rc, &why, e);
	}
	if (c.from->remove(c.h, name, e) == 0 && bring_up(&c, e) == 0)
		return 0;
	rc = remove_container(c.h, name, &why);
	runtime_switch_undo(&c);
	if (rc == 0)
		rc = c.from->undo(c.h, name, &why);
	return component_finish_revert(&c, rc, &why, e);
}

/* The containers hold no data, and the old one is kept until its replacement is
 * healthy. */
static int apply(const struct engine_change *c, struct err *e)
{
	struct fleet_host *h = c->h;
	const char *name = c->want->name;
	struct err why = ERR_INIT;
	char old[NAME_SIZE];
	bool has_old = true;
	int rc;

	if (c->from != &engine_rke)
		return take_back(*c, e);
	old_name_of(name, old);
	/* Even if nothing is replaced now, an interrupted run may have left an
	 * old container. */
	if (c->verdict != DRIFT_DIFFERENT) {
		if (h->services->has(h, old, &has_old, e) < 0)
			return -1;
	} else if (remove_container(h, old, e) < 0 ||
	           stop(h, name, c->grace_s, e) < 0 ||
	           h->services->rename(h, name, old, e) < 0) {
		return -1;
	}
	if (bring_up(c, e) == 0)
		return has_old ? remove_container(h, old, e) : 0;
	if (!has_old)
		return -1;
	rc = undo(h, name, &why);
	if (rc == 0 && c->want->runs)
		rc = component_start(h, name, &why);
	return component_finish_revert(c, rc, &why, e);
}

const struct engine engine_rke = {
	.poll_ms = 1000, .takeover = "taking back",
	.find = find, .has = has, .apply = apply,
	.undo = undo, .read = read_container, .crash_log = crash_log,
	.start = start, .stop = stop, .pause = pause_container,
	.remove = remove_container,
};
