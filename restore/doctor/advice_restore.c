/* advice_restore.c - the steps that get the data out of a cluster, and restore
 * it. */

#include "db/raft/raft_files.h"
#include "restore/doctor/advice.h"
#include "util/base/clock.h"

#define RESCUED "rescued.tar.zst"

/* ---- distributions that restore with their own tool ---- */

/* Return the end of the text of a step that produces a snapshot. */
static const char *then_restore(const struct diagnosis *d)
{
	return advice_step_platform(d)->needs_export
	       ? "" : ", and restore the result on all members";
}

static void advise_export(struct diagnosis *d, const char *snapshot)
{
	if (!advice_step_platform(d)->needs_export)
		return;
	buf_printf(advice_step_add(d, "export-snapshot", "convert that "
	                           "snapshot for %s, and follow the restore "
	                           "steps that the command prints",
	                           d->distribution),
	           "lifeboat snapshot export %s exported.db --safe-revision "
	           "now", snapshot);
}

/* ---- the rescue ---- */

static bool runs_here(const struct diagnosis_member *m)
{
	return m->dir != NULL && m->in_use;
}

static bool any_runs_here(const struct diagnosis *d)
{
	for (size_t i = 0; i < d->member_count; i++)
		if (runs_here(&d->members[i]))
			return true;
	return false;
}

static void advise_stop(struct diagnosis *d, const char *condition)
{
	const struct advice_platform *p = advice_step_platform(d);
	AUTO(buf_close) struct buf names = BUF_INIT(BUF_MAX_LINE / 2);
	struct buf *command;

	for (size_t i = 0; i < d->member_count; i++)
		if (runs_here(&d->members[i]))
			buf_printf(&names, "%s%s", names.len > 0 ? ", " : "",
			           diagnosis_label(&d->members[i]));
	command = advice_step_add(
		d, "stop-etcd", "%sstop etcd on %s, and wait until it has "
		"exited, so that its files can be rescued%s", condition,
		names.len > 0 ? names.data : "this host",
		p->stop_note != NULL ? p->stop_note : "");
	buf_puts(command, p->stop != NULL ? p->stop : "");
}

/* May the directories of other members have data that the rescue lacks? */
static bool needs_other_directories(const struct diagnosis *d)
{
	size_t given = 0;

	for (size_t i = 0; i < d->member_count; i++) {
		const struct diagnosis_member *m = &d->members[i];

		given += (m->examined || runs_here(m)) && !m->learner &&
		         !m->copy && !m->removed;
	}
	if (d->voters > 0 && given >= d->voters)
		return false;
	return d->rescue == NULL || rescue_has_loss(rescue_result(d->rescue)) ||
	       !rescue_has_quorum(rescue_result(d->rescue));
}

/* Append the command for all directories, or for those that are ahead of the
 * running cluster. */
static void put_rescue(struct buf *command, const struct diagnosis *d,
                       bool only_ahead)
{
	AUTO(strvec_clear) struct strvec paths = STRVEC_INIT;

	for (size_t i = 0; i < d->member_count; i++) {
		const struct diagnosis_member *m = &d->members[i];

		if (only_ahead ? m->ahead : m->examined || m->in_use)
			diagnosis_estimate_sources(d, m, &paths);
	}
	buf_puts(command, "lifeboat rescue");
	for (size_t i = 0; i < paths.count; i++)
		advice_step_word(command, paths.list[i]);
	command->failed |= paths.failed;
}

static void advise_rescue(struct diagnosis *d, const char *condition)
{
	const bool partial = needs_other_directories(d);
	/* The estimate has not read the files of a running member. */
	const bool loses = !partial && !any_runs_here(d) &&
	                   d->rescue != NULL &&
	                   rescue_has_loss(rescue_result(d->rescue));
	const bool doubtful =
		loses && rescue_result(d->rescue)->doubtful_omitted > 0;
	const char *text = "rescue the data";
	struct buf *command;

	if (any_runs_here(d)) {
		advise_stop(d, condition);
		condition = "";
	}
	if (partial)
		text = "copy the data directories of the other members, which "
		       "may have newer data, to this machine if they still "
		       "exist; rescue the data with them as further arguments";
	else if (doubtful)
		text = "rescue what is left, with any backups as further "
		       "arguments; check the keys that it lists as doubtful";
	else if (loses)
		text = "rescue what is left, with any backups as further "
		       "arguments";
	command = advice_step_add(d, "rescue", "%s%s%s", condition, text,
	                          then_restore(d));
	put_rescue(command, d, false);
	buf_printf(command, " --output " RESCUED "%s%s",
	           loses ? " --accept-loss" : "",
	           doubtful ? " --include-doubtful" : "");
	advise_export(d, "./" RESCUED);
}

/* ---- a failing disk ---- */

