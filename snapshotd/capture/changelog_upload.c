/* changelog_upload.c - upload change log files to a destination as they
 * grow. */
#include "snapshotd/capture/changelog_upload.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "backup/changelog/changelog_index.h"
#include "backup/store/store_url.h"
#include "snapshotd/conf/destinations.h"
#include "snapshotd/conf/reserve.h"
#include "util/base/array.h"
#include "util/base/clock.h"
#include "util/base/log.h"
#include "util/base/str.h"
#include "util/files/dir_iter.h"
#include "util/files/file.h"

enum {
	BUCKET_MS = 10000,              /* each upload is a billed request */
	IDLE_BUCKET_MS = 60000,         /* if there are only heartbeats */
	POLL_MS = 40,                   /* check for new data this often */
	IDLE_MS = 5000,                 /* rescan the directory when idle */
};

struct file {
	char name[STORE_NAME_MAX + 1];
	uint64_t sent;                  /* bytes at the destination */
	uint64_t confirmed;             /* the highest value of `sent` */
	/* The copy has lost confirmed bytes, or cannot be extended. */
	_Bool is_short, is_damaged;
	/* `sent` was initialised from the destination's listing. */
	_Bool known;
	_Bool in_pieces;
	_Bool done, seen;               /* fully uploaded; still exists
	                                 * locally */
};

struct shipper {
	const struct changelog_upload_task *task;
	const char *node;
	int dir;
	struct store *to;
	struct store_list remote;        /* the last listing */
	const char *last_remote;         /* this node's last upload, or NULL */
	struct file *files;             /* sorted by name */
	size_t count, capacity;
	unsigned char *bytes;           /* STORE_BYTES_MAX */
	unsigned compares;              /* the last request that was served */
	_Bool may_repair, has_repaired; /* since the last listing */
	/* Of the last upload: its start, capture_state.file, and whether it had
	 * no new revision. */
	int64_t sent_ms;
	uint64_t sent_file;
	_Bool was_idle;
};

int64_t changelog_upload_every_ms(const struct destination *p)
{
	return p->changes_ms == 0 && store_url_is_bucket(p->at) ? BUCKET_MS
	       : p->changes_ms;
}

int64_t changelog_upload_turn_ms(int64_t wall_ms, int64_t every_ms,
                                 unsigned turn, unsigned nodes)
{
	const int64_t offset_ms = every_ms * turn / nodes;

	return every_ms - (wall_ms % every_ms + every_ms - offset_ms) %
	                  every_ms;
}

/* ---- local files ---- */

/* Both item types have the name as their first field. */
static int by_name(const void *a, const void *b)
{
	return strcmp(a, b);
}

static void *find(const char *name, void *list, size_t count, size_t size)
{
	return count == 0 ? NULL : bsearch(name, list, count, size, by_name);
}

static int note_file(struct shipper *s, const char *name, size_t sorted,
                     struct err *e)
{
	struct file *f = find(name, s->files, sorted, sizeof(*f));

	if (f == NULL && !capture_is_own(s->node, name))
		return 0;
	if (f == NULL) {
		f = array_grow(s->files, s->count, &s->capacity, sizeof(*f));
		if (f == NULL)
			return err_nomem(e);
		s->files = f;
		f += s->count++;
		*f = (struct file){ .sent = 0 };
		str_copy_upto(f->name, sizeof(f->name), name, strlen(name));
	}
	f->seen = 1;
	return 0;
}

static int read_dir(struct shipper *s, struct err *e)
{
	size_t sorted = s->count, kept = 0;
	struct dir_iter all;
	const char *name;
	int rc = 0;

	if (dir_iter_open(&all, s->dir, e) < 0)
		return -1;
	while (rc == 0 && (name = dir_iter_next(&all)) != NULL)
		rc = note_file(s, name, sorted, e);
	for (size_t i = 0; i < s->count; i++)
		if (s->files[i].seen) {
			s->files[i].seen = 0;
			s->files[kept++] = s->files[i];
		}
	s->count = kept;
	if (kept > 1)
		qsort(s->files, kept, sizeof(*s->files), by_name);
	return dir_iter_close(&all, rc, e);
}

/* ---- how much the destination already has ---- */

/* The dates in the names are out of order after a clock was set back. Resending
 * the wrong file would renew its modification time and postpone its expiry. */
const char *changelog_upload_last_written(const struct store_list *remote,
                                          const char *node)
{
	const struct store_item *last = NULL;
	uint64_t revision = 0;
	struct name n;

	for (size_t i = 0; i < remote->count; i++) {
		const struct store_item *it = &remote->items[i];

		if (!capture_is_own(node, it->name) ||
		    !name_parse_changelog(it->name, &n))
			continue;
		if (last == NULL || it->mtime > last->mtime ||
		    (it->mtime == last->mtime && n.revision >= revision)) {
			last = it;
			revision = n.revision;
		}
	}
	return last != NULL ? last->name : NULL;
}

