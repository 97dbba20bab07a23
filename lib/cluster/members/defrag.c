/* defrag.c - the checks and steps of `lifeboat defrag`. */
#include "cluster/members/defrag.h"

#include "backup/query/db_usage.h"
#include "db/distro/local_member.h"
#include "db/etcd/disk_space.h"
#include "db/etcd/etcd_kv.h"
#include "util/base/shown.h"
#include "util/base/wait.h"
#include "util/files/tempfile.h"

enum { TRIES = 5, STEP_TRIES = 3, PAUSE_MS = 100 };

__attribute__((format(printf, 4, 5)))
static void report(const struct defrag *d, const struct defrag_member *m,
                   const char *what, const char *fmt, ...)
{
	char how[DB_USAGE_TEXT];

	STR_FORMAT_ARGS(how, fmt);
	reporter_change(d->events, m != NULL ? m->name : NULL, what, how);
}

/* ---- the members ---- */

static int refuse_unhealthy(struct err *e)
{
	if (e->kind != ERR_REMOTE)
		return -1;
	e->kind = ERR_REFUSED;
	(void)err_wrap(e, "all etcd members must be healthy, because each one "
	               "pauses while it is defragmented");
	return err_hint(e, "start or replace that member first");
}

/* Count attempts instead of time: a slow member gets several timeouts to
 * respond, and one that refuses connections is reported promptly. */
static bool try_again(unsigned *tries, const struct err *e)
{
	if (!wait_can_cure(e) || ++*tries == TRIES)
		return false;
	clock_pause(PAUSE_MS);
	return true;
}

static int list_members(struct etcd_client *c, size_t endpoint,
                        struct etcd_cluster *out, struct err *e)
{
	unsigned tries = 0;

	while (etcd_cluster_list(c, endpoint, false, out, e) < 0)
		if (!try_again(&tries, e))
			return -1;
	return 0;
}

int defrag_add(struct defrag *d, const char *name, struct etcd_client *client,
               struct err *e)
{
	struct defrag_member *m;
	unsigned tries = 0;

	if (client == NULL)
		return -1;
	if (d->count + d->learner_count == ETCD_DISCOVERY_MEMBERS) {
		etcd_client_free(client);
		return err_set(e, ERR_LIMIT, "etcd has too many members");
	}
	m = &d->members[d->count++];
	*m = (struct defrag_member){ .client = client };
	(void)snprintf(m->name, sizeof(m->name), "%.255s", SHOWN_NAME(name));
	while (etcd_maintenance_status(client, 0, &m->is, e) < 0)
		if (!try_again(&tries, e))
			return refuse_unhealthy(e);
	/* A learner refuses maintenance requests. */
	if (m->is.learner)
		d->learners[d->learner_count++] = d->members[--d->count].client;
	return 0;
}

struct search {
	struct defrag *d;
	struct etcd_discovery reach;
};

static int add_found(void *arg, struct etcd_discovery_member *m,
                     struct etcd_client *c, size_t k,
                     const struct etcd_maintenance_status *is, struct err *e)
{
	struct search *s = arg;

	m->done = true;
	return defrag_add(s->d, MEMBER_LABEL(m->is->name, is->member_id),
	                  etcd_discovery_connect(&s->reach,
	                                         etcd_client_url(c, k), e), e);
}

/* Add the members that are still missing; ERR_REMOTE if one remains. */
static int search_once(struct search *s, const struct etcd_cluster *all,
                       struct err *e)
{
	struct etcd_discovery *r = &s->reach;

	for (size_t k = 0; k < etcd_client_count(r->client); k++) {
		struct etcd_maintenance_status is;
		struct err ignored = ERR_INIT;  /* its member is reported */

		if (etcd_maintenance_status(r->client, k, &is, &ignored) < 0)
			continue;
		if (is.cluster_id != all->cluster_id)
			return err_set(e, ERR_REFUSED, "split brain: the "
			               "endpoints belong to different "
			               "clusters");
		r->member_at[k] = is.member_id;
		r->endpoint = k;
	}
	if (etcd_discovery_all(r, add_found, s, e) < 0)
		return -1;
	for (size_t i = 0; i < r->count; i++) {
		const struct etcd_discovery_member *m = &r->members[i];

		if (m->done)
			continue;
		return err_set(e, ERR_REMOTE, "%.64s: %s",
		               SHOWN_NAME(MEMBER_LABEL(m->is->name, m->is->id)),
		               m->why);
	}
	return 0;
}

