/* yaml_build.c - builds the node tree from libyaml events. */
#include "util/formats/yaml_build.h"

#include <yaml.h>

#include "util/formats/yaml_duplicates.h"
#include "util/formats/yaml_errors.h"

struct level {
	struct yaml_node *node;
	const struct yaml_node **tail;
};

/* YAML anchors ("&name"), aliases ("*name") and merge keys ("<<: *name").
 *
 * Each alias gets its own copy, because merging duplicate keys modifies the
 * tree. */

struct yaml_alias {                     /* a linked list, newest first */
	const struct yaml_alias *next;
	const char *name;
	const struct yaml_node *node;
};

static int yaml_alias_mark(struct arena *a, const struct yaml_alias **all,
                           const char *name, const struct yaml_node *n,
                           struct err *e)
{
	struct yaml_alias *m = arena_alloc(a, sizeof(*m));
	const char *own = arena_text(a, name, strlen(name));

	if (m == NULL || own == NULL)
		return err_nomem(e);
	*m = (struct yaml_alias){ .next = *all, .name = own, .node = n };
	*all = m;
	return 0;
}

/* Return the node with the anchor `name`, or NULL. */
static const struct yaml_node *yaml_alias_find(const struct yaml_alias *all,
                                               const char *name)
{
	while (all != NULL && strcmp(all->name, name) != 0)
		all = all->next;
	return all == NULL ? NULL : all->node;
}

/* Return the number of nodes below `n`, and store the number of levels in
 * `depth`. Counting stops once it exceeds `max`. */
static unsigned yaml_alias_size(const struct yaml_node *n, unsigned max,
                                unsigned *depth)
{
	unsigned count = 0, deepest = 0, below;

	for (const struct yaml_node *c = n->first; c != NULL && count <= max;
	     c = c->next) {
		count += 1 + yaml_alias_size(c, max - count, &below);
		deepest = below + 1 > deepest ? below + 1 : deepest;
	}
	*depth = deepest;
	return count;
}

/* Copy the kind, text and children of `from` to `to`. */
static int yaml_alias_copy(struct arena *a, struct yaml_node *to,
                           const struct yaml_node *from, struct err *e)
{
	const struct yaml_node **tail = &to->first;

	to->kind = from->kind;
	to->text = from->text;
	to->quoted = from->quoted;
	to->first = NULL;
	for (const struct yaml_node *c = from->first; c != NULL; c = c->next) {
		struct yaml_node *n = arena_alloc(a, sizeof(*n));

		if (n == NULL)
			return err_nomem(e);
		*n = *c;
		n->next = NULL;
		*tail = n;
		tail = &n->next;
		if (yaml_alias_copy(a, n, c, e) < 0)
			return -1;
	}
	return 0;
}

/* ---- merge keys ("<<") ---- */

/* Cast away const. The tree is read-only for users, but is still being
 * built. */
static struct yaml_node *own(const struct yaml_node *n)
{
	return (struct yaml_node *)(uintptr_t)n;
}

static void copy_keys(struct yaml_node *map, const struct yaml_node *from)
{
	const struct yaml_node *next;

	for (const struct yaml_node *n = from->first; n != NULL; n = next) {
		next = n->next;
		if (yaml_get(map, n->key) != NULL)
			continue;
		own(n)->next = map->first;
		map->first = n;
	}
}

/* Add the keys that "<<" refers to, except those that `map` already has. */
static void yaml_alias_merge(struct yaml_node *map)
{
	const struct yaml_node *from = yaml_get(map, "<<");
	const struct yaml_node **at = &map->first;

	if (from == NULL || from->kind == YAML_SCALAR)
		return;
	while (*at != from)
		at = &own(*at)->next;
	*at = from->next;
	if (from->kind == YAML_MAP)
		copy_keys(map, from);
	for (const struct yaml_node *n = from->first;
	     from->kind == YAML_LIST && n != NULL; n = n->next)
		if (n->kind == YAML_MAP)
			copy_keys(map, n);
}

