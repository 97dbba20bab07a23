/* member_list.h - print the members of an etcd cluster and their health. */
#pragma once

#include "cluster/members/divergence.h"
#include "restore/member/split_brain.h"

struct member_list_seen {
	bool answers;
	struct etcd_maintenance_status is;
	char why[320];                  /* why it does not respond, or "" */
	enum err_detail detail;         /* of that error */
	char url[ETCD_CLIENT_URL_MAX];  /* where a server responded, or "" */
	enum divergence_data data;
};

struct member_list {
	const struct etcd_cluster *all;
	const struct member_list_seen *seen;    /* one for each member */
	const struct split_brain *split;
	const struct etcd_discovery *reach;     /* for further requests */
	bool has_quorum;                /* a quorum of members follows a
	                                 * leader */
};

/* Print the members and return the exit code: 3 for a split brain or differing
 * data, 1 if a member does not respond or follow the leader, and otherwise
 * 0. */
int member_list_print(const struct member_list *l, bool json, struct err *e);
