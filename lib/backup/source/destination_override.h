/* destination_override.h - the options that replace a setting of every bucket
 * that a command opens. */
#pragma once

#include "backup/auth/login.h"

/* Only `endpoint`, `ca_file`, `region` and `file` count, and are borrowed. */
void destination_override(const struct login_options *o);
