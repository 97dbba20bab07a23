/* catalog.c - list, classify and select the snapshots in a store. */
#include "backup/catalog/catalog.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "backup/archive/archive_in.h"
#include "backup/archive/archive_index.h"
#include "backup/archive/manifest_parse.h"
#include "backup/archive/name.h"
#include "backup/catalog/consistency.h"
#include "backup/catalog/consistency_pending.h"
#include "backup/catalog/dated_series.h"
#include "backup/catalog/recency.h"
#include "backup/catalog/sidecar.h"
#include "backup/catalog/timeline_select.h"
#include "backup/store/local_store.h"
#include "util/base/clock.h"
#include "util/base/escape.h"
#include "util/base/str.h"
#include "util/base/suggest.h"
#include "util/files/atomic_file.h"

/* The number of bytes to fetch from each end of a remote file. */
enum { PROBE_BYTES = 64 << 10 };

static const struct {
	const char *word;
	_Bool usable;
} kinds[] = {
#define X(kind, word, usable) [kind] = { word, usable },
	CATALOG_KINDS(X)
#undef X
};

_Bool catalog_has_verdict(const struct catalog_entry *en)
{
	return en->kind != CATALOG_FOREIGN && en->kind != CATALOG_LEFTOVER &&
	       en->kind != CATALOG_HELPER;
}

const char *catalog_word(enum catalog_kind kind)
{
	return kinds[kind].word;
}

_Bool catalog_is_snapshot(const struct catalog_entry *en)
{
	return kinds[en->kind].usable;
}

static _Bool has_snapshot_name(const struct catalog_entry *en)
{
	return name_stem(en->name) < strlen(en->name) ||
	       str_has_suffix(en->name, "_etcd");
}

_Bool catalog_is_unknown(const struct catalog_entry *en)
{
	return en->kind == CATALOG_UNREADABLE && has_snapshot_name(en);
}

static void note(struct catalog_entry *en, enum catalog_kind kind,
                 enum verdict verdict, const char *text)
{
	en->kind = kind;
	en->verdict = verdict;
	(void)snprintf(en->note, sizeof(en->note), "%.*s",
	               (int)strcspn(text, "\n"), text);
}

static void mark_foreign(struct catalog_entry *en, const char *text)
{
	note(en, CATALOG_FOREIGN, VERDICT_NOT_UNDERSTOOD, text);
}

/* Classify an entry after an error. A system error makes it unreadable, and a
 * refusal makes it foreign. It counts as damaged only if Lifeboat wrote it or
 * it is named like a snapshot. */
static void classify_error(struct catalog_entry *en, const struct err *e)
{
	if (e->kind == ERR_SYS)
		note(en, CATALOG_UNREADABLE, VERDICT_NOT_CHECKED, e->text);
	else if (e->kind == ERR_REFUSED)
		mark_foreign(en, e->text);
	else if (en->ours || has_snapshot_name(en))
		note(en, CATALOG_DAMAGED, VERDICT_DAMAGED, e->text);
	else
		mark_foreign(en, "not a snapshot");
}

static void from_manifest(struct catalog_entry *en, enum catalog_kind kind,
                          const struct manifest *m)
{
	int64_t t;

	en->kind = kind;
	en->ours = 1;
	en->timeline = m->timeline;
	en->origin = m->origin;
	en->timeline_differs = m->timeline_differs;
	en->revision = m->revision;
	en->revision_crc = m->revision_crc;
	en->kube_uid_crc = m->kube_uid_crc;
	en->raft_index = m->raft_index;
	en->keys = m->live_keys;
	if (m->hash_revision == m->revision) {
		en->hash = m->hash;
		en->hash_compact_revision = m->hash_compact_revision;
	}
	en->image_bytes = m->image_size;
	en->cluster_id = en->history = m->cluster_id;
	en->verdict = m->verdict;
	en->early = manifest_is_deferred(m);
	en->quorum = consistency_is_quorum(consistency_count(m, MANIFEST_EQUAL),
	                                   m->member_count);
	en->different = consistency_count(m, MANIFEST_DIFFERENT);
	consistency_describe(m, en->note, sizeof(en->note));
	if (m->node != NULL)
		(void)snprintf(en->node, sizeof(en->node), "%s", m->node);
	if (m->started != NULL && name_time(m->started, &t) != NULL) {
		en->taken = t;
		en->taken_by = CATALOG_BY_MANIFEST;
	}
}

