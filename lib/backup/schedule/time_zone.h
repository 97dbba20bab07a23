/* time_zone.h - convert between Unix time and the wall clock of an IANA zone.
 *
 * The C library selects a zone only through TZ. time_zone_enter() sets TZ and
 * time_zone_leave() restores it, so use the pair within one function and only
 * in a single-threaded process. UTC changes nothing and needs no zone files. */
#pragma once

#include "util/base/err.h"

enum { TIME_ZONE_NAME_MAX = 63 };

struct time_zone {
	bool active;            /* TZ has been overridden */
	char *saved;            /* its earlier value; NULL: it was unset */
};
#define TIME_ZONE_INIT { .active = 0 }

/* Fail with ERR_USAGE unless `zone` is "UTC" or a zone file in
 * /usr/share/zoneinfo. */
int time_zone_check(const char *zone, struct err *e) MUST_USE;
/* Select the zone `name` for the conversions below. After success, call
 * time_zone_leave(). */
int time_zone_enter(struct time_zone *z, const char *name, struct err *e)
	MUST_USE;
void time_zone_leave(struct time_zone *z);

/* Return the wall-clock time at `t`, in seconds as if the zone were UTC. */
int64_t time_zone_wall(const struct time_zone *z, int64_t t);
/* Return the first Unix time at which the wall clock reaches `wall`. The result
 * never decreases as `wall` increases. */
int64_t time_zone_to_unix(const struct time_zone *z, int64_t wall);
