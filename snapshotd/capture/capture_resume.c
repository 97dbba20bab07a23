/* capture_resume.c - resume the last chain, or find out why that is
 * impossible. */
#include "snapshotd/capture/capture_run.h"

#include "db/etcd/etcd_maintenance.h"
#include "db/etcd/etcd_watch.h"
#include "snapshotd/capture/backfill.h"
#include "snapshotd/capture/backlog.h"
#include "snapshotd/capture/timeline_follow.h"
#include "snapshotd/repository/repository.h"
#include "util/base/clock.h"
#include "util/base/log.h"
#include "util/base/str.h"
#include "util/files/dir_iter.h"
#include "util/files/fd.h"

enum {
	ATTEMPTS_MAX = 3,               /* see capture_state */
	NAME_SIZE = NAME_MAX_LEN + sizeof(NAME_CHANGES),
};

/* ---- where the last file ended ---- */

static int measure(const struct capture *f, const char *name,
                   struct changelog_reader_extent *out, struct err *e)
{
	AUTO_FD int fd = openat(f->dir, name, O_RDONLY | O_NOFOLLOW |
	                        O_NONBLOCK | O_CLOEXEC);

	if (fd < 0)
		return err_sys(e, "cannot open '%s'", name);
	if (changelog_reader_measure(CHANGELOG_READER_FD(fd), out, e) < 0)
		return err_wrap(e, "'%s'", name);
	return 0;
}

/* A crash while a file is being created leaves it without a header. */
static bool is_headless(const struct capture *f, const char *name)
{
	struct stat st;

	return fstatat(f->dir, name, &st, AT_SYMLINK_NOFOLLOW) == 0 &&
	       st.st_size < CHANGELOG_FORMAT_HEAD;
}

/* Find this node's newest change log. Its file names sort by time. */
static int find_last(const struct capture *f, char out[NAME_SIZE],
                     struct err *e)
{
	struct dir_iter all;
	const char *name;

	out[0] = '\0';
	if (dir_iter_open(&all, f->dir, e) < 0)
		return -1;
	while ((name = dir_iter_next(&all)) != NULL)
		if (capture_is_own(f->recorder.o.node, name) &&
		    strcmp(name, out) > 0 && !is_headless(f, name))
			str_copy_upto(out, NAME_SIZE, name, strlen(name));
	return dir_iter_close(&all, 0, e);
}

/* If the clock was set back, the chain continues in files with earlier
 * names. */
static int find_later(const struct capture *f,
                      struct changelog_reader_extent *last, struct err *e)
{
	struct err other = ERR_INIT;    /* the file may be any node's */
	struct changelog_reader_extent x;
	struct dir_iter all;
	const char *name;
	struct name n;

	if (dir_iter_open(&all, f->dir, e) < 0)
		return -1;
	while ((name = dir_iter_next(&all)) != NULL)
		if (name_parse_changelog(name, &n) && n.revision > last->last &&
		    measure(f, name, &x, &other) == 0 &&
		    x.head.chain == last->head.chain)
			*last = x;
	return dir_iter_close(&all, 0, e);
}

/* Find where this node's change log ends. If the last file is unreadable,
 * recording continues in a new chain, after a gap. */
static int read_last(struct capture *f, struct err *e)
{
	char name[NAME_SIZE];

	f->chain = CHAIN_NONE;
	if (find_last(f, name, e) < 0)
		return -1;
	if (name[0] == '\0' || f->task->state->new_chain)
		return 0;
	if (measure(f, name, &f->last, &f->chain_error) < 0) {
		f->chain = CHAIN_GAP;
		return 0;
	}
	f->chain = CHAIN_CONTINUES;
	return find_later(f, &f->last, e);
}

/* ---- continuing the last chain ---- */

/* Check whether etcd's history continues the change log. `crc` is the CRC of
 * etcd's rows at the last logged revision, and `all_rows` says that none of
 * them was compacted. */
