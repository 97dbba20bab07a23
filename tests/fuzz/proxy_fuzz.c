/* proxy_fuzz.c - fuzz the parsers of a URL and, on the next line, NO_PROXY. */
#include <string.h>

#include "util/net/proxy.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	AUTO_FREE char *text = strndup((const char *)data, size);
	char *list = text;
	const struct proxy p = { .url = strsep(&list, "\n") };
	struct err e = ERR_INIT;

	if (text == NULL)
		return 0;
	(void)proxy_is_exempt(p.url, list);
	if (proxy_check(&p, &e) == 0 && strchr(p.url, '@') != NULL)
		abort();
	return 0;
}
