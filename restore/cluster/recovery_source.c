/* recovery_source.c - select, fetch and verify the data for a cluster
 * restore. */

#include "backup/archive/trust.h"
#include "backup/catalog/sidecar.h"
#include "backup/store/store_url.h"
#include "backup/verify/verify_record.h"
#include "cluster/backups/cluster_backups.h"
#include "cluster/certs/pki.h"
#include "cluster/members/quorum.h"
#include "restore/cluster/recovery.h"
#include "restore/conf/print_notice.h"
#include "util/base/shown.h"
#include "util/files/fd.h"
#include "util/files/tempfile.h"

/* ---- the argument ---- */

static int add_hosts(const struct locator *l, struct backup_set *s,
                     struct err *e)
{
	s->announces = false;           /* report_choice() does that */
	return cluster_backups_add(s, (void *)(uintptr_t)l->arg, e);
}

static bool is_on_hosts(const struct recovery *r)
{
	return r->ref.set != NULL && r->ref.set == r->locator.hosts;
}

/* A mistyped name must not select another snapshot that begins with it. */
static int check_full_name(const struct backup_ref *ref, struct err *e)
{
	const struct catalog_entry *en;

	if (backup_set_find(ref->set, ref->name, &en, e) < 0)
		return -1;
	if (catalog_find(&ref->set->snapshots, ref->name) != NULL ||
	    strcmp(en->name + strlen(ref->name), ".db") == 0)
		return 0;
	(void)err_set(e, ERR_MISSING, "snapshot '%s' not found", ref->name);
	return err_hint(e, "did you mean '%s'?", en->name);
}

int recovery_source_find(struct recovery *r, const char *arg, struct err *e)
{
	struct locator *l = &r->locator;

	l->arg = &r->session;
	l->add_hosts = l->is_implicit ? add_hosts : NULL;
	if (l->is_implicit && !l->legacy && arg != NULL &&
	    backup_ref_name(arg) == NULL && access(arg, F_OK) == 0) {
		(void)err_set(e, ERR_REFUSED, "'latest' is ambiguous: it is "
		              "also a file in the current directory");
		return err_hint(e, "give ./latest for that file, or rename the "
		                "file to use the newest state");
	}
	if (locator_find(l, arg, &r->ref, e) < 0)
		return -1;
	if (!is_on_hosts(r))
		return 0;
	if (r->ref.kind == BACKUP_NAME)
		return check_full_name(&r->ref, e);
	return backup_set_read(r->ref.set, BACKUP_SET_OURS, e);
}

/* ---- opening a backup ---- */

bool recovery_source_is_open(const struct recovery *r)
{
	return r->file >= 0 || r->archive >= 0;
}

/* The kernel would keep a replayed database in memory, and write it to disk,
 * while the hosts stage its archive. */
void recovery_source_keep_upload(struct recovery *r)
{
	if (r->archive >= 0)
		fd_close(&r->file);
}

void recovery_source_close(struct recovery *r)
{
	verify_clear(&r->report);
	r->report = (struct verify_report)VERIFY_REPORT_INIT;
	fd_close(&r->file);
	fd_close(&r->archive);
}

static void report_choice(const struct recovery *r)
{
	const struct catalog_entry *en =
		is_on_hosts(r) ? backup_set_entry(r->ref.set, &r->from) : NULL;
	char what[CLOCK_TEXT + 80];

	if (en == NULL)
		return;
	(void)snprintf(what, sizeof(what), "%.20s, revision %" PRIu64
	               ", taken %s", verdict_word(en->verdict), en->revision,
	               SHOWN_TIME(en->taken * CLOCK_NS));
	reporter_change(&r->session.events,
	                cluster_backups_where(r->ref.set, en), en->name, what);
}

void recovery_source_mark(const struct recovery *r,
                          const struct snapshot_file *f, const char *damage)
{
	struct sidecar_finding finding = {
		.by = SIDECAR_BY_VERIFY, .verdict = VERDICT_DAMAGED,
	};
	struct err e = ERR_INIT;

	if (!is_on_hosts(r))
		return;
	(void)snprintf(finding.text, sizeof(finding.text), "%.*s",
	               SIDECAR_TEXT_MAX, damage != NULL ? damage : "");
	if (r->session.dry_run)
		reporter_warn(&r->session.events, f->name, "a dry run does not "
		              "mark the snapshot as damaged; 'lifeboat "
		              "snapshot verify' marks it");
	else if ((damage != NULL
	          ? sidecar_add(f->store, f->name, &finding, &e)
	          : sidecar_clear_damage(f->store, f->name, &e)) < 0)
		reporter_warn(&r->session.events, f->name, "cannot save the "
		              "verification record: %s", ERR_TEXT(&e));
}

