/* snapshots_report.h - the result of `snapshot save` on several etcd hosts. */
#pragma once

#include "cluster/hosts/fleet.h"

struct snapshots_report {
	/* The caller sets these three, and zeroes the rest. */
	struct fleet *fleet;
	const char *advisor;    /* the command that names a diverged member */
	bool quiet;             /* print only errors */
	struct buf *output;     /* for each host's manifest, by its number */
	struct snapshots_report_host *hosts;
	size_t count;
};

/* Allocate `output`.  Call snapshots_report_close() even on failure. */
int snapshots_report_open(struct snapshots_report *r, struct err *e) MUST_USE;
/* Print each host's snapshot and error.  Fails if any host has failed. */
int snapshots_report_print(struct snapshots_report *r, bool json,
                           struct err *e) MUST_USE;
void snapshots_report_close(struct snapshots_report *r);
/* Print the error of each etcd host that has one. */
void snapshots_report_errors(const struct fleet *f);