/* Check that the remote file is an upload of the local one, and not another
 * daemon's file with the same name: compare the random chain ID and the time in
 * their headers. */
static int check_head(struct shipper *s, const struct store_item *remote,
                      int fd, struct err *e)
{
	struct changelog_format_head copy;
	struct changelog_reader_extent own;

	if (changelog_index_head(s->to, remote, &copy, e) < 0 ||
	    changelog_reader_measure(fd, &own, e) < 0)
		return -1;
	if (copy.chain == own.head.chain && copy.time_ms == own.head.time_ms)
		return 0;
	(void)err_set(e, ERR_REFUSED,
	              "the destination has a different file with this name");
	return err_hint(e, "give each daemon that uses this destination a "
	                "unique 'node'");
}

/* The local file may replace uploaded bytes only if it is still intact. */
static int check_original(int fd, uint64_t sent, struct err *e)
{
	struct changelog_reader_extent own;

	if (changelog_reader_check(fd, &own, e) < 0)
		return -1;
	if (!own.damaged && own.size + own.rest >= sent)
		return 0;
	return err_set(e, ERR_CORRUPT, "the local file is damaged; check the "
	               "disk");
}

static int read_progress(struct shipper *s, struct file *f, int fd,
                         uint64_t size, struct err *e)
{
	const struct store_item *remote = find(f->name, s->remote.items,
	                                       s->remote.count,
	                                       sizeof(*remote));
	struct err damage = ERR_INIT;   /* the copy then stays as it is */
	struct store_item item;

	f->known = 1;
	f->sent = 0;
	f->in_pieces = f->is_damaged = 0;
	f->is_short = remote == NULL && f->confirmed > 0;
	/* Segments in a directory, copied from a bucket, cannot be extended. */
	if (remote == NULL ||
	    (remote->in_pieces && !store_uses_segments(s->to)))
		return 0;
	f->sent = remote->size;
	f->in_pieces = remote->in_pieces;
	if (remote->size == size && !remote->in_pieces &&
	    remote->name != s->last_remote)
		return 0;
	if (check_head(s, remote, fd, e) < 0) {
		f->is_damaged = e->kind == ERR_CORRUPT;
		return f->is_damaged ? 0 : -1;
	}
	if (remote->in_pieces && store_stat(s->to, f->name, &item, e) < 0)
		return -1;
	/* A whole object takes precedence over any segments after it. */
	f->is_damaged = store_uses_segments(s->to) && !remote->in_pieces &&
	                remote->size < size;
	f->is_short = (remote->in_pieces ? item.size : f->sent) < f->confirmed;
	if (remote->in_pieces)
		f->sent = item.size;
	/* The last block may not have reached the remote disk: resend it. */
	else if (!store_uses_segments(s->to) &&
	         check_original(fd, 0, &damage) == 0)
		f->sent = f->sent > STORE_BYTES_MAX + CHANGELOG_FORMAT_HEAD
		          ? f->sent - STORE_BYTES_MAX : CHANGELOG_FORMAT_HEAD;
	return 0;
}

/* ---- uploading ---- */

/* Sync the local file before uploading from it. Otherwise a power loss could
 * leave the destination with changes that the local file lacks, and the next
 * file, which resumes where the local one ends, would overlap them. */
static int send_rest(struct shipper *s, struct file *f, int fd, uint64_t size,
                     struct err *e)
{
	if (f->sent < size && fdatasync(fd) < 0)
		return err_sys(e, "cannot sync the file");
	while (f->sent < size) {
		uint64_t left = size - f->sent;
		const struct store_bytes b = {
			.at = f->sent, .data = s->bytes,
			.len = left < STORE_BYTES_MAX ? left : STORE_BYTES_MAX,
		};

		if (file_read_at(fd, s->bytes, b.len, b.at) != (ssize_t)b.len)
			return err_sys(e, "cannot read the file");
		/* This can overwrite only bytes of the same file, because
		 * read_progress() has compared the headers. */
		if (store_append(s->to, f->name, &b, e) < 0)
			return -1;
		f->sent += b.len;
		f->in_pieces = store_uses_segments(s->to);
		if (settings_stop != 0 && f->sent < size)
			return err_set(e, ERR_STOPPED, "stopped by a signal");
	}
	return 0;
}

/* In S3, a growing file is uploaded as many small objects (segments.h).
 * Replace them with one object now that the file is complete. If that fails,
 * they remain usable. */
