/* state_nodes.h - the current and former nodes that the state file records.
 *
 * A node that is being removed is no longer in cluster.yml, and the address in
 * its Node object cannot be trusted. Only hosts in this list are therefore
 * wiped. Removed nodes stay in the list. */
#pragma once

#include "cluster/config/config.h"
#include "util/formats/json.h"
#include "util/formats/jsonout.h"

struct state_node {
	char name[254], address[254], internal[254];
	char user[64], port[8];         /* "" if not set in cluster.yml */
	unsigned roles;                 /* CONFIG_ETCD | ... */
};

struct state_nodes {
	struct state_node *list;
	size_t count, room;
	bool known;                     /* the state file had a node list */
};
#define STATE_NODES_INIT { .list = NULL }

/* Read a node list in RKE's format, which Lifeboat also uses. `list` may be
 * NULL. Entries without an address are skipped. */
int state_nodes_read(struct state_nodes *s, const struct json *list,
                     struct err *e) MUST_USE;
/* Write the names of `roles` as a JSON list. */
void state_nodes_put_roles(struct jsonout *o, const char *key, unsigned roles);
void state_nodes_print(const struct state_nodes *s, struct jsonout *o);
/* Add or update the nodes of cluster.yml. Set *out_changed if any differed. */
int state_nodes_update(struct state_nodes *s, const struct config *c,
                       bool *out_changed, struct err *e) MUST_USE;
/* Find a node by name or by address. Return NULL if there is none. */
const struct state_node *state_nodes_find(const struct state_nodes *s,
                                          const char *name);
const struct state_node *state_nodes_at(const struct state_nodes *s,
                                        const char *address);
void state_nodes_clear(struct state_nodes *s);
