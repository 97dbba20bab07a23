/* ini_fuzz.c - fuzz the reader of AWS profiles and of their commands. */
#include <stdint.h>
#include <string.h>

#include "backup/auth/ini.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	AUTO(buf_close) struct buf text = BUF_INIT(BUF_MAX_TEXT);
	AUTO(strvec_wipe) struct strvec settings = STRVEC_INIT;
	AUTO(strvec_wipe) struct strvec words = STRVEC_INIT;
	struct err e = ERR_INIT;

	if (size > 0)
		buf_append(&text, data, size);
	(void)!ini_read(&text, "profile", "default", &settings, &e);
	for (size_t i = 0; i < settings.count; i++) {
		if (strchr(settings.list[i], '\n') != NULL)
			abort();
		(void)!ini_split(settings.list[i], &words, &e);
	}
	return 0;
}
