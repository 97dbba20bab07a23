/* backups_log.c - read the change log of a history backwards, across gaps. */
#include "restore/objects/backups_log.h"

#include "util/base/array.h"

/* Open the file that has `revision`, and announce its local neighbours in the
 * direction `step`.  Returns 1, or 0 if there is no such file. */
static int open_file(struct backups *b, struct changelog_scan *s,
                     uint64_t revision, int step, struct err *e)
{
	struct changelog_reader_input files[CHANGELOG_SCAN_FILES];
	struct changelog_index *l = &b->set->points.changes;
	const int found = backups_find_file(b, revision, &files[0], e);
	struct err ignored = ERR_INIT;  /* it recurs when the file is due */
	size_t n = 1;

	if (found <= 0)
		return found;
	for (; step != 0 && n < COUNT(files); n++) {
		const size_t i = l->opened + (size_t)step;

		if (i >= l->n_files || l->files[i].store->path == NULL ||
		    l->files[i].head.chain != l->files[l->opened].head.chain ||
		    changelog_index_input(l, i, &files[n], &ignored) < 0)
			break;
	}
	s->own = &b->set->keys;
	return changelog_scan_open(s, files, n, e) < 0 ? -1 : 1;
}

void backups_log_open(struct backups_log *l, struct backups *b, uint64_t newest,
                      struct keyspace_filter filter)
{
	if (newest == 0) {
		newest = backups_previous_log(b, UINT64_MAX).last;
		/* If only an ancestor has a log, the rest is a gap. */
		if (newest != 0 && newest < b->timeline->last &&
		    backups_next_fork(b, newest) != UINT64_MAX)
			newest = b->timeline->last;
	}
	*l = (struct backups_log){
		.backups = b, .after = newest, .newest = newest,
		.scan = { .filter = filter, .filter_before = newest + 1 },
	};
	if (b->timeline != NULL)
		l->since_ms = l->until_ms = b->timeline->until_ms;
}

int backups_log_previous(struct backups_log *l, changelog_scan_fn take,
                         void *arg, struct err *e)
{
	/* Most searches end in their first file. */
	const int found = open_file(l->backups, &l->scan, l->after,
	                            l->after == l->newest ? 0 : -1, e);

	if (found <= 0)
		return found;
	if (changelog_scan_rows(&l->scan, 0, l->after, take, arg, e) < 0)
		return -1;
	l->after = l->scan.head.after;
	l->since_ms = l->scan.head.time_ms;
	return 1;
}

/* The revisions before the start of the log are a gap only if an older snapshot
 * shows that backups were running. */
int backups_log_skip_gap(struct backups_log *l, bool gives_up, struct err *e)
{
	const struct backups_log_end end =
		backups_previous_log(l->backups, gives_up ? 0 : l->after);
	struct backups_log_gap gap = {
		.last = l->after, .until_ms = l->since_ms,
		.after = end.last, .from_ms = end.until_ms,
	};

	if (end.stopped_ms <= gap.until_ms)
		gap.from_ms = end.stopped_ms;
	l->exhausted = end.last == 0;
	if (l->exhausted) {
		const struct backups_state s =
			backups_snapshot_before(l->backups, gap.last);

		gap.after = s.revision;
		gap.from_ms = s.time_ms;
	}
	if (gap.after == 0)
		return 0;
	if (ARRAY_RESERVE(l->gaps, l->n_gaps, l->gaps_room, e) < 0)
		return -1;
	l->gaps[l->n_gaps++] = gap;
	if (!l->exhausted) {
		l->after = end.last;
		l->since_ms = end.until_ms;
	}
	return 0;
}

int backups_log_forward(const struct backups_log *l, uint64_t after,
                        struct keyspace_filter filter, changelog_scan_fn take,
                        void *arg, struct err *e)
{
	AUTO(changelog_scan_close) struct changelog_scan s = {
		.filter = filter, .filter_before = l->newest + 1,
	};

	for (size_t gap = l->n_gaps; after < l->newest; ) {
		uint64_t last = backups_next_fork(l->backups, after + 1);
		int rc;

		if (gap > 0 && l->gaps[gap - 1].after <= after) {
			if (l->gaps[--gap].last > after)
				after = l->gaps[gap].last;
			continue;
		}
		if (last > l->newest)
			last = l->newest;
		s.reached = 0;
		rc = open_file(l->backups, &s, after + 1, 1, e);
		if (rc > 0)
			rc = changelog_scan_rows(&s, after, last, take, arg, e);
		if (rc != 0)
			return rc < 0 ? -1 : 0;
		if (s.reached <= after)
			return err_set(e, ERR_CORRUPT, "the change log lacks "
			               "revision %" PRIu64, after + 1);
		after = s.reached < last ? s.reached : last;
	}
	return 0;
}

uint64_t backups_log_base(const struct backups *b, uint64_t revision,
                          int64_t time_ms)
{
	struct backups_state s = { .revision = revision };

	do
		s = backups_snapshot_before(b, s.revision);
	while (s.name != NULL && s.time_ms > time_ms);
	return s.revision;
}

void backups_log_close(struct backups_log *l)
{
	changelog_scan_close(&l->scan);
	free(l->gaps);
	*l = (struct backups_log){ .backups = NULL };
}
