/* task_quota.c - compare the size of etcd's database with its quota every
 * minute, and find what fills it when it is nearly full. */
#include "snapshotd/daemon/daemon.h"

#include <string.h>

#include "db/etcd/etcd_quota.h"
#include "snapshotd/monitor/database_status.h"
#include "util/base/clock.h"
#include "util/files/file.h"

enum {
	EVERY_MS = 60000,
	/* Finding what fills the database reads all of it. */
	USAGE_EVERY_MS = 3600000,
};

/* Wait for a running snapshot, so that the database is not read twice at
 * once. */
static int64_t until_due(struct task *t)
{
	const struct daemon *d = t->daemon;

	if (d->tasks[TASK_SNAPSHOT]->child.pid != 0)
		return TASK_NEVER;
	return task_until_due(t);
}

/* Measure the fullest member among the endpoints, and return its index. */
static int measure(struct etcd_client *c, struct database_status *out,
                   size_t *out_endpoint, struct err *e)
{
	for (size_t i = 0; i < etcd_client_count(c); i++) {
		struct etcd_maintenance_status is;
		struct err unknown = ERR_INIT;  /* shown as "quota unknown" */
		uint64_t quota = 0;

		if (etcd_maintenance_status(c, i, &is, e) < 0 || is.learner)
			continue;
		(void)!etcd_quota_read(c, i, &is, &quota, &unknown);
		if (out->known && !etcd_quota_is_fuller(is.db_size, quota,
		                                        out->size, out->quota))
			continue;
		*out = (struct database_status){
			.known = 1, .size = is.db_size, .quota = quota,
			.no_space = is.no_space,
		};
		*out_endpoint = i;
	}
	return out->known ? 0 : -1;
}

static void find_usage(const struct daemon *d, struct etcd_client *c,
                       size_t endpoint, struct database_status *out)
{
	const struct database_status *last = &d->metrics.database;
	struct err e = ERR_INIT;

	if (last->usage_ms != 0 &&
	    clock_monotonic_ms() - last->usage_ms < USAGE_EVERY_MS) {
		out->usage = last->usage;
		out->usage_ms = last->usage_ms;
		(void)memcpy(out->why, last->why, sizeof(out->why));
		return;
	}
	out->usage_ms = clock_monotonic_ms();
	if (db_usage_read(&out->usage, c, endpoint, d->settings->dir, &e) < 0)
		database_status_set_error(out, &e);
}

static void run(const struct task *t, union task_result *result)
{
	const struct settings *s = t->daemon->settings;
	struct database_status *out = &result->quota.database;
	struct buf password = BUF_INIT(BUF_MAX_LINE);
	struct err *e = &result->quota.err;
	struct etcd_client *c = NULL;
	struct take_options o;
	size_t endpoint = 0;

	if (etcd_flags_password(&s->etcd, &password, e) == 0) {
		settings_take(s, "", password.data, &o);
		c = etcd_client_new(&o.etcd, e);
	}
	result->quota.ok = c != NULL && measure(c, out, &endpoint, e) == 0;
	if (result->quota.ok && database_status_warns(out))
		find_usage(t->daemon, c, endpoint, out);
	etcd_client_free(c);
	file_wipe(&password);
}

/* A failure is not logged: the other tasks report an unreachable etcd. */
static void finish(struct task *t, union task_result *r)
{
	struct database_status *status = &t->daemon->metrics.database;
	const _Bool warned = database_status_warns(status);
	char text[DATABASE_STATUS_TEXT];

	t->due_ms = clock_monotonic_ms() + EVERY_MS;
	if (!r->quota.ok) {
		*status = (struct database_status){ .known = 0 };
		database_status_set_error(status, &r->quota.err);
		return;
	}
	*status = r->quota.database;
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
