/* delete.c - `lifeboat snapshot delete`: delete snapshots or a timeline. */
#include <err.h>

#include "backup/archive/name.h"
#include "backup/catalog/timeline_select.h"
#include "backup/changelog/recovery_points.h"
#include "backup/retention/prune_scope.h"
#include "snapshotd/conf/destinations.h"
#include "snapshotd/repository/repository.h"
#include "snapshotd/repository/selection.h"
#include "util/base/shown.h"
#include "util/cli/cli.h"
#include "util/formats/jsonout.h"

struct delete_flags {
	struct settings settings;
	char *timeline;
	bool dry_run, json;
};

static const struct cli_opt opts[] = {
	{ .name = "dry-run", CLI_FIELD(delete_flags, dry_run),
	  .help = "show what would be deleted and why, without deleting "
	  "anything" },
	{ .name = "timeline", CLI_FIELD(delete_flags, timeline), .arg = "ID",
	  .help = "delete all snapshots and change logs of this stray "
	  "timeline" },
	{ SETTINGS_OPTION(delete_flags, config) },
	{ SETTINGS_OPTION(delete_flags, dir) },
	{ SETTINGS_DESTINATION(delete_flags) },
	{ CLI_JSON(delete_flags) },
	{ .name = NULL },
};

struct deletion {
	const struct delete_flags *f;
	struct selection sel;
	const struct settings *s;
	const char *where;
	struct repository repo;
	struct prune_scope scope;
	bool *chosen;                   /* for each entry of `repo` */
	struct strvec files;            /* in the order of their deletion */
	struct recovery_points_spans lost;
};

static int check_destination(const struct settings *s, struct err *e)
{
	struct destination p;

	if (destinations_find(s, s->dest, &p, e) < 0)
		return -1;
	if (p.append_only)
		return err_set(e, ERR_REFUSED, "cannot delete from destination "
		               "'%s': it is append_only", destination_name(&p));
	return 0;
}

/* Without its suffix, a name may fit both an archive and a zip. */
static int check_unique(const struct catalog *list, const char *name,
                        const struct catalog_entry *en, struct err *e)
{
	const size_t len = strlen(name);

	for (size_t i = 0; en->name[len] != '\0' && i < list->count; i++) {
		const char *other = list->entries[i].name;

		if (other != en->name && name_stem(other) == len &&
		    strncmp(other, name, len) == 0)
			return err_set(e, ERR_USAGE, "'%s' matches both '%s' "
			               "and '%s'; give the name with its "
			               "suffix", name, other, en->name);
	}
	return 0;
}

/* As in retention, the pin of a local snapshot also protects its copies. */
static int check_pin(const struct deletion *d, const struct catalog_entry *en,
                     struct err *e)
{
	const struct catalog_entry *own = catalog_find(&d->repo.originals,
	                                               en->name);
	const bool locally = own != NULL && own->pinned;

	if (!en->pinned && !locally)
		return 0;
	(void)err_set(e, ERR_REFUSED, "cannot delete '%s': it is pinned in "
	              "'%s'", en->name, locally ? d->s->dir : d->where);
	return err_hint(e, "run 'lifeboat snapshot unpin' first");
}

static int choose_entry(struct deletion *d, const struct catalog_entry *en,
                        struct err *e)
{
	/* Only the name can show that an archived file is Lifeboat's. */
	const bool is_archived = en->archived && strstr(en->name, ".tar.zst");

	if (en->kind == CATALOG_UNREADABLE && !is_archived)
		return err_set(e, ERR_SYS, "cannot read '%s': %s", en->name,
		               en->note);
	if (!en->ours && !is_archived &&
	    !(en->kind == CATALOG_UNSIGNED && strstr(en->name, ".tar.zst"))) {
		(void)err_set(e, ERR_REFUSED, "cannot delete '%s': it is not "
		              "recognised as a Lifeboat snapshot", en->name);
		return err_hint(e, "if you do not need the file, remove it "
		                "yourself");
	}
	if (check_pin(d, en, e) < 0)
		return -1;
	d->chosen[en - d->repo.list.entries] = true;
	return 0;
}

/* "latest" and a prefix may select another file by the time the command is
 * repeated without --dry-run, so only a whole name is accepted. */
static int choose(struct deletion *d, const char *arg, struct err *e)
{
	const struct backup_set *set = d->sel.ref.set;
	const struct catalog_entry *en;
	const char *name;

	if (selection_find_snapshot(&d->sel, arg, e) < 0)
		return -1;
	if (d->sel.ref.set != set)
		return err_set(e, ERR_USAGE, "the snapshots are in different "
		               "locations; run the command once for each "
		               "location");
	name = d->sel.ref.name;
	en = name != NULL ? catalog_find(&d->repo.list, name) : NULL;
	if (en == NULL) {
		if (catalog_choose(&d->repo.list, name, d->where, &en, e) < 0)
			return -1;
		return err_set(e, ERR_USAGE, "give the whole name of a "
		               "snapshot to delete, such as '%s'", en->name);
	}
	if (check_unique(&d->repo.list, name, en, e) < 0)
		return -1;
	return choose_entry(d, en, e);
}

