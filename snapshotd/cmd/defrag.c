/* defrag.c - `lifeboat defrag` for the local etcd, endpoints or --ssh. */

#include "backup/catalog/consistency.h"
#include "cluster/members/defrag.h"
#include "cluster/session/cluster_lock.h"
#include "cluster/unmanaged/unmanaged_daemon.h"
#include "db/distro/local_member.h"
#include "snapshotd/cmd/on_hosts.h"
#include "snapshotd/conf/discovery.h"
#include "snapshotd/repository/repository.h"
#include "util/cli/cli.h"
#include "util/files/file.h"

struct defrag_flags {
	struct settings settings;
	struct on_hosts hosts;
	char *disks;                    /* what the hosts print for --measure */
	bool dry_run, skip_snapshot, measure, json;
};

static const struct cli_opt opts[] = {
	{ .name = "dry-run", CLI_FIELD(defrag_flags, dry_run),
	  .help = "show what would be changed, without changing anything" },
	{ .name = "skip-snapshot", CLI_FIELD(defrag_flags, skip_snapshot),
	  .help = "do not take a snapshot first" },
	{ CLI_GROUP(on_hosts, defrag_flags, hosts) },
	{ .name = "measure", CLI_FIELD(defrag_flags, measure), .hidden = true,
	  .help = "only print etcd's cluster ID and this member's free space" },
	{ .name = "disks", CLI_FIELD(defrag_flags, disks), .hidden = true,
	  .help = "the output of --measure on the other hosts" },
	{ SETTINGS_OPTION(defrag_flags, config) },
	{ SETTINGS_OPTION(defrag_flags, dir) },
	{ SETTINGS_OPTION(defrag_flags, reserve_bytes) },
	{ SETTINGS_CONNECTION(defrag_flags) },
	{ CLI_JSON(defrag_flags) },
	{ .name = NULL },
};

/* A word of --measure, after the cluster ID: a member's ID and free bytes. */
#define DISK " %" PRIx64 "="

struct local_defrag {
	const struct defrag_flags *f;
	struct take_options take;
	struct reporter events;
	struct defrag defrag;
};

/* The full disk may be that of a member, and etcd can crash if a
 * defragmentation fills it. */
static void hint_alternatives(const struct defrag *d, struct err *e)
{
	bool is_unchecked = false;

	for (size_t i = 0; i < d->count; i++)
		is_unchecked |= d->members[i].space_unknown;
	if (is_unchecked && e->cause == ERR_CAUSE_FULL)
		(void)err_hint(e, "check that the disk of each member has the "
		               "space named above; then select a snapshot "
		               "directory on another disk with --dir");
	else
		(void)err_hint(e, "--dir selects another snapshot directory, "
		               "and --skip-snapshot continues without one");
}

static int save(void *arg, struct err *e)
{
	struct local_defrag *l = arg;
	const struct settings *s = &l->f->settings;
	AUTO(take_clear) struct take_result r = TAKE_RESULT_INIT;
	char text[BUF_MAX_LINE];

	if (repository_save(s, &l->take, &r, e) < 0) {
		if (e->kind != ERR_CORRUPT && e->kind != ERR_STOPPED)
			hint_alternatives(&l->defrag, e);
		return -1;
	}
	(void)snprintf(text, sizeof(text), "saved as %s/%s (%s)", s->dir,
	               r.file, verdict_word(r.manifest.verdict));
	reporter_change(&l->events, NULL, "snapshot", text);
	if (consistency_count(&r.manifest, MANIFEST_DIFFERENT) == 0)
		return 0;
	(void)err_set(e, ERR_CORRUPT, "members hold different data");
	return err_hint(e, "replace the diverged member first");
}

/* Look the member up in what the other hosts of --ssh have measured. */
static int find_disk(const char *disks, uint64_t member_id, uint64_t *out_bytes)
{
	char word[24];
	const int len = snprintf(word, sizeof(word), DISK, member_id);
	const char *at = disks != NULL ? strstr(disks, word) : NULL;

	if (at != NULL)
		*out_bytes = strtoull(at + len, NULL, 10);
	return at != NULL;
}

/* Only the disk of this host's own member can be measured, whether it was
 * discovered or named in the endpoints. */
static int free_space(void *arg, const struct defrag_member *m,
                      uint64_t *out_bytes, struct err *e)
{
	const struct local_defrag *l = arg;
	struct err ignored = ERR_INIT;  /* the caller warns */
	struct distro_etcd local;
	struct disk_space space;
	bool named;

	if (local_member_find(l->defrag.host_root,
	                      etcd_client_url(m->client, 0), &local, &named,
	                      &ignored) != 1 ||
	    !named || access(local.data_dir, F_OK) < 0)
		return find_disk(l->f->disks, m->is.member_id, out_bytes);
	if (disk_space_read(&l->take.space, local.data_dir, &space, e) < 0)
		return -1;
	*out_bytes = space.free_bytes;
	return 1;
}

static int print_disk(struct local_defrag *l, struct err *e)
{
	const struct defrag *d = &l->defrag;

	(void)printf("%016" PRIx64, d->members[0].is.cluster_id);
	for (const struct defrag_member *m = d->members;
	     m < d->members + d->count; m++) {
		uint64_t bytes = 0;
		const int known = free_space(l, m, &bytes, e);

		if (known < 0)
			return -1;
		if (known)
			(void)printf(DISK "%" PRIu64, m->is.member_id, bytes);
	}
	(void)printf(" ");
	return 0;
}

