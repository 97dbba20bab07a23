/* info.c - `snapshot info`: summarize the contents of a snapshot. */

#include "backup/catalog/catalog.h"
#include "backup/datadir/database_open.h"
#include "backup/datadir/pitr.h"
#include "backup/query/etcd_prefix.h"
#include "backup/query/kube_minor.h"
#include "backup/query/selector.h"
#include "backup/query/tally.h"
#include "backup/source/locator.h"
#include "cluster/backups/backup_flags.h"
#include "db/objects/object.h"
#include "db/objects/resource_key.h"
#include "restore/cmd/node_report.h"
#include "restore/conf/print_notice.h"
#include "restore/conf/query_flags.h"
#include "util/base/doc_hint.h"
#include "util/base/shown.h"
#include "util/base/str.h"
#include "util/formats/json.h"
#include "util/formats/jsonout.h"

struct info_flags {
	struct backup_flags backups;
	struct pitr target;
	char *etcd_prefix, *for_version;
	bool json;
};

static const struct cli_opt opts[] = {
	{ CLI_GROUP(backup_flags, info_flags, backups) },
	{ CLI_GROUP(pitr, info_flags, target) },
	{ QUERY_FLAGS_ETCD_PREFIX(info_flags) },
	{ QUERY_FLAGS_FOR_VERSION(info_flags) },
	{ CLI_JSON(info_flags) },
	{ .name = NULL },
};

enum { BIGGEST = 5 };

struct info {
	const struct info_flags *s;
	struct database d;
	struct tally kinds, spaces;
	unsigned minor;                 /* of --for-version, or 0 */
	struct tally unknown;           /* kinds that this version cannot
	                                 * read */
	struct record biggest[BIGGEST]; /* the largest first */
	uint64_t bytes;                 /* of all live keys and values */
	struct catalog_entry file;      /* as in `snapshot list` */
};

static bool has_losses(const struct info *j)
{
	return j->d.in.member.losses.count > 0;
}

/* ---- the catalog entry ---- */

/* Read the snapshot's time and verdict, as `lifeboat snapshot list` does. */
static int read_entry(struct info *j, struct err *e)
{
	const struct snapshot_file *f = &j->d.in.file;
	const struct backup_set *set = j->d.in.set;
	const struct catalog_entry *en;

	if (set == NULL)
		return err_set(e, ERR_SYS, "cannot open the directory of '%s'",
		               f->label);
	en = backup_set_entry(set, f);
	if (en != NULL)
		j->file = *en;
	else if (catalog_read_one(&j->file, f->store, f->name, e) < 0)
		return -1;
	if (has_losses(j))
		j->file.verdict = VERDICT_DAMAGED;
	if (node_report_complete(&j->file.files,
	                         &j->d.in.parts[TAR_ENTRY_NODE_FILES], e) < 0)
		notice_send(print_notice, "warning: %s", ERR_TEXT(e));
	return 0;
}

/* ---- counting ---- */

static void keep_big(struct info *j, const struct record *r)
{
	size_t at = BIGGEST;

	while (at > 0 && r->value_len > j->biggest[at - 1].value_len)
		at--;
	if (at == BIGGEST)
		return;
	(void)memmove(&j->biggest[at + 1], &j->biggest[at],
	              (BIGGEST - at - 1) * sizeof(*r));
	j->biggest[at] = *r;
}

/* Is the version of --for-version unable to read the object? */
static bool is_unknown(const struct info *j, const struct record *r,
                       struct object *o)
{
	unsigned since;

	if (j->minor == 0)
		return false;
	object_read(o, r->value, r->value_len);
	since = o->form == OBJECT_PROTOBUF
	        ? proto_schema_dropped_in(o->api_version, o->kind) : 0;
	return since != 0 && since <= j->minor;
}

/* Of the other values, only the size is needed, and whether they are objects.
 * Plain keys are marked. */
static enum keyspace_keep keep_needed(const void *arg, const struct record *r)
{
	struct object o;

	if (is_unknown(arg, r, &o) || etcd_prefix_is_marker(r))
		return KEYSPACE_ROW;
	return selector_is_plain_key(r) ? KEYSPACE_MARKED_KEY : KEYSPACE_KEY;
}

static int count_unknown(struct info *j, const struct record *r, struct err *e)
{
	struct object o;
	char name[sizeof(o.api_version) + sizeof(o.kind)];

	if (!is_unknown(j, r, &o))
		return 0;
	(void)snprintf(name, sizeof(name), "%s %s", o.api_version, o.kind);
	return tally_add(&j->unknown, name, r->key_len + r->value_len, e);
}

