/* rescue.c - runs the steps of a rescue. */
#include <sys/mman.h>

#include "backup/datadir/etcd_compat.h"
#include "backup/rescue/rescue_align.h"
#include "backup/rescue/rescue_run.h"
#include "util/base/array.h"
#include "util/base/bytes.h"

/* ---- sources and states ---- */

static struct rescue_source *add_version(struct rescue *r)
{
	struct rescue_source **list =
		array_grow(r->versions, r->version_count, &r->version_capacity,
		           sizeof(struct rescue_source *));
	struct rescue_source *s;

	if (list == NULL)
		return NULL;
	r->versions = list;
	s = calloc(1, sizeof(*s));
	if (s != NULL)
		list[r->version_count++] = s;
	return s;
}

int rescue_add_source(struct rescue *r, enum rescue_source_kind kind,
                      const char *path, struct rescue_source **out,
                      struct err *e)
{
	struct rescue_source *s;
	char name[ESCAPE_MAX];

	if (r->source_count == RESCUE_SOURCES_MAX)
		return err_set(e, ERR_LIMIT, "there are more than %d sources",
		               RESCUE_SOURCES_MAX);
	s = *out = add_version(r);
	if (s == NULL)
		return err_nomem(e);
	s->read = r->sources[r->source_count++] = s;
	s->kind = kind;
	s->input = r->input_count - 1;
	s->weight = RESCUE_UNCHECKED;
	s->name = strdup(rescue_input_name(r, path, name));
	s->tally = calloc(1, sizeof(*s->tally));
	return s->name == NULL || s->tally == NULL ? err_nomem(e) : 0;
}

static void replace_source(struct rescue *r, size_t position,
                           const struct rescue_source *next)
{
	for (size_t i = 0; i < r->input_count; i++)
		if (r->inputs[i].source == r->sources[position])
			r->inputs[i].source = next;
	r->sources[position] = next;
}

struct rescue_source *rescue_revise(struct rescue *r,
                                    const struct rescue_source *draft,
                                    struct err *e)
{
	struct rescue_source *s = add_version(r);

	if (s == NULL) {
		(void)err_nomem(e);
		return NULL;
	}
	/* After a failure, the copy must own nothing of the draft. */
	*s = *draft;
	s->rows = (struct row_store_list){ .rows = NULL };
	s->covered = (struct revision_set)REVISION_SET_INIT;
	if (rescue_copy_state(&s->state, &draft->state, e) < 0 ||
	    rescue_copy_ranges(&s->covered, &draft->covered, e) < 0)
		return NULL;
	s->rows = draft->rows;
	for (size_t i = 0; i < r->source_count; i++)
		if (r->sources[i]->read == s->read)
			replace_source(r, i, s);
	return s;
}

void rescue_release_rows(struct rescue *r, const struct rescue_source *s)
{
	struct row_store_list rows = s->rows;

	for (size_t i = 0; i < r->version_count; i++) {
		struct row_store_list *own = &r->versions[i]->rows;

		if (own->rows == rows.rows && own->spill == rows.spill)
			*own = (struct row_store_list){ .rows = NULL };
	}
	row_store_list_close(&rows);
}

void rescue_drop_last_source(struct rescue *r)
{
	rescue_release_rows(r, r->sources[r->source_count - 1]);
	replace_source(r, --r->source_count, NULL);
}

static void free_last_version(struct rescue *r)
{
	struct rescue_source *s = r->versions[--r->version_count];

	rescue_release_rows(r, s);
	revision_set_close(&s->covered);
	rescue_close_state(&s->state);
	if (s->read == s) {
		if (s->map != NULL)
			(void)munmap(s->map, s->map_size);
		salvage_close(&s->file);
		free(s->tally);
		free(s->name);
	}
	free(s);
}

void rescue_describe(struct rescue *r, const char *name, const char *fmt, ...)
{
	char text[BUF_MAX_LINE];

	STR_FORMAT_ARGS(text, fmt);
	buf_printf(&r->report.sources, "%s: %s\n", name, text);
}

int rescue_check_version(const char *name, const void *version, size_t len,
                         struct err *e)
{
	char text[32];

	(void)snprintf(text, sizeof(text), "%.*s", (int)len,
	               (const char *)version);
	/* Anything else is damage, which must not prevent the rescue. */
	if (strspn(text, "0123456789.") != strlen(text) ||
	    etcd_compat_check(text, "", NULL, NULL, e) == 0)
		return 0;
	(void)err_wrap(e, "'%s' was written by a newer etcd", name);
	return err_hint(e, "upgrade Lifeboat");
}

const char *rescue_bucket_name(enum rescue_bucket b)
{
#define X(bucket, name) name,
	static const char *const names[] = { RESCUE_BUCKETS(X) };
#undef X

	return names[b];
}

