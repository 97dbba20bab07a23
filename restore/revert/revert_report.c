/* revert_report.c - print the plan and the result of a revert. */
#include "restore/revert/revert_report.h"

#include "restore/history/object_diff.h"
#include "restore/revert/revert_merge.h"
#include "util/base/shown.h"
#include "util/files/file.h"
#include "util/formats/json_edit.h"
#include "util/formats/jsonout.h"

/* The word in the plan, and that in JSON. */
static const char *const words[][2] = {
	[REVERT_UNCHANGED] = { "keep", "unchanged" },
	[REVERT_PENDING] = { "revert", "pending" },
	[REVERT_UNFINISHED] = { "finish", "unfinished" },
	[REVERT_DONE] = { "reverted", "reverted" },
	[REVERT_CONFLICT] = { "conflict", "conflict" },
	[REVERT_REJECTED] = { "rejected", "rejected" },
	[REVERT_FAILED] = { "failed", "failed" },
	[REVERT_SKIPPED] = { "skip", "skipped" },
	[REVERT_CREATED] = { "skip", "created" },
	[REVERT_DELETED] = { "skip", "deleted" },
};

#define UNDO_FORMAT "%s --revision %" PRIu64 " --to-revision %" PRIu64 \
	" --apply"

static bool is_shown(const struct revert_step *s)
{
	return s->state != REVERT_UNCHANGED || s->notes.count > 0;
}

/* An empty mapping would be shown as a field of its own. */
static int content_of(const struct json *object, struct json **out,
                      struct err *e)
{
	if (revert_merge_content(object, out, e) < 0)
		return -1;
	if (json_count(json_member(*out, "metadata")) == 0)
		json_edit_remove(*out, "metadata");
	return 0;
}

static int show_fields(const struct revert_plan *p, const struct revert_step *s,
                       struct jsonout *json, struct err *e)
{
	struct object_diff diff = { .show_secrets = p->s.show_secrets };
	AUTO_JSON struct json *live = NULL;
	AUTO_JSON struct json *merged = NULL;

	if (content_of(s->live, &live, e) < 0 ||
	    content_of(s->merged, &merged, e) < 0)
		return -1;
	return object_diff_show_decoded(&diff, live, merged, json, e);
}

static void print_title(const struct revert_step *s)
{
	(void)printf("  %s %s%s%s\n", words[s->state][0], SHOWN_STEP(s),
	             s->why.kind != ERR_NONE ? ": " : "",
	             SHOWN_NAME(s->why.text));
	for (size_t i = 0; i < s->conflicts.count; i++)
		(void)printf("    ! %s\n", SHOWN_NAME(s->conflicts.list[i]));
}

static void print_ignored(const struct tally *all)
{
	for (size_t i = 0; i < all->count; i++)
		(void)printf("%s%" PRIu64 " %s%s",
		             i == 0 ? "  left to their controllers: " : ", ",
		             all->list[i].count, SHOWN_NAME(all->list[i].name),
		             i + 1 == all->count ? "\n" : "");
}

/* The commands with the same reason are printed together. */
static void print_advice(const struct strvec *all)
{
	for (size_t i = 0; i < all->count; i++) {
		const size_t len = strcspn(all->list[i], "\n") + 1;
		size_t first = 0;

		while (strncmp(all->list[first], all->list[i], len) != 0)
			first++;
		if (first < i)
			continue;
		(void)printf("%.*s:\n", (int)len - 1, all->list[i]);
		for (size_t k = i; k < all->count; k++)
			if (strncmp(all->list[k], all->list[i], len) == 0)
				(void)printf("  %s\n",
				             SHOWN_LINES(all->list[k] + len));
	}
}

int revert_report_plan(const struct revert_plan *p, struct err *e)
{
	const size_t writes = revert_plan_count(p, REVERT_PENDING) +
	                      revert_plan_count(p, REVERT_UNFINISHED);

	(void)printf("plan for %s (context %s):\n", p->cluster.client.server,
	             SHOWN_NAME(p->cluster.client.context));
	for (size_t i = 0; i < p->count; i++) {
		const struct revert_step *s = &p->steps[i];

		if (!is_shown(s))
			continue;
		print_title(s);
		if (s->state == REVERT_PENDING &&
		    show_fields(p, s, NULL, e) < 0)
			return -1;
		for (size_t k = 0; k < s->notes.count; k++)
			(void)printf("    note: %s\n",
			             SHOWN_NAME(s->notes.list[k]));
	}
	print_ignored(&p->ignored);
	/* With writes to come, the advice follows their result. */
	if (!p->flags.apply || p->flags.dry_run || writes == 0)
		print_advice(&p->advice);
	return fflush(stdout) == 0 ? 0 : err_sys(e, "cannot print the plan");
}

