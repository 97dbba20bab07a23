/* sidecar_fuzz.c - fuzz the parser of verification records. An accepted record
 * must contain only valid verdicts, and text that is safe to print. */
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>

#include "backup/catalog/sidecar.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void check(const struct sidecar_finding *f)
{
	if (f->verdict >= VERDICT_N)
		abort();
	for (const char *s = f->text; *s != '\0'; s++)
		if ((unsigned char)*s < 0x20 || *s == 0x7f)
			abort();
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	const struct sidecar_finding *why;
	struct err e = ERR_INIT;
	struct sidecar r;

	if (sidecar_parse(&r, (const char *)data, size, &e) < 0)
		return 0;
	check(&r.damage);
	check(&r.compared);
	for (enum verdict v = 0; v < VERDICT_N; v++)
		if (sidecar_judge(&r, v, &why) >= VERDICT_N)
			abort();
	return 0;
}
