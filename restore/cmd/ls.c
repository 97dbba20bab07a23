/* ls.c - `ls`: list the objects in a snapshot. */

#include "backup/datadir/database_open.h"
#include "backup/query/selector_filter.h"
#include "db/mvcc/keyspace.h"
#include "db/mvcc/keyspace_sort.h"
#include "db/objects/object.h"
#include "restore/cmd/commands.h"
#include "restore/conf/query_flags.h"
#include "restore/objects/object_export.h"
#include "restore/objects/query_args.h"
#include "restore/objects/query_each.h"
#include "util/base/buf.h"
#include "util/base/shown.h"
#include "util/formats/jsonout.h"
#include "util/formats/protobuf.h"

enum { OUTPUT_JSON, OUTPUT_NAME, OUTPUT_WIDE };
static const char *const outputs[] = { "json", "name", "wide", NULL };

struct ls_flags {
	struct query_flags query;
	int output;
	bool no_headers;
};

static const struct cli_opt opts[] = {
	{ .name = "output", CLI_FIELD(ls_flags, output), .letter = 'o',
	  .dflt = "wide", .arg = "FORMAT", .choices = outputs,
	  .help = "output format" },
	{ .name = "no-headers", CLI_FIELD(ls_flags, no_headers),
	  .help = "omit the first line of the table" },
	{ CLI_GROUP(query_flags, ls_flags, query) },
	{ CLI_WITHOUT(ls_flags, query.show_secrets) },
	{ .name = NULL },
};

/* A row of the table.  The rows are collected in file order, because reading
 * the objects in key order would cause a cache miss for each one. */
struct ls_row {
	int64_t created;                /* Unix time; 0: unknown */
	int64_t revision;
	uint64_t bytes;
	bool encrypted;
	bool plain_key;                 /* see selector_is_plain_key() */
	alignas(8) unsigned char record[];     /* only the key, for sorting */
};

struct listing {
	struct selector pick;
	struct database d;
	const struct ls_flags *f;
	const struct query_flags *s;
	struct object_export reader;    /* for the keys and the labels */
	struct spill_array rows;
	size_t used;                    /* bytes of `rows` */
	struct buf record;              /* of the last row */
	int space, name;                /* column widths */
	int64_t now;                    /* Unix time */
	struct buf line;                /* JSON output */
	size_t found;
};

/* Decode the value of `r`, and return whether it is encrypted at rest. */
static bool read_object(struct listing *j, const struct record *r,
                        struct object *out)
{
	/* Without the key, the object is listed without its metadata. */
	struct err unused = ERR_INIT;

	object_read(out, r->value, r->value_len);
	if (out->form != OBJECT_ENCRYPTED)
		return false;
	(void)!object_export_decrypt(&j->reader, r, out, &unused);
	return true;
}

/* ---- the table ---- */

/* A database row takes at least 16 bytes plus its key, which bounds the size of
 * the table. */
static int open_table(struct listing *j, struct err *e)
{
	return spill_array_open(&j->rows, database_size(&j->d) / 16 *
	                        (sizeof(struct ls_row) + 24), e);
}

/* Add a row, and widen the columns to fit it.  To save memory, the row's item
 * replaces an item of the view that has been read. */
static int add_row(struct listing *j, const struct record *r,
                   const struct resource_key *n, struct err *e)
{
	static const struct resource_key none;
	struct ls_row *row = (struct ls_row *)((char *)j->rows.at + j->used);
	char title[1024], shown[ESCAPE_MAX];
	struct object_meta meta;
	struct object o;
	int width;

	buf_clear(&j->record);
	protobuf_put_bytes(&j->record, 1, r->key, r->key_len);
	j->used += (sizeof(*row) + j->record.len + 7) / 8 * 8;
	if (buf_check(&j->record, e) < 0 ||
	    spill_array_grow(&j->rows, j->used, e) < 0)
		return -1;
	row->encrypted = read_object(j, r, &o);
	object_meta(&o, &meta);
	row->created = meta.created;
	row->revision = r->mod_revision;
	row->bytes = r->value_len;
	row->plain_key = selector_is_plain_key(r);
	(void)memcpy(row->record, j->record.data, j->record.len);
	j->d.view.items[j->found] = (struct keyspace_item){
		.record = row->record, .len = (uint32_t)j->record.len,
	};
	if (row->plain_key)
		n = &none;
	selector_title(r, n, title, sizeof(title));
	width = (int)escape_width(escape_name(title, shown));
	j->name = width > j->name ? width : j->name;
	width = (int)escape_width(escape_name(n->space, shown));
	j->space = width > j->space ? width : j->space;
	return 0;
}

