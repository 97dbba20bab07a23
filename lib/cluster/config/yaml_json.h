/* yaml_json.h - convert YAML to JSON, which is also valid YAML. */
#pragma once

#include "util/formats/jsonout.h"
#include "util/formats/yaml.h"

void yaml_json_put(struct jsonout *o, const char *key,
                   const struct yaml_node *n);
/* Write the fields of `map`, except apiVersion and kind. `map` may be NULL. */
void yaml_json_put_fields(struct jsonout *o, const struct yaml_node *map);
/* Print `n` as a whole document. Check `out` for errors with buf_check(). */
void yaml_json_print(const struct yaml_node *n, struct buf *out);
