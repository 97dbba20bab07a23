/* catalog.c - list and select the snapshots in a store. */
#include "backup/catalog/catalog.h"

#include "backup/archive/name.h"
#include "backup/archive/trust.h"
#include "backup/catalog/classify.h"
#include "backup/catalog/dated_series.h"
#include "backup/catalog/lineage.h"
#include "backup/catalog/recency.h"
#include "backup/catalog/timeline_select.h"
#include "util/base/shown.h"
#include "util/base/str.h"
#include "util/base/suggest.h"

static const struct {
	const char *word;
	bool usable;
} kinds[] = {
#define X(kind, word, usable) [kind] = { word, usable },
	CATALOG_KINDS(X)
#undef X
};

bool catalog_has_verdict(const struct catalog_entry *en)
{
	return en->kind != CATALOG_FOREIGN && en->kind != CATALOG_LEFTOVER &&
	       en->kind != CATALOG_HELPER;
}

const char *catalog_word(enum catalog_kind kind)
{
	return kinds[kind].word;
}

bool catalog_is_snapshot(const struct catalog_entry *en)
{
	return kinds[en->kind].usable;
}

bool catalog_is_unknown(const struct catalog_entry *en)
{
	return en->kind == CATALOG_UNREADABLE && classify_is_named(en);
}

static int by_time(const void *a, const void *b)
{
	const struct catalog_entry *x = a, *y = b;

	if (x->taken != y->taken)
		return x->taken < y->taken ? -1 : 1;
	if (x->revision != y->revision)
		return x->revision < y->revision ? -1 : 1;
	return strcmp(x->name, y->name);
}

/* Describe a file in a destination by the entry of its local original, to avoid
 * a download. Damage to the local file does not apply to the remote one, which
 * has its own verification record. Records of equal size are assumed to be
 * identical. A generated name identifies the data, but a given name may have
 * been used again, so such an archive must also have the same time.  The copy
 * of an unsigned original is read if the store requires signatures. */
static bool fill_known(struct catalog_entry *en, const struct store_item *i,
                       const struct catalog *known, bool needs_signature)
{
	if (known == NULL || i->name[0] == '.' ||
	    str_has_suffix(i->name, NAME_CHANGES))
		return false;
	for (size_t k = 0; k < known->count; k++) {
		const struct catalog_entry *own = &known->entries[k];
		bool same = own->verdict == own->compared &&
		            own->sidecar_size == i->sidecar_size;

		if (!own->ours || own->kind == CATALOG_DAMAGED ||
		    own->size != i->size || strcmp(own->name, i->name) != 0 ||
		    (needs_signature && own->recipients.signer == 0))
			continue;
		if (own->kind == CATALOG_ARCHIVE && own->mtime != i->mtime &&
		    name_is_given(i->name))
			continue;
		if (!same && i->sidecar_size > 0)
			return false;
		*en = *own;
		en->mtime = i->mtime;
		en->pinned = i->pinned;
		en->sidecar_size = i->sidecar_size;
		en->verdict = en->compared;
		if (!same)
			en->note[0] = '\0';
		return true;
	}
	return false;
}

/* Fill the empty `c` from one listing. A file that is not found is left out and
 * added to `gone`. If it was there already, it is listed although it cannot be
 * read, and stays as unreadable. `known` may be NULL. */
static int read_listing(struct catalog *c, struct store *s,
                        const struct catalog *known, struct strvec *gone,
                        struct err *e)
{
	AUTO(store_list_clear) struct store_list l = STORE_LIST_INIT;
	const int needs_signature = trust_requires(s, e);

	if (needs_signature < 0 || store_list(s, &l, e) < 0)
		return -1;
	c->entries = calloc(l.count > 0 ? l.count : 1, sizeof(c->entries[0]));
	if (c->entries == NULL)
		return err_nomem(e);
	for (size_t i = 0; i < l.count; i++)
		if (!fill_known(&c->entries[i], &l.items[i], known,
		                needs_signature))
			classify_expect(s, &l.items[i]);
	for (size_t i = 0; i < l.count; i++) {
		struct catalog_entry en = c->entries[i];

		if (en.name[0] != '\0' || classify(&en, &l.items[i], s) ||
		    strvec_has(gone, en.name)) {
			en.store = s;
			c->entries[c->count++] = en;
		} else {
			strvec_add(gone, "%s", en.name);
		}
	}
	qsort(c->entries, c->count, sizeof(c->entries[0]), by_time);
	return strvec_check(gone, e);
}