int defrag_discover(struct defrag *d, const struct etcd_client_options *o,
                    struct err *e)
{
	AUTO_ETCD_CLIENT struct etcd_client *c = etcd_client_new(o, e);
	AUTO(etcd_cluster_clear) struct etcd_cluster all = ETCD_CLUSTER_INIT;
	struct search s = { .d = d, .reach = { .options = o, .client = c } };
	unsigned tries = 0;

	d->options = o;
	if (c == NULL || list_members(c, ETCD_CLIENT_ANY, &all, e) < 0)
		return -1;
	etcd_discovery_enter(&s.reach, &all, false);
	while (search_once(&s, &all, e) < 0)
		if (!try_again(&tries, e))
			return refuse_unhealthy(e);
	return 0;
}

void defrag_close(struct defrag *d)
{
	while (d->count > 0)
		etcd_client_free(d->members[--d->count].client);
	while (d->learner_count > 0)
		etcd_client_free(d->learners[--d->learner_count]);
	etcd_cluster_clear(&d->listed);
}

/* ---- checks ---- */

/* A member serves a linearizable read only once it has caught up. */
static int check_member(struct defrag_member *m, struct err *e)
{
	struct etcd_maintenance_status is;
	int64_t revision;

	if (etcd_kv_revision(m->client, 0, &revision, e) < 0 ||
	    etcd_maintenance_status(m->client, 0, &is, e) < 0)
		return err_wrap(e, "%s", m->name);
	if (is.member_id != m->is.member_id)
		return err_set(e, ERR_REFUSED, "the endpoint of %s forwards to "
		               "several members; give each member's own "
		               "endpoint", m->name);
	m->is = is;
	if (!is.corrupt)
		return 0;
	(void)err_set(e, ERR_CORRUPT, "etcd has a CORRUPT alarm, and a "
	              "compaction would discard the history that shows which "
	              "member is right");
	return err_hint(e, "replace the diverged member first");
}

static int check_health(struct defrag *d, enum wait_limit limit, struct err *e)
{
	struct wait w = wait_begin(limit);

	for (size_t i = 0; i < d->count; i++)
		while (check_member(&d->members[i], e) < 0)
			if (!wait_retry(&w, e))
				return -1;
	return 0;
}

static size_t count_with_id(const struct defrag *d,
                            const struct etcd_cluster *all, uint64_t id)
{
	size_t n = 0;

	for (size_t i = 0; i < d->count; i++)
		n += d->members[i].is.cluster_id == all->cluster_id &&
		     d->members[i].is.member_id == id;
	return n;
}

/* Check that the added members are exactly the voters of one cluster. */
static int check_membership(struct defrag *d, struct err *e)
{
	struct etcd_cluster *all = &d->listed;
	size_t voters = 0, found = 0;

	if (d->count == 0)
		return err_set(e, ERR_REFUSED, "no etcd member was found");
	if (list_members(d->members[0].client, 0, all, e) < 0)
		return -1;
	for (size_t i = 0; i < all->count; i++) {
		voters += !all->members[i].learner;
		found += count_with_id(d, all, all->members[i].id) == 1;
	}
	if (found == voters && found == d->count)
		return 0;
	(void)err_set(e, ERR_REFUSED, "etcd has %zu voting members, and %zu of "
	              "the %zu servers that respond are among them", voters,
	              found, d->count);
	return err_hint(e, "'lifeboat member list' shows the members");
}

/* ---- sizes ---- */

static int read_quotas(struct defrag *d, struct err *e)
{
	for (size_t i = 0; i < d->count; i++) {
		struct defrag_member *m = &d->members[i];
		char text[ETCD_QUOTA_TEXT];

		/* Any other failure is reported as "quota unknown". */
		if (local_member_quota(d->host_root, m->client, 0, &m->is,
		                       &m->quota, e) < 0 &&
		    e->kind == ERR_STOPPED)
			return -1;
		report(d, m, "database", "is %s",
		       etcd_quota_format(m->is.db_size, m->quota, text));
	}
	return 0;
}

/* Return the member that is closest to its quota, or else the largest. */
static const struct defrag_member *fullest(const struct defrag *d)
{
	const struct defrag_member *best = d->members;

	for (const struct defrag_member *m = best; m < d->members + d->count;
	     m++)
		if (etcd_quota_is_fuller(m->is.db_size, m->quota,
		                         best->is.db_size, best->quota))
			best = m;
	return best;
}

static int report_usage(const struct defrag *d, struct db_usage *out,
                        struct err *e)
{
	char text[DB_USAGE_TEXT];

	if (db_usage_read(out, fullest(d)->client, 0, tempfile_dir(), e) < 0)
		return err_wrap(e, "cannot determine what fills the database");
	report(d, NULL, "largest", "parts: %s", db_usage_format(out, text));
	return 0;
}

/* ---- the steps ---- */

