/* changelog_copy.c - compare a change log file with its copy, and upload the
 * difference. */
#include "snapshotd/capture/changelog_copy.h"

#include "backup/archive/trust.h"
#include "backup/changelog/changelog_index.h"
#include "backup/store/store_recent.h"
#include "snapshotd/conf/destinations.h"
#include "snapshotd/conf/reserve.h"
#include "snapshotd/upload/read_back.h"
#include "util/base/clock.h"
#include "util/base/log.h"
#include "util/files/fd.h"
#include "util/files/file.h"

/* ---- how much the destination already has ---- */

/* If a known signer has signed the local file, a copy without such a signature
 * is damaged.  `len` covers its header and key. */
static int check_signature(struct changelog_copy_target *t,
                           struct store_item remote, uint64_t len, int fd,
                           struct err *e)
{
	struct changelog_reader_input in = {
		.fd = fd, .name = remote.name, .needs_signature = true,
	};
	const int is_required = trust_requires(t->to, e);
	struct err not_signed = ERR_INIT;       /* nor is its copy, then */
	struct changelog_format_head head;
	AUTO_FD int copy = -1;

	if (is_required <= 0)
		return is_required;
	if (changelog_reader_read_head(in, &head, &not_signed) < 0)
		return 0;
	if (remote.size > len)
		remote.size = len;
	if (store_open_ends(t->to, &remote, len, &copy, e) < 0)
		return -1;
	in.fd = copy;
	if (changelog_reader_read_head(in, &head, e) == 0)
		return 0;
	return e->sys == TRUST_UNSIGNED ? err_reclassify(e, ERR_CORRUPT) : -1;
}

/* Check that the remote file is an upload of the local one, and not another
 * daemon's file with the same name: compare the random chain ID and the time in
 * their headers. */
static int check_head(struct changelog_copy_target *t,
                      const struct store_item *remote, int fd, struct err *e)
{
	struct changelog_format_head copy;
	struct changelog_reader_extent own;

	if (changelog_index_head(t->to, remote, &copy, e) < 0 ||
	    changelog_reader_measure(CHANGELOG_READER_FD(fd), &own, e) < 0 ||
	    check_signature(t, *remote, changelog_format_begin(&copy).at, fd,
	                    e) < 0)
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

	if (changelog_reader_check(CHANGELOG_READER_FD(fd), &own, e) < 0)
		return -1;
	if (!own.damaged && own.size + own.rest >= sent)
		return 0;
	return err_set(e, ERR_CORRUPT, "the local file is damaged; check the "
	               "disk");
}

/* Files are uploaded in order, so a later one shows that this one was uploaded
 * too.  Both the date and the revision must agree, because either can go
 * backwards. */
static bool has_successor(const struct changelog_copy_target *t,
                          const struct changelog_copy *f)
{
	struct name own, n;

	if (!name_parse_changelog(f->name, &own))
		return false;
	for (size_t i = t->remote.count; i-- > 0; )
		if (name_parse_changelog(t->remote.items[i].name, &n) &&
		    strcmp(n.node, own.node) == 0 && n.time > own.time &&
		    n.revision >= own.revision)
			return true;
	return false;
}

static int read_progress(struct changelog_copy_target *t,
                         struct changelog_copy *f, int fd, uint64_t size,
                         struct err *e)
{
	const struct store_item *remote = store_list_find(&t->remote, f->name);
	struct err damage = ERR_INIT;   /* the copy then stays as it is */
	struct store_item item;

	if (!t->to->is_listed || store_recent_omits(t->to, f->name)) {
		if (store_stat(t->to, f->name, &item, e) == 0)
			remote = &item;
		else if (e->kind != ERR_MISSING)
			return -1;
	}
	f->known = true;
	f->sent = 0;
	f->in_pieces = f->is_damaged = f->is_unrepaired = false;
	f->absences = remote == NULL && has_successor(t, f) ? f->absences + 1
	                                                    : 0;
	f->is_short = remote == NULL && f->confirmed > 0;
	/* Segments in a directory, copied from a bucket, cannot be extended. */
	if (remote == NULL ||
	    (remote->in_pieces && !store_uses_segments(t->to)))
		return 0;
	f->sent = remote->size;
	f->in_pieces = remote->in_pieces;
	if (remote->size == size && !remote->in_pieces &&
	    remote->name != t->last_remote)
		return 0;
	if (check_head(t, remote, fd, e) < 0) {
		f->is_damaged = e->kind == ERR_CORRUPT;
		return f->is_damaged ? 0 : -1;
	}
	if (remote->in_pieces && remote != &item &&
	    store_stat(t->to, f->name, &item, e) < 0)
		return -1;
	/* A whole object takes precedence over any segments after it. */
	f->is_damaged = store_uses_segments(t->to) && !remote->in_pieces &&
	                remote->size < size;
	f->is_short = (remote->in_pieces ? item.size : f->sent) < f->confirmed;
	if (remote->in_pieces)
		f->sent = item.size;
	/* The last block may not have reached the remote disk: resend it. */
	else if (!store_uses_segments(t->to) &&
	         check_original(fd, 0, &damage) == 0)
		f->sent = f->sent > STORE_BYTES_MAX + CHANGELOG_FORMAT_HEAD
		          ? f->sent - STORE_BYTES_MAX : CHANGELOG_FORMAT_HEAD;
	return 0;
}

