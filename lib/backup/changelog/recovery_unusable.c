/* recovery_unusable.c - what a damaged or unreadable file may contain. */
#include "backup/changelog/recovery_unusable.h"

#include "backup/archive/trust.h"
#include "backup/catalog/recency.h"
#include "backup/store/segments.h"
#include "util/files/file.h"

/* ---- placing a file by its name ---- */

/* Judge by the node's previous file, or else by its first one. */
static bool may_belong(const struct timelines *t,
                       const struct timelines_one *timeline, const char *node,
                       int64_t time_ms)
{
	const struct timelines_item *before = NULL, *first = NULL;

	for (size_t i = 0; i < t->item_count; i++) {
		const struct timelines_item *it = &t->items[i];

		if (it->timeline == NULL || strcmp(it->node, node) != 0)
			continue;
		if (first == NULL || it->from_ms < first->from_ms)
			first = it;
		if (it->from_ms <= time_ms + 999 &&
		    (before == NULL || it->from_ms >= before->from_ms))
			before = it;
	}
	if (before == NULL && first != NULL)
		return first->timeline == timeline;
	if (before != NULL && before->timeline == timeline)
		return true;
	return timeline->from_ms <= time_ms + 999 &&
	       (before == NULL ||
	        before->timeline->until_ms <= timeline->from_ms + 999);
}

/* A log ends no later than the node's next one begins. */
static struct recovery_unusable_range
find_range(const struct changelog_index *l, const char *name, struct name *n)
{
	struct recovery_unusable_range r = { 0, UINT64_MAX, 0, INT64_MAX };
	const struct changelog_index_file *next = NULL;

	*n = (struct name){ .revision = 0 };
	if (!name_parse_changelog(name, n))
		return r;
	r.after = n->revision - 1;
	r.from_ms = n->time * 1000;
	for (size_t i = 0; i < l->n_files; i++) {
		const struct changelog_index_file *f = &l->files[i];

		if (strcmp(f->node, n->node) == 0 &&
		    strcmp(f->name, name) > 0 &&
		    (next == NULL || strcmp(f->name, next->name) < 0))
			next = f;
	}
	if (next != NULL && next->head.after >= r.after) {
		r.last = next->head.after;
		r.until_ms = next->head.time_ms;
	}
	return r;
}

/* Did the file stop growing by `time_ms`, or is it a copy of an indexed one?
 * Returns `if_gone` if it no longer exists, and false after other failures. */
static bool ends_by(const struct changelog_index *l, struct store *s,
                    const char *name, int64_t time_ms, bool if_gone)
{
	struct err why = ERR_INIT;
	struct store_item item;

	if (store_stat(s, name, &item, &why) < 0)
		return if_gone && why.kind == ERR_MISSING;
	for (size_t i = 0; i < l->n_files; i++)
		if (l->files[i].store != s && !l->files[i].excluded &&
		    l->files[i].size >= item.size &&
		    strcmp(l->files[i].name, name) == 0)
			return true;
	return item.mtime > 0 && item.mtime < time_ms / 1000;
}

/* ---- the newest state ---- */

struct newest {
	const struct recovery_points *m;
	const struct timelines_one *timeline;
	uint64_t revision;
	int64_t time_ms;                /* when intact files last showed it */
};

static int64_t last_seen_ms(const struct newest *n)
{
	const struct recovery_points *m = n->m;
	int64_t ms = 0;

	for (size_t i = 0; i < m->changes.count; i++) {
		const struct changelog_index_chain *c = &m->changes.chains[i];

		if (recovery_points_timeline(m, c) == n->timeline &&
		    !c->damaged && c->last == n->revision && c->until_ms > ms)
			ms = c->until_ms;
	}
	for (size_t i = 0; i < m->snapshots->count; i++) {
		const struct timelines_item *it = &m->timelines.items[i];

		if (it->timeline == n->timeline && it->usable &&
		    it->last == n->revision && it->from_ms > ms)
			ms = it->from_ms;
	}
	return ms;
}

/* A lower revision after the end of all timelines may be the only trace of a
 * restore. */
static bool is_later(const struct newest *n, uint64_t revision, int64_t ms)
{
	const struct timelines *t = &n->m->timelines;

	if (revision >= n->revision)
		return revision > n->revision;
	for (size_t i = 0; i < t->count; i++)
		if (ms <= t->list[i]->until_ms + RECENCY_SLACK * INT64_C(1000))
			return false;
	return !recency_is_future(ms / 1000, t->now_ms / 1000);
}

/* A log that is still being written is judged as it was listed, like the intact
 * ones.  Otherwise it would always seem to be ahead of them. */
static uint64_t listed_size(const struct changelog_index *l, struct store *s,
                            const char *name)
{
	struct err unknown = ERR_INIT;
	struct store_item item;

	for (size_t i = 0; i < l->n_files; i++) {
		const struct changelog_index_file *f = &l->files[i];

		if (f->store == s && strcmp(f->name, name) == 0)
			return f->in_pieces ? UINT64_MAX : f->size;
	}
	if (store_stat(s, name, &item, &unknown) < 0 || item.in_pieces)
		return UINT64_MAX;
	return item.size;
}

