/* yaml_build.h - the tree builder, internal to yaml.c. */
#pragma once

#include "util/base/arena.h"
#include "util/formats/yaml.h"

struct yaml {
	struct arena arena;        /* owns all strings and nodes */
	const char *name;
	const struct yaml_node *root;
};

/* Parse the UTF-8 `text` into `c`. Parsing is strict if `notes` is NULL. */
int yaml_build(struct yaml *c, const char *text, size_t len,
               const struct yaml_notes *notes, struct err *e) MUST_USE;
/* Set ERR_USAGE, prefixed with the file name and the 1-based position. */
__attribute__((format(printf, 5, 0)))
int yaml_build_vfail(const struct yaml *c, size_t line, size_t column,
                     struct err *e, const char *fmt, va_list ap);
