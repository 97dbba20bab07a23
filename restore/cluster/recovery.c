/* recovery.c - find how far a restore has progressed, and decide what to do
 * next. */
#include "restore/cluster/recovery.h"

#include "cluster/certs/pki.h"
#include "cluster/engine/component.h"
#include "cluster/session/cluster_lock.h"
#include "util/base/array.h"
#include "util/files/dir_swap.h"

/* ---- interrupted restores ---- */

static enum recovery_phase read_phase(const char *word)
{
	enum dir_swap_phase phase = DIR_SWAP_BEGUN;

	while (phase < DIR_SWAP_PHASES &&
	       strcmp(word, dir_swap_phase_word(phase)) != 0)
		phase++;
	if (phase == DIR_SWAP_BEGUN)
		return RECOVERY_STAGED;
	if (phase == DIR_SWAP_ENDED || phase == DIR_SWAP_ASIDE)
		return RECOVERY_ENDED;
	return RECOVERY_MOVED;
}

static struct recovery_trace *find_trace(const struct recovery_host *own,
                                         const char *id)
{
	for (size_t i = 0; i < own->trace_count; i++)
		if (strcmp(own->traces[i].id, id) == 0)
			return &own->traces[i];
	return NULL;
}

int recovery_note(struct recovery_host *own, const char *id, const char *phase,
                  struct err *e)
{
	struct recovery_trace *t = find_trace(own, id);
	enum recovery_phase is = read_phase(phase);
	const bool committed = is == RECOVERY_ENDED;
	const bool in_place = committed ||
		strcmp(phase, dir_swap_phase_word(DIR_SWAP_DONE)) == 0;

	if (strcmp(phase, dir_swap_phase_word(DIR_SWAP_ASIDE)) == 0)
		own->half_replaced = true;
	if (t != NULL) {
		if (t->phase != is)
			t->phase = RECOVERY_MOVED;
		t->in_place &= in_place;
		t->committed |= committed;
		return 0;
	}
	if (ARRAY_RESERVE(own->traces, own->trace_count, own->trace_capacity,
	                  e) < 0)
		return -1;
	t = &own->traces[own->trace_count++];
	t->phase = is;
	t->in_place = in_place;
	t->committed = committed;
	STR_COPY(t->id, id);
	return 0;
}

static int find_traces(struct recovery *r, struct fleet_host *h, struct err *e)
{
	AUTO(buf_close) struct buf output = BUF_INIT(BUF_MAX_TEXT);
	AUTO_JSON struct json *j = NULL;

	if (recovery_swap(r, h, "list", "-", &output, e) < 0 ||
	    json_parse_buf(&j, &output, e) < 0)
		return -1;
	for (size_t i = 0; i < json_count(j); i++) {
		const char *id = NULL, *phase = NULL;

		if (json_get_str(json_item(j, i), "id", &id, e) < 0 ||
		    json_get_str(json_item(j, i), "phase", &phase, e) < 0 ||
		    recovery_note(&r->of[h->number], id, phase, e) < 0)
			return -1;
	}
	return 0;
}

void recovery_find_begun(struct recovery *r)
{
	for (size_t i = 0; i < r->session.c.count; i++)
		for (size_t k = 0; k < r->of[i].trace_count; k++) {
			const struct recovery_trace *t = &r->of[i].traces[k];

			if (t->phase != RECOVERY_ENDED)
				STR_COPY(r->id, t->id);
		}
	for (size_t i = 0; r->id[0] != '\0' && i < r->session.c.count; i++) {
		const struct recovery_trace *t = find_trace(&r->of[i], r->id);

		r->of[i].phase = t == NULL ? RECOVERY_NONE : t->phase;
		r->of[i].in_place = t != NULL && t->in_place;
		r->committed |= t != NULL && t->committed;
	}
}

/* ---- choosing the task ---- */

size_t recovery_count(const struct recovery *r, enum recovery_phase phase)
{
	size_t n = 0;

	for (size_t i = 0; i < r->session.c.count; i++)
		n += (r->session.c.nodes[i].roles & CONFIG_ETCD) != 0 &&
		     r->of[i].phase == phase;
	return n;
}

/* Do the hosts that still have the old data form a quorum? Hosts that were
 * added to cluster.yml later have no data. */
static bool serves_old_data(const struct recovery *r)
{
	size_t all = 0, old = 0;

	for (size_t i = 0; i < r->session.c.count; i++) {
		if ((r->session.c.nodes[i].roles & CONFIG_ETCD) == 0)
			continue;
		all++;
		old += r->of[i].phase == RECOVERY_NONE &&
		       r->of[i].etcd.has_container;
	}
	return old > all / 2;
}

/* Have all hosts that take part in the restore completed the swap? */
static bool is_in_place(const struct recovery *r)
{
	for (size_t i = 0; i < r->session.c.count; i++)
		if (r->of[i].phase != RECOVERY_NONE && !r->of[i].in_place)
			return false;
	return true;
}

enum recovery_task recovery_decide(const struct recovery *r, bool undo)
{
	bool moved = recovery_count(r, RECOVERY_MOVED) > 0;
	bool everywhere = recovery_count(r, RECOVERY_NONE) == 0;

