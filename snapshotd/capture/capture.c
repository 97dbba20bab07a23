/* capture.c - the main loop of the process that records the change log. */
#include "snapshotd/capture/capture.h"

#include "backup/archive/name.h"
#include "db/etcd/etcd_maintenance.h"
#include "db/etcd/etcd_watch.h"
#include "snapshotd/capture/backlog.h"
#include "snapshotd/capture/capture_run.h"
#include "snapshotd/repository/repository.h"
#include "util/base/clock.h"
#include "util/base/crc32c.h"
#include "util/base/digest.h"
#include "util/base/log.h"
#include "util/base/wait.h"
#include "util/files/fd.h"
#include "util/files/file.h"

enum {
	SECTION_MS = 500,
	/* How long to wait for the watch to deliver etcd's current revision. */
	ARRIVE_MS = 200,
	LEASES_MS = 200,                /* time for TTL requests per round */
	BASELINE_MS = 5000,             /* between requests for etcd's size */
	LAG_MAX = 2 * BACKLOG_MAX_REVISIONS,
};

uint64_t capture_mark(const char *name)
{
	return UINT64_C(1) << 32 | crc32c_update(0, name, strlen(name));
}

bool capture_is_own(const char *node, const char *name)
{
	char own[NAME_NODE_MAX + 1];
	struct name n;

	name_node(node, own);
	return name_parse_changelog(name, &n) && strcmp(n.node, own) == 0;
}

/* ---- startup ---- */

static void log_leases(struct capture *f, const struct err *e)
{
	if (!f->leases_fail && e->kind != ERR_STOPPED)
		log_say(LOG_WARN_LINE, "leases-failed",
		        LOG_TEXT("cause", err_word(e->kind)),
		        LOG_TEXT("error", ERR_TEXT(e)));
	f->leases_fail = true;
}

static int queue_lease(void *leases, int64_t id, struct err *e)
{
	return lease_queue_add(leases, id, e);
}

/* Queue a TTL request for every lease in etcd, because the previous capture
 * process may have exited before it had recorded them all. */
static void queue_all_leases(struct capture *f)
{
	struct err e = ERR_INIT;

	if (etcd_watch_leases(f->client, f->endpoint, queue_lease,
	                      &f->recorder.leases, &e) < 0)
		log_leases(f, &e);
}

/* Begin a new chain of change log files at etcd's current revision. Record the
 * CRC of that revision's rows, so that the next process can resume the chain
 * even if this one exits before it has logged a change. */
static int begin_chain(struct capture *f, struct err *e)
{
	struct capture_state *state = f->task->state;
	struct recorder *r = &f->recorder;
	struct etcd_maintenance_status member;
	uint32_t crc = 0;
	bool all_rows;

	if (digest_random(&r->o.chain, sizeof(r->o.chain), e) < 0 ||
	    etcd_maintenance_status(f->client, f->endpoint, &member, e) < 0 ||
	    capture_watch_checkpoint(f, e) < 0 ||
	    capture_watch_is_whole(f, r->checkpoint.revision, &all_rows, e) < 0)
		return -1;
	if ((!all_rows ||
	     capture_watch_after(f, r->checkpoint.revision, &crc, e) < 0) &&
	    capture_watch_from(f, 0, e) < 0)
		return -1;
	if (recorder_begin(r, crc, e) < 0)
		return -1;
	state->since = r->checkpoint.revision;
	state->cluster_id = r->o.cluster_id;
	state->timeline = r->o.timeline.number;
	state->began_ms = clock_monotonic_ms();
	state->db_bytes = member.db_size;
	state->chains++;
	state->attempts = 0;
	state->new_chain = false;
	return 0;
}

