/* recipients.h - a summary of the age public keys that a backup is encrypted
 * to, for comparing and showing them. */
#pragma once

#include "backup/archive/manifest.h"

struct recipients {
	bool encrypted;
	/* Independent of the order of the keys.  0 if they are unknown, as in
	 * the snapshots of earlier releases. */
	uint32_t crc;
	uint32_t signer;                /* a checksum of it; 0: not signed */
	char label[64];                 /* the beginning of the first keys */
};

void recipients_from_manifest(struct recipients *out, const struct manifest *m,
                              bool encrypted);
/* Summarise the settings `recipients` and `signing_key_file`, which may be
 * NULL. */
void recipients_from_list(struct recipients *out, const char *list,
                          const char *signing_key_file);
/* Return true if both are known, and are not the same. */
bool recipients_differ(const struct recipients *a, const struct recipients *b);
/* Return the label, "unknown" or "none". */
const char *recipients_describe(const struct recipients *r);
