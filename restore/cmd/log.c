/* log.c - `log`: list the entries of the change log. */
#include "restore/cmd/commands.h"

#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "backup/changelog/recovery_points.h"
#include "backup/datadir/time_parse.h"
#include "backup/query/change_summary.h"
#include "backup/query/selector.h"
#include "backup/snapshot/locator.h"
#include "backup/snapshot/timeline_select.h"
#include "backup/store/local_store.h"
#include "backup/store/store_url.h"
#include "restore/conf/print_notice.h"
#include "restore/conf/settings.h"
#include "util/base/clock.h"
#include "util/base/colour.h"
#include "util/base/escape.h"
#include "util/base/interrupt.h"
#include "util/base/str.h"
#include "util/formats/jsonout.h"

/* The change log of an idle etcd may be a minute behind.  An open-ended request
 * gets a warning only if the log ends earlier than this. */
enum { STALE_MS = 120000 };

struct query {
	const struct settings *s;
	struct selector pick;
	struct time_parse_range range;  /* requested */
	int64_t now_ms;
	struct store *store;
	const struct catalog *snapshots;        /* of the store */
	struct recovery_points points;
	const struct timelines_one *timeline;   /* that is being printed */
	struct age_keys own;            /* decrypt the change log */
	struct buf line;                /* JSON output */
	uint64_t printed;               /* the last revision handled */
	/* The period that the change log files handled so far span; it may have
	 * gaps. */
	int64_t first_ms, printed_ms;
	_Bool covered;                  /* some part of the range is known */
	size_t found, hidden;            /* numbers of entries */
};

/* Leases and events are hidden unless they are requested. */
static _Bool is_hidden(const struct query *j, const struct resource_key *n)
{
	return j->pick.prefix == NULL && j->pick.word[0] == '\0' &&
	       change_summary_is_routine(n);
}

static void put_time(struct jsonout *o, const char *key, int64_t ms)
{
	char time[CLOCK_TEXT];

	clock_format_utc(ms * CLOCK_MS, time);
	time[strlen(time) - 1] = '\0';  /* drop the Z */
	jsonout_fmt(o, key, "%s.%03dZ", time, (int)(ms % 1000));
}

static int print_json(struct query *j, const struct changelog_reader_item *it,
                      const struct change_summary *c, struct err *e)
{
	struct jsonout o = JSONOUT_INIT(&j->line, 0);
	char id[TIMELINE_TEXT];

	buf_clear(&j->line);
	jsonout_object(&o, NULL);
	put_time(&o, "time", it->time_ms);
	if (it->earliest_ms != 0)
		put_time(&o, "earliestTime", it->earliest_ms);
	jsonout_u64(&o, "revision", it->revision.main);
	jsonout_str(&o, "timeline", timeline_format(j->timeline->id, id));
	jsonout_str(&o, "change", c->verb);
	selector_json(&o, &c->record, &c->names);
	jsonout_bool(&o, "beingDeleted", c->ending);
	jsonout_i64(&o, "version", c->record.version);
	jsonout_u64(&o, "bytes", c->record.value_len);
	jsonout_end(&o);
	if (buf_check(&j->line, e) < 0)
		return -1;
	(void)printf("%s\n", j->line.data);
	return 0;
}

/* Such an entry is highlighted, as it deletes everything in the namespace. */
static _Bool deletes_namespace(const struct change_summary *c)
{
	return strcmp(c->names.resource, "namespaces") == 0 &&
	       (c->ending || strcmp(c->verb, "delete") == 0);
}

