/* upload_repair.c - find and replace the damaged copies of local snapshots. */

#include "backup/archive/name.h"
#include "backup/verify/verify_record.h"
#include "snapshotd/upload/read_back.h"
#include "snapshotd/upload/upload_run.h"
#include "util/base/log.h"
#include "util/files/fd.h"

/* Several nodes may save a snapshot under one given name.  The file is read
 * again, because a listing describes it by its original if the sizes agree. */
static int is_copy_of(const struct upload *w, const struct catalog_entry *own,
                      struct err *e)
{
	struct catalog_entry copy;

	if (catalog_read_one(&copy, w->to, own->name, e) < 0)
		return -1;
	if (copy.kind == CATALOG_UNREADABLE)
		return err_set(e, ERR_REMOTE, "%s", copy.note);
	if (copy.taken_by != CATALOG_BY_MANIFEST)
		return !name_is_given(own->name);
	return upload_is_same(&copy, own);
}

/* Return 1 if the original is intact.  Otherwise the copy may be the better
 * file, and the damage is recorded locally. */
static int check_original(const struct upload *w,
                          const struct catalog_entry *own, int fd,
                          struct err *e)
{
	const struct verify_options o = {
		.spill_dir = w->s->dir, .stop = &settings_stop,
	};
	AUTO(verify_clear) struct verify_report r = VERIFY_REPORT_INIT;

	if (verify_file(fd, &o, &r, e) < 0)
		return -1;
	if (r.ok)
		return 1;
	return verify_record_entry(w->from, own, &r, NULL, &settings_stop, e);
}

/* Return 1 if the copy is damaged, and the original can replace it. */
static int is_damaged(struct upload *w, const struct catalog_entry *own,
                      const struct catalog_entry *copy, struct err *e)
{
	bool same = copy->size == own->size &&
	            copy->verdict != VERDICT_DAMAGED;
	AUTO_FD int fd = -1;
	int rc = 0;

	if (store_open(w->from, own->name, &fd, e) < 0)
		return -1;
	if (same)
		rc = read_back_compare(w->to, own->name, fd, &same, e);
	if (rc < 0 && e->kind != ERR_MISSING) {
		w->unread = own;
		w->unread_error = *e;
	}
	if (rc == 0 && !same)
		rc = is_copy_of(w, own, e);
	return rc == 1 ? check_original(w, own, fd, e) : rc;
}

static bool may_replace(const struct upload *w,
                        const struct catalog_entry *copy)
{
	return w->may_repair && !w->dest->append_only && !copy->pinned;
}

/* The mark keeps retention and recoveries from relying on the copy, even if it
 * cannot be replaced. */
static int mark(const struct upload *w, const struct catalog_entry *copy,
                const char *reason, struct err *e)
{
	struct sidecar_finding f = {
		.by = SIDECAR_BY_VERIFY, .verdict = VERDICT_DAMAGED,
	};

	if (!catalog_is_usable(copy))
		return 0;
	log_say(LOG_ERROR_LINE, "copy-damaged",
	        LOG_TEXT("destination", destination_name(w->dest)),
	        LOG_TEXT("file", copy->name), LOG_TEXT("reason", reason));
	STR_COPY(f.text, reason);
	return sidecar_add(w->to, copy->name, &f, e);
}

static int repair(struct upload *w, const struct catalog_entry *own,
                  const struct catalog_entry *copy, struct err *e)
{
	const char *reason = copy->size != own->size
	                     ? "its size differs from that of the original"
	                     : "its content differs from that of the original";

	w->out->damaged++;
	if (mark(w, copy, reason, e) < 0)
		return -1;
	if (!may_replace(w, copy))
		return 0;
	w->out->tried_repair = true;
	/* The copy is damaged, and its original has just been verified. */
	if (store_remove(w->to, own->name, e) < 0 ||
	    upload_again(w, own, reason, e) < 0)
		return -1;
	w->out->damaged--;
	return 0;
}

/* Return 1 if the destination was changed. */
static int examine(struct upload *w, const struct catalog_entry *own,
                   const struct catalog_entry *copy, bool reads_back,
                   struct err *e)
{
	const struct catalog_entry *was = upload_find(&w->earlier, own->name);
	const bool is_condemned = copy->verdict == VERDICT_DAMAGED ||
	                          copy->kind == CATALOG_NO_INDEX ||
	                          (copy->kind == CATALOG_UNSIGNED &&
	                           own->recipients.signer != 0 &&
	                           copy->size != own->size);
	int rc;

	if (is_condemned && !may_replace(w, copy)) {
		w->out->damaged++;
		return 0;
	}
	if (!reads_back && !is_condemned && copy->size == own->size &&
	    (was == NULL || was->mtime == copy->mtime))
		return 0;
	rc = is_damaged(w, own, copy, e);
	w->out->read_back |= reads_back && rc >= 0;
	if (rc <= 0)
		return rc;
	return repair(w, own, copy, e) < 0 ? -1 : 1;
}

int upload_repair_run(struct upload *w, bool reads_back, struct err *e)
{
	int changed = 0;

	for (size_t i = w->local.count; i-- > 0; ) {
		const struct catalog_entry *own = &w->local.entries[i], *copy;
		int rc;

		if (!own->ours || !catalog_is_usable(own))
			continue;
		copy = upload_find(&w->remote, own->name);
		if (copy == NULL || copy->kind == CATALOG_UNREADABLE ||
		    (catalog_is_usable(copy) && !upload_is_same(copy, own)))
			continue;
		rc = examine(w, own, copy, reads_back && !w->out->read_back, e);
		/* Either file may have been pruned since the listing. */
		if (rc < 0 && e->kind != ERR_MISSING)
			return err_wrap(e, "the copy of '%s'", own->name);
		changed |= rc != 0;
	}
	return changed;
}
