/* time_fuzz.c - fuzz the parser of --at. An accepted time must be read as the
 * same time again after it was printed. */
#include <stdint.h>
#include <stdlib.h>
#include <time.h>

#include "backup/datadir/time_parse.h"
#include "util/base/buf.h"
#include "util/base/clock.h"

#define NOW_MS INT64_C(1798122753250)
#define YEAR_9999_MS INT64_C(253370764800000)

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	AUTO(buf_close) struct buf text = BUF_INIT(BUF_MAX_TEXT);
	char printed[CLOCK_TEXT];
	struct err e = ERR_INIT;
	int64_t ms, again_ms;

	if (size == 0 || setenv("TZ", "CET-1CEST,M3.5.0,M10.5.0/3", 1) < 0)
		return 0;
	tzset();
	buf_append(&text, data, size);
	buf_puts(&text, "");
	if (buf_check(&text, &e) < 0 ||
	    time_parse(text.data, NOW_MS, &ms, &e) < 0 || ms >= YEAR_9999_MS)
		return 0;
	clock_format_ms(ms, printed);
	if (time_parse(printed, NOW_MS, &again_ms, &e) < 0 || again_ms != ms)
		abort();
	return 0;
}