/* The totals describe a file, so they may cover several clusters. */
static int select_prefix(struct info *j, struct err *e)
{
	struct etcd_prefix p;
	int rc;

	etcd_prefix_init(&p, j->s->etcd_prefix, print_notice);
	rc = j->s->etcd_prefix != NULL ? etcd_prefix_restrict(&p, &j->d.view, e)
	                               : etcd_prefix_scan(&p, &j->d.view, e);
	if (etcd_prefix_is_ambiguous(&p))
		notice_send(print_notice, "note: the totals cover %zu "
		            "Kubernetes clusters; --etcd-prefix selects one",
		            p.known.count);
	rc = etcd_prefix_check_found(&p, rc, e);
	etcd_prefix_clear(&p);
	return rc;
}

static int count(struct info *j, struct err *e)
{
	if (select_prefix(j, e) < 0)
		return -1;
	for (size_t i = 0; i < j->d.view.count; i++) {
		const struct keyspace_item *it = &j->d.view.items[i];
		struct record r;
		struct resource_key n;
		uint64_t bytes;

		keyspace_get(&j->d.view, i, &r);
		if (count_unknown(j, &r, e) < 0)
			return -1;
		if (it->omitted > 0 ? it->marked : selector_is_plain_key(&r))
			resource_key_clear(&n);
		else
			(void)resource_key_parse(&n, r.key, r.key_len);
		/* From here on, the value is not read. */
		r.value_len += it->omitted;
		bytes = r.key_len + r.value_len;
		j->bytes += bytes;
		keep_big(j, &r);
		if (tally_add(&j->kinds,
		              n.resource[0] != '\0' ? n.resource
		                                    : "(other keys)",
		              bytes, e) < 0 ||
		    (n.space[0] != '\0' &&
		     tally_add(&j->spaces, n.space, bytes, e) < 0))
			return -1;
	}
	tally_sort(&j->kinds);
	tally_sort(&j->spaces);
	return 0;
}

/* ---- as text ---- */

static void print_totals(const char *title, const struct tally *t)
{
	int width = (int)strlen(title);
	char name[ESCAPE_MAX];

	for (size_t i = 0; i < t->count; i++) {
		(void)escape_name(t->list[i].name, name);
		if ((int)escape_width(name) > width)
			width = (int)escape_width(name);
	}
	(void)printf("\n%-*s  %8s  %10s\n", width, title, "COUNT", "SIZE");
	for (size_t i = 0; i < t->count; i++) {
		(void)escape_name(t->list[i].name, name);
		(void)printf("%s%*s  %8" PRIu64 "  %10s\n", name,
		             width - (int)escape_width(name), "",
		             t->list[i].count, SHOWN_BYTES(t->list[i].bytes));
	}
}

/* etcd may record the name of a member that joined later only in its v2
 * store. */
static const char *member_label(const struct json *m)
{
	const char *name = json_text(json_member(m, "name"));

	if (name == NULL)
		name = json_text(json_item(json_member(m, "peerURLs"), 0));
	return name != NULL ? name : "?";
}

static void print_members(const struct db_check *im)
{
	AUTO(buf_close) struct buf text = BUF_INIT(BUF_MAX_TEXT);
	AUTO_JSON struct json *all = NULL;
	const struct json *m;
	struct err ignored = ERR_INIT;
	const char *between = "  members       ";
	void *it = NULL;

	buf_puts(&text, im->members.len == 0 ? "{" : im->members.data);
	buf_puts(&text, "}");
	if (json_parse_buf(&all, &text, &ignored) == 0)
		while (json_each(all, &it, &m) != NULL) {
			(void)printf("%s%s", between,
			             SHOWN_NAME(member_label(m)));
			between = ", ";
		}
	if (between[0] == ',')
		(void)printf("\n");
}

static void print_unknown(const struct info *j)
{
	char title[40];

	(void)snprintf(title, sizeof(title), "UNKNOWN TO 1.%u", j->minor);
	if (j->unknown.count > 0)
		print_totals(title, &j->unknown);
	else if (j->minor != 0)
		(void)printf("\nKubernetes 1.%u can read all stored objects\n",
		             j->minor);
}

static const char *condition_of(const struct info *j)
{
	if (j->file.ours || has_losses(j))
		return verdict_word(j->file.verdict);
	return "intact, but not compared with any member";
}

/* Print the data loss or WAL status. This applies only to a database without a
 * snapshot's checksum, such as a member's own file. */
static void print_losses(const struct info *j)
{
	AUTO(buf_close) struct buf lines = BUF_INIT(BUF_MAX_TEXT);

	member_db_list_losses(&j->d.in.member, "  data loss     ", &lines);
	if (lines.len > 0)
		(void)fputs(lines.data, stdout);
	else if (!j->d.in.has_digest)
		(void)printf("  WAL           %s\n", j->d.in.member.wal_note);
}

