/* snapshot.c - save and list snapshots on the hosts of a cluster. */

#include "backup/catalog/lineage.h"
#include "backup/catalog/other_tools.h"
#include "backup/catalog/timeline_select.h"
#include "backup/retention/prune_scope.h"
#include "backup/source/location.h"
#include "cluster/backups/cluster_backups.h"
#include "cluster/backups/snapshots_report.h"
#include "cluster/backups/snapshots_take.h"
#include "cluster/plan/s3_flags.h"
#include "cluster/session/cluster_flags.h"
#include "util/base/shown.h"
#include "util/formats/jsonout.h"

static int connect_hosts(struct session *session,
                         const struct cluster_flags *cluster,
                         const struct s3_flags *store, struct err *e)
{
	struct fleet_options o = cluster_flags_fleet(cluster, false);

	o.roles = CONFIG_ETCD;
	session->store = store;
	return session_open(session, cluster->file, &o, e);
}

/* ---- snapshot save: on all etcd hosts in parallel ---- */

struct cluster_save_flags {
	struct cluster_flags cluster;
	struct s3_flags store;
	char *name;
	bool accept_reset, json;
};

static const struct cli_opt save_opts[] = {
	{ CLUSTER_FLAGS_INSTEAD(cluster_save_flags) },
	{ CLI_GROUP(cluster_flags, cluster_save_flags, cluster) },
	{ .name = "name", CLI_FIELD(cluster_save_flags, name), .arg = "NAME",
	  .help = "name of the snapshot; by default it is built from the time, "
	  "node and revision" },
	{ .name = "accept-reset", CLI_FIELD(cluster_save_flags, accept_reset),
	  .help = "confirm that etcd was emptied on purpose, so that 'latest' "
	  "refers to the new data" },
	{ CLI_JSON(cluster_save_flags) },
	{ CLI_GROUP(s3_flags, cluster_save_flags, store) },
	{ .name = NULL },
};

static int cmd_save(struct cli *cli, struct err *e)
{
	const struct cluster_save_flags *s = cli->options;
	AUTO(session_close) struct session session = SESSION_INIT;
	AUTO(snapshots_report_close) struct snapshots_report r = {
		.fleet = &session.fleet, .advisor = "cluster status",
	};

	if (connect_hosts(&session, &s->cluster, &s->store, e) < 0 ||
	    snapshots_report_open(&r, e) < 0)
		return -1;
	if (s->accept_reset)
		snapshots_take_reset(&session, s->name, r.output);
	else
		snapshots_take(&session, s->name, false, r.output);
	return snapshots_report_print(&r, s->json, e);
}

/* `lifeboat snapshot save` with a cluster.yml. */
const struct cli_cmd provision_cmd_save = {
	.opts = save_opts, .size = sizeof(struct cluster_save_flags),
	.run = cmd_save,
};

/* ---- snapshot list ---- */

struct cluster_list_flags {
	struct cluster_flags cluster;
	struct s3_flags store;
	bool json;
};

static const struct cli_opt list_opts[] = {
	{ CLUSTER_FLAGS_INSTEAD(cluster_list_flags) },
	{ CLI_GROUP(cluster_flags, cluster_list_flags, cluster) },
	{ CLI_JSON(cluster_list_flags) },
	{ CLI_GROUP(s3_flags, cluster_list_flags, store) },
	{ .name = NULL },
};

struct listing {
	struct backup_set *set;
	struct catalog *all;            /* its files, without auxiliary ones */
	struct timelines timelines;
	const char **exemptions;        /* for each entry; may be NULL */
	struct other_tools others;      /* only the possible snapshots */
};

static const char *state_of(const struct catalog_entry *en)
{
	return catalog_has_verdict(en) ? verdict_word(en->verdict)
	                               : catalog_word(en->kind);
}

static const char *exemption_of(const struct listing *s,
                                const struct catalog_entry *en)
{
	const char *reason = s->exemptions[en - s->all->entries];

	return reason != NULL ? reason : "";
}

