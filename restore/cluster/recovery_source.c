/* recovery_source.c - select, fetch and verify the data for a cluster
 * restore. */
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "backup/archive/snapshot_file.h"
#include "backup/source/locator.h"
#include "backup/verify/verify_record.h"
#include "cluster/backups/changelog_fetch.h"
#include "cluster/backups/recovery_sources.h"
#include "cluster/backups/snapshots_mark.h"
#include "cluster/certs/pki.h"
#include "cluster/members/quorum.h"
#include "restore/cluster/recovery.h"
#include "restore/cluster/recovery_rescue.h"
#include "restore/conf/print_notice.h"
#include "util/base/clock.h"
#include "util/files/file.h"
#include "util/files/tempfile.h"

/* ---- downloading ---- */

/* The snapshot is an anonymous file, which disappears when the process
 * exits. */
static void set_path(struct recovery *r, int fd)
{
	(void)snprintf(r->path, sizeof(r->path), "/proc/self/fd/%d", fd);
}

/* Download into an anonymous temporary file. r->stage is an atomic_file that is
 * only written to, and never committed under a name. */
static int open_download(struct recovery *r, struct err *e)
{
	struct tempfile t = TEMPFILE_INIT;
	int rc = tempfile_open(&t, tempfile_dir(), e);

	if (tempfile_keep(&t, rc, &r->stage.fd, e) < 0)
		return -1;
	(void)snprintf(r->stage.name, sizeof(r->stage.name),
	               "%.200s/(download)", tempfile_dir());
	set_path(r, r->stage.fd);
	return 0;
}

static void close_source(struct recovery *r)
{
	atomic_file_close(&r->stage);
	if (r->file >= 0)
		(void)close(r->file);
	r->file = -1;
	r->path[0] = r->name[0] = '\0';
}

static void report_choice(const struct recovery *r,
                          const struct snapshots_one *from)
{
	char when[CLOCK_TEXT], what[CLOCK_TEXT + 80];

	clock_format_utc(from->taken * CLOCK_NS, when);
	(void)snprintf(what, sizeof(what), "%.20s, revision %" PRIu64
	               ", taken %s", from->state, from->revision, when);
	reporter_change(&r->session.events, from->where, from->name, what);
}

static int download(struct recovery *r, const struct snapshots *all,
                    const struct snapshots_one *from, struct err *e)
{
	report_choice(r, from);
	r->from = from->host;
	(void)snprintf(r->name, sizeof(r->name), "%s", from->name);
	(void)snprintf(r->where, sizeof(r->where), "%s", from->where);
	if (open_download(r, e) < 0 ||
	    snapshots_fetch(all, &r->session, from, &r->stage, e) < 0)
		return -1;
	r->file = fcntl(r->stage.fd, F_DUPFD_CLOEXEC, 0);
	if (r->file < 0)
		return err_sys(e, "cannot duplicate the descriptor of '%s'",
		               from->name);
	if (snapshot_file_decrypt(&r->file, r->identity, e) < 0)
		return err_wrap(e, "'%s'", from->name);
	set_path(r, r->file);
	return 0;
}

static int open_file(struct recovery *r, const struct backup_ref *ref,
                     struct err *e)
{
	struct snapshot_file used;
	struct pitr m = r->target;

	m.whole = 1;
	if (ref->set != NULL && !ref->set->is_directory)
		reporter_change(&r->session.events, NULL, ref->text,
		                "fetching");
	if (pitr_open(&m, ref, r->identity, print_notice, &used, &r->file,
	              e) < 0)
		return -1;
	set_path(r, r->file);
	return 0;
}

/* ---- replaying the change log ---- */

