/* undelete.c - `undelete`: recreate deleted objects, or print them. */

#include "backup/datadir/database_open.h"
#include "backup/query/selector_filter.h"
#include "db/objects/label_selector.h"
#include "restore/apply/apply.h"
#include "restore/cmd/data_dir_report.h"
#include "restore/cmd/rescue_summary.h"
#include "restore/conf/query_flags.h"
#include "restore/conf/undo_flags.h"
#include "restore/deletions/accident_report.h"
#include "restore/deletions/deleted_state.h"
#include "restore/deletions/dependents.h"
#include "restore/keys/keys.h"
#include "restore/objects/deleted_objects.h"
#include "restore/objects/object_export.h"
#include "restore/objects/query_args.h"
#include "restore/objects/query_each.h"
#include "restore/recreate/namespace_copy.h"
#include "restore/recreate/recreate.h"
#include "restore/recreate/undelete_hints.h"

struct undelete_flags {
	struct query_flags query;
	struct undo_flags undo;
	char *for_version;
	bool all_kinds;
};

static const struct cli_opt opts[] = {
	{ .name = "apply", CLI_FIELD(undelete_flags, undo.apply),
	  .help = "create the objects that are missing from the live cluster "
	  "instead of printing a manifest; shows the plan and asks for "
	  "confirmation" },
	{ .name = "list", CLI_FIELD(undelete_flags, undo.list),
	  .excludes = "apply at revision timeline from-revision to-revision "
	  "selector salvage dry-run exclude",
	  .help = "show the recent accidents, each with its ID, time, cause "
	  "and number of missing objects" },
	{ .name = "accident", CLI_FIELD(undelete_flags, undo.accident),
	  .arg = "ID", .excludes = "list at revision timeline from-revision",
	  .help = "undo this accident from --list; separate several IDs with "
	  "commas" },
	{ .name = "since", CLI_FIELD(undelete_flags, undo.since), .arg = "TIME",
	  .excludes = "at revision timeline from-revision",
	  .help = "consider only the accidents from this time on, such as "
	  "14:30 or 2h; the default is the last 7 days of the backups" },
	{ .name = "from-revision",
	  CLI_FIELD(undelete_flags, undo.from_revision), .arg = "N", .min = 1,
	  .max = INT64_MAX, .excludes = "at revision timeline",
	  .help = "undo the deletions from this revision on" },
	{ .name = "to-revision", CLI_FIELD(undelete_flags, undo.to_revision),
	  .arg = "N", .min = 1, .max = INT64_MAX,
	  .help = "with --from-revision, undo the deletions up to and "
	  "including this revision" },
	{ .name = "to-namespace", CLI_FIELD(undelete_flags, undo.to_namespace),
	  .arg = "NAME", .excludes = "list",
	  .help = "copy the objects of -n into this namespace, without the "
	  "original's volumes, addresses and cluster-wide bindings" },
	{ .name = "show-omitted", CLI_FIELD(undelete_flags, undo.show_omitted),
	  .help = "name each missing object that is not restored, and give the "
	  "reason" },
	{ .name = "salvage", CLI_FIELD(undelete_flags, undo.salvage),
	  .help = "read A, a damaged database or data directory, as 'lifeboat "
	  "rescue' does; if objects may be missing or outdated, the exit code "
	  "is 3 and --apply is refused" },
	{ .name = "all-kinds", CLI_FIELD(undelete_flags, all_kinds),
	  .help = "confirm that B is a complete kubectl listing of all kinds, "
	  "so that a kind it lacks has no objects" },
	{ QUERY_FLAGS_FOR_VERSION(undelete_flags) },
	{ CLI_GROUP(query_flags, undelete_flags, query) },
	{ CLI_WITHOUT(undelete_flags, query.show_secrets) },
	{ CLI_GROUP(undo_flags, undelete_flags, undo) },
	{ .name = NULL },
};

