/* save.c - `lifeboat snapshot save`: take one snapshot and copy it. */
#include <err.h>

#include "backup/archive/manifest_print.h"
#include "backup/catalog/consistency.h"
#include "cluster/backups/snapshots_report.h"
#include "cluster/unmanaged/unmanaged_daemon.h"
#include "db/etcd/etcd_cluster.h"
#include "snapshotd/cmd/commands.h"
#include "snapshotd/cmd/on_hosts.h"
#include "snapshotd/conf/destinations.h"
#include "snapshotd/conf/discovery.h"
#include "snapshotd/conf/settings.h"
#include "snapshotd/monitor/ping.h"
#include "snapshotd/repository/consistency_wait.h"
#include "snapshotd/repository/repository.h"
#include "snapshotd/repository/timeline_state.h"
#include "snapshotd/upload/timeline_recall.h"
#include "snapshotd/upload/upload.h"
#include "util/base/colour.h"
#include "util/base/priority.h"
#include "util/base/progress.h"
#include "util/base/shown.h"
#include "util/base/str.h"
#include "util/cli/cli.h"
#include "util/cli/cli_hint.h"
#include "util/files/file.h"
#include "util/process/child.h"

struct save_flags {
	struct settings settings;
	struct on_hosts hosts;
	char *name;
	int64_t wait_compare_ms;
	bool allow_lower_revision, new_cluster, accept_reset, without_leader;
	bool copy_only, json;
};

static const struct cli_opt opts[] = {
	{ .name = "name", CLI_FIELD(save_flags, name), .arg = "NAME",
	  .help = "name of the snapshot; by default it is built from the time, "
	  "node and revision" },
	{ .name = "to", CLI_LIST_FIELD(save_flags, settings.to),
	  .arg = "DEST,...",
	  .help = "copy the snapshot to these destinations instead of all "
	  "configured ones: names from snapshotd.yml, directories, "
	  "ssh://host/path or s3://bucket/prefix; '' copies it nowhere" },
	{ .name = "copy-only", CLI_FIELD(save_flags, copy_only),
	  .excludes = "json wait-compare accept-reset ssh",
	  .help = "take no snapshot, but copy the existing one with this name "
	  "to the destinations that lack it" },
	{ .name = "wait-compare", CLI_FIELD(save_flags, wait_compare_ms),
	  .alias = "wait-proof", .arg = "TIME", .max = INT64_C(86400) * 1000,
	  .help = "wait this long for etcd's next compactions if the members "
	  "cannot be compared without blocking clients" },
	{ .name = "allow-lower-revision",
	  CLI_FIELD(save_flags, allow_lower_revision),
	  .help = "accept a revision lower than that of the newest snapshot" },
	{ .name = "new-cluster", CLI_FIELD(save_flags, new_cluster),
	  .help = "accept a cluster ID that differs from that of the newest "
	  "snapshot" },
	{ .name = "accept-reset", CLI_FIELD(save_flags, accept_reset),
	  .help = "confirm that etcd was emptied on purpose; the health check "
	  "recovers, and 'latest' refers to the new data" },
	{ .name = "without-leader", CLI_FIELD(save_flags, without_leader),
	  .help = "accept a member that has no leader, to save its data after "
	  "quorum loss" },
	{ CLI_GROUP(on_hosts, save_flags, hosts) },
	{ SETTINGS_OPTION(save_flags, config) },
	{ SETTINGS_OPTION(save_flags, dir) },
	{ SETTINGS_CONNECTION(save_flags) },
	{ SETTINGS_SNAPSHOTS(save_flags) },
	{ SETTINGS_OPTION(save_flags, ping_url_file) },
	{ CLI_JSON(save_flags) },
	{ SETTINGS_QUIET(save_flags) },
	{ .name = NULL },
};

/* ---- copying to the destinations ---- */

struct copy_task {
	const struct settings *s;
	const struct take_result *taken;
	struct destination dest;
	struct child child;
};

static void copy_work(const void *task, void *result)
{
	const struct copy_task *t = task;

	upload_one(t->s, &t->dest, t->taken->file, result);
}

