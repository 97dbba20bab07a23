/* classify.h - describe one stored file as a catalog entry, from its name, its
 * ends and its verification record. */
#pragma once

#include "backup/catalog/catalog.h"

/* Tell the store which bytes classify() will read. */
void classify_expect(struct store *s, const struct store_item *i);
/* Fill the zeroed `en`.  Returns false if the file was not found; the entry is
 * then unreadable. */
bool classify(struct catalog_entry *en, const struct store_item *i,
              struct store *s);
/* Is the file named like a snapshot? */
bool classify_is_named(const struct catalog_entry *en);
