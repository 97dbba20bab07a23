/* yaml_duplicates.c - finds and merges duplicate keys by sorting. */
#include "util/formats/yaml_duplicates.h"

/* The children of a map, sorted so that large maps are checked quickly. */
struct sorted {
	struct yaml_node **all;
	size_t n;
};

static int by_key(const void *a, const void *b)
{
	const struct yaml_node *x = *(struct yaml_node *const *)a;
	const struct yaml_node *y = *(struct yaml_node *const *)b;
	int d = strcmp(x->key, y->key);

	if (d != 0)
		return d;
	if (x->key_line != y->key_line)
		return x->key_line < y->key_line ? -1 : 1;
	return x->key_column < y->key_column ? -1
	       : x->key_column > y->key_column;
}

/* Cast away const. The tree is read-only for users, but is still being
 * built. */
static struct yaml_node *child(const struct yaml_node *n)
{
	return (struct yaml_node *)(uintptr_t)n;
}

static int sort(const struct yaml_node *map, struct sorted *s, struct err *e)
{
	size_t n = 0;

	for (const struct yaml_node *c = map->first; c != NULL; c = c->next)
		n++;
	*s = (struct sorted){ .n = n };
	if (n < 2)
		return 0;
	s->all = malloc(n * sizeof(struct yaml_node *));
	if (s->all == NULL)
		return err_nomem(e);
	n = 0;
	for (const struct yaml_node *c = map->first; c != NULL; c = c->next)
		s->all[n++] = child(c);
	qsort(s->all, n, sizeof(struct yaml_node *), by_key);
	return 0;
}

static bool is_duplicate(const struct sorted *s, size_t i)
{
	return i > 0 && i < s->n &&
	       strcmp(s->all[i - 1]->key, s->all[i]->key) == 0;
}

int yaml_duplicates_find(const struct yaml_node *map,
                         const struct yaml_node **before,
                         const struct yaml_node **again, struct err *e)
{
	struct sorted s;

	*before = *again = NULL;
	if (sort(map, &s, e) < 0)
		return -1;
	for (size_t i = 1; i < s.n && *again == NULL; i++)
		if (is_duplicate(&s, i)) {
			*before = s.all[i - 1];
			*again = s.all[i];
		}
	free(s.all);
	return 0;
}

static void warn(const struct yaml_notes *notes, const struct yaml_node *first,
                 const struct yaml_node *again, bool joined)
{
	char text[200];

	if (notes->report == NULL)
		return;
	(void)snprintf(text, sizeof(text),
	               joined ? "'%.100s' is merged with its duplicate at %u:%u"
	               : "'%.100s' is overridden by its duplicate at %u:%u",
	               first->key, again->key_line, again->key_column);
	notes->report(notes->arg, first->key_line, first->key_column, text);
}

static void append(struct yaml_node *to, const struct yaml_node *more)
{
	struct yaml_node *last = child(to->first);

	if (last == NULL) {
		to->first = more;
		return;
	}
	while (last->next != NULL)
		last = child(last->next);
	last->next = more;
}

/* Merge the later duplicates into the first. Their keys are set to NULL, which
 * marks them for removal. */
static int join(struct yaml_node **same, size_t n,
                const struct yaml_notes *notes, struct err *e)
{
	struct yaml_node *first = same[0];
	bool joined = false;

	for (size_t i = 1; i < n; i++) {
		struct yaml_node *again = same[i];
		bool maps = first->kind == YAML_MAP && again->kind == YAML_MAP;

		warn(notes, first, again, maps);
		if (maps) {
			append(first, again->first);
			joined = true;
		} else {
			const struct yaml_node *next = first->next;

			*first = *again;
			first->next = next;
		}
		again->key = NULL;
	}
	return joined ? yaml_duplicates_merge(first, notes, e) : 0;
}

static void drop_marked(struct yaml_node *map)
{
	const struct yaml_node **at = &map->first;

	while (*at != NULL)
		if ((*at)->key == NULL)
			*at = (*at)->next;
		else
			at = &child(*at)->next;
}

int yaml_duplicates_merge(struct yaml_node *map, const struct yaml_notes *notes,
                          struct err *e)
{
	struct sorted s;
	int rc = 0;

	if (sort(map, &s, e) < 0)
		return -1;
	for (size_t i = 0, n; i < s.n && rc == 0; i += n) {
		for (n = 1; is_duplicate(&s, i + n); n++)
			;
		if (n > 1)
			rc = join(s.all + i, n, notes, e);
	}
	free(s.all);
	drop_marked(map);
	return rc;
}
