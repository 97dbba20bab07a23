/* drill_record.c - decide the outcome of a drill, and store it. */

#include "backup/verify/drill_receipts.h"
#include "backup/verify/verify_record.h"
#include "snapshotd/drill/drill_run.h"
#include "snapshotd/repository/repository.h"
#include "util/base/clock.h"
#include "util/files/fd.h"

static const struct drill_check *find_failed(const struct drill_result *r)
{
	for (size_t i = 0; r->ok && i < DRILL_CHECKS; i++)
		if (r->findings->checks[i].verdict == DRILL_FAILED)
			return &r->findings->checks[i];
	return NULL;
}

int drill_record_outcome(const struct drill_result *r, struct err *e)
{
	const struct drill_check *failed = find_failed(r);

	if (!r->ok || drill_failure_is_wrong_key(&r->err))
		return err_copy(e, &r->err);
	if (r->bad_count > 0)
		return err_set(e, ERR_CORRUPT, "etcd does not start from the "
		               "newest snapshot; the newest usable one is '%s'",
		               r->name);
	if (r->changes.kind != ERR_NONE) {
		*e = r->changes;
		if (r->skips_snapshot)
			return err_wrap(e, "cannot recover the newest state");
		return err_wrap(e, "the snapshot passed the drill, but its "
		                "change log did not");
	}
	if (failed != NULL)
		return err_set(e, ERR_REFUSED, "%s", failed->note);
	return 0;
}

/* A snapshot that cannot be verified is not known to be damaged. The drill has
 * failed in any case. */
static bool is_damaged(const struct drill_run *w, struct store *store,
                       const char *name)
{
	const struct verify_options o = {
		.spill_dir = w->directory, .stop = &settings_stop,
	};
	AUTO(verify_clear) struct verify_report r = VERIFY_REPORT_INIT;
	struct err e = ERR_INIT;
	AUTO_FD int fd = -1;

	if (store_open(store, name, &fd, &e) < 0)
		return false;
	if (snapshot_file_decrypt(&fd, w->source->backups.identity, &e) < 0 ||
	    verify_file(fd, &o, &r, &e) < 0)
		return verify_record_damage(&r, &e) != NULL;
	return verify_record_damage(&r, NULL) != NULL;
}

/* Mark the failed snapshots whose files are damaged. */
static void mark_damage(struct drill_run *w, struct store *store)
{
	struct sidecar_finding f = {
		.by = SIDECAR_BY_DRILL, .verdict = VERDICT_DAMAGED,
	};
	struct err e = ERR_INIT;

	for (size_t i = 0; i < w->out->bad_count; i++) {
		const struct drill_failure *bad = &w->out->bad[i];

		(void)strcpy(f.text, bad->why);
		if (is_damaged(w, store, bad->name) &&
		    repository_record(w->s, store, bad->name, &f, &e) < 0)
			(void)cli_fail(&e);
	}
	/* Clear the mark of a damaged snapshot that passed a drill by name. */
	if (w->out->ok &&
	    repository_record(w->s, store, w->out->name, NULL, &e) < 0)
		(void)cli_fail(&e);
}

static void leave_receipt(const struct drill_run *w, struct store *store)
{
	const struct drill_result *r = w->out;
	struct drill_receipt receipt = {
		.at = clock_wall_ns() / CLOCK_NS, .is_latest = r->is_latest,
		.took_ms = r->took_ms, .revision = r->ok ? r->revision : 0,
		.recipients_crc = w->base.recipients.crc,
	};
	const struct drill_check *failed = find_failed(r);
	struct err why = ERR_INIT, e = ERR_INIT;

	receipt.ok = drill_record_outcome(r, &why) == 0;
	if (w->blames_backup)
		drill_receipts_set_reason(&receipt, ERR_TEXT(&why));
	else if (failed != NULL)
		drill_receipts_set_reason(&receipt, failed->note);
	else if (!receipt.ok)
		return;
	if (drill_receipts_add(store, &receipt, &e) == 0)
		r->findings->has_receipt = true;
	else
		r->findings->receipt_error = e;
}

static bool has_own_snapshots(const struct catalog *c)
{
	for (size_t i = 0; i < c->count; i++)
		if (c->entries[i].ours)
			return true;
	return false;
}

void drill_record_store(struct drill_run *w)
{
	const struct catalog *all = &w->set->snapshots;

	/* k3s and RKE2 take every file in their directory for a snapshot. */
	if (!w->set->is_listed || catalog_newest_k3s(all) != NULL)
		return;
	if (w->set->is_directory && access(w->s->dir, W_OK) == 0)
		mark_damage(w, w->set->members[0].store);
	/* No daemon would read the receipt of a mistyped prefix. */
	if (w->is_manual && w->is_destination && has_own_snapshots(all) &&
	    settings_stop == 0)
		leave_receipt(w, w->set->members[0].store);
}