static void print_text(const struct changelog_reader_item *it,
                       const struct change_summary *c)
{
	char when[TIME_PARSE_TEXT], earliest[TIME_PARSE_TEXT], title[1024];
	char shown[ESCAPE_MAX];
	const enum colour colour =
		deletes_namespace(c) ? COLOUR_BAD : COLOUR_NONE;

	time_parse_format(it->time_ms, when);
	selector_title(&c->record, &c->names, title, sizeof(title));
	(void)printf("%s%s  %10" PRIu64 "  %s  %-15s  %s%s%s",
	             colour_begin(colour), when, it->revision.main,
	             c->verb, c->names.space, escape_name(title, shown),
	             c->ending ? "  is being deleted" : "",
	             colour_end(colour));
	if (it->earliest_ms != 0) {
		time_parse_format(it->earliest_ms, earliest);
		(void)printf("  (between %s and %s)", earliest, when);
	}
	(void)putchar('\n');
}

static int list_entry(struct query *j, const struct changelog_reader_item *it,
                      struct err *e)
{
	struct change_summary c;

	change_summary_read(&c, &it->revision, it->value, it->len);
	selector_note_kind(&j->pick, c.names.resource);
	if (!selector_has(&j->pick, &c.record, &c.names) &&
	    !selector_has_cluster_scoped(&j->pick, &c.names))
		return 0;
	if (is_hidden(j, &c.names)) {
		j->hidden++;
		return 0;
	}
	j->found++;
	if (j->s->json)
		return print_json(j, it, &c, e);
	if (selector_is_plain_key(&c.record))
		resource_key_clear(&c.names);
	print_text(it, &c);
	return 0;
}

/* Check whether a change is certainly after the requested range. For a change
 * that was recorded late, only a time interval is known; it is listed if that
 * interval may overlap the range. */
static _Bool is_after_range(const struct query *j,
                            const struct changelog_reader_item *it)
{
	return it->time_ms > j->range.until_ms &&
	       (it->earliest_ms == 0 || it->earliest_ms >= j->range.until_ms);
}

static int list_file(struct query *j, int fd, struct err *e)
{
	struct changelog_reader_item it = { .type = CHANGELOG_FORMAT_ROW };
	struct changelog_reader *c = NULL;
	int rc = changelog_reader_new(&c, fd, &j->own, e);

	while (rc == 0 && (rc = changelog_reader_next(c, &it, e)) == 0 &&
	       it.type != 0 && !is_after_range(j, &it)) {
		if (it.type != CHANGELOG_FORMAT_ROW ||
		    it.revision.main <= j->printed ||
		    it.time_ms < j->range.since_ms)
			continue;
		rc = interrupt_check(e);
		if (rc == 0)
			rc = list_entry(j, &it, e);
	}
	changelog_reader_free(c);
	return rc;
}

/* ---- unknown periods ---- */

static _Bool in_range(const struct query *j, int64_t from_ms, int64_t until_ms)
{
	return until_ms >= j->range.since_ms && from_ms <= j->range.until_ms;
}

/* Format the part of a period that is within the requested range. */
static void format_period(const struct query *j, int64_t from_ms,
                          int64_t until_ms, char from[TIME_PARSE_TEXT],
                          char until[TIME_PARSE_TEXT])
{
	const struct time_parse_range *r = &j->range;

	time_parse_format(from_ms > r->since_ms ? from_ms : r->since_ms, from);
	time_parse_format(until_ms < r->until_ms ? until_ms : r->until_ms,
	                  until);
}

static void warn_unknown(const struct query *j, int64_t from_ms,
                         int64_t until_ms, const char *reason)
{
	char from[TIME_PARSE_TEXT], until[TIME_PARSE_TEXT];

	if (from_ms > until_ms || until_ms <= j->range.since_ms ||
	    from_ms >= j->range.until_ms)
		return;
	format_period(j, from_ms, until_ms, from, until);
	(void)fflush(stdout);           /* keep it in order with entries */
	(void)fprintf(stderr, "warning: changes from %s to %s are unknown: "
	              "%s\n", from, until, reason);
}

/* The chain `c` (one node's consecutive change log files) starts after all
 * earlier chains ended. Warn of a gap, unless it continues at the same
 * revision, which means that nothing was written in between. */
