/* cli_yaml.c - reads options from a YAML file, and prints them as one. */
#include "util/cli/cli_yaml.h"

#include "util/base/suggest.h"
#include "util/cli/cli_extension.h"
#include "util/cli/cli_value.h"
#include "util/formats/yaml.h"

enum { KEY_MAX = 256, KEYS_MAX = CLI_OPTIONS_MAX, ERRORS_MAX = 20 };

struct reader {
	struct cli *cli;
	const struct yaml *conf;
	const struct cli_opt *opts;
	const struct cli_table *tables; /* NULL while reading a table's row */
	struct cli_origin *origins;     /* one per option */
	void *config;
};

/* Record an error that already contains its position.  Returns 0, because
 * reading continues. */
static int record(const struct reader *r, const struct err *e)
{
	cli_refuse(r->cli, "", e);
	return 0;
}

static bool is_key(const char *known, const char *key)
{
	return known != NULL && strcmp(known, key) == 0;
}

/* Is `known` nested directly or indirectly under `key`? */
static bool is_below(const char *known, const char *key)
{
	size_t n = strlen(key);

	return known != NULL && strncmp(known, key, n) == 0 && known[n] == '.';
}

static const struct cli_opt *find_key(const struct cli_opt *o, const char *key)
{
	for (; o->name != NULL; o++)
		if (is_key(o->yaml, key) || is_key(o->yaml_alias, key))
			return o;
	return NULL;
}

static const struct cli_table *find_table(const struct reader *r,
                                          const char *key)
{
	const struct cli_table *t = r->tables;

	for (; t != NULL && t->key != NULL; t++)
		if (is_key(t->key, key) || is_key(t->alias, key))
			return t;
	return NULL;
}

/* Return an option that is nested under `key`, preferably the one that a scalar
 * value of `key` sets; or NULL. */
static const struct cli_opt *find_nested(const struct cli_opt *o,
                                         const char *key)
{
	const struct cli_opt *found = NULL;

	for (; o->name != NULL; o++)
		if ((is_below(o->yaml, key) || is_below(o->yaml_alias, key)) &&
		    (found == NULL || o->shorthand))
			found = o;
	return found;
}

static const char *guess_key(const struct reader *r, const char *key)
{
	const char *keys[KEYS_MAX];
	size_t count = 0;

	for (const struct cli_opt *o = r->opts;
	     o->name != NULL && count + 1 < KEYS_MAX; o++) {
		if (o->yaml == NULL)
			continue;
		if (cli_has_word(o->similar, key) || is_key(o->name, key))
			return o->yaml;
		keys[count++] = o->yaml;
		if (o->yaml_alias != NULL)
			keys[count++] = o->yaml_alias;
	}
	for (const struct cli_table *t = r->tables;
	     t != NULL && t->key != NULL && count < KEYS_MAX; t++)
		keys[count++] = t->key;
	return suggest_word(key, keys, count);
}

static int unknown_key(const struct reader *r, const struct yaml_node *n,
                       const char *key)
{
	const char *guess = guess_key(r, key);
	struct err e = ERR_INIT;

	if (guess == NULL)
		(void)yaml_error(r->conf, n, &e, "unknown key '%s'", key);
	else
		(void)yaml_error(r->conf, n, &e, "unknown key '%s', did you "
		                 "mean '%s'?", key, guess);
	return record(r, &e);
}

static int refuse_both(const struct yaml *conf, const struct yaml_node *n,
                       const char *key, const char *alias, struct err *e)
{
	return yaml_error(conf, n, e, "'%s' is the former name of '%s'; set "
	                  "only one of them", alias, key);
}

