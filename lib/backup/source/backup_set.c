/* backup_set.c - merge the listings of a location's stores. */
#include "backup/source/backup_set.h"

#include "backup/changelog/unsigned_files.h"
#include "backup/store/store_recent.h"
#include "util/base/array.h"
#include "util/base/shown.h"
#include "util/base/str.h"

int backup_set_new(struct backup_set **out, const char *label, notice_fn notice,
                   struct err *e)
{
	struct backup_set *s = calloc(1, sizeof(*s));

	if (s == NULL)
		return err_nomem(e);
	STR_COPY(s->label, label);
	s->notice = notice;
	*out = s;
	return 0;
}

struct backup_set_member *backup_set_add(struct backup_set *s,
                                         const char *label, struct err *e)
{
	struct backup_set_member *m;

	if (ARRAY_RESERVE(s->members, s->count, s->room, e) < 0)
		return NULL;
	m = &s->members[s->count++];
	*m = (struct backup_set_member){
		.read_catalog = catalog_read, .add_logs = changelog_index_add,
	};
	STR_COPY(m->label, label);
	return m;
}

static void forget_index(struct backup_set *s)
{
	recovery_points_clear(&s->points);
	s->points = (struct recovery_points)RECOVERY_POINTS_INIT;
}

void backup_set_forget(struct backup_set *s)
{
	forget_index(s);
	catalog_clear(&s->snapshots);
	s->is_listed = false;
}

void backup_set_free(struct backup_set *s)
{
	if (s == NULL)
		return;
	backup_set_forget(s);
	age_key_clear(&s->keys);
	for (size_t i = 0; i < s->count; i++)
		store_close(s->members[i].store);
	if (s->hooks.close != NULL)
		s->hooks.close(s->hooks.arg);
	free(s->members);
	free(s);
}

/* ---- a cluster's bucket ---- */

static const struct backup_set_member *find_shared(const struct backup_set *s)
{
	if (s->count == 0 || s->members[s->count - 1].open_shared == NULL)
		return NULL;
	return &s->members[s->count - 1];
}

static bool is_in_scope(const struct backup_set *s,
                        const struct backup_set_member *m)
{
	return m->open_shared == NULL || s->scope != BACKUP_SET_HOSTS;
}

bool backup_set_is_foreign(const struct backup_set *s, uint64_t cluster_id)
{
	const struct backup_set_member *shared = find_shared(s);
	bool is_known = false;

	for (size_t i = 0; shared != NULL && i < s->snapshots.count; i++) {
		const struct catalog_entry *en = &s->snapshots.entries[i];

		if (en->store == shared->store)
			continue;
		if (en->cluster_id == cluster_id)
			return false;
		is_known |= catalog_is_usable(en);
	}
	return is_known && cluster_id != 0;
}

static bool is_omitted(const struct backup_set *s, uint64_t cluster_id)
{
	return s->scope == BACKUP_SET_OURS &&
	       backup_set_is_foreign(s, cluster_id);
}

/* A copy in the bucket may not yet record that etcd was restored after it. */
static void filter_shared(const struct backup_set *s, struct catalog *copies)
{
	size_t kept = 0;

	for (size_t i = 0; i < copies->count; i++) {
		struct catalog_entry en = copies->entries[i];
		const struct catalog_entry *own =
			catalog_find(&s->snapshots, en.name);

		if (own != NULL && own->restored && own->taken == en.taken)
			en.restored = true;
		if (!is_omitted(s, en.cluster_id))
			copies->entries[kept++] = en;
	}
	copies->count = kept;
}

/* ---- listing ---- */

static int list_member(struct backup_set *s, struct backup_set_member *m,
                       struct err *e)
{
	struct catalog own = CATALOG_INIT;

	if (m->store == NULL && m->open_shared != NULL &&
	    m->open_shared(&m->store, s->hooks.arg, &m->err) < 0)
		m->store = NULL;
	if (m->store == NULL || m->read_catalog(&own, m->store, &m->err) < 0) {
		s->unknown++;
		*e = m->err;
		return m->err.kind == ERR_STOPPED ? -1 : 0;
	}
	m->err.kind = ERR_NONE;
	if (m->open_shared != NULL)
		filter_shared(s, &own);
	return catalog_merge(&s->snapshots, &own, e);
}

