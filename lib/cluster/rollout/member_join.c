/* member_join.c - join a host's etcd to the cluster that runs on the other
 * hosts. */
#include "cluster/rollout/member_join.h"

#include "cluster/engine/component.h"
#include "cluster/engine/kubeadm_host.h"
#include "cluster/members/divergence.h"
#include "cluster/members/member.h"
#include "cluster/members/quorum.h"
#include "cluster/rollout/added_flags.h"
#include "cluster/rollout/component_health.h"
#include "cluster/rollout/deploy.h"
#include "cluster/unmanaged/url_list.h"
#include "db/etcd/etcd_membership.h"
#include "util/base/clock.h"
#include "util/base/wait.h"
#include "util/files/dir_swap.h"

struct join {
	struct session *session;
	const struct unmanaged *unmanaged;      /* or NULL */
	bool is_prepared;               /* see member_join_prepared() */
	struct fleet_host *h;
	struct etcd_client *c;          /* connected to another member */
	struct etcd_cluster all;
	struct member own;
	struct desired planned;
	uint64_t id;                    /* of the new member */
	struct wait sync;               /* until it must have caught up */
	bool is_down;                   /* it is not known to run */
};

static void report(const struct join *j, const char *where, const char *what)
{
	reporter_change(&j->session->events, where, "etcd", what);
}

/* ---- quorum checks ---- */

static int find_other(struct join *j, struct err *e)
{
	struct err why = ERR_INIT;

	j->c = quorum_list(j->session, j->h, &j->all, &why);
	if (j->c != NULL)
		return 0;
	(void)err_from(e, ERR_REFUSED, &why, "cannot confirm that the other "
	               "etcd members have quorum");
	return err_hint(e, "repeat the command; if etcd is down, run 'lifeboat "
	                "doctor' on an etcd host");
}

/* Check whether `m` is this host's previous member. */
static bool is_own(const struct join *j, const struct etcd_cluster_member *m)
{
	return strcmp(m->name, j->own.is.name) == 0 ||
	       quorum_is_at(m, j->h->node);
}

/* Check that the others keep quorum without this member; the current quorum may
 * depend on it. */
static int check_quorum(const struct join *j, size_t healthy, struct err *e)
{
	size_t voters = 0;
	bool leaves = false;

	for (size_t i = 0; i < j->all.count; i++) {
		voters += !j->all.members[i].learner;
		leaves |= is_own(j, &j->all.members[i]);
	}
	if (healthy > (leaves ? voters / 2 : 0))
		return 0;
	return err_set(e, ERR_REFUSED, "%s: apart from this member, only %zu "
	               "of the %zu etcd members are healthy; replacing it "
	               "would cause quorum loss", j->h->node->address, healthy,
	               voters);
}

/* Count the healthy members first, which waits for an election. The other
 * checks would mistake an election for quorum loss. */
static int check_others(struct join *j, struct err *e)
{
	size_t healthy = quorum_healthy(j->session, j->h);

	if (divergence_check_split(j->session, j->h, e) < 0 ||
	    find_other(j, e) < 0)
		return -1;
	return check_quorum(j, healthy, e);
}

/* ---- the member list ---- */

static int list_members(struct join *j, struct err *e)
{
	etcd_cluster_clear(&j->all);
	return etcd_cluster_list(j->c, 0, true, &j->all, e);
}

/* ---- removing old members ---- */

static int stop_own(const struct join *j, struct err *e)
{
	if (!j->own.has_container || j->is_prepared)
		return 0;
	report(j, j->h->node->address, "stopping");
	if (component_stop(j->h, "etcd", deploy_stop_s("etcd"), e) < 0)
		return -1;
	return j->unmanaged != NULL ? 0 : component_remove(j->h, "etcd", e);
}

static bool is_lost(const struct unmanaged *u,
                    const struct etcd_cluster_member *m)
{
	const char *url = m->peer_urls[0];
	struct url_list_item peer;

	return url != NULL && u->check.omitted.len > 0 &&
	       url_list_next(&url, &peer) &&
	       url_list_has(u->check.omitted.data, peer.host, peer.port);
}

/* Check whether the member's host is not an etcd node in cluster.yml, or is
 * named by --lost. */
static bool is_unlisted(const struct join *j,
                        const struct etcd_cluster_member *m)
{
	return j->unmanaged != NULL ? is_lost(j->unmanaged, m)
	       : !quorum_is_known(&j->session->c, m);
}

/* etcd allows only one learner at a time. */
static bool blocks_join(const struct join *j,
                        const struct etcd_cluster_member *m)
{
	return is_own(j, m) || (m->learner && is_unlisted(j, m));
}

/* Remove one member at a time, because each removal changes the quorum for the
 * next. If the leader was stopped, a new one is elected first. No data is lost:
 * the others have quorum, and the files of a removed member are kept. */