struct undelete {
	struct query_args q;
	const struct undelete_flags *f;
	const struct query_flags *s;
	bool searches;                  /* for the deletion */
	struct deleted_state state;     /* if no snapshot is given */
	struct deleted_objects m;
	struct object_export out;
	struct undelete_hints todo;
	struct recreate manifest;
	struct live_cluster cluster;    /* with --apply */
	bool uncertain;                 /* --salvage may have lost data */
	bool suggests_salvage;
};

/* ---- the summary ---- */

/* The namespace controller deletes the contents one kind after another. */
static void warn_half_deleted(const struct undelete *j,
                              const struct document *ns)
{
	const char *since = json_text(json_find(ns->json,
	                                        "metadata.deletionTimestamp"));
	const char *name = SHOWN_NAME(ns->names.name);

	if (since == NULL)
		return;
	(void)fprintf(stderr, "warning: namespace '%s' was already being "
	              "deleted at revision %" PRIu64 " (since %s); objects "
	              "deleted by then are not in the manifest\n", name,
	              j->m.d.view.revision, SHOWN_NAME(since));
	if (j->uncertain)
		return;                 /* salvaged data has no history */
	/* The namespace controller adds conditions with its first update.
	 * Without them, the last update began the deletion, so the revision
	 * before it is complete. */
	if (json_count(json_find(ns->json, "status.conditions")) == 0)
		(void)fprintf(stderr, "hint: retry with --revision %" PRId64
		              "\n", ns->at.mod_revision - 1);
	else
		(void)fprintf(stderr, "hint: use an earlier snapshot, or the "
		              "revision before the first 'is being deleted' in "
		              "'lifeboat log %s namespaces/%s'\n",
		              j->q.refs[0].text, name);
}

static void check_namespaces(struct undelete *j)
{
	const char *space = j->m.pick.space;

	for (size_t i = 0; j->m.pick.name == NULL && i < j->m.d.view.count;
	     i++) {
		AUTO(object_export_free) struct document ns = DOCUMENT_INIT;
		struct err unused = ERR_INIT;

		if (!deleted_objects_get(&j->m, i, &ns.at, &ns.names) ||
		    strcmp(ns.names.resource, "namespaces") != 0 ||
		    (j->m.excluded != NULL && j->m.excluded[i]) ||
		    (space != NULL && strcmp(space, ns.names.name) != 0))
			continue;
		/* Ignore an unreadable Namespace here. If it has to be
		 * restored, the error is reported when it is printed. */
		if (deleted_objects_read(&j->m, i, &ns, &unused) == 0)
			warn_half_deleted(j, &ns);
	}
}

/* Warn if the manifest may contain objects that still exist. */
static void warn_overwrite(const struct undelete *j)
{
	const char *reason = NULL;

	if (!j->m.compared)
		reason = "the snapshot was not compared with the cluster";
	else if (deleted_objects_is_reversed(&j->m))
		reason = "the second snapshot has a lower revision than the "
		         "first";
	else if (j->m.now.is_list && j->m.now.some)
		reason = "objects that a label or name filter kept out of the "
		         "list count as deleted";
	if (reason != NULL && j->out.count > 0)
		(void)fprintf(stderr, "note: %s; 'kubectl apply' overwrites "
		              "objects that still exist, 'kubectl create' does "
		              "not\n", reason);
}

static void warn_unknown(struct deleted_objects *m)
{
	if (m->now.undecrypted)
		(void)fprintf(stderr, "warning: encrypted objects are assumed "
		              "to be live, but may be Terminating; use "
		              "--encryption-config to check them\n");
	recreate_print_totals("warning: omitted, because the list does not "
	                      "show whether they still exist", &m->unknown);
	if (m->unlisted.count > 0) {
		(void)fprintf(stderr, "warning: these namespaces are skipped, "
		              "because the list has no objects in them:");
		for (size_t i = 0; i < m->unlisted.count; i++)
			(void)fprintf(stderr, " %s",
			              SHOWN_NAME(m->unlisted.list[i].name));
		(void)fprintf(stderr, "\n");
	}
	if (m->unknown.count + m->unlisted.count > 0)
		(void)fprintf(stderr, "to list all kinds, run this command; if "
		              "it succeeds, add --all-kinds:\n  kubectl get "
		              "\"$(kubectl api-resources --verbs=list -o name "
		              "| grep -v '^events' | paste -sd,)\" -A -o json "
		              ">now.json\n");
}

