/* split_brain.h - split brain: endpoints that belong to different clusters.
 *
 * Member IDs cannot show this, because a member that lost its data and started
 * a new cluster gets the ID that it had.  Two endpoints belong to one cluster
 * if their cluster IDs are equal, and they have the same leader or list each
 * other as members (--force-new-cluster keeps the cluster ID). */
#pragma once

#include "db/etcd/etcd_discovery.h"
#include "util/formats/jsonout.h"

enum {
	SPLIT_BRAIN_MAX = ETCD_CLIENT_ENDPOINTS_MAX + 2 * ETCD_DISCOVERY_MEMBERS
};

struct split_brain_endpoint {
	char url[ETCD_CLIENT_URL_MAX];
	struct etcd_maintenance_status is;
	struct etcd_cluster members;    /* as it reports them; read on demand */
	size_t first;                   /* the first endpoint of its cluster */
};

struct split_brain {
	struct split_brain_endpoint list[SPLIT_BRAIN_MAX];
	size_t count;
	size_t clusters;
	/* An endpoint of the only cluster that has a leader and lists all the
	 * endpoints as its members, or NULL. */
	const struct split_brain_endpoint *whole;
	/* The same or, if there is none, of such a cluster without a leader. */
	const struct split_brain_endpoint *original;
};

/* Record a response. `s` must be zeroed before the first call. Learners are
 * ignored, as they do not list the members. */
void split_brain_add(struct split_brain *s, const char *url,
                     const struct etcd_maintenance_status *is);
/* Group the endpoints by cluster.  If they disagree, they are asked for their
 * members through `r`. */
int split_brain_find(struct split_brain *s, const struct etcd_discovery *r,
                     struct err *e) MUST_USE;
/* Do all endpoints name the same leader? */
bool split_brain_has_one_leader(const struct split_brain *s);
/* Does the endpoint `url` belong to another cluster than `cluster`'s? */
bool split_brain_is_apart(const struct split_brain *s, const char *url,
                          const struct split_brain_endpoint *cluster);

/* Write the JSON field "clusters". */
void split_brain_json(const struct split_brain *s, struct jsonout *o);
/* If there are several clusters: describe them and the remedy, as text or as an
 * ERR_REFUSED. */
void split_brain_text(const struct split_brain *s, struct buf *out);
int split_brain_refuse(const struct split_brain *s, struct err *e);

/* Discard all responses. */
void split_brain_clear(struct split_brain *s);