static void print_row(const struct listing *j, size_t i)
{
	char title[1024], shown[ESCAPE_MAX], age[UNITS_TEXT] = "-";
	char space[ESCAPE_MAX];
	const struct keyspace_item *it = &j->d.view.items[i];
	const struct ls_row *row =
		(const void *)(it->record - offsetof(struct ls_row, record));
	struct record r = { .key = it->record };
	struct resource_key n;

	keyspace_prefetch(j->d.view.items, i, j->found);
	(void)record_key(it->record, it->len, &r.key, &r.key_len);
	if (row->plain_key || !resource_key_parse(&n, r.key, r.key_len))
		resource_key_clear(&n);
	selector_title(&r, &n, title, sizeof(title));
	(void)escape_name(title, shown);
	if (j->f->output == OUTPUT_NAME) {
		(void)puts(shown);
		return;
	}
	(void)escape_name(n.space, space);
	if (row->created > 0 && row->created <= j->now)
		units_format_ms((j->now - row->created) * 1000, age);
	(void)printf("%s%*s  %s%*s  %9s  %10s  %12" PRId64 "%s\n",
	             space, j->space - (int)escape_width(space), "",
	             shown, j->name - (int)escape_width(shown), "",
	             age, SHOWN_BYTES(row->bytes), row->revision,
	             row->encrypted ? "  encrypted" : "");
}

static void print_table(struct listing *j)
{
	if (j->found == 0 || j->s->json)
		return;
	keyspace_sort(j->d.view.items, j->found);
	if (!j->f->no_headers && j->f->output == OUTPUT_WIDE)
		(void)printf("%-*s  %-*s  %9s  %10s  %12s\n", j->space,
		             "NAMESPACE", j->name, "NAME", "AGE", "SIZE",
		             "REVISION");
	for (size_t i = 0; i < j->found; i++)
		print_row(j, i);
}

/* ---- JSON ---- */

static int print_json(struct listing *j, const struct record *r,
                      const struct resource_key *n, struct err *e)
{
	struct jsonout o = JSONOUT_INIT(&j->line, 0);
	char time[CLOCK_TEXT];
	struct object_meta meta;
	struct object ob;
	const bool encrypted = read_object(j, r, &ob);

	object_meta(&ob, &meta);
	clock_format_utc(meta.created * CLOCK_NS, time);
	buf_clear(&j->line);
	jsonout_object(&o, NULL);
	selector_json(&o, r, n);
	jsonout_str(&o, "apiVersion", ob.api_version);
	jsonout_str(&o, "kind", ob.kind);
	jsonout_str(&o, "uid", meta.uid);
	jsonout_str(&o, "created", meta.created > 0 ? time : NULL);
	jsonout_i64(&o, "createRevision", r->create_revision);
	jsonout_i64(&o, "modRevision", r->mod_revision);
	jsonout_i64(&o, "version", r->version);
	jsonout_u64(&o, "bytes", r->value_len);
	jsonout_bool(&o, "encrypted", encrypted);
	jsonout_end(&o);
	if (buf_check(&j->line, e) < 0)
		return -1;
	(void)printf("%s\n", j->line.data);
	return 0;
}

/* ---- the command ---- */

static int list_selected(struct listing *j, struct err *e)
{
	for (size_t i = 0; i < j->d.view.count; i++) {
		struct record r;
		struct resource_key n;

		keyspace_get(&j->d.view, i, &r);
		if (!selector_has(&j->pick, &r, &n) ||
		    !object_export_has_labels(&j->reader, &r, j->s->labels))
			continue;
		if (j->s->json ? print_json(j, &r, &n, e) < 0
		               : add_row(j, &r, &n, e) < 0)
			return -1;
		j->found++;
	}
	return 0;
}