/* Append a value as text.  The items of a list are joined with commas. */
static int text_of(const struct reader *r, const struct yaml_node *n,
                   const struct cli_opt *o, const char *key, struct buf *text,
                   struct err *e)
{
	if (n->kind == YAML_SCALAR) {
		buf_puts(text, n->text);
		return buf_check(text, e);
	}
	if (n->kind != YAML_LIST || o->type != CLI_LIST)
		return yaml_error(r->conf, n, e, "'%s' must be a single value, "
		                  "not a %s", key,
		                  n->kind == YAML_MAP ? "map" : "list");
	for (const struct yaml_node *i = n->first; i != NULL; i = i->next) {
		if (i->kind != YAML_SCALAR)
			return yaml_error(r->conf, i, e, "'%s' must be a list "
			                  "of strings", key);
		buf_printf(text, "%s%s", text->len > 0 ? "," : "", i->text);
	}
	buf_puts(text, "");
	return buf_check(text, e);
}

static int set_value(const struct reader *r, const struct yaml_node *n,
                     const struct cli_opt *o, const char *key, void *config,
                     struct err *e)
{
	AUTO(buf_close) struct buf text = BUF_INIT(BUF_MAX_CONFIG);
	struct err cause = ERR_INIT;

	if (text_of(r, n, o, key, &text, e) < 0)
		return -1;
	if (cli_value_set(o, config, text.data, &cause) == 0)
		return 0;
	(void)yaml_error(r->conf, n, e, "%s: %s", key, cause.text);
	STR_COPY(e->hints, cause.hints);
	return -1;
}

static int read_value(struct reader *r, const struct yaml_node *n,
                      const struct cli_opt *o, const char *key)
{
	struct cli_origin *origin = &r->origins[o - r->opts];
	const char *used = is_key(o->yaml_alias, key) ? o->yaml_alias : o->yaml;
	void *config = r->config;
	struct err invalid = ERR_INIT;

	if (yaml_is_null(n))
		return 0;
	if (origin->key != NULL && !is_key(origin->key, used)) {
		(void)refuse_both(r->conf, n, o->yaml, o->yaml_alias, &invalid);
		return record(r, &invalid);
	}
	origin->key = used;
	if (origin->from != CLI_FROM_DEFAULT) {
		/* The value is overridden, but it is still validated. */
		config = NULL;
	} else {
		origin->from = CLI_FROM_FILE;
		origin->line = n->key_line;
		origin->column = n->key_column;
	}
	if (set_value(r, n, o, key, config, &invalid) < 0)
		return record(r, &invalid);
	return 0;
}

static int read_map(struct reader *r, const struct yaml_node *map,
                    const char *prefix, struct err *e);

static int read_row(struct cli *cli, const struct yaml *conf,
                    const struct yaml_node *n, const struct cli_table *t,
                    void *row, struct err *e)
{
	struct cli_origin origins[CLI_OPTIONS_MAX] = { { .line = 0 } };
	struct reader r = {
		.cli = cli, .conf = conf, .opts = t->opts, .config = row,
		.origins = origins,
	};
	struct err invalid = ERR_INIT;

	if (cli_value_defaults(t->opts, row, e) < 0)
		return -1;
	if (n->kind != YAML_MAP) {
		(void)yaml_error(conf, n, &invalid, "'%s' must be a list of "
		                 "maps, such as [{%s: ...}]", t->key,
		                 t->opts[0].yaml);
		return record(&r, &invalid);
	}
	return read_map(&r, n, "", e);
}

static int read_table(struct reader *r, const struct yaml_node *n,
                      const struct cli_table *t, struct err *e)
{
	struct cli_rows *rows = cli_value_rows(t, r->config);
	struct err invalid = ERR_INIT;
	size_t count = 0;

	if (yaml_is_null(n))
		return 0;
	if (rows->list != NULL)
		(void)refuse_both(r->conf, n, t->key, t->alias, &invalid);
	else if (n->kind != YAML_LIST)
		(void)yaml_error(r->conf, n, &invalid, "'%s' must be a list",
		                 n->key);
	if (invalid.kind != ERR_NONE)
		return record(r, &invalid);
	for (const struct yaml_node *i = n->first; i != NULL; i = i->next)
		count++;
	rows->list = calloc(count + 1, t->size);
	if (rows->list == NULL)
		return err_nomem(e);
	for (const struct yaml_node *i = n->first; i != NULL; i = i->next)
		if (read_row(r->cli, r->conf, i, t,
		             (char *)rows->list + rows->count++ * t->size,
		             e) < 0)
			return -1;
	return 0;
}