/* On a workstation, no local snapshot selects one of several cluster IDs. The
 * timelines before a restore or a rebuild are still known to have ended. */
static bool is_current(const struct prune_scope *s, size_t i)
{
	const struct timelines_one *one = s->timelines.items[i].timeline;

	if (s->cluster_id == 0 && one != NULL)
		return !one->is_replaced;
	return prune_scope_exemption(s, i) == NULL;
}

/* Are all verified snapshots chosen, or all those of this timeline? */
static bool takes_last(const struct deletion *d, bool own_only)
{
	const struct catalog_entry *en = NULL;
	bool any = false;

	while ((en = catalog_newest(&d->repo.list, CATALOG_CONFIRMED,
	                            en)) != NULL) {
		const size_t i = (size_t)(en - d->repo.list.entries);

		if (own_only && !is_current(&d->scope, i))
			continue;
		if (!d->chosen[i])
			return false;
		any = true;
	}
	return any;
}

/* Snapshots of other clusters do not count as remaining backups. */
static int check_remaining(const struct deletion *d, struct err *e)
{
	if ((d->f->timeline != NULL || !takes_last(d, true)) &&
	    !takes_last(d, false))
		return 0;
	(void)err_set(e, ERR_REFUSED, "no verified snapshot would remain in "
	              "'%s' for this cluster", d->where);
	return err_hint(e, "run 'lifeboat snapshot save' first");
}

/* Add the parts of `one` that `kept` does not cover. */
static void add_uncovered(struct recovery_points_span one,
                          const struct recovery_points_spans *kept,
                          struct recovery_points_spans *out)
{
	for (size_t i = 0; i < kept->count; i++) {
		const struct recovery_points_span *k = &kept->list[i];

		if (k->until_ms < one.from_ms || k->from_ms > one.until_ms)
			continue;
		if (k->from_ms > one.from_ms)
			recovery_points_add(out, (struct recovery_points_span){
				one.from_ms, k->from_ms });
		if (k->until_ms >= one.until_ms)
			return;
		one.from_ms = k->until_ms;
	}
	recovery_points_add(out, one);
}

/* Find the periods, on any timeline, that `m` can no longer recover without the
 * snapshots in `removed`, which has a flag for each entry of m->snapshots. */
static void find_lost(const struct recovery_points *m, const bool *removed,
                      struct recovery_points_spans *out)
{
	const struct changelog_index *l = &m->changes;

	for (size_t i = 0; i < l->count; i++) {
		struct recovery_points_spans had = { .count = 0 }, kept = had;

		recovery_points_add_chain(m, &l->chains[i], NULL, &had);
		/* Another node's change log may cover the same period. */
		for (size_t k = 0; had.count > 0 && k < l->count; k++)
			if (recovery_points_timeline(m, &l->chains[k]) ==
			    recovery_points_timeline(m, &l->chains[i]))
				recovery_points_add_chain(m, &l->chains[k],
				                          removed, &kept);
		if (had.count > 0)
			add_uncovered(had.list[0], &kept, out);
	}
}

/* The change logs go first, because only the snapshots show a later run that
 * the timeline is a copy.  An unreadable file could show that it is not. */
static int choose_timeline(struct deletion *d, const struct recovery_points *m,
                           struct err *e)
{
	const struct timelines_one *one = NULL;

	if (m->changes.unreadable.kind != ERR_NONE)
		return err_copy(e, &m->changes.unreadable);
	if (timeline_select_stray(&m->timelines, d->f->timeline, &one, e) < 0)
		return -1;
	for (size_t i = 0; i < d->repo.list.count; i++) {
		const struct catalog_entry *en = &d->repo.list.entries[i];

		if ((m->timelines.items[i].timeline == one ||
		     en->kind == CATALOG_UNREADABLE) &&
		    choose_entry(d, en, e) < 0)
			return -1;
	}
	for (size_t i = 0; i < m->changes.n_files; i++)
		if (m->changes.files[i].timeline == one)
			strvec_add(&d->files, "%s", m->changes.files[i].name);
	return 0;
}

static int plan(struct deletion *d, int argc, char **argv, struct err *e)
{
	AUTO(recovery_points_clear) struct recovery_points m =
		RECOVERY_POINTS_INIT;

	if (repository_open(&d->repo, d->s, e) < 0 ||
	    repository_read_local(&d->repo, d->s, e) < 0 ||
	    prune_scope_find(&d->scope, &d->repo.list, d->repo.local, e) < 0)
		return -1;
	d->chosen = calloc(d->repo.list.count + 1, sizeof(*d->chosen));
	if (d->chosen == NULL)
		return err_nomem(e);
	for (int i = 0; d->f->timeline == NULL && i < argc; i++)
		if (choose(d, argv[i], e) < 0)
			return -1;
	if (recovery_points_read(&m, d->repo.store, &d->repo.list, e) < 0 ||
	    (d->f->timeline != NULL && choose_timeline(d, &m, e) < 0) ||
	    check_remaining(d, e) < 0)
		return -1;
	find_lost(&m, d->chosen, &d->lost);
	for (size_t i = 0; i < d->repo.list.count; i++)
		if (d->chosen[i])
			strvec_add(&d->files, "%s",
			           d->repo.list.entries[i].name);
	return strvec_check(&d->files, e);
}