/* Choose again each time, because the leader may change during a run. */
static struct defrag_member *next_member(struct defrag *d)
{
	struct defrag_member *leader = NULL;

	for (struct defrag_member *m = d->members; m < d->members + d->count;
	     m++) {
		if (m->done)
			continue;
		if (!etcd_maintenance_leads(&m->is))
			return m;
		leader = m;
	}
	return leader;
}

static const char *role_of(const struct defrag_member *m)
{
	return etcd_maintenance_leads(&m->is) ? "leader" : "follower";
}

static int show_plan(struct defrag *d, int64_t revision, struct err *e)
{
	struct db_usage usage;
	struct defrag_member *m;

	if (report_usage(d, &usage, e) < 0)
		return -1;
	reporter_step(d->events, "plan");
	if (d->snapshot != NULL)
		report(d, NULL, "snapshot", "would be taken");
	report(d, NULL, "history", "before revision %" PRId64 " would be "
	       "compacted", revision);
	for (; (m = next_member(d)) != NULL; m->done = true)
		report(d, m, role_of(m), "would be defragmented");
	if (defrag_learner_check(d, e) < 0)
		return -1;
	if (d->members[0].is.no_space)
		report(d, NULL, "NOSPACE alarm", "would be disarmed");
	(void)snprintf(d->summary, sizeof(d->summary), "dry run: nothing was "
	               "changed; the current keys and values, which would "
	               "remain, take %s", SHOWN_BYTES(usage.live_bytes));
	return 0;
}

/* The first request compacts the whole cluster, but each member deletes its
 * rows in the background. Repeating the request waits for that. It goes through
 * Raft, so it fails during an election. Only history is deleted, and the
 * snapshot has it unless the operator skipped that. */
static int compact(struct defrag *d, struct defrag_member *m, int64_t revision,
                   struct err *e)
{
	unsigned tries = 0;

	while (etcd_maintenance_compact(m->client, 0, revision, e) < 0)
		if (e->kind != ERR_REMOTE || ++tries == STEP_TRIES ||
		    check_health(d, WAIT_LEADER, e) < 0)
			return -1;
	return 0;
}

static int shrink(struct defrag *d, struct defrag_member *m, int64_t revision,
                  struct err *e)
{
	char before[UNITS_TEXT], after[ETCD_QUOTA_TEXT];

	units_format_bytes(m->is.db_size, before);
	report(d, m, role_of(m), "is being compacted and defragmented");
	if (compact(d, m, revision, e) < 0)
		return err_wrap(e, "cannot compact %s", m->name);
	if (etcd_maintenance_defragment(m->client, 0, e) < 0)
		return err_wrap(e, "cannot defragment %s", m->name);
	if (check_health(d, WAIT_ETCD, e) < 0)
		return err_wrap(e, "etcd is not healthy after defragmenting %s",
		                m->name);
	report(d, m, "database", "was %s and is now %s", before,
	       etcd_quota_format(m->is.db_size, m->quota, after));
	return 0;
}

/* Alarms of removed members are included: they block writes too. */
static int disarm(const struct defrag *d, struct err *e)
{
	struct etcd_client *c = d->members[0].client;
	struct etcd_maintenance_alarms alarms;
	size_t n = 0;

	if (etcd_maintenance_alarms(c, 0, &alarms, e) < 0)
		return -1;
	for (size_t i = 0; i < alarms.count; i++) {
		if (alarms.list[i].type != ETCD_MAINTENANCE_NOSPACE)
			continue;
		if (etcd_maintenance_disarm(c, &alarms.list[i], e) < 0)
			return err_wrap(e, "cannot disarm the NOSPACE alarm");
		n++;
	}
	if (n > 0)
		report(d, NULL, "NOSPACE alarm", "was disarmed");
	return 0;
}

#define MORE_SPACE "delete objects that you do not need, or raise etcd's " \
                   "--quota-backend-bytes"

static int finish(struct defrag *d, struct err *e)
{
	const struct defrag_member *m = fullest(d);
	const bool near = etcd_quota_is_near(m->is.db_size, m->quota);
	const bool full = near && m->is.db_size >= m->quota;
	struct db_usage usage;
	char size[ETCD_QUOTA_TEXT];

	(void)etcd_quota_format(m->is.db_size, m->quota, size);
	reporter_step(d->events, "result");
	if (!full && (defrag_learner_check(d, e) < 0 || disarm(d, e) < 0))
		return -1;
	if (near && report_usage(d, &usage, e) < 0)
		reporter_warn(d->events, "etcd", "%s", ERR_TEXT(e));
	if (full) {
		(void)err_set(e, ERR_REFUSED, "etcd still rejects writes: "
		              "without its history, the database of %s is %s",
		              m->name, size);
		return err_hint(e, MORE_SPACE ", then run 'lifeboat defrag' "
		                "again");
	}
	if (near)
		reporter_warn(d->events, m->name, "the database will soon be "
		              "full again: " MORE_SPACE);
	(void)snprintf(d->summary, sizeof(d->summary), "etcd is defragmented; "
	               "the database is %s", size);
	return 0;
}

