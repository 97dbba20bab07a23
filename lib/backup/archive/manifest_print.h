/* manifest_print.h - serialise a manifest as manifest.json, schema 1. */
#pragma once

#include "backup/archive/manifest.h"
#include "util/base/buf.h"
#include "util/base/err.h"

/* Append the manifest as indented JSON with a trailing newline. */
int manifest_print(const struct manifest *m, struct buf *b,
                   struct err *e) MUST_USE;