static void put_copy_loop(struct buf *command, const char *from,
                          const char *copy, const char *name)
{
	buf_puts(command, " for f in");
	advice_step_word(command, from);
	buf_printf(command, "/*; do ddrescue \"$f\" \"%s/%s/${f##*/}\"; done;",
	           copy, name);
}

/* Return a local member whose unreadable files a rescue needs, or NULL. */
static const struct diagnosis_member *find_unreadable(const struct diagnosis *d)
{
	const struct diagnosis_finding *f = diagnosis_find(d, CAUSE_READ_ERROR);

	if (f == NULL || f->member->dir == NULL ||
	    (d->rescue != NULL && rescue_has_quorum(rescue_result(d->rescue)) &&
	     !rescue_has_loss(rescue_result(d->rescue))))
		return NULL;
	return f->member;
}

/* The copy has zeros for the unreadable blocks, which a rescue can handle. */
static void advise_copy(struct diagnosis *d, const struct diagnosis_member *m,
                        const char *condition)
{
	struct diagnosis_paths paths = { .db = "" };
	struct err ignored = ERR_INIT;
	struct buf *command;
	char copy[32];

	(void)snprintf(copy, sizeof(copy), "etcd-copy-%td", m - d->members + 1);
	command = advice_step_add(d, "copy-files", "%scopy the readable blocks "
	                          "of %s with GNU ddrescue; the current "
	                          "directory must be on another disk",
	                          condition, diagnosis_label(m));
	command->failed |= diagnosis_files_paths(m, &paths, &ignored) < 0;
	buf_printf(command, "mkdir -m 700 %s %s/snap %s/wal && {", copy, copy,
	           copy);
	put_copy_loop(command, paths.snap, copy, "snap");
	if (raft_files_has_wal(paths.wal))
		put_copy_loop(command, paths.wal, copy, "wal");
	buf_puts(command, " }");
	command = advice_step_add(d, "check-again", "examine the copy instead");
	buf_puts(command, "lifeboat doctor");
	for (size_t i = 0; i < d->member_count; i++)
		if (&d->members[i] == m)
			advice_step_word(command, copy);
		else
			advice_step_directories(command, &d->members[i]);
}

/* ---- the choice ---- */

/* The local files may have stopped receiving writes long ago. */
static bool prefers_survivor(const struct diagnosis *d)
{
	const struct rescue_report *r;
	uint64_t newest = 0;

	if (d->rescue == NULL)
		return diagnosis_responding(d) > 0;
	r = rescue_result(d->rescue);
	for (size_t i = 0; i < d->member_count; i++) {
		const struct diagnosis_member *m = &d->members[i];

		if (m->responds && !m->learner &&
		    diagnosis_worst(d, m) != DIAGNOSIS_DAMAGE &&
		    (uint64_t)m->is.revision > newest)
			newest = (uint64_t)m->is.revision;
	}
	return newest > r->revision ||
	       (newest > 0 && newest == r->revision && rescue_has_loss(r));
}

static void advise_managed_restore(struct diagnosis *d, const char *condition,
                                   const char *words)
{
	advice_step_lifeboat(
		advice_step_add(d, "restore-cluster", "%sremove any lost hosts "
		                "from cluster.yml, and restore the cluster; "
		                "this dry run shows what will be recovered",
		                condition), d, words);
}

/* The name must not be that of a snapshot from an earlier outage. */
void advice_restore_snapshot(struct diagnosis *d, const char *condition)
{
	const bool managed = d->cluster_yml != NULL;
	char name[32], words[80];
	struct buf *command;

	(void)snprintf(name, sizeof(name), "survivor-%" PRId64,
	               clock_wall_ns() / CLOCK_NS);
	command = advice_step_add(d, "save-snapshot", "%stake a snapshot of a "
	                          "running member%s", condition,
	                          managed ? "" : then_restore(d));
	buf_printf(command, "lifeboat snapshot save --name %s%s", name,
	           diagnosis_has_quorum(d) ? "" : " --without-leader");
	advice_step_target(command, d);
	(void)snprintf(words, sizeof(words), "restore cluster %s --dry-run",
	               name);
	if (managed)
		advise_managed_restore(d, "", words);
	advise_export(d, name);
}

static void advise_backup(struct diagnosis *d, const char *condition)
{
	bool restored = false;

	for (size_t i = 0; i < d->member_count; i++)
		restored |= d->members[i].restored && d->members[i].dir != NULL;
	if (restored) {
		/* The WAL of such a member continues the restored snapshot. */
		struct buf *command = advice_step_add(
			d, "rescue", "%swith the snapshot that the cluster was "
			"last restored from as SNAPSHOT, rescue the writes "
			"since then%s", condition, then_restore(d));

		put_rescue(command, d, false);
		buf_puts(command,
		         " SNAPSHOT --output " RESCUED " --accept-loss");
		condition = "without that snapshot, ";
	}
	buf_puts(advice_step_add(d, "restore-backup", "%sstop etcd on every "
	                         "host that still has a data directory, and "
	                         "run 'lifeboat doctor' there; restore a "
	                         "backup only if none can be rescued",
	                         condition), "lifeboat snapshot list");
	advise_export(d, "latest");
}

