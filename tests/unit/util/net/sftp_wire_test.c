/* sftp_wire_test.c - tests SFTP packet decoding. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <cmocka.h>

#include "util/net/sftp_wire.h"

#define U32(v) "\0\0\0" v

/* A directory listing with two names, as OpenSSH's server sends it. */
static const char names[] = "\x68" U32("\x07") U32("\x02")
	U32("\x01") "a" U32("\x06") "-rw- a"
	U32("\x0f") "\0\0\0\1\0\0\0\2" U32("\0") U32("\0")
	"\0\0\x81\xa4" U32("\x01") "\x60\0\0\0"
	U32("\x02") "bc" U32("\0")
	"\x80\0\0\0" U32("\x01") U32("\x01") "x" U32("\x01") "y";

static void a_list_is_read(void **)
{
	struct sftp_response a;
	struct sftp_item i;
	uint32_t n = 0;

	assert_true(sftp_wire_parse(&a, names, sizeof(names) - 1));
	assert_int_equal(a.type, SFTP_NAME);
	assert_int_equal(a.id, 7);
	assert_true(sftp_wire_get_u32(&a, &n));
	assert_int_equal(n, 2);
	assert_true(sftp_wire_get_item(&a, &i));
	assert_string_equal(i.name, "a");
	assert_int_equal(i.size, (UINT64_C(1) << 32) + 2);
	assert_int_equal(i.mode, 0100644);
	assert_int_equal(i.mtime, 0x60000000);
	assert_true(sftp_wire_get_item(&a, &i));
	assert_string_equal(i.name, "bc");
	assert_int_equal(i.size, 0);
	assert_false(sftp_wire_get_item(&a, &i));
}

static void rejects_truncated_packets(void **)
{
	struct sftp_response a;
	struct sftp_item i;
	uint32_t n;

	for (size_t len = 0; len < sizeof(names) - 1; len++) {
		int read = 0;

		if (!sftp_wire_parse(&a, names, len) ||
		    !sftp_wire_get_u32(&a, &n))
			continue;
		while (sftp_wire_get_item(&a, &i))
			read++;
		assert_true(read < 2);
		assert_ptr_equal(a.end, names + len);
	}
}

static void skips_invalid_names(void **)
{
	static const char nul[] = U32("\x02") "a\0" U32("\0") U32("\0");
	const unsigned char *from = (const unsigned char *)nul;
	struct sftp_response a = { .at = from, .end = from + sizeof(nul) - 1 };
	struct sftp_item i;

	assert_true(sftp_wire_get_item(&a, &i));
	assert_string_equal(i.name, "");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_list_is_read),
		cmocka_unit_test(rejects_truncated_packets),
		cmocka_unit_test(skips_invalid_names),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
