/* log_top.c - `log --top`: the kinds, objects and field managers that write
 * the most. */
#include "restore/history/log_top.h"

#include <search.h>

#include "backup/query/selector.h"
#include "util/base/shown.h"
#include "util/cli/cli_json.h"

enum { ROWS = 10 };

/* A tree is used instead of a tally, because every event is another object. */
struct writer {
	const char *name;               /* "" if unknown */
	const char *space;              /* of an object, or "" */
	uint64_t writes, bytes;
	char text[];                    /* holds both names */
};

struct ranking {
	const struct writer *rows[ROWS];
	size_t count;
};

static int by_name(const void *a, const void *b)
{
	const struct writer *x = a, *y = b;
	const int order = strcmp(x->name, y->name);

	return order != 0 ? order : strcmp(x->space, y->space);
}

static int count(void **tree, const struct writer *one, struct err *e)
{
	void *const *node = tfind(one, tree, by_name);
	const size_t name_size = strlen(one->name) + 1;
	const size_t space_size = strlen(one->space) + 1;
	struct writer *w = node != NULL ? *node : NULL;

	if (w == NULL) {
		w = calloc(1, sizeof(*w) + name_size + space_size);
		if (w == NULL)
			return err_nomem(e);
		w->name = memcpy(w->text, one->name, name_size);
		w->space = memcpy(w->text + name_size, one->space, space_size);
		if (tsearch(w, tree, by_name) == NULL) {
			free(w);
			return err_nomem(e);
		}
	}
	w->writes++;
	w->bytes += one->bytes;
	return 0;
}

int log_top_add(struct log_top *t, const struct log_print_entry *en,
                struct err *e)
{
	const struct record *r = &en->change.record;
	struct resource_key n = en->change.names;
	struct writer one = { .space = "", .bytes = r->value_len };
	char title[1024];

	if (en->change.is_plain_key)
		resource_key_clear(&n);
	selector_title(r, &n, title, sizeof(title));
	if (t->writes++ == 0)
		t->first_ms = en->item->time_ms;
	t->last_ms = en->item->time_ms;
	t->bytes += r->value_len;
	one.name = n.resource;
	if (count(&t->kinds, &one, e) < 0)
		return -1;
	one.name = en->manager != NULL ? en->manager : "";
	if (count(&t->managers, &one, e) < 0)
		return -1;
	one.name = title;
	one.space = n.space;
	return count(&t->objects, &one, e);
}

static bool ranks_before(const struct writer *a, const struct writer *b)
{
	return a->writes != b->writes ? a->writes > b->writes
	                              : a->bytes > b->bytes;
}

static void rank(const void *node, VISIT visit, void *arg)
{
	const struct writer *w = *(const struct writer *const *)node;
	struct ranking *r = arg;
	size_t i = r->count;

	if (visit != postorder && visit != leaf)
		return;
	r->count += r->count < ROWS;
	for (; i > 0 && ranks_before(w, r->rows[i - 1]); i--)
		if (i < ROWS)
			r->rows[i] = r->rows[i - 1];
	if (i < ROWS)
		r->rows[i] = w;
}

static void put_ranking(struct jsonout *o, const char *key, const void *tree)
{
	struct ranking r = { .count = 0 };

	twalk_r(tree, rank, &r);
	jsonout_list(o, key);
	for (size_t i = 0; i < r.count; i++) {
		const struct writer *w = r.rows[i];

		jsonout_object(o, NULL);
		jsonout_str(o, "name", w->name[0] != '\0' ? w->name : NULL);
		jsonout_str_if_set(o, "namespace", w->space);
		jsonout_u64(o, "writes", w->writes);
		jsonout_u64(o, "bytes", w->bytes);
		jsonout_end(o);
	}
	jsonout_end(o);
}

static int print_json(const struct log_top *t, struct err *e)
{
	struct buf text;
	struct jsonout o = cli_json_begin(&text);

	if (t->writes > 0) {
		log_print_time(&o, "from", t->first_ms);
		log_print_time(&o, "until", t->last_ms);
	}
	jsonout_u64(&o, "writes", t->writes);
	jsonout_u64(&o, "bytes", t->bytes);
	put_ranking(&o, "kinds", t->kinds);
	put_ranking(&o, "objects", t->objects);
	put_ranking(&o, "managers", t->managers);
	return cli_json_print(&o, e);
}

static void print_table(const struct log_top *t, const void *tree,
                        const char *heading, const char *unnamed)
{
	struct ranking r = { .count = 0 };

	twalk_r(tree, rank, &r);
	(void)printf("\n%8s  %5s  %10s  %s\n", "WRITES", "SHARE", "SIZE",
	             heading);
	for (size_t i = 0; i < r.count; i++) {
		const struct writer *w = r.rows[i];

		(void)printf("%8" PRIu64 "  %4.0f%%  %10s  %s%s%s\n", w->writes,
		             100.0 * (double)w->writes / (double)t->writes,
		             SHOWN_BYTES(w->bytes), w->name[0] != '\0'
		             ? SHOWN_NAME(w->name) : unnamed,
		             w->space[0] != '\0' ? " in " : "",
		             SHOWN_NAME(w->space));
	}
}

int log_top_print(const struct log_top *t, bool json, struct err *e)
{
	if (json)
		return print_json(t, e);
	if (t->writes == 0)
		return 0;
	(void)printf("%" PRIu64 " write%s, %s, from %s to %s\n", t->writes,
	             t->writes == 1 ? "" : "s", SHOWN_BYTES(t->bytes),
	             SHOWN_TIME_MS(t->first_ms), SHOWN_TIME_MS(t->last_ms));
	print_table(t, t->kinds, "KIND", "(other keys)");
	print_table(t, t->objects, "OBJECT", "");
	print_table(t, t->managers, "MANAGER", "(unknown)");
	return 0;
}

void log_top_clear(struct log_top *t)
{
	tdestroy(t->kinds, free);
	tdestroy(t->objects, free);
	tdestroy(t->managers, free);
	*t = (struct log_top){ .writes = 0 };
}
