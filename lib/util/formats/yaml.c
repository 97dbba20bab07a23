/* yaml.c - reads YAML files, checks their encoding and looks up nodes. */
#include "util/formats/yaml.h"

#include "util/base/buf.h"
#include "util/base/utf8.h"
#include "util/files/file.h"
#include "util/formats/yaml_build.h"

int yaml_error(const struct yaml *c, const struct yaml_node *at, struct err *e,
               const char *fmt, ...)
{
	va_list ap;

	if (at == NULL)
		at = c->root;
	va_start(ap, fmt);
	(void)yaml_build_vfail(c, at->key != NULL ? at->key_line : at->line,
	                       at->key != NULL ? at->key_column : at->column,
	                       e, fmt, ap);
	va_end(ap);
	return -1;
}

/* Check the characters before parsing, because libyaml silently accepts some
 * invalid ones, and rejects others without a line and column. */
static int check_text(const struct yaml *c, const char *text, size_t len,
                      struct err *e)
{
	struct yaml_node at = { .line = 1, .column = 1 };
	uint32_t ch;
	size_t n;

	for (size_t i = 0; i < len; i += n) {
		n = utf8_decode(text + i, len - i, &ch);
		if (n == 0) {
			(void)yaml_error(c, &at, e, "invalid UTF-8");
			return err_hint(e, "save the file as UTF-8");
		}
		if (ch == 0)
			return yaml_error(c, &at, e, "unexpected NUL byte");
		if ((ch < 0x20 && ch != '\t' && ch != '\n' && ch != '\r') ||
		    (ch >= 0x7f && ch < 0xa0 && ch != 0x85) || ch == 0xfeff ||
		    ch == 0xfffe || ch == 0xffff)
			return yaml_error(c, &at, e, "invalid character U+%04X",
			                  (unsigned)ch);
		at.column++;
		if (ch == '\n') {
			at.line++;
			at.column = 1;
		}
	}
	return 0;
}

static int parse(struct yaml **out, const char *name, const char *text,
                 size_t len, const struct yaml_notes *notes, struct err *e)
{
	struct yaml *c;
	int rc = -1;

	if (len >= 3 && memcmp(text, "\xef\xbb\xbf", 3) == 0) {
		text += 3;
		len -= 3;
	}
	c = calloc(1, sizeof(*c));
	if (c == NULL)
		return err_nomem(e);
	c->name = arena_text(&c->arena, name, strlen(name));
	if (c->name == NULL)
		rc = err_nomem(e);
	else if (check_text(c, text, len, e) == 0)
		rc = yaml_build(c, text, len, notes, e);
	if (rc == 0)
		*out = c;
	else
		yaml_free(c);
	return rc;
}

int yaml_parse_loose(struct yaml **out, const char *name, const char *text,
                     size_t len, const struct yaml_notes *notes, struct err *e)
{
	AUTO(file_wipe) struct buf utf8 = BUF_INIT(BUF_MAX_CONFIG);

	if (len > BUF_MAX_CONFIG)
		return err_set(e, ERR_USAGE, "'%.200s' is larger than %d bytes",
		               name, BUF_MAX_CONFIG);
	/* Pass invalid UTF-16 on unchanged, so that the error has a
	 * position. */
	if (!utf8_is_utf16(text, len) || !utf8_from_utf16(text, len, &utf8))
		return parse(out, name, text, len, notes, e);
	return parse(out, name, utf8.len > 0 ? utf8.data : "", utf8.len, notes,
	             e);
}

int yaml_parse(struct yaml **out, const char *name, const char *text,
               size_t len, struct err *e)
{
	return yaml_parse_loose(out, name, text, len, NULL, e);
}

int yaml_read_loose(struct yaml **out, const char *path,
                    const struct yaml_notes *notes, struct err *e)
{
	/* A configuration may hold secrets. */
	AUTO(file_wipe) struct buf text = BUF_INIT(BUF_MAX_CONFIG);

	if (file_read(path, &text, e) < 0)
		return -1;
	return yaml_parse_loose(out, path, text.len > 0 ? text.data : "",
	                        text.len, notes, e);
}

int yaml_read(struct yaml **out, const char *path, struct err *e)
{
	return yaml_read_loose(out, path, NULL, e);
}

void yaml_free(struct yaml *c)
{
	if (c == NULL)
		return;
	arena_clear(&c->arena);
	free(c);
}

const struct yaml_node *yaml_root(const struct yaml *c)
{
	return c->root;
}

const struct yaml_node *yaml_get(const struct yaml_node *map, const char *key)
{
	const struct yaml_node *n;

	if (map == NULL || map->kind != YAML_MAP)
		return NULL;
	for (n = map->first; n != NULL; n = n->next)
		if (strcmp(n->key, key) == 0)
			return n;
	return NULL;
}

const char *yaml_text(const struct yaml_node *map, const char *key)
{
	const struct yaml_node *n = yaml_get(map, key);

	return n == NULL || n->kind != YAML_SCALAR ? "" : n->text;
}

const struct yaml_node *yaml_first(const struct yaml_node *map, const char *key)
{
	const struct yaml_node *n = yaml_get(map, key);

	return n != NULL ? n->first : NULL;
}

bool yaml_is_null(const struct yaml_node *n)
{
	return n->kind == YAML_SCALAR && !n->quoted &&
	       (n->text[0] == '\0' || strcmp(n->text, "~") == 0 ||
	        strcmp(n->text, "null") == 0 || strcmp(n->text, "Null") == 0 ||
	        strcmp(n->text, "NULL") == 0);
}