/* An archive from another program is a snapshot if its first entry is a
 * database. */
static void inspect_packed(struct catalog_entry *en, int fd)
{
	struct archive_in *a = NULL;
	const struct tar_entry *p = NULL;
	struct err e = ERR_INIT;
	int rc = archive_in_open(&a, fd, &e);

	if (rc == 0 && archive_in_form(a) == FILE_TYPE_DB_PACKED) {
		note(en, CATALOG_DATABASE, VERDICT_NOT_CHECKED, "compressed");
		archive_in_close(a);
		return;
	}
	if (rc == 0)
		rc = archive_in_next(a, &p, &e);
	if (rc < 0 && e.kind != ERR_CORRUPT)
		classify_error(en, &e);
	else if (rc < 0 || p->role == TAR_ENTRY_DATABASE)
		note(en, CATALOG_NO_INDEX, VERDICT_NOT_CHECKED,
		     "truncated or repacked; run 'lifeboat snapshot verify'");
	else
		mark_foreign(en, "archive from another program; check it with "
		             "'lifeboat snapshot verify NAME'");
	archive_in_close(a);
}

static void inspect_archive(struct catalog_entry *en, int fd)
{
	struct manifest m = MANIFEST_INIT;
	struct err e = ERR_INIT;

	if (manifest_parse_fast(&m, fd, &e) == 0) {
		from_manifest(en, CATALOG_ARCHIVE, &m);
	} else if (e.kind == ERR_MISSING) {
		inspect_packed(en, fd);
	} else if (e.kind == ERR_REFUSED) {
		/* A newer version of Lifeboat wrote this archive. */
		note(en, CATALOG_ARCHIVE, VERDICT_NOT_UNDERSTOOD, e.text);
	} else {
		en->ours = e.kind == ERR_CORRUPT;
		classify_error(en, &e);
	}
	manifest_clear(&m);
}

/* In a zip that Lifeboat wrote, the manifest is the last entry. */
static int inspect_members(struct catalog_entry *en, struct archive_in *a,
                           struct err *e)
{
	struct manifest m = MANIFEST_INIT;
	struct buf text = BUF_INIT(BUF_MAX_TEXT);
	const struct tar_entry *p = NULL;
	int rc;

	while ((rc = archive_in_next(a, &p, e)) == 0 && p != NULL) {
		if (p->role == TAR_ENTRY_DATABASE)
			note(en, archive_in_form(a) == FILE_TYPE_RKE_ZIP
			     ? CATALOG_RKE_ZIP : CATALOG_DATABASE,
			     VERDICT_NOT_CHECKED, "");
		else if (p->role == TAR_ENTRY_MANIFEST &&
		         en->kind == CATALOG_RKE_ZIP &&
		         archive_in_slurp(a, &text, e) == 0 &&
		         manifest_parse(&m, text.data, text.len, e) == 0)
			from_manifest(en, CATALOG_RKE_ZIP, &m);
	}
	manifest_clear(&m);
	buf_close(&text);
	return rc;
}

static void inspect_zip(struct catalog_entry *en, int fd)
{
	struct archive_in *a = NULL;
	struct err e = ERR_INIT;

	mark_foreign(en, "a zip without a snapshot");
	if (archive_in_open(&a, fd, &e) < 0 ||
	    inspect_members(en, a, &e) < 0)
		classify_error(en, &e);
	archive_in_close(a);
}

