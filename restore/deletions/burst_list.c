/* burst_list.c - `undelete --list`: show the recent bursts of deletions. */
#include "restore/deletions/burst_list.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "backup/query/tally.h"
#include "restore/deletions/burst_command.h"
#include "util/base/clock.h"

enum {
	BURSTS_MAX = 20,
	NAMED_MAX = 8,                  /* a larger burst is shown as totals */
	OUTPUT_MAX = 256 << 20,
};

struct listing {
	const struct query_args *q;
	struct deletion_log log;
	struct burst_scope scope;
	struct burst bursts[BURSTS_MAX];
	size_t count;
	bool has_more;
	struct buf out;
};

/* Return the i-th deletion of the log if it is shown with the burst. */
static const struct deletion *member(const struct listing *l,
                                     const struct burst *b, size_t i,
                                     struct resource_key *n)
{
	const struct deletion *d = &l->log.list[i];

	if (d->routine || !burst_has(b, d))
		return NULL;
	/* An object that was deleted twice is shown once. */
	if (i + 1 < l->log.count && strcmp(d->key, d[1].key) == 0 &&
	    !d[1].routine && burst_has(b, d + 1))
		return NULL;
	deletion_log_names(d, n);
	return burst_is_in_scope(&l->scope, n) ? d : NULL;
}

/* ---- text ---- */

struct contents {
	struct tally lines;             /* "SCOPE\tKIND[/NAME]" */
	size_t count, recreated;
};

static int read_contents(const struct listing *l, const struct burst *b,
                         struct contents *c, struct err *e)
{
	struct resource_key n;

	for (size_t i = 0; i < l->log.count; i++) {
		const struct deletion *d = member(l, b, i, &n);

		c->count += d != NULL;
		c->recreated += d != NULL && d->recreated != 0;
	}
	for (size_t i = 0; i < l->log.count; i++) {
		char line[sizeof(n) + 16];
		bool named;

		if (member(l, b, i, &n) == NULL)
			continue;
		named = c->count <= NAMED_MAX ||
		        strcmp(n.resource, "namespaces") == 0;
		(void)snprintf(line, sizeof(line), "%s%s\t%s%s%s",
		               n.space[0] != '\0' ? "namespace " : "cluster",
		               n.space, n.resource, named ? "/" : "",
		               named ? n.name : "");
		if (tally_add(&c->lines, line, 0, e) < 0)
			return -1;
	}
	return 0;
}

static void format_contents(const struct tally *lines, struct buf *out)
{
	char scope[ESCAPE_MAX], shown[ESCAPE_MAX];

	for (size_t i = 0; i < lines->count; i++) {
		const struct tally_one *one = &lines->list[i];
		const size_t len = strcspn(one->name, "\t");

		(void)snprintf(scope, sizeof(scope), "%.*s", (int)len,
		               one->name);
		if (i > 0 && strncmp(one[-1].name, one->name, len + 1) == 0)
			buf_puts(out, ", ");
		else
			buf_printf(out, "\n  %s: ", escape_name(scope, shown));
		if (strchr(one->name + len, '/') == NULL)
			buf_printf(out, "%" PRIu64 " ", one->count);
		buf_puts(out, escape_name(one->name + len + 1, shown));
	}
}

static int format_burst(struct listing *l, const struct burst *b, struct err *e)
{
	struct contents c = { .lines = TALLY_INIT };
	char time[TIME_PARSE_TEXT];
	const int rc = read_contents(l, b, &c, e);

	time_parse_format(b->first_ms, time);
	buf_printf(&l->out, "%s%s  %zu %s deleted", b->late ? "before " : "",
	           time, c.count, c.count == 1 ? "object" : "objects");
	if (c.recreated > 0)
		buf_printf(&l->out, ", %zu recreated since", c.recreated);
	format_contents(&c.lines, &l->out);
	buf_puts(&l->out, "\n  ");
	burst_command_format(l->q, b, l->scope.space, &l->out);
	buf_puts(&l->out, "\n\n");
	tally_clear(&c.lines);
	return rc;
}

static int format_text(struct listing *l, struct err *e)
{
	char from[TIME_PARSE_TEXT], until[TIME_PARSE_TEXT];

	for (size_t i = 0; i < l->count; i++)
		if (format_burst(l, &l->bursts[i], e) < 0)
			return -1;
	time_parse_format(l->log.since_ms, from);
	time_parse_format(l->log.until_ms, until);
	if (l->has_more)
		buf_printf(&l->out, "these are the last %zu bursts up to %s; "
		           "'lifeboat log --deletions' shows older deletions\n",
		           l->count, until);
	else
		buf_printf(&l->out, "no %sdeletions of Kubernetes objects are "
		           "recorded between %s and %s, apart from routine "
		           "ones\n",
		           l->count > 0 ? "other " : "", from, until);
	if (l->count == 0 && l->scope.space == NULL)
		buf_puts(&l->out, "'lifeboat log --deletions' also shows plain "
		         "etcd keys\n");
	for (size_t i = l->log.n_gaps; i-- > 0; ) {
		time_parse_format(l->log.gaps[i].from_ms, from);
		time_parse_format(l->log.gaps[i].until_ms, until);
		(void)fprintf(stderr, "warning: the change log has a gap "
		              "between %s and %s; deletions in it are not "
		              "listed\n", from, until);
	}
	return 0;
}