/* Find the last intact section header in the first `size` bytes, and the number
 * of bytes after its payload.  `s` is unchanged if there is none.  Returns
 * false on failure. */
static bool find_last_section(int fd, uint64_t size,
                              struct changelog_format_section *s,
                              int64_t *out_rest)
{
	enum { STEP = 32 << 10 };
	unsigned char block[STEP + CHANGELOG_FORMAT_SECTION];
	struct changelog_format_section found;
	struct stat st;

	*out_rest = INT64_MAX;
	if (fstat(fd, &st) < 0)
		return false;
	if ((uint64_t)st.st_size > size)
		st.st_size = (off_t)size;
	for (int64_t at = st.st_size / STEP * STEP; at >= 0; at -= STEP) {
		ssize_t n = file_read_at(fd, block, sizeof(block),
		                         (uint64_t)at);

		if (n < 0)
			return false;
		if (n > st.st_size - at)
			n = st.st_size - at;
		for (; n >= CHANGELOG_FORMAT_SECTION; n--)
			if (changelog_format_get_section(
				&found, block + n - CHANGELOG_FORMAT_SECTION)) {
				*s = found;
				*out_rest = st.st_size - at - n - s->len;
				return true;
			}
	}
	return true;
}

/* The section headers after damage still show how far a log went.  If its end
 * is destroyed too, other files must at least continue from there. */
static bool log_may_be_later(const struct newest *n, struct store *store,
                             const char *name, bool is_damaged)
{
	const struct changelog_index *l = &n->m->changes;
	struct name parsed;
	const struct recovery_unusable_range r = find_range(l, name, &parsed);
	struct changelog_format_section s = {
		.last = r.after, .time_ms = r.from_ms,
	};
	struct err unreadable = ERR_INIT;
	bool was_read = false;
	int64_t rest = 0;
	int fd;

	if (r.last <= n->revision)
		return false;
	if (is_damaged &&
	    (store_open(store, name, &fd, &unreadable) == 0 ||
	     segments_open_last(store, name, &fd, &unreadable) == 0)) {
		was_read = find_last_section(fd, listed_size(l, store, name),
		                             &s, &rest);
		(void)close(fd);
	}
	if (is_later(n, s.last, s.time_ms))
		return true;
	if (!was_read)
		return !ends_by(l, store, name, n->time_ms, false);
	return rest > CHANGELOG_FORMAT_SECTION && s.last == n->revision &&
	       s.time_ms >= n->time_ms;
}

static bool is_on(const struct recovery_points *m,
                  const struct changelog_index_skipped *s,
                  const struct timelines_one *timeline)
{
	struct name n;

	if (s->timeline != NULL)
		return s->timeline == timeline;
	return !name_parse_changelog(s->name, &n) ||
	       may_belong(&m->timelines, timeline, n.node, n.time * 1000);
}

/* Check either the skipped logs that are `lost`, or the others. */
static int check_skipped(const struct newest *n, bool lost, struct err *e)
{
	const struct changelog_index *l = &n->m->changes;

	for (size_t i = 0; i < l->n_skipped; i++) {
		const struct changelog_index_skipped *s = &l->skipped[i];
		struct name parsed;

		/* There may be years of these, and is_on() is slow. */
		if (s->why.sys == STORE_ARCHIVED &&
		    find_range(l, s->name, &parsed).last <= n->revision)
			continue;
		/* Its writer could otherwise block every later recovery.  A
		 * daemon may also have pruned it since the listing. */
		if (s->why.sys == TRUST_UNSIGNED &&
		    (find_range(l, s->name, &parsed).last <= n->revision ||
		     ends_by(l, s->store, s->name, n->time_ms, true)))
			continue;
		if (err_is_loss(&s->why) == lost &&
		    is_on(n->m, s, n->timeline) && s->last > n->revision &&
		    (s->last != UINT64_MAX ||
		     log_may_be_later(n, s->store, s->name,
		                      s->why.kind == ERR_CORRUPT)))
			return err_copy(e, &s->why);
	}
	return 0;
}

static int check_chains(const struct newest *n, struct err *e)
{
	const struct changelog_index *l = &n->m->changes;

	for (size_t i = 0; i < l->count; i++) {
		const struct changelog_index_chain *c = &l->chains[i];
		const struct changelog_index_file *f =
			&l->files[c->first + c->count - 1];

		if (!c->damaged || f->timeline != n->timeline)
			continue;
		if ((f->broken && c->last == n->revision) ||
		    log_may_be_later(n, f->store, f->name, true))
			return changelog_index_check_end(l, c, e);
	}
	return 0;
}