static int summarize(struct undelete *j, struct err *e)
{
	const struct deleted_objects *m = &j->m;

	if (j->out.count == 0 && j->out.failed == 0 && m->unknown.count == 0 &&
	    m->unlisted.count == 0 && !m->now.undecrypted &&
	    !j->manifest.has_omitted && j->manifest.ended.count == 0 &&
	    !j->uncertain && j->manifest.replaced == 0 && m->foreign == 0)
		(void)fprintf(stderr, "nothing is missing\n");
	recreate_report(&j->manifest);
	if (j->out.count > 0)
		(void)fprintf(stderr, "note: a manifest cannot restore field "
		              "managers, so the next Helm 4 upgrade or "
		              "server-side apply may report conflicts; --apply "
		              "restores them\n");
	check_namespaces(j);
	warn_unknown(&j->m);
	warn_overwrite(j);
	if (undelete_hints_print(&j->todo, m, e) < 0)
		return -1;
	object_export_warn(&j->out);
	return object_export_check(&j->out, e);
}

/* An empty selection must not read as "there is no backup" if the namespace
 * was merely deleted before the selected revision. */
static int fail_empty(struct undelete *j, struct err *e)
{
	const char *path = j->q.refs[0].text;
	const char *space = j->m.pick.space;

	if (j->m.labels != NULL)
		return err_set(e, ERR_MISSING, "no selected object at revision "
		               "%" PRIu64 " has the labels '%.200s'",
		               j->m.d.view.revision, j->m.labels);
	if (space == NULL || j->m.pick.prefix != NULL ||
	    !deleted_state_explain(&j->m, j->q.refs, e)) {
		check_namespaces(j);
		(void)!selector_none(&j->m.pick, &j->m.d.view, path, e);
	}
	if (j->uncertain)               /* the objects may be lost */
		e->kind = ERR_CORRUPT;
	if (space == NULL || j->state.search.found)
		return -1;
	if (j->m.d.in.target.timeline != NULL)
		return err_hint(e, "'lifeboat log --deletions' with the same "
		                "--timeline shows the revisions of deletions");
	return err_hint(e, "to search all backups for the deletion, run "
	                "'lifeboat undelete' without a snapshot, --at or "
	                "--revision");
}

/* ---- arguments: A [B] [KIND[/NAME] | KIND NAME | /KEY] ---- */

static bool is_file(const char *path)
{
	struct stat st;

	return stat(path, &st) == 0 && !S_ISDIR(st.st_mode);
}

/* Open B, the snapshot or kubectl output that shows which objects still exist.
 * An existing file is not resolved as a snapshot name, because it may be
 * kubectl output.  Without a name, B is the newest state next to A. */
static int open_b(struct undelete *j, const char *name, struct err *e)
{
	struct backup_ref *b = &j->q.refs[1];

	if (name == NULL)
		*b = j->q.refs[0];
	else if (backup_ref_name(name) != NULL && is_file(name))
		*b = BACKUP_REF_OWN(name, name);
	else if (locator_find(&j->q.locator, name, b, e) < 0)
		return -1;
	j->m.now.filter = selector_filter_for(&j->m.pick,
	                                      SELECTOR_FILTER_RELATED);
	if (live_objects_open(&j->m.now, b, e) < 0)
		return -1;
	if (j->f->undo.apply)
		return err_set(e, ERR_REFUSED, "--apply compares with the live "
		               "cluster; omit the second snapshot or list");
	return etcd_prefix_restrict(&j->q.prefix, &j->m.now.d.view, e);
}

