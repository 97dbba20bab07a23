/* diagnosis_hosts.c - examines the etcd hosts of a cluster.yml. */

#include "cluster/hosts/agent.h"
#include "cluster/members/member.h"
#include "db/etcd/etcd_quota.h"
#include "restore/doctor/diagnosis.h"
#include "util/base/interrupt.h"
#include "util/base/str.h"
#include "util/formats/json_lookup.h"

struct host_report {
	uint64_t quota;
	uint64_t applied;               /* see diagnosis_probe_index() */
	struct err probe;               /* why that has failed */
	struct json *files;             /* the output of `doctor` on the host */
	struct err why;                 /* why there is none */
};

struct hosts {
	struct session session;
	struct divergence_one *etcd;    /* indexed by host number */
	struct host_report *reports;    /* likewise */
	struct etcd_cluster members;
	bool has_leader;
};

/* ---- on each host ---- */

/* A member without a readable quota is reported with its size only. */
static void probe(const struct hosts *all, const struct fleet_host *h)
{
	const struct divergence_one *m = &all->etcd[h->number];
	struct host_report *own = &all->reports[h->number];
	struct err why = ERR_INIT, ignored = ERR_INIT;
	AUTO_ETCD_CLIENT struct etcd_client *c =
		member_client(h, &all->session.id, &why);

	if (c != NULL)
		(void)!etcd_quota_read(c, 0, &m->is, &own->quota, &ignored);
	if ((etcd_maintenance_leads(&m->is) ||
	     m->data == DIVERGENCE_DIFFERENT) &&
	    (c == NULL ||
	     diagnosis_probe_index(c, &m->is, &own->applied, &why) < 0))
		own->probe = why;
}

static int confirm_leader(struct fleet_host *h, void *arg, struct err *)
{
	struct hosts *all = arg;
	struct divergence_one *own = &all->etcd[h->number];
	struct err ignored = ERR_INIT;
	AUTO_ETCD_CLIENT struct etcd_client *c = NULL;

	if (!own->answers)
		return 0;
	c = member_client(h, &all->session.id, &ignored);
	diagnosis_probe_leader(c, &own->is);
	return 0;
}

/* `doctor` prints its result even if its exit code reports a problem. */
static int check_files(struct hosts *all, struct fleet_host *h,
                       struct json **out, struct err *e)
{
	char data[ETCD_PATHS_PATH + 8], wal[ETCD_PATHS_PATH + 24];
	const char *args[] = { "doctor", "--json", data, NULL, NULL, NULL };
	size_t count = 3;
	const struct agent o = { .program = "lifeboat-restore", .args = args };
	AUTO(buf_close) struct buf output = BUF_INIT(BUF_MAX_RPC);
	struct member m;
	int rc;

	if (agent_bundle_send(h, &all->session.own, e) < 0 ||
	    member_find(&all->session, h, &m, e) < 0)
		return -1;
	(void)snprintf(data, sizeof(data), AGENT_ROOT "%s", m.is.data);
	(void)snprintf(wal, sizeof(wal), "--wal-dir=" AGENT_ROOT "%s",
	               m.is.wal);
	if (m.is.wal[0] != '\0')
		args[count++] = wal;
	if (all->has_leader)
		args[count] = "--skip-rescue";
	rc = agent_run(h, &o, &output, e);
	if (output.len > 0 || rc == 0)
		rc = json_parse_buf(out, &output, e) < 0
		     ? agent_bad_response(h, e) : 0;
	return rc;
}

static int examine_host(struct fleet_host *h, void *arg, struct err *)
{
	struct hosts *all = arg;
	struct host_report *own = &all->reports[h->number];

	if (all->etcd[h->number].answers)
		probe(all, h);
	(void)check_files(all, h, &own->files, &own->why);
	return 0;
}

/* A member that keeps restarting may have written its files after the first
 * query, and must not appear to be ahead for that reason. */
static int refresh_position(struct fleet_host *h, void *arg, struct err *)
{
	struct hosts *all = arg;
	struct divergence_one *own = &all->etcd[h->number];
	struct etcd_maintenance_status now;
	struct err ignored = ERR_INIT;

	if (own->answers &&
	    member_status(h, &all->session.id, &now, &ignored) == 0) {
		own->is.revision = now.revision;
		own->is.raft_index = now.raft_index;
	}
	return 0;
}