static int fail_empty(struct listing *j, const struct query_args *q,
                      struct err *e)
{
	keyspace_sort(j->d.view.items, j->d.view.count);
	(void)!query_args_none(q, &j->pick, &j->d.view, e);
	if (j->pick.space == NULL || j->pick.word[0] != '\0' ||
	    q->s.labels != NULL)
		return -1;
	return err_hint(e, "if the namespace was deleted, 'lifeboat undelete "
	                "-n %.63s' recovers it", j->pick.space);
}

/* Only labels need the schema of the objects. */
static int open_reader(struct listing *j, struct err *e)
{
	if (j->s->labels != NULL)
		return object_export_open(&j->reader, j->s, NULL, e);
	return secret_keys_open(&j->reader.keys, j->s, e);
}

static int run(struct listing *j, struct query_args *q, struct err *e)
{
	const struct query_flags *s = j->s;
	struct keyspace_options o = { .unsorted = !s->json };
	int rc;

	if (query_args_select(q, &j->pick, e) < 0)
		return -1;
	j->pick.accepts_keys = true;
	if (query_args_locate(q, e) < 0)
		return -1;
	o.revision = s->target.revision;
	o.prefix = j->pick.prefix;
	o.filter = selector_filter_for(&j->pick, SELECTOR_FILTER_MATCHES);
	j->d.in.identity = s->backups.identity;
	j->d.in.target = s->target;
	if (open_reader(j, e) < 0 ||
	    database_open(&j->d, q->refs, &o, print_notice, e) < 0 ||
	    etcd_prefix_restrict(query_args_prefix(q, &j->pick), &j->d.view,
	                         e) < 0 ||
	    secret_keys_load(&j->reader.keys, &j->d, NULL, e) < 0 ||
	    (!s->json && open_table(j, e) < 0))
		return -1;
	rc = secret_keys_learn(&j->reader.keys, &j->pick, &j->d.view, e);
	selector_warn_encrypted(&j->pick, print_notice);
	if (rc < 0 || list_selected(j, e) < 0)
		return -1;
	print_table(j);
	if (database_done(&j->d, e) < 0 ||
	    object_export_check(&j->reader, e) < 0)
		return -1;
	return j->found == 0 ? fail_empty(j, q, e) : 0;
}

static int list(const struct query_flags *given, int argc, char **argv,
                void *arg)
{
	struct query_args q;
	struct listing j = {
		.d = DATABASE_INIT, .line = BUF_INIT(BUF_MAX_TEXT),
		.now = clock_wall_ns() / CLOCK_NS, .rows = SPILL_ARRAY_INIT,
		.f = arg, .s = &q.s, .reader = OBJECT_EXPORT_INIT,
		.record = BUF_INIT(BUF_MAX_RPC),
		.space = (int)strlen("NAMESPACE"), .name = (int)strlen("NAME"),
	};
	struct err e = ERR_INIT;
	int rc;

	query_args_split(&q, given, 1, argc, argv);
	rc = run(&j, &q, &e);
	buf_close(&j.line);
	buf_close(&j.record);
	object_export_close(&j.reader);
	spill_array_close(&j.rows);
	database_close(&j.d);
	return query_args_finish(&q, rc, &e);
}

int ls_print(const struct query_flags *s, bool names_only, bool no_headers,
             struct err *e)
{
	struct ls_flags f = {
		.output = names_only ? OUTPUT_NAME : OUTPUT_WIDE,
		.no_headers = no_headers,
	};

	return query_each_run(s, s->cli->n_args, s->cli->args, list, &f, e);
}

static int cmd_ls(struct cli *cli, struct err *e)
{
	struct ls_flags *f = cli->options;

	f->query.json |= f->output == OUTPUT_JSON;
	return query_each_run(&f->query, cli->n_args, cli->args, list, f, e);
}

const struct cli_cmd restore_cmd_ls = {
	.name = "ls", .args = "[SNAPSHOT] [KIND[/NAME]...|/KEY]",
	.max_args = -1, .reads_backups = true,
	.help = "list the objects in a snapshot",
	.example = "lifeboat ls deploy,svc -n shop",
	.text = "KIND is written as for kubectl: deploy, pods,svc, all, "
	"boats.example.org, or the short name of a custom resource. /KEY is a "
	"prefix of etcd keys, and so is key:KEY, which needs no leading slash. "
	"With --json, each line is one JSON object.",
	.opts = opts, .size = sizeof(struct ls_flags), .run = cmd_ls,
};
