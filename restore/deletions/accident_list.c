/* accident_list.c - print accidents as a table or as JSON. */
#include "restore/deletions/accident_list.h"

#include "restore/deletions/deletion_facts.h"
#include "util/base/shown.h"
#include "util/base/str.h"

enum { NAMED_MAX = 3, OUTPUT_MAX = 256 << 20 };

static const char *const causes[] = {
	[ACCIDENT_OBJECTS] = "objects", [ACCIDENT_OWNER] = "owner",
	[ACCIDENT_RANGE] = "range", [ACCIDENT_RELEASE] = "release",
	[ACCIDENT_APPLICATION] = "application", [ACCIDENT_CRD] = "crd",
	[ACCIDENT_NAMESPACE] = "namespace",
};

/* `n` receives the names of the accident's head. */
static const char *name_of(const struct accident *one, struct resource_key *n)
{
	const struct deletion *d = one->head;

	(void)deletion_facts_key(d, n);
	if (one->cause == ACCIDENT_RELEASE ||
	    (one->cause == ACCIDENT_APPLICATION && d->defines == 0))
		return d->facts.application_name;
	return one->cause == ACCIDENT_OBJECTS || d->kind == 0 ? "" : n->name;
}

static bool is_short_lived(const struct accident *one)
{
	for (const struct deletion *d = one->start; d != NULL; d = d->next)
		if (!d->is_short_lived)
			return false;
	return true;
}

static bool is_folded(const struct accident *one)
{
	return one->cause == ACCIDENT_NAMESPACE && one->subject == NULL &&
	       is_short_lived(one);
}

const struct accident *accident_list_end(const struct accident_choice *c)
{
	size_t rows = 0;

	for (size_t i = 0; c->q->undo.since == NULL && i < c->all.count; i++)
		if (c->all.list[i].selected > 0 &&
		    !is_folded(&c->all.list[i]) && rows++ == ACCIDENT_LIST_MAX)
			return &c->all.list[i];
	return NULL;
}

static void print_members(FILE *out, const struct accident *one)
{
	char text[ESCAPE_MAX];
	struct resource_key n;
	size_t count = 0;

	for (const struct deletion *d = one->start; d != NULL; d = d->next) {
		if (count++ >= NAMED_MAX)
			continue;
		(void)deletion_facts_key(d, &n);
		if (d->kind == 0)
			str_copy_upto(text, sizeof(text), d->key, d->key_len);
		else
			(void)snprintf(text, sizeof(text), "%s/%s", n.resource,
			               n.name);
		(void)fprintf(out, "%s%s", count > 1 ? ", " : "",
		              SHOWN_NAME(text));
	}
	if (count > NAMED_MAX)
		(void)fprintf(out, " and %zu more", count - NAMED_MAX);
}

void accident_list_row(FILE *out, const struct accident *one, bool is_first)
{
	const bool is_timed = !one->start->late && one->start->gap == 0;
	char id[ACCIDENTS_ID], time[CLOCK_TEXT];
	struct resource_key n;
	const char *name = name_of(one, &n);

	clock_format_ms(is_timed ? one->first_ms : one->last_ms, time);
	if (is_first)
		(void)fprintf(out, "%-16s %-*s  MISSING  CAUSE\n", "ID",
		              (int)strlen(time), "TIME");
	(void)fprintf(out, "%-16s %s  %7zu  ", accidents_id(one, id), time,
	              one->missing);
	if (one->cause != ACCIDENT_OBJECTS)
		(void)fprintf(out, "%s ", causes[one->cause]);
	if (one->cause >= ACCIDENT_RELEASE)
		(void)fputs(SHOWN_NAME(name), out);
	else
		print_members(out, one);
	if (one->head->kind != 0 && n.space[0] != '\0')
		(void)fprintf(out, " in namespace %s", SHOWN_NAME(n.space));
	(void)fputs(is_timed ? "\n" : " (exact time unknown)\n", out);
}

/* Returns the number of rows. */
static size_t print_table(const struct accident *list,
                          const struct accident *end)
{
	size_t rows = 0, folded = 0;
	struct resource_key n;

	for (const struct accident *one = list; one < end; one++)
		if (one->selected > 0 && !is_folded(one))
			accident_list_row(stdout, one, rows++ == 0);
	for (const struct accident *one = list; one < end; one++)
		if (one->selected > 0 && is_folded(one) && folded++ < NAMED_MAX)
			(void)printf("%s %s", folded > 1 ? ","
			             : "short-lived namespaces:",
			             SHOWN_NAME(name_of(one, &n)));
	if (folded > NAMED_MAX)
		(void)printf(" and %zu more", folded - NAMED_MAX);
	if (folded > 0)
		(void)printf("; -n NAME shows one\n");
	return rows + folded;
}