void advice_restore(struct diagnosis *d, const char *condition)
{
	if (d->nodes != NULL) {
		advice_ssh_restore(d, condition, "restore cluster", NULL);
		return;
	}
	if (advice_step_supports_ssh(d)) {
		struct buf *command = advice_step_add(
			d, "restore-cluster", "%srestore the cluster from a "
			"machine with SSH access; name all etcd and control "
			"plane nodes in --ssh, but reinstalled and permanently "
			"lost ones in --lost instead; this dry run shows what "
			"will be recovered", condition);

		advice_ssh_lifeboat(d, "restore cluster", NULL,
		                    ADVICE_KEY | ADVICE_LOST);
		buf_puts(command, " --dry-run");
		condition = "to restore it without SSH instead, ";
	}
	if (d->cluster_yml != NULL)
		advise_managed_restore(d, condition,
		                       "restore cluster latest --dry-run");
	else if (prefers_survivor(d) && diagnosis_find(d, CAUSE_AHEAD) == NULL)
		advice_restore_snapshot(d, condition);
	else if (find_unreadable(d) != NULL)
		advise_copy(d, find_unreadable(d), condition);
	else if (d->rescue != NULL || any_runs_here(d) ||
	         diagnosis_find(d, CAUSE_NO_ESTIMATE) != NULL)
		advise_rescue(d, condition);
	else
		advise_backup(d, condition);
}

/* The empty etcd may not list the other members, which may still have
 * quorum. */
void advice_restore_timeline(struct diagnosis *d)
{
	const char *id = diagnosis_find(d, CAUSE_DATA_LOST)->subject;
	const char *condition = "";

	if (d->voters == 1) {
		(void)advice_step_add(d, "check-members", "if the cluster had "
		                      "other members, run 'lifeboat doctor' on "
		                      "their hosts, and follow its advice; "
		                      "they may still have the data");
		condition = "if no member has the data, ";
	}
	if (advice_step_supports_ssh(d) && id[0] != '\0' && d->nodes != NULL)
		advice_ssh_restore(d, condition, "restore cluster --timeline",
		                   id);
	else if (advice_step_supports_ssh(d) && id[0] != '\0')
		buf_printf(advice_step_add(d, "restore-cluster", "%srestore "
		                           "that timeline from a machine with "
		                           "SSH access; name all etcd and "
		                           "control plane nodes; add "
		                           "--identity FILE if the backups are "
		                           "encrypted", condition),
		           "lifeboat restore cluster --ssh "
		           ADVICE_UNKNOWN_HOSTS " --timeline %s --dry-run", id);
	else
		buf_puts(advice_step_add(d, "restore-backup", "%srestore the "
		                         "last timeline that had the data on "
		                         "all members, with --timeline",
		                         condition), "lifeboat snapshot list");
	buf_puts(advice_step_add(d, "accept-reset", "if you emptied etcd on "
	                         "purpose, confirm that on each node"),
	         "lifeboat snapshot save --accept-reset");
}

/* Replaying a WAL shows which member is right, even without a majority. */
void advice_restore_compare(struct diagnosis *d)
{
	if (d->rescue != NULL)
		advise_rescue(d, "");
	else
		(void)advice_step_add(d, "compare-files", "stop etcd on all "
		                      "members, copy their data directories to "
		                      "one machine, and run 'lifeboat doctor "
		                      "DIR...' to compare them with their "
		                      "WALs");
}

void advice_restore_choose(struct diagnosis *d)
{
	const char *hide = advice_step_platform(d)->hide;
	struct buf *command;
	bool ahead = false;

	if (advice_ssh_stray(d))
		return;
	if (d->rescue_refused) {
		command = advice_step_add(
			d, "choose-cluster", "do not start or replace a member "
			"before you know which data to keep; this prints the "
			"command that rescues each history, or why it cannot");
		put_rescue(command, d, false);
		buf_puts(command, " --dry-run");
		return;
	}
	for (size_t i = 0; i < d->member_count; i++)
		ahead |= d->members[i].ahead && d->members[i].dir != NULL;
	if (ahead) {
		command = advice_step_add(d, "rescue", "rescue the data that "
		                          "the running cluster lacks; add the "
		                          "data directories of any other "
		                          "members, which may have newer "
		                          "data, if they still exist");
		put_rescue(command, d, true);
		buf_puts(command, " --output " RESCUED);
	}
	command = advice_step_add(
		d, "choose-cluster", "decide which cluster to keep, and stop "
		"etcd on the hosts of the others%s%s", hide != NULL ? hide : "",
		ahead ? "; to keep the rescued data, restore it on all members"
		      : "");
	if (diagnosis_is_live(d))
		advice_step_lifeboat(command, d, "member list");
}