int backup_set_read(struct backup_set *s, enum backup_set_scope scope,
                    struct err *e)
{
	if (s->is_listed && (scope == s->scope || find_shared(s) == NULL))
		return 0;
	if (s->is_listed)
		backup_set_forget(s);
	else if (s->hooks.prepare != NULL && s->hooks.prepare(s, e) < 0)
		return -1;
	catalog_clear(&s->snapshots);
	s->scope = scope;
	s->unknown = 0;
	for (size_t i = 0; i < s->count; i++)
		if (is_in_scope(s, &s->members[i]) &&
		    list_member(s, &s->members[i], e) < 0)
			return -1;
	s->is_listed = true;
	return 0;
}

/* The result lacks these files, so say that once, even if they are old. */
static void note_unsigned(struct backup_set *s,
                          const struct changelog_index *logs)
{
	char text[UNSIGNED_FILES_TEXT];
	struct unsigned_files u;

	unsigned_files_count(&u, &s->snapshots, logs);
	if (u.unexpected > 0 && !s->noted_forged)
		notice_send(s->notice, "warning: %s",
		            unsigned_files_describe(&u, text));
	else if (u.count > 0 && !s->noted_unsigned)
		notice_send(s->notice, "note: %s; only if you know that the "
		            "cluster wrote such files, pass --accept-unsigned",
		            unsigned_files_describe(&u, text));
	s->noted_forged |= u.unexpected > 0;
	s->noted_unsigned |= u.count > 0;
}

int backup_set_list(struct backup_set *s, struct err *e)
{
	const struct backup_set_member *shared = find_shared(s);

	if (backup_set_read(s, s->scope, e) < 0)
		return -1;
	/* The error of a dead host must not hide that of the bucket. */
	if (s->snapshots.count == 0 && s->unknown > 1 && shared != NULL &&
	    is_in_scope(s, shared) && shared->err.kind != ERR_NONE &&
	    s->notice != NULL)
		notice_send(s->notice, "warning: cannot list %s: %s",
		            shared->label, ERR_TEXT(&shared->err));
	for (size_t i = 0; i < s->count; i++) {
		const struct backup_set_member *m = &s->members[i];

		if (m->err.kind == ERR_NONE || !is_in_scope(s, m))
			continue;
		*e = m->err;
		if (s->snapshots.count == 0)
			return -1;
		/* `log --follow` lists repeatedly, so warn only of a change. */
		if (s->unknown > s->reported)
			notice_send(s->notice, "warning: cannot list %s, which "
			            "may have newer backups: %s",
			            m->address != NULL ? m->address : m->label,
			            ERR_TEXT(&m->err));
	}
	s->reported = s->unknown;
	note_unsigned(s, NULL);
	return 0;
}

bool backup_set_widen(struct backup_set *s)
{
	const struct recovery_points_faults faults = s->points.faults;
	struct err e = ERR_INIT;

	if (s->scope != BACKUP_SET_HOSTS || find_shared(s) == NULL)
		return false;
	forget_index(s);
	s->points.faults = faults;
	s->scope = BACKUP_SET_ALL;
	if (list_member(s, &s->members[s->count - 1], &e) == 0 &&
	    backup_set_list(s, &e) == 0)
		return true;
	notice_send(s->notice, "warning: %s", ERR_TEXT(&e));
	return false;
}

/* ---- old files ---- */

bool backup_set_is_partial(const struct backup_set *s)
{
	return s->count == 1 && s->members[0].store != NULL &&
	       s->members[0].store->is_partial;
}

void backup_set_note_partial(struct backup_set *s, const char *advice)
{
	if (!backup_set_is_partial(s) ||
	    s->noted_since == s->members[0].store->since)
		return;
	s->noted_since = s->members[0].store->since;
	notice_send(s->notice, "note: backups dated before %s were not "
	            "considered; %s", SHOWN_TIME(s->noted_since * CLOCK_NS),
	            advice);
}

/* The first change log may be hours older than the snapshot. */
bool backup_set_has_logs(const struct catalog_entry *en)
{
	return en != NULL &&
	       (en->store == NULL || en->taken - 2 * 3600 >= en->store->since);
}

bool backup_set_is_base(const struct catalog_entry *en, int64_t at_ms,
                        uint64_t revision)
{
	return catalog_is_usable(en) && backup_set_has_logs(en) &&
	       (at_ms == 0 || en->taken < at_ms / 1000) &&
	       (revision == 0 || en->revision <= revision);
}

bool backup_set_deepen(struct backup_set *s, const struct err *why)
{
	if (why != NULL && why->kind != ERR_MISSING &&
	    (why->kind != ERR_REFUSED || err_is_loss(why)))
		return false;
	if (s->is_held || !backup_set_is_partial(s) ||
	    !store_recent_widen(s->members[0].store))
		return false;
	if (s->announces)
		notice_send(s->notice, "searching older backups");
	backup_set_forget(s);
	return true;
}

/* ---- the index ---- */

