/* yamlout_test.c - tests YAML output. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <cmocka.h>

#include <stdio.h>
#include <yaml.h>

#include "util/formats/json.h"
#include "util/formats/yamlout.h"

static void print(struct buf *out, const char *json)
{
	struct err e = ERR_INIT;
	struct json *j = NULL;

	if (json_parse_stored(&j, json, strlen(json), 100000, &e) < 0)
		fail_msg("%s: %s", json, e.text);
	yamlout_json(out, j, NULL);
	assert_int_equal(buf_check(out, &e), 0);
	json_free(j);
}

static void text_is_written_as_kubectl_does(void **)
{
	static const char *const t[][2] = {
		{ "\"a\\u0085b\"", "\"a\\Nb\"\n" },
		{ "\"a\\u2028b\"", "\"a\\Lb\"\n" },
		{ "\"a\\u2029b\\nc\"", "\"a\\Pb\\nc\"\n" },
		{ "\"\\ufeffa\"", "\"\\uFEFFa\"\n" },
		{ "\"\\uffff\"", "\"\\uFFFF\"\n" },
		{ "\"\\ufffe\"", "\"\\uFFFE\"\n" },
		{ "\"\\u009f\"", "\"\\x9F\"\n" },
		{ "\"\\u007f\"", "\"\\x7F\"\n" },
		{ "\"a\\u0000b\"", "\"a\\x00b\"\n" },
		{ "\"\\u0000\"", "\"\\x00\"\n" },
		{ "\"\\u00a0\\ufffd\"", "\xc2\xa0\xef\xbf\xbd\n" },
		{ "{\"a\\u2028b\": 1}", "\"a\\Lb\": 1\n" },
		{ "\"\\ud83d\\uded2\"", "\xf0\x9f\x9b\x92\n" },
		{ "9223372036854775807", "9223372036854775807\n" },
		{ "18446744073709552000", "1.8446744073709552e19\n" },
		{ "[-18446744073709552000, \"18446744073709552000\", 1.5]",
		  "- -1.8446744073709552e19\n- \"18446744073709552000\"\n"
		  "- 1.5\n" },
	};

	for (size_t i = 0; i < COUNT(t); i++) {
		struct buf out = BUF_INIT(1000);

		print(&out, t[i][0]);
		assert_string_equal(out.data, t[i][1]);
		buf_close(&out);
	}
}

/* ---- any string survives a round trip ---- */

static uint32_t draw(uint64_t *seed)
{
	*seed = *seed * 6364136223846793005U + 1442695040888963407U;
	return (uint32_t)(*seed >> 33);
}

/* Generate up to ten characters and words that are special in YAML. */
static size_t random_text(char *out, size_t room, uint64_t *seed)
{
	static const char *const parts[] = {
		"\n", "\n", " ", " ", "\t", "\r", "a", "b", "-", "---", "...",
		":", ": ", "#", " #", "'", "\"", "\\", "|", ">", "?", "[", "{",
		"%", "@", "&", "*", "!", "0", "1", "1e3", "no", "null", "~",
		"kind: X", "\xc2\x85", "\xe2\x80\xa8", "\xe2\x80\xa9",
		"\xef\xbb\xbf", "\xef\xbf\xbf", "\xc2\xa0", "\x7f", "\x01",
		"\xc2\x9f", "\xc3\xa9", "\xf0\x9f\x9b\x92",
	};
	size_t n = 0;

	for (uint32_t i = 1 + draw(seed) % 10; i > 0; i--)
		n += (size_t)snprintf(out + n, room - n, "%s", parts[
			draw(seed) % COUNT(parts)]);
	return n;
}

/* Collect the scalars that libyaml reads, each preceded by 0x1e. */
static void read_back(const struct buf *yaml, struct buf *out)
{
	yaml_parser_t p;
	yaml_event_t ev = { .type = YAML_NO_EVENT };

	assert_int_equal(yaml_parser_initialize(&p), 1);
	yaml_parser_set_input_string(&p, (const unsigned char *)yaml->data,
	                             yaml->len);
	while (ev.type != YAML_STREAM_END_EVENT) {
		yaml_event_delete(&ev);
		if (!yaml_parser_parse(&p, &ev))
			fail_msg("%s: %s", p.problem, yaml->data);
		if (ev.type != YAML_SCALAR_EVENT)
			continue;
		buf_puts(out, "\x1e");
		buf_append(out, ev.data.scalar.value, ev.data.scalar.length);
	}
	yaml_event_delete(&ev);
	yaml_parser_delete(&p);
}

static void strings_round_trip(void **)
{
	uint64_t seed = 47;

	for (int i = 0; i < 20000; i++) {
		struct buf yaml = BUF_INIT(10000), got = BUF_INIT(10000);
		struct buf json = BUF_INIT(10000), want = BUF_INIT(10000);
		char text[200];
		size_t n = random_text(text, sizeof(text), &seed);

		buf_puts(&json, "{\"data\":{\"k\":\"");
		for (size_t c = 0; c < n; c++)
			if ((unsigned char)text[c] < 0x20 || text[c] == '"' ||
			    text[c] == '\\')
				buf_printf(&json, "\\u%04x", text[c]);
			else
				buf_append(&json, text + c, 1);
		buf_puts(&json, "\"},\"kind\":\"A\"}");
		print(&yaml, json.data);
		read_back(&yaml, &got);
		buf_printf(&want, "\x1e""data\x1ek\x1e%s\x1ekind\x1e""A", text);
		if (got.len != want.len ||
		    memcmp(got.data, want.data, got.len) != 0)
			fail_msg("%s became %s", json.data, yaml.data);
		buf_close(&yaml);
		buf_close(&got);
		buf_close(&json);
		buf_close(&want);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(text_is_written_as_kubectl_does),
		cmocka_unit_test(strings_round_trip),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
