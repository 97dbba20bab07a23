/* schema.h - the keys of a cluster.yml and their types.
 *
 * The schema has every key of RKE 0.1 to 1.6, which silently ignores other
 * keys, and Lifeboat's extensions. Each map has a name: "cluster" is the whole
 * file, and "node" is an item of `nodes`. */
#pragma once

#include "util/base/macro.h"

enum schema_kind {
	SCHEMA_TEXT,            /* also accepts numbers and booleans */
	SCHEMA_NUMBER,
	SCHEMA_BOOL,
	SCHEMA_TEXTS,           /* a list of strings */
	SCHEMA_PAIRS,           /* a map of strings with arbitrary keys */
	SCHEMA_MAP,             /* with the keys of `map` */
	SCHEMA_MAPS,            /* a list of such maps */
	SCHEMA_NAMED,           /* such maps under arbitrary keys */
	SCHEMA_ANY,             /* a Kubernetes structure; not checked */
};

struct schema_key {
	enum schema_kind kind;
	char map[24];           /* "" if there are no nested keys */
};

/* Look up `key` in `map`. Return false if it is unknown there. */
bool schema_find(const char *map, const char *key, struct schema_key *out);
/* Suggest a similar key of `map` in `out`. Return false if there is none. */
bool schema_nearest(const char *map, const char *key, char out[64]);
