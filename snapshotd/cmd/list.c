/* list.c - `lifeboat snapshot list`: print snapshots as a table or as JSON. */
#include <err.h>

#include "backup/catalog/other_tools.h"
#include "backup/catalog/timeline_select.h"
#include "backup/changelog/recovery_points.h"
#include "backup/retention/prune_scope.h"
#include "cluster/backups/backup_flags.h"
#include "snapshotd/cmd/commands.h"
#include "snapshotd/conf/settings.h"
#include "snapshotd/repository/repository.h"
#include "snapshotd/repository/selection.h"
#include "util/base/colour.h"
#include "util/base/shown.h"
#include "util/base/str.h"
#include "util/cli/cli.h"
#include "util/formats/jsonout.h"

struct list_flags {
	struct settings settings;
	struct backup_flags backups;
	bool json;
};

static const struct cli_opt opts[] = {
	{ SETTINGS_OPTION(list_flags, config) },
	{ SETTINGS_OPTION(list_flags, dir) },
	{ SETTINGS_DESTINATION(list_flags) },
	{ CLI_GROUP(backup_flags, list_flags, backups) },
	{ CLI_WITHOUT(list_flags, backups.cluster) },
	{ SETTINGS_OPTION(list_flags, delete_named) },
	{ CLI_JSON(list_flags) },
	{ SETTINGS_QUIET(list_flags) },
	{ .name = NULL },
};

static const char *state_of(const struct catalog_entry *en)
{
	if (en->archived)
		return "archived";
	return catalog_has_verdict(en) ? verdict_word(en->verdict)
	       : catalog_word(en->kind);
}

static void print_parent_json(const struct timelines_one *one,
                              struct jsonout *o)
{
	static const char *const words[] = {
		[TIMELINES_GUESSED] = "guessed", [TIMELINES_PROVEN] = "proven",
		[TIMELINES_RECORDED] = "recorded",
	};
	char id[TIMELINE_TEXT];

	if (one == NULL || one->parent == NULL)
		return;
	jsonout_str(o, "parentTimeline", timeline_format(one->parent->id, id));
	jsonout_str(o, "parentEvidence", words[one->parent_evidence]);
	if (one->parent_evidence == TIMELINES_RECORDED)
		jsonout_u64(o, "forkRevision", one->fork.revision);
}

/* Each node numbers its timelines itself. "nodeTimeline" is that ID, as stored
 * in the file; "timeline" is the ID of the group that the files of all nodes
 * were merged into (timelines.h). */
static void print_timeline_json(const struct timelines_item *it,
                                struct jsonout *o)
{
	const struct timelines_one *one = it->timeline;
	char id[TIMELINE_TEXT];

	jsonout_str(o, "timeline",
	            one != NULL ? timeline_format(one->id, id) : NULL);
	jsonout_str(o, "timelineOrigin",
	            one != NULL ? timeline_origin_word(one->origin) : NULL);
	print_parent_json(one, o);
	jsonout_str(o, "nodeTimeline", timeline_is_set(it->id)
	            ? timeline_format(it->id, id) : NULL);
	jsonout_u64(o, "nodeTimelineDiffers", it->differs);
	jsonout_u64(o, "raftIndex", it->raft_index);
	jsonout_u64(o, "keys", it->keys);
}

static int print_json(const struct settings *s, const struct prune_scope *scope,
                      struct err *e)
{
	const struct catalog *list = scope->list;
	struct buf text = BUF_INIT((size_t)64 << 20);
	struct jsonout o = JSONOUT_INIT(&text, 1);
	char time[CLOCK_TEXT];

	jsonout_list(&o, NULL);
	for (size_t i = 0; i < list->count; i++) {
		const struct catalog_entry *en = &list->entries[i];
		const char *exempt = prune_scope_reason(scope, i,
		                                        s->delete_named);

		if (en->kind == CATALOG_HELPER)
			continue;
		clock_format_utc(en->taken * CLOCK_NS, time);
		jsonout_object(&o, NULL);
		jsonout_str(&o, "file", en->name);
		jsonout_str(&o, "kind", catalog_word(en->kind));
		jsonout_str(&o, "taken", time);
		jsonout_str(&o, "verdict", catalog_has_verdict(en)
		            ? verdict_word(en->verdict) : NULL);
		jsonout_bool(&o, "managed", en->ours);
		jsonout_bool(&o, "ours", en->ours);
		jsonout_u64(&o, "revision", en->revision);
		jsonout_i64(&o, "compactRevision", en->hash_compact_revision);
		jsonout_u64(&o, "hashKv", en->hash);
		jsonout_hex(&o, "clusterId", en->cluster_id);
		jsonout_bool(&o, "restoredSince", en->restored);
		print_timeline_json(&scope->timelines.items[i], &o);
		jsonout_str(&o, "node", en->node);
		catalog_node_print(&en->files, &o);
		jsonout_u64(&o, "bytes", en->size);
		jsonout_bool(&o, "early", en->early);
		jsonout_bool(&o, "extra", en->is_extra);
		jsonout_bool(&o, "quorum", en->quorum);
		jsonout_u64(&o, "differentMembers", en->different);
		jsonout_bool(&o, "archived", en->archived);
		jsonout_bool(&o, "pinned", en->pinned);
		jsonout_str(&o, "retentionExemption", exempt);
		jsonout_str(&o, "spared", prune_scope_spared(exempt));
		jsonout_str(&o, "note", en->note);
		jsonout_end(&o);
	}
	jsonout_end(&o);
	return cli_print(&text, e);
}