/* Is the argument after A certainly B, the current state, and not a kind? */
static bool is_clearly_b(const struct query_args *q)
{
	const char *arg = q->argv[0];

	if (q->given == 0 || q->argc == 0)
		return false;
	return q->argc == 3 || backup_ref_name(arg) == NULL ||
	       (q->argc == 2 && strchr(arg, '/') != NULL) || is_file(arg) ||
	       locator_is_elsewhere(&q->locator, arg);
}

static void take_b(struct undelete *j)
{
	j->m.compared = true;
	j->q.given++;
	j->q.argc--;
	j->q.argv++;
}

/* No snapshot is named, so search for the deletion unless a time is given. */
static int choose_states(struct undelete *j, struct err *e)
{
	struct selector *p = &j->m.pick;

	/* A Namespace is of no use without its contents. */
	if (p->name != NULL && p->name[0] != '\0' && p->n_kinds == 1 &&
	    !p->kinds[0].custom &&
	    resource_key_matches(p->word, "namespaces") &&
	    selector_parse(p, 0, NULL, p->name, e) < 0)
		return -1;
	j->searches = !query_flags_has_pitr(j->s);
	/* --apply compares with the live cluster instead. */
	j->m.compared = !j->searches && !j->f->undo.apply &&
	                j->f->undo.to_namespace == NULL;
	if (j->f->undo.list || j->f->undo.accident != NULL ||
	    j->f->undo.from_revision != 0)
		return 0;
	if (j->searches && (p->prefix != NULL ||
	                    ((p->name == NULL || p->name[0] == '\0') &&
	                     p->space == NULL)))
		return err_set(e, ERR_USAGE, "'undelete' needs -n NAMESPACE, "
		               "KIND/NAME, --accident ID, --at TIME or a "
		               "snapshot");
	return 0;
}

static int read_args(struct undelete *j, struct err *e)
{
	struct query_args *q = &j->q;

	if (is_clearly_b(q))
		take_b(j);
	if (query_args_select(q, &j->m.pick, e) < 0 ||
	    (q->given == 0 && choose_states(j, e) < 0))
		return -1;
	if (j->f->undo.salvage) {
		if (q->given == 0 || j->s->target.at != NULL ||
		    backup_ref_name(basename(q->backups[0])) == NULL ||
		    j->s->target.timeline != NULL)
			return err_set(e, ERR_USAGE, "--salvage needs the path "
			               "of a database or data directory, and "
			               "cannot be combined with --at or "
			               "--timeline");
		q->refs[0] = BACKUP_REF_FILE(q->backups[0], q->backups[0]);
		q->count = 0;
	}
	if (query_args_locate(q, e) < 0)
		return -1;
	if (q->given == 1 && q->refs[0].is_location)
		return choose_states(j, e);
	return 0;
}

static int check_options(const struct undelete *j, struct err *e)
{
	const struct undelete_flags *f = j->f;

	if (j->s->json && !f->undo.list && !f->undo.apply)
		return err_set(e, ERR_USAGE, "--json requires --list or "
		               "--apply");
	if (f->undo.to_revision != 0 &&
	    (f->undo.from_revision == 0 ||
	     f->undo.from_revision > f->undo.to_revision))
		return err_set(e, ERR_USAGE, "--to-revision requires a "
		               "--from-revision that is not higher");
	if (undo_flags_check_search(j->s->cli, j->searches, e) < 0)
		return -1;
	if (f->undo.list && j->q.argc > 0)
		return err_set(e, ERR_USAGE, "--list cannot select objects; to "
		               "select a namespace, use -n");
	if (f->undo.apply && (f->for_version != NULL || f->all_kinds))
		return err_set(e, ERR_USAGE, "--for-version and --all-kinds "
		               "cannot be used with --apply, which asks the "
		               "cluster");
	return namespace_copy_check(&j->m, e);
}

/* The only argument may be a namespace that lacks its -n. */
static void hint_namespace(const struct query_args *q, struct err *e)
{
	const char *arg = q->backups[0];

	if (e->kind == ERR_MISSING && q->given == 1 && q->argc == 0 &&
	    q->s.space == NULL && !query_flags_has_pitr(&q->s) &&
	    backup_ref_name(arg) != NULL && strpbrk(arg, "/:._") == NULL)
		(void)err_hint(e, "if '%s' is a namespace, run 'lifeboat "
		               "undelete -n %s'", arg, arg);
}

