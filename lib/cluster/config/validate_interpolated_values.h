/* validate_interpolated_values.h - validate the cluster.yml values that reach
 * shells, manifests and configuration files, so that none can change their
 * syntax. */
#ifndef CONFIG_VALIDATE_INTERPOLATED_VALUES_H
#define CONFIG_VALIDATE_INTERPOLATED_VALUES_H

#include "cluster/config/config.h"

/* Add an error to `notes` for each invalid value. */
void validate_interpolated_values(const struct config *c, struct diag *notes);

#endif