/* ---- the results ---- */

static int import_removals(struct diagnosis *d,
                           const struct diagnosis_member *m,
                           const struct json *list, struct err *e)
{
	for (size_t i = 0; i < json_count(list); i++) {
		const struct json *item = json_item(list, i);
		struct diagnosis_removal r = { .witness = m };

		if (json_opt_hex(item, "memberId", &r.id, e) < 0 ||
		    json_opt_u64(item, "raftIndex", &r.index, e) < 0 ||
		    diagnosis_history_add_removal(d, r, e) < 0)
			return -1;
	}
	return 0;
}

void diagnosis_hosts_import(struct diagnosis *d, struct diagnosis_member *m,
                            const struct json *report)
{
	const struct json *dir = json_find(report, "directories[0]");
	const char *recoverable = json_text_at(report, "recoverable[0]");
	const char *version = json_text_at(dir, "etcdVersion");
	struct err why = ERR_INIT;

	if (recoverable[0] != '\0')
		buf_printf(&d->recoverable, "%s: %s\n", m->name, recoverable);
	m->minor_version = diagnosis_log_minor(version, strlen(version));
	if (dir != NULL &&
	    (json_opt_hex(dir, "clusterId", &m->cluster_id, &why) < 0 ||
	     json_opt_hex(dir, "memberId", &m->id, &why) < 0 ||
	     json_opt_u64(dir, "revision", &m->revision, &why) < 0 ||
	     json_opt_u64(dir, "raftIndex", &m->index, &why) < 0 ||
	     json_opt_u64(dir, "lastRaftIndex", &m->last_index, &why) < 0 ||
	     import_removals(d, m, json_find(dir, "removedMembers"), &why) < 0))
		diagnosis_add(d, m, CAUSE_UNCHECKED, "cannot compare its files "
		              "with the cluster: %s", ERR_TEXT(&why));
}

static void import_files(struct diagnosis *d, struct diagnosis_member *m,
                         const struct host_report *r)
{
	const struct json *findings;

	if (r->files == NULL && r->why.cause == ERR_CAUSE_FULL)
		diagnosis_add(d, m, CAUSE_DISK_FULL, "%s", ERR_TEXT(&r->why));
	else if (r->files == NULL && r->why.kind == ERR_MISSING)
		diagnosis_add(d, m, CAUSE_NO_DATA, "%s", ERR_TEXT(&r->why));
	else if (r->files == NULL)
		diagnosis_add(d, m, CAUSE_UNCHECKED, "cannot check its disk "
		              "and files: %s", ERR_TEXT(&r->why));
	if (r->files == NULL)
		return;
	findings = json_find(r->files, "findings");
	for (size_t i = 0; i < json_count(findings); i++)
		diagnosis_import(d, m, json_item(findings, i));
	m->in_use = json_lookup_item(findings, "code",
	                             diagnosis_code(CAUSE_IN_USE)) != NULL;
	m->examined = !m->in_use;
	diagnosis_hosts_import(d, m, r->files);
}

static int import_host(struct diagnosis *d, const struct hosts *all, size_t i,
                       struct err *e)
{
	const struct fleet_host *h = &all->session.fleet.hosts[i];
	const struct divergence_one *etcd = &all->etcd[i];
	const bool reached = h->up && h->err.kind == ERR_NONE;
	const char *why = reached ? ERR_TEXT(&etcd->err) : FLEET_REASON(h);
	struct diagnosis_member *m = diagnosis_add_member(d, e);

	if (m == NULL)
		return -1;
	STR_COPY(m->name, h->node->address);
	str_copy_upto(m->why, sizeof(m->why), why, strlen(why));
	m->detail = reached ? etcd->err.detail : h->err.detail;
	m->listed = m->asked = true;
	m->responds = etcd->answers;
	m->is = etcd->is;
	m->id = etcd->is.member_id;
	m->applied = all->reports[i].applied;
	m->learner = etcd->is.learner;
	m->data = etcd->data;
	m->quota = all->reports[i].quota;
	d->voters += !m->learner;
	if (all->reports[i].probe.kind != ERR_NONE)
		diagnosis_probe_failed(d, m, &all->reports[i].probe);
	if (reached)
		import_files(d, m, &all->reports[i]);
	else if (h->err.cause == ERR_CAUSE_FULL)
		diagnosis_add(d, m, CAUSE_DISK_FULL, "%s", why);
	return 0;
}