static enum chain compare(struct capture *f, uint32_t crc, bool all_rows)
{
	const struct changelog_reader_extent *last = &f->last;

	if (crc == last->last_crc)
		return CHAIN_CONTINUES;
	if (all_rows) {
		(void)err_set(&f->chain_error, ERR_CORRUPT, "etcd has "
		              "different data at revision %" PRIu64 " than the "
		              "change log; it was probably restored",
		              last->last);
		return CHAIN_DIVERGED;
	}
	(void)err_set(&f->chain_error, ERR_REFUSED, "etcd has compacted "
	              "revision %" PRIu64 ", so it cannot be compared with the "
	              "change log", last->last);
	return CHAIN_GAP;
}

static int catch_up_by_watch(struct capture *f, struct err *e)
{
	uint64_t after = f->last.last;
	uint32_t crc = 0;
	bool all_rows;
	int rc;

	if (capture_watch_is_whole(f, after, &all_rows, e) < 0)
		return -1;
	rc = after == 1 ? capture_watch_from(f, 2, e)
	                : capture_watch_after(f, after, &crc, e);
	/* If a compaction has removed all rows of revision `after`, the watch
	 * skips it. Do not fail then: compare() reports a gap. */
	if (rc < 0 && (all_rows || after == 1 || settings_stop != 0 ||
	               (e->kind != ERR_CORRUPT &&
	                f->recorder.checkpoint.revision > after)))
		return -1;
	f->chain = compare(f, crc, all_rows);
	if (f->chain != CHAIN_CONTINUES)
		return 0;
	return recorder_resume(&f->recorder, &f->last,
	                       f->recorder.checkpoint.revision, e);
}

struct fill {
	struct recorder *recorder;
	int64_t at_ms;
};

static int fill_row(void *arg, const struct keyspace_row *row, struct err *e)
{
	const struct fill *fill = arg;

	return recorder_row(fill->recorder, &row->at, row->record, row->len,
	                    fill->at_ms, e);
}

/* Copy the missed revisions up to `until` from the snapshot to the change log.
 * Their exact times are unknown, but none is later than `at_ms`. */
static int fill(struct capture *f, struct backfill *b, uint64_t until,
                int64_t at_ms, const char *source, struct err *e)
{
	struct recorder *r = &f->recorder;
	struct fill how = { r, at_ms };

	if (recorder_resume(r, &f->last, r->checkpoint.revision, e) < 0 ||
	    backfill_leases(b, r->out, e) < 0 ||
	    backfill_rows(b, f->last.last + 1, until, fill_row, &how, e) < 0 ||
	    recorder_flush(r, false, e) < 0)
		return -1;
	log_say(LOG_INFO_LINE, "changes-backfilled",
	        LOG_U64("after", f->last.last), LOG_U64("until", until),
	        LOG_TEXT("source", source));
	return 0;
}

/* Choose where the temporary, unencrypted database is stored. If snapshots are
 * encrypted, it must stay out of the snapshot directory. */
static struct backfill new_backfill(const struct capture *f)
{
	struct backfill b = BACKFILL_INIT;

	b.dir = f->recorder.o.recipients != NULL ? tempfile_dir()
	                                         : f->task->settings->dir;
	b.space = f->task->space;
	b.snapshot_bytes = f->task->snapshot_bytes;
	return b;
}

/* Read the missed revisions from a new snapshot. Start the watch first, so that
 * the changes made during the download are not missed as well. */
