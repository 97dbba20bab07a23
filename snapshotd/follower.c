#include "follower.h"

#include <fcntl.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/crc32c.h"
#include "base/cut.h"
#include "base/digest.h"
#include "base/log.h"
#include "base/wait.h"
#include "changes/changes_in.h"
#include "changes/changes_out.h"
#include "etcd/etcd_kv.h"
#include "etcd/etcd_watch.h"
#include "etcd/watch_thread.h"
#include "files/file.h"
#include "files/listing.h"
#include "folder_work.h"
#include "leases.h"
#include "mvcc/record.h"
#include "snapshot/name.h"

enum {
	/* etcd reads so many revisions for a watch in one go; with more to read
	 * it holds up all who write. */
	BEHIND_MAX = 1000,
	SECTION_MS = 500,
	LIFE_MS = 60000,                /* a section without changes */
	ARRIVE_MS = 200,                /* what was asked for comes after it */
	LEASES_MS = 200,                /* for questions, in each round */
	FILE_MS = FOLLOWER_FILE_S * 1000,
	FILE_BYTES = 64 << 20,
	NAME_ROOM = NAME_MAX_LEN + sizeof(NAME_CHANGES),
};

struct follower {
	const struct follower_task *task;
	struct etcd_client_options etcd;
	struct etcd_client *ask;
	size_t endpoint;
	struct watch_thread *watch;
	struct watch_thread_rows rows;
	struct lock lock;
	int dir;
	struct changes_out_options o;   /* of the next file */
	struct changes_out *out;
	int64_t file_ms, section_ms;    /* when they were made */
	_Bool fresh;                    /* rows that are in no section yet */
	/* etcd's revision at that time; 0: it is on the disk already. */
	int64_t asked_ms, revision;
	struct wait patience;           /* with this member */
	struct err why;                 /* what it said last */
	struct leases leases;
};

static int64_t wall_ms(void)
{
	return clock_wall_ns() / CLOCK_MS;
}

uint64_t follower_mark(const char *name)
{
	return UINT64_C(1) << 32 | crc32c_update(0, name, strlen(name));
}

_Bool follower_is_own(const char *node, const char *name)
{
	char stem[NAME_MAX_LEN + 1];
	struct name own, n;

	if (!name_parse_changes(name, &n))
		return 0;
	name_make(stem, 0, node, 0);
	return name_parse(stem, &own) && strcmp(n.node, own.node) == 0;
}

/* ---- where the last file ended ---- */

static _Bool measure(const struct follower *f, const char *name,
                     struct changes_in_extent *out)
{
	struct err e = ERR_INIT;
	int rc, fd = openat(f->dir, name, O_RDONLY | O_NOFOLLOW | O_NONBLOCK |
	                    O_CLOEXEC);

	if (fd < 0)
		return 0;
	rc = changes_in_measure(fd, out, &e);
	(void)close(fd);
	return rc == 0;
}

/* Names of one node sort by time. */
static int find_last(const struct follower *f, char out[NAME_ROOM],
                     struct err *e)
{
	struct listing all;
	const char *name;

	out[0] = '\0';
	if (listing_open(&all, f->dir, e) < 0)
		return -1;
	while ((name = listing_next(&all)) != NULL)
		if (follower_is_own(f->o.node, name) && strcmp(name, out) > 0)
			cut_copy(out, NAME_ROOM, name, strlen(name));
	return listing_close(&all, 0, e);
}

/* After the clock was set back, the chain has gone on under earlier names. */
static int find_later(const struct follower *f, struct changes_in_extent *last,
                      struct err *e)
{
	struct changes_in_extent x;
	struct listing all;
	const char *name;
	struct name n;

	if (listing_open(&all, f->dir, e) < 0)
		return -1;
	while ((name = listing_next(&all)) != NULL)
		if (name_parse_changes(name, &n) && n.revision > last->last &&
		    measure(f, name, &x) && x.head.chain == last->head.chain)
			*last = x;
	return listing_close(&all, 0, e);
}

/* A file that cannot be read is no reason not to begin another. */
static _Bool read_last(const struct follower *f, struct changes_in_extent *out)
{
	struct err e = ERR_INIT;
	char name[NAME_ROOM];

	return !f->task->state->anew && find_last(f, name, &e) == 0 &&
	       name[0] != '\0' && measure(f, name, out) &&
	       find_later(f, out, &e) == 0 && out->last_crc != 0;
}

/* ---- beginning ---- */

static int begin_file(struct follower *f, uint64_t after, struct err *e)
{
	struct changes_out *next;

	f->task->state->file = 0;
	if (changes_out_new(&next, &f->o, after, wall_ms(), e) < 0)
		return -1;
	f->task->state->file = follower_mark(changes_out_name(next));
	changes_out_free(f->out);
	f->out = next;
	f->file_ms = f->section_ms = clock_monotonic_ms();
	f->task->state->revision = after;
	leases_forget(&f->leases);
	return 0;
}

/* Does etcd have the same rows at the revision where the last file ended?  If
 * not, it was restored meanwhile, or has forgotten some. */
