/* log.c - `log`: list the entries of the change log. */

#include "backup/datadir/time_parse.h"
#include "backup/query/selector_filter.h"
#include "restore/cmd/commands.h"
#include "restore/conf/query_flags.h"
#include "restore/history/log_top.h"
#include "restore/history/previous.h"
#include "restore/objects/query_args.h"
#include "util/base/clock.h"
#include "util/base/interrupt.h"
#include "util/files/file.h"

struct log_flags {
	struct query_flags query;
	char *since, *until;
	uint64_t from_revision, to_revision, last;
	bool deletions, expand, patch, follow, top;
};

static const struct cli_opt opts[] = {
	{ .name = "since", CLI_FIELD(log_flags, since), .arg = "TIME",
	  .help = "show changes from this time on: 14:32, \"2026-12-24 "
	  "14:32:10\", RFC 3339, or an age such as 10m" },
	{ .name = "until", CLI_FIELD(log_flags, until), .arg = "TIME",
	  .help = "show changes up to this time" },
	{ .name = "from-revision", CLI_FIELD(log_flags, from_revision),
	  .arg = "N", .min = 1, .max = INT64_MAX,
	  .help = "show changes from this revision on" },
	{ .name = "to-revision", CLI_FIELD(log_flags, to_revision), .arg = "N",
	  .min = 1, .max = INT64_MAX,
	  .help = "show changes up to and including this revision" },
	{ .name = "last", CLI_FIELD(log_flags, last),
	  .similar = "tail max-count", .arg = "N", .min = 1, .max = INT64_MAX,
	  .help = "show only the last N matching changes" },
	{ .name = "deletions", CLI_FIELD(log_flags, deletions),
	  .similar = "deleted",
	  .help = "show only deletions, and the updates that start one" },
	{ .name = "expand", CLI_FIELD(log_flags, expand),
	  .help = "list every object of a mass deletion, as 'lifeboat-restore "
	  "log' always does" },
	{ .name = "patch", CLI_FIELD(log_flags, patch), .letter = 'p',
	  .help = "show the fields of every created, changed and deleted "
	  "object" },
	{ .name = "follow", CLI_FIELD(log_flags, follow), .letter = 'f',
	  .help = "keep running, and show new changes as they are recorded" },
	{ .name = "top", CLI_FIELD(log_flags, top),
	  .help = "show the kinds, objects and field managers with the most "
	  "writes, including leases and events" },
	{ CLI_GROUP(query_flags, log_flags, query) },
	{ CLI_WITHOUT(log_flags, query.labels) },
	{ CLI_WITHOUT(log_flags, query.target.at) },
	{ CLI_WITHOUT(log_flags, query.target.revision) },
	{ CLI_WITHOUT(log_flags, query.backups.accept_loss) },
	{ .name = NULL },
};

enum {
	FOLLOW_LOCAL_MS = 500, FOLLOW_REMOTE_MS = 10000,
	/* Each poll reads the newest file from its start.  Pausing this many
	 * times as long limits the load on a control plane node. */
	FOLLOW_PAUSE_FACTOR = 4,
};

struct query {
	const struct log_flags *f;
	const struct query_flags *s;
	struct selector pick;
	struct etcd_prefix *prefix;
	struct age_keys own;            /* decrypt the change log */
	struct secret_keys keys;        /* decrypt objects */
	struct buf plain;               /* the last decrypted value */
	struct log_walk walk;
	struct previous previous;
	struct field_manager_list managers;     /* of the current row */
	struct object_diff diff;
	struct log_print out;
	struct log_top top;
	uint64_t found, hidden;         /* numbers of entries */
	uint64_t skipped;               /* entries to omit for --last */
};

/* ---- one row ---- */

/* For a short key, this is several times as fast as memmem(). */
static bool lacks(const struct record *r, const char *text)
{
	const size_t len = text != NULL ? strlen(text) : 0;
	const unsigned char *at = r->key, *end = at + r->key_len;

	for (; len > 0; at++) {
		at = memchr(at, text[0], (size_t)(end - at));
		if (at == NULL || (size_t)(end - at) < len)
			return true;
		if (memcmp(at, text, len) == 0)
			break;
	}
	return false;
}

/* Reject most keys without parsing them.  With a kind, a namespace does not
 * exclude the cluster-scoped objects. */
static enum keyspace_keep may_match(const void *arg, const struct record *r)
{
	const struct selector *p = arg;
	struct resource_key n;

