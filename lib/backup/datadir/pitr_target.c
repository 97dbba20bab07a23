/* pitr_target.c - interpret the options that select a recovery target. */
#include "backup/datadir/pitr.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "util/base/clock.h"

_Bool pitr_is_asked(const struct pitr *m)
{
	return m->at != NULL || m->revision != 0;
}

int pitr_request(const struct pitr *m, struct recovery_points_request *out,
                 struct err *e)
{
	*out = (struct recovery_points_request){
		.revision = m->revision, .timeline = m->timeline,
	};
	if (m->at != NULL && m->revision != 0)
		return err_set(e, ERR_USAGE,
		               "--at and --revision cannot be combined");
	/* The change log always ends slightly before now. */
	if (m->at == NULL || strcmp(m->at, CATALOG_LATEST) == 0 ||
	    strcmp(m->at, TIME_PARSE_NOW) == 0)
		return 0;
	return time_parse(m->at, clock_wall_ns() / CLOCK_MS, &out->at_ms,
	                  e);
}

int pitr_fix_time(struct pitr *m, char text[TIME_PARSE_TEXT], struct err *e)
{
	struct recovery_points_request request;

	if (pitr_request(m, &request, e) < 0)
		return -1;
	if (request.at_ms != 0) {
		time_parse_format(request.at_ms, text);
		m->at = text;
	}
	return 0;
}

int pitr_miss(const struct recovery_points_request *w, const char *where,
              struct err *e)
{
	char asked[TIME_PARSE_TEXT] = "the latest state";

	if (w->revision != 0)
		(void)snprintf(asked, sizeof(asked), "revision %" PRIu64,
		               w->revision);
	else if (w->at_ms != 0)
		time_parse_format(w->at_ms, asked);
	return err_set(e, ERR_MISSING, "%s: %s is outside the recovery window",
	               where, asked);
}

int pitr_refuse_timeline(const char *name, struct err *e)
{
	return err_set(e, ERR_USAGE, "--timeline requires --at or --revision, "
	               "or 'latest' instead of '%s'", name);
}
