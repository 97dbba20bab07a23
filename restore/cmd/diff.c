/* diff.c - `diff`: compare two snapshots or points in time. */

#include "backup/datadir/database_open.h"
#include "backup/query/selector_filter.h"
#include "db/mvcc/keyspace_sort.h"
#include "restore/conf/query_flags.h"
#include "restore/history/object_diff.h"
#include "restore/objects/query_args.h"
#include "restore/objects/records.h"
#include "util/base/colour.h"
#include "util/base/notice.h"
#include "util/base/shown.h"
#include "util/files/file.h"
#include "util/formats/jsonout.h"

struct diff_flags {
	struct query_flags query;
	char *until;
	uint64_t to_revision;
	bool patch, name_only;
};

static const struct cli_opt opts[] = {
	{ .name = "until", CLI_FIELD(diff_flags, until), .arg = "TIME",
	  .help = "show changes up to this time" },
	{ .name = "to-revision", CLI_FIELD(diff_flags, to_revision), .arg = "N",
	  .min = 1, .max = INT64_MAX,
	  .help = "show changes up to and including this revision" },
	{ .name = "patch", CLI_FIELD(diff_flags, patch), .letter = 'p',
	  .help = "show the fields of every created, changed and deleted "
	  "object" },
	{ .name = "name-only", CLI_FIELD(diff_flags, name_only),
	  .help = "list the objects without their fields" },
	{ CLI_GROUP(query_flags, diff_flags, query) },
	{ CLI_WITHOUT(diff_flags, query.labels) },
	{ .name = NULL },
};

enum change { ADDED, REMOVED, CHANGED, CHANGES };

static const char *const words[CHANGES] = { "added", "removed", "changed" };

struct diff {
	const struct diff_flags *f;
	const struct query_flags *s;
	struct selector pick;
	struct database d[2];
	char at[2][CLOCK_TEXT];    /* the absolute times of A and B */
	size_t count[CHANGES];
	struct secret_keys keys;
	struct object_diff fields;
	struct buf plain[2];            /* the last decrypted values */
	size_t undecrypted;             /* changes that may be re-encryptions */
};

/* Added and removed objects show their fields only with --patch. */
static int show_fields(struct diff *j, const struct record *before,
                       const struct record *after, struct jsonout *json,
                       struct err *e)
{
	if (j->f->name_only ||
	    (!j->f->patch && (before == NULL || after == NULL)))
		return 0;
	return object_diff_show(&j->fields, before, after, json, e);
}

static void print_title(enum change c, const struct record *r,
                        struct resource_key *n)
{
	static const char signs[CHANGES] = { '+', '-', '~' };
	static const enum colour colours[CHANGES] = {
		COLOUR_GOOD, COLOUR_BAD, COLOUR_WARNING,
	};
	char title[1024];

	if (selector_is_plain_key(r))
		resource_key_clear(n);
	selector_title(r, n, title, sizeof(title));
	(void)printf("%s%c%s %-16s  %s\n", colour_begin(colours[c]), signs[c],
	             colour_end(colours[c]), SHOWN_NAME(n->space),
	             SHOWN_NAME(title));
}

/* `before` is NULL for an added key, and `after` for a removed one. */
static int print(struct diff *j, enum change c, const struct record *before,
                 const struct record *after, struct err *e)
{
	const struct record *r = c == REMOVED ? before : after;
	AUTO(file_wipe) struct buf line = BUF_INIT(BUF_MAX_STATE);
	struct jsonout o = JSONOUT_INIT(&line, 0);
	struct resource_key n;

	if (!selector_has(&j->pick, r, &n))
		return 0;
	j->count[c]++;
	if (!j->s->json) {
		print_title(c, r, &n);
		return show_fields(j, before, after, NULL, e);
	}
	jsonout_object(&o, NULL);
	jsonout_str(&o, "change", words[c]);
	selector_json(&o, r, &n);
	jsonout_i64(&o, "modRevision", r->mod_revision);
	if (show_fields(j, before, after, &o, e) < 0)
		return -1;
	jsonout_end(&o);
	if (buf_check(&line, e) < 0)
		return -1;
	(void)printf("%s\n", line.data);
	return 0;
}

