/* drill_receipts_fuzz.c - fuzz the parser of drill receipts. Accepted receipts
 * must be safe to print, and must survive being written and read again. */
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "backup/verify/drill_receipts.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void check(const struct drill_receipt *a, const struct drill_receipt *b)
{
	if (a->at <= 0 || a->at > INT64_MAX / 1000000000 || a->took_ms < 0)
		abort();
	for (const char *s = a->reason; *s != '\0'; s++)
		if (*s < 0x20 || *s > 0x7e)
			abort();
	if (a->at != b->at || a->ok != b->ok || a->is_latest != b->is_latest ||
	    a->took_ms != b->took_ms || a->revision != b->revision ||
	    a->recipients_crc != b->recipients_crc ||
	    strcmp(a->reason, b->reason) != 0)
		abort();
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct buf text = BUF_INIT(BUF_MAX_TEXT);
	struct jsonout o = JSONOUT_INIT(&text, 1);
	struct drill_receipts first, again;
	struct err e = ERR_INIT;

	if (drill_receipts_parse(&first, (const char *)data, size, &e) < 0) {
		/* Any other kind would keep the file from being replaced. */
		if (e.kind != ERR_CORRUPT || first.count != 0)
			abort();
		return 0;
	}
	jsonout_object(&o, NULL);
	drill_receipts_print(&first, "drills", &o);
	jsonout_end(&o);
	if (buf_check(&text, &e) < 0 ||
	    drill_receipts_parse(&again, text.data, text.len, &e) < 0 ||
	    again.count != first.count || first.count > DRILL_RECEIPTS_MAX)
		abort();
	for (size_t i = 0; i < first.count; i++)
		check(&first.list[i], &again.list[i]);
	buf_close(&text);
	return 0;
}