static void report_copy(const struct copy_task *t,
                        const struct upload_result *r)
{
	const bool is_older = r->twin_revision < t->taken->manifest.revision;
	const char *dest = destination_name(&t->dest);

	if (r->twin_node[0] != '\0' && (is_older || !t->s->quiet))
		warnx("%snot copied to '%s': it has node %s's snapshot of this "
		      "name, at %srevision %llu", is_older ? "warning: " : "",
		      SHOWN_NAME(dest), SHOWN_NAME(r->twin_node),
		      is_older ? "the earlier " : "",
		      (unsigned long long)r->twin_revision);
	else if (!t->s->quiet)
		warnx("copied to '%s'", SHOWN_NAME(dest));
}

static int finish_copy(struct copy_task *t, int rc, struct err *e)
{
	struct upload_result r = { .err = ERR_INIT };

	child_await(&t->child, &settings_stop);
	if (child_finish(&t->child, &r, sizeof(r), &r.err) == 0 && r.ok) {
		report_copy(t, &r);
		return rc;
	}
	if (rc == 0)
		*e = r.err;
	else
		(void)cli_fail(&r.err);
	return -1;
}

/* Copy the snapshot in parallel to the destinations in --to, or to all
 * configured ones, and report each result. Return the first error. */
static int copy_to_destinations(const struct settings *s,
                                const struct take_result *r, struct err *e)
{
	struct destination dests[DESTINATIONS_MAX];
	struct copy_task all[DESTINATIONS_MAX];
	size_t count = 0, started = 0;
	AUTO_FREE char *words = NULL;
	int rc = destinations_choose(s, dests, &count, &words, e);

	for (; rc == 0 && started < count; started++) {
		const struct child_work w = {
			.run = copy_work, .task = &all[started],
			.size = sizeof(struct upload_result),
		};

		all[started] = (struct copy_task){
			.s = s, .taken = r, .dest = dests[started],
		};
		rc = child_start(&all[started].child, &w, e);
		if (rc < 0)
			break;
	}
	for (size_t i = 0; i < started; i++)
		rc = finish_copy(&all[i], rc, e);
	return rc;
}

static void warn_about_copies(const struct settings *s)
{
	struct destination dests[DESTINATIONS_MAX];
	AUTO(strvec_clear) struct strvec all = STRVEC_INIT;
	struct err ignored = ERR_INIT;  /* validated earlier */
	AUTO_FREE char *words = NULL;
	size_t count;

	if (destinations_choose(s, dests, &count, &words, &ignored) == 0)
		destinations_warn(s, dests, count, &all);
	for (size_t i = 0; i < all.count; i++)
		warnx("warning: %s", SHOWN_NAME(all.list[i]));
}

/* Set the file name and the revision of a snapshot that can be copied. */
static int find_existing(const struct settings *s, const char *name,
                         struct take_result *r, struct err *e)
{
	AUTO(repository_close) struct repository repo = REPOSITORY_INIT;
	const struct catalog_entry *en;

	if (name == NULL || (s->to != NULL ? !s->to[0] : s->dests.count == 0))
		return err_set(e, ERR_USAGE, "--copy-only requires a snapshot "
		               "name and a destination");
	if (repository_open(&repo, s, e) < 0)
		return -1;
	en = catalog_find(&repo.list, name);
	if (en == NULL || !en->ours || en->verdict == VERDICT_DAMAGED)
		return err_set(e, ERR_MISSING, "'%s' has no intact snapshot "
		               "'%s'", s->dir, name);
	str_copy_upto(r->file, sizeof(r->file), en->name, strlen(en->name));
	r->manifest.revision = en->revision;
	return 0;
}

static int copy_existing(const struct save_flags *f, struct err *e)
{
	AUTO(take_clear) struct take_result r = TAKE_RESULT_INIT;

	if (find_existing(&f->settings, f->name, &r, e) < 0)
		return -1;
	warn_about_copies(&f->settings);
	return copy_to_destinations(&f->settings, &r, e);
}

static void hint_copy(const struct settings *s, const char *name, struct err *e)
{
	AUTO(take_clear) struct take_result r = TAKE_RESULT_INIT;
	AUTO(buf_close) struct buf options = BUF_INIT(BUF_MAX_LINE);
	struct err no_hint = ERR_INIT;

	if (cli_own_option(s->cli, "copy-only") == NULL ||
	    find_existing(s, name, &r, &no_hint) < 0)
		return;
	cli_hint_option(&options, "name", r.file);
	cli_hint_repeat(s->cli, 0, "config dir to node-files", &options);
	if (!options.failed)
		(void)err_hint(e, "to copy the existing snapshot, run "
		               "'lifeboat snapshot save --copy-only %s'",
		               options.data + 1);
}