static int index_member(const struct backup_set *s,
                        const struct backup_set_member *m,
                        struct changelog_index *l, struct err *e)
{
	size_t kept = l->n_files;

	if (m->err.kind != ERR_NONE || !is_in_scope(s, m))
		return 0;
	if (m->add_logs(l, m->store, e) < 0)
		return -1;
	for (size_t i = kept; i < l->n_files; i++)
		if (m->open_shared == NULL ||
		    !is_omitted(s, l->files[i].head.cluster_id))
			l->files[kept++] = l->files[i];
	l->n_files = kept;
	return 0;
}

int backup_set_read_points(struct backup_set *s, struct recovery_points *out,
                           struct err *e)
{
	if (backup_set_list(s, e) < 0)
		return -1;
	for (size_t i = 0; i < s->count; i++)
		if (index_member(s, &s->members[i], &out->changes, e) < 0)
			return -1;
	note_unsigned(s, &out->changes);
	return recovery_points_link(out, &s->snapshots, e);
}

int backup_set_index(struct backup_set *s, const char *identity, struct err *e)
{
	if (identity != NULL && s->keys.count == 0 &&
	    age_key_read(&s->keys, identity, e) < 0)
		return -1;
	if (s->points.snapshots == NULL &&
	    backup_set_read_points(s, &s->points, e) < 0) {
		forget_index(s);
		return -1;
	}
	s->points.changes.own = &s->keys;
	return 0;
}

/* ---- files ---- */

static int select_scope(struct backup_set *s, const char *name, struct err *e)
{
	const struct catalog_entry *en;

	if (name == NULL)
		return backup_set_read(s, BACKUP_SET_OURS, e);
	if (!s->is_listed && backup_set_read(s, BACKUP_SET_HOSTS, e) < 0)
		return -1;
	en = catalog_find(&s->snapshots, name);
	if (en != NULL && catalog_is_snapshot(en) &&
	    en->verdict != VERDICT_DAMAGED)
		return 0;
	return backup_set_read(s, BACKUP_SET_ALL, e);
}

static bool may_omit(const struct backup_set *s, const char *name)
{
	return backup_set_is_partial(s) && !catalog_find(&s->snapshots, name) &&
	       store_recent_may_omit(s->members[0].store, name);
}

int backup_set_find(struct backup_set *s, const char *name,
                    const struct catalog_entry **out, struct err *e)
{
	const struct catalog *c = &s->snapshots;
	int rc;

	do {
		if (select_scope(s, name, e) < 0 || backup_set_list(s, e) < 0)
			return -1;
		rc = catalog_choose_to_read(c, name, s->label, out, e);
	} while (name == NULL ? rc < 0 && backup_set_deepen(s, e)
	         : may_omit(s, name) && backup_set_deepen(s, NULL));
	return rc == 0 ? 0 : backup_set_miss(s, e);
}

int backup_set_miss(const struct backup_set *s, struct err *e)
{
	if (e->kind != ERR_MISSING)
		return -1;
	/* A bucket would come last. */
	if (s->count > 0 && s->members[s->count - 1].address != NULL)
		(void)err_hint(e, "only the hosts were searched; --destination "
		               "URL reads the off-site copies instead");
	if (s->unknown == 0)
		return -1;
	(void)err_reclassify(e, ERR_REMOTE);
	return err_hint(e, "%zu of the %zu locations could not be listed, and "
	                "may have it", s->unknown, s->count);
}

void backup_set_file(const struct backup_set *s, struct store *store,
                     const char *name, struct snapshot_file *out)
{
	const char *where = s->label;

	for (size_t i = 0; i < s->count; i++)
		if (s->members[i].store == store)
			where = s->members[i].label;
	*out = (struct snapshot_file){ .store = store };
	out->accepts_loss = s->accepts_loss;
	STR_COPY(out->name, name);
	(void)snprintf(out->label, sizeof(out->label), "%.700s%s%s", where,
	               str_has_suffix(where, "/") || str_has_suffix(where, ":")
	               ? "" : "/", name);
}

const struct catalog_entry *backup_set_entry(const struct backup_set *s,
                                             const struct snapshot_file *f)
{
	for (size_t i = 0; i < s->snapshots.count; i++) {
		const struct catalog_entry *en = &s->snapshots.entries[i];

		if (en->store == f->store && strcmp(en->name, f->name) == 0)
			return en;
	}
	return NULL;
}

bool backup_set_is_remote(const struct backup_set *s)
{
	for (size_t i = 0; i < s->count; i++)
		if (s->members[i].store != NULL && s->members[i].store->remote)
			return true;
	return false;
}