static void inspect_content(struct catalog_entry *en, int fd, _Bool remote)
{
	enum file_type form;
	struct err e = ERR_INIT;

	if (file_type_recognise(fd, &form, &e) < 0)
		classify_error(en, &e);
	else if (form == FILE_TYPE_RKE_ZIP && remote)
		note(en, CATALOG_RKE_ZIP, VERDICT_NOT_CHECKED,
		     "remote zip files are not inspected");
	else if (form == FILE_TYPE_TAR_ZSTD || form == FILE_TYPE_ENCRYPTED)
		inspect_archive(en, fd);
	else if (form == FILE_TYPE_RKE_ZIP)
		inspect_zip(en, fd);
	else if (form == FILE_TYPE_DB)
		note(en, CATALOG_DATABASE, VERDICT_NOT_CHECKED, "");
	else if (form == FILE_TYPE_DB_BARE)
		note(en, CATALOG_BARE, VERDICT_NOT_CHECKED, "");
	else
		inspect_packed(en, fd);
}

/* Fetch both ends of the file, and fetch more if the manifest is unusually
 * long. */
static int open_ends(struct store *s, const struct store_item *i, int *out_fd,
                     struct err *e)
{
	uint64_t want;
	int fd;

	if (store_open_ends(s, i, PROBE_BYTES, &fd, e) < 0)
		return -1;
	want = archive_index_reach(fd, i->size);
	if (want > PROBE_BYTES && s->remote) {
		(void)close(fd);
		return store_open_ends(s, i, (size_t)want, out_fd, e);
	}
	*out_fd = fd;
	return 0;
}

/* Apply the verification record. A corrupt record is reported but does not make
 * the snapshot damaged. An unreadable one may record damage, so the verdict is
 * unknown. */
static void apply_sidecar(struct catalog_entry *en, struct store *s, int fd)
{
	const struct sidecar_finding *why;
	struct err e = ERR_INIT;
	char at[CLOCK_TEXT];
	struct sidecar r;

	if (sidecar_read(&r, s, en->name, &e) < 0) {
		if (e.kind != ERR_MISSING && e.kind != ERR_CORRUPT) {
			note(en, CATALOG_UNREADABLE, VERDICT_NOT_CHECKED,
			     e.text);
			en->ours = 0;   /* retention must leave it alone */
		} else if (e.kind == ERR_CORRUPT && en->note[0] == '\0') {
			note(en, en->kind, en->verdict, e.text);
		}
		return;
	}
	if (!sidecar_matches(&r, fd, en->size))
		return;
	en->restored = r.restored != 0;
	en->history = recency_history(en->cluster_id, en->restored);
	en->verdict = sidecar_judge(&r, en->verdict, &why);
	if (why != &r.damage)
		en->compared = en->verdict;
	if (why == &r.compared) {
		en->quorum |= why->quorum;
		en->different = why->different;
	}
	if (why == NULL ||
	    (en->verdict == VERDICT_VERIFIED && en->different == 0))
		return;
	clock_format_utc(why->at * CLOCK_NS, at);
	(void)snprintf(en->note, sizeof(en->note), "%s (%s, %.10s)", why->text,
	               why->by, at);
}

/* Classify a file that is not an auxiliary file. Returns false if it was not
 * found. */
static _Bool inspect_file(struct catalog_entry *en, const struct store_item *i,
                          struct store *s)
{
	struct err e = ERR_INIT;
	struct name n;
	int fd;

	if (name_parse(en->name, &n)) {
		en->taken = n.time;
		en->taken_by = CATALOG_BY_NAME;
		en->revision = n.revision;
		(void)snprintf(en->node, sizeof(en->node), "%s", n.node);
	}
	if (open_ends(s, i, &fd, &e) < 0) {
		note(en, CATALOG_UNREADABLE, VERDICT_NOT_CHECKED, e.text);
		return e.kind != ERR_MISSING;
	}
	inspect_content(en, fd, s->remote);
	en->compared = en->verdict;
	if (en->sidecar_size > 0 && catalog_has_verdict(en))
		apply_sidecar(en, s, fd);
	(void)close(fd);
	return 1;
}