int catalog_read_copies(struct catalog *out, struct store *s,
                        const struct catalog *known, struct err *e)
{
	AUTO(strvec_clear) struct strvec gone = STRVEC_INIT;
	struct catalog c = CATALOG_INIT;
	int rc = read_listing(&c, s, known, &gone, e);

	/* Files are usually pruned because a newer one has arrived. */
	if (rc == 0 && gone.count > 0) {
		catalog_clear(&c);
		rc = read_listing(&c, s, known, &gone, e);
	}
	if (rc < 0 || catalog_mark_former(&c, e) < 0) {
		catalog_clear(&c);
		return -1;
	}
	*out = c;
	return 0;
}

int catalog_read(struct catalog *out, struct store *s, struct err *e)
{
	return catalog_read_copies(out, s, NULL, e);
}

int catalog_read_one(struct catalog_entry *out, struct store *s,
                     const char *name, struct err *e)
{
	struct store_item i;

	if (store_stat(s, name, &i, e) < 0)
		return -1;
	*out = (struct catalog_entry){ .store = s };
	if (!classify(out, &i, s))
		return err_set(e, ERR_MISSING, "%s", out->note);
	return 0;
}

/* Of equal entries, those of `c` come last, where they win ties. */
int catalog_merge(struct catalog *c, struct catalog *from, struct err *e)
{
	size_t own = c->count, n = own + from->count;
	const bool is_mixed = own > 0 && from->count > 0;
	struct catalog_entry *all = realloc(c->entries, (n + 1) * sizeof(*all));

	if (all != NULL) {
		*c = (struct catalog){ .entries = all, .count = n };
		while (from->count > 0)
			if (own > 0 &&
			    by_time(&all[own - 1],
			            &from->entries[from->count - 1]) >= 0)
				all[--n] = all[--own];
			else
				all[--n] = from->entries[--from->count];
	}
	catalog_clear(from);
	if (all == NULL)
		return err_nomem(e);
	return is_mixed ? catalog_mark_former(c, e) : 0;
}

void catalog_clear(struct catalog *c)
{
	free(c->entries);
	*c = (struct catalog)CATALOG_INIT;
}

/* An exact name takes precedence over a stem, which may be shared. */
static int rank_match(const struct catalog_entry *en, const char *name)
{
	const int quality = catalog_is_usable(en) +
	                    (en->verdict == VERDICT_VERIFIED);
	const size_t len = strlen(name);

	if (strncmp(en->name, name, len) != 0)
		return 0;
	if (en->name[len] == '\0')
		return 4 + quality;
	return name_stem(en->name) == len ? 1 + quality : 0;
}

const struct catalog_entry *catalog_find(const struct catalog *c,
                                         const char *name)
{
	const struct catalog_entry *found = NULL;
	int best = 1;

	for (size_t i = 0; i < c->count; i++) {
		const int rank = rank_match(&c->entries[i], name);

		if (rank >= best) {
			best = rank;
			found = &c->entries[i];
		}
	}
	return found;
}

static int not_found(const struct catalog *c, const char *name,
                     const char *where, struct err *e)
{
	AUTO_FREE const char **names = calloc(c->count + 1, sizeof(*names));

	for (size_t i = 0; names != NULL && i < c->count; i++)
		names[i] = c->entries[i].name;
	(void)err_set(e, ERR_MISSING, "no snapshot '%s' in '%s'", name, where);
	if (names != NULL)
		suggest_hint(e, name, names, c->count);
	return -1;
}

int catalog_check_latest(const struct catalog *c,
                         const struct catalog_entry *found, const char *where,
                         struct err *e)
{
	for (size_t i = c->count; i-- > 0; ) {
		const struct catalog_entry *en = &c->entries[i];

		if (!catalog_is_unknown(en) ||
		    (found != NULL && en->taken < found->taken))
			continue;
		(void)err_set(e, ERR_SYS, "cannot determine the latest "
		              "snapshot in '%s': '%s' is unreadable: %s", where,
		              en->name, en->note);
		return err_hint(e, "resolve the error, and repeat the command");
	}
	return 0;
}

static int accept_newest(const struct catalog *c, const char *where,
                         const struct catalog_entry *newest,
                         const struct catalog_entry **out, struct err *e)
{
	*out = newest;
	if (catalog_check_latest(c, *out, where, e) < 0)
		return -1;
	if (*out != NULL)
		return 0;
	(void)err_set(e, ERR_MISSING, "no verified snapshot in '%s'", where);
	if (catalog_newest(c, 1U << VERDICT_DAMAGED, NULL) == NULL)
		return -1;
	return err_hint(e, "'lifeboat snapshot verify' checks the snapshots "
	                "that are marked as damaged again");
}