/* The second argument is not a kind in the snapshot A, so try it as the
 * snapshot B. If that fails too, it is a misspelt kind or snapshot name. */
static int retry_as_b(struct undelete *j, struct err *e)
{
	struct err why = ERR_INIT;

	if (open_b(j, j->q.argv[0], &why) == 0) {
		take_b(j);
		if (query_args_select(&j->q, &j->m.pick, e) < 0)
			return -1;
		return secret_keys_learn(&j->out.keys, &j->m.pick, &j->m.d.view,
		                         e);
	}
	if (why.kind != ERR_MISSING && why.sys != ENOENT && why.sys != EISDIR &&
	    why.kind != ERR_USAGE)
		return err_copy(e, &why);
	if (selector_none(&j->m.pick, &j->m.d.view, j->q.refs[0].text, e) < 0)
		(void)err_hint(e, "it is not a snapshot or list to compare "
		               "with either: %s", ERR_TEXT(&why));
	return -1;
}

/* ---- damaged data ---- */

static int report_salvage(struct undelete *j, const struct rescue_report *r,
                          struct err *e)
{
	AUTO(buf_close) struct buf b = BUF_INIT(BUF_MAX_RPC);

	j->uncertain = rescue_has_loss(r) || r->unknown_end != NULL;
	data_dir_report_warnings(&r->warnings);
	rescue_summary_format(r, &b);
	if (j->uncertain)
		buf_puts(&b, "warning: objects may be missing or outdated, and "
		         "deleted objects may be included\n");
	if (buf_check(&b, e) < 0)
		return -1;
	(void)fputs(b.data, stderr);
	if (!j->uncertain || !j->f->undo.apply)
		return 0;
	(void)err_set(e, ERR_REFUSED, "--apply is refused, because the "
	              "salvaged data may be incomplete; nothing was changed");
	return err_hint(e, "omit --apply, review the manifest, and pass it to "
	                "'kubectl create -f'");
}

static int open_salvaged(struct undelete *j, char *path,
                         const struct keyspace_options *o, struct err *e)
{
	const struct rescue_options from = {
		.paths = &path, .path_count = 1,
		.identity = j->s->backups.identity,
	};
	struct rescue *r = NULL;
	char copy[32];
	int fd = -1, rc;

	rc = rescue_new(&r, &from, e) < 0
	     ? rescue_summary_fail(r, e)
	     : report_salvage(j, rescue_result(r), e);
	if (rc == 0 && o->revision != 0 && rescue_has_loss(rescue_result(r)) &&
	    o->revision < rescue_result(r)->revision)
		rc = err_set(e, ERR_REFUSED, "--revision cannot select an "
		             "earlier state, because data is lost");
	if (rc == 0)
		rc = rescue_write_temporary(r, &fd, e);
	rescue_free(r);
	if (rc < 0)
		return -1;
	(void)snprintf(copy, sizeof(copy), "/proc/self/fd/%d", fd);
	/* The copy has no change log, so --revision reads its own history. */
	j->m.d.in.target.revision = 0;
	rc = database_open(&j->m.d, &BACKUP_REF_OWN(copy, path), o,
	                   print_notice, e);
	if (rc == 0)
		rc = database_check(&j->m.d, e);
	(void)close(fd);
	return rc;
}

static int open_a(struct undelete *j, const struct keyspace_options *o,
                  struct err *e)
{
	const struct backup_ref *a = &j->q.refs[0];
	struct stat st;

	if (j->f->undo.salvage)
		return open_salvaged(j, j->q.backups[0], o, e);
	if (database_open(&j->m.d, a, o, print_notice, e) == 0 &&
	    database_check(&j->m.d, e) == 0)
		return 0;
	if (a->kind == BACKUP_FILE && stat(a->path, &st) == 0)
		j->suggests_salvage = S_ISDIR(st.st_mode) ||
		                      (e->kind == ERR_CORRUPT &&
		                       database_extract_is_plain(&j->m.d.in));
	return -1;
}