/* Recognise auxiliary files: locks, pins, verification records, change logs,
 * and the state of drills and consistency checks. */
static _Bool is_helper(const char *name)
{
	struct name n;

	return name_parse_changelog(name, &n) || local_store_is_pin(name) ||
	       store_is_sidecar(name, NULL) || consistency_pending_is(name) ||
	       (name[0] == '.' && (str_has_suffix(name, ".lock") ||
	                           str_has_suffix(name, ".lifeboat-part") ||
	                           strcmp(name, TIMELINE_STATE_FILE) == 0 ||
	                           strcmp(name, ".drill.json") == 0));
}

/* Returns false if the file was not found; the entry is then unreadable. */
static _Bool fill(struct catalog_entry *en, const struct store_item *i,
                  struct store *s)
{
	(void)memcpy(en->name, i->name, sizeof(en->name));
	en->size = i->size;
	en->mtime = en->taken = i->mtime;
	en->taken_by = CATALOG_BY_MTIME;
	en->pinned = i->pinned;
	en->sidecar_size = i->sidecar_size;
	en->verdict = en->compared = VERDICT_NOT_UNDERSTOOD;
	if (is_helper(i->name))
		en->kind = CATALOG_HELPER;
	else if (i->type == STORE_DIR)
		mark_foreign(en, "a directory");
	else if (i->type == STORE_LINK)
		mark_foreign(en, "a symbolic link (not followed)");
	else if (i->type == STORE_SPECIAL)
		mark_foreign(en, "not a regular file");
	else if (atomic_file_is_leftover(i->name))
		en->kind = CATALOG_LEFTOVER;
	else if (str_has_suffix(i->name, ".part"))
		mark_foreign(en, "incomplete file from another program");
	else
		return inspect_file(en, i, s);
	return 1;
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
 * identical. */
static _Bool fill_known(struct catalog_entry *en, const struct store_item *i,
                        const struct catalog *known)
{
	for (size_t k = 0; k < known->count; k++) {
		const struct catalog_entry *own = &known->entries[k];
		_Bool same = own->verdict == own->compared &&
		             own->sidecar_size == i->sidecar_size;

		if (!own->ours || own->kind == CATALOG_DAMAGED ||
		    own->size != i->size || strcmp(own->name, i->name) != 0)
			continue;
		if (!same && i->sidecar_size > 0)
			return 0;
		*en = *own;
		en->mtime = i->mtime;
		en->pinned = i->pinned;
		en->sidecar_size = i->sidecar_size;
		en->verdict = en->compared;
		if (!same)
			en->note[0] = '\0';
		return 1;
	}
	return 0;
}

/* Fill the empty `c` from one listing. A file that is not found is left out and
 * added to `gone`. If it was there already, it is listed although it cannot be
 * read, and stays as unreadable. `known` may be NULL. */
static int read_listing(struct catalog *c, struct store *s,
                        const struct catalog *known, struct strvec *gone,
                        struct err *e)
{
	struct store_list l = STORE_LIST_INIT;

