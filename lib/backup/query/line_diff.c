/* line_diff.c - list the lines in which two texts differ. */
#include "backup/query/line_diff.h"

/* The table's size limit.  It also keeps the values within 16 bits. */
enum { CELLS_MAX = 4 << 20 };

struct lines {
	struct line_diff_line *at;
	size_t count;
};

static size_t line_len(const char *text)
{
	const size_t len = strcspn(text, "\n");

	return len + (text[len] == '\n');
}

/* Return an array for the caller to free, or NULL if memory has run out. */
static struct line_diff_line *split(const char *text, size_t *out_count)
{
	struct line_diff_line *all;
	size_t count = 0;

	for (const char *at = text; *at != '\0'; at += line_len(at))
		count++;
	all = calloc(count + 1, sizeof(*all));
	for (size_t i = 0; all != NULL && i < count; text += all[i++].len)
		all[i] = (struct line_diff_line){
			.text = text, .len = line_len(text), .number = i + 1,
		};
	*out_count = count;
	return all;
}

static bool is_same(const struct line_diff_line *a,
                    const struct line_diff_line *b)
{
	return a->len == b->len &&
	       (a->len == 0 || memcmp(a->text, b->text, a->len) == 0);
}

static void trim_common(struct lines *a, struct lines *b)
{
	while (a->count > 0 && b->count > 0 && is_same(a->at, b->at)) {
		*a = (struct lines){ a->at + 1, a->count - 1 };
		*b = (struct lines){ b->at + 1, b->count - 1 };
	}
	while (a->count > 0 && b->count > 0 &&
	       is_same(&a->at[a->count - 1], &b->at[b->count - 1])) {
		a->count--;
		b->count--;
	}
}

/* Cell (i, k) gets the length of the longest common subsequence of the lines
 * from a[i] and from b[k] on. */
static void fill_table(uint16_t *table, struct lines a, struct lines b)
{
	const size_t width = b.count + 1;

	for (size_t i = a.count; i-- > 0; )
		for (size_t k = b.count; k-- > 0; ) {
			uint16_t *cell = &table[i * width + k];

			if (is_same(&a.at[i], &b.at[k]))
				*cell = (uint16_t)(cell[width + 1] + 1);
			else
				*cell = cell[width] > cell[1] ? cell[width]
				                              : cell[1];
		}
}

static int report(struct lines a, struct lines b, line_diff_fn fn, void *arg,
                  struct err *e)
{
	const size_t width = b.count + 1;
	size_t i = 0, k = 0;

	if (a.count + 1 <= CELLS_MAX / (b.count + 1)) {
		uint16_t *table = calloc(a.count + 1, width * sizeof(*table));

		if (table == NULL)
			return err_nomem(e);
		fill_table(table, a, b);
		while (i < a.count && k < b.count) {
			const uint16_t *cell = &table[i * width + k];

			if (is_same(&a.at[i], &b.at[k])) {
				i++;
				k++;
			} else if (cell[width] >= cell[1]) {
				fn(arg, false, &a.at[i++]);
			} else {
				fn(arg, true, &b.at[k++]);
			}
		}
		free(table);
	}
	while (i < a.count)
		fn(arg, false, &a.at[i++]);
	while (k < b.count)
		fn(arg, true, &b.at[k++]);
	return 0;
}

int line_diff_run(const char *before, const char *after, line_diff_fn fn,
                  void *arg, struct err *e)
{
	struct lines a, b;
	AUTO_FREE struct line_diff_line *old = split(before, &a.count);
	AUTO_FREE struct line_diff_line *new = split(after, &b.count);

	if (old == NULL || new == NULL)
		return err_nomem(e);
	a.at = old;
	b.at = new;
	trim_common(&a, &b);
	return report(a, b, fn, arg, e);
}
