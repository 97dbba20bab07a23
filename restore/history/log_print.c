/* log_print.c - print the entries of `log` as text or JSON. */
#include "restore/history/log_print.h"

#include <search.h>

#include "backup/query/selector.h"
#include "util/base/colour.h"
#include "util/base/shown.h"
#include "util/base/str.h"
#include "util/files/file.h"

enum {
	MASS_DELETION = 20,             /* deletions that make one line */
	RUN_PAUSE_MS = 1000,            /* a longer pause ends a run */
	RUN_HELD_MAX = 1 << 20,         /* so does this much held-back text */
	RUN_KINDS_SHOWN = 3,
};

static bool is_deletion(const struct log_print_entry *en)
{
	return en->item->revision.tombstone;
}

static int show_diff(struct log_print *p, const struct log_print_entry *en,
                     struct jsonout *json, struct err *e)
{
	const struct record *r = &en->change.record;

	if (en->before == NULL && (is_deletion(en) || r->version > 1)) {
		object_diff_note(json, "the previous version is not available");
		return 0;
	}
	return object_diff_show(p->diff, en->before,
	                        is_deletion(en) ? NULL : r, json, e);
}

static void print_held(struct log_print *p)
{
	if (p->text.len > 0)
		(void)fputs(p->text.data, stdout);
	buf_clear(&p->text);
}

/* ---- JSON ---- */

void log_print_time(struct jsonout *o, const char *key, int64_t ms)
{
	char time[CLOCK_TEXT];

	clock_format_utc(ms * CLOCK_MS, time);
	time[strlen(time) - 1] = '\0';  /* drop the Z */
	jsonout_fmt(o, key, "%s.%03dZ", time, (int)(ms % 1000));
}

static int print_json(struct log_print *p, const struct log_print_entry *en,
                      struct err *e)
{
	const struct change_summary *c = &en->change;
	struct jsonout o = JSONOUT_INIT(&p->text, 0);
	int rc;

	jsonout_object(&o, NULL);
	log_print_time(&o, "time", en->item->time_ms);
	if (en->item->earliest_ms != 0)
		log_print_time(&o, "earliestTime", en->item->earliest_ms);
	jsonout_u64(&o, "revision", en->item->revision.main);
	jsonout_str(&o, "timeline", SHOWN_TIMELINE(en->timeline));
	jsonout_str(&o, "change", c->verb);
	selector_json(&o, &c->record, &c->names);
	jsonout_bool(&o, "beingDeleted", c->ending);
	jsonout_i64(&o, "version", c->record.version);
	jsonout_u64(&o, "bytes", c->record.value_len);
	if (en->manager != NULL)
		jsonout_str(&o, "manager", en->manager);
	rc = p->diff != NULL ? show_diff(p, en, &o, e) : 0;
	jsonout_end(&o);
	buf_puts(&p->text, "\n");
	if (rc < 0 || buf_check(&p->text, e) < 0) {
		buf_clear(&p->text);
		return -1;
	}
	print_held(p);
	return 0;
}

/* ---- text ---- */

static void begin_line(struct buf *out, const struct changelog_reader_item *it,
                       enum colour colour, const char *verb, const char *space)
{
	buf_printf(out, "%s%s  %10" PRIu64 "  %s  %-15s  ",
	           colour_begin(colour), SHOWN_TIME_MS(it->time_ms),
	           it->revision.main, verb, SHOWN_NAME(space));
}

static void end_line(struct buf *out, const struct changelog_reader_item *it,
                     enum colour colour)
{
	buf_puts(out, colour_end(colour));
	if (it->earliest_ms != 0)
		buf_printf(out, "  (between %s and %s)",
		           SHOWN_TIME_MS(it->earliest_ms),
		           SHOWN_TIME_MS(it->time_ms));
	buf_puts(out, "\n");
}

/* Such an entry is highlighted, as it deletes everything in the namespace. */
static bool deletes_namespace(const struct log_print_entry *en,
                              const struct resource_key *n)
{
	return strcmp(n->resource, "namespaces") == 0 &&
	       (en->change.ending || is_deletion(en));
}

static void format_entry(struct buf *out, const struct log_print_entry *en,
                         const struct resource_key *n)
{
	const enum colour colour =
		deletes_namespace(en, n) ? COLOUR_BAD : COLOUR_NONE;
	char title[1024];

	begin_line(out, en->item, colour, en->change.verb, n->space);
	selector_title(&en->change.record, n, title, sizeof(title));
	buf_puts(out, SHOWN_NAME(title));
	if (en->change.ending)
		buf_puts(out, "  is being deleted");
	if (en->manager != NULL)
		buf_printf(out, "  (manager: %s)", SHOWN_NAME(en->manager));
	end_line(out, en->item, colour);
}

/* ---- mass deletions ---- */

/* Track the objects that the run marks for deletion, until it deletes them. */
static int track_mark(struct log_print_run *run, const struct resource_key *n,
                      const char *kind, bool is_deleted, struct err *e)
{
	char name[sizeof(*n)], *copy;
	char *const *node;

	(void)snprintf(name, sizeof(name), "%s/%s/%s", n->resource, n->space,
	               n->name);
	node = tfind(name, &run->marked, str_order);
	if (node != NULL && is_deleted) {
		copy = *node;
		(void)tdelete(name, &run->marked, str_order);
		free(copy);
		return tally_add(&run->completed, kind, 0, e);
	}
	if (node != NULL || is_deleted)
		return 0;
	copy = strdup(name);
	if (copy == NULL || tsearch(copy, &run->marked, str_order) == NULL) {
		free(copy);
		return err_nomem(e);
	}
	return tally_add(&run->marks, kind, 0, e);
}