struct build {
	struct yaml *c;
	const char *text;
	size_t len;
	yaml_parser_t yaml;
	const struct yaml_node *root;
	struct level levels[YAML_DEPTH_MAX];
	unsigned depth, nodes, documents;
	const struct yaml_notes *notes; /* NULL selects strict parsing */
	const struct yaml_alias *aliases;
	bool end;                       /* ignore the remaining input */
	const char *key;                /* a key that awaits its value */
	unsigned key_line, key_column;
};

int yaml_build_vfail(const struct yaml *c, size_t line, size_t column,
                     struct err *e, const char *fmt, va_list ap)
{
	char reason[sizeof(e->text)];

	(void)vsnprintf(reason, sizeof(reason), fmt, ap);
	return err_set(e, ERR_USAGE, "'%.200s':%zu:%zu: %s", c->name, line,
	               column, reason);
}

__attribute__((format(printf, 4, 5)))
static int fail_mark(const struct yaml *c, yaml_mark_t at, struct err *e,
                     const char *fmt, ...)
{
	va_list ap;

	va_start(ap, fmt);
	(void)yaml_build_vfail(c, at.line + 1, at.column + 1, e, fmt, ap);
	va_end(ap);
	return -1;
}

static int fail_yaml(const struct build *b, struct err *e)
{
	const yaml_parser_t *y = &b->yaml;
	const yaml_mark_t *at = &y->problem_mark, *from = &y->context_mark;
	const struct yaml_errors w = {
		.text = b->text, .len = b->len, .problem = y->problem,
		.context = y->context != NULL ? y->context : "",
		.at = { at->line, at->column },
		.from = { from->line, from->column },
	};
	struct yaml_errors_position pos;
	char why[YAML_ERRORS_MAX];
	const char *hint;

	if (y->error == YAML_MEMORY_ERROR || y->problem == NULL)
		return err_nomem(e);
	pos = yaml_errors_explain(&w, why, &hint);
	(void)fail_mark(b->c, (yaml_mark_t){ .line = pos.line,
	                .column = pos.column }, e, "%s", why);
	return hint != NULL ? err_hint(e, "%s", hint) : -1;
}

/* Add a node to the open map or list, or as the root if none is open. */
static struct yaml_node *add(struct build *b, enum yaml_kind kind,
                             yaml_mark_t at, struct err *e)
{
	struct level *up = b->depth > 0 ? &b->levels[b->depth - 1] : NULL;
	struct yaml_node *n;

	if (b->nodes == YAML_NODES_MAX) {
		(void)fail_mark(b->c, at, e, "more than %d values",
		                YAML_NODES_MAX);
		return NULL;
	}
	n = arena_alloc(&b->c->arena, sizeof(*n));
	if (n == NULL) {
		(void)err_nomem(e);
		return NULL;
	}
	*n = (struct yaml_node){
		.kind = kind,
		.line = (unsigned)at.line + 1,
		.column = (unsigned)at.column + 1,
		.key = b->key,
		.key_line = b->key_line,
		.key_column = b->key_column,
	};
	b->key = NULL;
	b->key_line = b->key_column = 0;
	b->nodes++;
	if (up == NULL) {
		b->root = n;
		return n;
	}
	*up->tail = n;
	up->tail = &n->next;
	return n;
}

static bool wants_key(const struct build *b)
{
	return b->depth > 0 && b->key == NULL &&
	       b->levels[b->depth - 1].node->kind == YAML_MAP;
}

static int open_level(struct build *b, enum yaml_kind kind, yaml_mark_t at,
                      struct err *e)
{
	struct yaml_node *n;

	if (wants_key(b))
		return fail_mark(b->c, at, e, "a key must be a scalar");
	if (b->depth == YAML_DEPTH_MAX)
		return fail_mark(b->c, at, e, "nested deeper than %d levels",
		                 YAML_DEPTH_MAX);
	n = add(b, kind, at, e);
	if (n == NULL)
		return -1;
	b->levels[b->depth++] = (struct level){ .node = n, .tail = &n->first };
	return 0;
}

static int close_level(struct build *b, struct err *e)
{
	struct yaml_node *map = b->levels[--b->depth].node;
	const struct yaml_node *before, *again;

	if (map->kind != YAML_MAP)
		return 0;
	if (b->notes != NULL) {
		yaml_alias_merge(map);
		return yaml_duplicates_merge(map, b->notes, e);
	}
	if (yaml_duplicates_find(map, &before, &again, e) < 0)
		return -1;
	if (again == NULL)
		return 0;
	return yaml_error(b->c, again, e,
	                  "duplicate key '%.100s', first defined at %u:%u",
	                  again->key, before->key_line, before->key_column);
}

