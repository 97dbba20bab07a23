/* throttle.h - limit how often the daemon repeats a repair.
 *
 * The first repair is allowed at once.  The pause before each further one
 * doubles, up to a day, so that a job which keeps deleting files causes no
 * loop.  Two days without a repair reset it.  Times are monotonic. */
#pragma once

#include "util/base/macro.h"

struct throttle {
	unsigned count;
	int64_t last_ms;
};

/* Return the time until the next repair is allowed, or 0 if it is now.
 * `first_ms` is the pause after the first one. */
int64_t throttle_wait_ms(const struct throttle *t, int64_t first_ms,
                         int64_t now_ms);
void throttle_note(struct throttle *t, int64_t now_ms);
