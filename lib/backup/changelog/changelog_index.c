/* changelog_index.c - find the change logs in a store and link them into
 * chains. */
#include "backup/changelog/changelog_index.h"

#include "backup/archive/trust.h"
#include "backup/store/segments.h"
#include "backup/store/store_window.h"
#include "util/base/array.h"
#include "util/base/crc32c.h"
#include "util/files/fd.h"
#include "util/files/tempfile.h"

enum {
	MEMORY_BYTES = 12 << 20,        /* for copies of remote files */
	SIGNED_HEAD_BYTES = 4 << 10,    /* with the key */
};

/* ---- files ---- */

static size_t head_bytes(bool needs_signature)
{
	return needs_signature ? SIGNED_HEAD_BYTES : CHANGELOG_FORMAT_HEAD;
}

static int read_head(struct store *s, const struct store_item *i,
                     bool needs_signature, struct changelog_format_head *out,
                     struct err *e)
{
	const size_t len = head_bytes(needs_signature);
	/* Read only the header. In S3, a growing file is a series of objects
	 * (segments.h), and the first may contain nothing else. */
	struct store_item begin = *i;
	struct changelog_reader_input in = {
		.fd = -1, .name = i->name, .needs_signature = needs_signature,
	};
	int rc;

	if (begin.size > len)
		begin.size = len;
	*out = (struct changelog_format_head){ .key_len = 0 };
	if (store_open_ends(s, &begin, len, &in.fd, e) < 0)
		return -1;
	rc = changelog_reader_read_head(in, out, e);
	fd_close(&in.fd);
	/* A key for dozens of recipients is longer than that. */
	if (rc < 0 && out->key_len > 0 && e->sys != TRUST_UNSIGNED &&
	    changelog_format_begin(out).at > len &&
	    store_open(s, i->name, &in.fd, e) == 0)
		rc = changelog_reader_read_head(in, out, e);
	fd_close(&in.fd);
	return rc;
}

int changelog_index_head(struct store *s, const struct store_item *i,
                         struct changelog_format_head *out, struct err *e)
{
	return read_head(s, i, false, out, e);
}

static int add_skipped(struct changelog_index *l, struct store *s,
                       const char *name, const struct err *why, struct err *e)
{
	bool invalid = why->kind == ERR_CORRUPT || why->kind == ERR_FORM;
	struct err *note = invalid ? &l->invalid : &l->unreadable;
	struct changelog_index_skipped *one;

	if (ARRAY_RESERVE(l->skipped, l->n_skipped, l->skipped_room, e) < 0)
		return -1;
	one = &l->skipped[l->n_skipped++];
	*one = (struct changelog_index_skipped){
		.store = s, .why = *why, .last = UINT64_MAX,
	};
	STR_COPY(one->name, name);
	(void)err_brief(why, one->reason, sizeof(one->reason));
	(void)err_about(&one->why, name);
	(void)err_wrap(&one->why, "change log '%s' is %s", name,
	               invalid || why->sys == TRUST_UNSIGNED ? "unusable"
	                                                     : "unreadable");
	if (why->sys == TRUST_UNSIGNED)
		return 0;
	if (note->kind == ERR_NONE || note->sys == STORE_ARCHIVED)
		*note = one->why;
	return 0;
}

/* A file that was pruned after the listing is not an error. */
static int skip_file(struct changelog_index *l, struct store *s,
                     const char *name, const struct err *why, struct err *e)
{
	if (why->kind == ERR_STOPPED)
		return err_copy(e, why);
	if (why->kind == ERR_MISSING)
		return 0;
	return add_skipped(l, s, name, why, e);
}

int changelog_index_exclude(struct changelog_index *l, size_t i,
                            const struct err *why, struct err *e)
{
	struct changelog_index_file *f = &l->files[i];
	struct changelog_index_skipped *one;

	if (add_skipped(l, f->store, f->name, why, e) < 0)
		return -1;
	f->excluded = true;
	one = &l->skipped[l->n_skipped - 1];
	one->timeline = f->timeline;
	for (size_t k = 0; k < l->count; k++) {
		const struct changelog_index_chain *c = &l->chains[k];

		if (i >= c->first && i + 1 < c->first + c->count)
			one->last = f[1].head.after;
		else if (i + 1 == c->first + c->count && !c->damaged)
			one->last = c->last;
	}
	return 0;
}

