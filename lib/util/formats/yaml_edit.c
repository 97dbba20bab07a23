/* yaml_edit.c - locates nodes in the text, and splices new values in. */
#include "util/formats/yaml_edit.h"

#include "util/base/str.h"
#include "util/files/file.h"
#include "util/formats/yamlout.h"

#define BOM "\xef\xbb\xbf"

/* Columns count characters, not bytes.  This never returns NULL. */
static const char *locate(const struct yaml_edit *y, unsigned line,
                          unsigned column)
{
	const char *at = y->text.data;

	if (str_has_prefix(at, BOM))
		at += strlen(BOM);
	for (; line > 1 && *at != '\0'; at++)
		line -= *at == '\n';
	for (; column > 1 && *at != '\0'; column--)
		do
			at++;
		while ((*at & 0xc0) == 0x80);
	return at;
}

static const char *start_of(const struct yaml_edit *y,
                            const struct yaml_node *n)
{
	return locate(y, n->line, n->column);
}

static bool is_flow(const struct yaml_edit *y, const struct yaml_node *n)
{
	return n->kind != YAML_SCALAR &&
	       *start_of(y, n) == (n->kind == YAML_MAP ? '{' : '[');
}

static const char *line_end(const char *at)
{
	return at == NULL ? NULL : at + strcspn(at, "\r\n");
}

static const char *skip_quoted(const char *at)
{
	const char quote = *at++;

	for (; *at != '\0'; at++) {
		if ((quote == '"' && at[0] == '\\' && at[1] != '\0') ||
		    (quote == '\'' && at[0] == quote && at[1] == quote))
			at++;
		else if (*at == quote)
			return at + 1;
	}
	return NULL;
}

static const char *end_of(const struct yaml_edit *y, const struct yaml_node *n);

/* Return the end of the last child, or of the opening bracket. */
static const char *end_of_children(const struct yaml_edit *y,
                                   const struct yaml_node *n)
{
	const struct yaml_node *last = n->first;

	if (last == NULL)
		return is_flow(y, n) ? start_of(y, n) + 1 : NULL;
	while (last->next != NULL)
		last = last->next;
	return end_of(y, last);
}

static const char *end_of(const struct yaml_edit *y, const struct yaml_node *n)
{
	const char *at = start_of(y, n);

	if (n->kind == YAML_SCALAR && (*at == '"' || *at == '\''))
		return skip_quoted(at);
	if (n->kind == YAML_SCALAR)
		return n->quoted ? NULL : str_skip_prefix(at, n->text);
	at = end_of_children(y, n);
	if (at == NULL || !is_flow(y, n))
		return at;
	while (*(at += strspn(at, ", \t\r\n")) == '#')
		at = line_end(at);
	return *at == '}' || *at == ']' ? at + 1 : NULL;
}

int yaml_edit_begin(struct yaml_edit *y, struct err *e)
{
	struct buf *text = &y->text;

	yaml_free(y->doc);
	y->doc = NULL;
	buf_puts(text, "");
	if (buf_check(text, e) < 0 ||
	    yaml_parse(&y->doc, y->name, text->data, text->len, e) < 0)
		return -1;
	if (yaml_root(y->doc)->kind != YAML_MAP)
		return yaml_error(y->doc, yaml_root(y->doc), e,
		                  "the top level must be a map");
	return 0;
}

static int refuse(const struct yaml_edit *y, const char *key, struct err *e)
{
	(void)err_set(e, ERR_REFUSED, "cannot change '%s' in '%s': the file's "
	              "layout is not supported", key, y->name);
	return err_hint(e, "make the change by hand");
}