static void check_gap(struct query *j, const struct changelog_index_chain *c)
{
	const struct timelines_one *timeline =
		recovery_points_timeline(&j->points, c);

	if (c->after != j->printed || timeline != j->timeline)
		warn_unknown(j, j->printed_ms, c->from_ms,
		             "the change log has a gap");
	else if (in_range(j, j->printed_ms, c->from_ms))
		j->covered = 1;
}

static void check_end(const struct query *j)
{
	static const char reason[] = "the change log ends earlier";

	if (j->s->until != NULL)
		warn_unknown(j, j->printed_ms, j->range.until_ms, reason);
	else if (j->found == 0 || j->now_ms - j->printed_ms > STALE_MS)
		warn_unknown(j, j->printed_ms, j->now_ms, reason);
}

/* ---- chain by chain ---- */

static int by_begin(const void *a, const void *b)
{
	const struct changelog_index_chain *x = a, *y = b;

	return (x->from_ms > y->from_ms) - (x->from_ms < y->from_ms);
}

static int list_chain(struct query *j, const struct changelog_index_chain *c,
                      struct err *e)
{
	struct changelog_index_point p = CHANGELOG_INDEX_POINT_INIT;
	struct changelog_index *l = &j->points.changes;
	int *fds = NULL, rc = 0;
	size_t n = 0;

	/* Stop just before the range, which includes its first millisecond. */
	if (j->range.since_ms > c->from_ms)
		rc = changelog_index_find(l, c, j->range.since_ms - 1,
		                          UINT64_MAX, &p, e);
	else
		p.revision = c->after;
	if (rc == 0)
		rc = changelog_index_open(l, c, p.revision, c->last, &fds, &n,
		                          e);
	for (size_t i = 0; rc == 0 && i < n; i++)
		rc = list_file(j, fds[i], e);
	free(fds);
	buf_close(&p.record);
	return rc;
}

static void announce_timeline(const struct query *j,
                              const struct timelines_one *timeline)
{
	struct buf text = BUF_INIT(BUF_MAX_LINE);

	if (j->points.timelines.count < 2 ||
	    !in_range(j, timeline->from_ms, timeline->until_ms))
		return;
	timeline_select_describe(timeline, &text);
	(void)fflush(stdout);
	(void)fprintf(stderr, "--- %s\n", text.data == NULL ? "" : text.data);
	buf_close(&text);
}

/* Several nodes may have recorded the same revisions of a timeline. */
static int add_chain(struct query *j, const struct changelog_index_chain *c,
                     struct err *e)
{
	const struct timelines_one *timeline =
		recovery_points_timeline(&j->points, c);
	const _Bool overlaps = timeline == j->timeline &&
	                       c->from_ms < j->printed_ms;

	if (j->printed_ms == 0) {
		j->first_ms = c->from_ms;
		if (j->s->since != NULL)
			warn_unknown(j, j->range.since_ms, c->from_ms,
			             "the change log starts later");
	} else if (!overlaps) {
		check_gap(j, c);
	} else if (c->after > j->printed && in_range(j, c->from_ms,
	                                             j->printed_ms)) {
		(void)fprintf(stderr, "warning: revisions %" PRIu64 " to %"
		              PRIu64 " are unknown: the change log has a gap\n",
		              j->printed + 1, c->after);
	}
	if (!overlaps)
		j->printed = c->after;
	if (timeline != j->timeline)
		announce_timeline(j, timeline);
	j->timeline = timeline;
	if (in_range(j, c->from_ms, c->until_ms)) {
		j->covered = 1;
		if (c->last > j->printed && list_chain(j, c, e) < 0)
			return -1;
	}
	if (c->last > j->printed)
		j->printed = c->last;
	if (c->until_ms > j->printed_ms)
		j->printed_ms = c->until_ms;
	return 0;
}

static int check_chain(struct query *j, const struct changelog_index_chain *c,
                       struct err *e)
{
	struct changelog_index *l = &j->points.changes;
	uint64_t from[2], to[2];