static bool is_equal(const struct record *x, const struct record *y)
{
	return x->value_len == y->value_len &&
	       (x->value_len == 0 ||
	        memcmp(x->value, y->value, x->value_len) == 0);
}

/* A key rotation changes the stored value of every Secret, but not its data. */
static bool is_changed(struct diff *j, struct record x, struct record y)
{
	struct err unused = ERR_INIT;   /* see warn_undecrypted() */
	struct resource_key n;
	struct object o;

	if (is_equal(&x, &y) || !selector_has(&j->pick, &y, &n))
		return false;
	if (secret_keys_decrypt(&j->keys, &x, &j->plain[0], &o, &unused) == 0 &&
	    secret_keys_decrypt(&j->keys, &y, &j->plain[1], &o, &unused) == 0)
		return !is_equal(&x, &y);
	j->undecrypted++;
	return true;
}

static void warn_undecrypted(const struct diff *j)
{
	struct err note = ERR_INIT;

	if (j->undecrypted == 0)
		return;
	(void)err_set(&note, ERR_REFUSED, "%zu of the changed objects cannot "
	              "be decrypted, and may only have been re-encrypted; "
	              "--encryption-config gives the keys", j->undecrypted);
	secret_keys_hint(&j->keys, &note);
	notice_send(print_notice, "note: %s", ERR_TEXT(&note));
}

/* Merge the two views, which are sorted by key. */
static int compare(struct diff *j, struct err *e)
{
	const struct keyspace *a = &j->d[0].view, *b = &j->d[1].view;
	size_t i = 0, k = 0;
	struct record x, y;
	int rc = 0;

	while (rc == 0 && (i < a->count || k < b->count)) {
		int c;

		if (i < a->count)
			keyspace_get(a, i, &x);
		if (k < b->count)
			keyspace_get(b, k, &y);
		if (i == a->count)
			c = 1;
		else if (k == b->count)
			c = -1;
		else
			c = records_compare(&x, &y);
		if (c != 0)
			rc = c < 0 ? print(j, REMOVED, &x, NULL, e)
			     : print(j, ADDED, NULL, &y, e);
		else if (is_changed(j, x, y))
			rc = print(j, CHANGED, &x, &y, e);
		i += c <= 0;
		k += c >= 0;
	}
	return rc;
}

static int check_options(const struct diff_flags *f, const struct query_args *q,
                         struct err *e)
{
	const struct query_flags *s = &q->s;

	if (q->given == 0 && !query_flags_has_pitr(s) && f->until == NULL &&
	    f->to_revision == 0)
		return err_set(e, ERR_USAGE, "'diff' needs a snapshot, --at "
		               "TIME or --revision N");
	if (f->patch && f->name_only)
		return err_set(e, ERR_USAGE,
		               "--patch and --name-only cannot be combined");
	if (f->until != NULL && f->to_revision != 0)
		return err_set(e, ERR_USAGE,
		               "--until and --to-revision cannot be combined");
	return 0;
}

/* Resolve both times before A is read, so that relative times do not drift. */
static int set_targets(struct diff *j, struct err *e)
{
	struct pitr *a = &j->d[0].in.target, *b = &j->d[1].in.target;
	bool is_same;

	*a = j->s->target;
	*b = (struct pitr){ .at = j->f->until, .revision = j->f->to_revision };
	/* --timeline applies to B only if a point in time is given for it. */
	if (pitr_is_asked(b))
		b->timeline = j->f->query.target.timeline;
	is_same = a->at != NULL && b->at != NULL && strcmp(a->at, b->at) == 0;
	if (pitr_fix_time(a, j->at[0], e) < 0)
		return -1;
	if (is_same)
		b->at = a->at;
	return pitr_fix_time(b, j->at[1], e);
}

