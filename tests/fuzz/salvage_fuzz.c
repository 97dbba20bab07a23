/* salvage_fuzz.c - fuzz the tolerant page walk, and the merge of its rows. They
 * must not crash or leak, and the rows must be in revision order. */
#include <stdlib.h>

#include "backup/rescue/rescue_run.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void check_order(const struct row_store_list *list)
{
	for (size_t i = 1; i < list->count; i++)
		if (revision_set_order(row_store_revision(&list->rows[i - 1]),
		                       row_store_revision(&list->rows[i])) >= 0)
			abort();
}

static void close_source(struct rescue_source *s)
{
	salvage_close(&s->file);
	revision_set_close(&s->covered);
	rescue_close_state(&s->state);
	row_store_list_close(&s->rows);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct rescue_tally tallies[2] = { { .agreed = 0 } };
	struct rescue_source file = {
		.map = (void *)(uintptr_t)data, .map_size = size,
		.weight = RESCUE_UNCHECKED, .tally = &tallies[0],
	};
	struct rescue_source pages = {
		.weight = RESCUE_UNCHECKED, .tally = &tallies[1],
	};
	const struct rescue_source *const both[] = { &file, &pages };
	struct revision_set all = REVISION_SET_INIT;
	struct rescue_data merged = RESCUE_DATA_INIT;
	struct err e = ERR_INIT;

	if ((revision_set_add(&all, revision_set_at(0),
	                      revision_set_at(REVISION_SET_END), &e) < 0 ||
	     rescue_salvage(&file, &e) < 0 ||
	     rescue_salvage_unreached(&file, &all, &pages, &e) < 0 ||
	     rescue_merge(both, 2, &merged, &e) < 0) && e.kind != ERR_LIMIT)
		abort();
	check_order(&file.rows);
	check_order(&merged.known);
	close_source(&file);
	close_source(&pages);
	revision_set_close(&all);
	revision_set_close(&merged.lost);
	row_store_list_close(&merged.known);
	row_store_list_close(&merged.rejected);
	return 0;
}