void revert_report_blockers(const struct revert_plan *p)
{
	for (size_t i = 0; i < p->count; i++)
		if (p->steps[i].state == REVERT_CONFLICT ||
		    p->steps[i].state == REVERT_REJECTED)
			print_title(&p->steps[i]);
}

void revert_report_saved(const struct revert_plan *p)
{
	for (size_t i = 0; i < p->count; i++)
		if (p->steps[i].saved_as != NULL)
			(void)printf("saved the live version of %s, which the "
			             "backups may lack, in %s\n",
			             SHOWN_STEP(&p->steps[i]),
			             SHOWN_NAME(p->steps[i].saved_as));
	(void)fflush(stdout);
}

void revert_report_result(const struct revert_plan *p)
{
	bool is_first = true;

	for (size_t i = 0; i < p->count; i++) {
		const struct revert_step *s = &p->steps[i];

		if (s->state == REVERT_UNCHANGED || s->state == REVERT_DONE ||
		    s->state >= REVERT_SKIPPED)
			continue;
		(void)printf("%s", is_first ? "not reverted:\n" : "");
		print_title(s);
		is_first = false;
	}
	print_advice(&p->advice);
	for (size_t i = 0; p->first_write != 0 && i < p->undo.count; i++)
		(void)printf("%s  " UNDO_FORMAT "\n", i > 0 ? ""
		             : "to undo this revert, once the change log has "
		               "recorded it:\n", SHOWN_LINES(p->undo.list[i]),
		             p->first_write - 1, p->last_write);
}

static int put_step(const struct revert_plan *p, const struct revert_step *s,
                    struct jsonout *o, struct err *e)
{
	jsonout_object(o, NULL);
	jsonout_str(o, "resource", s->resource);
	jsonout_str(o, "namespace", s->space);
	jsonout_str(o, "name", s->name);
	jsonout_str(o, "state", words[s->state][1]);
	if (s->why.kind != ERR_NONE)
		jsonout_str(o, "reason", s->why.text);
	if (s->saved_as != NULL)
		jsonout_str(o, "savedAs", s->saved_as);
	jsonout_strings(o, "conflicts", &s->conflicts);
	jsonout_strings(o, "notes", &s->notes);
	if ((s->state == REVERT_PENDING || s->state == REVERT_DONE) &&
	    show_fields(p, s, o, e) < 0)
		return -1;
	jsonout_end(o);
	return 0;
}

static void put_commands(const struct revert_plan *p, struct jsonout *o)
{
	jsonout_list(o, "advice");
	for (size_t i = 0; i < p->advice.count; i++) {
		const char *line = p->advice.list[i];
		const size_t len = strcspn(line, "\n");

		jsonout_object(o, NULL);
		jsonout_text(o, "reason", line, len);
		jsonout_str(o, "command", line + len + 1);
		jsonout_end(o);
	}
	jsonout_end(o);
	jsonout_list(o, "undo");
	for (size_t i = 0; p->first_write != 0 && i < p->undo.count; i++)
		jsonout_fmt(o, NULL, UNDO_FORMAT, p->undo.list[i],
		            p->first_write - 1, p->last_write);
	jsonout_end(o);
}

int revert_report_json(const struct revert_plan *p, bool applied, struct err *e)
{
	AUTO(file_wipe) struct buf text = BUF_INIT(BUF_MAX_STATE);
	struct jsonout o = JSONOUT_INIT(&text, 1);

	jsonout_object(&o, NULL);
	jsonout_str(&o, "server", p->cluster.client.server);
	jsonout_bool(&o, "applied", applied);
	jsonout_list(&o, "objects");
	for (size_t i = 0; i < p->count; i++)
		if (is_shown(&p->steps[i]) &&
		    put_step(p, &p->steps[i], &o, e) < 0)
			return -1;
	jsonout_end(&o);
	jsonout_object(&o, "ignored");
	for (size_t i = 0; i < p->ignored.count; i++)
		jsonout_u64(&o, p->ignored.list[i].name,
		            p->ignored.list[i].count);
	jsonout_end(&o);
	put_commands(p, &o);
	jsonout_end(&o);
	if (buf_check(&text, e) < 0)
		return -1;
	(void)printf("%s\n", text.data);
	return 0;
}