bool changelog_index_is_archived(const struct err *why, uint64_t revision)
{
	struct name n;

	return why->sys == STORE_ARCHIVED &&
	       name_parse_changelog(why->subject, &n) && n.revision <= revision;
}

static int compare(uint64_t a, uint64_t b)
{
	return (a > b) - (a < b);
}

int changelog_index_by_key(const void *a, const void *b)
{
	return compare(*(const uint64_t *)a, *(const uint64_t *)b);
}

static uint64_t key_of(const struct store_item *i)
{
	const uint64_t facts[] = { i->size, (uint64_t)i->mtime, i->mtime_ns };

	return (uint64_t)crc32c_update(0, i->name, strlen(i->name)) << 32 |
	       crc32c_update(0, facts, sizeof(facts));
}

static const struct changelog_index_known *
find_known(const struct changelog_index *l, uint64_t key)
{
	return l->n_known == 0 ? NULL
	       : bsearch(&key, l->known, l->n_known, sizeof(*l->known),
	                 changelog_index_by_key);
}

static int add_file(struct changelog_index *l, struct store *s,
                    const struct store_item *i, bool needs_signature,
                    struct err *e)
{
	struct changelog_index_file f = {
		.store = s, .source = l->sources, .fd = -1, .size = i->size,
		.in_pieces = i->in_pieces, .key = key_of(i),
		.needs_signature = needs_signature,
	};
	const struct changelog_index_known *known = find_known(l, f.key);
	struct err why = ERR_INIT;
	struct name n;

	if (i->type != STORE_FILE || !name_parse_changelog(i->name, &n))
		return 0;
	if (known != NULL)
		f.head = known->head;
	else if (read_head(s, i, needs_signature, &f.head, &why) < 0)
		return skip_file(l, s, i->name, &why, e);
	if (ARRAY_RESERVE(l->files, l->n_files, l->files_room, e) < 0)
		return -1;
	STR_COPY(f.name, i->name);
	STR_COPY(f.node, n.node);
	l->files[l->n_files++] = f;
	return 0;
}

static struct store_item item_of(const struct changelog_index_file *f)
{
	struct store_item i = { .size = f->size, .in_pieces = f->in_pieces };

	(void)memcpy(i.name, f->name, sizeof(i.name));
	return i;
}

/* Announce a read, unless the file was read before. */
static void expect(const struct changelog_index_file *f, uint64_t head,
                   uint64_t tail)
{
	const struct store_item i = item_of(f);

	if (f->fd < 0 && !f->checked && !f->excluded)
		store_expect(f->store, &i, head, tail);
}

static int by_chain(const void *a, const void *b)
{
	const struct changelog_index_file *x = a, *y = b;
	int c = compare(x->source, y->source);

	if (c == 0)
		c = strcmp(x->node, y->node);
	if (c == 0)
		c = compare(x->head.chain, y->head.chain);
	if (c == 0)
		c = compare(x->head.after, y->head.after);
	return c != 0 ? c : strcmp(x->name, y->name);
}

/* Keep a remote file in memory if it is small, or else mark it as streamed. */
static int open_remote(struct changelog_index *l,
                       struct changelog_index_file *f, struct err *e)
{
	struct tempfile copy = TEMPFILE_INIT;
	const struct store_reader *r;
	int rc;

	if (l->window == NULL && store_window_new(&l->window, f->store, e) < 0)
		return -1;
	r = &l->window->file;
	f->streamed = f->size > STORE_WINDOW_BYTES ||
	              f->size + l->memory_bytes > MEMORY_BYTES;
	if (f->streamed)
		return 0;
	if (store_window_seek(l->window, f->name, 0, e) < 0)
		return -1;
	/* The file may be larger than the listing said. */
	f->streamed = r->at < r->size ||
	              r->size + l->memory_bytes > MEMORY_BYTES;
	if (f->streamed)
		return 0;
	l->memory_bytes += r->size;
	rc = tempfile_open(&copy, NULL, e);
	if (rc == 0)
		rc = tempfile_write(&copy, 0, r->block.data, r->block.len, e);
	return tempfile_keep(&copy, rc, &f->fd, e);
}

