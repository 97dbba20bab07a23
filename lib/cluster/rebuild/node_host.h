/* node_host.h - set up control plane nodes on the hosts of --ssh, through
 * `lifeboat-onhost node`.
 *
 * The facts about a host are JSON.  Whatever it does not have is absent.
 *
 *	hostname, clusterCa
 *	addresses       a list, each with address and prefix
 *	kubelet         it has joined a cluster
 *	controlPlane    a file that defines etcd or a control plane component
 *	record          of an unfinished setup, with the fields of
 *	                node_host_record, and name, address, source, dataDir
 *	                and daemon
 *	hasData         that setup has put etcd's data in place
 *	committed       only its steps in the running cluster remain
 *	rehearsal       it has a rehearsal copy, which is kept if `committed`
 *
 * The record is written before the node's files, and removed last. */
#pragma once

#include "cluster/rebuild/node_plan.h"
#include "cluster/session/session.h"

#define NODE_HOST_FILES "stage/files.tar"
#define NODE_HOST_RECORD "stage/record.json"
/* Each run that replaces files keeps the old ones in ID/old.tar here. */
#define NODE_HOST_KEPT "/var/lib/lifeboat/node-files"

#define NODE_HOST_DISCARD_HINT "to remove the copy, run 'lifeboat restore " \
	"rebuild --rehearse --discard --ssh %s'"

#define NODE_HOST_REHEARSE "restore rebuild --rehearse"
#define NODE_HOST_REBUILD "restore rebuild"
#define NODE_HOST_ADDRESSES "restore addresses"
#define NODE_HOST_REPLACE "member replace"

struct node_host_record {
	const char *command;            /* one of those above */
	const char *id;                 /* of the restore, or NULL */
	const char *request;            /* the target as typed, or NULL */
	const char *members;            /* the former ones, or NULL */
	int64_t began;                  /* Unix time */
	const char *old_endpoint, *endpoint;    /* URLs, or NULL */
};

/* Set `session`, and call node_host_clear() before closing it. */
struct node_host_set {
	struct session *session;
	struct json **facts;            /* by host number */
};

/* Read the facts of all hosts, which invalidates any earlier ones. */
int node_host_inspect(struct node_host_set *s, struct err *e) MUST_USE;
void node_host_clear(struct node_host_set *s);
bool node_host_is_empty(const struct json *facts);
/* Return the host's record if `command` has written it, or else NULL. */
const struct json *node_host_record(const struct json *facts,
                                    const char *command);
/* Fail with ERR_BUSY if a command other than `command` has not yet committed
 * its setup of a host, or if a host has a rehearsal copy. */
int node_host_check_others(const struct node_host_set *s, const char *command,
                           struct err *e) MUST_USE;
/* Fail with ERR_REFUSED if a host has another CA than these files. */
int node_host_check_cas(const struct node_host_set *s,
                        const struct node_tar *files, struct err *e) MUST_USE;

/* Fail if the host's clock is too far from ours for new certificates. */
int node_host_check_clock(struct fleet_host *h, int minutes,
                          struct err *e) MUST_USE;
/* Check that the planned node can start.  Except in a dry run, missing images
 * are pulled; nothing else changes. */
int node_host_check(const struct session *s, struct fleet_host *h,
                    const struct node_plan *p, uint64_t database_bytes,
                    struct err *e) MUST_USE;
/* Check that the host is an unused spare.  With `applies`, also isolate it for
 * a rehearsal, until node_host_discard(), a step for fleet_each(). */
int node_host_isolate(const struct session *s, struct fleet_host *h,
                      const struct node_plan *p, bool applies,
                      struct err *e) MUST_USE;
int node_host_discard(struct fleet_host *h, void *arg, struct err *e) MUST_USE;
/* Write the record and the files.  etcd and the control plane stay stopped. */
int node_host_install(const struct session *s, struct fleet_host *h,
                      const struct node_plan *p,
                      const struct node_host_record *r, struct err *e) MUST_USE;
/* For NODE_HOST_ADDRESSES, that step only stages the files, and records
 * oldAddress.  This one commits the record and swaps the files in, once.  If
 * the node `has_moved`, its components are stopped first. */
int node_host_move(const struct session *s, struct fleet_host *h,
                   const char *id, bool has_moved, struct err *e) MUST_USE;
/* Mark a host's record as committed, or remove a committed one.  These are
 * steps for fleet_each(), with the session as `arg`. */
int node_host_commit(struct fleet_host *h, void *arg, struct err *e) MUST_USE;
int node_host_finish(struct fleet_host *h, void *arg, struct err *e) MUST_USE;

/* Copy the files of a running node.  Clear out->files even on failure. */
int node_host_collect(const struct session *s, struct fleet_host *h,
                      struct node_plan_source *out, struct err *e) MUST_USE;
/* Replace the URL of the API in a worker's kubelet.conf, and restart it. */
int node_host_set_endpoint(const struct session *s, struct fleet_host *h,
                           const char *from, const char *to,
                           struct err *e) MUST_USE;

/* Run a subcommand from agent/onhost/commands.h.  The first returns its output,
 * and `word` may be NULL.  The second reports the output as warnings, and sends
 * p->files unless `p` is NULL. */
int node_host_ask(struct fleet_host *h, const char *verb, const char *word,
                  struct buf *out, struct err *e) MUST_USE;
int node_host_send(const struct session *s, struct fleet_host *h,
                   const char *verb, const char *word,
                   const struct node_plan *p, struct err *e) MUST_USE;
/* Check that p->files can replace those of an existing node, and report the
 * differences.  Except in a dry run, missing images are pulled.  `*out` is the
 * object of node_swap_plan(); free it even on failure. */
int node_host_compare(const struct session *s, struct fleet_host *h,
                      const struct node_plan *p, bool with_data,
                      struct json **out, struct err *e) MUST_USE;