static int compare(struct follower *f, const struct changes_in_extent *last,
                   struct err *e)
{
	struct watch_thread_row row;
	uint32_t crc = 0;
	size_t at = 0;

	watch_thread_wait(f->watch, last->last, wait_ms(WAIT_FOLLOW));
	if (watch_thread_take(f->watch, &f->rows, e) < 0)
		return -1;
	while (watch_thread_next(&f->rows, &row) &&
	       row.revision.main == last->last) {
		crc = changes_file_crc(crc, &row.revision, row.value, row.len);
		at = f->rows.at;
	}
	f->rows.at = at;
	return crc == last->last_crc && f->rows.whole >= last->last ? 0
	       : err_set(e, ERR_CORRUPT, "revision %" PRIu64 " is not the one "
	                 "that was written down", last->last);
}

static int watch(struct follower *f, uint64_t from, uint64_t *out_revision,
                 struct err *e)
{
	if (watch_thread_start(&f->watch, &f->etcd, f->endpoint, from, e) < 0)
		return -1;
	return watch_thread_begun(f->watch, wait_ms(WAIT_FOLLOW),
	                          &f->o.cluster_id, out_revision, e);
}

/* What etcd said, or has, rules out that the last file goes on. */
static _Bool is_final(const struct err *e)
{
	return e->kind == ERR_REFUSED || e->kind == ERR_CORRUPT;
}

/* Go on behind the last file, if that can be (is_final). */
static int go_on(struct follower *f, const struct changes_in_extent *last,
                 struct err *e)
{
	uint64_t revision;
	int64_t now;

	if (etcd_kv_revision(f->ask, f->endpoint, &now, e) < 0)
		return -1;
	if ((uint64_t)now < last->last ||
	    (uint64_t)now - last->last > BEHIND_MAX)
		return err_set(e, ERR_REFUSED, "etcd is at revision %" PRId64
		               ", the last one that was written down is %"
		               PRIu64, now, last->last);
	if (watch(f, last->last, &revision, e) < 0)
		return -1;
	if (f->o.cluster_id != last->head.cluster_id)
		return err_set(e, ERR_REFUSED, "etcd is another cluster");
	if (compare(f, last, e) < 0)
		return -1;
	f->o.chain = last->head.chain;
	f->o.after_crc = last->last_crc;
	return begin_file(f, last->last, e);
}

static int begin_chain(struct follower *f, struct err *e)
{
	struct follower_state *state = f->task->state;
	uint64_t revision;

	f->o.after_crc = 0;
	if (digest_random(&f->o.chain, sizeof(f->o.chain), e) < 0 ||
	    watch(f, 0, &revision, e) < 0 ||
	    begin_file(f, revision, e) < 0)
		return -1;
	state->since = revision;
	state->cluster_id = f->o.cluster_id;
	state->chains++;
	state->anew = 0;
	return 0;
}

static int begin(struct follower *f, struct err *e)
{
	struct changes_in_extent last;
	_Bool on = read_last(f, &last);
	const uint64_t one = 1;

	if (on && go_on(f, &last, e) < 0) {
		if (!is_final(e))
			return -1;
		on = 0;
		f->task->state->holes++;
		log_say(LOG_WARN_LINE, "changes-missed",
		        LOG_U64("after", last.last), LOG_TEXT("why", e->text));
	}
	if (!on) {
		watch_thread_stop(f->watch);
		f->watch = NULL;
		if (begin_chain(f, e) < 0)
			return -1;
	}
	if (write(f->task->event, &one, sizeof(one)) < 0)
		return err_sys(e, "cannot tell the daemon");
	log_say(LOG_INFO_LINE, "following",
	        LOG_TEXT("endpoint", etcd_client_url(f->ask, f->endpoint)),
	        LOG_U64("after", f->task->state->revision),
	        LOG_TEXT("file", changes_out_name(f->out)));
	return 0;
}

/* ---- round after round ---- */

/* What is on the disk once this revision is, is all that etcd had confirmed by
 * now. */
static void ask(struct follower *f)
{
	int64_t now = clock_monotonic_ms();

	if (f->asked_ms == 0 &&
	    etcd_kv_revision(f->ask, f->endpoint, &f->revision, &f->why) == 0)
		f->asked_ms = now;
}

static int take_rows(struct follower *f, struct err *e)
{
	struct watch_thread_row row;
	struct record r;

	while (watch_thread_next(&f->rows, &row)) {
		if (changes_out_row(f->out, &row.revision, row.value, row.len,
		                    row.at_ms, e) < 0)
			return -1;
		f->fresh = 1;
		if (!row.revision.tombstone &&
		    record_parse(&r, row.value, row.len))
			leases_note(&f->leases, r.lease);
	}
	return 0;
}

/* A lease that no answer comes for has the life that unknown ones get. */
static int ask_leases(struct follower *f, struct err *e)
{
	struct wait w = wait_begin_ms(LEASES_MS);
	int64_t id, ttl;

	while (wait_left(&w) > 0 && (id = leases_next(&f->leases)) != 0) {
		if (etcd_watch_lease(f->ask, f->endpoint, id, &ttl,
		                     &f->why) < 0)
			return 0;
		if (ttl > 0 && changes_out_lease(f->out, id, ttl, e) < 0)
			return -1;
	}
	return 0;
}

