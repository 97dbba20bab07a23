/* html.h - escaping for the status page. */
#pragma once

#include "util/base/buf.h"

/* Append untrusted text, for use as content or in a quoted attribute. */
void html_put(struct buf *b, const char *text);