static int catch_up_by_snapshot(struct capture *f, struct err *e)
{
	AUTO(backfill_close) struct backfill b = new_backfill(f);
	uint64_t after = f->last.last, until;
	int64_t at_ms;
	uint32_t crc;

	if (recorder_check_space(&f->recorder, e) < 0 ||
	    capture_watch_from(f, 0, e) < 0)
		return -1;
	watch_thread_hold(f->watch);
	f->task->state->attempts++;
	until = f->recorder.checkpoint.revision;
	at_ms = clock_wall_ns() / CLOCK_MS;
	if (backfill_fetch(&b, f->client, f->endpoint, e) < 0 ||
	    backfill_check(&b, after, until, &crc, e) < 0) {
		if (e->kind == ERR_REMOTE || e->kind == ERR_STOPPED)
			return -1;
		f->chain_error = *e;
		(void)err_wrap(&f->chain_error, "a backlog of %" PRIu64
		               " revisions is too large for a watch, and "
		               "cannot be read from a snapshot", until - after);
		f->chain = CHAIN_GAP;
		return 0;
	}
	f->chain = compare(f, crc, b.compacted < after);
	if (f->chain != CHAIN_CONTINUES)
		return 0;
	return fill(f, &b, until, at_ms,
	            etcd_client_url(f->client, f->endpoint), e);
}

/* Can the snapshot supply the revisions after the end of the change log? It
 * must be on the current timeline, because one from before a restore can match
 * the end of the log too. */
static bool may_continue(const struct capture *f,
                         const struct catalog_entry *en)
{
	return en->kind == CATALOG_ARCHIVE &&
	       (en->verdict == VERDICT_VERIFIED ||
	        en->verdict == VERDICT_UNPROVEN) &&
	       en->cluster_id == f->last.head.cluster_id &&
	       timeline_is_same(en->timeline, f->recorder.o.timeline) &&
	       en->revision > f->last.last &&
	       en->revision <= f->recorder.checkpoint.revision &&
	       en->hash_compact_revision <= (int64_t)f->last.last;
}

static int fill_from_file(struct capture *f, struct store *store,
                          const struct catalog_entry *en, struct err *e)
{
	struct backfill b = new_backfill(f);
	int64_t at_ms = (en->mtime + 1) * 1000;
	int64_t now_ms = clock_wall_ns() / CLOCK_MS;
	uint32_t crc = 0;
	int fd, rc;

	if (store_open(store, en->name, &fd, e) < 0)
		return -1;
	rc = backfill_unpack(&b, fd, e);
	(void)close(fd);
	if (rc == 0)
		rc = backfill_check(&b, f->last.last, b.revision, &crc, e);
	if (rc == 0 && crc != f->last.last_crc)
		rc = err_set(e, ERR_REFUSED, "it does not match the change log "
		             "at revision %" PRIu64, f->last.last);
	if (rc == 0)
		rc = fill(f, &b, b.revision, at_ms < now_ms ? at_ms : now_ms,
		          en->name, e);
	backfill_close(&b);
	if (rc < 0)
		return err_wrap(e, "'%s'", en->name);
	return measure(f, changelog_writer_name(f->recorder.out), &f->last, e);
}

/* Recover revisions that etcd has compacted from snapshots that were taken
 * while nothing was logged. This is skipped if snapshots are encrypted, because
 * the daemon has no private key. */
static int fill_from_directory(struct capture *f, struct err *e)
{
	AUTO(repository_close) struct repository repo = REPOSITORY_INIT;

	if (f->recorder.o.recipients != NULL)
		return 0;
	if (repository_open(&repo, f->task->settings, e) < 0)
		return -1;
	for (size_t i = 0; i < repo.list.count; i++)
		if (may_continue(f, &repo.list.entries[i]) &&
		    fill_from_file(f, repo.store, &repo.list.entries[i], e) < 0)
			return -1;
	return 0;
}

/* Find a source for the history after the last logged revision. */
static int find_history(struct capture *f, struct err *e)
{
	struct err failed = ERR_INIT;
	bool compacted;

	if (etcd_watch_is_compacted(f->client, f->endpoint, f->last.last,
	                            &compacted, e) < 0)
		return -1;
	if (!compacted)
		return 0;
	if (fill_from_directory(f, &failed) < 0)
		log_say(LOG_WARN_LINE, "backfill-failed",
		        LOG_TEXT("cause", err_word(failed.kind)),
		        LOG_TEXT("error", ERR_TEXT(&failed)));
	/* Reading the snapshots may have taken a while, so ask etcd again. */
	if (capture_watch_checkpoint(f, e) < 0 ||
	    etcd_watch_is_compacted(f->client, f->endpoint, f->last.last,
	                            &compacted, e) < 0)
		return -1;
	if (!compacted)
		return 0;
	(void)err_set(&f->chain_error, ERR_REFUSED, "etcd has compacted the "
	              "history after revision %" PRIu64 ", and no readable "
	              "snapshot contains it", f->last.last);
	f->chain = CHAIN_GAP;
	return 0;
}

