/* xml.c - reports XML elements by path, on top of expat. */
#include "util/net/xml.h"

#include <expat.h>

#include "util/base/buf.h"
#include "util/base/str.h"

enum { PATH_MAX_LEN = 256 };

struct reader {
	XML_Parser parser;
	char path[PATH_MAX_LEN];
	size_t len;                     /* length of `path` */
	unsigned depth;
	bool stopped;                   /* expat may still report one end tag */
	struct buf text;
	void (*on_end)(void *arg, const char *path, const char *text);
	void *arg;
};

static void stop(struct reader *r)
{
	r->stopped = true;
	(void)XML_StopParser(r->parser, XML_FALSE);
}

static void begin(void *arg, const char *name, const char **)
{
	struct reader *r = arg;
	size_t n = strlen(name);

	buf_clear(&r->text);
	if (r->depth++ == 0)
		return;
	if (r->len + n + 2 > sizeof(r->path)) {
		stop(r);
		return;
	}
	if (r->len > 0)
		r->path[r->len++] = '/';
	(void)memcpy(r->path + r->len, name, n + 1);
	r->len += n;
}

static void end(void *arg, const char *name)
{
	struct reader *r = arg;
	size_t n = strlen(name);

	if (r->stopped || --r->depth == 0)
		return;
	r->on_end(r->arg, r->path, buf_text(&r->text));
	buf_clear(&r->text);
	r->len -= n;
	if (r->len > 0)
		r->len--;               /* the slash */
	r->path[r->len] = '\0';
}

static void copy_text(void *arg, const char *text, int len)
{
	struct reader *r = arg;

	buf_append(&r->text, text, (size_t)len);
	if (r->text.failed)
		stop(r);
}

int xml_read(const char *text, size_t len,
             void (*on_end)(void *arg, const char *path, const char *text),
             void *arg, struct err *e)
{
	struct reader r = {
		.parser = XML_ParserCreate(NULL),
		.text = BUF_INIT(BUF_MAX_LINE),
		.on_end = on_end, .arg = arg,
	};
	int rc = 0;

	/* Object stores send whitespace as a keep-alive, but XML must not start
	 * with it. */
	for (; len > 0 && strchr(" \t\r\n", *text) != NULL; len--)
		text++;
	if (r.parser == NULL)
		return err_nomem(e);
	XML_SetUserData(r.parser, &r);
	XML_SetElementHandler(r.parser, begin, end);
	XML_SetCharacterDataHandler(r.parser, copy_text);
	if (len > BUF_MAX_RPC ||
	    XML_Parse(r.parser, text, (int)len, 1) != XML_STATUS_OK)
		rc = err_set(e, ERR_FORM, "unexpected XML: %s",
		             len > BUF_MAX_RPC ? "too long"
		             : XML_ErrorString(XML_GetErrorCode(r.parser)));
	XML_ParserFree(r.parser);
	buf_close(&r.text);
	return rc;
}

static void copy_field(void *arg, const char *path, const char *text)
{
	for (const struct xml_field *f = arg; f->path != NULL; f++)
		if (strcmp(path, f->path) == 0)
			str_copy_upto(f->to, f->size, text, strlen(text));
}

int xml_read_fields(const char *text, size_t len, struct xml_field *fields,
                    struct err *e)
{
	return xml_read(text, len, copy_field, fields, e);
}