/* Expand an alias into a copy of its anchor, within the size limits. */
static int add_alias(struct build *b, const yaml_event_t *ev, struct err *e)
{
	const char *name = (const char *)ev->data.alias.anchor;
	const struct yaml_node *from = yaml_alias_find(b->aliases, name);
	unsigned size, depth;
	struct yaml_node *n;

	for (unsigned i = 0; i < b->depth; i++)
		if (b->levels[i].node == from)
			from = NULL;            /* a recursive alias */
	if (from == NULL || wants_key(b)) {
		/* Do not quote the name: it may be a password. */
		(void)fail_mark(b->c, ev->start_mark, e,
		                "'*' starts an alias that is not valid here");
		return err_hint(e, "quote a value that starts with '*'");
	}
	size = yaml_alias_size(from, YAML_NODES_MAX - b->nodes, &depth);
	if (size >= YAML_NODES_MAX - b->nodes ||
	    b->depth + depth >= YAML_DEPTH_MAX)
		return fail_mark(b->c, ev->start_mark, e, "'*%.100s' makes "
		                 "the file too large", name);
	n = add(b, from->kind, ev->start_mark, e);
	if (n == NULL)
		return -1;
	b->nodes += size;
	return yaml_alias_copy(&b->c->arena, n, from, e);
}

static int add_scalar(struct build *b, const yaml_event_t *ev, struct err *e)
{
	const unsigned char *value = ev->data.scalar.value;
	size_t len = ev->data.scalar.length, before;
	yaml_mark_t at = ev->start_mark;
	struct yaml_node *n;
	const char *text;
	char why[64];

	if (memchr(value, '\0', len) != NULL)
		return fail_mark(b->c, at, e, "unexpected NUL byte");
	text = arena_text(&b->c->arena, value, len);
	if (text == NULL)
		return err_nomem(e);
	if (ev->data.scalar.style == YAML_PLAIN_SCALAR_STYLE &&
	    b->notes == NULL &&
	    yaml_errors_odd_blank(text, &before, why, sizeof(why))) {
		at.column += before;
		return fail_mark(b->c, at, e, "%s", why);
	}
	if (wants_key(b)) {
		if (len == 0)
			return fail_mark(b->c, at, e, "empty key");
		b->key = text;
		b->key_line = (unsigned)at.line + 1;
		b->key_column = (unsigned)at.column + 1;
		return 0;
	}
	n = add(b, YAML_SCALAR, at, e);
	if (n == NULL)
		return -1;
	n->text = text;
	n->quoted = ev->data.scalar.style != YAML_PLAIN_SCALAR_STYLE;
	return 0;
}

/* Get the anchor and tag of an event. Each is NULL if absent. */
static void read_marks(const yaml_event_t *ev, const void **anchor,
                       const void **tag)
{
	*anchor = *tag = NULL;
	if (ev->type == YAML_SCALAR_EVENT) {
		*anchor = ev->data.scalar.anchor;
		*tag = ev->data.scalar.tag;
	} else if (ev->type == YAML_SEQUENCE_START_EVENT) {
		*anchor = ev->data.sequence_start.anchor;
		*tag = ev->data.sequence_start.tag;
	} else if (ev->type == YAML_MAPPING_START_EVENT) {
		*anchor = ev->data.mapping_start.anchor;
		*tag = ev->data.mapping_start.tag;
	}
}

static int check_marks(const struct build *b, const yaml_event_t *ev,
                       struct err *e)
{
	const void *anchor, *tag;
	const char *what = NULL;

	read_marks(ev, &anchor, &tag);
	if (tag != NULL)
		what = "tags (!)";
	else if (anchor != NULL && (b->notes == NULL || wants_key(b)))
		what = "anchors (&)";
	else if (ev->type == YAML_ALIAS_EVENT && b->notes == NULL)
		what = "aliases (*)";
	if (what == NULL)
		return 0;
	return fail_mark(b->c, ev->start_mark, e, "%s are not allowed here",
	                 what);
}