	if (etcd_prefix_is_marker(r) || selector_has_maybe_key(p, r))
		return KEYSPACE_ROW;
	if (lacks(r, p->prefix) || lacks(r, p->name) ||
	    (p->prefix == NULL && p->word[0] == '\0' && lacks(r, p->space)))
		return KEYSPACE_DROP;
	if (selector_has(p, r, &n) || selector_has_cluster_scoped(p, &n))
		return KEYSPACE_ROW;
	return KEYSPACE_DROP;
}

/* Leases and events are hidden unless they are requested. */
static bool is_hidden(const struct query *j, const struct resource_key *n)
{
	return j->pick.prefix == NULL && j->pick.word[0] == '\0' &&
	       !j->f->top && change_summary_is_routine(n);
}

/* Describe the version `r`.  Its marks are stored in `managers`. */
static struct previous_version read_version(struct query *j, struct record r,
                                            struct field_manager_list *managers)
{
	struct previous_version v = { .record = r, .marks = managers->marks };
	/* Without the key, the metadata stays unknown; a diff says why. */
	struct err unused = ERR_INIT;
	struct object_meta meta;
	struct object o;

	v.is_plain_key = selector_is_plain_key(&r);
	v.is_readable = secret_keys_decrypt(&j->keys, &r, &j->plain, &o,
	                                    &unused) == 0;
	object_meta(&o, &meta);
	field_manager_read(managers, &o);
	v.ending = meta.ending;
	v.n_marks = managers->count;
	return v;
}

static const char *find_manager(const struct query *j,
                                const struct log_walk_row *row,
                                const struct record *r,
                                const struct previous_version *before)
{
	if (r->version == 1)
		return field_manager_changed(&j->managers, NULL, 0);
	if (before == NULL)
		return field_manager_since(&j->managers, row->known_since_ms);
	if (!before->is_readable)
		return NULL;
	return field_manager_changed(&j->managers, before->marks,
	                             before->n_marks);
}

static int show_entry(struct query *j, const struct log_walk_row *row,
                      struct log_print_entry *en,
                      const struct previous_version *before, struct err *e)
{
	const struct record *r = &en->change.record;
	struct field_manager_list managers;
	struct previous_version stored;
	struct record old;
	int found = 0;

	if (j->f->patch && before == NULL && r->version != 1)
		found = previous_from_snapshot(&j->previous, row, r, &old, e);
	if (found < 0)
		return -1;
	if (found > 0) {
		stored = read_version(j, old, &managers);
		before = &stored;
	}
	if (row->item->revision.tombstone && before != NULL)
		en->change.is_plain_key = before->is_plain_key;
	en->timeline = j->walk.at.timeline->id;
	en->manager = find_manager(j, row, r, before);
	en->before = before != NULL ? &before->record : NULL;
	if (j->f->top)
		return log_top_add(&j->top, en, e);
	return log_print_entry(&j->out, en, e);
}

/* An object with finalizers is deleted in two steps, and both are listed. */
static bool is_deletion(const struct log_print_entry *en,
                        const struct previous_version *before)
{
	return en->item->revision.tombstone ||
	       (en->change.ending && (before == NULL || !before->ending));
}

static int handle_row(void *arg, const struct log_walk_row *row, struct err *e)
{
	const struct changelog_reader_item *it = row->item;
	struct log_print_entry en = { .item = it };
	struct change_summary *c = &en.change;
	const struct previous_version *before;
	struct previous_version now;
	struct query *j = arg;

	if (row->is_first)
		previous_clear(&j->previous);
	change_summary_read(c, &it->revision, it->value, it->len);
	if (etcd_prefix_scan_row(j->prefix, &c->record, e) < 0)
		return -1;
	if (!etcd_prefix_has(j->prefix, &c->record))
		return 0;
	selector_note_kind(&j->pick, c->names.resource);
	j->pick.has_keys |= selector_has_maybe_key(&j->pick, &c->record);
	if (!selector_has(&j->pick, &c->record, &c->names) &&
	    !selector_has_cluster_scoped(&j->pick, &c->names))
		return 0;
	if (is_hidden(j, &c->names)) {
		j->hidden += row->in_range &&
		             (!j->f->deletions || it->revision.tombstone);
		return 0;
	}
	before = previous_find(&j->previous, &c->record);
	now = read_version(j, c->record, &j->managers);
	c->ending = now.ending;
	if (row->in_range && (!j->f->deletions || is_deletion(&en, before)) &&
	    ++j->found > j->skipped && show_entry(j, row, &en, before, e) < 0)
		return -1;
	if (!it->revision.tombstone)
		return previous_store(&j->previous, &now, e);
	previous_remove(&j->previous, &c->record);
	return 0;
}

