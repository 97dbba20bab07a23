/* kube_pager.h - read a Kubernetes list page by page, through any client.
 *
 * Each page has its own time limit and size limit.  A list expires at etcd's
 * next compaction, so do slow work only after it is complete. */
#pragma once

#include "util/formats/json.h"

/* `item` is valid only during the call. */
typedef int (*kube_pager_visit)(void *arg, const struct json *item,
                                struct err *e);

struct kube_pager {
	const char *collection;         /* its path, without a query */
	const char *labels;             /* a selector, or NULL */
	unsigned limit;                 /* items per page */
	/* Send a GET request.  The pager frees the response. */
	int (*get)(const void *client, const char *path, struct json **out,
	           struct err *e);
	const void *client;
};

/* Visit every item, or stop at the first failure.  Blocks. */
int kube_pager_each(const struct kube_pager *p, kube_pager_visit visit,
                    void *arg, struct err *e) MUST_USE;
