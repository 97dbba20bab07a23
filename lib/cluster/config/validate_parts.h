/* validate_parts.h - the checks of validate_check() that have their own files.
 * Each adds its findings to `notes`. */
#pragma once

#include "cluster/config/config.h"

/* Check that each node is complete and unique. */
void validate_nodes(const struct config *c, struct diag *notes);
/* Find settings that the configured Kubernetes version has removed. A component
 * exits at startup if given such a flag. */
void validate_removed_features(const struct config *c, struct diag *notes);
/* Validate the values that reach shells, manifests and configuration files, so
 * that none can change their syntax. */
void validate_interpolated_values(const struct config *c, struct diag *notes);
