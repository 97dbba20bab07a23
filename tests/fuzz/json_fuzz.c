/* json_fuzz.c - fuzz the fast path of json_parse_stored(). It must agree with
 * json_parse(), which only uses Jansson. */
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "util/formats/json_edit.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	const char *text = (const char *)data;
	struct json *stored = NULL, *plain = NULL;
	struct err e = ERR_INIT;

	(void)!json_parse_stored(&stored, text, size, BUF_MAX_TEXT, &e);
	(void)!json_parse(&plain, text, size, BUF_MAX_TEXT, &e);
	/* Only stored objects may have NULs and integers beyond 64 bits. */
	if (!json_edit_is_equal(stored, plain) &&
	    strstr(ERR_TEXT(&e), "u0000") == NULL &&
	    strstr(ERR_TEXT(&e), "too big") == NULL)
		abort();
	json_free(stored);
	json_free(plain);
	return 0;
}