static int begin(struct capture *f, struct err *e)
{
	const uint64_t one = 1;

	if (capture_resume(f, e) < 0)
		return -1;
	if (f->chain == CHAIN_CONTINUES)
		queue_all_leases(f);
	else if (begin_chain(f, e) < 0)
		return -1;
	if (f->chain == CHAIN_GAP || f->chain == CHAIN_DIVERGED) {
		f->task->state->gaps++;
		log_say(LOG_WARN_LINE, "changes-missed",
		        LOG_U64("after", f->last.last),
		        LOG_TEXT("why", ERR_TEXT(&f->chain_error)),
		        LOG_TEXT("reason", ERR_TEXT(&f->chain_error)));
	}
	f->task->state->connections++;
	if (write(f->task->event, &one, sizeof(one)) < 0)
		return err_sys(e, "cannot notify the daemon");
	log_say(LOG_INFO_LINE, "following",
	        LOG_TEXT("endpoint", etcd_client_url(f->client, f->endpoint)),
	        LOG_U64("after", f->task->state->revision),
	        LOG_TEXT("file", changelog_writer_name(f->recorder.out)));
	return 0;
}

/* ---- the recording loop ---- */

static int take_rows(struct capture *f, struct err *e)
{
	const struct recorder *r = &f->recorder;
	struct watch_thread_row row;

	/* Extend the deadline if the member has reported its current revision
	 * and is still sending rows: it is catching up, not stuck. */
	if (r->checkpoint.revision != 0 && f->rows.at < f->rows.data.len)
		f->deadline = wait_begin(WAIT_FOLLOW);
	while (watch_thread_next(&f->rows, &row))
		if (recorder_row(&f->recorder, &row.revision, row.value,
		                 row.len, row.at_ms, e) < 0)
			return -1;
	return 0;
}

/* Request the TTLs of queued leases for at most LEASES_MS, so that this does
 * not delay writing changes to disk. The rest wait for the next round. */
static int request_leases(struct capture *f, struct err *e)
{
	struct recorder *r = &f->recorder;
	struct wait w = wait_begin_ms(LEASES_MS);
	struct err why = ERR_INIT;
	int64_t id, ttl;

	while (wait_left(&w) > 0 && (id = lease_queue_next(&r->leases)) != 0) {
		if (etcd_watch_lease(f->client, f->endpoint, id, &ttl,
		                     &why) < 0) {
			log_leases(f, &why);
			return 0;
		}
		f->leases_fail = false;
		lease_queue_done(&r->leases);
		if (ttl > 0 && changelog_writer_lease(r->out, id, ttl, e) < 0)
			return -1;
	}
	return 0;
}

/* Record etcd's database size while the change log is up to date. After a
 * restart, the growth since then estimates how much was missed (backlog.h). If
 * the request fails, the old size is kept, and the next round notices a member
 * that no longer responds. */
static void update_baseline(struct capture *f)
{
	struct etcd_maintenance_status status;
	struct err ignored = ERR_INIT;
	int64_t now = clock_monotonic_ms();

	if (f->baseline_revision == f->recorder.last ||
	    (f->baseline_ms != 0 && now - f->baseline_ms < BASELINE_MS))
		return;
	f->baseline_ms = now;
	if (etcd_maintenance_status(f->client, f->endpoint, &status,
	                            &ignored) < 0)
		return;
	f->baseline_revision = f->recorder.last;
	backlog_save_baseline(&f->lock, status.db_in_use);
}

/* Fail if the member has hung or lost quorum for too long, so that another
 * member is tried. `safe_ms` is the shared state's value before the round. */
static int check_progress(struct capture *f, int64_t safe_ms, struct err *e)
{
	if (f->task->state->safe_ms != safe_ms) {
		f->why = (struct err)ERR_INIT;
		f->deadline = wait_begin(WAIT_FOLLOW);
		update_baseline(f);
		return 0;
	}
	if (wait_left(&f->deadline) > 0)
		return 0;
	if (f->why.kind == ERR_NONE)
		return capture_watch_silent(f, e);
	*e = f->why;
	e->kind = ERR_REMOTE;
	return -1;
}