uint64_t rescue_meta_number(const struct mem_bucket *meta, const char *key)
{
	const struct mem_bucket_item *it = mem_bucket_get(meta, key);

	if (it == NULL || it->value_len < 8)
		return 0;
	return bytes_be64(it->value) % (UINT64_C(1) << 62);
}

int rescue_copy_bucket(struct mem_bucket *to, const struct mem_bucket *from,
                       struct err *e)
{
	for (size_t i = 0; i < from->n; i++) {
		const struct mem_bucket_item *it = &from->items[i];

		if (mem_bucket_put(to, it->key, it->key_len, it->value,
		                   it->value_len, e) < 0)
			return -1;
	}
	return 0;
}

int rescue_copy_ranges(struct revision_set *to, const struct revision_set *from,
                       struct err *e)
{
	for (size_t i = 0; i < from->count; i++)
		if (revision_set_add(to, from->ranges[i].from,
		                     from->ranges[i].to, e) < 0)
			return -1;
	return 0;
}

int rescue_copy_state(struct rescue_state *to, const struct rescue_state *from,
                      struct err *e)
{
	*to = *from;
	(void)memset(to->buckets, 0, sizeof(to->buckets));
	for (enum rescue_bucket b = 0; b < RESCUE_BUCKET_COUNT; b++)
		if (rescue_copy_bucket(&to->buckets[b], &from->buckets[b], e) <
		    0)
			return -1;
	return 0;
}

void rescue_close_state(struct rescue_state *s)
{
	for (enum rescue_bucket b = 0; b < RESCUE_BUCKET_COUNT; b++)
		mem_bucket_close(&s->buckets[b]);
}

const struct mem_bucket_item *rescue_find_member(const struct mem_bucket *b,
                                                 uint64_t id)
{
	char key[17];

	(void)snprintf(key, sizeof(key), "%" PRIx64, id);
	return mem_bucket_get(b, key);
}

int rescue_make_row(struct spill_arena *values, const struct record *record,
                    struct row_store_row *out, struct err *e)
{
	AUTO(buf_close) struct buf b = BUF_INIT(ROW_STORE_VALUE_MAX);

	record_format(record, &b);
	*out = (struct row_store_row){
		.len = b.len & ROW_STORE_VALUE_MAX,
		.tombstone = record->version == 0,
	};
	if (buf_check(&b, e) < 0)
		return -1;
	return spill_arena_copy(values, b.data, b.len, &out->value, e);
}

bool rescue_looks_damaged(const unsigned char *copy,
                          const unsigned char *original, size_t len)
{
	size_t changed = 0;

	for (size_t i = 0; i < len; i++)
		changed += copy[i] != original[i] && copy[i] != 0;
	return changed <= 1;
}

void rescue_close_data(struct rescue_data *d)
{
	row_store_list_close(&d->known);
	row_store_list_close(&d->rejected);
	row_store_list_close(&d->tainted);
	revision_set_close(&d->lost);
	row_store_close(&d->store);
	rescue_close_state(&d->state);
	*d = (struct rescue_data)RESCUE_DATA_INIT;
}

/* ---- the steps ---- */

/* Rows after the compaction are never deleted, so a free or orphaned page has
 * them as reliably as the tree.  Earlier ones there may belong to deleted keys,
 * and are left out. */
static int add_unreached(struct rescue *r, const struct rescue_source *base,
                         struct err *e)
{
	const size_t count = r->source_count;
	const uint64_t compacted = r->data.compacted;
	const struct revision from = revision_set_at(compacted + 1);
	const struct revision to = revision_set_at(rescue_has_end(base)
	                                           ? base->state.revision + 1
	                                           : REVISION_SET_END);
	AUTO(revision_set_close) struct revision_set wanted = REVISION_SET_INIT;

	if (!revision_set_overlaps(&r->data.lost, from, to))
		return 0;
	if (revision_set_add(&wanted, from, to, e) < 0 ||
	    revision_set_remove_except(&wanted, from, to, &r->data.lost, e) < 0)
		return -1;
	for (size_t i = 0; i < count; i++) {
		const struct rescue_source *s = r->sources[i];
		struct rescue_source *pages;

		if (s->kind != RESCUE_DATABASE)
			continue;
		if (rescue_add_source(r, RESCUE_UNREACHED, s->name, &pages,
		                      e) < 0)
			return -1;
		pages->origin = s->origin;
		pages->parent = s;
		pages->corrupt = s->corrupt;
		pages->compacted = pages->finished = compacted;
		if (rescue_salvage_unreached(s, &wanted, pages, e) < 0)
			return -1;
	}
	return rescue_combine_rows(r, e);
}