/* Snapshots come first. */
static int check_room(const struct follower *f, struct err *e)
{
	struct statvfs fs;

	if (fstatvfs(f->dir, &fs) < 0)
		return err_sys(e, "cannot ask for the free space");
	if ((uint64_t)fs.f_bavail * fs.f_frsize >= f->task->reserve_bytes)
		return 0;
	return err_set(e, ERR_REFUSED, "the disk is too full: %" PRIu64
	               " bytes stay free for snapshots",
	               f->task->reserve_bytes);
}

static int write_section(struct follower *f, struct err *e)
{
	int64_t now = clock_monotonic_ms();
	uint64_t last;

	if (f->rows.cut || (!f->fresh && now - f->section_ms < LIFE_MS))
		return 0;
	if (check_room(f, e) < 0 ||
	    changes_out_section(f->out, wall_ms(), e) < 0)
		return -1;
	f->fresh = 0;
	f->section_ms = now;
	last = changes_out_revision(f->out, &f->o.after_crc);
	f->task->state->revision = last;
	return changes_out_size(f->out) < FILE_BYTES &&
	       now - f->file_ms < FILE_MS ? 0 : begin_file(f, last, e);
}

/* Another member may do better than one that hangs or has no majority. */
static int judge(struct follower *f, struct err *e)
{
	uint32_t ignored;

	if (f->asked_ms != 0 && (uint64_t)f->revision <=
	    changes_out_revision(f->out, &ignored)) {
		f->task->state->safe_ms = f->asked_ms;
		f->asked_ms = 0;
		f->why = (struct err)ERR_INIT;
		f->patience = wait_begin(WAIT_FOLLOW);
	}
	if (wait_left(&f->patience) > 0)
		return 0;
	return f->why.kind != ERR_NONE
	       ? err_set(e, ERR_REMOTE, "%s", f->why.text)
	       : err_set(e, ERR_REMOTE, "%s: it sends no changes",
	                 etcd_client_url(f->ask, f->endpoint));
}

static int follow(struct follower *f, struct err *e)
{
	f->patience = wait_begin(WAIT_FOLLOW);
	for (;;) {
		_Bool end = settings_stop != 0;

		if (!end)
			ask(f);
		watch_thread_wait(f->watch, f->asked_ms != 0
		                  ? (uint64_t)f->revision : 0, ARRIVE_MS);
		if (take_rows(f, e) < 0 ||
		    watch_thread_take(f->watch, &f->rows, e) < 0 ||
		    take_rows(f, e) < 0 || ask_leases(f, e) < 0 ||
		    write_section(f, e) < 0 || judge(f, e) < 0)
			return -1;
		if (end)
			return 0;
		watch_thread_wait(f->watch, UINT64_MAX, SECTION_MS);
	}
}

/* ---- the process ---- */

/* That of a daemon which was killed may be writing its last section. */
static int wait_for_turn(struct follower *f, struct err *e)
{
	struct wait w = wait_begin(WAIT_FOLLOW);
	int rc;

	while ((rc = lock_take(&f->lock, f->task->settings->dir,
	                       FOLDER_WORK_CHANGES, e)) < 0 &&
	       e->kind == ERR_BUSY && settings_stop == 0 && wait_more(&w))
		continue;
	return rc;
}

static int open_all(struct follower *f, struct buf *password, char node[256],
                    struct err *e)
{
	const struct settings *s = f->task->settings;
	struct take_options o;

	if (etcd_flags_password(&s->etcd, password, e) < 0)
		return -1;
	settings_take(s, settings_node(s, node), password->data, &o);
	f->etcd = o.etcd;
	f->o.node = o.node;
	f->dir = open(s->dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	if (f->dir < 0)
		return err_sys(e, "cannot open folder '%s'", s->dir);
	if (wait_for_turn(f, e) < 0)
		return -1;
	f->o.dir = f->dir;
	if (s->recipients != NULL && s->recipients[0] != '\0')
		f->o.recipients = s->recipients;
	f->ask = etcd_client_new(&f->etcd, e);
	if (f->ask == NULL)
		return -1;
	f->endpoint = f->task->endpoint % etcd_client_count(f->ask);
	return 0;
}

void follower_run(const struct follower_task *task, struct lasting_result *out)
{
	struct follower *f = calloc(1, sizeof(*f));
	struct buf password = BUF_INIT(BUF_MAX_LINE);
	char node[256];

	if (f == NULL) {
		(void)err_nomem(&out->err);
		return;
	}
	f->task = task;
	f->lock = (struct lock)LOCK_INIT;
	f->dir = -1;
	out->stopped = open_all(f, &password, node, &out->err) == 0 &&
	               begin(f, &out->err) == 0 && follow(f, &out->err) == 0;
	watch_thread_stop(f->watch);
	buf_close(&f->rows.data);
	changes_out_free(f->out);
	etcd_client_free(f->ask);
	if (f->dir >= 0)
		(void)close(f->dir);
	lock_drop(&f->lock);
	file_wipe(&password);
	free(f);
}