	if (store_list(s, &l, e) < 0)
		return -1;
	c->entries = calloc(l.count > 0 ? l.count : 1, sizeof(c->entries[0]));
	if (c->entries == NULL) {
		store_list_clear(&l);
		return err_nomem(e);
	}
	for (size_t i = 0; known == NULL && i < l.count; i++)
		if (!is_helper(l.items[i].name))
			store_expect(s, &l.items[i], PROBE_BYTES, PROBE_BYTES);
	for (size_t i = 0; i < l.count; i++) {
		struct catalog_entry en = { .size = 0 };

		if ((known != NULL && fill_known(&en, &l.items[i], known)) ||
		    fill(&en, &l.items[i], s) || strvec_has(gone, en.name)) {
			en.store = s;
			c->entries[c->count++] = en;
		} else {
			strvec_add(gone, "%s", en.name);
		}
	}
	store_list_clear(&l);
	return strvec_check(gone, e);
}

int catalog_read_copies(struct catalog *out, struct store *s,
                        const struct catalog *known, struct err *e)
{
	struct strvec gone = STRVEC_INIT;
	struct catalog c = CATALOG_INIT;
	int rc = read_listing(&c, s, known, &gone, e);

	/* Files are usually pruned because a newer one has arrived. */
	if (rc == 0 && gone.count > 0) {
		catalog_clear(&c);
		rc = read_listing(&c, s, known, &gone, e);
	}
	strvec_clear(&gone);
	if (rc < 0) {
		catalog_clear(&c);
		return -1;
	}
	qsort(c.entries, c.count, sizeof(c.entries[0]), by_time);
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
	if (!fill(out, &i, s))
		return err_set(e, ERR_MISSING, "%s", out->note);
	return 0;
}

/* Of equal entries, those of `c` come last, where they win ties. */
int catalog_merge(struct catalog *c, struct catalog *from, struct err *e)
{
	size_t own = c->count, n = own + from->count;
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
	return all != NULL ? 0 : err_nomem(e);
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
	const char **names = calloc(c->count + 1, sizeof(*names));

	for (size_t i = 0; names != NULL && i < c->count; i++)
		names[i] = c->entries[i].name;
	(void)err_set(e, ERR_MISSING, "no snapshot '%s' in '%s'", name, where);
	if (names != NULL)
		suggest_hint(e, name, names, c->count);
	free(names);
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
		return err_hint(e, "resolve the error and retry, or select a "
		                "snapshot by name");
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
static _Bool may_be_ours(const struct catalog_entry *en)
{
	return en->ours || (catalog_has_verdict(en) && has_snapshot_name(en) &&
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
const struct catalog_entry *catalog_newest_foreign(const struct catalog *c,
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
	struct timelines t = TIMELINES_INIT;
	const struct timelines_one *one = NULL;
	int rc = catalog_timelines(c, &t, e);

	if (rc == 0)
		rc = timeline_select(&t, &current, &one, e);
	if (rc == 0)
		rc = accept_newest(
			c, where,
			catalog_newest_on(c, &t, one, CATALOG_ELIGIBLE),
			out, e);
	timelines_clear(&t);
	return rc;
}

int catalog_choose_to_read(const struct catalog *c, const char *name,
                           const char *where, const struct catalog_entry **out,
                           struct err *e)
{
	struct err why = ERR_INIT;

	if (name == NULL && catalog_newest(c, CATALOG_ELIGIBLE, NULL) != NULL)
		return choose_current(c, where, out, e);
	*out = name == NULL ? catalog_newest_foreign(c, &why) : NULL;
	if (why.kind == ERR_NONE)
		return *out != NULL ? 0
		       : catalog_choose(c, name, where, out, e);
	*e = why;
	return err_wrap(e, "cannot determine the latest snapshot in '%s'",
	                where);
}

_Bool catalog_is_usable(const struct catalog_entry *en)
{
	return catalog_is_snapshot(en) && !en->excluded &&
	       (en->verdict == VERDICT_VERIFIED ||
	        en->verdict == VERDICT_UNPROVEN);
}

int catalog_add_timelines(const struct catalog *c, struct timelines *t,
                          struct err *e)
{
	for (size_t i = 0; i < c->count; i++) {
		const struct catalog_entry *en = &c->entries[i];
		const struct timelines_item item = {
			.name = en->name, .node = en->node,
			.cluster_id = en->cluster_id, .id = en->timeline,
			.first = en->revision, .last = en->revision,
			.from_ms = en->taken * 1000,
			.until_ms = en->taken * 1000,
			.origin = en->origin, .differs = en->timeline_differs,
			.usable = catalog_is_usable(en),
			.restored = en->restored, .raft_index = en->raft_index,
			.kube_uid_crc = en->kube_uid_crc,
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
	return timelines_group(out, clock_wall_ns() / CLOCK_MS, e);
}

static struct recency find_recency(const struct catalog *c)
{
	struct recency n = { .now = clock_wall_ns() / CLOCK_NS };

	for (size_t i = 0; i < c->count; i++)
		if (c->entries[i].ours)
			recency_see(&n, c->entries[i].taken,
			            c->entries[i].history,
			            c->entries[i].timeline);
	for (size_t i = 0; i < c->count; i++)
		if (c->entries[i].ours && !c->entries[i].restored)
			recency_mark_current(&n, c->entries[i].cluster_id);
	return n;
}

uint64_t catalog_history(const struct catalog *c)
{
	return find_recency(c).history;
}

/* Return true if `a` ranks before `b`. Ties go to the later entry. */
static _Bool is_first(const struct recency *n, const struct catalog_entry *a,
                      const struct catalog_entry *b)
{
	if (recency_is_first(n, a->taken, a->history, b->taken, b->history))
		return 1;
	return a > b &&
	       !recency_is_first(n, b->taken, b->history, a->taken, a->history);
}

static unsigned verdict_bits(const struct catalog_entry *en)
{
	if (en->verdict != VERDICT_UNPROVEN)
		return 1U << en->verdict;
	return 1U << en->verdict | (en->quorum ? CATALOG_QUORUM : 0) |
	       (en->early && en->different == 0 ? CATALOG_DEFERRED : 0);
}

const struct catalog_entry *catalog_newest_on(const struct catalog *c,
                                              const struct timelines *t,
                                              const struct timelines_one *one,
                                              unsigned verdicts)
{
	const struct catalog_entry *found = NULL;

	for (size_t i = 0; i < c->count; i++) {
		const struct catalog_entry *en = &c->entries[i];

		if (t->items[i].timeline == one && en->ours &&
		    catalog_is_usable(en) &&
		    (verdicts & verdict_bits(en)) != 0 &&
		    (found == NULL || en->revision >= found->revision))
			found = en;
	}
	return found;
}

const struct catalog_entry *catalog_newest(const struct catalog *c,
                                           unsigned verdicts,
                                           const struct catalog_entry *after)
{
	const struct recency n = find_recency(c);
	const struct catalog_entry *found = NULL;

	for (size_t i = 0; i < c->count; i++) {
		const struct catalog_entry *en = &c->entries[i];

		if (en->ours && (verdicts & verdict_bits(en)) != 0 &&
		    (after == NULL || is_first(&n, after, en)) &&
		    (found == NULL || is_first(&n, en, found)))
			found = en;
	}
	return found;
}

_Bool catalog_skipped(const struct catalog *c,
                      const struct catalog_entry *chosen,
                      char out[CATALOG_SKIPPED_MAX])
{
	char name[ESCAPE_MAX];

	for (const struct catalog_entry *en = c->entries + c->count - 1;
	     en > chosen; en--) {
		/* Another node may have a snapshot of the same data. */
		if (!may_be_ours(en) || en->restored ||
		    (verdict_bits(en) & CATALOG_ELIGIBLE) != 0 ||
		    (en->taken == chosen->taken &&
		     en->revision == chosen->revision))
			continue;
		(void)snprintf(out, CATALOG_SKIPPED_MAX, "'latest' skips the "
		               "newer snapshot '%.300s', which is %s; %s",
		               escape_name(en->name, name),
		               verdict_word(en->verdict), catalog_is_usable(en)
		               ? "name it to use it"
		               : "'lifeboat snapshot verify' checks it");
		return 1;
	}
	return 0;
}