/* Replace the downloaded snapshot with the data at the recovery target. */
static int replay(struct recovery *r, const struct snapshots *all,
                  const struct recovery_sources_one *source, struct err *e)
{
	struct pitr m = r->target;
	struct snapshot_file used;
	struct store *fetched = NULL;
	int fd, rc = 0;

	reporter_change(&r->session.events, source->where, "change log",
	                "fetching");
	if (source->host < all->hosts)
		rc = changelog_fetch_open(&fetched,
		                          &r->session.fleet.hosts[source->host],
		                          source->files, e);
	m.changes = source->host < all->hosts ? fetched : all->store;
	m.chain = source->chain;
	m.trusted = source->trusted;
	m.whole = 1;
	if (!pitr_is_asked(&m))
		m.revision = source->revision;
	if (rc == 0)
		rc = pitr_open(&m, &BACKUP_REF_FILE(r->path, r->name),
		               r->identity, print_notice, &used, &fd, e);
	store_close(fetched);
	close_source(r);
	if (rc < 0)
		return -1;
	r->file = fd;
	set_path(r, fd);
	return 0;
}

/* Try each source that reaches beyond revision `after`. Returns 1 if there is
 * none. */
static int try_sources(struct recovery *r, const struct snapshots *all,
                       const struct recovery_sources *sources, uint64_t after,
                       struct err *e)
{
	int rc = 1;

	for (size_t i = 0; i < sources->count; i++) {
		const struct recovery_sources_one *source = &sources->list[i];
		_Bool fetched;

		if (source->revision <= after)
			continue;
		fetched = download(r, all, source->base, e) == 0;
		if (fetched && replay(r, all, source, e) == 0)
			return 0;
		close_source(r);
		rc = -1;
		/* Without the decryption key, every source would fail. */
		if (e->kind == ERR_STOPPED ||
		    (!fetched && e->kind == ERR_REFUSED))
			break;
		reporter_warn(&r->session.events, source->where, "%s", e->text);
	}
	return rc;
}

static int fail_unreachable(const struct recovery_points_request *w,
                            const struct recovery_sources *sources,
                            struct err *e)
{
	struct buf text = BUF_INIT(BUF_MAX_TEXT);

	(void)pitr_miss(w, "the hosts", e);
	recovery_points_print(&sources->spans, &text);
	if (text.len > 0)
		(void)err_hint(e, "the recovery window is %s", text.data);
	else
		(void)err_hint(e, "the hosts have no change log: specify a "
		               "snapshot without --at or --revision");
	buf_close(&text);
	return -1;
}

/* `base` is the snapshot that the user named, or NULL. */
static int fetch_target(struct recovery *r, const struct snapshots *all,
                        const struct snapshots_one *base, struct err *e)
{
	const struct snapshots_one *newest = NULL;
	struct recovery_sources sources = RECOVERY_SOURCES_INIT;
	struct recovery_points_request w;
	int rc = pitr_request(&r->target, &w, e);

	/* The newest snapshot may be ahead of every change log. */
	if (rc == 0 && base == NULL && recovery_points_wants_newest(&w))
		rc = snapshots_select(all, w.timeline, &newest, e);
	if (newest != NULL)
		w.timeline = newest->name;
	if (rc == 0)
		rc = recovery_sources_find(&sources, &r->session, all, &w, base,
		                           e);
	if (rc == 0)
		rc = try_sources(r, all, &sources,
		                 newest != NULL ? newest->revision : 0, e);
	if (rc > 0)
		rc = newest != NULL && sources.count > 0
		     ? download(r, all, newest, e)
		     : fail_unreachable(&w, &sources, e);
	recovery_sources_clear(&sources);
	return rc;
}

/* ---- the newest available data ---- */

struct backups {
	const struct snapshots *all;
	const struct snapshots_one *newest;     /* NULL if there is none */
	struct recovery_sources logs;   /* the change logs that continue it */
	_Bool logs_failed;              /* they could not be listed */
};

static uint64_t backups_revision(const struct backups *b)
{
	if (b->newest == NULL)
		return 0;
	if (b->logs.count > 0 && b->logs.list[0].revision > b->newest->revision)
		return b->logs.list[0].revision;
	return b->newest->revision;
}

/* After quorum loss, a member may have newer data than the backups, which reach
 * `revision`. `from` is the newest snapshot, or NULL. */