/* ---- JSON ---- */

static void put_period(struct jsonout *o, int64_t from_ms, int64_t until_ms)
{
	char text[CLOCK_TEXT];

	clock_format_utc(from_ms * CLOCK_MS, text);
	jsonout_str(o, "from", text);
	clock_format_utc(until_ms * CLOCK_MS, text);
	jsonout_str(o, "until", text);
}

static int put_burst(const struct listing *l, const struct burst *b,
                     struct jsonout *o, struct err *e)
{
	struct buf command = BUF_INIT(BUF_MAX_TEXT);
	int rc;

	jsonout_object(o, NULL);
	put_period(o, b->first_ms, b->last_ms);
	jsonout_bool(o, "recordedLate", b->late);
	jsonout_u64(o, "fromRevision", b->first);
	jsonout_u64(o, "toRevision", b->last);
	jsonout_list(o, "objects");
	for (size_t i = 0; i < l->log.count; i++) {
		struct resource_key n;
		const struct deletion *d = member(l, b, i, &n);

		if (d == NULL)
			continue;
		jsonout_object(o, NULL);
		selector_json(o, &(struct record){
			.key = (const unsigned char *)d->key,
			.key_len = strlen(d->key),
		}, &n);
		jsonout_bool(o, "recreated", d->recreated != 0);
		jsonout_end(o);
	}
	jsonout_end(o);
	burst_command_format(l->q, b, l->scope.space, &command);
	rc = buf_check(&command, e);
	jsonout_str(o, "command", command.data);
	jsonout_end(o);
	buf_close(&command);
	return rc;
}

static int format_json(struct listing *l, struct err *e)
{
	struct jsonout o = JSONOUT_INIT(&l->out, 1);

	jsonout_object(&o, NULL);
	put_period(&o, l->log.since_ms, l->log.until_ms);
	jsonout_list(&o, "gaps");
	for (size_t i = l->log.n_gaps; i-- > 0; ) {
		jsonout_object(&o, NULL);
		put_period(&o, l->log.gaps[i].from_ms, l->log.gaps[i].until_ms);
		jsonout_end(&o);
	}
	jsonout_end(&o);
	jsonout_list(&o, "bursts");
	for (size_t i = 0; i < l->count; i++)
		if (put_burst(l, &l->bursts[i], &o, e) < 0)
			return -1;
	jsonout_end(&o);
	jsonout_bool(&o, "truncated", l->has_more);
	jsonout_end(&o);
	buf_puts(&l->out, "\n");
	return 0;
}

/* ---- the command ---- */

static int find_bursts(struct listing *l, struct err *e)
{
	struct burst b = { .first = UINT64_MAX };

	if (backups_list(l->log.backups, e) < 0 ||
	    deletion_log_open(&l->log, 0, e) < 0)
		return -1;
	if (l->log.newest == 0) {
		(void)err_set(e, ERR_MISSING, "the backups have no change log "
		              "that continues a snapshot");
		return err_hint(e, "'lifeboat diff' shows what was deleted "
		                "between two snapshots");
	}
	for (;;) {
		if (burst_search(&l->log, &l->scope, b.first, &b, e) < 0)
			return -1;
		l->has_more = b.first != 0;
		if (!l->has_more || l->count == BURSTS_MAX)
			return 0;
		l->bursts[l->count++] = b;
	}
}

int burst_list_print(const struct query_args *q, struct object_export *reader,
                     struct err *e)
{
	struct backups backups = {
		.set = q->refs[0].set, .identity = q->s.backups.identity,
		.prefix = reader->prefix,
	};
	struct listing l = {
		.q = q, .scope.space = query_flags_namespace(&q->s),
		.log = { .backups = &backups, .reader = reader },
		.out = BUF_INIT(OUTPUT_MAX),
	};
	int rc;

	l.log.space = l.scope.space;
	rc = find_bursts(&l, e);
	if (rc == 0)
		rc = q->s.json ? format_json(&l, e) : format_text(&l, e);
	if (rc == 0)
		rc = buf_check(&l.out, e);
	if (rc == 0)
		(void)fputs(l.out.data, stdout);
	buf_close(&l.out);
	deletion_log_close(&l.log);
	return rc;
}
