/* ini.h - read files in the format of ~/.aws/config, as people type them. */
#pragma once

#include "util/base/buf.h"
#include "util/base/strvec.h"

/* Set the settings of the section "[NAME]" or "[KIND NAME]" in `out`, for
 * strvec_get(). Those before the first section belong to "default". Names are
 * in lower case, and nested ones read "s3.endpoint_url". */
int ini_read(const struct buf *text, const char *kind, const char *name,
             struct strvec *out, struct err *e) MUST_USE;
/* Read the default section of a file that must be private to its owner. */
int ini_read_secret(const char *path, struct strvec *out,
                    struct err *e) MUST_USE;
/* Split a command into words by the shell's rules for quotes. */
int ini_split(const char *command, struct strvec *out, struct err *e) MUST_USE;
