/* accidents_test.c - which deletions form an accident, and which is chosen. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <cmocka.h>

#include "restore/deletions/accidents.h"

enum { MOST = 16, SHOP = 1000, BANK, CLUSTER, THING, WIDGET, APP };

/* A deletion is its one-letter key, its second, and its other properties.  Its
 * UID is its letter, and it is in the selected namespace unless stated. */
#define AT(name, s, ...) { .key = #name, .first_ms = (s) * 1000, __VA_ARGS__ }
#define PLAIN .key_len = 1
#define NAMESPACE(n) .space = CLUSTER, .defines = n, .cause = ACCIDENT_NAMESPACE
#define CRD .space = CLUSTER, .defines = WIDGET, .cause = ACCIDENT_CRD
#define RELEASE .defines = APP, .cause = ACCIDENT_RELEASE
#define OF_APP .facts.application = APP
#define TRACKED OF_APP, .facts.is_tracked = true
#define OWNER(letter) .facts.owner = letter
#define ROUTINE .facts.is_routine = true
#define BRIEF .is_short_lived = true
#define BACK(s) .recreated = (s) * 1000 + 1
#define INFERRED .gap = 1, .late = true, .is_inferred = true

/* The result lists the accidents, newest first.  The newest candidate is marked
 * with '!' if it is evident, and otherwise with '?'. */
