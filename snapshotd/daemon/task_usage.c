/* task_usage.c - while etcd's database is nearly full, find what fills it in
 * the newest local snapshot.
 *
 * Never read a live member for this: the read transaction keeps etcd from
 * reusing freed pages, which can itself raise the NOSPACE alarm. */
#include "snapshotd/daemon/daemon.h"

#include "snapshotd/repository/repository.h"
#include "util/base/buf.h"

static int64_t until_due(struct task *t)
{
	const struct daemon *d = t->daemon;

	if (!database_status_warns(&d->metrics.database) ||
	    strcmp(d->usage.tried, d->dir.newest) == 0)
		return TASK_NEVER;
	return 0;
}

/* Record the attempt first, so that a run that is killed is not repeated. */
static void started(struct task *t)
{
	struct daemon *d = t->daemon;

	(void)memcpy(d->usage.tried, d->dir.newest, sizeof(d->usage.tried));
	d->usage.unfinished = true;
}

static int read_snapshot(const struct daemon *d, const char *name,
                         struct database_status_parts *out, struct err *e)
{
	const struct database_status_parts *last = &d->metrics.database.parts;
	const char *dir = d->settings->dir;
	AUTO(buf_close) struct buf path = BUF_INIT(BUF_MAX_LINE);

	if (strcmp(name, last->snapshot) == 0) {
		*out = *last;
		return 0;
	}
	buf_printf(&path, "%s/%s", dir, name);
	if (buf_check(&path, e) < 0 ||
	    db_usage_read_file(&out->usage, path.data, dir, &settings_stop,
	                       e) < 0)
		return -1;
	STR_COPY(out->snapshot, name);
	return 0;
}

/* If no snapshot is readable, the error is that of the newest one. */
static void run(const struct task *t, union task_result *result)
{
	const struct daemon *d = t->daemon;
	const struct catalog_entry *en = NULL;
	AUTO(repository_close) struct repository repo = REPOSITORY_INIT;
	struct err *e = &result->usage.err, older = ERR_INIT;

	if (repository_open(&repo, d->settings, e) < 0)
		return;
	(void)err_set(e, ERR_MISSING, "no intact snapshot found");
	while (!result->usage.ok && settings_stop == 0 &&
	       (en = catalog_newest(&repo.list, CATALOG_INTACT, en)) != NULL) {
		if (en->is_former)
			continue;
		result->usage.ok = read_snapshot(d, en->name,
		                                 &result->usage.parts, e) == 0;
		e = &older;
	}
}

static void finish(struct task *t, union task_result *r)
{
	struct database_status *status = &t->daemon->metrics.database;
	struct database_status_parts *parts = &status->parts;
	char text[DATABASE_STATUS_TEXT];

	t->daemon->usage.unfinished = false;
	if (r->usage.ok) {
		*parts = r->usage.parts;
	} else {
		*parts = (struct database_status_parts){ .snapshot = "" };
		(void)err_brief(&r->usage.err, parts->why, sizeof(parts->why));
	}
	if (database_status_warns(status))
		log_say(LOG_WARN_LINE, "warning",
		        LOG_TEXT("text", database_status_format(status, text)));
}

/* A reload stops a running task and discards its result. */
static void configure(struct daemon *d)
{
	if (d->usage.unfinished)
		d->usage.tried[0] = '\0';
	d->usage.unfinished = false;
}

const struct task_type task_usage = {
	.priority = TASK_CONFIGURABLE, .configure = configure,
	.wait_ms = until_due, .run = run, .started = started, .finish = finish,
};
