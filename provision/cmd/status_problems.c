/* status_problems.c - derive the list of problems from the collected status.
 * Errors are quoted without their hints, which apply to a failed command. */

#include "backup/catalog/timeline_select.h"
#include "cluster/config/kubeadm.h"
#include "cluster/members/quorum.h"
#include "cluster/migrate/migrate.h"
#include "db/etcd/etcd_quota.h"
#include "provision/cmd/status_collect.h"
#include "util/base/shown.h"
#include "util/formats/json_lookup.h"

enum { SOON_S = 30 * 86400 };

/* ---- hosts and their nodes ---- */

static void check_host(const struct status_collect *l, size_t i,
                       struct strvec *out)
{
	const struct fleet_host *h = &l->session.fleet.hosts[i];
	const struct status_host *own = &l->hosts[i];

	if (h->err.kind != ERR_NONE)
		strvec_add(out, "%s", ERR_BRIEF(&h->err));
	for (size_t k = 0; k < own->count; k++)
		if (own->containers[k].verdict != DRIFT_SAME)
			strvec_add(out, "%s: %s %s by 'up'", h->node->address,
			           own->containers[k].name,
			           drift_action(own->containers[k].verdict));
	for (size_t k = 0; k < own->stale_files.count; k++)
		strvec_add(out, "%s: %s: run 'lifeboat cluster up'",
		           h->node->address, own->stale_files.list[k]);
	if (!l->has_api)
		return;
	if (own->node == NULL)
		strvec_add(out, "node %s has not joined the cluster",
		           h->node->name);
	else if (!own->node->ready)
		strvec_add(out, "node %s is not ready: %s", h->node->name,
		           own->node->why);
	else if (own->node->pressure[0] != '\0')
		strvec_add(out, "node %s accepts no pods: %s; free up "
		           "resources on its host",
		           h->node->name, own->node->pressure);
	else if (own->node->closed)
		strvec_add(out, "node %s is cordoned: run 'kubectl uncordon "
		           "%s' to allow new pods",
		           h->node->name, own->node->name);
}

static void check_unlisted(const struct status_collect *l, struct strvec *out)
{
	for (size_t i = 0; i < l->nodes.count; i++)
		if (l->nodes.list[i].of == NULL)
			strvec_add(out, "node %s is not in cluster.yml: remove "
			           "it with 'kubectl delete node'",
			           l->nodes.list[i].name);
	for (size_t i = 0; i < l->members.count; i++) {
		const struct etcd_cluster_member *m = &l->members.members[i];

		if (!quorum_is_known(&l->session.c, m))
			strvec_add(out, "etcd member %s%s%" PRIx64 " belongs "
			           "to no host in cluster.yml", m->name,
			           m->name[0] == '\0' ? "" : ", ", m->id);
	}
}

/* ---- etcd ---- */

static bool has_quorum(const struct status_collect *l)
{
	for (size_t i = 0; i < l->session.fleet.count; i++) {
		const struct divergence_one *m = &l->etcd[i];

		if (m->answers && m->data != DIVERGENCE_FOREIGN &&
		    m->is.leader_id != 0 && !m->is.no_leader)
			return true;
	}
	return false;
}

/* A survivor names its old leader until the election timeout, and members may
 * still run on hosts that SSH cannot reach.  The loss is therefore certain only
 * if members respond and none of them has a leader. */
static void check_quorum(const struct status_collect *l, struct strvec *out)
{
	const size_t members = config_count(&l->session.c, CONFIG_ETCD);
	size_t responding = 0;

	for (size_t i = 0; i < l->session.fleet.count; i++)
		responding += l->etcd[i].answers;
	if (members == 0 || responding > members / 2)
		return;
	strvec_add(out, "etcd %s lost quorum: %zu of %zu members respond",
	           responding > 0 && !has_quorum(l) ? "has" : "may have",
	           responding, members);
}

/* `up` only restarts the member, which does not help if its data is damaged. */
static void report_member_down(const struct status_collect *l, size_t i,
                               struct strvec *out)
{
	const char *host = l->session.c.nodes[i].address;

	strvec_add(out, "%s: etcd does not respond: %s", host,
	           ERR_BRIEF(&l->etcd[i].err));
	if (has_quorum(l))
		strvec_add(out, "%s: if etcd cannot start because its data or "
		           "WAL is damaged, run 'lifeboat member replace %s'",
		           host, host);
}

static void check_member(const struct status_collect *l, size_t i,
                         struct strvec *out)
{
	const struct fleet_host *h = &l->session.fleet.hosts[i];
	const struct divergence_one *m = &l->etcd[i];

