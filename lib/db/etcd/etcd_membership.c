/* etcd_membership.c - retries and cleanup for membership changes. */
#include "db/etcd/etcd_membership.h"

#include <inttypes.h>

#include "db/etcd/etcd_maintenance.h"

_Bool etcd_membership_retry(const struct etcd_client *c, struct wait *w,
                            const struct err *e)
{
	if (etcd_client_fault(c) == ETCD_FAULT_LEARNER_BEHIND)
		wait_renew(w, WAIT_MEMBERS);
	else if (!wait_can_cure(e))
		return 0;
	return wait_more_after(w, e);
}

int etcd_membership_remove(struct etcd_client *c, uint64_t id, struct err *e)
{
	struct wait w = wait_begin(WAIT_MEMBERS);

	while (etcd_cluster_remove(c, id, e) < 0) {
		/* An earlier attempt succeeded, but its response was lost. */
		if (etcd_client_fault(c) == ETCD_FAULT_MEMBER_MISSING)
			return 0;
		if (!etcd_membership_retry(c, &w, e))
			return -1;
	}
	return 0;
}

/* A member that has never started has no name, so its ID is used instead. */
void etcd_membership_initial(const struct etcd_cluster *all, uint64_t id,
                             const char *name, struct strvec *out)
{
	for (size_t i = 0; i < all->count; i++) {
		const struct etcd_cluster_member *m = &all->members[i];

		for (char **url = m->peer_urls; *url != NULL; url++)
			if (m->id == id)
				strvec_add(out, "%s=%s", name, *url);
			else if (m->name[0] != '\0')
				strvec_add(out, "%s=%s", m->name, *url);
			else
				strvec_add(out, "%" PRIx64 "=%s", m->id, *url);
	}
}

int etcd_membership_disarm_stale(struct etcd_client *c,
                                 const struct etcd_cluster *all,
                                 void (*notify)(const void *arg),
                                 const void *arg, struct err *e)
{
	struct etcd_maintenance_alarms alarms;

	if (etcd_maintenance_alarms(c, ETCD_CLIENT_ANY, &alarms, e) < 0)
		return -1;
	for (size_t i = 0; i < alarms.count; i++) {
		uint64_t id = alarms.list[i].member_id;

		/* ID 0 means that etcd could not identify the faulty member. */
		if (id == 0 || etcd_cluster_find(all, id) != NULL)
			continue;
		notify(arg);
		if (etcd_maintenance_disarm(c, &alarms.list[i], e) < 0)
			return -1;
	}
	return 0;
}
