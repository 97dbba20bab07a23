/* parse.h - JSON for the tests of revert, written with ' for " and ` for \". */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include "util/formats/json_edit.h"

static inline struct json *parse(const char *text)
{
	struct buf b = BUF_INIT(BUF_MAX_TEXT);
	struct err e = ERR_INIT;
	struct json *j = NULL;

	for (; *text != '\0'; text++)
		if (*text == '`')
			buf_puts(&b, "\\\"");
		else
			buf_append(&b, *text == '\'' ? "\"" : text, 1);
	if (json_parse_buf(&j, &b, &e) < 0)
		fail_msg("%s: %s", b.data, e.text);
	buf_close(&b);
	return j;
}

static inline void assert_json(const struct json *got, const char *expected)
{
	struct buf b = BUF_INIT(BUF_MAX_TEXT);
	struct json *want = parse(expected);

	json_print(got, &b, false);
	if (!json_edit_is_equal(got, want))
		fail_msg("got %s, expected %s", b.data, expected);
	json_free(want);
	buf_close(&b);
}
