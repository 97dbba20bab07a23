/* validate_removed_features.h - find settings that the configured Kubernetes
 * version has removed. A component exits at startup if given such a flag. */
#ifndef CONFIG_VALIDATE_REMOVED_FEATURES_H
#define CONFIG_VALIDATE_REMOVED_FEATURES_H

#include "cluster/config/config.h"

void validate_removed_features(const struct config *c, struct diag *notes);

#endif