int catalog_choose(const struct catalog *c, const char *name, const char *where,
                   const struct catalog_entry **out, struct err *e)
{
	const struct catalog_entry *found = NULL;
	size_t matches = 0;

	if (name == NULL)
		return accept_newest(c, where,
		                     catalog_newest(c, CATALOG_ELIGIBLE, NULL),
		                     out, e);
	*out = catalog_find(c, name);
	if (*out != NULL)
		return 0;
	for (size_t i = 0; name[0] != '\0' && i < c->count; i++) {
		const struct catalog_entry *en = &c->entries[i];

		/* Copies in several stores count once. */
		if (en->kind != CATALOG_HELPER &&
		    str_has_prefix(en->name, name) &&
		    catalog_find(c, en->name) == en) {
			found = en;
			matches++;
		}
	}
	if (matches > 1)
		return err_set(e, ERR_USAGE, "ambiguous name: %zu files in "
		               "'%s' begin with '%s'; the newest is '%s'",
		               matches, where, name,
		               found->name);
	if (matches == 0)
		return not_found(c, name, where, e);
	*out = found;
	return 0;
}

/* Return true if Lifeboat wrote the file, or may have: a damaged or unreadable
 * file is judged by its name. */
static bool may_be_ours(const struct catalog_entry *en)
{
	return en->ours || (catalog_has_verdict(en) && classify_is_named(en) &&
	                    !name_is_k3s(en->name));
}

const struct catalog_entry *catalog_newest_k3s(const struct catalog *c)
{
	const struct catalog_entry *found = NULL;

	/* On equal times, keep the first entry. While k3s compresses a
	 * snapshot, the complete file NAME sorts before the unfinished
	 * NAME.zip. */
	for (size_t i = 0; i < c->count; i++) {
		const struct catalog_entry *en = &c->entries[i];

		if (may_be_ours(en))
			return NULL;
		if (en->taken_by == CATALOG_BY_NAME && name_is_k3s(en->name) &&
		    (found == NULL || en->taken > found->taken))
			found = en;
	}
	return found;
}

/* Where Lifeboat has written backups, a stray file never stands in for them. */
static const struct catalog_entry *newest_foreign(const struct catalog *c,
                                                  struct err *why)
{
	const struct catalog_entry *k3s = catalog_newest_k3s(c);

	for (size_t i = 0; k3s == NULL && i < c->count; i++) {
		const struct catalog_entry *en = &c->entries[i];

		if ((may_be_ours(en) && en->kind != CATALOG_DATABASE) ||
		    strstr(en->name, NAME_CHANGES) != NULL ||
		    strcmp(en->name, TIMELINE_STATE_FILE) == 0)
			return NULL;
	}
	return k3s != NULL ? k3s : dated_series_newest(c, why);
}

static int choose_current(const struct catalog *c, const char *where,
                          const struct catalog_entry **out, struct err *e)
{
	const struct timeline_select_request current = { .name = NULL };
	AUTO(timelines_clear) struct timelines t = TIMELINES_INIT;
	const struct timelines_one *one = NULL;

	if (catalog_timelines(c, &t, e) < 0 ||
	    timeline_select(&t, &current, &one, e) < 0)
		return -1;
	return accept_newest(c, where,
	                     catalog_newest_on(c, &t, one, CATALOG_ELIGIBLE),
	                     out, e);
}

int catalog_choose_to_read(const struct catalog *c, const char *name,
                           const char *where, const struct catalog_entry **out,
                           struct err *e)
{
	struct err why = ERR_INIT;

	if (name == NULL && catalog_newest(c, CATALOG_ELIGIBLE, NULL) != NULL)
		return choose_current(c, where, out, e);
	*out = name == NULL ? newest_foreign(c, &why) : NULL;
	if (why.kind == ERR_NONE)
		return *out != NULL ? 0
		       : catalog_choose(c, name, where, out, e);
	*e = why;
	return err_wrap(e, "cannot determine the latest snapshot in '%s'",
	                where);
}

const struct catalog_entry *catalog_choose_usable(const struct catalog *c,
                                                  const char *name)
{
	struct err ignored = ERR_INIT;  /* callers report an earlier failure */
	const struct catalog_entry *en;

	if (catalog_choose_to_read(c, name, "", &en, &ignored) < 0)
		return NULL;
	return catalog_is_usable(en) ? en : NULL;
}

bool catalog_is_usable(const struct catalog_entry *en)
{
	return catalog_is_snapshot(en) && !en->excluded &&
	       (en->verdict == VERDICT_VERIFIED ||
	        en->verdict == VERDICT_UNPROVEN);
}

bool catalog_is_deferred(const struct catalog_entry *en)
{
	return en->verdict == VERDICT_UNPROVEN && en->early &&
	       en->different == 0;
}