	if (!h->up || (h->node->roles & CONFIG_ETCD) == 0)
		return;
	if (divergence_find_ahead(l->etcd, l->session.fleet.count) == i)
		strvec_add(out, "%s: etcd has newer data than the separate "
		           "cluster that has a leader, which may have started "
		           "empty: restore the cluster", h->node->address);
	else if (m->data == DIVERGENCE_FOREIGN && m->answers &&
	         m->is.leader_id != 0)
		strvec_add(
			out,
			"%s: split brain: etcd runs a separate cluster %" PRIx64
			" with its own leader; 'lifeboat member replace %s' "
			"discards it",
			h->node->address, m->is.cluster_id, h->node->address);
	else if (m->data == DIVERGENCE_FOREIGN)
		strvec_add(out, "%s: etcd belongs to another cluster, or to "
		           "this one before a restore: 'lifeboat cluster up' "
		           "moves its data aside and rejoins it",
		           h->node->address);
	else if (!m->answers)
		report_member_down(l, i, out);
	else if (m->is.leader_id == 0)
		strvec_add(out, "%s: etcd has no leader", h->node->address);
	if (m->is.learner)
		strvec_add(out, "%s: etcd is still a learner",
		           h->node->address);
	if (m->data == DIVERGENCE_DIFFERENT)
		strvec_add(out, "%s: etcd has different data from the other "
		           "members: run 'lifeboat member replace %s'",
		           h->node->address, h->node->address);
}

/* Name what fills the database if a daemon has found that out. */
static void advise_on_space(const struct status_collect *l, const char *host,
                            const char *problem, struct strvec *out)
{
	for (size_t i = 0; i < l->session.fleet.count; i++) {
		const struct json *database =
			json_member(l->hosts[i].daemon, "database");
		const char *largest =
			json_text(json_member(database, "largest"));
		const char *snapshot =
			json_text(json_member(database, "snapshot"));

		if (largest == NULL || snapshot == NULL)
			continue;
		strvec_add(out, "%s%s; largest parts in snapshot %s: %s: run "
		           "'lifeboat defrag'", host, problem, snapshot,
		           largest);
		return;
	}
	strvec_add(out, "%s%s: run 'lifeboat defrag'", host, problem);
}

/* Members grow together, so only the first one is reported. */
static void check_quota(const struct status_collect *l, struct strvec *out)
{
	char size[ETCD_QUOTA_TEXT], problem[ETCD_QUOTA_TEXT + 32];

	for (size_t i = 0; i < l->session.fleet.count; i++) {
		const uint64_t bytes = l->etcd[i].is.db_size;

		if (!etcd_quota_is_near(bytes, l->hosts[i].quota))
			continue;
		(void)snprintf(problem, sizeof(problem),
		               ": etcd is nearly full: %s",
		               etcd_quota_format(bytes, l->hosts[i].quota,
		                                 size));
		advise_on_space(l, l->session.c.nodes[i].address, problem, out);
		return;
	}
}

/* Each member reports the alarms of the whole cluster. */
static void check_alarms(const struct status_collect *l, struct strvec *out)
{
	bool full = false, corrupt = false;

	for (size_t i = 0; i < l->session.fleet.count; i++) {
		full |= l->etcd[i].is.no_space;
		corrupt |= l->etcd[i].is.corrupt;
	}
	if (full)
		advise_on_space(l, "", "etcd is full and rejects writes "
		                "(NOSPACE alarm)", out);
	else
		check_quota(l, out);
	if (corrupt)
		strvec_add(out, "etcd rejects writes because its members hold "
		           "different data (CORRUPT alarm): once they agree, "
		           "run 'etcdctl alarm disarm'");
}

/* ---- backups ---- */

static void check_snapshots(const struct status_collect *l, struct strvec *out)
{
	int64_t now = clock_wall_ns() / CLOCK_NS, age_ms;
	size_t asked = config_count(&l->session.c, CONFIG_ETCD);
	size_t unknown = l->backups->unknown;
	AUTO(timelines_clear) struct timelines t = TIMELINES_INIT;
	struct err loss = ERR_INIT;

	if (catalog_timelines(&l->backups->snapshots, &t, &loss) < 0 ||
	    timeline_select_check_loss(&t, &loss) < 0) {
		err_join_hints(&loss);
		strvec_add(out, "%s", loss.text);
	}
	if (unknown > 0 && unknown == asked) {
		strvec_add(out, "snapshots are unknown: no etcd host could be "
		           "queried");
		return;
	}
	if (unknown > 0)
		strvec_add(out,
		           "snapshots are unknown on %zu of %zu etcd hosts",
		           unknown, asked);
	if (l->newest == NULL) {
		strvec_add(out, "there is no verified snapshot on %s",
		           unknown > 0 ? "the other hosts" : "any host");
		return;
	}
	age_ms = (now - l->newest->taken) * 1000;
	if (age_ms > 2 * config_snapshot_ms(&l->session.c))
		strvec_add(out, "the newest verified snapshot%s is %s old",
		           unknown > 0 ? " on the other hosts" : "",
		           SHOWN_SPAN(age_ms));
}

