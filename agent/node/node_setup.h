/* node_setup.h - the steps that make an empty host a control plane node; see
 * cluster/rebuild/node_host.h.  All require host_ns_enter().
 *
 *	node_facts.c      describe the host
 *	node_preflight.c  check that the node can start on it
 *	node_install.c    write the node's files
 *	node_swap.c       replace the files of an existing node
 *	node_rehearsal.c  isolate a spare host, and clean it afterwards */
#pragma once

#include "cluster/rebuild/node_profile.h"
#include "db/distro/distro.h"
#include "util/formats/jsonout.h"

/* The record of an unfinished setup, before and after its data is committed.
 * The kubelet ignores hidden files, and `kubeadm reset` deletes them here. */
#define NODE_SETUP_BEGUN_NAME ".lifeboat-setup-begun"
#define NODE_SETUP_BEGUN DISTRO_MANIFESTS NODE_SETUP_BEGUN_NAME
#define NODE_SETUP_COMMITTED DISTRO_MANIFESTS ".lifeboat-setup-committed"
/* This exists from the first change of a rehearsal until the last is undone. */
#define NODE_SETUP_REHEARSAL \
	"/etc/systemd/system/kubelet.service.d/zz-lifeboat-rehearsal.conf"

int node_facts_put(struct jsonout *o, struct err *e) MUST_USE;
/* Add the cluster's CA certificate, if the host has one.  A read error fails,
 * because a host that reports no CA is taken to belong to no cluster. */
int node_facts_put_ca(struct jsonout *o, const char *key,
                      struct err *e) MUST_USE;
/* Add only the facts about an unfinished setup. */
int node_facts_put_record(struct jsonout *o, struct err *e) MUST_USE;
/* Fail with the first problem, and print the others and any warnings, one per
 * line.  Without `pulls`, a missing image is a warning.  `database_bytes` is 0
 * for a host that already is this node. */
int node_preflight_run(const struct node_tar *files, uint64_t database_bytes,
                       bool pulls, struct err *e) MUST_USE;
/* Check that a second database fits next to the node's own. */
int node_preflight_copy(const struct node_tar *files, struct err *e) MUST_USE;
/* Likewise for the files that the host has, and the etcd in `source`. */
int node_preflight_own(const struct launch *etcd, const char *source,
                       struct err *e) MUST_USE;
/* Stop the kubelet, and write the record and the files, with kubeadm's static
 * pods stopped.  Prints a warning for each file that it moves aside. */
int node_install_run(const struct node_tar *files, const struct buf *record,
                     struct err *e) MUST_USE;
/* Does the host already have this file, link or directory? */
bool node_install_has(const struct node_tar_file *f);
/* Check that the host is unused.  Except in a dry run, note what installing the
 * files will change, and set up the firewall. */
int node_rehearsal_isolate(const struct node_tar *files, bool dry_run,
                           struct err *e) MUST_USE;
/* Undo that, and remove the copy.  Does nothing on any other host. */
int node_rehearsal_discard(struct buf *warnings, struct err *e) MUST_USE;

/* ---- an existing node ---- */

/* If the node lacks essential files, add a hint to `e`.  Returns -1. */
int node_facts_hint_files(struct err *e);
/* Check that these files can start, and that their images exist. */
int node_preflight_images(const struct node_tar *files, bool pulls,
                          struct err *e) MUST_USE;
/* Print a warning for each package that is too new for this API server. */
void node_preflight_packages(const char *version);
/* Only write the files.  A stopped static pod stays stopped. */
int node_install_write(const struct node_tar *files, struct err *e) MUST_USE;
/* Describe a replacement under the rules of node_merge.h: its "lines" and
 * "warnings", whether it "restartsEtcd", and whether the node is
 * "incomplete" or has "stopped" pods. */
int node_swap_plan(const struct node_tar *files, bool with_data,
                   struct jsonout *o, struct err *e) MUST_USE;
/* Replace the files, and restart their readers and those of an interrupted
 * call. */
int node_swap_replace(const struct node_tar *files, const char *id,
                      struct err *e) MUST_USE;
/* Prepare a replacement for the restore `id`. */
int node_swap_stage(const struct node_tar *files, const char *id,
                    struct err *e) MUST_USE;
/* If there is one, print where the old files are, stop the kubelet, and apply
 * or reverse it. */
int node_swap_run(const char *id, bool forth, struct err *e) MUST_USE;
int node_swap_read(const char *path, struct node_tar *out,
                   struct err *e) MUST_USE;
/* The two steps of an address change; see node_host_move(). */
int node_swap_plan_move(const struct node_tar *files, const char *id,
                        const struct buf *record, struct err *e) MUST_USE;
int node_swap_move(const char *id, bool has_moved, struct err *e) MUST_USE;