static const struct fleet_host *
find_newer_member(struct recovery *r, const struct snapshots_one *from,
                  uint64_t revision)
{
	const struct fleet_host *h = recovery_survivor(r);
	char what[300];

	if (h == NULL || r->of[h->number].served < revision ||
	    (from != NULL && r->of[h->number].served <= from->revision))
		return NULL;
	if (from == NULL)
		(void)snprintf(what, sizeof(what), "revision %" PRIu64 "; "
		               "there is no verified snapshot",
		               r->of[h->number].served);
	else
		(void)snprintf(what, sizeof(what),
		               "revision %" PRIu64 ", newer than the newest "
		               "snapshot, '%.200s', at revision %" PRIu64,
		               r->of[h->number].served, from->name,
		               from->revision);
	reporter_change(&r->session.events, h->node->address, "live etcd data",
	                what);
	return h;
}

/* Let the backups fill the gaps in the members' files. */
static int add_backups(struct recovery *r, struct recovery_rescue *x,
                       const struct backups *b, struct err *e)
{
	const struct recovery_sources_one *log = NULL;
	const struct snapshots_one *base;
	int rc;

	for (size_t i = 0; log == NULL && i < b->logs.count; i++)
		if (b->logs.list[i].host < b->all->hosts)
			log = &b->logs.list[i];
	base = log != NULL ? log->base : b->newest;
	rc = download(r, b->all, base, e);
	if (rc == 0)
		rc = recovery_rescue_add_backups(x, base, r->file, log, e);
	close_source(r);
	/* With the decryption key, nothing may have to be lost. */
	if (rc == 0 || e->kind == ERR_STOPPED ||
	    (e->kind == ERR_REFUSED && !r->accept_loss))
		return rc;
	reporter_warn(&r->session.events, "backups", "cannot combine them with "
	              "the members' files: %s", e->text);
	return 0;
}

/* Choose between the rescued data and the backups.  Returns 1 for the newest
 * snapshot. */
static int fetch_rescued(struct recovery *r, struct recovery_rescue *x,
                         const struct backups *b, struct err *e)
{
	const uint64_t snapshot = b->newest != NULL ? b->newest->revision : 0;
	uint64_t after = recovery_rescue_beats(x);
	char note[80] = "no verified snapshot exists";
	int rc;

	if (after < snapshot)
		after = snapshot;
	rc = try_sources(r, b->all, &b->logs, after, e);
	if (rc < 0 && e->kind == ERR_STOPPED)
		return -1;
	if (rc < 0 && !r->accept_loss &&
	    backups_revision(b) > recovery_rescue_revision(x)) {
		(void)err_wrap(e, "the change log has newer writes than the "
		               "members, but cannot be restored");
		return err_hint(e, "pass --accept-loss to restore the cluster "
		                "without them");
	}
	r->own_data = rc != 0 && recovery_rescue_revision(x) > snapshot;
	r->compared_files = 1;
	if (recovery_rescue_check_loss(x, r->own_data, e) < 0)
		return -1;
	if (!r->own_data) {
		reporter_change(&r->session.events, NULL, "source:", "the "
		                "backups; no later revision was rescued");
		return rc == 0 ? 0 : 1;
	}
	if (backups_revision(b) > 0)
		(void)snprintf(note, sizeof(note), "the backups end at "
		               "revision %" PRIu64, backups_revision(b));
	if (recovery_rescue_open(x, note, &r->file, e) < 0)
		return -1;
	set_path(r, r->file);
	return 0;
}

/* Choose between a member that responds and the change logs.  Returns 1 for the
 * newest snapshot. */
static int fetch_served(struct recovery *r, const struct backups *b,
                        _Bool ask_members, struct err *e)
{
	const struct fleet_host *member = NULL;
	int rc;

	if (ask_members)
		member = find_newer_member(r, b->newest, b->logs.count > 0
		                           ? b->logs.list[0].revision : 0);
	r->own_data = member != NULL;
	if (member != NULL)
		return open_download(r, e) < 0 ? -1
		       : recovery_survivor_fetch(r, member, e);
	if (b->logs_failed)
		rc = -1;
	else
		rc = try_sources(r, b->all, &b->logs, b->newest != NULL
		                 ? b->newest->revision : 0, e);
	if (rc >= 0 || r->command == RECOVERY_DRILL || e->kind == ERR_STOPPED)
		return rc;
	reporter_warn(&r->session.events, "change log",
	              "restoring the snapshot without the changes after it");
	return 1;
}