static int read_key(struct reader *r, const struct yaml_node *n,
                    const char *key, struct err *e)
{
	const struct cli_table *t = find_table(r, key);
	const struct cli_opt *o = find_key(r->opts, key);
	struct err invalid = ERR_INIT;
	const char *nested;

	if (t != NULL)
		return read_table(r, n, t, e);
	if (o != NULL)
		return read_value(r, n, o, key);
	o = find_nested(r->opts, key);
	if (o == NULL && r->tables != NULL &&
	    cli_extension_is_implied(r->cli, "config"))
		return 0;
	if (o == NULL)
		return unknown_key(r, n, key);
	if (n->kind == YAML_MAP)
		return read_map(r, n, key, e);
	if (yaml_is_null(n) || (o->shorthand && n->kind == YAML_SCALAR))
		return read_value(r, n, o, key);
	nested = is_below(o->yaml, key) ? o->yaml : o->yaml_alias;
	(void)yaml_error(r->conf, n, &invalid, "'%s' must be a map, such as "
	                 "{%s: %s}", key, nested + strlen(key) + 1,
	                 o->dflt != NULL ? o->dflt : "...");
	return record(r, &invalid);
}

static int read_map(struct reader *r, const struct yaml_node *map,
                    const char *prefix, struct err *e)
{
	for (const struct yaml_node *n = map->first;
	     n != NULL && r->cli->errors < ERRORS_MAX; n = n->next) {
		char key[KEY_MAX];
		int len;

		len = snprintf(key, sizeof(key), "%s%s%s", prefix,
		               prefix[0] != '\0' ? "." : "", n->key);
		if (len < 0 || (size_t)len >= sizeof(key))
			return yaml_error(r->conf, n, e, "key too long");
		if (read_key(r, n, key, e) < 0)
			return -1;
	}
	return 0;
}

int cli_yaml_read(struct cli *cli, const char *path, void *config,
                  struct err *e)
{
	AUTO_YAML struct yaml *conf = NULL;
	struct reader r = {
		.cli = cli, .opts = cli->opts, .config = config,
		.origins = cli->origins, .tables = cli->target->file->tables,
	};
	const struct yaml_node *root;

	if (yaml_read(&conf, path, e) < 0)
		return -1;
	r.conf = conf;
	root = yaml_root(conf);
	if (root->kind != YAML_MAP)
		return yaml_error(conf, root, e, "the top level must be a map");
	return read_map(&r, root, "", e);
}

static bool is_row(const struct yaml_node *n, const struct cli_yaml_match *m)
{
	const struct yaml_node *v;

	if (n->kind != YAML_MAP)
		return false;
	v = yaml_get(n, m->column->yaml);
	if (v == NULL && m->column->yaml_alias != NULL)
		v = yaml_get(n, m->column->yaml_alias);
	return v != NULL && v->kind == YAML_SCALAR &&
	       m->compare(v->text, m->value) == 0;
}

/* Find the table's list under its key or its alias; *out may be NULL. */
static int find_list(const struct yaml *conf, const struct cli_table *t,
                     const struct yaml_node **out, struct err *e)
{
	const struct yaml_node *former = NULL;

	*out = yaml_get(yaml_root(conf), t->key);
	if (t->alias != NULL)
		former = yaml_get(yaml_root(conf), t->alias);
	if (former == NULL || yaml_is_null(former))
		return 0;
	if (*out != NULL && !yaml_is_null(*out))
		return refuse_both(conf, former, t->key, t->alias, e);
	*out = former;
	return 0;
}