/* Keep warnings in order with the entries. */
static void handle_notice(void *arg, const char *line)
{
	struct query *j = arg;

	log_print_flush(&j->out);
	print_notice(line);
}

/* ---- the whole log ---- */

/* For --last, walk the log once without output to count the entries. */
static int skip_to_last(struct query *j, struct err *e)
{
	const struct log_walk_visitor silent = { .row = handle_row, .arg = j };

	j->skipped = UINT64_MAX;
	if (log_walk_run(&j->walk, &silent, e) < 0)
		return -1;
	j->skipped = j->found > j->f->last ? j->found - j->f->last : 0;
	j->found = j->hidden = 0;
	return 0;
}

/* An empty result must not read as "nothing changed" unless that is known. */
static int summarize(struct query *j, struct err *e)
{
	char from[CLOCK_TEXT], until[CLOCK_TEXT];

	log_print_flush(&j->out);
	if (etcd_prefix_select(j->prefix, e) < 0)
		return -1;
	if (j->out.has_merged)
		print_notice("mass deletions are shown as one line each; "
		             "--expand lists every object");
	if (j->hidden > 0)
		notice_send(print_notice, "%" PRIu64 " changes to leases and "
		            "events are hidden; specify the kind to list them",
		            j->hidden);
	if (j->f->follow)
		return selector_check_kinds(&j->pick, j->found == 0,
		                            print_notice, e);
	if (log_walk_check_end(&j->walk, j->found == 0, e) < 0 ||
	    log_walk_check_covered(&j->walk, e) < 0 ||
	    selector_check_kinds(&j->pick, j->found == 0, print_notice, e) < 0)
		return -1;
	if (j->found == 0) {
		log_walk_period(&j->walk, from, until);
		notice_send(print_notice, "the change log has no matching "
		            "entries from %s to %s", from, until);
	}
	return j->f->top ? log_top_print(&j->top, j->s->json, e) : 0;
}

/* Returns only on failure or interruption. */
static int follow(struct query *j, struct err *e)
{
	const int64_t interval_ms = backup_set_is_remote(j->walk.set)
	                            ? FOLLOW_REMOTE_MS : FOLLOW_LOCAL_MS;
	int64_t busy_ms = 0;

	while (!ferror(stdout)) {
		clock_pause((unsigned)(interval_ms +
		                       FOLLOW_PAUSE_FACTOR * busy_ms));
		busy_ms = -clock_monotonic_ms();
		if (interrupt_check(e) < 0 || log_walk_resume(&j->walk, e) < 0)
			return -1;
		log_print_flush(&j->out);
		if (etcd_prefix_select(j->prefix, e) < 0)
			return -1;
		busy_ms += clock_monotonic_ms();
		if (busy_ms > FOLLOW_REMOTE_MS)
			busy_ms = FOLLOW_REMOTE_MS;
	}
	return err_set(e, ERR_SYS, "cannot write to standard output");
}

static int run(struct query *j, struct err *e)
{
	const struct log_walk_visitor visitor = {
		.row = handle_row, .notice = handle_notice, .arg = j,
	};

	if (log_walk_open(&j->walk, &visitor, e) < 0 ||
	    (j->s->token_file != NULL &&
	     previous_load_keys(&j->previous, &j->keys, e) < 0) ||
	    (j->f->last != 0 && skip_to_last(j, e) < 0))
		return -1;
	j->previous.keeps_values = j->f->patch;
	if (log_walk_run(&j->walk, &visitor, e) < 0 || summarize(j, e) < 0)
		return -1;
	return j->f->follow ? follow(j, e) : 0;
}

/* ---- the command ---- */

static int check_options(const struct log_flags *f, struct err *e)
{
	if (f->to_revision != 0 && f->from_revision > f->to_revision)
		return err_set(e, ERR_USAGE, "--from-revision must not be "
		               "greater than --to-revision");
	if (f->top && (f->patch || f->follow))
		return err_set(e, ERR_USAGE, "--top cannot be combined with "
		               "--patch or --follow");
	if (f->follow && (f->until != NULL || f->to_revision != 0 ||
	                  f->query.target.timeline != NULL))
		return err_set(e, ERR_USAGE, "--follow cannot be combined with "
		               "--until, --to-revision or --timeline");
	return 0;
}

