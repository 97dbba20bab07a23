/* task_drill.c - run a restore drill of the newest snapshot periodically.
 *
 * The time and result of the last drill are stored in the snapshot directory,
 * so that they survive a restart. */
#include "snapshotd/daemon/daemon.h"

#include "snapshotd/daemon/directory.h"
#include "util/base/clock.h"
#include "util/base/str.h"
#include "util/files/atomic_file.h"
#include "util/files/file.h"
#include "util/formats/json.h"
#include "util/formats/jsonout.h"

#define RECORD_FILE ".drill.json"

enum { RETRY_S = 3600 };                /* after a failure */

static void read_record(struct daemon *d)
{
	struct metrics_drill *m = &d->metrics.drill;
	AUTO(buf_close) struct buf text = BUF_INIT(BUF_MAX_TEXT);
	AUTO_JSON struct json *j = NULL;
	struct err ignored = ERR_INIT;
	const char *why = "";
	char path[4096];

	(void)snprintf(path, sizeof(path), "%s/" RECORD_FILE, d->settings->dir);
	*m = (struct metrics_drill){ .at = 0 };
	if (file_read(path, &text, &ignored) == 0 &&
	    json_parse_buf(&j, &text, &ignored) == 0 &&
	    json_get_i64(j, "at", &m->at, &ignored) == 0 &&
	    json_get_bool(j, "ok", &m->ok, &ignored) == 0 &&
	    json_get_i64(j, "tookMs", &m->took_ms, &ignored) == 0 &&
	    json_get_str(j, "why", &why, &ignored) == 0)
		STR_COPY(m->why, why);
	else
		m->at = 0;              /* missing or damaged */
}

static void write_record(const struct daemon *d)
{
	const struct metrics_drill *m = &d->metrics.drill;
	AUTO(buf_close) struct buf text = BUF_INIT(BUF_MAX_TEXT);
	struct jsonout o = JSONOUT_INIT(&text, 1);
	struct err e = ERR_INIT;
	char path[4096];

	jsonout_object(&o, NULL);
	jsonout_i64(&o, "at", m->at);
	jsonout_bool(&o, "ok", m->ok);
	jsonout_i64(&o, "tookMs", m->took_ms);
	jsonout_str(&o, "why", m->why);
	jsonout_end(&o);
	(void)snprintf(path, sizeof(path), "%s/" RECORD_FILE, d->settings->dir);
	if (atomic_file_save(path, &text, 0600, true, &e) < 0)
		log_say(LOG_WARN_LINE, "drill-not-noted",
		        LOG_TEXT("error", ERR_TEXT(&e)));
}

static void configure(struct daemon *d)
{
	if (d->settings->drill_every_ms > 0)
		read_record(d);
	else
		d->metrics.drill = (struct metrics_drill){ .at = 0 };
}

/* The first drill waits for a verified snapshot. */
static int64_t until_due(struct task *t)
{
	const struct daemon *d = t->daemon;
	const struct metrics_drill *m = &d->metrics.drill;
	int64_t now = clock_wall_ns() / CLOCK_NS;
	int64_t every = d->settings->drill_every_ms / 1000;
	int64_t next;

	if (every == 0 || d->metrics.verified.wall == 0)
		return TASK_NEVER;
	next = m->at + (m->ok || every < RETRY_S ? every : RETRY_S);
	/* A time in the future was recorded with a wrong clock. */
	return m->at > now || next <= now ? 0 : (next - now) * 1000;
}

static void run(const struct task *t, union task_result *out)
{
	const struct drill_source source = {};

	drill_try(t->daemon->settings, &source, NULL, NULL, &out->drill);
}

static void log_failed(const char *name, const char *cause, const char *why)
{
	log_say(LOG_ERROR_LINE, "drill-failed", LOG_TEXT("name", name),
	        LOG_TEXT("cause", cause), LOG_TEXT("error", why));
}

static void log_result(const struct drill_result *r, int64_t ms)
{
	for (size_t i = 0; r->ok && i < r->bad_count; i++)
		log_failed(r->bad[i].name, err_word(ERR_CORRUPT),
		           r->bad[i].why);
	if (r->ok && r->bad_count == 0 && r->changes.kind != ERR_NONE)
		log_failed(r->name, err_word(r->changes.kind),
		           ERR_TEXT(&r->changes));
	else if (r->ok)
		log_say(LOG_INFO_LINE, "drill", LOG_TEXT("name", r->name),
		        LOG_TEXT("etcd", r->version), LOG_U64("keys", r->keys),
		        LOG_U64("rev", r->revision), LOG_MS(NULL, ms));
	else
		log_failed(r->bad_count > 0 ? r->bad[0].name : r->name,
		           err_word(r->err.kind), ERR_TEXT(&r->err));
}

/* The drill counts as failed if the newest snapshot failed, even if an older
 * one passed. It is then repeated soon, with the newest snapshot that is not
 * marked as damaged. */
static void finish(struct task *t, union task_result *result)
{
	const struct drill_result *r = &result->drill;
	struct metrics_drill *m = &t->daemon->metrics.drill;

	*m = (struct metrics_drill){
		.at = clock_wall_ns() / CLOCK_NS,
		.ok = r->ok && r->bad_count == 0 &&
		      r->changes.kind == ERR_NONE,
		.took_ms = r->build_ms + r->start_ms,
	};
	if (r->ok && r->bad_count > 0)
		str_copy_upto(m->why, sizeof(m->why), r->bad[0].why,
		              strlen(r->bad[0].why));
	else if (!m->ok)
		(void)err_brief(r->ok ? &r->changes : &r->err, m->why,
		                sizeof(m->why));
	log_result(r, m->took_ms);
	write_record(t->daemon);
	directory_reread(t->daemon);
}

const struct task_type task_drill = {
	.priority = TASK_CONFIGURABLE,
	.configure = configure, .wait_ms = until_due, .run = run,
	.finish = finish,
};