/* ---- the snapshot ---- */

static void report_warnings(const struct manifest *m)
{
	for (size_t i = 0; i < m->warning_count; i++)
		warnx("warning: %s", m->warnings[i]);
	for (size_t i = 0; i < m->member_count; i++)
		if (m->members[i].result != MANIFEST_EQUAL &&
		    m->members[i].reason != NULL)
			warnx("warning: member %s %s: %s",
			      MEMBER_LABEL(m->members[i].name,
			                   m->members[i].id),
			      m->members[i].result == MANIFEST_DIFFERENT
			      ? "holds different data"
			      : "could not be compared",
			      m->members[i].reason);
}

static int report_json(const struct take_result *r, struct err *e)
{
	AUTO(buf_close) struct buf text = BUF_INIT(BUF_MAX_TEXT);

	if (manifest_print(&r->manifest, &text, e) < 0)
		return -1;
	(void)fwrite(text.data, 1, text.len, stdout);
	return 0;
}

static FILE *find_terminal(void)
{
	if (isatty(STDOUT_FILENO))
		return stdout;
	return isatty(STDERR_FILENO) ? stderr : NULL;
}

static void report(const struct settings *s, const struct take_result *r)
{
	const struct manifest *m = &r->manifest;
	enum colour c = verdict_colour(m->verdict);
	/* For file=$(lifeboat snapshot save), stdout gets only the path. The
	 * summary goes only to a terminal, so that jobs which treat any stderr
	 * output as an error stay quiet. */
	FILE *terminal = find_terminal();

	if (s->quiet)
		return;
	(void)printf("%s/%s\n", s->dir, r->file);
	(void)fflush(stdout);
	if (terminal != NULL)
		(void)fprintf(terminal, "%s%s%s: revision %llu, %llu keys, "
		              "hash %08x, %s from %s, %s\n", colour_begin(c),
		              verdict_word(m->verdict), colour_end(c),
		              (unsigned long long)m->revision,
		              (unsigned long long)m->live_keys,
		              m->status_hash, SHOWN_BYTES(r->file_bytes),
		              SHOWN_BYTES(m->image_size),
		              SHOWN_SPAN((int64_t)m->duration_ms));
}

/* A job that gets a new directory on every run would never complete a deferred
 * comparison, so its copies would be neither verified nor pruned. */
static bool is_stateless_job(const struct save_flags *f)
{
	const struct settings *s = &f->settings;
	struct err ignored = ERR_INIT;  /* the snapshot reports it */
	struct timeline_state state;

	return (s->to != NULL ? s->to[0] != '\0' : s->dests.count > 0) &&
	       f->wait_compare_ms == 0 && !repository_has_daemon(s->dir) &&
	       timeline_state_read(s->dir, &state, &ignored) == 0 &&
	       !timeline_is_set(state.id);
}

static int save(struct save_flags *f, struct take_result *r, struct err *e)
{
	AUTO(file_wipe) struct buf password = BUF_INIT(BUF_MAX_LINE);
	struct settings *s = &f->settings;
	struct progress bar;
	struct take_options o;
	char node[256];
	int rc;

	if (etcd_flags_password(&s->etcd, &password, e) < 0 ||
	    discovery_apply(s, e) < 0)
		return -1;
	discovery_report(s);
	discovery_report_node_files(s);
	settings_take(s, settings_node(s, node), password.data, &o);
	o.name = f->name;
	o.full_compare |= is_stateless_job(f);
	o.without_leader = f->without_leader;
	o.accept_reset = f->accept_reset;
	o.allow_lower_revision = f->allow_lower_revision || f->accept_reset;
	o.new_cluster = f->new_cluster || f->accept_reset;
	if (f->accept_reset && access(s->dir, F_OK) == 0 &&
	    timeline_recall_run(s, o.node, e) < 0)
		return -1;
	progress_start(&bar, 2, "save", 0, false);
	o.progress = progress_report;
	o.arg = &bar;
	rc = repository_save(s, &o, r, e);
	progress_end(&bar);
	if (rc < 0 && e->kind == ERR_REMOTE && s->discovery.pending)
		(void)err_hint(e, "no etcd configuration was found on this "
		               "host; give --endpoints");
	return rc;
}