/* The files are read before any member is started, because etcd truncates a
 * damaged WAL. */
static int fetch_from_members(struct recovery *r, const struct backups *b,
                              struct err *e)
{
	struct recovery_rescue *x = NULL;
	int rc;

	recovery_survivor_note(r);
	rc = recovery_rescue_new(&x, r, backups_revision(b), b->newest != NULL
	                         ? b->newest->cluster_id : 0, e);
	if (rc == 0 && b->newest != NULL && recovery_rescue_has_gaps(x))
		rc = add_backups(r, x, b, e);
	if (rc < 0)
		goto out;
	recovery_rescue_report(x);
	if (recovery_rescue_revision(x) > 0)
		rc = fetch_rescued(r, x, b, e);
	else if ((rc = recovery_rescue_check_loss(x, 0, e)) == 0)
		rc = fetch_served(r, b, 1, e);
out:
	recovery_rescue_free(x);
	return rc;
}

static int find_logs(struct recovery *r, struct backups *b, struct err *e)
{
	const struct recovery_points_request w = {
		.cluster_id = b->newest->cluster_id,
		.timeline = b->newest->name,
	};
	int rc = recovery_sources_find(&b->logs, &r->session, b->all, &w, NULL,
	                               e);

	if (b->logs.abandoned && r->target.timeline == NULL)
		reporter_warn(&r->session.events, b->newest->name,
		              "etcd has left this snapshot's timeline, but the "
		              "new timeline has no snapshot yet; its changes "
		              "cannot be restored");
	if (rc == 0 || e->kind == ERR_STOPPED)
		return rc;
	reporter_warn(&r->session.events, "change logs", "%s", e->text);
	b->logs_failed = 1;
	b->logs.count = 0;
	return r->command == RECOVERY_DRILL ? -1 : 0;
}

/* Returns 1 if nothing is newer than `from`, which is the newest snapshot or
 * NULL. */
static int fetch_newer(struct recovery *r, const struct snapshots *all,
                       const struct snapshots_one *from, struct err *e)
{
	/* The members have the data of the current timeline only. */
	const _Bool ask_members = r->command != RECOVERY_DRILL &&
	                          r->target.timeline == NULL;
	struct backups b = {
		.all = all, .newest = from, .logs = RECOVERY_SOURCES_INIT,
	};
	int rc = from != NULL ? find_logs(r, &b, e) : 0;

	if (rc == 0 && ask_members && r->command == RECOVERY_CLUSTER)
		rc = fetch_from_members(r, &b, e);
	else if (rc == 0)
		rc = fetch_served(r, &b, ask_members, e);
	recovery_sources_clear(&b.logs);
	return rc;
}

/* With quorum, the newest state is the one that etcd serves, so "latest" could
 * only discard recent writes.  `newest` is the newest snapshot, or NULL. */
static int refuse_latest(const struct snapshots_one *newest, struct err *e)
{
	(void)err_set(e, ERR_REFUSED, "etcd still has quorum, so 'latest' is "
	              "not a restore target");
	if (newest == NULL)
		return err_hint(e, "name a snapshot, or give --at TIME or "
		                "--revision N");
	return err_hint(e, "name a snapshot (the newest is '%s'), or give "
	                "--at TIME or --revision N", newest->name);
}

/* Open a snapshot by path or URL. "latest" in a directory or at a destination
 * is also refused while etcd has quorum; see refuse_latest(). */
