/* redact.h - decide how much of a flag or variable may be printed. */
#pragma once

#include "util/base/macro.h"

/* `text` is "--NAME=VALUE", "NAME=VALUE", or a word without a value. Return the
 * number of bytes that may be shown: all of them, or only the name.
 *
 * A variable may contain anything, so its value is shown only for the names
 * that RKE and Lifeboat use for addresses and paths. A flag's value is hidden
 * if its name mentions a token, password, secret, key or credential. Paths,
 * booleans and values of up to three characters are always shown. */
size_t redact_shown(const char *text);
