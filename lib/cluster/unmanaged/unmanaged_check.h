/* unmanaged_check.h - decide whether the hosts of --ssh are one whole cluster
 * that can be restored.  Nothing here contacts a host.
 *
 * `lifeboat-onhost unmanaged survey` describes each host in JSON.  Whatever the
 * host does not have is absent.  Member lists are "NAME=PEER-URL,...".
 *
 *	hostname, kubelet, clusterCa
 *	stopped         a run has stopped a component, and not started it again
 *	etcd            source, name, peerUrls, clientUrls, initialCluster and
 *	                forceNewCluster from its configuration; clusterId,
 *	                voters (0: unknown), and members or membersError from
 *	                its data; and ca, cert and key for a client
 *	api             bindAddress, port, address, etcdServers
 *	admin           ca, cert, key
 *	certificates    a map from paths to the certificates in use
 *	daemon
 *	record, committed, hasData      as in rebuild/node_host.h
 *
 * The checks fail with ERR_REFUSED, or with ERR_USAGE for contradicting
 * options. */
#pragma once

#include "cluster/config/config.h"
#include "cluster/hosts/reporter.h"
#include "util/formats/json.h"

struct unmanaged_check {
	const struct config *c;
	const struct reporter *events;
	struct json **surveys;          /* by host number; NULL: ignore it */
	bool allows_missing;            /* the caller checks the members */
	const char *lost;               /* the value of --lost, or "" */
	/* The checks add the members that `lost` has excused to this list. */
	struct buf omitted;
	size_t most_members;            /* in any member list that they saw */
};

/* Check that the hosts belong to one cluster, and that no member is missing. */
int unmanaged_check_hosts(struct unmanaged_check *u, struct err *e) MUST_USE;
/* Check that the snapshot `name` is from this cluster, and that none of its
 * `members` is missing.  Their URLs may be client URLs.  `cluster_id` is 0 if
 * it is unknown. */
int unmanaged_check_snapshot(struct unmanaged_check *u, const char *name,
                             uint64_t cluster_id, const char *members,
                             struct err *e) MUST_USE;