static int fail_uncertain(struct err *e)
{
	(void)err_set(e, ERR_CORRUPT, "the salvaged data may be incomplete");
	return err_hint(e, "'lifeboat rescue' may recover more from the data "
	                "directories of all members, snapshots and change "
	                "logs");
}

/* ---- the command ---- */

static int open_inputs(struct undelete *j, struct err *e)
{
	struct deleted_objects *m = &j->m;
	const struct keyspace_options o = {
		.revision = j->s->target.revision,
		.filter = j->state.backups.filter,
	};

	if (j->f->undo.apply && !j->f->undo.other_cluster)
		live_cluster_select_prefix(&j->cluster, &j->q.prefix);
	m->now.filter = o.filter;
	key_search_add(&j->out.keys.backups, &m->d);
	if (j->searches)
		return deleted_state_open(&j->state, m, e);
	m->d.lends = m->compared;
	m->now.d.lender = &m->d;
	/* Check the files one at a time to limit memory use. */
	if (open_a(j, &o, e) < 0 ||
	    etcd_prefix_restrict(&j->q.prefix, &m->d.view, e) < 0 ||
	    secret_keys_learn(&j->out.keys, &m->pick, &m->d.view, e) < 0)
		return -1;
	if (m->compared)
		return open_b(j, j->q.given > 1 ? j->q.backups[1] : NULL, e);
	if (j->q.given > 0 && j->q.argc > 0 &&
	    !selector_is_recognized(&m->pick, &m->d.view))
		return retry_as_b(j, e);
	return 0;
}

static int load_keys(struct undelete *j, struct err *e)
{
	const bool two = j->m.compared && !j->m.now.is_list;

	return secret_keys_load(&j->out.keys, &j->m.d,
	                        two ? &j->m.now.d : NULL, e);
}

static int print_objects(struct undelete *j, struct err *e)
{
	if (dependents_add(&j->m, e) < 0 ||
	    accident_report_others(&j->state.accident, &j->m, e) < 0)
		return -1;
	recreate_all(&j->manifest);
	if (database_done(&j->m.d, e) < 0)
		return -1;
	if (j->m.compared && !j->m.now.is_list &&
	    database_done(&j->m.now.d, e) < 0)
		return -1;
	return summarize(j, e);
}

static int apply_objects(struct undelete *j, struct err *e)
{
	check_namespaces(j);
	return apply_run(&j->cluster, &j->m, &j->state, e);
}

static int run(struct undelete *j, struct err *e)
{
	const struct undelete_flags *f = j->f;
	const struct query_flags *s = j->s;
	struct deleted_objects *m = &j->m;

	m->reader = m->now.reader = &j->out;
	m->d.in.identity = m->now.d.in.identity = s->backups.identity;
	m->d.in.target = s->target;
	m->now.all_kinds = f->all_kinds;
	m->labels = s->labels;
	m->query = &j->q;
	j->manifest.lists_omitted = f->undo.show_omitted;
	if (s->labels != NULL && label_selector_check(s->labels, e) < 0)
		return -1;
	if (read_args(j, e) < 0 || check_options(j, e) < 0 ||
	    object_export_open(&j->out, s, f->for_version, e) < 0)
		return -1;
	j->out.secrets = true;
	j->out.omits_managed_fields = !f->undo.apply;
	j->out.prefix = &j->q.prefix;
	j->state.query = &j->q;
	j->state.backups = (struct backups){
		.set = j->q.refs[0].set, .prefix = &j->q.prefix,
		.identity = s->backups.identity,
		.filter = selector_filter_for(&m->pick,
		                              SELECTOR_FILTER_RELATED),
	};
	if (f->undo.list)
		return deleted_state_list(&j->state, m, e);
	if (apply_connect(&j->cluster, &j->q.undo, e) < 0 ||
	    open_inputs(j, e) < 0 || load_keys(j, e) < 0 ||
	    namespace_copy_rewrite(m, e) < 0)
		return -1;
	/* The view of an empty copy still has the originals. */
	if (f->undo.to_namespace != NULL && m->picked == 0)
		return fail_empty(j, e);
	if (dependents_exclude(m, e) < 0)
		return -1;
	if (j->out.minor == 0)
		j->out.minor = m->now.minor;
	object_export_for(&j->out, m->compared && !m->now.is_list
	                  ? &m->now.d.view : &m->d.view);
	if (((m->compared || f->undo.apply) && dependents_widen(m, e) < 0) ||
	    deleted_objects_choose(m, e) < 0)
		return -1;
	/* Print no manifest for an empty selection: it may be piped into
	 * kubectl. */
	if (m->picked == 0)
		return fail_empty(j, e);
	if ((f->undo.apply ? apply_objects(j, e) : print_objects(j, e)) < 0)
		return -1;
	return j->uncertain ? fail_uncertain(e) : 0;
}

