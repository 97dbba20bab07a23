/* migrate.c - migrate a cluster from RKE's containers to kubeadm, or roll it
 * back. */
#include "cluster/migrate/migrate.h"

#include "cluster/backups/snapshots_take.h"
#include "cluster/config/kubeadm.h"
#include "cluster/engine/component.h"
#include "cluster/engine/kubeadm_host.h"
#include "cluster/hosts/agent.h"
#include "cluster/plan/node_files_kubeadm.h"
#include "cluster/rollout/kubeadm_objects.h"
#include "cluster/rollout/rolling_update.h"

static int count_containers(struct fleet_host *h, void *arg, struct err *e)
{
	for (const char *const *name = desired_components; *name != NULL;
	     name++) {
		bool exists = false, by_kubeadm = false;

		if (component_has(h, *name, &exists, e) < 0 ||
		    component_is_kubeadms(h, *name, &by_kubeadm, e) < 0)
			return -1;
		(void)__atomic_add_fetch((size_t *)arg, exists && !by_kubeadm,
		                         __ATOMIC_RELAXED);
	}
	return 0;
}

int migrate_is_unfinished(struct session *session, bool *out, struct err *e)
{
	size_t count = 0;
	int rc = fleet_all(&session->fleet, ~0U, count_containers, &count, e);

	*out = count > 0;
	return rc;
}

bool migrate_can_roll_back(const struct state *s, const struct version *to)
{
	struct version was;

	return version_parse(s->rke, &was) && was.minor == to->minor;
}

static int refuse_rollback(const struct session *session, struct err *e)
{
	if (session->state.rke[0] == '\0')
		(void)err_set(e, ERR_REFUSED, "this cluster is managed by "
		              "kubeadm and cannot be rolled back to RKE's "
		              "containers; nothing was changed");
	else
		(void)err_set(e, ERR_REFUSED,
		              "a rollback to RKE's containers requires "
		              "Kubernetes %s, not %s; nothing was changed",
		              session->state.rke,
		              session->k.version.text);
	return err_hint(e, "set 'engine: kubeadm' in '%s'", session->file);
}

int migrate_find(struct migrate *h, struct session *session, struct err *e)
{
	bool unfinished = false;

	h->session = session;
	if (session->k.engine == ENGINE_RKE) {
		h->way = session->state.engine == ENGINE_KUBEADM
		         ? MIGRATE_ROLLBACK : MIGRATE_NONE;
		if (session->state.engine == ENGINE_KUBEADM &&
		    !migrate_can_roll_back(&session->state,
		                           &session->k.version))
			return refuse_rollback(session, e);
		return 0;
	}
	if (migrate_is_unfinished(session, &unfinished, e) < 0)
		return -1;
	h->way = unfinished ? MIGRATE_TO_KUBEADM : MIGRATE_NONE;
	return 0;
}

bool migrate_is_new(const struct migrate *h)
{
	return h->way == MIGRATE_TO_KUBEADM &&
	       h->session->state.engine == ENGINE_RKE;
}

/* A failed snapshot does not block a rollback, because an unhealthy etcd may be
 * the reason for the rollback. */
int migrate_begin(struct migrate *h, struct err *e)
{
	struct session *session = h->session;
	enum engine_id wanted = session->k.engine;
	int rc;

	if (h->way != MIGRATE_ROLLBACK && !migrate_is_new(h))
		return 0;
	reporter_step(&session->events, "snapshot");
	k8s_release_set_engine(&session->k, &session->c, session->state.engine);
	snapshots_take(session, NULL, true, NULL);
	k8s_release_set_engine(&session->k, &session->c, wanted);
	rc = fleet_failure(&session->fleet, CONFIG_ETCD, e);
	fleet_clear_errors(&session->fleet);
	if (h->way == MIGRATE_ROLLBACK) {
		if (rc < 0)
			reporter_warn(&session->events, "snapshot", "%s",
			              ERR_TEXT(e));
		return 0;
	}
	if (rc < 0)
		return err_wrap(e, "cannot take a snapshot before the "
		                "migration, so nothing was changed");
	STR_COPY(session->state.rke, session->k.version.text);
	return 0;
}

static int stage_all(struct fleet_host *h, void *arg, struct err *e)
{
	return kubeadm_host_stage(session_for_engine(arg), h, NULL, e);
}

int migrate_kubelets(struct migrate *h, struct rollout *r, struct err *e)
{
	static const char *const names[] = { "kubelet", NULL };
	struct session *session = h->session;
	struct deploy p = { .session = session, .names = names };
	int rc;

	if (h->way == MIGRATE_NONE)
		return 0;
	if (postcheck_open(&h->postcheck, session, h->way == MIGRATE_ROLLBACK,
	                   &r->check, e) < 0)
		return -1;
	p.check = r->check;
	if (h->way == MIGRATE_ROLLBACK)
		return 0;
	reporter_step(&session->events, "kubelets");
	/* Stop nothing until kubeadm has accepted the configuration on every
	 * host. */
	if (fleet_all(&session->fleet, ~0U, stage_all, session, e) < 0 ||
	    postcheck_baseline(&h->postcheck, e) < 0)
		return -1;
	rc = rolling_update_run(session, &p, e);
	r->changed += p.changed;
	/* Create the kube-proxy pods now: later there is a period without a
	 * leading controller manager, in which no pods are created. */
	return rc < 0 || h->postcheck.token.len == 0 ? rc
	       : kubeadm_objects_rollout(r, true, e);
}

/* RKE's containers run again, and the state has the keys in these files. */
static int clean(struct fleet_host *h, void *, struct err *e)
{
	AUTO(strvec_clear) struct strvec paths = STRVEC_INIT;

	strvec_add(&paths, KUBEADM_OWN);
	node_files_kubeadm_list(&paths);
	return agent_clean(h, &paths, e);
}

int migrate_end(struct migrate *h, struct rollout *r, struct err *e)
{
	struct session *session = h->session;

	/* Finish a rollback only if all hosts are reachable, because an
	 * unreachable one still has its kubeadm files. */
	if (h->way != MIGRATE_ROLLBACK ||
	    fleet_count(&session->fleet, ~0U) < session->fleet.count)
		return 0;
	if (fleet_all(&session->fleet, ~0U, clean, NULL, e) < 0)
		return -1;
	session->state.engine = ENGINE_RKE;
	session->state.rke[0] = '\0';
	r->changed++;
	return session_save(session, e) < 0 ? -1 : rollout_steps_files(r, e);
}

void migrate_clear(struct migrate *h)
{
	postcheck_clear(&h->postcheck);
}