static void check_split(struct diagnosis *d, const struct hosts *all)
{
	const size_t n = all->session.fleet.count;
	const size_t ahead = divergence_find_ahead(all->etcd, n);

	if (ahead < n)
		diagnosis_add(d, NULL, CAUSE_SPLIT, "split brain: %s has newer "
		              "data than the cluster that has a leader, which "
		              "may have started empty",
		              all->session.c.nodes[ahead].address);
	else if (divergence_find_rival(all->etcd, n, n) == n &&
	         divergence_have_two_leaders(all->etcd, n, n))
		diagnosis_add(d, NULL, CAUSE_SPLIT, "split brain: the members "
		              "follow different leaders");
	d->split_undecided = diagnosis_find(d, CAUSE_SPLIT) != NULL;
}

/* Certificates usually expire together, so one finding is enough. */
static bool check_certs(struct diagnosis *d, const struct state *s, bool cas)
{
	static const char *const names[] = {
		"kube-ca", "kube-node", "kube-admin", "kube-apiserver", NULL,
	};

	for (size_t i = 0; i < s->count; i++) {
		const struct state_entry *entry = s->list[i];

		if ((str_is_one_of(entry->name, names) ||
		     strstr(entry->name, "etcd") != NULL) &&
		    str_has_suffix(entry->name, "-ca") == cas &&
		    diagnosis_certs_check(d, entry->name, &entry->pair.cert,
		                          false))
			return true;
	}
	return false;
}

static int examine(struct diagnosis *d, struct hosts *all, struct err *e)
{
	struct fleet *f = &all->session.fleet;
	size_t responding = 0;

	all->etcd = calloc(f->count + 1, sizeof(*all->etcd));
	all->reports = calloc(f->count + 1, sizeof(*all->reports));
	if (all->etcd == NULL || all->reports == NULL)
		return err_nomem(e);
	if (config_count(&all->session.c, CONFIG_ETCD) == 0) {
		(void)err_set(e, ERR_USAGE, "'%.300s' has no etcd hosts",
		              d->cluster_yml);
		return err_hint(e, "for an external etcd, give --endpoints");
	}
	if (!check_certs(d, &all->session.state, true))
		(void)check_certs(d, &all->session.state, false);
	divergence_read(&all->session, all->etcd, &all->members);
	for (size_t i = 0; i < f->count; i++)
		responding += all->etcd[i].answers;
	if (responding <= config_count(&all->session.c, CONFIG_ETCD) / 2)
		(void)fleet_each(f, CONFIG_ETCD, confirm_leader, all);
	for (size_t i = 0; i < f->count; i++)
		all->has_leader |= all->etcd[i].answers &&
		                   all->etcd[i].is.leader_id != 0;
	(void)fleet_each(f, CONFIG_ETCD, examine_host, all);
	(void)fleet_each(f, CONFIG_ETCD, refresh_position, all);
	for (size_t i = 0; i < f->count; i++)
		if ((f->hosts[i].node->roles & CONFIG_ETCD) != 0 &&
		    import_host(d, all, i, e) < 0)
			return -1;
	check_split(d, all);
	return interrupt_check(e);
}

int diagnosis_hosts(struct diagnosis *d, const struct diagnosis_flags *s,
                    struct err *e)
{
	const struct fleet_options o = {
		.accept_new = s->cluster.accept_new_hosts,
		.stop = interrupt_flag(),
	};
	struct hosts all = {
		.session = SESSION_INIT, .members = ETCD_CLUSTER_INIT,
	};
	int rc;

	d->cluster_yml = s->cluster.file;
	rc = session_open(&all.session, s->cluster.file, &o, e);
	if (rc == 0)
		rc = examine(d, &all, e);
	for (size_t i = 0; all.reports != NULL && i < all.session.fleet.count;
	     i++)
		json_free(all.reports[i].files);
	free(all.reports);
	free(all.etcd);
	etcd_cluster_clear(&all.members);
	session_close(&all.session);
	return rc;
}