	/* A restore stops nothing until the new data is staged on all hosts. If
	 * it got that far, the control plane may be down, and needs a full
	 * rollback. */
	if (undo)
		return everywhere || (moved && !serves_old_data(r))
		       ? RECOVERY_UNDO : RECOVERY_UNDO_REST;
	if (everywhere && (moved || r->committed))
		return is_in_place(r) ? RECOVERY_RESUME_REST : RECOVERY_RESUME;
	if (!moved)
		return RECOVERY_NEW;
	if (r->committed || (is_in_place(r) && !serves_old_data(r)))
		return RECOVERY_KEEP_FIRST;
	return RECOVERY_UNDO_FIRST;
}

bool recovery_rebuilds_unmanaged(const struct recovery *r)
{
	return r->command == RECOVERY_REBUILD && r->session.c.unmanaged;
}

bool recovery_has_target(const struct recovery *r)
{
	return r->ref.kind != BACKUP_NEWEST || pitr_is_asked(&r->target) ||
	       r->target.timeline != NULL;
}

bool recovery_undoes(const struct recovery *r)
{
	return r->task == RECOVERY_UNDO || r->task == RECOVERY_UNDO_REST;
}

/* ---- the hosts ---- */

int recovery_swap(const struct recovery *r, struct fleet_host *h,
                  const char *what, const char *id, struct buf *output,
                  struct err *e)
{
	return member_swap(h, &r->of[h->number].etcd, what, id, output, e);
}

static int inspect_host(struct fleet_host *h, void *arg, struct err *e)
{
	struct recovery *r = arg;

	if (agent_bundle_send(h, &r->session.own, e) < 0 ||
	    member_find(&r->session, h, &r->of[h->number].etcd, e) < 0)
		return -1;
	return find_traces(r, h, e);
}

/* Return the last component that `lifeboat cluster up` starts on the host. */
static const char *last_component(const struct recovery *r,
                                  const struct fleet_host *h)
{
	if (engine_traits(r->session.k.engine)->runs_kube_proxy)
		return "kube-proxy";
	if ((h->node->roles & CONFIG_CONTROL) != 0)
		return "kube-scheduler";
	return "kubelet";
}

static int find_new_host(struct fleet_host *h, void *arg, struct err *e)
{
	struct recovery *r = arg;
	bool exists = false;
	int rc = component_has(h, last_component(r, h), &exists, e);

	if ((h->node->roles & CONFIG_ETCD) != 0)
		exists = exists && r->of[h->number].etcd.has_container;
	(void)__atomic_add_fetch(&r->new_hosts, !exists, __ATOMIC_RELAXED);
	return rc;
}

/* All etcd and control plane nodes must be reachable. An unreachable member
 * would keep the old data, and an API server that cannot be stopped would keep
 * serving it. */
static int check_all_up(const struct session *session, struct err *e)
{
	const unsigned control_plane = CONFIG_ETCD | CONFIG_CONTROL;

	for (size_t i = 0; i < session->fleet.count; i++) {
		const struct fleet_host *h = &session->fleet.hosts[i];

		if (h->up)
			continue;
		if ((h->node->roles & control_plane) != 0) {
			*e = h->err;
			/* Another host's error may have to be fixed first. */
			(void)!fleet_failure(&session->fleet, control_plane, e);
			return fleet_hint_lost(&session->fleet, control_plane,
			                       CLUSTER_LOCK_LOST_HOST_HINT, e);
		}
		reporter_warn(&session->events, h->node->address, "%.200s; its "
		              "kubelet will not be restarted",
		              ERR_TEXT(&h->err));
	}
	return 0;
}

/* Components cannot restart with an expired certificate. */
static int check_certs(struct session *session, struct err *e)
{
	AUTO(pki_changes_clear) struct pki_changes stale = PKI_CHANGES_INIT;
	int64_t now = clock_wall_ns() / CLOCK_NS;

	if (pki_update(&session->state, &session->c, CERT_RSA_2048, now, false,
	               &stale, e) < 0)
		return -1;
	for (size_t i = 0; i < stale.count; i++) {
		const char *name = stale.list[i].name;
		const struct cert_pair *p = state_get(&session->state, name);
		struct cert_info is;

		if (p == NULL)
			continue;
		if (cert_read(p->cert.data, p->cert.len, &is, e) < 0)
			return err_wrap(e, "certificate '%s'", name);
		if (is.until > now)
			continue;
		(void)err_set(e, ERR_REFUSED, "the certificate '%s' has "
		              "expired", name);
		return err_hint(e, "run 'lifeboat cluster up' to renew it");
	}
	return 0;
}

static void clear_hosts(struct recovery *r)
{
	for (size_t i = 0; r->of != NULL && i < r->session.fleet.count; i++)
		free(r->of[i].traces);
	free(r->of);
}

int recovery_inspect(struct recovery *r, struct err *e)
{
	const bool managed = !r->session.c.unmanaged;
	struct fleet *f = &r->session.fleet;

	clear_hosts(r);
	r->of = calloc(f->count + 1, sizeof(*r->of));
	if (r->of == NULL)
		return err_nomem(e);
	if (check_all_up(&r->session, e) < 0 ||
	    (managed && check_certs(&r->session, e) < 0))
		return -1;
	if (fleet_all(f, CONFIG_ETCD, inspect_host, r, e) < 0 ||
	    (managed && fleet_all(f, ~0U, find_new_host, r, e) < 0))
		return -1;
	recovery_find_begun(r);
	return 0;
}

void recovery_clear(struct recovery *r)
{
	locator_close(&r->locator);
	clear_hosts(r);
	nodes_clear(&r->before);
	recovery_source_close(r);
	unmanaged_close(&r->unmanaged);
	session_close(&r->session);
}
