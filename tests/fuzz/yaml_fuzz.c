/* yaml_fuzz.c - fuzz the YAML reader. It must terminate, stay within its
 * limits, and return a tree that meets the contract in yaml.h. */
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "util/formats/yaml_edit.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void require(bool fact)
{
	if (!fact)
		abort();
}

static unsigned walk(const struct yaml_node *map, unsigned depth)
{
	const struct yaml_node *n;
	unsigned count = 1;

	require(map->line > 0 && map->column > 0);
	if (map->kind == YAML_SCALAR) {
		require(map->text != NULL && map->first == NULL);
		return 1;
	}
	require(depth < YAML_DEPTH_MAX);
	for (n = map->first; n != NULL; n = n->next) {
		require((n->key != NULL) == (map->kind == YAML_MAP));
		if (n->key != NULL)
			require(yaml_get(map, n->key) == n);
		count += walk(n, depth + 1);
	}
	return count;
}

/* An edit may be refused, but must stay within the text. */
static void edit(const uint8_t *data, size_t size)
{
	struct yaml_edit y = YAML_EDIT_INIT("x");
	struct err e = ERR_INIT;

	buf_append(&y.text, data, size);
	if (yaml_edit_begin(&y, &e) == 0 &&
	    yaml_edit_set(&y, yaml_root(y.doc), "a", "v", &e) == 0 &&
	    yaml_edit_add_row(&y, "b", "a", "v", &e) == 0)
		(void)walk(yaml_root(y.doc), 0);
	yaml_edit_close(&y);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct yaml *c = NULL;
	struct err e = ERR_INIT;

	if (yaml_parse(&c, "x", (const char *)data, size, &e) < 0) {
		require(c == NULL && e.kind == ERR_USAGE);
		require(strncmp(ERR_TEXT(&e), "'x'", 3) == 0);
		return 0;
	}
	require(walk(yaml_root(c), 0) <= YAML_NODES_MAX);
	require(yaml_error(c, yaml_root(c), &e, "%s", "") == -1);
	yaml_free(c);
	edit(data, size);
	return 0;
}