static const struct example {
	const char *title, *result;
	struct deletion list[MOST];
} examples[] = {
	{ "nothing", "", { { .key = NULL } } },
	{ "one command", "abc!",
	  { AT(a, 0, PLAIN), AT(b, 30, PLAIN), AT(c, 60, PLAIN) } },
	{ "two commands", "b? a", { AT(a, 0, PLAIN), AT(b, 31, PLAIN) } },
	{ "Friday and Monday", "b? a",
	  { AT(a, 0, PLAIN), AT(b, 250000, PLAIN) } },
	{ "another team", "b a!",
	  { AT(a, 0, PLAIN), AT(b, 1, .space = BANK) } },
	{ "a slow namespace", "nab!",
	  { AT(n, 0, NAMESPACE(SHOP)), AT(a, 5, ROUTINE),
	    AT(b, 9000, PLAIN) } },
	{ "revoked earlier", "nb! a",
	  { AT(a, 0, PLAIN), AT(n, 181, NAMESPACE(SHOP)), AT(b, 182, PLAIN) } },
	{ "revoked, or a slow teardown", "n? a",
	  { AT(a, 0, PLAIN), AT(n, 180, NAMESPACE(SHOP)) } },
	{ "a teardown", "rabn!",
	  { AT(r, 0, RELEASE), AT(a, 1, OF_APP, .space = CLUSTER),
	    AT(b, 25, PLAIN), AT(n, 50, NAMESPACE(SHOP)) } },
	{ "two namespaces", "m n!",
	  { AT(n, 0, NAMESPACE(SHOP)), AT(m, 1, NAMESPACE(BANK)) } },
	{ "routine deletions connect nothing", "kb? aj",
	  { AT(a, 0, PLAIN), AT(j, 9, ROUTINE), AT(x, 18, ROUTINE),
	    AT(k, 27, ROUTINE), AT(b, 36, PLAIN) } },
	{ "nor do short-lived objects", "xb? a",
	  { AT(a, 0, PLAIN), AT(x, 25, BRIEF), AT(b, 50, PLAIN) } },
	{ "not even with a namespace", "xn? a",
	  { AT(a, 0, PLAIN), AT(x, 25, BRIEF), AT(n, 50, NAMESPACE(SHOP)) } },
	{ "short-lived objects alone", "ab!",
	  { AT(a, 0, BRIEF), AT(b, 1, BRIEF) } },
	{ "a CI Pod", "a!",
	  { AT(p, 0, ROUTINE, BRIEF, .is_pod = true),
	    AT(s, 1, ROUTINE, OWNER('p')), AT(a, 2, PLAIN) } },
	{ "a hook after a reinstall", "na!",
	  { AT(n, 0, NAMESPACE(SHOP), BACK(5)), AT(a, 1, PLAIN),
	    AT(h, 9, BRIEF, .facts.is_hook = true) } },
	{ "a temporary key", "ra!",
	  { AT(r, 0, RELEASE), AT(a, 1, OF_APP),
	    AT(k, 270, BRIEF, OWNER('z')) } },
	{ "a Job after a revocation", "a?",
	  { AT(a, 0, PLAIN), AT(j, 50, ROUTINE, .is_job = true) } },
	{ "a Job before an accident", "a!",
	  { AT(j, 0, ROUTINE, .is_job = true), AT(a, 50, PLAIN) } },
	{ "a new Secret of a living owner", "a?",
	  { AT(a, 0, PLAIN), AT(s, 50, BRIEF, OWNER('z')) } },
	{ "its operator has replaced it", "a!",
	  { AT(a, 0, PLAIN), AT(s, 50, BRIEF, OWNER('z'), BACK(51)) } },
	{ "a Job long after an uninstall", "r?",
	  { AT(r, 0, RELEASE), AT(j, 3601, ROUTINE, .is_job = true) } },
	{ "a Job of a CronJob", "a!",
	  { AT(a, 0, PLAIN),
	    AT(j, 50, ROUTINE, OWNER('z'), .is_job = true) } },
	{ "a scaled-down Machine", "a? m",
	  { AT(m, 0, OWNER('z')), AT(a, 1, PLAIN) } },
	{ "an owner", "obc! a",
	  { AT(a, 0, PLAIN), AT(o, 600, PLAIN), AT(b, 700, OWNER('o')),
	    AT(c, 800, OWNER('b')) } },
	{ "owners in a circle", "ab!",
	  { AT(a, 0, OWNER('b')), AT(b, 1, OWNER('a')) } },
	{ "a volume that was released long ago", "v c!",
	  { AT(c, 0, PLAIN), AT(v, 900, OWNER('c'), .space = CLUSTER,
	                        .facts.is_volume = true) } },
	{ "a CRD", "acb!",
	  { AT(a, 0, .kind = WIDGET), AT(c, 1, CRD),
	    AT(b, 500, .kind = WIDGET, .space = BANK) } },
	{ "a prune", "x ab!",
	  { AT(a, 0, TRACKED), AT(b, 1, TRACKED, .space = BANK),
	    AT(x, 2, .space = BANK) } },
	{ "an upgrade before an uninstall", "rb! a",
	  { AT(a, 0, OF_APP), AT(r, 600, RELEASE), AT(b, 601, OF_APP) } },
	{ "a deletion after an uninstall", "a? r",
	  { AT(r, 0, RELEASE), AT(a, 600, OF_APP) } },
	{ "a second run", "r! a",
	  { AT(a, 0, PLAIN),
	    AT(r, 600, RELEASE, BACK(700), .is_undone = true) } },
	{ "a reinstallation", "r? a",
	  { AT(a, 0, PLAIN), AT(r, 600, RELEASE, BACK(700)) } },
	{ "a second run after a choice", "b? a",
	  { AT(a, 0, BACK(700)), AT(b, 600, PLAIN) } },
	{ "a quota that was in the way", "q? na",
	  { AT(n, 0, NAMESPACE(SHOP), BACK(5)), AT(a, 1, PLAIN),
	    AT(q, 9, PLAIN) } },
	{ "the next accident", "b! an",
	  { AT(a, 0, BACK(5)), AT(n, 1, NAMESPACE(SHOP), BACK(5)),
	    AT(b, 9, PLAIN) } },
	{ "an endless series", "abcdefgh?",
	  { AT(a, 0, PLAIN), AT(b, 30, PLAIN), AT(c, 60, PLAIN),
	    AT(d, 90, PLAIN), AT(e, 120, PLAIN), AT(f, 150, PLAIN),
	    AT(g, 180, PLAIN), AT(h, 210, PLAIN) } },
	{ "an owner between snapshots", "ao!",
	  { AT(a, 0, INFERRED, OWNER('o')), AT(o, 0, INFERRED),
	    AT(j, 0, INFERRED, ROUTINE) } },
	{ "two objects between snapshots", "ab?",
	  { AT(a, 0, INFERRED), AT(b, 0, INFERRED) } },
	{ "a gap ends a series", "b? a",
	  { AT(a, 0, INFERRED), AT(b, 1, PLAIN) } },
};

