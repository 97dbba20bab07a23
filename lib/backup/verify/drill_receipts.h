/* drill_receipts.h - the results of the last drills of a destination.
 *
 * The machine with the key writes them to one small file in the destination,
 * where the daemons read them.  Of two drills that finish at the same moment,
 * one may go unrecorded. */
#pragma once

#include "backup/catalog/catalog.h"
#include "util/formats/jsonout.h"

enum { DRILL_RECEIPTS_MAX = 12 };

struct drill_receipt {
	int64_t at;                     /* Unix time */
	bool ok;
	bool is_latest;                 /* it tested the newest state */
	int64_t took_ms;
	uint64_t revision;
	uint32_t recipients_crc;        /* of the snapshot; see recipients.h */
	char reason[200];               /* why it failed */
};

struct drill_receipts {
	struct drill_receipt list[DRILL_RECEIPTS_MAX];  /* oldest first */
	size_t count;
};

/* Read the receipts of a store, which may have none.  Fails with ERR_CORRUPT if
 * the file is invalid. */
int drill_receipts_read(struct drill_receipts *out, struct store *s,
                        struct err *e) MUST_USE;
int drill_receipts_parse(struct drill_receipts *out, const char *text,
                         size_t len, struct err *e) MUST_USE;
/* Keep the first line of `text`, as printable ASCII. */
void drill_receipts_set_reason(struct drill_receipt *r, const char *text);
/* Add a receipt to the store.  An invalid file is replaced.  Nothing is
 * deleted, so this also suits `append_only` and Object Lock. */
int drill_receipts_add(struct store *s, const struct drill_receipt *r,
                       struct err *e) MUST_USE;
/* Return the last drill of the newest state, or with `passed` the last one that
 * passed.  Returns NULL if there is none. */
const struct drill_receipt *drill_receipts_last(const struct drill_receipts *r,
                                                bool passed);
/* Return the last drill of the newest state if it failed, or NULL. */
const struct drill_receipt *drill_receipts_failed(
	const struct drill_receipts *r);
void drill_receipts_print(const struct drill_receipts *r, const char *key,
                          struct jsonout *o);
