/* check_destinations.c - test the destinations for `lifeboat daemon check`. */
#include "snapshotd/cmd/check_destinations.h"

#include <errno.h>

#include "snapshotd/conf/destinations.h"
#include "snapshotd/upload/other_cluster.h"
#include "util/cli/cli.h"

struct check {
	const struct settings *s;
	uint64_t cluster_id;
	struct strvec *warnings;
	struct check_destinations_result *out;
};

static void warn_about_sharing(const struct check *c,
                               const struct destination *p, struct store *store)
{
	char text[OTHER_CLUSTER_TEXT];
	struct err e = ERR_INIT;
	const int rc = other_cluster_read(c->s, store, c->cluster_id, text, &e);

	if (rc < 0)
		strvec_add(c->warnings, "destination '%s' was not searched for "
		           "other clusters: %s", destination_name(p),
		           ERR_TEXT(&e));
	if (rc <= 0)
		return;
	strvec_add(c->warnings, "destination '%s': %s", destination_name(p),
	           text);
	c->out->shared++;
}

/* A destination may be unreachable or unmounted for a while, and credentials
 * may be set only in the service's environment: those are warnings.  Denied
 * access is an error. */
static int check_one(const struct check *c, const struct destination *p,
                     struct err *e)
{
	struct err warning = ERR_INIT;
	struct store *store = NULL;
	int rc = destination_open(&store, p, NULL, &settings_stop, e);
	bool denied = rc < 0 && (e->kind == ERR_REFUSED || e->sys == EACCES ||
	                         e->sys == ENOTDIR);

	if (rc == 0) {
		rc = store_check_access(store, !p->append_only, &warning, e);
		denied = rc < 0 && e->kind != ERR_REMOTE;
	}
	if (rc == 0)
		warn_about_sharing(c, p, store);
	store_close(store);
	if (rc < 0 && e->kind == ERR_STOPPED)
		return -1;
	if (denied) {
		e->kind = ERR_USAGE;
		return err_wrap(e, "cannot copy to destination '%s'",
		                destination_name(p));
	}
	if (rc < 0)
		strvec_add(c->warnings, "destination '%s' was not checked: %s",
		           destination_name(p), ERR_TEXT(e));
	else if (warning.kind != ERR_NONE)
		strvec_add(c->warnings, "destination '%s': %s",
		           destination_name(p), ERR_TEXT(&warning));
	c->out->unavailable += rc < 0;
	return 0;
}

int check_destinations_run(const struct settings *s, uint64_t cluster_id,
                           struct strvec *warnings,
                           struct check_destinations_result *out, struct err *e)
{
	const struct check c = { s, cluster_id, warnings, out };
	bool failed = false;

	*out = (struct check_destinations_result){ .shared = 0 };
	for (size_t i = 0; i < s->dests.count && settings_stop == 0; i++) {
		struct err why = ERR_INIT;

		if (check_one(&c, destinations_at(s, i), &why) == 0)
			continue;
		if (failed)
			(void)cli_fail(e);
		*e = why;
		failed = true;
	}
	return failed ? -1 : 0;
}