static int verify(struct recovery *r, const char *label, struct err *e)
{
	const struct verify_options o = {
		.spill_dir = tempfile_dir(),
		.stop = r->session.fleet.options.stop,
		.is_replayed = r->archive >= 0,
	};

	(void)snprintf(r->path, sizeof(r->path), "/proc/self/fd/%d",
	               o.is_replayed ? r->archive : r->file);
	if (verify_file(r->file, &o, &r->report, e) < 0)
		return err_wrap(e, "'%s'", label);
	if (!r->report.ok)
		return err_set(e, ERR_CORRUPT, "'%s' is %s", label,
		               verdict_word(r->report.verdict));
	if (r->report.form != FILE_TYPE_ENCRYPTED)
		return 0;
	(void)err_set(e, ERR_REFUSED, "'%s': the snapshot is encrypted", label);
	return err_hint(e, "pass --identity FILE with the age secret key of "
	                "one of its recipients");
}

int recovery_source_open_file(struct recovery *r, struct err *e)
{
	recovery_source_close(r);
	report_choice(r);
	if (snapshot_file_open(&r->from, r->identity, &r->file, e) == 0 &&
	    verify(r, r->from.label, e) == 0)
		return 0;
	if (verify_record_damage(&r->report, NULL) != NULL)
		recovery_source_mark(r, &r->from, e->text);
	recovery_source_close(r);
	return -1;
}

/* The search drops a base that it cannot load.  Let its host record that. */
static int search(struct recovery *r, const struct pitr *target, struct err *e)
{
	const struct backup_set *s = r->ref.set;
	const bool is_first = is_on_hosts(r) &&
	                      s->points.faults.snapshot.kind == ERR_NONE;
	const int rc = pitr_open(target, &r->ref, r->identity, print_notice,
	                         &r->from, &r->file, e);
	struct snapshot_file f;

	for (size_t i = 0; is_first && i < s->snapshots.count; i++) {
		const struct catalog_entry *en = &s->snapshots.entries[i];
		const struct err *why = &s->points.faults.snapshot;

		backup_set_file(s, en->store, en->name, &f);
		if (en->excluded && why->cause == ERR_CAUSE_DAMAGED &&
		    err_is_about(why, f.label) &&
		    !store_url_is_bucket(f.label))
			recovery_source_mark(r, &f, why->text);
	}
	return rc;
}

/* Without a key, all copies of a named snapshot would fail alike. */
static bool tries_another(const struct recovery *r, const struct err *why)
{
	return (why->kind != ERR_REFUSED || r->identity != NULL ||
	        r->ref.kind == BACKUP_NEWEST) &&
	       backup_ref_reject(&r->ref, &r->from, why);
}

int recovery_source_open(struct recovery *r, struct pitr target, struct err *e)
{
	target.skips_download = true;
	target.is_for_etcd = true;
	target.out_archive = &r->archive;
	recovery_source_close(r);
	for (;;) {
		if (search(r, &target, e) < 0) {
			recovery_source_close(r);
			return -1;
		}
		if (r->file >= 0)
			break;
		if (recovery_source_open_file(r, e) == 0)
			return 0;
		if (!tries_another(r, e))
			return -1;
	}
	report_choice(r);
	reporter_change(&r->session.events, NULL, "change log", "replayed");
	if (verify(r, r->ref.text, e) == 0)
		return 0;
	recovery_source_close(r);
	return -1;
}

/* ---- choosing the data ---- */

/* With quorum, the newest state is the one that etcd serves, so "latest" could
 * only discard recent writes.  The old program names take it for the newest
 * snapshot on the hosts. */
static int fetch_despite_quorum(struct recovery *r, struct err *e)
{
	if (is_on_hosts(r) && backup_ref_file(&r->ref, &r->from, e) < 0)
		return -1;
	if (!r->explicit_target)
		return recovery_source_open_file(r, e);
	(void)err_set(e, ERR_REFUSED, "etcd still has quorum, so 'latest' is "
	              "not a restore target");
	if (!is_on_hosts(r))
		return err_hint(e, "name a snapshot, or give --at TIME or "
		                "--revision N");
	return err_hint(e, "name a snapshot (the newest is '%s'), or give "
	                "--at TIME or --revision N", r->from.name);
}

/* A rebuild runs the backup's static pods as root. */
static int report_trust(const struct recovery *r, struct err *e)
{
	const int rc = trust_requires(
		r->ref.set != NULL ? r->ref.set->members[0].store : NULL, e);

	if (rc >= 0)
		reporter_change(&r->session.events, NULL, "signatures", rc > 0
		                ? "required, and checked for each file"
		                : "not checked, so the backup is not "
		                "authenticated");
	return rc;
}