enum { COLUMNS = 80, SUFFIX = 8 };      /* ".tar.zst" */

struct table {
	int name, state, node;          /* widths; 0 omits the column */
	bool cut;                       /* omit the common suffix */
	size_t rows, usable;
	uint64_t bytes;
};

static const char *name_of(const struct catalog_entry *en, bool cut,
                           char out[ESCAPE_MAX])
{
	(void)escape_name(en->name, out);
	if (cut && str_has_suffix(en->name, ".tar.zst"))
		out[strlen(out) - SUFFIX] = '\0';
	return out;
}

static void measure(struct table *t, const struct catalog *list)
{
	char name[ESCAPE_MAX];

	*t = (struct table){ .name = 4, .state = 5, .cut = t->cut };
	for (size_t i = 0; i < list->count; i++) {
		const struct catalog_entry *en = &list->entries[i];
		int width = (int)escape_width(name_of(en, t->cut, name));
		int state = (int)strlen(state_of(en));
		int node = (int)strlen(catalog_node_label(&en->files, name));

		if (en->kind == CATALOG_HELPER)
			continue;
		t->name = width > t->name ? width : t->name;
		t->state = state > t->state ? state : t->state;
		t->node = node > t->node ? node : t->node;
		t->rows++;
		if (!catalog_is_snapshot(en))
			continue;
		t->usable++;
		t->bytes += en->size;
	}
}

static int taken_width(void)
{
	return (int)strlen(SHOWN_TIME(clock_wall_ns()));
}

static void print_row(const struct table *t, const struct catalog_entry *en,
                      const char *why)
{
	enum colour c = catalog_has_verdict(en) ? verdict_colour(en->verdict)
	                : COLOUR_NONE;
	char name[ESCAPE_MAX], text[ESCAPE_MAX];
	const char *note = en->note;

	(void)name_of(en, t->cut, name);
	if (!en->ours && catalog_has_verdict(en) && en->note[0] == '\0')
		note = catalog_word(en->kind);
	if (en->archived)
		note = "";
	(void)printf("%s%*s  %s%-*s%s  %*s  %9s", name,
	             t->name - (int)escape_width(name), "", colour_begin(c),
	             t->state, state_of(en), colour_end(c), taken_width(),
	             SHOWN_TIME(en->taken * CLOCK_NS), SHOWN_BYTES(en->size));
	if (t->node > 0)
		(void)printf("  %-*s", t->node, en->files.name[0] == '\0' ? "-"
		             : catalog_node_label(&en->files, text));
	if (en->files.missing[0] != '\0')
		(void)printf("  lacks %s", SHOWN_NAME(en->files.missing));
	(void)printf("%s%s%s%s%s\n", en->pinned ? "  pinned" : "",
	             why != NULL ? "  " : "", why != NULL ? why : "",
	             note[0] != '\0' ? "  " : "", escape_name(note, text));
}

/* Print "12 snapshots, 48 MiB; the newest verified one is 3h 2m old". */
static void print_summary(const struct table *t, const struct catalog *list)
{
	const struct catalog_entry *en =
	        catalog_newest(list, CATALOG_VERIFIED, NULL);
	struct err unknown = ERR_INIT;  /* each row has its reason */
	int64_t now = clock_wall_ns() / CLOCK_NS;

	(void)printf("%zu snapshot%s, %s; ", t->usable,
	             t->usable == 1 ? "" : "s", SHOWN_BYTES(t->bytes));
	if (catalog_check_latest(list, en, "", &unknown) < 0)
		(void)printf("the newest verified one is unknown, because some "
		             "are unreadable\n");
	else if (en == NULL)
		(void)printf("%snone is verified%s\n",
		             colour_begin(COLOUR_BAD), colour_end(COLOUR_BAD));
	else
		(void)printf("the newest verified one is %s old\n", SHOWN_SPAN(
		             now > en->taken ? (now - en->taken) * 1000 : 0));
}

