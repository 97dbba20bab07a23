/* json_strvec.h - writes a list of strings as JSON. */
#pragma once

#include "util/base/strvec.h"
#include "util/formats/jsonout.h"

/* Write all of `strings` as one list.  `key` is as in jsonout.h. */
void json_strvec_put(struct jsonout *o, const char *key,
                     const struct strvec *strings);