/* Decide whether the last chain can be resumed, as far as that is possible
 * without reading rows from etcd. */
static enum chain check_position(struct capture *f, uint64_t cluster_id)
{
	const struct changelog_reader_extent *last = &f->last;
	uint64_t revision = f->recorder.checkpoint.revision;
	struct err *why = &f->chain_error;

	if (cluster_id != last->head.cluster_id) {
		(void)err_set(why, ERR_REFUSED,
		              "etcd has a different cluster ID");
		return CHAIN_DIVERGED;
	}
	if (revision < last->last) {
		(void)err_set(why, ERR_REFUSED, "etcd is at revision %" PRIu64
		              ", but the change log ends at %" PRIu64 "; etcd "
		              "was restored or has lost data", revision,
		              last->last);
		return CHAIN_DIVERGED;
	}
	if (timeline_precedes(last->head.timeline, f->recorder.o.timeline)) {
		(void)err_set(why, ERR_REFUSED, "etcd is on a new timeline; it "
		              "was restored or has lost data");
		return CHAIN_DIVERGED;
	}
	if (last->last_crc == 0 && last->last > 1) {
		(void)err_set(why, ERR_REFUSED, "the change log has no data of "
		              "revision %" PRIu64 " to compare with etcd",
		              last->last);
		return revision == last->last ? CHAIN_NONE : CHAIN_GAP;
	}
	if (f->task->state->attempts >= ATTEMPTS_MAX) {
		(void)err_set(why, ERR_LIMIT, "%d attempts to record the next "
		              "revisions failed; see the follow-failed events",
		              ATTEMPTS_MAX);
		return CHAIN_GAP;
	}
	return CHAIN_CONTINUES;
}

static int resume(struct capture *f, struct err *e)
{
	struct backlog backlog = { .log = &f->last, .baseline = f->baseline };
	struct etcd_maintenance_status status;

	if (etcd_maintenance_status(f->client, f->endpoint, &status, e) < 0)
		return -1;
	f->chain = check_position(f, status.cluster_id);
	if (f->chain == CHAIN_CONTINUES && find_history(f, e) < 0)
		return -1;
	if (f->chain != CHAIN_CONTINUES)
		return 0;
	backlog.revision = f->recorder.checkpoint.revision;
	backlog.in_use = status.db_in_use;
	return backlog_is_small(&backlog) ? catch_up_by_watch(f, e)
	                                  : catch_up_by_snapshot(f, e);
}

static int find_timeline(struct capture *f, struct err *e)
{
	const struct timeline_follow t = {
		.dir = f->task->settings->dir, .client = f->client,
		.endpoint = f->endpoint, .log = &f->last,
		.log_differs = f->chain == CHAIN_DIVERGED,
		.will_compare = f->chain == CHAIN_CONTINUES &&
		                f->last.last_crc != 0,
	};

	return timeline_follow_find(&t, &f->recorder.o.timeline,
	                            &f->recorder.o.resumed, e);
}

int capture_resume(struct capture *f, struct err *e)
{
	if (read_last(f, e) < 0 || find_timeline(f, e) < 0)
		return -1;
	if (f->chain != CHAIN_CONTINUES)
		return 0;
	if (capture_watch_checkpoint(f, e) < 0 || resume(f, e) < 0)
		return -1;
	/* Unless etcd's rows continue the change log, determine the timeline
	 * again with that knowledge. */
	return f->chain != CHAIN_CONTINUES ? find_timeline(f, e) : 0;
}