static void print_window(const struct recovery_points *m,
                         const struct timelines_one *one)
{
	const struct changelog_index *l = &m->changes;
	struct recovery_points_spans spans = { .count = 0 };
	struct buf text = BUF_INIT(BUF_MAX_TEXT);
	char id[TIMELINE_TEXT];

	for (size_t i = 0; i < l->count; i++)
		if (recovery_points_timeline(m, &l->chains[i]) == one)
			recovery_points_add_chain(m, &l->chains[i], NULL,
			                          &spans);
	recovery_points_print(&spans, &text);
	if (text.len > 0 && m->timelines.count > 1)
		buf_printf(&text, " (timeline %s)",
		           timeline_format(one->id, id));
	if (text.len > 0)
		(void)printf("recovery window: %s\n", text.data);
	buf_close(&text);
}

static void print_warning(const struct err *e)
{
	(void)fflush(stdout);
	warnx("warning: %s", ERR_TEXT(e));
}

static void print_warnings(const struct recovery_points *m)
{
	const struct changelog_index *l = &m->changes;
	struct err e = ERR_INIT;

	if (changelog_index_check_skipped(l, &e) < 0)
		print_warning(&e);
	for (size_t i = 0; i < l->count; i++)
		if (changelog_index_check_end(l, &l->chains[i], &e) < 0)
			print_warning(&e);
	if (timeline_select_check_loss(&m->timelines, &e) < 0)
		print_warning(&e);
}

/* With several timelines, a heading precedes the snapshots of each. */
static void print_rows(const struct settings *s,
                       const struct prune_scope *scope,
                       const struct recovery_points *m, const struct table *t)
{
	const struct catalog *list = m->snapshots;
	const struct timelines *all = &m->timelines;
	size_t groups = all->count > 1 ? all->count : 0;
	char text[TIMELINE_SELECT_TEXT];

	for (size_t k = 0; k <= groups; k++) {
		const struct timelines_one *one = k < groups ? all->list[k]
		                                             : NULL;
		bool heading = groups > 0;

		if (one != NULL)
			(void)puts(timeline_select_describe(one, text));
		for (size_t i = 0; i < list->count; i++) {
			const struct catalog_entry *en = &list->entries[i];

			if (en->kind == CATALOG_HELPER ||
			    (groups > 0 && all->items[i].timeline != one))
				continue;
			if (heading && one == NULL)
				(void)printf("no timeline:\n");
			heading = false;
			print_row(t, en, prune_scope_reason(scope, i,
			                                    s->delete_named));
		}
	}
}

static void print_table(const struct settings *s,
                        const struct prune_scope *scope,
                        const struct recovery_points *m, bool has_others)
{
	const struct catalog *list = m->snapshots;
	struct table t = { .cut = false };

	measure(&t, list);
	if (t.rows == 0) {
		if (!has_others)
			(void)printf("no snapshots in '%s'\n",
			             repository_name(s));
		return;
	}
	t.cut = t.name + t.state + 16 + 9 + 3 * 2 > COLUMNS;
	measure(&t, list);
	(void)printf("%-*s  %-*s  %*s  %9s%s\n", t.name, "NAME", t.state,
	             "STATE", taken_width(), "TAKEN", "SIZE",
	             t.node > 0 ? "  NODE FILES" : "");
	print_rows(s, scope, m, &t);
	if (t.usable > 0 || !has_others)
		print_summary(&t, list);
}

static int print_report(const struct settings *s, struct backup_set *set,
                        const struct prune_scope *scope, bool is_legacy,
                        struct err *e)
{
	const struct backup_set_member *only = set->members;
	struct store *store = set->count == 1 && only->address == NULL
	                      ? only->store : NULL;
	struct other_tools others = { .snapshots = 0 };
	bool has_others;

	if (backup_set_index(set, NULL, e) < 0)
		return -1;
	if (!is_legacy &&
	    other_tools_count(&others, &set->snapshots, store, e) < 0)
		return -1;
	/* The table's own summary counts the recognised snapshots. */
	others.snapshots = 0;
	has_others = others.files + others.directories > 0;
	print_table(s, scope, &set->points, has_others);
	for (size_t i = 0; i < set->points.timelines.count; i++)
		print_window(&set->points, set->points.timelines.list[i]);
	if (has_others)
		other_tools_print(&others, stdout);
	print_warnings(&set->points);
	return 0;
}