int recovery_source_fetch(struct recovery *r, const char *arg, struct err *e)
{
	const int rc = recovery_source_find(r, arg, e);
	/* The members have only the newest state of the current timeline. */
	const bool is_latest = !recovery_has_target(r) &&
	                       !recovery_rebuilds_unmanaged(r);

	/* A host that cannot be listed may have the newest backups. */
	if (fleet_failure(&r->session.fleet, CONFIG_ETCD, e) < 0 || rc < 0)
		return -1;
	if ((r->history != NULL || r->include_doubtful) &&
	    (!is_latest || !is_on_hosts(r)))
		return err_set(e, ERR_USAGE, "--history and --include-doubtful "
		               "apply only to 'latest', which reads the "
		               "members' files");
	if (is_latest && (is_on_hosts(r) || (r->explicit_target &&
	                                     r->task == RECOVERY_NEW)) &&
	    quorum_has_leader(&r->session))
		return fetch_despite_quorum(r, e);
	if (r->ref.set != NULL && !r->ref.set->is_directory && !is_on_hosts(r))
		reporter_change(&r->session.events, NULL, r->ref.text,
		                "fetching");
	if (recovery_rebuilds_unmanaged(r) && !is_on_hosts(r) &&
	    report_trust(r, e) < 0)
		return -1;
	if (!is_latest || !is_on_hosts(r))
		return recovery_source_open(r, r->target, e);
	if (recovery_latest(r, e) < 0)
		return -1;
	return r->own_data ? verify(r, r->ref.text, e) : 0;
}

/* ---- checking the data against the cluster ---- */

/* Do both states have the same key under `name`? Returns `if_missing` if either
 * lacks it. */
static bool is_same(const struct state *a, const struct state *b,
                    const char *name, bool if_missing)
{
	const struct cert_pair *x = state_get(a, name);
	const struct cert_pair *y = state_get(b, name);

	return x == NULL || y == NULL ? if_missing
	       : cert_share_key(&x->cert, &y->cert);
}

/* Restoring another cluster's data would lock out all nodes. A cluster is
 * identified by its CA or, if that was rotated, by its service account signing
 * key. */
static int check_cluster(const struct recovery *r, const char *name,
                         struct err *e)
{
	const struct state *own = &r->session.state;
	AUTO(state_clear) struct state saved = STATE_INIT;
	const struct snapshot_file file = {
		.path = r->path, .label = "the snapshot", .is_own = true,
	};

	if (state_recover(&file, NULL, &saved, e) < 0) {
		if (e->kind != ERR_MISSING)
			return -1;
		reporter_warn(&r->session.events, name,
		              "the snapshot contains no cluster state, so it "
		              "cannot be checked that it belongs to this "
		              "cluster");
	} else if (!r->other_cluster && !is_same(own, &saved, PKI_CA, true) &&
	           !is_same(own, &saved, PKI_TOKENS, false)) {
		(void)err_set(e, ERR_REFUSED, "'%s' belongs to another "
		              "cluster: its CA differs from that of '%s'", name,
		              r->session.file);
		return err_hint(e, "pass --other-cluster to restore it anyway");
	} else if (!is_same(own, &saved, PKI_TOKENS, true))
		reporter_warn(&r->session.events, name,
		              "its service account tokens were signed with a "
		              "different key: after the restore, delete the "
		              "token Secrets and the pods that use them");
	return 0;
}

static int check_hosts(struct recovery *r, struct err *e)
{
	const struct verify_report *v = &r->report;
	const bool unmanaged = r->session.c.unmanaged;
	const char *name = r->ref.text;

	if (unmanaged && !r->own_data && !r->other_cluster &&
	    recovery_unmanaged_check(r, name, r->file, &v->manifest, e) < 0)
		return -1;
	if (!unmanaged && !r->own_data && check_cluster(r, name, e) < 0)
		return -1;
	if (unmanaged)
		recovery_nodes_advise_workers(r);
	return recovery_keys_check(r, r->file, &v->sum, e);
}

/* Hosts that are rebuilt get their members and keys from the same backups. */
int recovery_source_check(struct recovery *r, struct err *e)
{
	const struct verify_report *v = &r->report;
	char now[CLOCK_TEXT];

	if (v->manifest.rescue_lost_data)
		reporter_warn(&r->session.events, "snapshot", "'%.200s' is the "
		              "result of a rescue that lost data", r->ref.text);
	if (!recovery_rebuilds_unmanaged(r) && check_hosts(r, e) < 0)
		return -1;
	r->revision = v->sum.revision;
	r->image_bytes = v->image_bytes;
	r->status_hash = v->sum.status_hash;
	clock_format_compact(clock_wall_ns(), now);
	(void)snprintf(r->id, sizeof(r->id), "%s-r%" PRIu64 "-%08" PRIx32, now,
	               v->sum.revision, v->hash_kv);
	return 0;
}

int recovery_source(struct recovery *r, const char *arg, struct err *e)
{
	if (!recovery_source_is_open(r) && recovery_source_fetch(r, arg, e) < 0)
		return -1;
	return recovery_source_check(r, e);
}