static int remove_all(struct join *j,
                      bool (*leaves)(const struct join *j,
                                   const struct etcd_cluster_member *m),
                      struct err *e)
{
	size_t i = 0;

	while (i < j->all.count) {
		const struct etcd_cluster_member *m = &j->all.members[i];

		if (!leaves(j, m)) {
			i++;
			continue;
		}
		report(j, m->name[0] != '\0' ? m->name : j->h->node->address,
		       "removing the old member");
		if (etcd_membership_remove(j->c, m->id, e) < 0 ||
		    list_members(j, e) < 0)
			return -1;
		i = 0;
	}
	return 0;
}

/* ---- adding the new member ---- */

/* etcd refuses a learner while a member is down, and only then are the members
 * that cluster.yml no longer lists removed. Otherwise they support the quorum
 * until the new member is promoted. */
static int unblock_add(void *arg, struct err *e)
{
	struct join *j = arg;

	if (etcd_client_fault(j->c) != ETCD_FAULT_UNHEALTHY)
		return 0;
	return remove_all(j, is_unlisted, e);
}

static int add(struct join *j, struct err *e)
{
	report(j, j->h->node->address, "joining");
	if (etcd_membership_add(j->c, j->own.is.peer_urls, unblock_add, j,
	                        &j->id, e) < 0)
		return -1;
	return list_members(j, e);
}

/* Start the new member as `up` does, with the options for its first start. Do
 * not wait for its health check, which a learner never passes. */
static int start(const struct join *j, struct desired_container *want,
                 struct err *e)
{
	struct deploy p = { .session = j->session };
	AUTO(strvec_clear) struct strvec members = STRVEC_INIT;
	struct desired_container learner;
	char digest[65];

	if (file_contents_digest(&j->session->contents, &j->session->c,
	                         &j->session->k, j->h->number, want, digest,
	                         e) < 0)
		return -1;
	etcd_membership_initial(&j->all, j->id, j->own.is.name, &members);
	strvec_set(&want->args, "--initial-cluster-state", "existing");
	strvec_set_list(&want->args, "--initial-cluster", &members);
	if (strvec_check(&want->args, e) < 0)
		return -1;
	learner = *want;
	learner.health[0] = '\0';
	return deploy_one(j->h, &p, &learner, digest, e);
}

/* Switch to another member, because the current one may be gone. */
static void find_another(struct join *j)
{
	struct etcd_cluster all = ETCD_CLUSTER_INIT;
	struct err ignored = ERR_INIT;
	struct etcd_client *c = quorum_list(j->session, j->h, &all, &ignored);

	if (c == NULL)
		return;
	etcd_client_free(j->c);
	etcd_cluster_clear(&j->all);
	j->c = c;
	j->all = all;
}

static int watch_learner(void *arg, struct err *e)
{
	struct join *j = arg;

	if (wait_left(&j->sync) == 0)
		return -1;
	if (etcd_client_fault(j->c) != ETCD_FAULT_LEARNER_BEHIND)
		find_another(j);
	j->is_down = component_health_check_state(j->h, "etcd", e) < 0;
	return j->is_down ? -1 : 0;
}

/* Promote the learner once it is in sync. The time limit is long, because a
 * large database is slow to copy; a shorter one applies while quorum is
 * missing. */
static int catch_up(struct join *j, const struct desired_container *want,
                    struct err *e)
{
	j->sync = wait_begin(WAIT_LEARNER);
	if (etcd_membership_promote(&j->c, j->id, watch_learner, j, e) == 0)
		return component_health_wait(j->h, &j->session->id, want, e);
	if (j->is_down)
		return -1;
	(void)err_wrap(e, "%s: cannot promote the etcd learner",
	               j->h->node->address);
	return err_hint(e, "run the same command again when the other members "
	                "are healthy");
}

/* Plan the new member while the old one still shows its added flags. */
static int plan(struct join *j, struct err *e)
{
	struct desired_container *want, merged;
	int rc;

	if (j->unmanaged != NULL)
		return kubeadm_host_call(j->h, "joinable", NULL, NULL, NULL, e);
	if (desired_node(&j->session->c, &j->session->k, j->h->number,
	                 &j->planned, e) < 0)
		return -1;
	want = desired_find(&j->planned, "etcd");
	if (want == NULL || want->kind != DESIRED_POD || !j->own.has_container)
		return 0;
	rc = added_flags_merge(j->session, j->h, want, &merged, e);
	added_flags_clear(want);
	*want = merged;
	return rc;
}

static int start_unmanaged(const struct join *j, struct err *e)
{
	AUTO(strvec_clear) struct strvec members = STRVEC_INIT;
	AUTO(strvec_clear) struct strvec flag = STRVEC_INIT;

	etcd_membership_initial(&j->all, j->id, j->own.is.name, &members);
	strvec_set_list(&flag, "members", &members);
	if (strvec_check(&members, e) < 0 || strvec_check(&flag, e) < 0)
		return -1;
	return kubeadm_host_call(j->h, "join", strvec_get(&flag, "members"),
	                         NULL, NULL, e);
}

