/* live_list.h - list the objects of one kind in the live cluster. */
#pragma once

#include "cluster/kube/kube_pager.h"
#include "restore/apply/live_cluster.h"

struct live_list {
	const char *api_version, *resource;
	const char *space;              /* "": all namespaces */
	const char *labels;             /* a selector, or NULL */
	bool only_metadata;
	kube_pager_visit visit;
	void *arg;
	int status;                     /* set to that of the last request */
};

/* Request the list page by page, and visit each item.  Blocks. */
int live_list_each(struct live_cluster *c, struct live_list *l,
                   struct err *e) MUST_USE;