/* A copy that is longer than the local file may be the better one. */
static int read_back(struct changelog_copy_target *t, struct changelog_copy *f,
                     int fd, uint64_t size, struct err *e)
{
	const struct store_item *remote = store_list_find(&t->remote, f->name);
	bool same;

	if (f->is_damaged || f->sent == 0 || f->sent > size || remote == NULL ||
	    remote->size > size)
		return 0;
	/* Another node may have pruned the copy. */
	if (read_back_compare(t->to, f->name, fd, &same, e) < 0)
		return e->kind == ERR_MISSING || e->sys == STORE_ARCHIVED
		       ? 0 : -1;
	f->differs = !same;
	return 0;
}

/* ---- uploading ---- */

/* Sync the local file before uploading from it. Otherwise a power loss could
 * leave the destination with changes that the local file lacks, and the next
 * file, which resumes where the local one ends, would overlap them. */
static int send_rest(struct changelog_copy_target *t, struct changelog_copy *f,
                     int fd, uint64_t size, struct err *e)
{
	if (f->sent < size && fdatasync(fd) < 0)
		return err_sys(e, "cannot sync the file");
	while (f->sent < size) {
		uint64_t left = size - f->sent;
		const struct store_bytes b = {
			.at = f->sent, .data = t->bytes,
			.len = left < STORE_BYTES_MAX ? left : STORE_BYTES_MAX,
		};

		if (file_read_at(fd, t->bytes, b.len, b.at) != (ssize_t)b.len)
			return err_sys(e, "cannot read the file");
		/* This can overwrite only bytes of the same file, because
		 * read_progress() has compared the headers. */
		if (store_append(t->to, f->name, &b, e) < 0)
			return -1;
		f->sent += b.len;
		f->in_pieces = store_uses_segments(t->to);
		if (f->sent < size && settings_check_stop(e) < 0)
			return -1;
	}
	return 0;
}

/* In S3, a growing file is uploaded as many small objects (segments.h).
 * Replace them with one object now that the file is complete. If that fails,
 * they remain usable. */
static void join(struct changelog_copy_target *t,
                 const struct changelog_copy *f, int fd)
{
	const struct destination *p = t->task->dest;
	struct err e = ERR_INIT;

	if ((check_original(fd, f->sent, &e) < 0 ||
	     store_join(t->to, f->name, fd, !p->append_only, &e) < 0) &&
	    e.kind != ERR_STOPPED)
		log_say(LOG_WARN_LINE, "pieces-stay",
		        LOG_TEXT("place", destination_name(p)),
		        LOG_TEXT("file", f->name),
		        LOG_TEXT("error", ERR_TEXT(&e)),
		        LOG_TEXT("destination", destination_name(p)));
}

/* Decide about a copy that is missing, short or damaged.  Return 1 if the file
 * is to be left as it is. */
static int prepare_repair(struct changelog_copy_target *t,
                          struct changelog_copy *f, int fd,
                          const struct stat *st, bool grows, struct err *e)
{
	struct changelog_upload_state *state = t->task->state;
	struct err damage = ERR_INIT;   /* verifying the log reports it */

	if (!grows && !t->is_background) {
		f->is_due = true;
		return 1;
	}
	/* Another node may have pruned the copy since `needed_from` was set,
	 * and an upload would renew its retention.  The next comparison has a
	 * later value. */
	if (!grows && !f->is_damaged &&
	    (f->absences == 1 || st->st_mtime < state->needed_from))
		return 1;
	if ((!grows && !t->may_repair) ||
	    (f->is_damaged && (t->task->dest->append_only ||
	                       check_original(fd, f->sent, &damage) < 0))) {
		f->is_unrepaired = true;
		return 1;
	}
	if (!grows && !t->has_repaired)
		throttle_note(&state->repairs, clock_monotonic_ms());
	t->has_repaired |= !grows;
	if (!f->is_damaged)
		return 0;
	/* The copy is unusable, and the local file has just been verified.  If
	 * the credentials cannot delete it, later files must still follow. */
	if (store_remove(t->to, f->name, e) == 0) {
		f->sent = 0;
		f->in_pieces = false;
		return 0;
	}
	f->is_unrepaired = true;
	return e->kind == ERR_REMOTE ? -1 : 1;
}