static int open_file(struct changelog_index *l, struct changelog_index_file *f,
                     struct err *e)
{
	if (f->fd >= 0)
		return 0;
	if (f->store->ops->read != NULL && !l->downloads &&
	    (l->window == NULL || l->window->store == f->store))
		return f->streamed ? 0 : open_remote(l, f, e);
	f->streamed = false;
	if (store_open(f->store, f->name, &f->fd, e) == 0)
		return 0;
	f->fd = -1;
	return -1;
}

int changelog_index_input(struct changelog_index *l, size_t i,
                          struct changelog_reader_input *out, struct err *e)
{
	struct changelog_index_file *f = &l->files[i];
	int rc = open_file(l, f, e);

	l->opened = i;
	*out = (struct changelog_reader_input){
		.fd = f->fd, .window = f->streamed ? l->window : NULL,
		.name = f->name, .unpacked = f->intact.unpacked,
		.needs_signature = f->needs_signature,
	};
	return rc < 0 ? err_wrap(e, "'%s'", f->name) : 0;
}

/* ---- chains ---- */

static bool is_continued_by(const struct changelog_index_file *a,
                            const struct changelog_index_file *b)
{
	return a->source == b->source && strcmp(a->node, b->node) == 0 &&
	       a->head.chain == b->head.chain && !a->broken &&
	       !a->excluded && !b->excluded;
}

/* Returns 1 if the last bytes of a remote file show where it ends, or else 0.
 * Damage before them is found by changelog_index_check(). */
static int measure_tail(const struct changelog_index_file *f,
                        struct changelog_reader_extent *out, struct err *e)
{
	AUTO(store_reader_close) struct store_reader r = STORE_READER_INIT;
	const struct store_item i = item_of(f);

	if (store_read_tail(f->store, &i, &r, e) < 0)
		return -1;
	return changelog_reader_measure_tail(&f->head, r.block.data,
	                                     r.block.len, r.size, out);
}

static int measure(struct changelog_index *l, size_t i,
                   struct changelog_reader_extent *out, struct err *e)
{
	struct changelog_index_file *f = &l->files[i];
	struct changelog_reader_input in;

	if (!f->checked && !f->measured) {
		const int found = f->fd < 0 ? measure_tail(f, out, e) : 0;

		if (found != 0)
			return found < 0 ? -1 : 0;
		if (changelog_index_input(l, i, &in, e) < 0)
			return -1;
		if (in.window == NULL)
			return changelog_reader_measure(in, out, e);
		/* The whole file is downloaded anyway, so verify it now. */
		if (changelog_reader_check(in, &f->intact, e) < 0)
			return -1;
		f->checked = true;
	}
	*out = f->intact;
	return 0;
}

/* Return the last time for which the file is known to have every change. If its
 * final changes were received late, etcd may already have had more at `end_ms`,
 * so that instant is excluded. Earlier times are covered, but recovering to one
 * of them may give a warning. */
static int64_t covered_until_ms(const struct changelog_reader_extent *x)
{
	return x->complete_ms < x->end_ms ? x->end_ms - 1 : x->end_ms;
}

/* Add a chain. Its end is known only after scanning its last file. */
static int add_chain(struct changelog_index *l, size_t first, size_t count,
                     struct err *e)
{
	const struct changelog_index_file *f = &l->files[first];
	struct changelog_reader_extent x;
	struct err why = ERR_INIT;

	for (; count > 0 && measure(l, first + count - 1, &x, &why) < 0;
	     count--) {
		l->files[first + count - 1].excluded = true;
		if (skip_file(l, f->store, f[count - 1].name, &why, e) < 0)
			return -1;
	}
	if (count == 0)
		return 0;
	if (ARRAY_RESERVE(l->chains, l->count, l->room, e) < 0)
		return -1;
	l->chains[l->count++] = (struct changelog_index_chain){
		.node = f->node, .first = first, .count = count,
		.cluster_id = f->head.cluster_id,
		.timeline = x.head.timeline, .resumed = x.head.resumed,
		.after = f->head.after, .last = x.last, .last_crc = x.last_crc,
		.damaged = x.damaged || f[count - 1].broken,
		.from_ms = f->head.time_ms, .until_ms = covered_until_ms(&x),
	};
	return 0;
}

static int newest_first(const void *a, const void *b)
{
	const struct changelog_index_chain *x = a, *y = b;

	return (x->until_ms < y->until_ms) - (x->until_ms > y->until_ms);
}