/* Replace the text between `from` and `to`, and close `with`. */
static int substitute(struct yaml_edit *y, const char *key, const char *from,
                      const char *to, struct buf *with, struct err *e)
{
	struct buf text = BUF_INIT(y->text.max);
	int rc = buf_check(with, e);

	/* UTF-16 text contains zero bytes. */
	if (to == NULL || to < from || strlen(y->text.data) != y->text.len)
		rc = refuse(y, key, e);
	if (rc == 0) {
		buf_append(&text, y->text.data, (size_t)(from - y->text.data));
		buf_append(&text, with->data, with->len);
		buf_puts(&text, to);
		file_wipe(&y->text);
		y->text = text;
		rc = yaml_edit_begin(y, e);
	}
	buf_close(with);
	return rc < 0 && e->kind == ERR_USAGE ? refuse(y, key, e) : rc;
}

/* Add `item`, which is valid in the style of `parent`, as its last child. */
static int append(struct yaml_edit *y, const struct yaml_node *parent,
                  const char *key, const char *item, struct err *e)
{
	struct buf with = BUF_INIT(y->text.max);
	const char *at = end_of_children(y, parent);
	const int indent = parent->first != NULL ? (int)parent->column - 1 : 0;

	if (is_flow(y, parent)) {
		buf_printf(&with, "%s%s", parent->first != NULL ? ", " : "",
		           item);
	} else if (parent == yaml_root(y->doc)) {
		at = y->text.data + y->text.len;
		if (y->text.len > 0 && at[-1] != '\n')
			buf_puts(&with, "\n");
		buf_printf(&with, "%*s%s\n", indent, "", item);
	} else {
		at = line_end(at);
		buf_printf(&with, "\n%*s%s", indent, "", item);
	}
	return substitute(y, key, at, at, &with, e);
}

static int put(struct yaml_edit *y, const struct yaml_node *map,
               const char *key, const char *pair, struct err *e)
{
	const struct yaml_node *old = yaml_get(map, key);
	struct buf with = BUF_INIT(y->text.max);
	const char *end;

	if (old == NULL)
		return append(y, map, key, pair, e);
	end = end_of(y, old);
	/* The comment of a list item does not describe the new value. */
	if (old->kind != YAML_SCALAR && !is_flow(y, old))
		end = line_end(end);
	buf_puts(&with, pair);
	return substitute(y, key, locate(y, old->key_line, old->key_column),
	                  end, &with, e);
}

static void print_pair(struct buf *out, const char *key, const char *value)
{
	if (value == NULL) {
		buf_printf(out, "%s: null", key);
		return;
	}
	yamlout_line(out, key, value);
	if (!out->failed)
		out->data[--out->len] = '\0';   /* the newline */
}

int yaml_edit_set(struct yaml_edit *y, const struct yaml_node *map,
                  const char *key, const char *value, struct err *e)
{
	AUTO(buf_close) struct buf pair = BUF_INIT(y->text.max);

	print_pair(&pair, key, value);
	if (buf_check(&pair, e) < 0)
		return -1;
	return put(y, map, key, pair.data, e);
}

int yaml_edit_add_row(struct yaml_edit *y, const char *list, const char *key,
                      const char *value, struct err *e)
{
	const struct yaml_node *root = yaml_root(y->doc);
	const struct yaml_node *rows = yaml_get(root, list);
	const bool creates = rows == NULL || yaml_is_null(rows);
	const bool flow = is_flow(y, creates ? root : rows);
	AUTO(buf_close) struct buf item = BUF_INIT(y->text.max);

	if (!creates && rows->kind != YAML_LIST)
		return refuse(y, list, e);
	if (creates && flow)
		buf_printf(&item, "%s: [", list);
	else if (creates)
		buf_printf(&item, "%s:\n%*s", list, (int)root->column + 1, "");
	buf_puts(&item, flow ? "{" : "- ");
	print_pair(&item, key, value);
	if (flow)
		buf_puts(&item, creates ? "}]" : "}");
	if (buf_check(&item, e) < 0)
		return -1;
	return creates ? put(y, root, list, item.data, e)
	       : append(y, rows, list, item.data, e);
}

void yaml_edit_close(struct yaml_edit *y)
{
	yaml_free(y->doc);
	y->doc = NULL;
	file_wipe(&y->text);
}
