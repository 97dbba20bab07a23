/* diag.c - collect, sort and print diagnostics. */
#include "cluster/config/diag.h"

#include "util/base/array.h"

__attribute__((format(printf, 6, 0)))
static void add(struct diag *n, enum diag_level level, unsigned line,
                unsigned column, const char *path, const char *fmt, va_list ap)
{
	struct diag_item *item;
	struct err why = ERR_INIT;

	if (level == DIAG_ERROR)
		n->errors++;
	else
		n->warnings++;
	if (n->count == DIAG_MAX)
		return;
	if (ARRAY_RESERVE(n->items, n->count, n->room, &why) < 0) {
		n->no_memory = true;
		return;
	}
	item = &n->items[n->count++];
	*item = (struct diag_item){
		.level = level, .line = line, .column = column,
	};
	STR_COPY(item->path, path);
	(void)vsnprintf(item->text, sizeof(item->text), fmt, ap);
}

void diag_add(struct diag *n, enum diag_level level, unsigned line,
              unsigned column, const char *path, const char *fmt, ...)
{
	va_list ap;

	va_start(ap, fmt);
	add(n, level, line, column, path, fmt, ap);
	va_end(ap);
}

void diag_addv(struct diag *n, enum diag_level level,
               const struct yaml_node *at, const char *path, const char *fmt,
               va_list ap)
{
	add(n, level, at == NULL ? 0 : at->line, at == NULL ? 0 : at->column,
	    path, fmt, ap);
}

static int by_position(const void *a, const void *b)
{
	const struct diag_item *x = a, *y = b;

	if (x->line != y->line)
		return x->line < y->line ? -1 : 1;
	if (x->column != y->column)
		return x->column < y->column ? -1 : 1;
	return strcmp(x->text, y->text) != 0 ? strcmp(x->text, y->text)
	       : strcmp(x->path, y->path);
}

int diag_finish(struct diag *n, struct err *e)
{
	if (n->no_memory)
		return err_nomem(e);
	ARRAY_SORT(n->items, n->count, by_position);
	return 0;
}

void diag_clear(struct diag *n)
{
	free(n->items);
	*n = (struct diag)DIAG_INIT;
}

const char *diag_word(enum diag_level level)
{
	return level == DIAG_ERROR ? "error" : "warning";
}

void diag_put(const struct diag *n, const char *key, struct jsonout *o)
{
	jsonout_list(o, key);
	for (size_t i = 0; i < n->count; i++) {
		jsonout_object(o, NULL);
		jsonout_str(o, "level", diag_word(n->items[i].level));
		jsonout_u64(o, "line", n->items[i].line);
		jsonout_u64(o, "column", n->items[i].column);
		jsonout_str(o, "path", n->items[i].path);
		jsonout_str(o, "text", n->items[i].text);
		jsonout_end(o);
	}
	jsonout_end(o);
}