static int open_target(struct recovery *r, const char *name, struct err *e)
{
	struct backup_ref ref;

	if (locator_find(&r->locator, name, &ref, e) < 0)
		return -1;
	if (r->explicit_target && r->task == RECOVERY_NEW &&
	    ref.kind == BACKUP_NEWEST && !pitr_is_asked(&r->target) &&
	    r->target.timeline == NULL && quorum_has_leader(&r->session))
		return refuse_latest(NULL, e);
	return open_file(r, &ref, e);
}

static int fetch_from(struct recovery *r, struct snapshots *all,
                      const char *name, struct err *e)
{
	_Bool latest = strcmp(name, CATALOG_LATEST) == 0;
	const char *timeline = r->target.timeline;
	const struct snapshots_one *from = NULL;
	struct err none = ERR_INIT;
	int rc = 1;

	if (!latest && timeline != NULL && !pitr_is_asked(&r->target))
		return pitr_refuse_timeline(name, e);
	/* ERR_REFUSED means that the store holds several clusters. That is no
	 * error if a timeline was given, because it selects one of them. */
	if (snapshots_search(all, &r->session, name, &from, &none) < 0 &&
	    (!latest || none.kind != ERR_MISSING) &&
	    (!latest || none.kind != ERR_REFUSED || timeline == NULL)) {
		*e = none;
		return !latest || e->kind != ERR_REFUSED ? -1
		       : err_hint(e, "add --at latest to replay the change log "
		                  "onto the snapshot that you name");
	}
	if (pitr_is_asked(&r->target))
		return fetch_target(r, all, latest ? NULL : from, e);
	if (latest && r->command != RECOVERY_DRILL &&
	    (from != NULL || timeline != NULL) &&
	    snapshots_select(all, timeline, &from, e) < 0)
		return -1;
	/* Look for data newer than the snapshot only if quorum is lost or a
	 * timeline was named. A cluster with quorum already has the newest
	 * state, so the user must want an earlier one. */
	if (latest && r->command != RECOVERY_DRILL &&
	    (timeline != NULL || !quorum_has_leader(&r->session)))
		rc = fetch_newer(r, all, from, e);
	else if (latest && r->explicit_target && from != NULL)
		return refuse_latest(from, e);
	if (rc <= 0)
		return rc;
	if (from == NULL)
		*e = none;
	return from == NULL ? -1 : download(r, all, from, e);
}

int recovery_source_fetch(struct recovery *r, const char *name, struct err *e)
{
	struct snapshots all = { .bad = &r->bad };
	int rc;

	if (pitr_fix_time(&r->target, r->at, e) < 0)
		return -1;
	if (!r->locator.is_implicit || access(name, F_OK) == 0 ||
	    strchr(name, '/') != NULL ||
	    locator_is_elsewhere(&r->locator, name))
		return open_target(r, name, e);
	rc = snapshots_read(&all, &r->session, e);
	if (rc == 0 && r->command != RECOVERY_DRILL)
		rc = fleet_failure(&r->session.fleet, CONFIG_ETCD, e);
	if (rc == 0)
		rc = fetch_from(r, &all, name, e);
	snapshots_clear(&all);
	return rc;
}

/* ---- verifying ---- */

/* Do both states have the same key under `name`? Returns `if_missing` if either
 * lacks it. */
static _Bool is_same(const struct state *a, const struct state *b,
                     const char *name, _Bool if_missing)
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
	struct state saved = STATE_INIT;
	int rc = state_recover(&(struct snapshot_file){
		.path = r->path, .label = "the snapshot",
	}, NULL, &saved, e);

	if (rc < 0 && e->kind == ERR_MISSING) {
		reporter_warn(&r->session.events, name,
		              "the snapshot contains no cluster state, so it "
		              "cannot be checked that it belongs to this "
		              "cluster");
		rc = 0;
	} else if (rc == 0 && !r->other_cluster &&
	           !is_same(own, &saved, PKI_CA, 1) &&
	           !is_same(own, &saved, PKI_TOKENS, 0)) {
		(void)err_set(e, ERR_REFUSED, "'%s' belongs to another "
		              "cluster: its CA differs from that of '%s'", name,
		              r->session.file);
		rc = err_hint(e, "pass --other-cluster to restore it anyway");
	} else if (rc == 0 && !is_same(own, &saved, PKI_TOKENS, 1))
		reporter_warn(&r->session.events, name,
		              "its service account tokens were signed with a "
		              "different key: after the restore, delete the "
		              "token Secrets and the pods that use them");
	state_clear(&saved);
	return rc;
}

