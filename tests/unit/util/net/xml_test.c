/* xml_test.c - tests XML response parsing. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <cmocka.h>

#include "util/base/buf.h"
#include "util/net/xml.h"

static void note(void *arg, const char *path, const char *text)
{
	buf_printf(arg, "%s=%s\n", path, text);
}

static int read_xml(const char *text, size_t len, struct buf *seen,
                    struct err *e)
{
	*seen = (struct buf)BUF_INIT(BUF_MAX_TEXT);
	*e = (struct err)ERR_INIT;
	return xml_read(text, len, note, seen, e);
}

static void expect(const char *text, const char *want)
{
	struct buf seen;
	struct err e;

	assert_int_equal(read_xml(text, strlen(text), &seen, &e), 0);
	assert_string_equal(seen.data == NULL ? "" : seen.data, want);
	buf_close(&seen);
}

static void reports_elements_at_their_end(void **)
{
	expect("<?xml version='1.0'?><R xmlns='http://x/'><N>b&amp;c</N>"
	       "<!-- no --><C><Key a='1'> x </Key><Size/></C></R>",
	       "N=b&c\nC/Key= x \nC/Size=\nC=\n");
	expect("<Only/>", "");
	/* Object stores send whitespace as a keep-alive. */
	expect("  \r\n\t<?xml version='1.0'?> <R>  <A>1</A></R> ", "A=1\n");
}

static void refuse(const char *text, size_t len)
{
	struct buf seen;
	struct err e;

	assert_int_equal(read_xml(text, len, &seen, &e), -1);
	assert_int_equal(e.kind, ERR_FORM);
	buf_close(&seen);
}

static void rejects_invalid_responses(void **)
{
	static const char *const bad[] = {
		"", "no", "<a><b></a>", "<a>&b;</a>",
		"<!DOCTYPE a [<!ENTITY b SYSTEM 'x'>]><a>&b;</a><a/>",
	};
	char deep[1000] = "<a>", wide[BUF_MAX_LINE + 100] = "<a><b>";

	for (size_t i = 0; i < COUNT(bad); i++)
		refuse(bad[i], strlen(bad[i]));
	/* An empty element whose path is too long. */
	(void)memset(deep + 3, 'x', 900);
	deep[3] = '<';
	(void)memcpy(deep + 903, "/></a>", 7);
	refuse(deep, strlen(deep));
	(void)memset(wide + 6, 'x', BUF_MAX_LINE + 10);
	(void)strcat(wide, "</b></a>");
	refuse(wide, strlen(wide));
}

/* Any truncated or mutated response is either parsed or rejected. */
static void survives_damaged_responses(void **)
{
	static const char good[] = "<R><A>1&lt;</A><B><C>2</C><D/></B></R>";
	struct buf seen;
	struct err e;

	for (size_t len = 0; len < sizeof(good); len++)
		for (size_t at = 0; at < len; at++) {
			char text[sizeof(good)];

			(void)memcpy(text, good, sizeof(good));
			text[at] = (char)(text[at] ^ (char)(1 << len % 8));
			(void)!read_xml(text, len, &seen, &e);
			buf_close(&seen);
		}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(reports_elements_at_their_end),
		cmocka_unit_test(rejects_invalid_responses),
		cmocka_unit_test(survives_damaged_responses),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