static int print_list_json(const struct listing *s, struct err *e)
{
	struct buf text = BUF_INIT((size_t)64 << 20);
	struct jsonout o = JSONOUT_INIT(&text, 1);

	jsonout_list(&o, NULL);
	for (size_t i = 0; i < s->all->count; i++) {
		const struct catalog_entry *n = &s->all->entries[i];
		const struct timelines_one *timeline =
			s->timelines.items[i].timeline;
		char time[CLOCK_TEXT], id[TIMELINE_TEXT];

		clock_format_utc(n->taken * CLOCK_NS, time);
		jsonout_object(&o, NULL);
		jsonout_str(&o, "host", cluster_backups_where(s->set, n));
		jsonout_str(&o, "file", n->name);
		jsonout_str(&o, "taken", time);
		jsonout_str(&o, "state", state_of(n));
		jsonout_u64(&o, "revision", n->revision);
		jsonout_i64(&o, "compactRevision", n->hash_compact_revision);
		jsonout_u64(&o, "hashKv", n->hash);
		jsonout_hex(&o, "clusterId", n->cluster_id);
		jsonout_str(&o, "timeline", timeline == NULL ? NULL
		            : timeline_format(timeline->id, id));
		jsonout_u64(&o, "bytes", n->size);
		jsonout_bool(&o, "pinned", n->pinned);
		jsonout_str(&o, "retentionExemption", exemption_of(s, n));
		jsonout_str(&o, "spared",
		            prune_scope_spared(exemption_of(s, n)));
		jsonout_str(&o, "note", n->note);
		jsonout_end(&o);
	}
	jsonout_end(&o);
	return cli_print(&text, e);
}

/* Return the first snapshot with the same data; later copies refer to it. */
static const struct catalog_entry *first_of(const struct listing *s,
                                            const struct catalog_entry *n)
{
	for (const struct catalog_entry *i = s->all->entries; i < n; i++)
		if (i->hash != 0 && i->hash == n->hash &&
		    i->revision == n->revision &&
		    i->cluster_id == n->cluster_id &&
		    i->hash_compact_revision == n->hash_compact_revision)
			return i;
	return n;
}

static void print_row(const struct listing *s, const struct catalog_entry *n,
                      const int width[2], int64_t now)
{
	const int64_t age_ms = now > n->taken ? (now - n->taken) * 1000 : 0;
	const struct catalog_entry *first = first_of(s, n);
	char name[ESCAPE_MAX], revision[24] = "-";

	(void)escape_name(n->name, name);
	if (n->revision != 0)
		(void)snprintf(revision, sizeof(revision), "%" PRIu64,
		               n->revision);
	(void)printf("%-*s  %s%*s  %-14s  %9s  %12s  %10s", width[0],
	             cluster_backups_where(s->set, n),
	             name, width[1] - (int)escape_width(name), "", state_of(n),
	             SHOWN_SPAN(age_ms), revision, SHOWN_BYTES(n->size));
	if (first != n)
		(void)printf("  same as on %s",
		             cluster_backups_where(s->set, first));
	(void)printf("%s%s%s%s%s\n", n->pinned ? "  pinned" : "",
	             exemption_of(s, n)[0] != '\0' ? "  " : "",
	             exemption_of(s, n),
	             n->note[0] != '\0' ? "  " : "", SHOWN_NAME(n->note));
}

/* With several timelines, a heading marks each change between them. */
static void print_heading(const struct timelines *t, size_t i)
{
	const struct timelines_one *one = t->items[i].timeline;
	char text[TIMELINE_SELECT_TEXT];

	if (t->count < 2 || (i > 0 && one == t->items[i - 1].timeline))
		return;
	(void)printf("%s\n", one == NULL ? "no timeline:"
	             : timeline_select_describe(one, text));
}

static void print_list(const struct listing *s)
{
	int64_t now = clock_wall_ns() / CLOCK_NS;
	int width[2] = { 15, 4 };

	for (size_t i = 0; i < s->all->count; i++) {
		const struct catalog_entry *en = &s->all->entries[i];
		int where = (int)strlen(cluster_backups_where(s->set, en));
		int n = (int)escape_width(SHOWN_NAME(en->name));

		width[0] = where > width[0] ? where : width[0];
		width[1] = n > width[1] ? n : width[1];
	}
	if (s->all->count == 0) {
		if (s->set->unknown == 0 && s->others.files == 0)
			(void)printf("no snapshots in " LOCATION_DIR
			             " on any host\n");
		return;
	}
	(void)printf("%-*s  %-*s  %-14s  %9s  %12s  %10s\n", width[0], "HOST",
	             width[1], "NAME", "STATE", "AGE", "REVISION", "SIZE");
	for (size_t i = 0; i < s->all->count; i++) {
		print_heading(&s->timelines, i);
		print_row(s, &s->all->entries[i], width, now);
	}
}

/* Hosts that did not respond may have newer snapshots. */
static int fail_incomplete(const struct backup_set *set,
                           const struct session *session, struct err *e)
{
	size_t asked = config_count(&session->c, CONFIG_ETCD), unknown = 0;

	if (fleet_failure(&session->fleet, CONFIG_ETCD, e) == 0)
		return 0;
	snapshots_report_errors(&session->fleet);
	for (size_t i = 0; i < asked; i++)
		unknown += set->members[i].err.kind != ERR_NONE;
	if (unknown == asked)
		return err_set(e, e->kind, "the snapshots on the hosts are "
		               "unknown: no etcd host could be queried");
	return err_set(e, e->kind, "the list is incomplete: %zu of %zu etcd "
	               "hosts could not be queried", unknown, asked);
}