static void join(struct shipper *s, const struct file *f, int fd)
{
	const struct destination *p = s->task->dest;
	struct err e = ERR_INIT;

	if (check_original(fd, f->sent, &e) < 0 ||
	    store_join(s->to, f->name, fd, !p->append_only, &e) < 0)
		log_say(LOG_WARN_LINE, "pieces-stay",
		        LOG_TEXT("place", destination_name(p)),
		        LOG_TEXT("file", f->name), LOG_TEXT("error", e.text),
		        LOG_TEXT("destination", destination_name(p)));
}

/* Decide about a copy that is missing, short or damaged.  Return 1 if the file
 * is to be left as it is. */
static int prepare_repair(struct shipper *s, struct file *f, int fd,
                          const struct stat *st, _Bool grows, struct err *e)
{
	struct changelog_upload_state *state = s->task->state;
	struct err damage = ERR_INIT;   /* verifying the log reports it */

	if (!grows && !f->is_damaged && st->st_mtime < state->needed_from)
		return 1;
	if ((!grows && !s->may_repair) ||
	    (f->is_damaged && (s->task->dest->append_only ||
	                       check_original(fd, f->sent, &damage) < 0))) {
		state->unrepaired++;
		return 1;
	}
	if (!grows && !s->has_repaired)
		throttle_note(&state->repairs, clock_monotonic_ms());
	s->has_repaired |= !grows;
	if (!f->is_damaged)
		return 0;
	/* The copy is unusable, and the local file has just been verified.  If
	 * the credentials cannot delete it, later files must still follow. */
	if (store_remove(s->to, f->name, e) == 0) {
		f->sent = 0;
		f->in_pieces = 0;
		return 0;
	}
	state->unrepaired++;
	return e->kind == ERR_REMOTE ? -1 : 1;
}

static void note_sent(const struct shipper *s, struct file *f)
{
	f->confirmed = f->sent;
	if (!f->is_short && !f->is_damaged)
		return;
	s->task->state->repaired++;
	log_say(LOG_WARN_LINE, "copy-repaired",
	        LOG_TEXT("destination", destination_name(s->task->dest)),
	        LOG_TEXT("file", f->name),
	        LOG_TEXT("reason", f->is_damaged ? "it was damaged"
	                 : "it was missing or incomplete"));
	f->is_short = f->is_damaged = 0;
}

static int ship_open(struct shipper *s, struct file *f, int fd, _Bool grows,
                     struct err *e)
{
	struct stat st;
	uint64_t size;

	if (fstat(fd, &st) < 0)
		return err_sys(e, "cannot stat the file");
	size = (uint64_t)st.st_size;
	if (!S_ISREG(st.st_mode) || size < CHANGELOG_FORMAT_HEAD)
		return 0;
	if (!f->known) {
		int rc = read_progress(s, f, fd, size, e);

		if (rc == 0 && (f->is_short || f->is_damaged))
			rc = prepare_repair(s, f, fd, &st, grows, e);
		f->done = rc == 1;
		if (rc != 0)
			return rc < 0 ? -1 : 0;
	}
	if (size > f->sent &&
	    reserve_check_copy(s->task->settings, s->to, size - f->sent, e) < 0)
		return -1;
	if (!grows && f->sent == 0) {
		if (store_put(s->to, f->name, fd, e) < 0)
			return -1;
		f->sent = size;
	} else if (send_rest(s, f, fd, size, e) < 0) {
		return -1;
	}
	note_sent(s, f);
	if (grows || (f->in_pieces && settings_stop != 0))
		return 0;
	if (f->in_pieces)
		join(s, f, fd);
	f->done = 1;
	return 0;
}

/* Upload the new part of one file. It is not an error if the file was just
 * pruned. */
static int ship(struct shipper *s, struct file *f, _Bool grows, struct err *e)
{
	int rc, fd = openat(s->dir, f->name, O_RDONLY | O_NOFOLLOW |
	                    O_NONBLOCK | O_CLOEXEC);

	if (fd < 0)
		return errno == ENOENT || errno == ELOOP ? 0
		       : err_sys(e, "cannot open '%s'", f->name);
	rc = ship_open(s, f, fd, grows, e);
	(void)close(fd);
	return rc < 0 ? err_wrap(e, "'%s'", f->name) : 0;
}

static int ship_all(struct shipper *s, struct err *e)
{
	const struct capture_state *from = s->task->capture;
	struct changelog_upload_state *state = s->task->state;
	const int64_t safe_ms = from->safe_ms, until_ms = from->until_ms;
	const uint64_t revision = from->revision;
	_Bool is_complete = 1;
	uint64_t growing;

	s->sent_ms = clock_monotonic_ms();
	if (read_dir(s, e) < 0)
		return -1;
	/* Find out which file is being written only after listing the
	 * directory, so that all other listed files are complete. If that is
	 * unknown, assume that the last file, and any partly uploaded one, may
	 * still grow. */
	growing = from->file;
	for (size_t i = 0; i < s->count; i++) {
		struct file *f = &s->files[i];
		_Bool grows = growing == 0 ? i + 1 == s->count || f->sent > 0
		              : capture_mark(f->name) == growing;

		if (!f->done && ship(s, f, grows, e) < 0)
			return -1;
		is_complete &= !grows || !f->is_damaged;
	}
	s->was_idle = revision == state->revision;
	s->sent_file = growing;
	state->good_ms = clock_monotonic_ms();
	if (!is_complete)
		return 0;
	state->safe_ms = safe_ms;
	state->until_ms = until_ms;
	state->revision = revision;
	return 0;
}

