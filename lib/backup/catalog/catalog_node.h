/* catalog_node.h - whose node files a snapshot has, by its manifest. */
#pragma once

#include "backup/archive/manifest.h"
#include "util/base/escape.h"

struct jsonout;

/* Earlier releases recorded only the name of the node that took a snapshot. */
struct catalog_node {
	char name[128];                 /* "" if there are no node files */
	char address[64];               /* "" when unknown */
	char missing[160];              /* essential files, for people; or "" */
};

void catalog_node_read(struct catalog_node *out, const struct manifest *m);
/* Is `wanted` the node's name or address? */
bool catalog_node_is(const struct catalog_node *n, const char *wanted);
/* Write "m1 (10.0.0.11)", escaped for a terminal, and return `out`. */
const char *catalog_node_label(const struct catalog_node *n,
                               char out[ESCAPE_MAX]);
/* Add the key "nodeFiles", which is null if there are none. */
void catalog_node_print(const struct catalog_node *n, struct jsonout *o);