int catalog_add_timelines(const struct catalog *c, struct timelines *t,
                          struct err *e)
{
	for (size_t i = 0; i < c->count; i++) {
		const struct catalog_entry *en = &c->entries[i];
		const struct timelines_item item = {
			.name = en->name, .node = en->node,
			.address = en->files.address,
			.cluster_id = en->cluster_id, .id = en->timeline,
			.first = en->revision, .last = en->revision,
			.from_ms = en->taken * 1000,
			.until_ms = en->taken * 1000,
			.stored_ms = en->mtime * 1000,
			.origin = en->origin, .differs = en->timeline_differs,
			.fork = en->fork, .usable = catalog_is_usable(en),
			.restored = en->restored, .raft_index = en->raft_index,
			.kube_uid_crc = en->kube_uid_crc,
			.unread = catalog_is_unknown(en),
			.keys = en->keys, .hash = en->hash,
			.hash_compact_revision = en->hash_compact_revision,
		};

		if (timelines_add(t, &item, e) < 0)
			return -1;
	}
	return 0;
}

int catalog_timelines(const struct catalog *c, struct timelines *out,
                      struct err *e)
{
	if (catalog_add_timelines(c, out, e) < 0)
		return -1;
	return lineage_build(out, clock_wall_ns() / CLOCK_MS, e);
}

int catalog_mark_former(struct catalog *c, struct err *e)
{
	AUTO(timelines_clear) struct timelines t = TIMELINES_INIT;
	const struct timelines_one *current;

	if (catalog_timelines(c, &t, e) < 0)
		return -1;
	current = lineage_current(&t);
	for (size_t i = 0; i < c->count; i++) {
		const struct timelines_one *one = t.items[i].timeline;
		/* etcd may have had only diverged snapshots since a restore. */
		const bool may_be_next = one != NULL && current != NULL &&
		                         one->newest == NULL &&
		                         one->until_ms >= current->until_ms;

		c->entries[i].is_former = current != NULL && one != current &&
		                          !may_be_next;
	}
	return 0;
}

uint64_t catalog_cluster_id(const struct catalog *c)
{
	const struct catalog_entry *en = catalog_newest(c, ~0U, NULL);

	return en != NULL ? en->cluster_id : 0;
}

/* Return true if `a` ranks before `b`. Ties go to the later entry. */
static bool is_first(int64_t now, const struct catalog_entry *a,
                     const struct catalog_entry *b)
{
	if (a->is_former != b->is_former)
		return b->is_former;
	if (a->taken == b->taken)
		return a > b;
	return recency_is_newer(a->taken, b->taken, now);
}

static unsigned verdict_bits(const struct catalog_entry *en)
{
	if (en->verdict != VERDICT_UNPROVEN)
		return 1U << en->verdict;
	return 1U << en->verdict | (en->quorum ? CATALOG_QUORUM : 0) |
	       (catalog_is_deferred(en) ? CATALOG_DEFERRED : 0);
}

const struct catalog_entry *catalog_newest_on(const struct catalog *c,
                                              const struct timelines *t,
                                              const struct timelines_one *one,
                                              unsigned verdicts)
{
	const int64_t now = t->now_ms / 1000;
	const struct catalog_entry *found = NULL;

	for (size_t i = 0; i < c->count; i++) {
		const struct catalog_entry *en = &c->entries[i];

		if (t->items[i].timeline == one && en->ours &&
		    catalog_is_usable(en) &&
		    (verdicts & verdict_bits(en)) != 0 &&
		    (found == NULL || en->revision > found->revision ||
		     (en->revision == found->revision &&
		      !recency_is_newer(found->taken, en->taken, now))))
			found = en;
	}
	return found;
}

const struct catalog_entry *catalog_newest(const struct catalog *c,
                                           unsigned verdicts,
                                           const struct catalog_entry *after)
{
	const int64_t now = clock_wall_ns() / CLOCK_NS;
	const struct catalog_entry *found = NULL;

	for (size_t i = 0; i < c->count; i++) {
		const struct catalog_entry *en = &c->entries[i];

		if (en->ours && (verdicts & verdict_bits(en)) != 0 &&
		    (after == NULL || is_first(now, after, en)) &&
		    (found == NULL || is_first(now, en, found)))
			found = en;
	}
	return found;
}

bool catalog_skipped(const struct catalog *c,
                     const struct catalog_entry *chosen,
                     char out[CATALOG_SKIPPED_MAX])
{
	for (const struct catalog_entry *en = c->entries + c->count - 1;
	     en > chosen; en--) {
		/* Another node may have a snapshot of the same data. */
		if (!may_be_ours(en) || en->restored ||
		    en->kind == CATALOG_UNSIGNED ||
		    (verdict_bits(en) & CATALOG_ELIGIBLE) != 0 ||
		    (en->taken == chosen->taken &&
		     en->revision == chosen->revision))
			continue;
		(void)snprintf(out, CATALOG_SKIPPED_MAX, "'latest' skips the "
		               "newer snapshot '%.300s', which is %s; %s",
		               SHOWN_NAME(en->name),
		               verdict_word(en->verdict), catalog_is_usable(en)
		               ? "name it to use it"
		               : "'lifeboat snapshot verify' checks it");
		return true;
	}
	return false;
}