static void print_node(const struct catalog_node *n)
{
	char label[ESCAPE_MAX];

	if (n->name[0] != '\0')
		(void)printf("  node files    %s%s%s\n",
		             catalog_node_label(n, label),
		             n->missing[0] != '\0' ? "; they lack " : "",
		             SHOWN_NAME(n->missing));
}

static void print_biggest(const struct info *j)
{
	char key[1024];

	(void)printf("\nBIGGEST\n");
	for (int i = 0; i < BIGGEST && j->biggest[i].key_len > 0; i++) {
		str_copy_upto(key, sizeof(key), j->biggest[i].key,
		              j->biggest[i].key_len);
		(void)printf("%10s  %s\n", SHOWN_BYTES(j->biggest[i].value_len),
		             SHOWN_NAME(key));
	}
}

static void print_text(const struct info *j)
{
	const struct db_check_summary *s = &j->d.in.image.sum;

	(void)printf("%s: %s\n", SHOWN_NAME(j->d.in.path),
	             j->d.in.is_stored ? file_type_text(j->d.in.form)
	                               : "replayed to the revision below");
	(void)printf("  taken         %s%s; %s\n",
	             SHOWN_TIME(j->file.taken * CLOCK_NS),
	             j->file.taken_by == CATALOG_BY_MTIME
	             ? " (file modification time)" : "", condition_of(j));
	print_losses(j);
	(void)printf("  hash          %08x\n", s->status_hash);
	(void)printf("  revision      %" PRIu64, s->revision);
	if (s->compact_revision >= 0)
		(void)printf(", compacted at %" PRId64, s->compact_revision);
	(void)printf("\n");
	(void)printf("  keys          %" PRIu64 " live (%s); %" PRIu64 " rows, "
	             "including %" PRIu64 " tombstones; %" PRIu64 " in all "
	             "buckets\n", s->rows.live_keys, SHOWN_BYTES(j->bytes),
	             s->rows.rows, s->rows.tombstones, s->entries);
	(void)printf("  size          %s, including %s of free pages\n",
	             SHOWN_BYTES(s->pages * s->page_size),
	             SHOWN_BYTES(s->free_pages * s->page_size));
	if (s->cluster_version[0] != '\0')
		(void)printf("  etcd          cluster version %s (members may "
		             "be newer)%s%s\n", SHOWN_NAME(s->cluster_version),
		             s->storage_version[0] != '\0' ? ", storage " : "",
		             SHOWN_NAME(s->storage_version));
	print_members(&j->d.in.image);
	print_node(&j->file.files);
	(void)printf("  leases        %" PRIu64 "\n", s->leases);
	if (s->alarms > 0)
		(void)printf("  alarms        %" PRIu64 "\n", s->alarms);
	(void)printf("\n%-15s  %8s  %10s\n", "BUCKET", "ENTRIES", "SIZE");
	for (unsigned i = 0; i < s->n_buckets; i++)
		(void)printf("%-15s  %8" PRIu64 "  %10s\n",
		             SHOWN_NAME(s->buckets[i].name),
		             s->buckets[i].entries,
		             SHOWN_BYTES(s->buckets[i].bytes));
	print_totals("RESOURCE", &j->kinds);
	print_totals("NAMESPACE", &j->spaces);
	print_biggest(j);
	print_unknown(j);
}

/* ---- as JSON ---- */

static void write_count(struct jsonout *o, const char *name, uint64_t count,
                        uint64_t bytes)
{
	jsonout_object(o, NULL);
	jsonout_str(o, "name", name);
	jsonout_u64(o, "count", count);
	jsonout_u64(o, "bytes", bytes);
	jsonout_end(o);
}

static void write_totals(struct jsonout *o, const char *key,
                         const struct tally *t)
{
	jsonout_list(o, key);
	for (size_t i = 0; i < t->count; i++)
		write_count(o, t->list[i].name, t->list[i].count,
		            t->list[i].bytes);
	jsonout_end(o);
}

static void write_rest(struct jsonout *o, const struct info *j)
{
	const struct db_check_summary *s = &j->d.in.image.sum;

	jsonout_list(o, "buckets");
	for (unsigned i = 0; i < s->n_buckets; i++)
		write_count(o, s->buckets[i].name, s->buckets[i].entries,
		            s->buckets[i].bytes);
	jsonout_end(o);
	write_totals(o, "resources", &j->kinds);
	write_totals(o, "namespaces", &j->spaces);
	if (j->minor != 0)
		write_totals(o, "unknown", &j->unknown);
	jsonout_list(o, "biggest");
	for (int i = 0; i < BIGGEST && j->biggest[i].key_len > 0; i++) {
		jsonout_object(o, NULL);
		jsonout_text(o, "key", j->biggest[i].key,
		             j->biggest[i].key_len);
		jsonout_u64(o, "bytes", j->biggest[i].value_len);
		jsonout_end(o);
	}
	jsonout_end(o);
}

