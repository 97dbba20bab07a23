/* yaml.h - parses YAML into a tree whose nodes record their source position.
 *
 * Input is limited to BUF_MAX_CONFIG bytes, YAML_DEPTH_MAX levels and
 * YAML_NODES_MAX nodes. It must be UTF-8, or UTF-16 with a byte order mark. The
 * strict functions accept one document without tags, anchors, aliases or
 * duplicate keys. All messages start with "'file':line:column: ". */
#pragma once

#include "util/base/err.h"

enum { YAML_DEPTH_MAX = 32, YAML_NODES_MAX = 100000 };
enum yaml_kind { YAML_MAP, YAML_LIST, YAML_SCALAR };

struct yaml_node {
	enum yaml_kind kind;
	unsigned line, column;          /* 1-based */
	const char *key;                /* in a map, else NULL */
	unsigned key_line, key_column;
	const char *text;               /* of a scalar; "" when empty */
	bool quoted;                    /* a quoted scalar is never null */
	const struct yaml_node *first;  /* child of a map or list */
	const struct yaml_node *next;   /* sibling */
};

struct yaml;

int yaml_read(struct yaml **out, const char *path, struct err *e) MUST_USE;
/* `name` is the file name to use in messages. */
int yaml_parse(struct yaml **out, const char *name, const char *text,
               size_t len, struct err *e) MUST_USE;

/* Receives warnings about constructs that may surprise the file's author.
 * `report` may be NULL. */
struct yaml_notes {
	void (*report)(void *arg, unsigned line, unsigned column,
	               const char *text);
	void *arg;
};
/* Read a file as leniently as RKE or kubectl would. For a duplicate key, maps
 * are merged, and otherwise the last value wins. Documents after the first are
 * ignored, Unicode spaces are ordinary text, and anchors, aliases and "<<"
 * merge keys are supported. */
int yaml_read_loose(struct yaml **out, const char *path,
                    const struct yaml_notes *notes, struct err *e) MUST_USE;
int yaml_parse_loose(struct yaml **out, const char *name, const char *text,
                     size_t len, const struct yaml_notes *notes,
                     struct err *e) MUST_USE;

void yaml_free(struct yaml *c);
/* Free a document at the end of its scope; see AUTO(). */
#define AUTO_YAML AUTO(yaml_free_at)
static inline void yaml_free_at(struct yaml **c)
{
	yaml_free(*c);
}
/* An empty file has an empty map as its root. */
const struct yaml_node *yaml_root(const struct yaml *c);
/* Return the child with that key, or NULL. */
const struct yaml_node *yaml_get(const struct yaml_node *map, const char *key);
/* Return the text of the scalar with that key, or "" if there is none. */
const char *yaml_text(const struct yaml_node *map, const char *key);
/* Return the first item of the list or map with that key, or NULL. */
const struct yaml_node *yaml_first(const struct yaml_node *map,
                                   const char *key);
/* Return whether `n` is an unquoted scalar that is empty, "null" or "~". */
bool yaml_is_null(const struct yaml_node *n);
/* Set ERR_USAGE with the position of `at`, or of its key if it has one. */
__attribute__((format(printf, 4, 5)))
int yaml_error(const struct yaml *c, const struct yaml_node *at, struct err *e,
               const char *fmt, ...);