static void print_text(const struct accident_choice *c,
                       const struct backups_log *log, int64_t since_ms,
                       const char *command)
{
	const struct accident *end = accident_list_end(c);
	size_t count;

	for (size_t i = log->n_gaps; i-- > 0; ) {
		if (log->gaps[i].until_ms < c->all.since_ms)
			continue;
		(void)fprintf(stderr, "warning: the change log has a gap "
		              "between %s and %s; only snapshots show its "
		              "deletions\n",
		              SHOWN_TIME_MS(log->gaps[i].from_ms),
		              SHOWN_TIME_MS(log->gaps[i].until_ms));
	}
	count = print_table(c->all.list,
	                    end != NULL ? end : c->all.list + c->all.count);
	if (count > 0)
		(void)printf("to undo one: %s --apply --accident ID\n",
		             command);
	else if (c->q->s.space == NULL)
		(void)printf("'lifeboat log --deletions' shows every deleted "
		             "etcd key\n");
	(void)printf("%zu possible accident%s between %s and %s%s\n", count,
	             count == 1 ? "" : "s", SHOWN_TIME_MS(since_ms),
	             SHOWN_TIME_MS(log->until_ms),
	             end != NULL ? "; --since shows older ones" : "");
}

static void put_period(struct jsonout *o, int64_t from_ms, int64_t until_ms)
{
	char text[CLOCK_TEXT];

	clock_format_utc(from_ms * CLOCK_MS, text);
	jsonout_str(o, "from", text);
	clock_format_utc(until_ms * CLOCK_MS, text);
	jsonout_str(o, "until", text);
}

static int put_accident(struct jsonout *o, const struct accident *one,
                        const char *command, struct err *e)
{
	AUTO(buf_close) struct buf line = BUF_INIT(BUF_MAX_TEXT);
	char id[ACCIDENTS_ID];
	struct resource_key n;

	jsonout_object(o, NULL);
	jsonout_str(o, "id", accidents_id(one, id));
	jsonout_str(o, "cause", causes[one->cause]);
	jsonout_str(o, "name", name_of(one, &n));
	jsonout_u64(o, "missing", one->missing);
	jsonout_bool(o, "shortLived", is_short_lived(one));
	jsonout_bool(o, "inferred", one->start->is_inferred);
	put_period(o, one->first_ms, one->last_ms);
	jsonout_bool(o, "recordedLate", one->start->late);
	jsonout_u64(o, "fromRevision", one->first);
	jsonout_u64(o, "toRevision", one->last);
	jsonout_list(o, "objects");
	for (const struct deletion *d = one->start; d != NULL; d = d->next) {
		const struct record r = deletion_facts_key(d, &n);

		if (!d->is_selected)
			continue;
		if (d->kind == 0)
			resource_key_clear(&n);
		jsonout_object(o, NULL);
		selector_json(o, &r, &n);
		jsonout_bool(o, "recreated", d->recreated != 0);
		jsonout_end(o);
	}
	jsonout_end(o);
	buf_printf(&line, "%s --accident %s --apply", command, id);
	jsonout_str(o, "command", line.data);
	jsonout_end(o);
	return buf_check(&line, e);
}

int accident_list_print(const struct accident_choice *c,
                        const struct backups_log *log, int64_t since_ms,
                        const struct buf *command, struct err *e)
{
	AUTO(buf_close) struct buf out = BUF_INIT(OUTPUT_MAX);
	const struct accident *end = accident_list_end(c);
	const int64_t limit_ms = end != NULL ? end->first_ms : c->all.since_ms;
	struct jsonout o = JSONOUT_INIT(&out, 1);

	if (buf_check(command, e) < 0)
		return -1;
	if (since_ms < limit_ms)
		since_ms = limit_ms;
	if (!c->q->s.json) {
		print_text(c, log, since_ms, command->data);
		return 0;
	}
	jsonout_object(&o, NULL);
	put_period(&o, since_ms, log->until_ms);
	jsonout_list(&o, "gaps");
	for (size_t i = log->n_gaps; i-- > 0; ) {
		jsonout_object(&o, NULL);
		put_period(&o, log->gaps[i].from_ms, log->gaps[i].until_ms);
		jsonout_end(&o);
	}
	jsonout_end(&o);
	jsonout_list(&o, "bursts");
	for (size_t i = 0; i < c->all.count && &c->all.list[i] != end; i++)
		if (c->all.list[i].selected > 0 &&
		    put_accident(&o, &c->all.list[i], command->data, e) < 0)
			return -1;
	jsonout_end(&o);
	jsonout_bool(&o, "truncated", end != NULL);
	jsonout_end(&o);
	return cli_print(&out, e);
}