static void note_sent(const struct changelog_copy_target *t,
                      struct changelog_copy *f)
{
	f->confirmed = f->sent;
	if (!f->is_short && !f->is_damaged)
		return;
	t->task->state->repaired++;
	log_say(LOG_WARN_LINE, "copy-repaired",
	        LOG_TEXT("destination", destination_name(t->task->dest)),
	        LOG_TEXT("file", f->name),
	        LOG_TEXT("reason", f->is_damaged ? "it was damaged"
	                 : "it was missing or incomplete"));
	f->is_short = f->is_damaged = false;
}

/* Return 1 if nothing is to be uploaded now. */
static int compare(struct changelog_copy_target *t, struct changelog_copy *f,
                   int fd, const struct stat *st, bool grows, struct err *e)
{
	const uint64_t size = (uint64_t)st->st_size;

	if (!grows && !t->is_background && has_successor(t, f) &&
	    (t->last_remote == NULL || strcmp(f->name, t->last_remote) != 0)) {
		f->is_due = true;
		return 1;
	}
	if (read_progress(t, f, fd, size, e) < 0 ||
	    (t->reads_back && read_back(t, f, fd, size, e) < 0))
		return -1;
	/* The other thread acts on the result of a read-back. */
	if (grows != t->is_background) {
		f->is_damaged |= f->differs;
		f->differs = false;
	} else if (grows) {
		return 1;
	}
	if (!f->is_short && !f->is_damaged && f->absences == 0)
		return 0;
	return prepare_repair(t, f, fd, st, grows, e);
}

static int update(struct changelog_copy_target *t, struct changelog_copy *f,
                  int fd, bool grows, struct err *e)
{
	struct stat st;
	uint64_t size;

	if (fstat(fd, &st) < 0)
		return err_sys(e, "cannot stat the file");
	size = (uint64_t)st.st_size;
	if (!S_ISREG(st.st_mode) || size < CHANGELOG_FORMAT_HEAD)
		return 0;
	if (!f->known) {
		const int rc = compare(t, f, fd, &st, grows, e);

		f->done = rc == 1;
		if (rc != 0)
			return rc < 0 ? -1 : 0;
	}
	if (size > f->sent &&
	    reserve_check_copy(t->task->settings, t->to, size - f->sent, e) < 0)
		return -1;
	if (!grows && f->sent == 0) {
		if (store_put(t->to, f->name, fd, e) < 0)
			return -1;
		f->sent = size;
	} else if (send_rest(t, f, fd, size, e) < 0) {
		return -1;
	}
	note_sent(t, f);
	f->done = !grows;
	if (f->done && f->in_pieces && t->is_background)
		join(t, f, fd);
	f->is_due |= f->done && f->in_pieces;
	return 0;
}

int changelog_copy_update(struct changelog_copy_target *t,
                          struct changelog_copy *f, bool grows, struct err *e)
{
	AUTO_FD int fd = openat(t->dir, f->name, O_RDONLY | O_NOFOLLOW |
	                        O_NONBLOCK | O_CLOEXEC);

	if (fd < 0)
		return errno == ENOENT || errno == ELOOP ? 0
		       : err_sys(e, "cannot open '%s'", f->name);
	if (update(t, f, fd, grows, e) < 0)
		return err_wrap(e, "'%s'", f->name);
	return 0;
}

/* Signals must not interrupt the uploader's requests: the last changes are
 * uploaded during shutdown. */
int changelog_copy_open(struct changelog_copy_target *t, bool lists,
                        struct err *e)
{
	const struct settings *s = t->task->settings;

	changelog_copy_close(t);
	t->bytes = malloc(STORE_BYTES_MAX);
	if (t->bytes == NULL)
		return err_nomem(e);
	t->dir = open(s->dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	if (t->dir < 0)
		return err_sys(e, "cannot open directory '%s'", s->dir);
	if (destinations_open(&t->to, s, t->task->dest,
	                      t->is_background ? &settings_stop : NULL, e) < 0)
		return -1;
	return lists ? store_list(t->to, &t->remote, e) : 0;
}

void changelog_copy_close(struct changelog_copy_target *t)
{
	store_list_clear(&t->remote);
	store_close(t->to);
	fd_close(&t->dir);
	free(t->bytes);
	t->to = NULL;
	t->bytes = NULL;
	t->last_remote = NULL;
}