static void format_text(const struct deletion *d, struct buf *out)
{
	for (size_t i = 0; i < d->files.count; i++)
		buf_printf(out, "%s %s\n",
		           d->f->dry_run ? "would delete" : "deleted",
		           SHOWN_NAME(d->files.list[i]));
	if (d->f->timeline != NULL) {
		buf_puts(out, "the other timelines do not change\n");
		return;
	}
	if (d->lost.count == 0) {
		buf_puts(out, "the recovery windows do not change\n");
		return;
	}
	buf_printf(out, "recovery window %s: ",
	           d->f->dry_run ? "that would be lost" : "lost");
	recovery_points_print(&d->lost, out);
}

static void format_json(const struct deletion *d, struct buf *out)
{
	struct jsonout o = JSONOUT_INIT(out, 1);

	jsonout_object(&o, NULL);
	jsonout_bool(&o, "deleted", !d->f->dry_run);
	jsonout_strings(&o, "files", &d->files);
	recovery_points_print_json(&d->lost, "lostWindows", &o);
	jsonout_end(&o);
}

static int run(struct deletion *d, int argc, char **argv, struct err *e)
{
	struct buf text = BUF_INIT(BUF_MAX_RPC);

	if (plan(d, argc, argv, e) < 0)
		return -1;
	/* The operator named these files, and plan() has checked the rest. */
	for (size_t i = 0; !d->f->dry_run && i < d->files.count; i++)
		if (store_remove(d->repo.store, d->files.list[i], e) < 0)
			return err_wrap(e, "deleted %zu files, but not '%s'", i,
			                d->files.list[i]);
	if (d->f->json)
		format_json(d, &text);
	else
		format_text(d, &text);
	return cli_print(&text, e);
}

static int find_store(struct deletion *d, const struct cli *cli, struct err *e)
{
	const char *first = cli->n_args > 0 ? cli->args[0] : NULL;

	d->sel.accepts_location = d->f->timeline != NULL;
	if (d->f->timeline == NULL && first == NULL)
		return err_set(e, ERR_USAGE, "'snapshot delete' needs "
		               "SNAPSHOT... or --timeline ID");
	if (selection_find_snapshot(&d->sel, first, e) < 0)
		return -1;
	if (d->f->timeline != NULL && first != NULL &&
	    (cli->n_args > 1 || !d->sel.ref.is_location))
		return err_set(e, ERR_USAGE, "--timeline takes one directory "
		               "or destination, and no snapshot names");
	return 0;
}

static int cmd_delete(struct cli *cli, struct err *e)
{
	struct deletion d = {
		.f = cli->options, .s = &d.sel.s, .repo = REPOSITORY_INIT,
		.scope = PRUNE_SCOPE_INIT,
	};
	const struct settings *s = d.s;
	int rc;

	selection_init(&d.sel, &d.f->settings, NULL);
	rc = find_store(&d, cli, e);
	d.where = repository_name(s);
	if (rc == 0 && s->dest != NULL)
		rc = check_destination(s, e);
	else if (rc == 0 && !d.f->dry_run)
		rc = repository_lock(&d.repo.lock, s->dir, REPOSITORY_PRUNE, e);
	if (rc == 0)
		rc = run(&d, cli->n_args, cli->args, e);
	free(d.chosen);
	strvec_clear(&d.files);
	prune_scope_clear(&d.scope);
	repository_close(&d.repo);
	selection_close(&d.sel);
	return rc;
}

const struct cli_cmd snapshotd_cmd_delete = {
	.name = "snapshot delete", .args = "[SNAPSHOT...]", .max_args = -1,
	.help = "delete snapshots by name, or a stray timeline",
	.example = "lifeboat snapshot delete before-upgrade --dry-run\n"
	"lifeboat snapshot delete s3://backups/prod --timeline 1-6bdcae9e",
	.text = "Give whole names; 'latest' and prefixes are refused. The "
	"output shows which recovery window is lost. Nothing is deleted if one "
	"of the snapshots is pinned or was not written by Lifeboat, or if no "
	"verified snapshot would remain. Copies in other locations are "
	"kept.\n\n"
	"A stray timeline comes from a restored copy that wrote to the backups "
	"of its running original. --timeline deletes it once the original's "
	"backups have continued for five minutes after its end, and refuses "
	"any other timeline.",
	.opts = opts, .size = sizeof(struct delete_flags),
	.file = &settings_file, .run = cmd_delete,
};