int cli_yaml_find_row(const struct cli_table *t, const char *path,
                      const struct cli_yaml_match *m, void *row, struct err *e)
{
	const struct cli_program p = { .name = "" };
	struct cli cli = { .program = &p, .more = BUF_INIT(BUF_MAX_TEXT) };
	AUTO_YAML struct yaml *conf = NULL;
	const struct yaml_node *list, *n = NULL;
	int rc;

	if (yaml_read(&conf, path, e) < 0)
		return -1;
	rc = find_list(conf, t, &list, e);
	if (rc == 0 && list != NULL)
		n = list->first;
	for (; n != NULL && rc >= 0; n = n->next)
		if (is_row(n, m) && rc++ == 0 &&
		    read_row(&cli, conf, n, t, row, e) < 0)
			rc = -1;
	if (rc > 0 && cli.errors > 0) {
		*e = cli.first;
		rc = -1;
	}
	buf_close(&cli.more);
	return rc;
}

/* ---- printing ---- */

static void print_quoted(const char *text, struct buf *b)
{
	buf_puts(b, "\"");
	for (; *text != '\0'; text++) {
		if (*text == '"' || *text == '\\')
			buf_puts(b, "\\");
		if ((unsigned char)*text < 0x20)
			buf_printf(b, "\\x%02x", *text);
		else
			buf_append(b, text, 1);
	}
	buf_puts(b, "\"\n");
}

/* Print the "name:" lines of the maps that enclose the dotted `key`, except
 * those that it shares with the previous key, `before`. Return the nesting
 * depth of its last component. */
static int open_maps(const char *key, const char *before, int depth,
                     struct buf *b)
{
	for (const char *dot; (dot = strchr(key, '.')) != NULL; key = dot + 1) {
		size_t n = (size_t)(dot - key) + 1;

		if (before == NULL || strncmp(before, key, n) != 0) {
			buf_printf(b, "%*s%.*s:\n", 2 * depth, "", (int)n - 1,
			           key);
			before = NULL;
		} else {
			before += n;
		}
		depth++;
	}
	return depth;
}

static const char *choose_key(const char *key, const char *alias,
                              enum cli_yaml_keys keys)
{
	return keys == CLI_YAML_FORMER && alias != NULL ? alias : key;
}

static void print_map(const struct cli_opt *o, const void *config,
                      enum cli_yaml_keys keys, int depth, struct buf *b)
{
	AUTO(buf_close) struct buf value = BUF_INIT(BUF_MAX_CONFIG);
	const char *before = NULL;

	for (; o->name != NULL; o++) {
		const char *key = choose_key(o->yaml, o->yaml_alias, keys);
		const char *last;
		int at;

		buf_clear(&value);
		if (key == NULL || !cli_value_print(o, config, &value))
			continue;
		if (o->type == CLI_SECRET) {
			buf_printf(b, "%*s# %s: (set, but not shown)\n",
			           2 * depth, "", key);
			continue;
		}
		at = open_maps(key, before, depth, b);
		last = strrchr(key, '.');
		buf_printf(b, "%*s%s: ", 2 * at, "",
		           last == NULL ? key : last + 1);
		if (cli_value_is_text(o))
			print_quoted(value.data, b);
		else
			buf_printf(b, "%s\n", value.data);
		before = key;
	}
}

void cli_yaml_print(const struct cli_file *s, const void *config,
                    enum cli_yaml_keys keys, struct buf *b)
{
	const struct cli_table *t = s->tables;
	struct cli_opt opts[CLI_OPTIONS_MAX];

	cli_list_table(s->group->opts, opts);
	print_map(opts, config, keys, 0, b);
	for (; t != NULL && t->key != NULL; t++) {
		const struct cli_rows *rows = (const struct cli_rows *)
			(const void *)((const char *)config + t->offset);

		if (rows->count > 0)
			buf_printf(b, "%s:\n",
			           choose_key(t->key, t->alias, keys));
		for (size_t i = 0; i < rows->count; i++) {
			buf_puts(b, "  -\n");
			print_map(t->opts, (const char *)rows->list +
			          i * t->size, keys, 2, b);
		}
	}
}
