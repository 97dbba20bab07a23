/* log_top.h - `log --top`: the kinds, objects and field managers that write
 * the most. */
#pragma once

#include "restore/history/log_print.h"

struct log_top {
	void *kinds, *objects, *managers;       /* tsearch() trees */
	uint64_t writes, bytes;
	int64_t first_ms, last_ms;
};

int log_top_add(struct log_top *t, const struct log_print_entry *en,
                struct err *e) MUST_USE;
int log_top_print(const struct log_top *t, bool json, struct err *e) MUST_USE;
void log_top_clear(struct log_top *t);