	if (!in_range(j, c->from_ms, c->until_ms))
		return 0;
	if (changelog_index_around(l, c, j->range.since_ms - 1, from, e) < 0 ||
	    changelog_index_around(l, c, j->range.until_ms, to, e) < 0)
		return -1;
	return changelog_index_check(l, c, from[0], to[1], e);
}

/* Find damaged change log files before printing, so that another node's files
 * can supply the missing changes. Damage splits a chain (changelog_index.h) in
 * two and renumbers all chains. */
static int report_damage(struct query *j, struct err *e)
{
	const struct changelog_index *l = &j->points.changes;
	struct err why = ERR_INIT;

	for (size_t i = 0; i < l->count; )
		if (check_chain(j, &l->chains[i], e) == 0)
			i++;
		else if (e->kind == ERR_CORRUPT)
			i = 0;
		else
			return -1;
	if (l->invalid.kind != ERR_NONE)
		(void)fprintf(stderr, "warning: %s\n", l->invalid.text);
	for (size_t i = 0; i < l->count; i++)
		if (l->chains[i].from_ms <= j->range.until_ms &&
		    changelog_index_check_end(l, &l->chains[i], &why) < 0)
			(void)fprintf(stderr, "warning: %s\n", why.text);
	return 0;
}

static int list_timeline(struct query *j, const struct timelines_one *timeline,
                         struct err *e)
{
	const struct changelog_index *l = &j->points.changes;

	for (size_t i = 0; i < l->count; i++)
		if (recovery_points_timeline(&j->points, &l->chains[i]) ==
		            timeline &&
		    add_chain(j, &l->chains[i], e) < 0)
			return -1;
	return 0;
}

static int fail_no_log(const struct query *j, const char *where, struct err *e)
{
	if (changelog_index_check_skipped(&j->points.changes, e) < 0)
		return -1;
	if (j->points.changes.count > 0)
		return err_set(e, ERR_MISSING,
		               "'%s' has no change log for timeline %s",
		               where, j->s->timeline);
	(void)err_set(e, ERR_MISSING, "'%s' has no change log", where);
	return err_hint(e, "'lifeboat daemon run' records one next to its "
	                "snapshots");
}

static int list_all(struct query *j, const char *where, struct err *e)
{
	const struct timeline_select_request r = { .name = j->s->timeline };
	const struct timelines *all = &j->points.timelines;
	const struct timelines_one *only = NULL;
	struct changelog_index *l = &j->points.changes;

	if (recovery_points_read(&j->points, j->store, j->snapshots, e) < 0)
		return -1;
	l->own = &j->own;
	if (l->count == 0)
		return fail_no_log(j, where, e);
	if ((r.name != NULL && timeline_select(all, &r, &only, e) < 0) ||
	    report_damage(j, e) < 0)
		return -1;
	qsort(l->chains, l->count, sizeof(*l->chains), by_begin);
	for (size_t i = 0; i < all->count; i++)
		if ((only == NULL || only == all->list[i]) &&
		    list_timeline(j, all->list[i], e) < 0)
			return -1;
	return j->timeline != NULL ? 0 : fail_no_log(j, where, e);
}

/* A URL without files below it may end in the abbreviated name of a snapshot.
 * If it does not, the result of opening it as a directory, `rc`, stands. */
static int retry_as_snapshot(struct query *j, const char *url, int rc)
{
	struct store_list files = STORE_LIST_INIT;
	char name[STORE_NAME_MAX + 1];
	struct err unused = ERR_INIT;
	struct store *parent = NULL;
	_Bool has_files = rc == 0 &&
	                  store_list(j->store, &files, &unused) == 0 &&
	                  files.count > 0;

	store_list_clear(&files);
	if (has_files || locator_open(&parent, url, name, NULL, &unused) < 0) {
		store_close(parent);
		return rc;
	}
	store_close(j->store);
	j->store = parent;
	return 0;
}