static int fail_empty(const struct rescue *r, struct err *e)
{
	(void)err_set(e, ERR_CORRUPT, "nothing can be recovered: no database "
	              "or snapshot is usable, and %s", r->log->count == 0
	              ? "there are no WAL entries"
	              : "the WAL does not start with an empty cluster");
	return err_hint(e, "add a snapshot, or the data directory of another "
	                "member");
}

static int finish(struct rescue *r, struct err *e)
{
	const struct rescue_source *base = rescue_base_choose(r);

	if (base == NULL)
		return fail_empty(r, e);
	if (add_unreached(r, base, e) < 0 ||
	    rescue_base_repair(r, &base, e) < 0)
		return -1;
	/* Rows that were not used may be offered as doubtful. */
	for (size_t i = 0; i < r->source_count; i++)
		if (r->sources[i]->compacted >= r->data.floor)
			rescue_release_rows(r, r->sources[i]);
	if (rescue_values(r, base, e) < 0 ||
	    rescue_replay(r, base, &r->data, e) < 0 ||
	    rescue_keys(r, &r->data.store, false, &r->report.wrong_keys, e) < 0)
		return -1;
	rescue_doubt_result(r, base);
	return rescue_report(r, base, e);
}

int rescue_begin(struct rescue **out, const struct rescue_options *o,
                 struct err *e)
{
	struct rescue *r = *out = calloc(1, sizeof(*r));

	if (r == NULL)
		return err_nomem(e);
	r->options = o;
	r->data = (struct rescue_data)RESCUE_DATA_INIT;
	r->report.sources.max = r->report.losses.max = BUF_MAX_RPC;
	r->report.warnings.max = r->report.named_keys.max = BUF_MAX_RPC;
	r->report.incomplete.max = r->report.outvoted.max = BUF_MAX_RPC;
	r->report.unconfirmed_keys.max = BUF_MAX_RPC;
	r->report.doubtful_keys.max = BUF_MAX_RPC;
	if (rescue_input(r, e) < 0)
		return -1;
	r->relations = calloc(r->input_count * r->input_count + 1,
	                      sizeof(*r->relations));
	if (r->relations == NULL)
		return err_nomem(e);
	if (rescue_origin(r, e) < 0 || rescue_end_check_roots(r, e) < 0 ||
	    rescue_history_check(r, e) < 0 || rescue_wal_choose(r, e) < 0 ||
	    rescue_align_index(r->wal, e) < 0)
		return -1;
	return rescue_combine(r, e);
}

int rescue_new(struct rescue **out, const struct rescue_options *o,
               struct err *e)
{
	if (rescue_begin(out, o, e) == 0)
		return finish(*out, e);
	if (*out != NULL && e->kind == ERR_REFUSED &&
	    rescue_history_split(*out, e) < 0 && e->kind != ERR_REFUSED)
		rescue_history_clear(*out);
	return -1;
}

const struct rescue_report *rescue_result(const struct rescue *r)
{
	return &r->report;
}

static void close_log(struct rescue_log *l)
{
	rescue_align_close(l);
	raft_log_close(&l->log);
}

void rescue_free(struct rescue *r)
{
	if (r == NULL)
		return;
	rescue_close_data(&r->data);
	while (r->version_count > 0)
		free_last_version(r);
	for (size_t i = 0; i < r->log_count; i++)
		close_log(&r->logs[i]);
	for (size_t i = 0; i < r->input_count; i++)
		free(r->inputs[i].name);
	rescue_history_clear(r);
	free(r->inputs);
	free(r->relations);
	free(r->anchors.list);
	free(r->versions);
	free(r->logs);
	close_log(&r->joined);
	mem_bucket_close(&r->members);
	raft_roles_close(&r->roles);
	spill_arena_close(&r->values);
	revision_set_close(&r->report.lost);
	buf_close(&r->report.sources);
	buf_close(&r->report.losses);
	buf_close(&r->report.warnings);
	buf_close(&r->report.incomplete);
	buf_close(&r->report.outvoted);
	buf_close(&r->report.named_keys);
	buf_close(&r->report.unconfirmed_keys);
	buf_close(&r->report.doubtful_keys);
	free(r);
}

const char *rescue_verdict_word(enum rescue_verdict v)
{
#define X(verdict, word, text) word,
	static const char *const words[] = { RESCUE_VERDICTS(X) };
#undef X

	return words[v];
}

const char *rescue_verdict_text(const struct rescue_report *r)
{
#define X(verdict, word, text) text,
	static const char *const texts[] = { RESCUE_VERDICTS(X) };
#undef X

	if (r->lost_only_end)
		return "no loss was found up to this revision, but later "
		       "writes may be lost";
	return texts[r->verdict];
}