int changelog_index_relink(struct changelog_index *l, struct err *e)
{
	l->count = 0;
	for (size_t i = 0; i < l->n_files; i++)
		if (i + 1 == l->n_files ||
		    !is_continued_by(&l->files[i], &l->files[i + 1]))
			expect(&l->files[i], 0, STORE_TAIL_BYTES);
	for (size_t i = 0, n; i < l->n_files; i += n) {
		for (n = 1; i + n < l->n_files &&
		     is_continued_by(&l->files[i + n - 1],
		                     &l->files[i + n]); n++)
			;
		if (!l->files[i].excluded && add_chain(l, i, n, e) < 0)
			return -1;
	}
	ARRAY_SORT(l->chains, l->count, newest_first);
	return 0;
}

int changelog_index_skip_orphan(struct changelog_index *l, struct store *s,
                                const char *name, const char *host,
                                struct err *e)
{
	struct err why = ERR_INIT;

	(void)err_set(&why, ERR_CORRUPT, "its first segment is missing%s%s; "
	              "the others are in " SEGMENTS_DIR,
	              host != NULL ? " on " : "", host != NULL ? host : "");
	return add_skipped(l, s, name, &why, e);
}

int changelog_index_add(struct changelog_index *l, struct store *s,
                        struct err *e)
{
	AUTO(store_list_clear) struct store_list all = STORE_LIST_INIT;
	AUTO(store_list_clear) struct store_list orphans = STORE_LIST_INIT;
	const int needs_signature = trust_requires(s, e);
	int rc = needs_signature < 0 ? -1 : store_list_again(s, &all, e);
	struct name n;

	for (size_t i = 0; i < all.count; i++)
		if (name_parse_changelog(all.items[i].name, &n) &&
		    find_known(l, key_of(&all.items[i])) == NULL)
			store_expect(s, &all.items[i],
			             head_bytes(needs_signature), 0);
	for (size_t i = 0; rc == 0 && i < all.count; i++)
		rc = add_file(l, s, &all.items[i], needs_signature, e);
	if (rc == 0)
		rc = segments_find_orphans(s, &all, &orphans, e);
	for (size_t i = 0; rc == 0 && i < orphans.count; i++)
		rc = changelog_index_skip_orphan(l, s, orphans.items[i].name,
		                                 NULL, e);
	l->sources++;
	return rc;
}

int changelog_index_link(struct changelog_index *l, struct err *e)
{
	ARRAY_SORT(l->files, l->n_files, by_chain);
	return changelog_index_relink(l, e);
}

int changelog_index_read(struct changelog_index *l, struct store *s,
                         struct err *e)
{
	*l = (struct changelog_index)CHANGELOG_INDEX_INIT;
	if (changelog_index_add(l, s, e) < 0)
		return -1;
	return changelog_index_link(l, e);
}

int changelog_index_check_skipped(const struct changelog_index *l,
                                  struct err *e)
{
	if (l->unreadable.kind != ERR_NONE &&
	    (l->unreadable.sys != STORE_ARCHIVED || !l->invalid.kind))
		*e = l->unreadable;
	else if (l->invalid.kind != ERR_NONE)
		*e = l->invalid;
	else
		return 0;
	return -1;
}

static int report_end(const struct changelog_index_file *f, uint64_t last,
                      bool damaged, struct err *e)
{
	(void)err_set(e, ERR_CORRUPT, "the change log after revision %" PRIu64
	              " is %s: '%s' ends there", last,
	              damaged ? "damaged" : "missing", f->name);
	return err_because(e, damaged ? ERR_CAUSE_DAMAGED : ERR_CAUSE_ABSENT,
	                   f->name);
}

int changelog_index_check_end(const struct changelog_index *l,
                              const struct changelog_index_chain *c,
                              struct err *e)
{
	const struct changelog_index_file *f =
		&l->files[c->first + c->count - 1];

	if (!c->damaged)
		return 0;
	return report_end(f, c->last, !f->checked || f->intact.rest > 0, e);
}

void changelog_index_clear(struct changelog_index *l)
{
	for (size_t i = 0; i < l->n_files; i++)
		fd_close(&l->files[i].fd);
	store_window_free(l->window);
	free(l->skipped);
	free(l->files);
	free(l->chains);
	*l = (struct changelog_index)CHANGELOG_INDEX_INIT;
}

