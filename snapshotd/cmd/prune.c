/* prune.c - `lifeboat snapshot prune`: apply the retention policy once. */

#include "snapshotd/conf/destinations.h"
#include "snapshotd/repository/prune_plan.h"
#include "snapshotd/repository/repository.h"
#include "util/base/shown.h"
#include "util/cli/cli.h"
#include "util/formats/jsonout.h"

struct prune_flags {
	struct settings settings;
	bool dry_run, json;
};

static const struct cli_opt opts[] = {
	{ .name = "dry-run", CLI_FIELD(prune_flags, dry_run),
	  .help = "show what would be deleted and why, without deleting "
	  "anything" },
	{ SETTINGS_OPTION(prune_flags, config) },
	{ SETTINGS_OPTION(prune_flags, dir) },
	{ SETTINGS_DESTINATION(prune_flags) },
	{ SETTINGS_OPTION(prune_flags, format) },
	{ SETTINGS_OPTION(prune_flags, keep) },
	{ SETTINGS_OPTION(prune_flags, delete_named) },
	{ CLI_JSON(prune_flags) },
	{ .name = NULL },
};

static void print_table(const struct prune_plan *plan, bool dry_run)
{
	char name[ESCAPE_MAX];
	int width = 4;

	for (size_t i = 0; i < plan->count; i++) {
		int n = (int)escape_width(SHOWN_NAME(plan->entries[i].name));

		width = n > width ? n : width;
	}
	for (size_t i = 0; i < plan->count; i++) {
		(void)escape_name(plan->entries[i].name, name);
		(void)printf("%-6s  %s%*s  %s\n",
		             plan->entries[i].keep ? "keep" : "remove", name,
		             width - (int)escape_width(name), "",
		             plan->entries[i].reason);
	}
	(void)printf("%s %zu of %zu (%s)\n", dry_run ? "would remove"
	             : "removed", plan->sum.deleted, plan->count,
	             SHOWN_BYTES(plan->sum.deleted_bytes));
}

static int print_json(const struct prune_plan *plan, struct err *e)
{
	struct buf text = BUF_INIT((size_t)64 << 20);
	struct jsonout o = JSONOUT_INIT(&text, 1);

	jsonout_list(&o, NULL);
	for (size_t i = 0; i < plan->count; i++) {
		jsonout_object(&o, NULL);
		jsonout_str(&o, "file", plan->entries[i].name);
		jsonout_bool(&o, "keep", plan->entries[i].keep);
		jsonout_str(&o, "reason", plan->entries[i].reason);
		jsonout_u64(&o, "bytes", plan->entries[i].size);
		jsonout_end(&o);
	}
	jsonout_end(&o);
	return cli_print(&text, e);
}

static int make_plan(const struct prune_flags *f, struct repository *repo,
                     struct prune_plan *out, struct err *e)
{
	const struct settings *s = &f->settings;
	struct prune_plan_input in = {
		.settings = s, .rules = &s->keep, .list = &repo->list,
		/* The operator may need the space during an outage. */
		.trusts_clock = s->dest == NULL,
	};
	struct destination p;

	if (s->dest == NULL)
		return prune_plan_make(out, &in, e);
	if (destinations_find(s, s->dest, &p, e) < 0)
		return -1;
	if (p.append_only && !f->dry_run)
		return err_set(e, ERR_REFUSED, "cannot prune destination '%s': "
		               "it is append_only", destination_name(&p));
	if (repository_read_local(repo, s, e) < 0)
		return -1;
	in.rules = destinations_keep(s, &p);
	in.local = repo->local;
	if (prune_plan_make(out, &in, e) < 0)
		return -1;
	if (out->scope.cluster_id != 0 || repo->list.count == 0)
		return 0;
	(void)err_set(e, ERR_REFUSED, "'%s' has snapshots of several clusters "
	              "or restores, and '%s' has none that identifies yours",
	              destination_name(&p), s->dir);
	return err_hint(e, "run this command on an etcd host of the cluster");
}

/* The rules of the snapshot directory must not replace a destination's. */
static int check_directory(const struct settings *s, struct err *e)
{
	const struct destination *p = destinations_of_dir(s, s->dir);

	if (p == NULL || (!p->append_only && !retention_has_rules(&p->keep)))
		return 0;
	(void)err_set(e, ERR_REFUSED, "cannot prune '%s' as a snapshot "
	              "directory: destination '%s' %s", s->dir,
	              destination_name(p), p->append_only ? "is append_only"
	              : "has its own retention rules");
	return p->append_only ? -1
	       : err_hint(e, "select it with --destination instead of --dir");
}

/* An unreadable snapshot is kept, although it may have expired.  That is no
 * failure if it is meant to stay unreadable, as in an archive storage class. */
static int check_complete(const struct catalog *list, struct err *e)
{
	for (size_t i = 0; i < list->count; i++) {
		const struct catalog_entry *en = &list->entries[i];

		if (!catalog_is_unknown(en) || en->cause == ERR_CAUSE_OTHER)
			continue;
		(void)err_set(e, ERR_SYS, "pruning is incomplete: '%s' could "
		              "not be read: %s", en->name, en->note);
		return err_hint(e, "resolve the error, and repeat the command");
	}
	return 0;
}

static int cmd_prune(struct cli *cli, struct err *e)
{
	const struct prune_flags *f = cli->options;
	const struct settings *s = &f->settings;
	AUTO(repository_close) struct repository repo = REPOSITORY_INIT;
	AUTO(prune_plan_clear) struct prune_plan plan = PRUNE_PLAN_INIT;
	uint64_t removed = 0;

	if (s->dest == NULL && check_directory(s, e) < 0)
		return -1;
	if (!f->dry_run && s->dest == NULL &&
	    repository_lock(&repo.lock, s->dir, REPOSITORY_PRUNE, e) < 0)
		return -1;
	if (repository_open(&repo, s, e) < 0 ||
	    make_plan(f, &repo, &plan, e) < 0)
		return -1;
	if (!f->dry_run && prune_plan_apply(&plan, repo.store, &removed, e) < 0)
		return -1;
	if (!f->json)
		print_table(&plan, f->dry_run);
	else if (print_json(&plan, e) < 0)
		return -1;
	return check_complete(&repo.list, e);
}

const struct cli_cmd snapshotd_cmd_prune = {
	.name = "snapshot prune",
	.help = "delete snapshots according to the retention rules",
	.example = "lifeboat snapshot prune --dry-run --keep 10 --keep-daily 7",
	.text = "The output shows why each file is kept or deleted. Named "
	"snapshots and snapshots of other clusters are kept. A destination can "
	"have its own rules in snapshotd.yml.",
	.opts = opts, .size = sizeof(struct prune_flags),
	.file = &settings_file, .run = cmd_prune,
};