static int undelete_one(const struct query_flags *s, int argc, char **argv,
                        void *arg)
{
	struct undelete j = {
		.f = arg, .s = &j.q.s,
		.m = DELETED_OBJECTS_INIT,
		.out = OBJECT_EXPORT_INIT,
		.manifest = { .m = &j.m, .todo = &j.todo },
	};
	struct err e = ERR_INIT;
	int rc;

	undelete_hints_init(&j.todo);
	query_args_split(&j.q, s, 1, argc, argv);
	j.q.undo = j.f->undo;
	rc = run(&j, &e);
	live_cluster_close(&j.cluster);
	recreate_clear(&j.manifest);
	undelete_hints_close(&j.todo);
	deleted_objects_close(&j.m);
	deleted_state_close(&j.state);
	object_export_close(&j.out);
	if (rc < 0)
		hint_namespace(&j.q, &e);
	rc = query_args_finish(&j.q, rc, &e);
	/* This hint is printed separately, because `e` may have no room. */
	if (j.suggests_salvage)
		(void)fprintf(stderr, "hint: --salvage reads the intact "
		              "objects of a damaged database or data "
		              "directory\n");
	return rc;
}

static int cmd_undelete(struct cli *cli, struct err *e)
{
	struct undelete_flags *f = cli->options;
	const int rc = keys_handle(KEYS_UNDELETE, &f->query, &f->undo, e);

	if (rc != KEYS_OBJECTS)
		return rc;
	return query_each_run(&f->query, cli->n_args, cli->args, undelete_one,
	                      f, e);
}

const struct cli_cmd restore_cmd_undelete = {
	.name = "undelete", .args = "[A [B]] [KIND[/NAME]...|/KEY]",
	.max_args = -1, .reads_backups = true,
	.help = "recreate deleted objects or etcd keys",
	.example = "lifeboat undelete --list\n"
	"lifeboat undelete -n shop --apply",
	.text = "With --apply, Lifeboat shows a plan, asks for confirmation "
	"and creates the objects. Otherwise, it prints a manifest.\n\n"
	"Without a snapshot, Lifeboat finds the last deletion of the object, "
	"or the accident in the namespace, and takes each object as it was "
	"just before its deletion. If several accidents match, it asks which "
	"one to undo, or exits with 4. --at and --revision select "
	"one state instead. Objects that still exist are left out. With "
	"--apply, Lifeboat looks for them in the cluster, and otherwise in the "
	"newest backup.\n\n"
	"With snapshots, the manifest contains the objects that are in A but "
	"not in B. B is a later snapshot, or a file with the output of "
	"'kubectl get -A -o json' for all kinds. Without B, it contains all "
	"selected objects of A, including those that still exist.\n\n"
	"Objects that controllers recreate, such as the Pods of a Deployment, "
	"are omitted. Any remaining manual steps are printed to standard "
	"error.\n\n"
	UNDO_FLAGS_KEYS_TEXT,
	.opts = opts, .size = sizeof(struct undelete_flags),
	.run = cmd_undelete,
};