static void check_changes(const struct status_collect *l, size_t i,
                          struct strvec *out)
{
	const struct json *changes = json_find(l->hosts[i].daemon, "changes");
	const struct json *list = json_member(changes, "places");
	const char *host = l->session.c.nodes[i].address;

	/* The daemon decides whether the change log is lagging. */
	if (json_lookup_flag(changes, "late") ||
	    json_is_text(changes, "proof", "failed")) {
		char command[SERVICE_LOG_COMMAND];

		l->session.fleet.hosts[i].services->log_command(
			"etcd-rolling-snapshots", command);
		strvec_add(out, "%s: the change log is lagging or failed its "
		           "consistency check: see '%s'", host, command);
		return;
	}
	for (size_t k = 0; k < json_count(list); k++) {
		const struct json *p = json_item(list, k);
		const char *why = json_text(json_member(p, "why"));

		if (json_lookup_flag(p, "late") && why != NULL)
			strvec_add(out, "%s: the change log is not being "
			           "uploaded: %.*s",
			           host, (int)strcspn(why, "\n"), why);
	}
}

static void check_certs(const struct status_collect *l, struct strvec *out)
{
	char day[CLOCK_TEXT];

	clock_format_utc(l->first_end * CLOCK_NS, day);
	if (l->first_end < clock_wall_ns() / CLOCK_NS + SOON_S)
		strvec_add(out, "the certificate %s expires on %.10s",
		           l->first_cert,
		           day);
	if (l->stale_certs > 0)
		strvec_add(out, "%zu certificates do not match cluster.yml: "
		           "'lifeboat cluster up' reissues them",
		           l->stale_certs);
	for (size_t i = 0; i < l->session.fleet.count; i++)
		if (l->hosts[i].certs.replaced > 0)
			strvec_add(out, "%s: certificates such as %s are not "
			           "those in the cluster state: 'lifeboat "
			           "cluster up' replaces them",
			           l->session.c.nodes[i].address,
			           l->hosts[i].certs.first_path);
}

static void check_engine(const struct session *session, struct strvec *out)
{
	bool named = kubeadm_is_named(&session->c);

	if (named && session->state.engine == ENGINE_RKE)
		strvec_add(out, "the cluster still runs on RKE's containers: "
		           "'lifeboat cluster up' migrates it to kubeadm");
	if (!named &&
	    migrate_can_roll_back(&session->state, &session->k.version))
		strvec_add(out, "the cluster runs on kubeadm, but cluster.yml "
		           "lacks 'engine: kubeadm': 'lifeboat cluster up' "
		           "rolls it back to RKE");
}

void status_problems(const struct status_collect *l, struct strvec *out)
{
	check_quorum(l, out);
	if (!l->has_api && fleet_count(&l->session.fleet, CONFIG_CONTROL) == 0)
		strvec_add(out, "the state of the API servers and nodes is "
		           "unknown: no control plane host could be queried");
	else if (l->leaderless)
		strvec_add(out, "the API servers and nodes were not queried, "
		           "because etcd has no leader");
	else if (!l->has_api)
		strvec_add(out, "no API server responds: %s",
		           ERR_BRIEF(&l->no_api));
	if (l->no_balancer.kind != ERR_NONE)
		strvec_add(out, "no API server responds through the load "
		           "balancer: %s", ERR_BRIEF(&l->no_balancer));
	for (size_t i = 0; i < l->session.fleet.count; i++) {
		check_host(l, i, out);
		check_member(l, i, out);
		check_changes(l, i, out);
	}
	check_engine(&l->session, out);
	strvec_add_all(out, &l->no_pods);
	check_alarms(l, out);
	check_unlisted(l, out);
	check_snapshots(l, out);
	check_certs(l, out);
}

void status_problems_access(const struct status_collect *l, struct strvec *out)
{
	if (l->has_rke_state)
		strvec_add(out,
		           "kube-system/full-cluster-state contains all keys "
		           "of the cluster: 'lifeboat cluster up' removes it");
	for (size_t i = 0; i < l->session.fleet.count; i++)
		if (l->hosts[i].has_ca_key)
			strvec_add(out,
			           "%s has the CA key kube-ca-key.pem: "
			           "'lifeboat cluster up' removes it",
			           l->session.c.nodes[i].address);
	if (l->session.state.rke[0] != '\0')
		strvec_add(out, "a rollback to RKE is still enabled, so RKE's "
		           "keys and any RKE containers are kept: 'lifeboat "
		           "cluster finish-migration' removes them");
	if (!l->session.c.etcd_ca &&
	    config_count(&l->session.c, CONFIG_ETCD) > 0)
		strvec_add(out, "etcd accepts the certificate of every node: "
		           "set services.etcd.own_ca: true and run 'lifeboat "
		           "cluster up'");
}