static size_t prepare(const struct example *x, struct deletion list[MOST])
{
	size_t count = 0;

	for (; x->list[count].key != NULL; count++) {
		struct deletion *d = &list[count];

		*d = x->list[count];
		d->key_len = 1;
		d->first = d->last = (uint64_t)d->first_ms + 1;
		d->last_ms = d->first_ms;
		d->removed = true;
		d->facts.uid = (uint64_t)d->key[0];
		d->space = d->space != 0 ? d->space : SHOP;
		d->kind = d->kind != 0 ? d->kind : THING;
		d->is_subject = d->defines == SHOP;
		d->is_selected = d->is_subject || d->space == SHOP;
	}
	return count;
}

static void group(struct accidents *a, struct deletion *list, size_t count)
{
	struct err e = ERR_INIT;

	assert_int_equal(accidents_group(a, list, count, &e), 0);
}

static void describe(struct accidents *a, char *out)
{
	bool evident;
	const struct accident *best = accidents_choose(a, &evident);

	for (size_t i = 0; i < a->count; i++) {
		if (i > 0)
			*out++ = ' ';
		for (size_t k = 0; k < a->n_deletions; k++)
			if (a->deletions[k].accident == &a->list[i])
				*out++ = a->deletions[k].key[0];
		if (best == &a->list[i])
			*out++ = evident ? '!' : '?';
	}
	*out = '\0';
}

static void deletions_are_grouped_and_chosen(void **)
{
	for (size_t i = 0; i < COUNT(examples); i++) {
		struct accidents a = { .list = NULL };
		struct deletion list[MOST];
		char result[3 * MOST];

		group(&a, list, prepare(&examples[i], list));
		describe(&a, result);
		free(a.list);
		if (strcmp(result, examples[i].result) != 0)
			fail_msg("%s: %s", examples[i].title, result);
	}
}

static void check_growth(struct deletion *list, size_t part, size_t count)
{
	struct accidents a = { .list = NULL };
	const struct deletion *start;
	char id[ACCIDENTS_ID];

	group(&a, list, part);
	if (a.count > 0) {
		start = a.list[0].start;
		(void)accidents_id(&a.list[0], id);
		group(&a, list, count);
		assert_non_null(start->accident);
		assert_ptr_equal(accidents_find(&a, id, strlen(id)),
		                 start->accident);
		assert_null(accidents_find(&a, id, strlen(id) - 1));
	}
	free(a.list);
}

static void an_id_stays_valid_as_the_log_grows(void **)
{
	for (size_t i = 0; i < COUNT(examples); i++) {
		struct deletion list[MOST];
		const size_t count = prepare(&examples[i], list);

		for (size_t part = 1; part <= count; part++)
			check_growth(list, part, count);
	}
}

static void an_unreadable_backup_may_hide_the_accident(void **)
{
	struct accidents a = { .is_incomplete = true };
	struct deletion list[MOST];
	char result[3 * MOST];

	group(&a, list, prepare(&examples[1], list));
	describe(&a, result);
	free(a.list);
	assert_string_equal(result, "abc?");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(deletions_are_grouped_and_chosen),
		cmocka_unit_test(an_id_stays_valid_as_the_log_grows),
		cmocka_unit_test(an_unreadable_backup_may_hide_the_accident),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
