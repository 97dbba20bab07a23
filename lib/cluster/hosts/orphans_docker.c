/* orphans_docker.c - remove the containers that killed runs left on a host.
 *
 * Every run gives its containers names of its own, and never removes those of a
 * run that is still alive.  A container is an orphan if
 *
 *   - it is labelled with a lease that is gone;
 *   - it is the helper of a run that held the cluster lock, and this run holds
 *     the lock now; or
 *   - it has no lease and is older than any run would keep it. */
#include "cluster/hosts/transport_docker.h"

#include "cluster/hosts/reporter.h"
#include "util/base/clock.h"
#include "util/base/str.h"

/* A short helper is removed within seconds of its creation or exit.  Older
 * releases ran drills without a lease, and one of those may take hours. */
enum { IDLE_MAX_S = 600, UNLEASED_DRILL_MAX_S = 6 * 3600 };

static bool lease_exists(const struct json *all, const char *lease)
{
	for (size_t i = 0; i < json_count(all); i++)
		if (strcmp(container_name(json_item(all, i)), lease) == 0)
			return true;
	return false;
}

/* Check whether `name` is the helper container of a run that took the cluster
 * lock. Older releases used HELPER_NAME without a suffix. */
static bool is_lock_holders(const char *name)
{
	return strcmp(name, HELPER_NAME) == 0 ||
	       str_has_prefix(name, HELPER_EXCLUSIVE);
}

/* The age at which a container without a lease is an orphan; 0 for never. */
static int64_t max_age_s(const struct json *container)
{
	const char *name = container_name(container);

	if (strcmp(name, "lifeboat-drill") == 0)
		return UNLEASED_DRILL_MAX_S;
	if ((str_has_prefix(name, HELPER_SHARED) ||
	     str_has_prefix(name, LEASE_PREFIX)) &&
	    !json_is_text(container, "State", "running"))
		return IDLE_MAX_S;
	return 0;
}

/* Uses the host's clock, which may differ from this machine's. */
static int read_age_s(struct fleet_host *h, const struct json *container,
                      int64_t *out, struct err *e)
{
	AUTO_JSON struct json *info = NULL;
	const char *now = "";
	int64_t now_ns = 0, created_s = 0;

	if (docker_info(docker_of(h), &info, e) < 0)
		return -1;
	if (json_get_str(info, "SystemTime", &now, e) < 0 ||
	    clock_parse(now, &now_ns, e) < 0 ||
	    json_get_i64(container, "Created", &created_s, e) < 0)
		return docker_bad_response(docker_of(h), e);
	*out = now_ns / CLOCK_NS - created_s;
	return 0;
}

/* An orphan is one of Lifeboat's helpers, whose command has exited. */
static int remove_if_orphan(struct fleet_host *h, const struct json *all,
                            const struct json *container, struct err *e)
{
	const char *id = json_text(json_member(container, "Id"));
	const char *lease = json_text(json_member(
		json_member(container, "Labels"), LEASE_LABEL));
	int64_t limit_s = max_age_s(container), age_s = 0;
	bool orphan = false;

	if (lease != NULL) {
		orphan = !lease_exists(all, lease);
	} else if (is_lock_holders(container_name(container))) {
		orphan = h->exclusive;
	} else if (limit_s > 0) {
		if (read_age_s(h, container, &age_s, e) < 0)
			return -1;
		orphan = age_s > limit_s;
	}
	return orphan && id != NULL ? docker_remove(docker_of(h), id, e) : 0;
}

static bool may_change_host(const struct json *container)
{
	return is_lock_holders(container_name(container)) &&
	       (json_is_text(container, "State", "running") ||
	        json_is_text(container, "State", "paused"));
}

int orphans_docker_remove(struct fleet_host *h, const struct reporter *events,
                          struct err *e)
{
	AUTO_JSON struct json *all = NULL;
	int rc = docker_list(docker_of(h), &all, e);

	for (size_t i = 0; rc == 0 && i < json_count(all); i++) {
		const struct json *container = json_item(all, i);

		if (remove_if_orphan(h, all, container, e) == 0)
			continue;
		(void)err_wrap(e, "cannot remove the leftover container '%s'",
		               container_name(container));
		if (e->kind == ERR_STOPPED || may_change_host(container))
			rc = -1;
		else if (events != NULL)
			reporter_warn(events, h->node->address, "%s",
			              ERR_TEXT(e));
	}
	return rc;
}