static bool snapshot_may_be_later(const struct newest *n, size_t i)
{
	const struct catalog_entry *en = &n->m->snapshots->entries[i];
	const struct timelines *t = &n->m->timelines;

	if (t->items[i].timeline != NULL)
		return t->items[i].timeline == n->timeline &&
		       en->revision > n->revision &&
		       (en->excluded || en->verdict == VERDICT_DAMAGED ||
		        catalog_is_unknown(en));
	if (en->kind == CATALOG_UNSIGNED
	    ? en->mtime < n->time_ms / 1000
	    : !catalog_is_unknown(en) && en->kind != CATALOG_DAMAGED &&
	      en->kind != CATALOG_NO_INDEX)
		return false;
	if (en->revision != 0)
		return may_belong(t, n->timeline, en->node, en->taken * 1000) &&
		       is_later(n, en->revision, en->taken * 1000);
	return !n->timeline->abandoned && en->taken >= n->time_ms / 1000 &&
	       (catalog_is_unknown(en) || strstr(en->name, ".tar.zst") != NULL);
}

static int check_snapshots(const struct newest *n, bool unread, struct err *e)
{
	for (size_t i = n->m->snapshots->count; i-- > 0; ) {
		const struct catalog_entry *en = &n->m->snapshots->entries[i];

		if (catalog_is_unknown(en) != unread ||
		    !snapshot_may_be_later(n, i))
			continue;
		if (unread)
			return err_set(e, ERR_SYS, "snapshot '%s' is "
			               "unreadable: %s", en->name, en->note);
		if (en->kind == CATALOG_UNSIGNED) {
			(void)trust_refuse(e, en->note);
			return err_wrap(e, "snapshot '%s'", en->name);
		}
		if (!en->excluded)
			return err_set(e, ERR_CORRUPT, "snapshot '%s' is "
			               "damaged: %s", en->name, en->note);
		return err_copy(e, &n->m->faults.snapshot);
	}
	return 0;
}

int recovery_unusable_check_newest(const struct recovery_points *m,
                                   const struct timelines_one *timeline,
                                   uint64_t reached, bool only_logs,
                                   struct err *e)
{
	struct newest n = { .m = m, .timeline = timeline, .revision = reached };

	n.time_ms = last_seen_ms(&n);
	/* Unread files come first, because they may make up for lost ones. */
	if (check_skipped(&n, false, e) < 0 ||
	    (!only_logs && check_snapshots(&n, true, e) < 0) ||
	    check_skipped(&n, true, e) < 0 || check_chains(&n, e) < 0 ||
	    (!only_logs && check_snapshots(&n, false, e) < 0))
		return -1;
	/* The items have the chains as they were before any was split. */
	for (size_t i = 0; i < m->timelines.item_count; i++) {
		const struct timelines_item *it = &m->timelines.items[i];

		if (it->timeline != timeline || !it->is_log ||
		    it->last <= reached)
			continue;
		(void)err_set(e, ERR_REFUSED, "the change log of %s ends at "
		              "revision %" PRIu64 ", but has a gap after the "
		              "snapshot", it->node, it->last);
		return err_because(e, ERR_CAUSE_ABSENT, it->node);
	}
	return 0;
}

/* ---- a range ---- */

/* Follow the timeline's chains from `r->after`, and move `r` past them. */
static void skip_covered(const struct recovery_points *m,
                         const struct timelines_one *timeline,
                         struct recovery_unusable_range *r)
{
	for (size_t i = 0; i < m->changes.count; ) {
		const struct changelog_index_chain *c = &m->changes.chains[i++];

		if (recovery_points_timeline(m, c) != timeline ||
		    c->after > r->after || c->last < r->after ||
		    (c->last == r->after && c->until_ms <= r->from_ms))
			continue;
		r->after = c->last;
		r->from_ms = c->until_ms;
		i = 0;
	}
}

static bool is_needed(const struct recovery_points *m,
                      const struct changelog_index_skipped *s,
                      const struct timelines_one *timeline,
                      struct recovery_unusable_range wanted)
{
	struct name n;
	struct recovery_unusable_range r = find_range(&m->changes, s->name, &n);

	if (s->last != UINT64_MAX)
		r.last = s->last;
	if (r.after < wanted.after)
		r.after = wanted.after;
	skip_covered(m, timeline, &r);
	if (r.from_ms < wanted.from_ms)
		r.from_ms = wanted.from_ms;
	if (r.after >= r.last || r.after >= wanted.last ||
	    r.from_ms > wanted.until_ms || r.until_ms < wanted.from_ms)
		return false;
	return r.last != UINT64_MAX ||
	       !ends_by(&m->changes, s->store, s->name, r.from_ms, false);
}

int recovery_unusable_check_range(const struct recovery_points *m,
                                  const struct timelines_one *timeline,
                                  struct recovery_unusable_range range,
                                  struct err *e)
{
	const struct timelines *t = &m->timelines;

	for (size_t i = 0; i < m->changes.n_skipped; i++) {
		const struct changelog_index_skipped *s =
			&m->changes.skipped[i];
		const struct timelines_one *own = timeline;

		for (size_t k = t->count; own == NULL && k-- > 0; )
			if (is_on(m, s, t->list[k]))
				own = t->list[k];
		if (s->why.kind != ERR_CORRUPT && s->why.kind != ERR_FORM &&
		    (own == NULL || is_on(m, s, own)) &&
		    is_needed(m, s, own, range))
			return err_copy(e, &s->why);
	}
	return 0;
}