static int record_round(struct capture *f, bool end, struct err *e)
{
	struct recorder *r = &f->recorder;
	bool responds = true;

	if (take_rows(f, e) < 0)
		return -1;
	if (!end && r->checkpoint.revision == 0)
		responds = capture_watch_checkpoint(f, &f->why) == 0;
	watch_thread_wait(f->watch, r->checkpoint.revision, ARRIVE_MS);
	if (watch_thread_take(f->watch, &f->rows, e) < 0 ||
	    take_rows(f, e) < 0 || (responds && request_leases(f, e) < 0))
		return -1;
	if (!f->rows.cut && recorder_flush(r, end, e) < 0)
		return -1;
	/* Restart if the watch is far behind. etcd would serve it from its
	 * history, which blocks writes (backlog.h). */
	if (!end && r->checkpoint.revision > r->last + LAG_MAX)
		return err_set(e, ERR_REMOTE, "the watch has fallen %" PRIu64
		               " revisions behind, and is restarted",
		               r->checkpoint.revision - r->last);
	return 0;
}

static int follow(struct capture *f, struct err *e)
{
	struct capture_state *state = f->task->state;

	f->deadline = wait_begin(WAIT_FOLLOW);
	for (;;) {
		bool end = settings_stop != 0;
		int64_t safe_ms = state->safe_ms;

		if (record_round(f, end, e) < 0) {
			if (e->kind == ERR_CORRUPT || e->kind == ERR_LIMIT)
				state->attempts++;
			return -1;
		}
		if (end)
			return 0;
		if (check_progress(f, safe_ms, e) < 0)
			return -1;
		if (f->leases_fail ||
		    lease_queue_next(&f->recorder.leases) == 0)
			watch_thread_wait(f->watch, UINT64_MAX, SECTION_MS);
	}
}

/* ---- the process ---- */

static int open_all(struct capture *f, struct buf *password, char node[256],
                    struct err *e)
{
	const struct settings *s = f->task->settings;
	struct take_options o;

	if (etcd_flags_password(&s->etcd, password, e) < 0)
		return -1;
	settings_take(s, settings_node(s, node), password->data, &o);
	f->etcd = o.etcd;
	f->recorder.o.node = o.node;
	f->dir = open(s->dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	if (f->dir < 0)
		return err_sys(e, "cannot open directory '%s'", s->dir);
	f->baseline = backlog_load_baseline(f->dir);
	/* The capture process of a killed daemon may still be writing its last
	 * section. */
	if (lock_wait(&f->lock, s->dir, REPOSITORY_CHANGES, WAIT_FOLLOW,
	              &settings_stop, e) < 0)
		return -1;
	backlog_save_baseline(&f->lock, f->baseline);
	f->recorder.o.dir = f->dir;
	if (settings_encrypts(s))
		f->recorder.o.recipients = s->recipients;
	f->recorder.o.signing_key_file = o.signing_key_file;
	f->client = etcd_client_new(&f->etcd, e);
	if (f->client == NULL)
		return -1;
	f->endpoint = f->task->endpoint % etcd_client_count(f->client);
	return 0;
}

void capture_run(const struct capture_task *task, struct child_result *out)
{
	struct capture *f = calloc(1, sizeof(*f));
	AUTO(file_wipe) struct buf password = BUF_INIT(BUF_MAX_LINE);
	char node[256];

	if (f == NULL) {
		(void)err_nomem(&out->err);
		return;
	}
	f->task = f->recorder.task = task;
	f->lock = (struct lock)LOCK_INIT;
	f->dir = -1;
	out->ok = open_all(f, &password, node, &out->err) == 0 &&
	          begin(f, &out->err) == 0 && follow(f, &out->err) == 0;
	watch_thread_stop(f->watch);
	buf_close(&f->rows.data);
	recorder_close(&f->recorder);
	etcd_client_free(f->client);
	fd_close(&f->dir);
	lock_drop(&f->lock);
	free(f);
}