static int open_both(struct diff *j, struct query_args *q, struct err *e)
{
	struct etcd_prefix *prefix = query_args_prefix(q, &j->pick);
	const struct keyspace_options o = {
		.prefix = j->pick.prefix, .unsorted = true,
		.filter = selector_filter_for(&j->pick,
		                              SELECTOR_FILTER_MATCHES),
	};

	/* Check the files one at a time to limit memory use. */
	for (int i = 0; i < 2; i++) {
		j->d[i].in.identity = j->s->backups.identity;
		if (database_open(&j->d[i], &q->refs[i], &o, print_notice,
		                  e) < 0 ||
		    database_check(&j->d[i], e) < 0 ||
		    etcd_prefix_restrict(prefix, &j->d[i].view, e) < 0)
			return -1;
	}
	if (secret_keys_load(&j->keys, &j->d[0], &j->d[1], e) < 0)
		return -1;
	for (int i = 0; i < 2; i++)
		if (secret_keys_learn(&j->keys, &j->pick, &j->d[i].view, e) < 0)
			return -1;
	selector_warn_encrypted(&j->pick, print_notice);
	/* A misspelt kind must not read as "no differences". */
	if (j->pick.n_kinds > 0 &&
	    !selector_is_recognized(&j->pick, &j->d[0].view) &&
	    !selector_is_recognized(&j->pick, &j->d[1].view) &&
	    selector_check_kinds(&j->pick, true, print_notice, e) < 0)
		return -1;
	keyspace_drop_same(&j->d[0].view, &j->d[1].view);
	for (int i = 0; i < 2; i++)
		keyspace_sort(j->d[i].view.items, j->d[i].view.count);
	return 0;
}

static int run(struct diff *j, struct query_args *q, struct err *e)
{
	if (query_args_select(q, &j->pick, e) < 0)
		return -1;
	j->pick.accepts_keys = true;
	j->fields.keys = &j->keys;
	j->fields.show_secrets = j->s->show_secrets;
	if (check_options(j->f, q, e) < 0 || query_args_locate(q, e) < 0 ||
	    set_targets(j, e) < 0 ||
	    secret_keys_open(&j->keys, j->s, e) < 0 || open_both(j, q, e) < 0)
		return -1;
	return compare(j, e);
}

static int cmd_diff(struct cli *cli, struct err *e)
{
	struct query_args q;
	struct diff j = {
		.f = cli->options, .s = &q.s,
		.d = { DATABASE_INIT, DATABASE_INIT },
		.plain = { BUF_INIT(BUF_MAX_RPC), BUF_INIT(BUF_MAX_RPC) },
	};
	int rc;

	query_args_split(&q, &j.f->query, 2, cli->n_args, cli->args);
	rc = run(&j, &q, e);
	warn_undecrypted(&j);
	object_diff_close(&j.fields);
	secret_keys_clear(&j.keys);
	for (int i = 0; i < 2; i++) {
		if (rc == 0)
			rc = database_done(&j.d[i], e);
		database_close(&j.d[i]);
		file_wipe(&j.plain[i]);
	}
	if (rc == 0 && !j.s->json)
		(void)printf("%zu added, %zu removed, %zu changed\n",
		             j.count[ADDED], j.count[REMOVED],
		             j.count[CHANGED]);
	return query_args_finish(&q, rc, e);
}

const struct cli_cmd restore_cmd_diff = {
	.name = "diff", .args = "[A [B]] [KIND[/NAME]|/KEY]", .max_args = 4,
	.reads_backups = true,
	.help = "compare two snapshots or points in time",
	.example = "lifeboat diff before-upgrade latest -n shop",
	.text = "Objects that are only in B are marked with +, those only in A "
	"with -, and changed ones with ~, followed by the fields that differ. "
	"--at and --revision select a point in time for A; --until and "
	"--to-revision select one for B.",
	.opts = opts, .size = sizeof(struct diff_flags), .run = cmd_diff,
};