/* Each host applies the retention rules to its own files. */
static int find_exemptions(struct listing *s, const struct backup_set_member *m,
                           struct err *e)
{
	AUTO(catalog_clear) struct catalog own = CATALOG_INIT;
	AUTO(prune_scope_clear) struct prune_scope scope = PRUNE_SCOPE_INIT;

	if (m->read_catalog(&own, m->store, e) < 0 ||
	    prune_scope_find(&scope, &own, NULL, e) < 0)
		return -1;
	for (size_t i = 0; i < s->all->count; i++) {
		const struct catalog_entry *en = &s->all->entries[i];

		if (en->store == m->store)
			s->exemptions[i] = prune_scope_reason(&scope, (size_t)(
				catalog_find(&own, en->name) - own.entries),
				false);
	}
	return 0;
}

/* Of the bucket, only snapshots are shown.  Equal files are shown in the order
 * of the members, which is the reverse of the catalog's. */
static void select_rows(struct listing *s)
{
	const struct backup_set_member *last =
		&s->set->members[s->set->count - 1];
	struct catalog_entry *rows = s->all->entries;
	size_t count = 0, at;

	for (size_t i = 0; i < s->all->count; i++) {
		const struct catalog_entry en = rows[i];

		if (en.kind == CATALOG_HELPER ||
		    (last->address == NULL && en.store == last->store &&
		     !catalog_has_verdict(&en)))
			continue;
		for (at = count++; at > 0 && rows[at - 1].taken == en.taken &&
		     rows[at - 1].revision == en.revision &&
		     strcmp(rows[at - 1].name, en.name) == 0; at--)
			rows[at] = rows[at - 1];
		rows[at] = en;
	}
	s->all->count = count;
}

/* The bucket may be reachable only from the hosts, so its failure is a warning.
 * The snapshots of other clusters in it get no timeline. */
static int read_listing(struct listing *s, struct session *session,
                        struct err *e)
{
	if (cluster_backups_list(&s->set, session, BACKUP_SET_ALL, e) < 0)
		return -1;
	s->all = &s->set->snapshots;
	if (other_tools_count(&s->others, s->all, NULL, e) < 0)
		return -1;
	s->others.snapshots = 0;
	select_rows(s);
	s->exemptions = calloc(s->all->count + 1, sizeof(*s->exemptions));
	if (s->exemptions == NULL)
		return err_nomem(e);
	for (size_t i = 0; i < s->set->count; i++) {
		const struct backup_set_member *m = &s->set->members[i];

		if (m->address == NULL && m->err.kind != ERR_NONE)
			reporter_warn(&session->events, m->label,
			              "cannot list snapshots: %s",
			              ERR_TEXT(&m->err));
		if (m->address != NULL && m->err.kind == ERR_NONE &&
		    find_exemptions(s, m, e) < 0)
			return -1;
	}
	if (catalog_add_timelines(s->all, &s->timelines, e) < 0)
		return -1;
	for (size_t i = 0; i < s->all->count; i++)
		if (backup_set_is_foreign(s->set,
		                          s->all->entries[i].cluster_id))
			s->timelines.items[i].cluster_id = 0;
	return lineage_build(&s->timelines, clock_wall_ns() / CLOCK_MS, e);
}

static void clear_listing(struct listing *s)
{
	free(s->exemptions);
	timelines_clear(&s->timelines);
	backup_set_free(s->set);
}

static int cmd_list(struct cli *cli, struct err *e)
{
	const struct cluster_list_flags *s = cli->options;
	AUTO(session_close) struct session session = SESSION_INIT;
	AUTO(clear_listing) struct listing l = { .timelines = TIMELINES_INIT };

	if (connect_hosts(&session, &s->cluster, &s->store, e) < 0 ||
	    read_listing(&l, &session, e) < 0)
		return -1;
	if (cli->program->is_legacy)
		l.others.files = 0;
	if (!s->json)
		print_list(&l);
	else if (print_list_json(&l, e) < 0)
		return -1;
	if (!s->json && l.others.files > 0)
		other_tools_print(&l.others, stdout);
	return fail_incomplete(l.set, &session, e);
}

/* `lifeboat snapshot list` with a cluster.yml. */
const struct cli_cmd provision_cmd_list = {
	.opts = list_opts, .size = sizeof(struct cluster_list_flags),
	.run = cmd_list,
};