/* Wait for a deferred consistency check, if requested. The snapshot is kept in
 * any case. With --json this runs first, so that the output has the final
 * verdict. */
static int wait_for_check(const struct save_flags *f, struct take_result *r,
                          bool *differs, struct err *e)
{
	const struct settings *s = &f->settings;
	enum verdict first = r->manifest.verdict;
	struct consistency_wait_result check;

	if (!r->pending)
		return 0;
	if (f->wait_compare_ms == 0) {
		if (!s->quiet)
			warnx("the consistency check is deferred until etcd's "
			      "next compactions; the daemon or 'lifeboat "
			      "snapshot compare' completes it");
		return 0;
	}
	consistency_wait_pending(s, r->file, f->wait_compare_ms,
	                         f->json ? NULL : compare_print, &check);
	if (!check.ok)
		return err_copy(e, &check.err);
	if (check.diverged > 0)
		r->manifest.verdict = VERDICT_DIVERGED;
	else if (check.verified > 0)
		r->manifest.verdict = VERDICT_VERIFIED;
	*differs |= check.different > 0;
	/* If the verdict has changed, update it in the destinations too. */
	return f->json || r->manifest.verdict == first ? 0
	       : copy_to_destinations(s, r, e);
}

static int fail_diverged(enum verdict verdict, struct err *e)
{
	if (verdict == VERDICT_DIVERGED)
		return err_set(e, ERR_CORRUPT, "members hold different data; "
		               "the snapshot is kept and marked diverged");
	(void)err_set(e, ERR_CORRUPT, "members hold different data; the "
	              "snapshot is usable, because a quorum confirms it");
	return err_hint(e, "replace the diverged member with 'lifeboat member "
	                "replace NAME'");
}

/* Report the outcome to the dead man's switch service. A failure to send is
 * only a warning, because that service alerts when a ping is missing. */
static void send_ping(const struct settings *s, const struct err *failure)
{
	struct err e = ERR_INIT;

	if (!ping_is_enabled(s) || settings_stop != 0 ||
	    ping_after_save(s, failure, &e) == 0)
		return;
	if (e.kind != ERR_BUSY)
		warnx("warning: the ping was not delivered: %s", ERR_TEXT(&e));
	else if (!s->quiet)
		warnx("no ping was sent, because the daemon sends them");
}

/* ---- --ssh ---- */

struct remote_save {
	const struct strvec *words;
	struct buf *output;             /* by host number */
};

static int save_on_host(struct fleet_host *h, void *arg, struct err *e)
{
	const struct remote_save *s = arg;

	return unmanaged_daemon_call(h, s->words, &s->output[h->number], e);
}

static int save_on_hosts(const struct save_flags *f, struct err *e)
{
	AUTO(on_hosts_close) struct on_hosts_run run = ON_HOSTS_RUN_INIT;
	struct fleet *fleet = &run.session.fleet;
	AUTO(snapshots_report_close) struct snapshots_report result = {
		.fleet = fleet, .advisor = "doctor", .quiet = f->settings.quiet,
	};
	struct remote_save s = { .words = &run.words };

	if (on_hosts_open(&run, f->settings.cli, &f->hosts, e) < 0 ||
	    snapshots_report_open(&result, e) < 0)
		return -1;
	strvec_add(&run.words, "--json");
	strvec_add(&run.words, "--quiet");
	s.output = result.output;
	/* Copies with the same name must not be uploaded at the same time.  The
	 * result has the errors. */
	for (size_t i = 0; f->name != NULL && i < fleet->count; i++)
		(void)fleet_one(fleet, i, ~0U, save_on_host, &s);
	if (f->name == NULL)
		(void)fleet_each(fleet, ~0U, save_on_host, &s);
	return snapshots_report_print(&result, f->json, e);
}

/* ---- the command ---- */

static bool is_file_name(const char *text)
{
	static const char *const suffixes[] = {
		".db", ".snap", ".snapshot", ".bak", ".zip", ".tar", ".gz",
		".tgz", ".zst",
	};

	for (size_t i = 0; i < COUNT(suffixes); i++)
		if (str_has_suffix(text, suffixes[i]))
			return true;
	return strchr(text, '/') != NULL;
}

