/* changelog_links.h - find missing and truncated files within the chains of an
 * index, without reading the files in full. */
#pragma once

#include "backup/catalog/catalog.h"
#include "backup/changelog/changelog_index.h"

enum { CHANGELOG_LINKS_MAX = 32768 };

/* The files that an earlier check of the same store found to reach the next
 * one, as sorted checksums.  Start with counts of 0. */
struct changelog_links {
	size_t count, head_count;
	uint32_t list[CHANGELOG_LINKS_MAX];
	struct changelog_index_known heads[CHANGELOG_LINKS_MAX];
};

/* Split the chains wherever a file does not reach the next one, which
 * invalidates all pointers into l->chains.  `known` may be NULL. */
int changelog_links_check(struct changelog_index *l,
                          struct changelog_links *known,
                          struct err *e) MUST_USE;
/* Remember the headers of the files that end before the snapshot `base`. */
void changelog_links_keep_heads(struct changelog_links *known,
                                const struct changelog_index *l,
                                const struct catalog_entry *base);