/* ---- points in time ---- */

/* Return the last file that starts before the given time and revision. */
static size_t choose_file(const struct changelog_index *l,
                          const struct changelog_index_chain *c,
                          int64_t time_ms, uint64_t revision)
{
	size_t i = c->first + c->count - 1;

	while (i > c->first && (l->files[i].head.time_ms > time_ms ||
	                        l->files[i].head.after >= revision))
		i--;
	return i;
}

/* Read up to the first change after the given time or revision. */
static int search(struct changelog_index *l, size_t i, int64_t time_ms,
                  uint64_t revision, struct changelog_index_point *p,
                  struct err *e)
{
	struct changelog_reader_item it = { .type = CHANGELOG_FORMAT_ROW };
	struct changelog_reader *c = NULL;
	struct changelog_reader_input in;
	int rc = changelog_index_input(l, i, &in, e);

	if (rc == 0)
		rc = changelog_reader_open(&c, in, l->own, e);
	while (rc == 0 && (rc = changelog_reader_next(c, &it, e)) == 0 &&
	       it.type != 0) {
		if (it.type != CHANGELOG_FORMAT_ROW || it.revision.sub != 0)
			continue;
		if (it.time_ms > time_ms || it.revision.main > revision) {
			p->next = it.revision;
			p->next_ms = it.time_ms;
			buf_append(&p->record, it.value, it.len);
			rc = buf_check(&p->record, e);
			break;
		}
		p->revision = it.revision.main;
		p->time_ms = it.time_ms;
	}
	changelog_reader_free(c);
	return rc;
}

static int search_from(struct changelog_index *l,
                       const struct changelog_index_chain *c, size_t i,
                       int64_t time_ms, uint64_t revision,
                       struct changelog_index_point *out, struct err *e)
{
	out->revision = l->files[i].head.after;
	out->time_ms = l->files[i].head.time_ms;
	for (; out->next.main == 0 && i < c->first + c->count; i++)
		if (search(l, i, time_ms, revision, out, e) < 0)
			return -1;
	return 0;
}

int changelog_index_find(struct changelog_index *l,
                         const struct changelog_index_chain *c, int64_t time_ms,
                         uint64_t revision, struct changelog_index_point *out,
                         struct err *e)
{
	size_t i = choose_file(l, c, time_ms, revision);

	if (search_from(l, c, i, time_ms, revision, out, e) < 0)
		return -1;
	/* If the revision found is the one that this file starts after, only
	 * the previous file records its time. */
	if (out->revision != l->files[i].head.after || i == c->first)
		return 0;
	buf_close(&out->record);
	*out = (struct changelog_index_point)CHANGELOG_INDEX_POINT_INIT;
	return search_from(l, c, i - 1, time_ms, revision, out, e);
}

int changelog_index_around(struct changelog_index *l,
                           const struct changelog_index_chain *c,
                           int64_t time_ms, uint64_t out[2], struct err *e)
{
	size_t i = choose_file(l, c, time_ms, UINT64_MAX);
	struct changelog_reader_input in;

	return changelog_index_input(l, i, &in, e) < 0 ? -1
	       : changelog_reader_around(in, time_ms, out, e);
}

int changelog_index_late(struct changelog_index *l,
                         const struct changelog_index_chain *c, int64_t time_ms,
                         struct changelog_reader_late *out, struct err *e)
{
	struct changelog_reader_input in;

	*out = (struct changelog_reader_late){ .last = 0 };
	for (size_t i = choose_file(l, c, time_ms, UINT64_MAX);
	     !out->done && i < c->first + c->count; i++)
		if (changelog_index_input(l, i, &in, e) < 0 ||
		    changelog_reader_late(in, time_ms, out, e) < 0)
			return -1;
	return 0;
}

/* ---- revision ranges ---- */

static bool ends_by(const struct changelog_index *l,
                    const struct changelog_index_chain *c, size_t i,
                    uint64_t revision)
{
	return i + 1 < c->first + c->count &&
	       l->files[i + 1].head.after <= revision;
}

/* The file that contains `from` is needed even if no change follows. */
bool changelog_index_needs(const struct changelog_index *l,
                           const struct changelog_index_chain *c, size_t i,
                           uint64_t from, uint64_t to)
{
	return !ends_by(l, c, i, from) &&
	       (l->files[i].head.after < to || i == c->first ||
	        ends_by(l, c, i - 1, from));
}

