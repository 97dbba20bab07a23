/* node_plan.h - decide which control plane node each empty host becomes.
 * Nothing here contacts a host. */
#pragma once

#include "cluster/hosts/reporter.h"
#include "cluster/rebuild/node_profile.h"
#include "util/formats/json.h"

/* The limit for the control plane nodes of one cluster. */
enum { NODE_PLAN_MAX = 16 };

/* The files of a former or a running node. */
struct node_plan_source {
	struct node_tar files;
	struct node_profile is;
	char label[300];                /* where they come from */
};

struct node_plan {
	/* Set these first. */
	const char *host;               /* as given to --ssh */
	const struct json *facts;       /* see node_host.h */

	bool in_place;                  /* `from` is the host's own node */
	const struct node_plan_source *from;
	/* The host does not take the place of `from`, which may still exist. */
	bool is_copy;
	char name[NODE_PROFILE_NAME], address[NODE_PROFILE_ADDRESS];
	char peer_url[sizeof(((struct url_list_item *)0)->url)];
	struct node_tar files;          /* set by node_adapt_run() */
};

/* Check whether the host has this name or address. */
bool node_plan_is_host(const struct node_plan *p, const char *word);
/* Set each `from`: by host name, else by address, else in the alphabetical
 * order of the unused sources.  Further hosts become copies of sources[0]. */
void node_plan_match(struct node_plan *plans, size_t count,
                     const struct node_plan_source *const *sources,
                     size_t source_count);
/* Choose each name and address.  `addresses` is the value of
 * --advertise-addresses, or NULL.  An ambiguous choice is ERR_REFUSED. */
int node_plan_identify(struct node_plan *plans, size_t count,
                       const char *addresses, struct err *e) MUST_USE;
void node_plan_report(const struct node_plan *p, const struct reporter *events);
