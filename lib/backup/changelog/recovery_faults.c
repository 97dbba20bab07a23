/* recovery_faults.c - exclude the files that fail during a recovery. */
#include "backup/changelog/recovery_faults.h"

#include "util/base/str.h"

/* After this many failed transfers, the store is probably down.  Each further
 * attempt would wait for its timeouts. */
enum { TRANSFERS_MAX = 6 };

void recovery_faults_note(struct recovery_points *m, const struct err *why)
{
	struct recovery_points_faults *f = &m->faults;

	for (size_t i = 0; i < f->count && i < RECOVERY_POINTS_FAULTS; i++)
		if (err_is_same(&f->list[i], why))
			return;
	if (f->count < RECOVERY_POINTS_FAULTS)
		f->list[f->count] = *why;
	f->count++;
}

bool recovery_faults_repeats(const struct err *error, const struct err *fault)
{
	return err_is_same(error, fault) ||
	       (err_is_about(error, fault->subject) &&
	        error->cause == fault->cause);
}

void recovery_faults_doubt_loss(const struct recovery_points *m,
                                size_t unlisted, struct err *e)
{
	const struct recovery_points_faults *f = &m->faults;

	if (!err_is_loss(e))
		return;
	/* A log that only the listing failed to read may not be needed. */
	for (size_t i = 0; i < f->count && i < RECOVERY_POINTS_FAULTS; i++)
		if (!err_is_loss(&f->list[i]) &&
		    !err_is_same(&f->list[i], &m->changes.unreadable))
			e->cause = f->list[i].cause;
	if (unlisted > 0) {
		e->cause = ERR_CAUSE_OTHER;
		(void)err_hint(e, "a location that could not be listed may "
		               "have the data; leave it out if it is "
		               "permanently lost");
	}
	if (f->transfers > 0)
		e->cause = ERR_CAUSE_UNAVAILABLE;
	/* The other copy may have the same name, and needs its warning. */
	if (!err_is_loss(e))
		(void)err_about(e, "");
}

void recovery_faults_report(struct recovery_points *m, notice_fn notice,
                            const struct err *error)
{
	struct recovery_points_faults *f = &m->faults;

	for (; f->reported < f->count; f->reported++)
		if (f->reported == RECOVERY_POINTS_FAULTS)
			notice("warning: more files are unusable; 'lifeboat "
			       "snapshot verify' checks all of them");
		else if (f->reported < RECOVERY_POINTS_FAULTS &&
		         (error == NULL ||
		          !recovery_faults_repeats(error,
		                                   &f->list[f->reported])))
			notice_send(notice, "warning: %s",
			            ERR_BRIEF(&f->list[f->reported]));
}

static bool may_be_one_file(struct recovery_points *m, const struct err *why)
{
	switch (why->kind) {
	case ERR_CORRUPT:
	case ERR_FORM:
	case ERR_MISSING:
	case ERR_REFUSED:
		return true;
	case ERR_REMOTE:
		return ++m->faults.transfers <= TRANSFERS_MAX;
	case ERR_SYS:
		return why->sys == EACCES || why->sys == EIO ||
		       why->sys == ESTALE;
	default:
		return false;
	}
}

/* Without any key, one encrypted file stands for all of them. */
static bool lacks_key(const struct recovery_points *m, const struct err *why)
{
	return why->kind == ERR_REFUSED && m->changes.own != NULL &&
	       m->changes.own->count == 0;
}

bool recovery_faults_exclude_snapshot(struct recovery_points *m,
                                      struct catalog *all,
                                      const struct catalog_entry *en,
                                      const struct err *why)
{
	if (en == NULL || en->excluded || !may_be_one_file(m, why))
		return false;
	all->entries[en - all->entries].excluded = true;
	if (lacks_key(m, why) && str_has_suffix(en->name, ".age"))
		for (size_t i = 0; i < all->count; i++)
			all->entries[i].excluded |=
				str_has_suffix(all->entries[i].name, ".age");
	if (m->faults.snapshot.kind == ERR_NONE)
		m->faults.snapshot = *why;
	recovery_faults_note(m, why);
	return true;
}

static bool is_encrypted(const struct changelog_index_file *f)
{
	return (f->head.flags & CHANGELOG_FORMAT_ENCRYPTED) != 0;
}

int recovery_faults_exclude_log(struct recovery_points *m, struct err *e)
{
	struct changelog_index *l = &m->changes;
	const struct changelog_index_file *f = &l->files[l->opened];
	const struct err why = *e;

	if (f->excluded || !may_be_one_file(m, &why) ||
	    changelog_index_exclude(l, l->opened, &why, e) < 0)
		return -1;
	recovery_faults_note(m, &l->skipped[l->n_skipped - 1].why);
	for (size_t i = 0; i < l->n_files; i++)
		if (lacks_key(m, &why) && is_encrypted(f) &&
		    is_encrypted(&l->files[i]) && !l->files[i].excluded &&
		    changelog_index_exclude(l, i, &why, e) < 0)
			return -1;
	if (changelog_index_relink(l, e) < 0)
		return -1;
	return RECOVERY_FAULTS_AGAIN;
}

int recovery_faults_check_keys(struct recovery_points *m,
                               const struct changelog_index_chain *c,
                               uint64_t from, uint64_t to, struct err *e)
{
	struct changelog_index *l = &m->changes;
	struct changelog_reader_input in;
	struct changelog_reader *reader;

	for (size_t i = c->first; i < c->first + c->count; i++) {
		if (l->own == NULL || !is_encrypted(&l->files[i]) ||
		    !changelog_index_needs(l, c, i, from, to))
			continue;
		if (changelog_index_input(l, i, &in, e) < 0 ||
		    changelog_reader_open(&reader, in, l->own, e) < 0)
			return recovery_faults_exclude_log(m, e);
		changelog_reader_free(reader);
	}
	return 0;
}

int recovery_faults_check_log(struct recovery_points *m,
                              const struct changelog_index_chain *c,
                              uint64_t from, uint64_t to, bool decrypts,
                              struct err *e)
{
	if (changelog_index_check(&m->changes, c, from, to, e) == 0)
		return decrypts ? recovery_faults_check_keys(m, c, from, to, e)
		                : 0;
	if (e->kind != ERR_CORRUPT)
		return recovery_faults_exclude_log(m, e);
	recovery_faults_note(m, e);
	return RECOVERY_FAULTS_AGAIN;
}
