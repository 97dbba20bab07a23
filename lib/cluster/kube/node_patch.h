/* node_patch.h - the labels, annotations and taints of a node. */
#pragma once

#include "cluster/config/config.h"
#include "cluster/config/engine_id.h"
#include "util/formats/json.h"

/* Append the merge patch that makes the Node object `current` match
 * cluster.yml. Returns false if nothing needs to change. */
bool node_patch(const struct config *c, const struct config_node *n,
                enum engine_id engine, const struct json *current,
                struct buf *out);
