/* recorder.c - write watch events to the change log in timed sections. */
#include "snapshotd/capture/recorder.h"

#include "snapshotd/capture/timeline_follow.h"
#include "snapshotd/repository/changelog_retention.h"
#include "util/base/clock.h"

enum {
	HEARTBEAT_MS = 2000,            /* between sections without changes */
	LATE_MS = 2000,                 /* checkpoints are about 500 ms apart */
	SECTION_BYTES = 4 << 20,        /* uncompressed */
	FILE_MS = CHANGELOG_RETENTION_FILE_S * 1000,
};

static int begin_file(struct recorder *r, uint64_t after, struct err *e)
{
	struct capture_state *state = r->task->state;
	struct changelog_writer *next;

	state->file = 0;
	if (changelog_writer_new(&next, &r->o, after,
	                         clock_wall_ns() / CLOCK_MS, e) < 0)
		return -1;
	state->file = capture_mark(changelog_writer_name(next));
	changelog_writer_free(r->out);
	r->out = next;
	r->file_ms = r->section_ms = clock_monotonic_ms();
	r->last = after;
	state->revision = after;
	lease_queue_forget(&r->leases);
	return after < r->backlog_until
	       ? changelog_writer_late(r->out, r->complete_ms, e) : 0;
}

int recorder_begin(struct recorder *r, uint32_t crc, struct err *e)
{
	r->o.after_crc = crc;
	r->o.after_ms = r->complete_ms = r->checkpoint.wall_ms;
	r->last_ms = 0;
	r->backlog_until = 0;
	return begin_file(r, r->checkpoint.revision, e);
}

int recorder_resume(struct recorder *r,
                    const struct changelog_reader_extent *log,
                    uint64_t backlog_until, struct err *e)
{
	r->o.cluster_id = log->head.cluster_id;
	r->o.chain = log->head.chain;
	r->o.after_crc = log->last_crc;
	r->o.after_ms = log->end_ms;
	r->complete_ms = log->complete_ms;
	r->backlog_until = backlog_until;
	/* Nothing was missed, so the log is complete up to the checkpoint. */
	if (log->last == r->checkpoint.revision)
		r->o.after_ms = r->complete_ms = r->checkpoint.wall_ms;
	return begin_file(r, log->last, e);
}

int recorder_check_space(const struct recorder *r, struct err *e)
{
	const struct capture_task *t = r->task;
	struct disk_space_rule rule = t->space;

	rule.db_bytes = t->state->db_bytes;
	if (disk_space_check(&rule, t->settings->dir, t->snapshot_bytes,
	                     e) == 0)
		return 0;
	if (!disk_space_was_short(e))
		return -1;
	/* A text without figures stays the same, so it is logged only once. */
	return err_set(e, ERR_REFUSED, "the disk is too full: its remaining "
	               "space is needed for the reserve and the next snapshot");
}

static bool reaches_checkpoint(const struct recorder *r)
{
	return r->checkpoint.revision != 0 && r->last >= r->checkpoint.revision;
}

static bool is_late(const struct recorder *r)
{
	uint64_t written = r->task->state->revision;

	if (r->last == written && reaches_checkpoint(r))
		return false;
	return written < r->backlog_until ||
	       r->last_ms - r->complete_ms > LATE_MS;
}

/* Writing to a deleted file would succeed, and protect nothing. */
static int check_file(const struct recorder *r, struct err *e)
{
	char path[PATH_MAX];
	struct stat st;

	(void)snprintf(path, sizeof(path), "%s/%s", r->task->settings->dir,
	               changelog_writer_name(r->out));
	if (stat(path, &st) < 0)
		return errno == ENOENT
		       ? err_set(e, ERR_MISSING, "'%.300s' was deleted", path)
		       : err_sys(e, "cannot access '%.300s'", path);
	if ((uint64_t)st.st_size < changelog_writer_size(r->out))
		return err_set(e, ERR_MISSING, "'%.300s' was truncated", path);
	return 0;
}

/* Write the pending changes as a section. Readers assume that the log has every
 * change up to a section's timestamp. So use the last time at which etcd
 * confirmed that, and not the current time: a member that has stopped
 * responding may be withholding newer changes. */
static int write_section(struct recorder *r, struct err *e)
{
	struct capture_state *state = r->task->state;
	int64_t time_ms = reaches_checkpoint(r) ? r->checkpoint.wall_ms
	                                        : r->complete_ms;
	const bool late = is_late(r);

	if ((r->last > state->revision && recorder_check_space(r, e) < 0) ||
	    check_file(r, e) < 0 ||
	    timeline_follow_check(r->task->settings->dir, r->o.timeline,
	                          e) < 0 ||
	    (late && changelog_writer_late(r->out, r->complete_ms, e) < 0) ||
	    changelog_writer_section(r->out, time_ms, e) < 0)
		return -1;
	r->section_ms = clock_monotonic_ms();
	r->o.after_ms = time_ms > r->last_ms ? time_ms : r->last_ms;
	state->revision = changelog_writer_revision(r->out, &r->o.after_crc);
	/* Readers exclude the instant at which late changes end. */
	state->until_ms = late ? time_ms - 1 : time_ms;
	return 0;
}

int recorder_flush(struct recorder *r, bool force, struct err *e)
{
	const bool due = force || changelog_writer_pending(r->out) > 0 ||
	                 (reaches_checkpoint(r) &&
	                  clock_monotonic_ms() - r->section_ms >= HEARTBEAT_MS);

	if (due && write_section(r, e) < 0)
		return -1;
	if (reaches_checkpoint(r)) {
		r->complete_ms = r->checkpoint.wall_ms;
		r->task->state->safe_ms = r->checkpoint.monotonic_ms;
		r->task->state->attempts = 0;
		r->checkpoint.revision = 0;
	}
	if (due && (changelog_writer_is_full(r->out) ||
	            r->section_ms - r->file_ms >= FILE_MS))
		return begin_file(r, r->last, e);
	return 0;
}

/* Return true if a new section must start before the row `next`. This limits
 * the size of a section, and separates the changes that were caught up after a
 * restart from live ones, whose times are known more precisely. */
static bool ends_section(const struct recorder *r, const struct revision *next)
{
	return next->sub == 0 && (r->last == r->backlog_until ||
	       changelog_writer_pending(r->out) >= SECTION_BYTES);
}

int recorder_row(struct recorder *r, const struct revision *at,
                 const void *value, size_t len, int64_t at_ms, struct err *e)
{
	struct record record;

	if ((ends_section(r, at) && recorder_flush(r, false, e) < 0) ||
	    changelog_writer_row(r->out, at, value, len, at_ms, e) < 0)
		return -1;
	r->task->state->row_bytes += len;
	r->last = at->main;
	r->last_ms = at_ms;
	if (at->tombstone) {
		lease_queue_note_delete(&r->leases);
		return 0;
	}
	return record_parse(&record, value, len)
	       ? lease_queue_note_put(&r->leases, &record, e) : 0;
}

void recorder_close(struct recorder *r)
{
	changelog_writer_free(r->out);
	r->out = NULL;
	lease_queue_close(&r->leases);
}
