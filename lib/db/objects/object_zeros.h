/* object_zeros.h - what the format of a value says about the zeros in it. */
#pragma once

#include "util/base/macro.h"

/* Return whether the value begins like one that an API server wrote, but no
 * longer has that format.  Any other value may have any content. */
bool object_zeros_are_damage(const void *value, size_t len);
/* Return whether the value is an allocation bitmap, which is mostly zeros. */
bool object_zeros_are_usual(const void *value, size_t len);