static int reject(struct recovery *r, const char *name,
                  const struct verify_report *v, struct err *e)
{
	(void)err_set(e, ERR_CORRUPT, "'%s' is %s", name,
	              verdict_word(v->verdict));
	if (verify_record_damage(v, NULL) == NULL || r->name[0] == '\0')
		return -1;
	snapshots_mark(&r->session, r->from, r->name, e->text);
	if (r->session.dry_run)
		return -1;              /* it has marked nothing */
	return err_hint(e, "run the command again: 'latest' skips snapshots "
	                "that are known to be damaged");
}

static int verify(struct recovery *r, const char *name, struct err *e)
{
	struct verify_report v = VERIFY_REPORT_INIT;
	const struct verify_options o = {
		.spill_dir = tempfile_dir(),
		.stop = r->session.fleet.options.stop,
	};
	char now[CLOCK_TEXT];
	int fd, rc;

	if (file_open(r->path, &fd, e) < 0)
		return -1;
	rc = verify_file(fd, &o, &v, e);
	if (rc == 0 && !v.ok)
		rc = reject(r, name, &v, e);
	if (rc == 0 && v.manifest.rescue_lost_data)
		reporter_warn(&r->session.events, "snapshot", "'%.200s' is the "
		              "result of a rescue that lost data", name);
	if (rc == 0 && r->session.c.unmanaged && !r->own_data &&
	    !r->other_cluster)
		rc = recovery_unmanaged_check(r, name, fd, &v.manifest, e);
	if (rc == 0 && !r->session.c.unmanaged && !r->own_data)
		rc = check_cluster(r, name, e);
	if (rc == 0)
		rc = recovery_keys_check(r, fd, &v.sum, e);
	if (rc == 0) {
		r->revision = v.sum.revision;
		r->image_bytes = v.image_bytes;
		r->status_hash = v.sum.status_hash;
		r->keys = v.sum.rows.served_keys;
		clock_format_compact(clock_wall_ns(), now);
		(void)snprintf(r->id, sizeof(r->id),
		               "%s-r%" PRIu64 "-%08" PRIx32, now,
		               v.sum.revision, v.hash_kv);
	}
	verify_clear(&v);
	(void)close(fd);
	return rc;
}

int recovery_source_check_current(struct recovery *r, struct err *e)
{
	if (!r->compared_files)
		return 0;
	if (!quorum_has_leader(&r->session))
		return recovery_survivor_check_idle(r, e);
	(void)err_set(e, ERR_REFUSED, "etcd has regained quorum, so a restore "
	              "would discard its newest writes");
	return err_hint(e, "run 'lifeboat %s', and replace the members that "
	                "still fail",
	                r->session.c.unmanaged ? "doctor" : "cluster status");
}

void recovery_source_pass(struct recovery *r)
{
	strvec_add(&r->bad, "%s %s", r->where, r->name);
	close_source(r);
}

int recovery_source(struct recovery *r, const char *name, struct err *e)
{
	if (r->path[0] == '\0' && recovery_source_fetch(r, name, e) < 0)
		return -1;
	return verify(r, name, e);
}

int recovery_source_newer(struct recovery *r, struct err *e)
{
	struct snapshots all = { .bad = &r->bad };
	const struct snapshots_one *from;
	int rc = -1;

	close_source(r);
	if (snapshots_read(&all, &r->session, e) == 0 &&
	    snapshots_search(&all, &r->session, CATALOG_LATEST, &from, e) == 0)
		rc = fetch_newer(r, &all, from, e);
	snapshots_clear(&all);
	return rc != 0 ? rc : verify(r, "the latest state", e);
}
