/* validate_security.h - find insecure settings in a cluster.yml. */
#ifndef CONFIG_VALIDATE_SECURITY_H
#define CONFIG_VALIDATE_SECURITY_H

#include "cluster/config/config.h"

void validate_security(const struct config *c, struct diag *notes);
/* Return true if the file itself contains a private key or a password. */
bool validate_security_has_secret(const struct config *c);

#endif