/* Explain how to get what 'etcdctl snapshot save FILE' does. */
static int refuse_file(const char *path, struct err *e)
{
	const char *slash = strrchr(path, '/');
	const char *name = slash != NULL ? slash + 1 : path;
	const char *dir = slash != NULL ? path : ".";
	int dir_len = slash != NULL && slash > path ? (int)(slash - path) : 1;
	int name_len = (int)strcspn(name, ".");

	(void)err_set(e, ERR_USAGE, "'snapshot save' takes a snapshot name, "
	              "not a file name");
	(void)err_hint(e, "'lifeboat snapshot save %.*s --dir %.*s' saves an "
	               "archive in that directory", name_len, name, dir_len,
	               dir);
	return err_hint(e, "'lifeboat snapshot extract' gets the plain etcd "
	                "database from an archive");
}

static int check_name(const struct cli *cli, struct err *e)
{
	const char *arg = cli->args[0], *name = cli_typed(cli, "name");

	if (arg != NULL && name != NULL)
		return err_set(e, ERR_USAGE, "give the name either as an "
		               "argument or with --name");
	if (arg != NULL && is_file_name(arg))
		return refuse_file(arg, e);
	if (arg != NULL)
		name = arg;
	if (name != NULL && backup_ref_name(name) == NULL)
		return err_set(e, ERR_USAGE, "the name '%s' is reserved for "
		               "the newest state; choose another name", name);
	return 0;
}

static int save_and_copy(struct save_flags *f, struct err *e)
{
	AUTO(take_clear) struct take_result r = TAKE_RESULT_INIT;
	const struct settings *s = &f->settings;
	bool differs;

	if (save(f, &r, e) < 0) {
		if (e->kind == ERR_REFUSED)
			hint_copy(s, f->name, e);
		return -1;
	}
	differs = consistency_count(&r.manifest, MANIFEST_DIFFERENT) > 0;
	report_warnings(&r.manifest);
	warn_about_copies(s);
	if (!f->json)
		report(s, &r);
	else if (wait_for_check(f, &r, &differs, e) < 0 ||
	         report_json(&r, e) < 0)
		return -1;
	if (copy_to_destinations(s, &r, e) < 0) {
		/* A name conflict would only happen again. */
		if (e->kind != ERR_REFUSED || e->cause != ERR_CAUSE_OTHER)
			hint_copy(s, r.file, e);
		return -1;
	}
	if (!f->json && wait_for_check(f, &r, &differs, e) < 0)
		return -1;
	return differs ? fail_diverged(r.manifest.verdict, e) : 0;
}

static int cmd_save(struct cli *cli, struct err *e)
{
	struct save_flags *f = cli->options;
	const struct settings *s = &f->settings;
	int rc;

	if (f->hosts.ssh != NULL)
		return save_on_hosts(f, e);
	if (s->low_priority)
		priority_lowest();
	if (s->quiet)
		progress_disable();
	if (f->copy_only)
		return copy_existing(f, e);
	rc = save_and_copy(f, e);
	send_ping(s, rc == 0 ? NULL : e);
	return rc == 0 ? 0 : on_hosts_fail(&f->hosts, e);
}

const struct cli_cmd snapshotd_cmd_save = {
	.name = "snapshot save", .args = "[NAME]", .max_args = 1,
	.operand = "name", .check = check_name,
	.help = "take a snapshot now",
	.example = "lifeboat snapshot save first\n"
	"lifeboat snapshot save --ssh cp1,cp2,cp3",
	.text = "The database is read from the most up-to-date healthy voting "
	"member, checked for corruption, compared with every voting member, "
	"and copied to the destinations. For a large database the comparison "
	"is deferred; see 'lifeboat snapshot compare'. A snapshot with a NAME "
	"is exempt from the retention rules. With --cluster or --ssh, a "
	"snapshot is taken on every etcd host.\n\n"
	"If a member has different data, the exit code is 3. The snapshot is "
	"kept, and is marked as diverged unless a quorum confirms it.",
	.opts = opts, .size = sizeof(struct save_flags), .file = &settings_file,
	.validate = check_save_settings, .run = cmd_save,
};
