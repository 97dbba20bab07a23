/* label_selector.h - Kubernetes label selectors, as `kubectl -l` takes them:
 * "a=b", "a==b", "a!=b", "a in (b,c)", "a notin (b)", "a" and "!a", separated
 * by commas. */
#pragma once

#include "util/formats/json.h"

/* Fail with ERR_USAGE unless `text` is a selector. */
int label_selector_check(const char *text, struct err *e) MUST_USE;
/* Return whether the object `labels`, which may be NULL, meets every
 * requirement.  An invalid selector matches nothing. */
bool label_selector_matches(const char *text, const struct json *labels);