/* ---- the process ---- */

static void wait_for_more(const struct shipper *s, int64_t since_ms)
{
	const struct changelog_upload_state *state = s->task->state;
	const unsigned turn = state->turn, nodes = state->nodes;
	int64_t every = changelog_upload_every_ms(s->task->dest), waited;

	if (every > 0 && turn < nodes && nodes > 1) {
		since_ms = clock_monotonic_ms();
		every = changelog_upload_turn_ms(clock_wall_ns() / CLOCK_MS,
		                                 every, turn, nodes);
	}
	while (settings_stop == 0 &&
	       ((waited = clock_monotonic_ms() - since_ms) < every ||
	        (s->task->capture->safe_ms == state->safe_ms &&
	         waited < every + IDLE_MS)))
		clock_pause(waited < every ? (unsigned)(every - waited)
		                           : POLL_MS);
}

/* Heartbeats only extend the recovery window, so a bucket gets them less often.
 * One upload follows the last revision, for the TTLs of its leases. */
static _Bool skips_idle(const struct shipper *s)
{
	const struct capture_state *from = s->task->capture;
	struct changelog_upload_state *state = s->task->state;
	const int64_t safe_ms = from->safe_ms;

	if (s->task->dest->changes_ms != 0 || !store_uses_segments(s->to) ||
	    !s->was_idle || from->revision != state->revision ||
	    from->file != s->sent_file ||
	    clock_monotonic_ms() - s->sent_ms >= IDLE_BUCKET_MS - BUCKET_MS / 2)
		return 0;
	state->safe_ms = safe_ms;
	return 1;
}

/* The destination is opened again, because a share may have been remounted.
 * Signals must not interrupt requests: the last changes are uploaded during
 * shutdown. */
static int compare(struct shipper *s, struct err *e)
{
	const struct changelog_upload_task *t = s->task;

	s->compares = t->state->compares;
	s->may_repair = throttle_wait_ms(&t->state->repairs,
	                                 t->settings->reconcile_ms,
	                                 clock_monotonic_ms()) == 0;
	s->has_repaired = s->was_idle = 0;
	s->last_remote = NULL;
	t->state->unrepaired = 0;
	for (size_t i = 0; i < s->count; i++)
		s->files[i].known = s->files[i].done = 0;
	store_list_clear(&s->remote);
	store_close(s->to);
	s->to = NULL;
	if (destinations_open(&s->to, t->settings, t->dest, NULL, e) < 0)
		return -1;
	return store_list(s->to, &s->remote, e);
}

static int run_round(struct shipper *s, _Bool is_last, struct err *e)
{
	if (!is_last && s->compares != s->task->state->compares &&
	    compare(s, e) < 0)
		return -1;
	if ((!is_last && skips_idle(s)) || ship_all(s, e) == 0)
		return 0;
	/* A directory reports at once that the copy has disappeared. */
	if (e->kind != ERR_MISSING || compare(s, e) < 0)
		return -1;
	return ship_all(s, e);
}

static int open_all(struct shipper *s, struct err *e)
{
	const char *dir = s->task->settings->dir;

	s->bytes = malloc(STORE_BYTES_MAX);
	if (s->bytes == NULL)
		return err_nomem(e);
	s->dir = open(dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	if (s->dir < 0)
		return err_sys(e, "cannot open directory '%s'", dir);
	if (compare(s, e) < 0)
		return -1;
	s->last_remote = changelog_upload_last_written(&s->remote, s->node);
	return 0;
}

void changelog_upload_run(const struct changelog_upload_task *task,
                          struct child_result *out)
{
	char node[256];
	struct shipper s = {
		.task = task, .node = settings_node(task->settings, node),
		.dir = -1, .remote = STORE_LIST_INIT,
	};
	int rc = open_all(&s, &out->err);

	while (rc == 0 && !out->ok) {
		int64_t begun = clock_monotonic_ms();
		_Bool is_last = settings_stop != 0;

		rc = run_round(&s, is_last, &out->err);
		out->ok = rc == 0 && is_last;
		if (rc == 0)
			wait_for_more(&s, begun);
	}
	store_list_clear(&s.remote);
	store_close(s.to);
	if (s.dir >= 0)
		(void)close(s.dir);
	free(s.files);
	free(s.bytes);
}