static int defrag_here(struct defrag_flags *f, struct err *e)
{
	static char nowhere[] = "";
	struct settings *s = &f->settings;
	struct local_defrag l = {
		.f = f, .events = { .json = f->json },
		.defrag = {
			.events = &l.events, .dry_run = f->dry_run,
			.snapshot = f->skip_snapshot ? NULL : save, .arg = &l,
			.free_space = free_space, .host_root = s->host_root,
		},
	};
	AUTO(file_wipe) struct buf password = BUF_INIT(BUF_MAX_LINE);
	char node[256];
	int rc;

	/* An unreachable destination must not delay the repair.  The daemon
	 * uploads the snapshot later. */
	s->to = nowhere;
	if (etcd_flags_password(&s->etcd, &password, e) < 0 ||
	    discovery_apply(s, e) < 0)
		return -1;
	s->quiet = f->hosts.is_host;
	discovery_report(s);
	settings_take(s, settings_node(s, node), password.data, &l.take);
	rc = defrag_discover(&l.defrag, &l.take.etcd, e);
	if (rc == 0)
		rc = f->measure ? print_disk(&l, e) : defrag_run(&l.defrag, e);
	if (rc == 0 && f->json)
		reporter_end(&l.events, f->dry_run ? "dry run" : NULL, "done");
	else if (rc == 0 && !f->measure)
		(void)printf("%s\n", l.defrag.summary);
	defrag_close(&l.defrag);
	return rc;
}

/* Append the output of --measure on each host to `disks`. */
static int measure_disks(struct on_hosts_run *r, struct buf *disks,
                         struct err *e)
{
	struct fleet *f = &r->session.fleet;

	strvec_add(&r->words, "--measure");
	for (size_t i = 0; i < f->count; i++) {
		const size_t own = disks->len;

		if (unmanaged_daemon_call(&f->hosts[i], &r->words, disks,
		                          e) < 0)
			return -1;
		buf_puts(disks, "");
		if (buf_check(disks, e) < 0)
			return -1;
		if (strncmp(disks->data, disks->data + own, 16) != 0)
			return err_set(e, ERR_REFUSED, "%s and %s belong to "
			               "different etcd clusters",
			               f->hosts[0].node->address,
			               f->hosts[i].node->address);
	}
	strvec_add(&r->words, "--measure=false");
	strvec_add(&r->words, "--disks=%s", disks->data);
	return 0;
}

/* Each host measures its disk, and then the first one works on the whole
 * cluster, so that one process decides which member may pause. */
static int defrag_on_hosts(const struct defrag_flags *f, struct err *e)
{
	AUTO(on_hosts_close) struct on_hosts_run r = ON_HOSTS_RUN_INIT;
	AUTO(buf_close) struct buf disks = BUF_INIT(BUF_MAX_TEXT);
	AUTO(buf_close) struct buf output = BUF_INIT(BUF_MAX_TEXT);
	struct fleet *fleet = &r.session.fleet;
	int rc;

	r.session.events.json = f->json;
	if (on_hosts_open(&r, f->settings.cli, &f->hosts, e) < 0)
		return -1;
	reporter_step(&r.session.events, "checking the hosts");
	if (fleet_failure(fleet, ~0U, e) < 0 ||
	    (!f->dry_run && cluster_lock_take(&r.session, e) < 0) ||
	    measure_disks(&r, &disks, e) < 0)
		return err_wrap(e, "etcd was not changed");
	if (f->json)
		strvec_add(&r.words, "--json");
	reporter_change(&r.session.events, fleet->hosts[0].node->address,
	                "defrag", "is running, and reports when it has ended");
	rc = unmanaged_daemon_call(&fleet->hosts[0], &r.words, &output, e);
	(void)printf("%s", output.len > 0 ? output.data : "");
	(void)fflush(stdout);
	return rc;
}

static int cmd_defrag(struct cli *cli, struct err *e)
{
	struct defrag_flags *f = cli->options;
	int rc, errors;

	if (!f->hosts.is_host || f->json || f->measure) {
		rc = f->hosts.ssh != NULL ? defrag_on_hosts(f, e)
		                          : defrag_here(f, e);
		return rc == 0 ? 0 : on_hosts_fail(&f->hosts, e);
	}
	errors = on_hosts_merge_output(e);
	if (errors < 0)
		return -1;
	return on_hosts_exit(errors, defrag_here(f, e), e);
}

const struct cli_cmd snapshotd_cmd_defrag = {
	.name = "defrag",
	.help = "free space in etcd's database",
	.example = "lifeboat defrag --dry-run\n"
	"lifeboat defrag --ssh cp1,cp2,cp3",
	.text = "The command takes a snapshot, compacts etcd's history, "
	"defragments one member at a time with the leader last, and disarms "
	"the NOSPACE alarm. A member blocks its clients while it is "
	"defragmented, so all members must be healthy before each one. "
	"--dry-run also shows what fills the database.\n\n"
	"The command works on the cluster.yml of --cluster or of the current "
	"directory. Without one, or with an option such as --endpoints, it "
	"finds etcd as 'lifeboat snapshot save' does. With --ssh, each host "
	"checks its disk space, and the first one does the work.",
	.opts = opts, .size = sizeof(struct defrag_flags),
	.file = &settings_file, .run = cmd_defrag,
};
