/* host_listing_fuzz.c - fuzz the parser of a host's description of a file.  An
 * accepted entry must be safe to look up and to describe. */
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "cluster/backups/host_listing.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct changelog_reader_extent extent = { .last = 0 };
	struct catalog_entry en = { .size = 0 };
	struct err e = ERR_INIT;
	struct json *j = NULL;

	if (json_parse(&j, (const char *)data, size, HOST_LISTING_MAX, &e) < 0)
		return 0;
	(void)!host_listing_extent(j, &extent, &e);
	if (host_listing_entry(j, &en, &e) == 0 &&
	    (en.verdict >= VERDICT_N || en.compared >= VERDICT_N ||
	     en.kind > CATALOG_FOREIGN || en.origin > TIMELINE_ACCEPTED ||
	     strchr(en.name, '/') != NULL))
		abort();
	json_free(j);
	return 0;
}
