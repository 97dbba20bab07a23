/* discovery.h - fills in the connection settings from the local etcd.
 *
 * Discovery applies only if no endpoint, CA, certificate or key is set.  Such a
 * configuration has always meant an etcd without TLS at 127.0.0.1:2379, so that
 * etcd is still used whenever it responds. */
#pragma once

#include "db/etcd/etcd_maintenance.h"
#include "snapshotd/conf/settings.h"

/* Run discovery, and record the result in s->discovery.  A failure that may
 * pass, such as an unreadable file, sets `pending` and keeps the default
 * endpoint.  Also fails if node files would reach a destination unencrypted. */
int discovery_apply(struct settings *s, struct err *e) MUST_USE;
/* Check that one of the endpoints responds. */
int discovery_probe(const struct settings *s,
                    struct etcd_maintenance_status *out,
                    struct err *e) MUST_USE;
/* Do snapshots include the node files (work/node_backup.h)? */
bool discovery_wants_node_files(const struct settings *s);
/* Print the result to standard error in one line. */
void discovery_report(const struct settings *s);
/* If the connection was not discovered, say whether snapshots of a kubeadm or
 * kubespray node include its files. */
void discovery_report_node_files(const struct settings *s);
/* Print every discovered setting. */
void discovery_print(const struct settings *s, FILE *to);
/* Write the result to the daemon's log. */
void discovery_log(const struct settings *s);
/* Has the etcd appeared that a pending discovery did not find?  The files are
 * read at most every few seconds. */
bool discovery_has_changed(struct settings *s);