/* A snapshot fails if its member is slow, and is refused during an election.
 * Other refusals come before the download, so repeating them costs little. */
static int save_snapshot(struct defrag *d, struct err *e)
{
	for (unsigned tries = 1; d->snapshot(d->arg, e) < 0; tries++) {
		if ((e->kind != ERR_REMOTE && e->kind != ERR_REFUSED) ||
		    tries == STEP_TRIES)
			return -1;
		if (check_health(d, WAIT_LEADER, e) < 0)
			return refuse_unhealthy(e);
	}
	return 0;
}

/* Very small rows, and those that just exceed a page, take this many times
 * their own size. */
enum { PAGE_OVERHEAD = 3 };

/* The pages in use include the history, which is compacted before the copy. */
static int exclude_history(const struct defrag_member *m, uint64_t *bytes,
                           struct err *e)
{
	struct db_usage usage;

	if (db_usage_read(&usage, m->client, 0, tempfile_dir(), e) < 0)
		return err_wrap(e, "%s is short of disk space, and its current "
		                "data cannot be measured", m->name);
	if (PAGE_OVERHEAD * usage.live_bytes < *bytes)
		*bytes = PAGE_OVERHEAD * usage.live_bytes;
	return 0;
}

/* etcd copies its data to a new file before it deletes the old one.  If the
 * disk fills up meanwhile, etcd may panic, and leaves the partial copy.
 *
 * Fails with ERR_REFUSED if space is short.  If the disk cannot be measured,
 * this succeeds, with one warning for each member.  It may read the member's
 * whole database. */
static int check_space(const struct defrag *d, struct defrag_member *m,
                       struct err *e)
{
	uint64_t copy = etcd_maintenance_used_bytes(&m->is);
	uint64_t free_bytes = 0;
	char needed[UNITS_TEXT];
	const int known = d->free_space(d->arg, m, &free_bytes, e);

	if (known < 0 || (known && free_bytes < disk_space_for_repair(copy) &&
	                  free_bytes >= disk_space_for_repair(0) &&
	                  exclude_history(m, &copy, e) < 0))
		return -1;
	units_format_bytes(disk_space_for_repair(copy), needed);
	if (!known && !m->space_unknown)
		reporter_warn(d->events, m->name, "cannot check the free space "
		              "on this member's disk; it needs up to %s, or "
		              "etcd may crash", needed);
	m->space_unknown = !known;
	if (!known || free_bytes >= disk_space_for_repair(copy))
		return 0;
	(void)err_set(e, ERR_REFUSED, "not enough disk space to defragment %s: "
	              "%s free, but up to %s needed", m->name,
	              SHOWN_BYTES(free_bytes), needed);
	return err_hint(e, "free space on the disk of its data directory, or "
	                "enlarge that disk, then run 'lifeboat defrag' again");
}

int defrag_run(struct defrag *d, struct err *e)
{
	struct defrag_member *m;
	int64_t revision;

	reporter_step(d->events, "members");
	if (check_membership(d, e) < 0 || check_health(d, WAIT_LEADER, e) < 0)
		return refuse_unhealthy(e);
	if (read_quotas(d, e) < 0)
		return -1;
	for (size_t i = 0; i < d->count; i++)
		if (check_space(d, &d->members[i], e) < 0)
			return -1;
	/* Choose a revision that every member has reached, so that the
	 * snapshot holds all history that is discarded. */
	revision = d->members[0].is.revision;
	for (size_t i = 0; i < d->count; i++)
		if (d->members[i].is.revision < revision)
			revision = d->members[i].is.revision;
	if (d->dry_run)
		return show_plan(d, revision, e);
	if (d->snapshot != NULL) {
		reporter_step(d->events, "snapshot");
		if (save_snapshot(d, e) < 0)
			return err_wrap(e, "etcd was not changed");
	}
	reporter_step(d->events, "defragment");
	for (; (m = next_member(d)) != NULL; m->done = true) {
		/* The snapshot may have been written to the same disk. */
		if (d->snapshot != NULL && check_space(d, m, e) < 0)
			return -1;
		if (shrink(d, m, revision, e) < 0)
			return err_hint(e, "check the member's log and free "
			                "disk space, then run 'lifeboat "
			                "defrag' again");
	}
	return finish(d, e);
}
