/* backup_ref.c - select the snapshot file of a reference. */
#include "backup/source/backup_ref.h"

#include "backup/archive/trust.h"
#include "backup/changelog/recovery_faults.h"
#include "util/base/shown.h"

struct backup_ref backup_ref_in(struct backup_set *s, const char *name)
{
	return (struct backup_ref){
		.kind = name != NULL ? BACKUP_NAME : BACKUP_NEWEST, .set = s,
		.name = name, .text = name != NULL ? name : s->label,
	};
}

const char *backup_ref_name(const char *word)
{
	return word != NULL && strcmp(word, CATALOG_LATEST) != 0 ? word : NULL;
}

/* A full name needs no listing, which is slow in a remote store.  Returns 1 if
 * the only store has a file of that name. */
static int find_unlisted(const struct backup_ref *ref,
                         struct snapshot_file *out, struct err *e)
{
	const struct backup_set *s = ref->set;
	struct store_item item;

	if (ref->kind != BACKUP_NAME || s->is_listed || s->count != 1 ||
	    s->members[0].store == NULL || s->hooks.prepare != NULL)
		return 0;
	if (store_stat(s->members[0].store, ref->name, &item, e) < 0)
		return e->kind == ERR_MISSING ? 0 : -1;
	backup_set_file(s, s->members[0].store, ref->name, out);
	return 1;
}

static void report(const struct backup_ref *ref, const struct catalog_entry *en,
                   const char *label)
{
	const struct backup_set *s = ref->set;
	char skipped[CATALOG_SKIPPED_MAX];

	if (ref->kind == BACKUP_NEWEST)
		backup_set_note_partial(ref->set, BACKUP_SET_LIST_ALL);
	if (ref->kind == BACKUP_NEWEST &&
	    catalog_skipped(&s->snapshots, en, skipped))
		notice_send(s->notice, "warning: %s", skipped);
	if (!s->announces)
		return;
	if (ref->kind == BACKUP_NEWEST)
		notice_send(s->notice, "using the newest snapshot, %s; later "
		            "changes are not part of it%s%s", label,
		            en->node[0] != '\0' ? "; it is from node " : "",
		            en->node);
	else if (s->count > 1 || catalog_find(&s->snapshots, ref->name) == NULL)
		notice_send(s->notice, "using %s", label);
}

int backup_ref_check_plain(const struct backup_set *s,
                           const struct store *store, const char *name,
                           int64_t at, struct err *e)
{
	bool was_encrypted = false;

	for (size_t i = 0; i < s->snapshots.count; i++)
		was_encrypted |= s->snapshots.entries[i].recipients.encrypted &&
		                 s->snapshots.entries[i].taken <= at;
	if (!was_encrypted || store->is_authentic)
		return 0;
	(void)err_set(e, ERR_REFUSED, "'%.300s' is not encrypted, although "
	              "earlier backups are, so it may be from another writer",
	              SHOWN_NAME(name));
	if (!trust_expects_encryption()) {
		notice_send(s->notice, "warning: %s", ERR_TEXT(e));
		return 0;
	}
	(void)err_because(e, ERR_CAUSE_DAMAGED, name);
	return err_hint(e, "if the cluster wrote it, pass --accept-unsigned; "
	                "otherwise remove it, or name an encrypted snapshot");
}

int backup_ref_file(const struct backup_ref *ref, struct snapshot_file *out,
                    struct err *e)
{
	const struct catalog_entry *en;
	int found;

	if (ref->kind == BACKUP_FILE) {
		*out = (struct snapshot_file){ .store = NULL };
		if (ref->set != NULL)
			backup_set_file(ref->set, ref->set->members[0].store,
			                ref->name, out);
		out->path = ref->path;
		out->accepts_loss = ref->accepts_loss;
		out->is_own = ref->is_own;
		STR_COPY(out->label, ref->text);
		return 0;
	}
	found = find_unlisted(ref, out, e);
	if (found != 0)
		return found < 0 ? -1 : 0;
	if (backup_set_find(ref->set, ref->name, &en, e) < 0) {
		if (e->kind == ERR_REFUSED && ref->kind == BACKUP_NEWEST &&
		    ref->set->is_listed && ref->set->announces)
			(void)err_wrap(e, "name a snapshot, since this command "
			               "has no --timeline");
		return -1;
	}
	if (ref->kind == BACKUP_NEWEST && !en->recipients.encrypted &&
	    backup_ref_check_plain(ref->set, en->store, en->name, en->taken,
	                           e) < 0)
		return -1;
	backup_set_file(ref->set, en->store, en->name, out);
	report(ref, en, out->label);
	return 0;
}

/* Find the file that `ref` selects now, or return NULL. */
static const struct catalog_entry *find_next(const struct backup_ref *ref)
{
	return catalog_choose_usable(&ref->set->snapshots, ref->name);
}

/* Hosts may have different snapshots under one name. */
static bool is_copy(const struct catalog_entry *en,
                    const struct catalog_entry *of)
{
	return en != NULL && en->cluster_id == of->cluster_id &&
	       en->revision == of->revision &&
	       (en->hash == of->hash ||
	        en->hash_compact_revision != of->hash_compact_revision);
}

bool backup_ref_reject(const struct backup_ref *ref,
                       const struct snapshot_file *file, const struct err *why)
{
	struct backup_set *s = ref->set;
	const struct catalog_entry *en =
		ref->kind != BACKUP_FILE ? backup_set_entry(s, file) : NULL;
	struct catalog_entry failed;

	if (en == NULL || !catalog_is_usable(en) ||
	    !recovery_faults_exclude_snapshot(&s->points, &s->snapshots, en,
	                                      why))
		return false;
	failed = *en;
	return ref->kind == BACKUP_NEWEST || is_copy(find_next(ref), &failed) ||
	       (backup_set_widen(s) && is_copy(find_next(ref), &failed));
}

bool backup_ref_next_copy(const struct backup_ref *ref,
                          struct snapshot_file *file, struct err *why)
{
	struct backup_set *s = ref->set;
	const struct catalog_entry *next =
		backup_ref_reject(ref, file, why) ? find_next(ref) : NULL;

	if (next == NULL)
		return false;
	if (!is_copy(next, backup_set_entry(s, file))) {
		recovery_faults_doubt_loss(&s->points, s->unknown, why);
		(void)err_fallback(why, "to accept an earlier snapshot, name "
		                   "it: '%s'", next->name);
		return false;
	}
	recovery_faults_report(&s->points, s->notice, NULL);
	backup_set_file(s, next->store, next->name, file);
	notice_send(s->notice, "using %s, which has the same revision",
	            file->label);
	return true;
}
