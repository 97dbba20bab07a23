/* line_diff_test.c - the lines in which two texts differ. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <cmocka.h>

#include "backup/query/line_diff.h"

enum { LINES_MAX = 3000 };

/* Each line is one letter. */
struct texts {
	char text[2][2 * LINES_MAX + 1];
	char kept[2][2 * LINES_MAX + 1];        /* reported lines are dashes */
	size_t reported;
};

static void strike(void *arg, bool added, const struct line_diff_line *line)
{
	struct texts *t = arg;

	assert_ptr_equal(line->text, t->text[added] + 2 * (line->number - 1));
	(void)memset(t->kept[added] + 2 * (line->number - 1), '-', line->len);
	t->reported++;
}

/* The lines that are not reported must be the same in both texts. */
static size_t compare(struct texts *t)
{
	const char *a = t->kept[0], *b = t->kept[1];
	struct err e = ERR_INIT;

	(void)memcpy(t->kept, t->text, sizeof(t->kept));
	t->reported = 0;
	assert_int_equal(line_diff_run(t->text[0], t->text[1], strike, t, &e),
	                 0);
	do {
		a += strspn(a, "-");
		b += strspn(b, "-");
		assert_int_equal(*a, *b++);
	} while (*a++ != '\0');
	return t->reported;
}

static void only_changed_lines_are_reported(void **)
{
	static struct texts t = {
		.text = { "a\nb\nc\nd\ne\n", "x\nb\nc\ne\ny\n" },
	};

	assert_int_equal(compare(&t), 4);
}

static void random_texts_agree_without_the_reported_lines(void **)
{
	static struct texts t;
	unsigned seed = 1;

	for (int round = 0; round < 500; round++) {
		(void)memset(&t, 0, sizeof(t));
		for (int i = 0; i < 2; i++) {
			/* The first round exceeds the table's limit. */
			const size_t count = round == 0
				? LINES_MAX : (size_t)rand_r(&seed) % 12;

			for (size_t k = 0; k < count; k++) {
				t.text[i][2 * k] = "abc"[rand_r(&seed) % 3];
				t.text[i][2 * k + 1] = '\n';
			}
		}
		(void)compare(&t);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(only_changed_lines_are_reported),
		cmocka_unit_test(random_texts_agree_without_the_reported_lines),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
