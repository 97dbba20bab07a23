/* diag.h - errors and warnings about a file, each with its position.
 *
 * All problems are reported together, so adding one never stops the caller. */
#pragma once

#include "util/formats/jsonout.h"
#include "util/formats/yaml.h"

enum diag_level { DIAG_ERROR, DIAG_WARNING };
enum { DIAG_MAX = 1000, DIAG_PATH = 160 };

struct diag_item {
	enum diag_level level;
	unsigned line, column;          /* 1-based; 0 if there is no position */
	char path[DIAG_PATH];           /* "nodes[1].role", or "" */
	char text[ERR_TEXT_MAX];
};

struct diag {
	struct diag_item *items;
	size_t count, room;
	size_t errors, warnings;        /* including those beyond DIAG_MAX */
	bool no_memory;
};
#define DIAG_INIT { .items = NULL }

__attribute__((format(printf, 6, 7)))
void diag_add(struct diag *n, enum diag_level level, unsigned line,
              unsigned column, const char *path, const char *fmt, ...);
/* Like diag_add(), at the position of a YAML node; `at` may be NULL. */
__attribute__((format(printf, 5, 0)))
void diag_addv(struct diag *n, enum diag_level level,
               const struct yaml_node *at, const char *path, const char *fmt,
               va_list ap);
/* Sort by position. Fails with ERR_SYS if memory ran out earlier. */
int diag_finish(struct diag *n, struct err *e) MUST_USE;
void diag_clear(struct diag *n);
/* Write the diagnostics as a JSON array. */
void diag_put(const struct diag *n, const char *key, struct jsonout *o);
/* Return "error" or "warning". */
const char *diag_word(enum diag_level level);
