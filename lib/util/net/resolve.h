/* resolve.h - look up host names. */
#pragma once

#include "util/base/macro.h"

/* Check whether `name` resolves to the numeric `address`.  A failed lookup
 * counts as no match. */
bool resolve_matches(const char *name, const char *address);
