/* changelog_upload.c - upload change log files to a destination as they
 * grow. */
#include "snapshotd/capture/changelog_upload.h"

#include "backup/archive/name.h"
#include "backup/store/store_url.h"
#include "snapshotd/capture/changelog_repair.h"
#include "util/base/array.h"
#include "util/base/clock.h"
#include "util/base/str.h"
#include "util/files/dir_iter.h"

enum {
	BUCKET_MS = 10000,              /* each upload is a billed request */
	IDLE_BUCKET_MS = 60000,         /* if there are only heartbeats */
	POLL_MS = 40,                   /* check for new data this often */
	IDLE_MS = 5000,                 /* rescan the directory when idle */
};

struct shipper {
	const struct changelog_upload_task *task;
	struct changelog_copy_target target;
	const char *node;
	struct changelog_copy *files;   /* sorted by name */
	size_t count, capacity;
	unsigned compares;              /* the last request that was served */
	/* Of the last upload: its start, capture_state.file, and whether it had
	 * no new revision. */
	int64_t sent_ms;
	uint64_t sent_file;
	bool was_idle;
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

static int note_file(struct shipper *s, const char *name, size_t sorted,
                     struct err *e)
{
	/* The name is the first field, so the files compare like strings. */
	struct changelog_copy *f = sorted == 0 ? NULL
		: bsearch(name, s->files, sorted, sizeof(*f), str_order);

	if (f == NULL && !capture_is_own(s->node, name))
		return 0;
	if (f == NULL) {
		if (ARRAY_RESERVE(s->files, s->count, s->capacity, e) < 0)
			return -1;
		f = &s->files[s->count++];
		*f = (struct changelog_copy){ .sent = 0 };
		str_copy_upto(f->name, sizeof(f->name), name, strlen(name));
	}
	f->seen = true;
	return 0;
}

static int read_dir(struct shipper *s, struct err *e)
{
	size_t sorted = s->count, kept = 0;
	struct dir_iter all;
	const char *name;
	int rc = 0;

	if (dir_iter_open(&all, s->target.dir, e) < 0)
		return -1;
	while (rc == 0 && (name = dir_iter_next(&all)) != NULL)
		rc = note_file(s, name, sorted, e);
	for (size_t i = 0; i < s->count; i++)
		if (s->files[i].seen) {
			s->files[i].seen = false;
			s->files[kept++] = s->files[i];
		}
	s->count = kept;
	ARRAY_SORT(s->files, kept, str_order);
	return dir_iter_close(&all, rc, e);
}

/* ---- uploading ---- */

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

static int ship_all(struct shipper *s, struct err *e)
{
	const struct capture_state *from = s->task->capture;
	struct changelog_upload_state *state = s->task->state;
	const int64_t safe_ms = from->safe_ms, until_ms = from->until_ms;
	const uint64_t revision = from->revision;
	bool is_complete = true, has_growing = false;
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
		struct changelog_copy *f = &s->files[i];
		bool grows = growing == 0 ? i + 1 == s->count || f->sent > 0
		             : capture_mark(f->name) == growing;

		if (!f->done && !f->is_finished &&
		    changelog_copy_update(&s->target, f, grows, e) < 0)
			return -1;
		f->is_finished |= f->done && !grows;
		is_complete &= !grows || !f->is_damaged;
		has_growing |= grows;
	}
	s->was_idle = revision == state->revision;
	s->sent_file = growing;
	state->good_ms = clock_monotonic_ms();
	/* The file that is being written may have been deleted. */
	if (!is_complete || (growing != 0 && !has_growing))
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
static bool skips_idle(const struct shipper *s)
{
	const struct capture_state *from = s->task->capture;
	struct changelog_upload_state *state = s->task->state;
	const int64_t safe_ms = from->safe_ms;

	if (s->task->dest->changes_ms != 0 ||
	    !store_uses_segments(s->target.to) || !s->was_idle ||
	    from->revision != state->revision || from->file != s->sent_file ||
	    clock_monotonic_ms() - s->sent_ms >= IDLE_BUCKET_MS - BUCKET_MS / 2)
		return false;
	state->safe_ms = safe_ms;
	return true;
}

/* The destination is opened again, because a share may have been remounted. */
static int compare(struct shipper *s, struct err *e)
{
	s->compares = s->task->state->compares;
	s->was_idle = false;
	for (size_t i = 0; i < s->count; i++) {
		struct changelog_copy *f = &s->files[i];

		f->is_finished &=
			capture_mark(f->name) != s->task->capture->file;
		f->known = f->done = false;
		f->is_due = true;
	}
	return changelog_copy_open(&s->target, false, e);
}

static int run_round(struct shipper *s, bool is_last, struct err *e)
{
	/* The first round needs the listing. */
	if (!is_last && s->sent_ms != 0 &&
	    s->compares != s->task->state->compares && compare(s, e) < 0)
		return -1;
	if ((!is_last && skips_idle(s)) || ship_all(s, e) == 0)
		return 0;
	/* A directory reports at once that the copy has disappeared. */
	if (e->kind != ERR_MISSING || compare(s, e) < 0)
		return -1;
	return ship_all(s, e);
}

static void poll_repairs(struct shipper *s)
{
	uint64_t unrepaired = 0;

	changelog_repair_poll(s->task, s->files, s->count);
	for (size_t i = 0; i < s->count; i++)
		unrepaired += s->files[i].is_unrepaired;
	s->task->state->unrepaired = unrepaired;
}

void changelog_upload_run(const struct changelog_upload_task *task,
                          struct child_result *out)
{
	char node[256];
	struct shipper s = {
		.task = task, .node = settings_node(task->settings, node),
		.target = { .task = task, .dir = -1 },
		.compares = task->state->compares,
	};
	int rc = changelog_copy_open(&s.target, true, &out->err);

	s.target.last_remote =
		changelog_upload_last_written(&s.target.remote, s.node);
	while (rc == 0) {
		int64_t begun = clock_monotonic_ms();
		bool is_last = settings_stop != 0;

		rc = run_round(&s, is_last, &out->err);
		out->ok = rc == 0 && is_last;
		if (rc < 0 || is_last)
			break;
		poll_repairs(&s);
		wait_for_more(&s, begun);
	}
	changelog_repair_stop();
	changelog_copy_close(&s.target);
	free(s.files);
}