/* Register the event's anchor, if any, for the node that it created. */
static int keep_anchor(struct build *b, const yaml_event_t *ev, struct err *e)
{
	const struct level *up = b->depth > 0 ? &b->levels[b->depth - 1] : NULL;
	const struct yaml_node *n = b->root;
	const void *anchor, *tag;

	read_marks(ev, &anchor, &tag);
	if (anchor == NULL)
		return 0;
	if (up != NULL && ev->type != YAML_SCALAR_EVENT)
		n = up->node;
	else if (up != NULL)
		for (n = up->node->first; n->next != NULL; n = n->next)
			;
	return yaml_alias_mark(&b->c->arena, &b->aliases, anchor, n, e);
}

static void end_early(struct build *b, yaml_mark_t at)
{
	b->end = true;
	if (b->notes->report == NULL)
		return;
	b->notes->report(
		b->notes->arg, (unsigned)at.line + 1, (unsigned)at.column + 1,
		"another document starts here; only the first is used");
}

/* In lenient mode, reject a first document that is not a map. Stray text above
 * a "---" is parsed as that document, and the real contents would be
 * ignored. */
static int check_root(const struct build *b, struct err *e)
{
	if (b->notes == NULL || b->root == NULL ||
	    b->root->kind == YAML_MAP || yaml_is_null(b->root))
		return 0;
	return yaml_error(b->c, b->root, e,
	                  "expected a map of keys and values");
}

static int handle_event(struct build *b, const yaml_event_t *ev, struct err *e)
{
	if (check_marks(b, ev, e) < 0)
		return -1;
	switch (ev->type) {
	case YAML_DOCUMENT_START_EVENT:
		if (b->documents++ > 0 && b->notes != NULL)
			end_early(b, ev->start_mark);
		else if (b->documents > 1)
			return fail_mark(b->c, ev->start_mark, e,
			                 "a second document starts here; only "
			                 "one is allowed");
		return 0;
	case YAML_ALIAS_EVENT:
		return add_alias(b, ev, e);
	case YAML_SCALAR_EVENT:
		return add_scalar(b, ev, e) < 0 ? -1 : keep_anchor(b, ev, e);
	case YAML_SEQUENCE_START_EVENT:
		return open_level(b, YAML_LIST, ev->start_mark, e) < 0 ? -1
		       : keep_anchor(b, ev, e);
	case YAML_MAPPING_START_EVENT:
		return open_level(b, YAML_MAP, ev->start_mark, e) < 0 ? -1
		       : keep_anchor(b, ev, e);
	case YAML_DOCUMENT_END_EVENT:
		return check_root(b, e);
	case YAML_SEQUENCE_END_EVENT:
	case YAML_MAPPING_END_EVENT:
		return close_level(b, e);
	default:
		return 0;
	}
}

static int read_events(struct build *b, struct err *e)
{
	yaml_event_t ev;
	int rc = 0;

	while (rc == 0 && !b->end) {
		if (!yaml_parser_parse(&b->yaml, &ev))
			return fail_yaml(b, e);
		b->end = ev.type == YAML_STREAM_END_EVENT;
		rc = handle_event(b, &ev, e);
		yaml_event_delete(&ev);
	}
	return rc;
}

int yaml_build(struct yaml *c, const char *text, size_t len,
               const struct yaml_notes *notes, struct err *e)
{
	struct build b = { .c = c, .text = text, .len = len, .notes = notes };
	int rc;

	if (!yaml_parser_initialize(&b.yaml))
		return err_nomem(e);
	yaml_parser_set_encoding(&b.yaml, YAML_UTF8_ENCODING);
	yaml_parser_set_input_string(&b.yaml, (const unsigned char *)text, len);
	rc = read_events(&b, e);
	yaml_parser_delete(&b.yaml);
	if (rc < 0)
		return -1;
	if (b.root == NULL || yaml_is_null(b.root)) {
		b.nodes = 0;
		if (add(&b, YAML_MAP, (yaml_mark_t){}, e) == NULL)
			return -1;
	}
	c->root = b.root;
	return 0;
}
