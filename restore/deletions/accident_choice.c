/* accident_choice.c - select accidents by ID, by evidence or by asking. */
#include "restore/deletions/accident_choice.h"

#include "backup/datadir/time_parse.h"
#include "restore/deletions/accident_list.h"
#include "restore/deletions/deletion_facts.h"
#include "util/base/shown.h"
#include "util/base/str.h"

enum { OTHERS_MAX = 5 };

int accident_choice_open(struct accident_choice *c, const struct query_args *q,
                         struct err *e)
{
	const char *ids = q->undo.accident;
	struct time_parse_range range;

	c->q = q;
	c->ids = ids;
	if (ids != NULL && (strchr(ids, '-') == NULL ||
	                    ids[strspn(ids, "0123456789abcdef-,")] != '\0'))
		return err_set(e, ERR_USAGE, "--accident needs an ID from "
		               "'lifeboat undelete --list', such as 232-5f1c");
	if (time_parse_range(q->undo.since, NULL, clock_wall_ns() / CLOCK_MS,
	                     &range, e) < 0)
		return -1;
	c->all.since_ms = ids == NULL ? range.since_ms : 0;
	return 0;
}

int64_t accident_choice_limit_ms(const struct accident_choice *c,
                                 int64_t until_ms)
{
	if (c->ids != NULL || c->q->undo.since != NULL)
		return c->all.since_ms;
	return until_ms - ACCIDENTS_SEARCH_MS;
}

const struct accident *accident_choice_oldest(struct accident_choice *c)
{
	const struct accident *oldest = NULL;
	const char *at = c->ids, *id;
	size_t len;

	if (c->q->undo.list)
		return accident_list_end(c);
	for (size_t i = 0; at == NULL && i < c->all.count; i++)
		if (c->all.list[i].subject != NULL)
			return &c->all.list[i];
	while (at != NULL && str_list_next(&at, ",", &id, &len)) {
		struct accident *one = accidents_find(&c->all, id, len);

		if (one == NULL)
			return NULL;
		one->is_candidate = true;
		if (oldest == NULL || one->first < oldest->first)
			oldest = one;
	}
	return oldest;
}

static void print_rows(const struct accident_choice *c, const char *heading,
                       size_t most)
{
	size_t count = 0;

	for (size_t i = 0; i < c->all.count; i++) {
		const struct accident *one = &c->all.list[i];

		if (c->ids == NULL ? !one->is_candidate
		    : one->start->is_chosen || one->selected == 0 ||
		      one->missing == 0)
			continue;
		if (count == 0)
			(void)fprintf(stderr, "%s:\n", heading);
		if (count < most)
			accident_list_row(stderr, one, count == 0);
		count++;
	}
	if (count > most)
		(void)fprintf(stderr, "and %zu more; --list shows them\n",
		              count - most);
}

/* An ID that one of several namespaces lacks is an error there. */
static int hint_alone(const struct accident_choice *c, struct err *e)
{
	if (!c->q->s.has_several_spaces)
		return -1;
	return err_hint(e, "with --accident, give only -n %.63s",
	                c->q->s.space);
}

static void print_doubt(const struct deletion *d)
{
	struct resource_key n;
	struct record r;

	if (d == NULL)
		return;
	r = deletion_facts_key(d, &n);
	(void)fprintf(stderr, "note: %s was deleted later, at %s. That looks "
	              "routine; if it is the accident, select it as "
	              "KIND/NAME\n", SHOWN_OBJECT(&r),
	              SHOWN_TIME_MS(d->first_ms));
}

static int ask(struct accident_choice *c, struct err *e)
{
	print_rows(c, "these deletions match, and some may have been "
	           "deliberate", ACCIDENT_LIST_MAX);
	print_doubt(c->all.doubt);
	c->all.doubt = NULL;
	if (!c->q->undo.yes && isatty(STDIN_FILENO) && isatty(STDERR_FILENO)) {
		(void)fprintf(stderr, "Undo which? Enter IDs, separated by "
		              "commas: ");
		if (fgets(c->text, sizeof(c->text), stdin) != NULL &&
		    strchr("\r\n", c->text[0]) == NULL) {
			c->text[strcspn(c->text, "\r\n")] = '\0';
			return 0;
		}
	}
	(void)err_set(e, ERR_REFUSED, "it is not evident which deletions are "
	              "the accident; nothing was changed");
	(void)err_hint(e, "add --accident with an ID from the list above, or "
	               "with several, separated by commas; for a "
	               "part of one, use --from-revision");
	return hint_alone(c, e);
}

static void add_chosen(struct accident_choice *c, const struct accident *one)
{
	if (c->chosen.first == 0)
		c->chosen = *one;
	if (one->subject != NULL)
		c->chosen.subject = one->subject;
	for (size_t i = 0; i < c->all.n_deletions; i++) {
		struct deletion *d = &c->all.deletions[i];

		if (d->accident != one)
			continue;
		d->is_chosen = true;
		accidents_include(&c->chosen, d);
	}
}

int accident_choice_make(struct accident_choice *c, struct err *e)
{
	const struct accident *one;
	const char *id;
	bool evident;
	size_t len;

	if (c->ids == NULL) {
		one = accidents_choose(&c->all, &evident);
		if (one == NULL)
			return 0;
		(void)accidents_id(one, c->text);
		if (!evident && ask(c, e) < 0)
			return -1;
		c->ids = c->text;
	}
	for (const char *at = c->ids; str_list_next(&at, ",", &id, &len); ) {
		one = accidents_find(&c->all, id, len);
		if (one == NULL || one->selected == 0) {
			(void)err_set(e, ERR_MISSING, "the backups have no "
			              "accident '%.*s' that matches the "
			              "selection", (int)len, SHOWN_NAME(id));
			return err_hint(e, "--list shows the IDs");
		}
		if (c->chosen.first != 0 && one->start->kind != 0 &&
		    one->start->gap != c->chosen.start->gap)
			return err_set(e, ERR_USAGE, "these accidents need "
			               "different snapshots; undo them one "
			               "after the other");
		add_chosen(c, one);
	}
	return 0;
}

void accident_choice_report(const struct accident_choice *c)
{
	if (c->ids != NULL)
		print_rows(c, "note: these are separate deletions, which are "
		           "not undone", OTHERS_MAX);
	print_doubt(c->all.doubt);
}

int accident_choice_hint(const struct accident_choice *c, struct err *e)
{
	if (c->ids != c->text || c->chosen.first == 0 || !c->q->undo.apply)
		return -1;
	(void)err_hint(e, "to select the same deletions when you repeat the "
	               "command, add --accident %s", c->ids);
	return hint_alone(c, e);
}

void accident_choice_close(struct accident_choice *c)
{
	free(c->all.list);
	*c = (struct accident_choice){ .q = NULL };
}