/* Open a local or remote directory, "DESTINATION:", or the store of a
 * snapshot. */
static int open_store(struct query *j, const char *text, struct err *e)
{
	char name[STORE_NAME_MAX + 1], any[PATH_MAX];
	_Bool remote = store_url_is_remote(text) &&
	            name_stem(text) == strlen(text) &&
	            !str_has_suffix(text, "/" CATALOG_LATEST);
	const char *suffix = "";
	struct stat st;
	int rc;

	if (stat(text, &st) == 0 && S_ISDIR(st.st_mode))
		return local_store_open(&j->store, text, e);
	if (remote)
		suffix = "/any";
	else if (str_has_suffix(text, ":"))
		suffix = "any";
	(void)snprintf(any, sizeof(any), "%s%s", text, suffix);
	rc = locator_open_store(&j->store, any, name, NULL, e);
	if (remote && (rc == 0 || e->kind == ERR_MISSING))
		return retry_as_snapshot(j, text, rc);
	return rc;
}

/* An empty result must not read as "nothing changed" unless that is known. */
static int summarize(const struct query *j, struct err *e)
{
	char from[TIME_PARSE_TEXT], until[TIME_PARSE_TEXT];

	(void)fflush(stdout);
	if (j->hidden > 0)
		(void)fprintf(stderr, "%zu changes to leases and events are "
		              "hidden; specify the kind to list them\n",
		              j->hidden);
	check_end(j);
	if (j->points.changes.unreadable.kind != ERR_NONE)
		return changelog_index_check_skipped(&j->points.changes, e);
	if (!j->covered) {
		time_parse_format(j->first_ms, from);
		time_parse_format(j->printed_ms, until);
		(void)err_set(e, ERR_MISSING, "the change log does not cover "
		              "the requested period");
		return err_hint(e, "it starts at %s and ends at %s", from,
		                until);
	}
	if (selector_check_kinds(&j->pick, j->found == 0, print_notice, e) < 0)
		return -1;
	if (j->found == 0) {
		format_period(j, j->first_ms, j->printed_ms, from, until);
		(void)fprintf(stderr, "the change log has no matching entries "
		              "from %s to %s\n", from, until);
	}
	return 0;
}

static struct {
	struct store *store;
	const struct catalog *snapshots;
} given;

void restore_cmd_log_read_from(struct store *store,
                               const struct catalog *snapshots)
{
	given.store = store;
	given.snapshots = snapshots;
}

int restore_cmd_log(void *config, int argc, char **argv)
{
	struct catalog snapshots = CATALOG_INIT;
	struct query j = {
		.s = config,
		.store = given.store,
		.snapshots = given.store != NULL ? given.snapshots : &snapshots,
		.points = RECOVERY_POINTS_INIT,
		.now_ms = clock_wall_ns() / CLOCK_MS,
		.line = BUF_INIT(BUF_MAX_TEXT),
		.own = AGE_KEYS_INIT,
	};
	struct err e = ERR_INIT;
	int rc = selector_parse(&j.pick, argc - 1, argv + 1,
	                        settings_namespace(j.s), &e);

	if (rc == 0)
		rc = time_parse_range(j.s->since, j.s->until, j.now_ms,
		                      &j.range, &e);
	if (rc == 0 && j.s->identity != NULL)
		rc = age_key_read(&j.own, j.s->identity, &e);
	if (rc == 0 && given.store == NULL)
		rc = open_store(&j, argv[0], &e);
	if (rc == 0 && given.store == NULL)
		rc = catalog_read(&snapshots, j.store, &e);
	if (rc == 0)
		rc = list_all(&j, argv[0], &e);
	if (rc == 0)
		rc = summarize(&j, &e);
	recovery_points_clear(&j.points);
	catalog_clear(&snapshots);
	if (j.store != given.store)
		store_close(j.store);
	age_key_clear(&j.own);
	buf_close(&j.line);
	return rc == 0 ? 0 : restore_fail(&e);
}