static int restart(const struct join *j, const struct desired_container *c,
                   struct err *e)
{
	reporter_change(&j->session->events, j->h->node->address, c->name,
	                "restarting");
	if (component_stop(j->h, c->name, deploy_stop_s(c->name), e) < 0 ||
	    component_start(j->h, c->name, e) < 0)
		return -1;
	return component_health_wait(j->h, &j->session->id, c, e);
}

/* Once etcd has data, it can run with its own configuration again. */
static int run_unmanaged(struct join *j, struct err *e)
{
	const struct desired_container want = {
		.name = "etcd", .health = "https://etcd:2379/health",
	};

	if (j->is_prepared) {
		if (component_start(j->h, "etcd", e) < 0)
			return -1;
		return catch_up(j, &want, e);
	}
	if (start_unmanaged(j, e) < 0 || catch_up(j, &want, e) < 0)
		return -1;
	return restart(j, &want, e);
}

static int run_new(struct join *j, struct err *e)
{
	struct desired_container *want = desired_find(&j->planned, "etcd");

	if (j->unmanaged != NULL)
		return run_unmanaged(j, e);
	if (want == NULL)
		return 0;
	return start(j, want, e) < 0 ? -1 : catch_up(j, want, e);
}

static void report_alarm(const void *arg)
{
	const struct join *j = arg;

	report(j, j->h->node->address, "clearing the old member's alarm");
}

/* ---- the whole procedure ---- */

/* The data cannot be moved aside during a restore. That must be known before
 * the member is removed, or the restore could not be resumed either. */
static int check_no_restore(const struct join *j, struct err *e)
{
	AUTO(buf_close) struct buf output = BUF_INIT(BUF_MAX_TEXT);
	AUTO_JSON struct json *all = NULL;

	if (member_swap(j->h, &j->own, "list", "-", &output, e) < 0 ||
	    json_parse_buf(&all, &output, e) < 0)
		return -1;
	for (size_t i = 0; i < json_count(all); i++) {
		const struct json *one = json_item(all, i);
		const char *phase = json_text_at(one, "phase");

		if (strcmp(phase, dir_swap_phase_word(DIR_SWAP_ENDED)) == 0 ||
		    strcmp(phase, dir_swap_phase_word(DIR_SWAP_ASIDE)) == 0)
			continue;
		(void)err_set(e, ERR_BUSY, "%s: the restore '%.160s' is "
		              "unfinished", j->h->node->address,
		              json_text_at(one, "id"));
		return err_hint(e, "first resume it, or roll it back with "
		                "'lifeboat restore cluster --abort'");
	}
	return 0;
}

static int join(struct join *j, struct err *e)
{
	char now[CLOCK_TEXT], id[CLOCK_TEXT + 8];

	clock_format_compact(clock_wall_ns(), now);
	(void)snprintf(id, sizeof(id), "%s-member", now);
	if (agent_bundle_send(j->h, &j->session->own, e) < 0 ||
	    member_find(j->session, j->h, &j->own, e) < 0 ||
	    check_others(j, e) < 0 || check_no_restore(j, e) < 0 ||
	    plan(j, e) < 0 || stop_own(j, e) < 0 ||
	    remove_all(j, blocks_join, e) < 0 ||
	    member_swap(j->h, &j->own, "aside", id, NULL, e) < 0 ||
	    add(j, e) < 0 || run_new(j, e) < 0)
		return -1;
	return etcd_membership_disarm_stale(j->c, &j->all, report_alarm, j, e);
}

static int run(struct join j, struct err *e)
{
	int rc = join(&j, e);

	etcd_client_free(j.c);
	etcd_cluster_clear(&j.all);
	desired_clear(&j.planned);
	return rc;
}

int member_join_host(struct session *session, struct fleet_host *h,
                     struct err *e)
{
	return run((struct join){ .session = session, .h = h }, e);
}

int member_join_prepared(struct unmanaged *u, struct fleet_host *h,
                         struct err *e)
{
	return run((struct join){
		.session = u->session, .unmanaged = u, .h = h,
		.is_prepared = true,
	}, e);
}

int member_join_unmanaged(struct unmanaged *u, struct fleet_host *h,
                          struct err *e)
{
	const struct desired_container api = {
		.name = "kube-apiserver",
		.health = "https://127.0.0.1:6443/healthz",
	};
	const struct join j = { .session = u->session, .unmanaged = u, .h = h };

	if (run(j, e) < 0)
		return -1;
	/* It may have cached the objects of a cluster that the old member had
	 * started on its own. */
	if ((h->node->roles & CONFIG_CONTROL) != 0)
		return restart(&j, &api, e);
	return 0;
}