/* For scripts: print each name once, as `verify` and `pin` accept it. */
static void print_names(const struct catalog *list)
{
	const struct catalog_entry *all = list->entries;

	for (size_t i = 0; i < list->count; i++) {
		bool is_new = catalog_is_snapshot(&all[i]);

		for (size_t k = i; is_new && k-- > 0;)
			is_new = !catalog_is_snapshot(&all[k]) ||
			         strcmp(all[k].name, all[i].name) != 0;
		if (is_new)
			(void)printf("%s\n", all[i].name);
	}
}

/* A profile adds its destination, which has copies of the hosts' snapshots.  A
 * copy is shown only if its verdict or its pin adds something. */
static void omit_copies(struct backup_set *set)
{
	const struct backup_set_member *last = &set->members[set->count - 1];
	struct catalog *c = &set->snapshots;

	for (size_t i = c->count; last->open_shared != NULL && i-- > 0;) {
		struct catalog_entry *en = &c->entries[i];
		bool is_copy = false;

		if (en->store != last->store)
			continue;
		for (size_t k = 0; k < c->count; k++)
			is_copy |= c->entries[k].store != en->store &&
			           (c->entries[k].pinned || !en->pinned) &&
			           c->entries[k].taken == en->taken &&
			           c->entries[k].verdict == en->verdict &&
			           strcmp(c->entries[k].name, en->name) == 0;
		if (is_copy)
			(void)memmove(en, en + 1,
			              (--c->count - i) * sizeof(*en));
	}
}

static int list(const struct settings *s, struct backup_set *set, bool json,
                bool is_legacy, struct err *e)
{
	AUTO(repository_close) struct repository repo = REPOSITORY_INIT;
	AUTO(prune_scope_clear) struct prune_scope scope = PRUNE_SCOPE_INIT;
	struct err ignored = ERR_INIT;
	int rc = backup_set_list(set, e);

	omit_copies(set);
	/* The snapshot directory affects only the notes on exemptions. */
	(void)!repository_read_local(&repo, s, &ignored);
	if (rc == 0)
		rc = prune_scope_find(&scope, &set->snapshots, repo.local, e);
	if (rc == 0 && json)
		rc = print_json(s, &scope, e);
	else if (rc == 0 && s->quiet)
		print_names(&set->snapshots);
	else if (rc == 0)
		rc = print_report(s, set, &scope, is_legacy, e);
	if (rc < 0 || set->unknown == 0)
		return rc;
	return err_set(e, ERR_REMOTE, "the list is incomplete: %zu of %zu "
	               "hosts could not be queried", set->unknown, set->count);
}

/* The argument is always a location, even if it is empty or missing. */
static void set_location(struct settings *s, char *where)
{
	struct stat st;

	if (str_has_suffix(where, ":")) {
		where[strlen(where) - 1] = '\0';
		s->dest = where;
	} else if (stat(where, &st) == 0 && S_ISDIR(st.st_mode)) {
		s->dir = where;
	} else {
		s->dest = where;
	}
}

static int run(const struct list_flags *f, char *where, bool is_legacy,
               struct err *e)
{
	AUTO(selection_close) struct selection sel = {};
	struct settings s = f->settings;

	if (where != NULL)
		set_location(&s, where);
	selection_init(&sel, &s, &f->backups);
	if (selection_find(&sel, NULL, e) < 0)
		return -1;
	return list(&sel.s, sel.ref.set, f->json, is_legacy, e);
}

int list_print(const struct settings *s, struct err *e)
{
	return run(&(struct list_flags){ .settings = *s }, NULL, false, e);
}

static int check_location(const struct cli *cli, struct err *e)
{
	const char *other = cli_first_typed(cli, "dir destination cluster ssh");

	if (cli->n_args == 0 || other == NULL)
		return 0;
	return err_set(e, ERR_USAGE, "'%.300s' cannot be combined with --%s",
	               cli->args[0], other);
}

static int cmd_list(struct cli *cli, struct err *e)
{
	return run(cli->options, cli->args[0], cli->program->is_legacy, e);
}

const struct cli_cmd snapshotd_cmd_list = {
	.name = "snapshot list", .alias = "snapshot ls",
	.args = "[DIR|DESTINATION]", .max_args = 1, .check = check_location,
	.reads_backups = true,
	.help = "list snapshots",
	.example = "lifeboat snapshot list\n"
	"lifeboat snapshot list s3://backups/prod",
	.text = "Only the metadata of each file is read, not its database. "
	"With --cluster, the list shows the snapshots on all etcd hosts and in "
	"the cluster's S3 bucket, and which of them have the same data.",
	.opts = opts, .size = sizeof(struct list_flags), .file = &settings_file,
	.run = cmd_list,
};
