/* retry.h - when to repeat a request to a remote store.
 *
 *	do
 *		rc = request(e);
 *	while (retry_again(&store->retry, rc, e));
 *
 * Only an unavailable server is retried: for a minute if it has responded
 * before, and otherwise for three seconds, because its address may be wrong.
 * All requests to a store share that time, so a command waits once for an
 * outage, and not once for each file. */
#pragma once

#include "util/base/err.h"

struct retry {
	const char *name;               /* of the store, for reports */
	const volatile sig_atomic_t *stop;      /* NULL: interrupt_flag() */
	/* The caller may set these two after a failure. */
	bool has_responded;
	int64_t after_ms;               /* the pause that the server asks for */
	/* Of the current outage: its start, and that of the last attempt. */
	int64_t since_ms, tried_ms;
	unsigned failures;
};

/* Take the result of an attempt.  If it is to be repeated, sleep, report the
 * wait (wait.h) and return true.  A signal turns `e` into ERR_STOPPED. */
bool retry_again(struct retry *r, int rc, struct err *e);
/* End the outage, because a part of a transfer has succeeded. */
void retry_note_progress(struct retry *r);
/* How long the next attempt may be silent.  `work_ms` is the time that this
 * request may need in addition to a small one. */
unsigned retry_silence_ms(const struct retry *r, unsigned work_ms);
