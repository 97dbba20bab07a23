/* defrag.c - `lifeboat defrag` for the local etcd or the given endpoints. */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "backup/catalog/consistency.h"
#include "cluster/members/defrag.h"
#include "db/distro/local_member.h"
#include "snapshotd/conf/discovery.h"
#include "snapshotd/repository/repository.h"
#include "util/cli/cli.h"
#include "util/files/file.h"

struct defrag_flags {
	struct settings settings;
	bool dry_run, skip_snapshot, json;
};

static const struct cli_opt opts[] = {
	{ .name = "dry-run", CLI_FIELD(defrag_flags, dry_run),
	  .help = "show what would be changed, without changing anything" },
	{ .name = "skip-snapshot", CLI_FIELD(defrag_flags, skip_snapshot),
	  .help = "do not take a snapshot first" },
	{ SETTINGS_OPTION(defrag_flags, config) },
	{ SETTINGS_OPTION(defrag_flags, dir) },
	{ SETTINGS_OPTION(defrag_flags, reserve_bytes) },
	{ SETTINGS_CONNECTION(defrag_flags) },
	{ CLI_JSON(defrag_flags) },
	{ .name = NULL },
};

struct local_defrag {
	struct settings *s;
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
	AUTO(take_clear) struct take_result r = TAKE_RESULT_INIT;
	char text[BUF_MAX_LINE];

	if (repository_save(l->s, &l->take, &r, e) < 0) {
		if (e->kind != ERR_CORRUPT && e->kind != ERR_STOPPED)
			hint_alternatives(&l->defrag, e);
		return -1;
	}
	(void)snprintf(text, sizeof(text), "saved as %s/%s (%s)", l->s->dir,
	               r.file, verdict_word(r.manifest.verdict));
	reporter_change(&l->events, NULL, "snapshot", text);
	if (consistency_count(&r.manifest, MANIFEST_DIFFERENT) == 0)
		return 0;
	(void)err_set(e, ERR_CORRUPT, "members hold different data");
	return err_hint(e, "replace the diverged member first");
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

	if (local_member_find(l->s->host_root, etcd_client_url(m->client, 0),
	                      &local, &named, &ignored) != 1 ||
	    !named || access(local.data_dir, F_OK) < 0)
		return 0;
	if (disk_space_read(&l->take.space, local.data_dir, &space, e) < 0)
		return -1;
	*out_bytes = space.free_bytes;
	return 1;
}

static int run(struct local_defrag *l, const char *password, struct err *e)
{
	static char nowhere[] = "";
	struct settings *s = l->s;
	char node[256];

	/* An unreachable destination must not delay the repair.  The daemon
	 * uploads the snapshot later. */
	s->to = nowhere;
	if (discovery_apply(s, e) < 0)
		return -1;
	discovery_report(s);
	settings_take(s, settings_node(s, node), password, &l->take);
	if (defrag_discover(&l->defrag, &l->take.etcd, e) < 0)
		return -1;
	return defrag_run(&l->defrag, e);
}

static int cmd_defrag(struct cli *cli)
{
	struct defrag_flags *f = cli->options;
	struct settings *s = &f->settings;
	struct local_defrag l = {
		.s = s, .events = { .json = f->json },
		.defrag = {
			.events = &l.events, .dry_run = f->dry_run,
			.snapshot = f->skip_snapshot ? NULL : save, .arg = &l,
			.free_space = free_space, .host_root = s->host_root,
		},
	};
	struct buf password = BUF_INIT(BUF_MAX_LINE);
	struct err e = ERR_INIT;
	int rc = etcd_flags_password(&s->etcd, &password, &e);

	if (rc == 0)
		rc = run(&l, password.data, &e);
	if (rc == 0 && f->json)
		reporter_end(&l.events, f->dry_run ? "dry run" : NULL, "done");
	else if (rc == 0)
		(void)printf("%s\n", l.defrag.summary);
	defrag_close(&l.defrag);
	file_wipe(&password);
	return rc == 0 ? 0 : cli_fail(&e);
}

const struct cli_cmd snapshotd_cmd_defrag = {
	.name = "defrag",
	.help = "free space in etcd's database",
	.example = "lifeboat defrag --dry-run\n"
	"lifeboat defrag",
	.text = "The command takes a snapshot, compacts etcd's history, "
	"defragments one member at a time with the leader last, and disarms "
	"the NOSPACE alarm. A member blocks its clients while it is "
	"defragmented, so all members must be healthy before each one. "
	"--dry-run also shows what fills the database.\n\n"
	"The command works on the cluster.yml of --cluster or of the current "
	"directory. Without one, or with an option such as --endpoints, it "
	"finds etcd as 'lifeboat snapshot save' does.",
	.opts = opts, .size = sizeof(struct defrag_flags),
	.file = &settings_file, .run = cmd_defrag,
};