/* A snapshot only stands for its location, but it has to exist. */
static int find_log(struct query *j, const struct query_args *q, struct err *e)
{
	const struct backup_ref *ref = &q->refs[0];
	struct snapshot_file file;

	j->walk.set = j->keys.backups.set = ref->set;
	j->walk.follows = j->f->follow;
	j->keys.backups.identity = j->s->backups.identity;
	if (ref->set == NULL)
		return err_set(e, ERR_MISSING, "cannot open '%s' or its "
		               "directory", ref->text);
	/* All logs are read, so only the location can have been a choice. */
	if (q->locator.is_implicit &&
	    (q->given == 0 || ref->set == q->locator.hosts))
		notice_send(print_notice, "using the change logs of %s",
		            ref->set->label);
	return ref->kind == BACKUP_NAME ? backup_ref_file(ref, &file, e) : 0;
}

static int prepare(struct query *j, struct query_args *q, struct err *e)
{
	const struct query_flags *s = &q->s;
	const struct log_flags *f = j->f;

	if (check_options(f, e) < 0 ||
	    query_args_select(q, &j->pick, e) < 0 ||
	    time_parse_range(f->since, f->until, clock_wall_ns() / CLOCK_MS,
	                     &j->walk.range, e) < 0 ||
	    query_args_locate(q, e) < 0 ||
	    secret_keys_open(&j->keys, s, e) < 0)
		return -1;
	if (s->backups.identity != NULL &&
	    age_key_read(&j->own, s->backups.identity, e) < 0)
		return -1;
	j->pick.accepts_keys = true;
	j->prefix = query_args_prefix(q, &j->pick);
	if (j->pick.prefix != NULL || j->pick.space != NULL ||
	    j->pick.word[0] != '\0')
		j->walk.filter = (struct keyspace_filter){ may_match,
		                                           &j->pick };
	j->previous.keys.prefix = j->pick.prefix;
	j->previous.keys.filter =
		selector_filter_for(&j->pick, SELECTOR_FILTER_MATCHES);
	return find_log(j, q, e);
}

static int show(const struct log_flags *f, int argc, char **argv, struct err *e)
{
	const struct query_flags *s = &f->query;
	struct query_args q;
	struct query j = {
		.f = f, .s = s, .own = AGE_KEYS_INIT,
		.plain = BUF_INIT(BUF_MAX_RPC),
		.walk = {
			.keys = &j.own,
			.timeline = s->target.timeline,
			.from = f->from_revision,
			.to = f->to_revision, .points = RECOVERY_POINTS_INIT,
		},
		.previous = {
			.walk = &j.walk, .identity = s->backups.identity,
			.snapshot = DATABASE_INIT,
		},
		.diff = { .keys = &j.keys, .show_secrets = s->show_secrets },
		.out = {
			.json = s->json,
			/* Old scripts expect one line for each object. */
			.expand = f->expand || s->backups.legacy,
			.diff = f->patch ? &j.diff : NULL,
			.text = BUF_INIT(BUF_MAX_STATE),
			.others = BUF_INIT(BUF_MAX_STATE),
		},
	};
	int rc;

	query_args_split(&q, s, 1, argc, argv);
	rc = prepare(&j, &q, e);
	if (rc == 0)
		rc = run(&j, e);
	log_print_flush(&j.out);
	log_print_close(&j.out);
	log_top_clear(&j.top);
	object_diff_close(&j.diff);
	previous_clear(&j.previous);
	log_walk_close(&j.walk);
	secret_keys_clear(&j.keys);
	age_key_clear(&j.own);
	file_wipe(&j.plain);
	return query_args_finish(&q, rc, e);
}

int log_show(const struct query_flags *s, bool patch, int argc, char **argv,
             struct err *e)
{
	const struct log_flags f = { .query = *s, .patch = patch };

	return show(&f, argc, argv, e);
}

static int cmd_log(struct cli *cli, struct err *e)
{
	return show(cli->options, cli->n_args, cli->args, e);
}

const struct cli_cmd restore_cmd_log = {
	.name = "log", .args = "[SNAPSHOT|DIR] [KIND[/NAME]|/KEY]",
	.max_args = 3, .reads_backups = true,
	.help = "show what changed in etcd, and when",
	.example = "lifeboat log latest namespaces --since 14:00",
	.text = "The first argument selects the change log: a snapshot "
	"directory, a destination, or a snapshot stored there, such as "
	"'latest'. Each line shows the time, revision, operation, namespace "
	"and object, and the field manager if the object records it. Pass an "
	"earlier time to --at, or an earlier revision to --revision, to "
	"recover the data from before a change. Leases and events are shown "
	"only if KIND selects them.",
	.opts = opts, .size = sizeof(struct log_flags), .run = cmd_log,
};