/* Verify a file and check that it reaches the revision that the chain
 * expects. */
static int check_file(struct changelog_index *l,
                      const struct changelog_index_chain *c, size_t i,
                      struct err *e)
{
	struct changelog_index_file *f = &l->files[i];
	bool last = i + 1 == c->first + c->count;
	struct changelog_reader_input in;

	if (f->checked)
		return 0;
	if (changelog_index_input(l, i, &in, e) < 0 ||
	    changelog_reader_check(in, &f->intact, e) < 0)
		return -1;
	f->checked = true;
	f->broken = last ? f->intact.last < c->last
	            : f->intact.last != f[1].head.after;
	if (!f->broken)
		return 0;
	return report_end(f, f->intact.last, f->intact.rest > 0, e);
}

/* Like measure_tail(), for a file in a directory. */
static int measure_local_tail(const struct changelog_index_file *f,
                              struct changelog_reader_extent *out,
                              struct err *e)
{
	AUTO(buf_close) struct buf tail = BUF_INIT(STORE_READ_MAX);

	if (f->store->path == NULL || f->in_pieces ||
	    f->size <= STORE_TAIL_BYTES)
		return 0;
	if (f->store->ops->range(f->store, f->name, f->size - STORE_TAIL_BYTES,
	                         f->size, &tail, e) < 0)
		return -1;
	return changelog_reader_measure_tail(&f->head, tail.data, tail.len,
	                                     f->size, out);
}

int changelog_index_check_link(struct changelog_index *l, size_t i,
                               struct err *e)
{
	struct changelog_index_file *f = &l->files[i];
	struct changelog_reader_extent x;
	const int found = measure_local_tail(f, &x, e);

	if (found > 0 || (found == 0 && measure(l, i, &x, e) == 0))
		f->broken = x.last != f[1].head.after;
	else if (e->kind == ERR_CORRUPT || e->kind == ERR_MISSING ||
	         e->sys == STORE_ARCHIVED || e->sys == TRUST_UNSIGNED)
		f->broken = true;
	else
		return err_wrap(e, "'%s'", f->name);
	return 0;
}

/* Announce the files of a range. If the files after it were read before, the
 * caller is searching backwards, so announce as many earlier ones too. */
static void expect_range(const struct changelog_index *l,
                         const struct changelog_index_chain *c, uint64_t from,
                         uint64_t to)
{
	const size_t end = c->first + c->count;
	size_t first = end, later = end;

	for (size_t i = c->first; i < end; i++) {
		if (!changelog_index_needs(l, c, i, from, to))
			continue;
		expect(&l->files[i], STORE_WHOLE, 0);
		first = i < first ? i : first;
		later = i + 1;
	}
	while (first > c->first && later < end && l->files[later++].checked)
		expect(&l->files[--first], STORE_WHOLE, 0);
}

int changelog_index_check(struct changelog_index *l,
                          const struct changelog_index_chain *c, uint64_t from,
                          uint64_t to, struct err *e)
{
	expect_range(l, c, from, to);
	for (size_t i = c->first; i < c->first + c->count; i++) {
		if (!changelog_index_needs(l, c, i, from, to) ||
		    check_file(l, c, i, e) == 0)
			continue;
		if (l->files[i].broken)
			(void)!changelog_index_relink(l, e); /* may set `e` */
		else if (e->kind == ERR_CORRUPT)        /* only in transfer */
			(void)err_reclassify(e, ERR_REMOTE);
		return -1;
	}
	return 0;
}

int changelog_index_open(struct changelog_index *l,
                         const struct changelog_index_chain *c, uint64_t from,
                         uint64_t to, struct changelog_reader_input **out,
                         size_t *out_n, struct err *e)
{
	struct changelog_reader_input *all = calloc(c->count, sizeof(*all));
	size_t n = 0;

	if (all == NULL)
		return err_nomem(e);
	for (size_t i = c->first; i < c->first + c->count; i++) {
		if (!changelog_index_needs(l, c, i, from, to))
			continue;
		if (changelog_index_input(l, i, &all[n++], e) < 0) {
			free(all);
			return -1;
		}
	}
	*out = all;
	*out_n = n;
	return 0;
}