/* List every kind: a single PVC that waits for its finalizer matters. */
static void format_marks(struct buf *out, const struct log_print_run *run)
{
	const char *separator = "; marked for deletion: ";

	for (size_t i = 0; i < run->marks.count; i++) {
		const struct tally_one *kind = &run->marks.list[i];
		const struct tally_one *gone =
			tally_find(&run->completed, kind->name);
		const uint64_t left =
			kind->count - (gone != NULL ? gone->count : 0);

		if (left == 0)
			continue;
		buf_printf(out, "%s%" PRIu64 " %s", separator, left,
		           SHOWN_NAME(kind->name));
		separator = ", ";
	}
}

static void clear_run(struct log_print_run *run)
{
	tally_clear(&run->kinds);
	tally_clear(&run->marks);
	tally_clear(&run->completed);
	tdestroy(run->marked, free);
	*run = (struct log_print_run){ .entries = 0 };
}

static void format_run(struct buf *out, struct log_print_run *run)
{
	struct tally *kinds = &run->kinds;

	begin_line(out, &run->first, COLOUR_BAD, "delete",
	           run->mixed_spaces ? "" : run->space);
	tally_sort(kinds);
	for (size_t i = 0; i < kinds->count && i < RUN_KINDS_SHOWN; i++) {
		buf_printf(out, "%s%" PRIu64 " %s", i > 0 ? ", " : "",
		           kinds->list[i].count,
		           SHOWN_NAME(kinds->list[i].name));
		run->deletions -= (size_t)kinds->list[i].count;
	}
	if (run->deletions > 0)
		buf_printf(out, " and %zu more", run->deletions);
	if (run->mixed_spaces)
		buf_puts(out, " in several namespaces");
	if (run->last.revision.main != run->first.revision.main)
		buf_printf(out, ", up to revision %" PRIu64,
		           run->last.revision.main);
	format_marks(out, run);
	end_line(out, &run->first, COLOUR_BAD);
}

static void end_run(struct log_print *p)
{
	if (p->run.deletions >= MASS_DELETION) {
		buf_clear(&p->text);
		format_run(&p->text, &p->run);
		if (p->others.len > 0)
			buf_puts(&p->text, p->others.data);
		p->has_merged = true;
	}
	print_held(p);
	buf_clear(&p->others);
	clear_run(&p->run);
}

/* Kubernetes marks most Pods as being deleted just before it deletes them, so
 * such updates are part of a run. */
static bool may_merge(const struct log_print *p,
                      const struct log_print_entry *en)
{
	return !p->expand && p->diff == NULL &&
	       (is_deletion(en) || en->change.ending);
}

static int extend_run(struct log_print *p, const struct log_print_entry *en,
                      const struct resource_key *n, struct err *e)
{
	const char *kind = n->resource[0] != '\0' ? n->resource : "keys";
	struct log_print_run *run = &p->run;

	if (run->entries++ == 0) {
		run->first = *en->item;
		(void)memcpy(run->space, n->space, sizeof(run->space));
	}
	run->last = *en->item;
	run->mixed_spaces |= strcmp(run->space, n->space) != 0;
	if (track_mark(run, n, kind, is_deletion(en), e) < 0)
		return -1;
	if (!is_deletion(en))
		return 0;
	run->deletions++;
	/* tally_sort() orders by size, so count that as well. */
	return tally_add(&run->kinds, kind, 1, e);
}

/* Controllers keep writing during a mass deletion, so other changes do not end
 * the run; they are listed after it.  A namespace always gets its own line. */
static int print_text(struct log_print *p, const struct log_print_entry *en,
                      struct err *e)
{
	struct resource_key n = en->change.names;
	bool merges;

	if (en->change.is_plain_key)
		resource_key_clear(&n);
	merges = may_merge(p, en) && !deletes_namespace(en, &n);
	if (deletes_namespace(en, &n) ||
	    p->text.len + p->others.len > RUN_HELD_MAX ||
	    en->item->time_ms - p->run.last.time_ms > RUN_PAUSE_MS)
		end_run(p);
	if (p->run.deletions < MASS_DELETION)
		format_entry(&p->text, en, &n);
	if (p->run.entries > 0 && !merges)
		format_entry(&p->others, en, &n);
	if (buf_check(&p->text, e) < 0 || buf_check(&p->others, e) < 0)
		return -1;
	if (merges)
		return extend_run(p, en, &n, e);
	if (p->run.entries == 0)
		print_held(p);
	return p->diff != NULL ? show_diff(p, en, NULL, e) : 0;
}

int log_print_entry(struct log_print *p, const struct log_print_entry *en,
                    struct err *e)
{
	return p->json ? print_json(p, en, e) : print_text(p, en, e);
}

void log_print_flush(struct log_print *p)
{
	end_run(p);
	(void)fflush(stdout);           /* the caller checks ferror() */
}

void log_print_close(struct log_print *p)
{
	clear_run(&p->run);
	file_wipe(&p->text);
	buf_close(&p->others);
}
