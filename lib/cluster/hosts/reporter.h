/* reporter.h - report progress on hosts, as text on standard error or as JSON
 * lines on standard output. */
#pragma once

#include "cluster/config/diag.h"

struct reporter {
	bool json;
	bool quiet;                     /* in text mode, show only warnings */
};

/* All functions are thread-safe. */
void reporter_step(const struct reporter *ev, const char *name);
/* Report a change, such as "10.0.0.1", "etcd", "creating". `host` is NULL for
 * cluster-wide objects. */
void reporter_change(const struct reporter *ev, const char *host,
                     const char *what, const char *how);
/* Report an error or a warning about a host. */
void reporter_note(const struct reporter *ev, const struct diag_item *n);
__attribute__((format(printf, 3, 4))) void reporter_warn(
	const struct reporter *ev, const char *where, const char *fmt, ...);
/* Report the final result in JSON mode; in text mode the caller prints it.
 * `what` may be NULL. */
void reporter_end(const struct reporter *ev, const char *what, const char *how);
