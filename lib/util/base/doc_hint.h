/* doc_hint.h - hints that refer to the emergency runbook. */
#pragma once

#include "util/base/err.h"

/* Return the path of the runbook if it is installed with this program,
 * otherwise its name. */
const char *doc_hint_path(char out[PATH_MAX]);
/* The same without a buffer; see shown.h. */
#define SHOWN_RUNBOOK() doc_hint_path((char[PATH_MAX]){})
/* Append a hint to `e`, an error about an unreachable etcd. The hint refers to
 * the runbook or, after a TLS failure, to the TLS settings. Returns -1. */
int doc_hint_add(struct err *e);
