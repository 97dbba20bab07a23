/* recency.h - compare dates that may come from a wrong clock.
 *
 * A date in the future ranks last.  Times are in seconds since 1970. */
#pragma once

#include "util/base/macro.h"

enum { RECENCY_SLACK = 600 };           /* tolerated clock skew in seconds */

static inline bool recency_is_future(int64_t taken, int64_t now)
{
	return taken > now && taken - now > RECENCY_SLACK;
}

/* Return true if time `a` ranks as newer than time `b`. */
static inline bool recency_is_newer(int64_t a, int64_t b, int64_t now)
{
	const bool wrong = recency_is_future(a, now);

	return wrong != recency_is_future(b, now) ? !wrong : a > b;
}