/* The first four keys match `etcdutl snapshot status` up to etcd 3.5. */
static int print_json(const struct info *j, struct err *e)
{
	const struct db_check_summary *s = &j->d.in.image.sum;
	struct buf text = BUF_INIT((size_t)64 << 20);
	struct jsonout o = JSONOUT_INIT(&text, 1);
	char taken[CLOCK_TEXT];

	jsonout_object(&o, NULL);
	jsonout_u64(&o, "hash", s->status_hash);
	jsonout_u64(&o, "revision", s->revision);
	jsonout_u64(&o, "totalKey", s->entries);
	jsonout_u64(&o, "totalSize", s->pages * s->page_size);
	jsonout_u64(&o, "liveKeys", s->rows.live_keys);
	jsonout_u64(&o, "liveBytes", j->bytes);
	jsonout_u64(&o, "rows", s->rows.rows);
	jsonout_u64(&o, "tombstones", s->rows.tombstones);
	jsonout_i64(&o, "compactRevision", s->compact_revision);
	jsonout_u64(&o, "freePages", s->free_pages);
	jsonout_u64(&o, "pageSize", s->page_size);
	jsonout_str(&o, "form", file_type_text(j->d.in.form));
	jsonout_str(&o, "clusterVersion", s->cluster_version);
	jsonout_str(&o, "storageVersion", s->storage_version);
	jsonout_u64(&o, "members", s->members);
	jsonout_u64(&o, "leases", s->leases);
	jsonout_u64(&o, "alarms", s->alarms);
	clock_format_utc(j->file.taken * CLOCK_NS, taken);
	jsonout_str(&o, "taken", taken);
	jsonout_str(&o, "verdict", verdict_word(j->file.verdict));
	catalog_node_print(&j->file.files, &o);
	write_rest(&o, j);
	jsonout_end(&o);
	return cli_print(&text, e);
}

static int cmd_info(struct cli *cli, struct err *e)
{
	struct info j = {
		.s = cli->options, .d = DATABASE_INIT, .kinds = TALLY_INIT,
		.spaces = TALLY_INIT, .unknown = TALLY_INIT,
	};
	const struct keyspace_options o = {
		.unsorted = true, .filter = { keep_needed, &j },
	};
	AUTO(locator_close) struct locator l =
		backup_flags_locator(&j.s->backups, false, print_notice);
	struct backup_ref ref;
	int rc = 0;

	j.d.in.identity = j.s->backups.identity;
	j.d.in.target = j.s->target;
	j.d.in.reports_losses = true;
	j.d.needs_summary = true;
	if (kube_minor_wanted(j.s->for_version, &j.minor, e) < 0 ||
	    locator_find(&l, cli->args[0], &ref, e) < 0 ||
	    database_open(&j.d, &ref, &o, print_notice, e) < 0 ||
	    count(&j, e) < 0 || database_check(&j.d, e) < 0 ||
	    read_entry(&j, e) < 0)
		rc = -1;
	else if (j.s->json)
		rc = print_json(&j, e);
	else
		print_text(&j);
	if (rc == 0 && !j.s->json && j.d.in.form == FILE_TYPE_DB_BARE)
		(void)printf("\nto recover etcd from a member's database file, "
		             "see %s\n", SHOWN_RUNBOOK());
	(void)fflush(stdout);
	if (rc == 0 && check_errors_check(&j.d.in.member.losses, e) < 0)
		rc = err_wrap(e, "'%s'", j.d.in.path);
	tally_clear(&j.kinds);
	tally_clear(&j.spaces);
	tally_clear(&j.unknown);
	database_close(&j.d);
	return rc;
}

const struct cli_cmd restore_cmd_info = {
	.name = "snapshot info", .args = "[SNAPSHOT]", .max_args = 1,
	.similar = "status", .reads_backups = true,
	.help = "show the size and contents of a snapshot",
	.example = "lifeboat snapshot info latest",
	.text = "The output has the hash, revision, key count and size, as in "
	"'etcdutl snapshot status', and the space used by each kind and "
	"namespace. The whole file is verified.",
	.opts = opts, .size = sizeof(struct info_flags), .run = cmd_info,
};
