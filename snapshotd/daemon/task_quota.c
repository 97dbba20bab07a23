/* task_quota.c - compare the size of etcd's database with its quota every
 * minute. */
#include "snapshotd/daemon/daemon.h"

#include "db/distro/local_member.h"
#include "snapshotd/monitor/database_status.h"
#include "util/base/clock.h"

enum { EVERY_MS = 60000 };

/* A running snapshot has priority. */
static int64_t until_due(struct task *t)
{
	if (t->daemon->tasks[TASK_SNAPSHOT]->child.pid != 0)
		return TASK_NEVER;
	return task_until_due(t);
}

/* Return the member's quota, or 0 if it is unknown.  If the request fails, the
 * last known quota still applies. */
static uint64_t read_quota(const struct settings *s, struct etcd_client *c,
                           size_t endpoint,
                           const struct etcd_maintenance_status *is,
                           struct task_quotas *known)
{
	struct err e = ERR_INIT;
	size_t i = 0;

	while (i < ETCD_CLIENT_ENDPOINTS_MAX && known->of[i].member_id != 0 &&
	       known->of[i].member_id != is->member_id)
		i++;
	if (i == ETCD_CLIENT_ENDPOINTS_MAX) {
		i = endpoint;
		known->of[i].bytes = 0;
	}
	known->of[i].member_id = is->member_id;
	if (local_member_quota(s->host_root, c, endpoint, is,
	                       &known->of[i].bytes, &e) < 0 &&
	    e.kind == ERR_MISSING)
		known->of[i].bytes = 0;
	return known->of[i].bytes;
}

/* Measure the fullest member among the endpoints. */
static int measure(const struct settings *s, struct etcd_client *c,
                   struct task_quotas *known, struct database_status *out,
                   struct err *e)
{
	bool has_leader = false;

	for (size_t i = 0; i < etcd_client_count(c); i++) {
		struct etcd_maintenance_status is;
		uint64_t quota;

		if (etcd_maintenance_status(c, i, &is, e) < 0 || is.learner)
			continue;
		has_leader |= !is.no_leader;
		quota = read_quota(s, c, i, &is, known);
		if (out->known && !etcd_quota_is_fuller(is.db_size, quota,
		                                        out->size, out->quota))
			continue;
		*out = (struct database_status){
			.known = true, .size = is.db_size,
			.in_use = is.db_in_use,
			.quota = quota, .no_space = is.no_space,
		};
	}
	out->no_quorum = !has_leader;
	return out->known ? 0 : -1;
}

static void run(const struct task *t, union task_result *result)
{
	struct database_status *out = &result->quota.database;
	struct err *e = &result->quota.err;
	const struct settings *s = t->daemon->settings;
	AUTO_ETCD_CLIENT struct etcd_client *c = settings_connect(s, e);

	result->quota.known = t->daemon->quotas;
	result->quota.ok = c != NULL &&
	                   measure(s, c, &result->quota.known, out, e) == 0;
}

/* A failure is not logged: the other tasks report an unreachable etcd. */
static void finish(struct task *t, union task_result *r)
{
	struct database_status *status = &t->daemon->metrics.database;
	const struct database_status_parts parts = status->parts;
	const bool warned = database_status_warns(status);
	char text[DATABASE_STATUS_TEXT];

	t->due_ms = clock_monotonic_ms() + EVERY_MS;
	if (!r->quota.ok) {
		*status = (struct database_status){ .parts = parts };
		(void)err_brief(&r->quota.err, status->why,
		                sizeof(status->why));
		return;
	}
	t->daemon->quotas = r->quota.known;
	*status = r->quota.database;
	status->parts = parts;
	if (!warned && database_status_warns(status))
		log_say(LOG_WARN_LINE, "warning",
		        LOG_TEXT("text", database_status_format(status, text)));
}

static void configure(struct daemon *d)
{
	task_wake(d, TASK_QUOTA);
}

const struct task_type task_quota = {
	.priority = TASK_CONFIGURABLE, .configure = configure,
	.wait_ms = until_due, .run = run, .finish = finish,
};
