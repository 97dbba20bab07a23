/* install_verify.h - shows that an installation makes backups: it tests the
 * destinations beforehand, and afterwards waits for a snapshot in each. */
#pragma once

#include "snapshotd/conf/settings.h"
#include "snapshotd/install/install_plan.h"

struct install_verify {
	const struct settings *s;
	bool json;
	bool needs_copies;              /* a local snapshot is not enough */
	struct strvec known;            /* the snapshots that existed before */
	bool has_own;                   /* one of them is this node's */
	bool has_plaintext;             /* one of them is not encrypted */
	int64_t started_ns;             /* set this before the service starts */
	int64_t since_ns;               /* earlier failures are irrelevant */
	int64_t checked_ms;             /* the service's state and log */
	int64_t failed_ms;              /* first seen to fail, or 0 */
	char name[STORE_NAME_MAX + 1];  /* the new snapshot, or "" */
};

/* Test access to each destination, with the files that `plan` would write. */
int install_verify_access(const struct settings *s,
                          const struct install_plan *plan,
                          struct err *e) MUST_USE;
/* List the existing snapshots.  Clear `known` afterwards. */
int install_verify_begin(struct install_verify *v, struct err *e) MUST_USE;
/* Wait for a new snapshot of this node and any needed copies, or until the
 * service reports a failure that its retries do not cure.  A signal or a
 * timeout gives ERR_STOPPED. */
int install_verify_wait(struct install_verify *v, struct err *e) MUST_USE;
