/* etcd_membership.c - retries and cleanup for membership changes. */
#include "db/etcd/etcd_membership.h"

#include "db/etcd/etcd_maintenance.h"
#include "util/base/str.h"
#include "util/base/wait.h"

/* If the call that failed with `e` is worth retrying, sleep and return true. */
static bool retry(const struct etcd_client *c, struct wait *w,
                  const struct err *e)
{
	if (etcd_client_fault(c) == ETCD_FAULT_LEARNER_BEHIND)
		wait_renew(w, WAIT_MEMBERS);
	else if (!wait_can_cure(e))
		return false;
	return wait_more_after(w, e);
}

static bool is_learner_at(const struct etcd_cluster_member *m,
                          const char *peer_urls)
{
	const char *own = m->learner ? m->peer_urls[0] : NULL, *url;
	size_t len;

	while (own != NULL && str_list_next(&peer_urls, ",", &url, &len))
		if (str_equals(own, url, len))
			return true;
	return false;
}

static int try_add(struct etcd_client *c, const char *peer_urls,
                   uint64_t *out_id, struct err *e)
{
	AUTO(etcd_cluster_clear) struct etcd_cluster all = ETCD_CLUSTER_INIT;
	int rc = etcd_cluster_add(c, peer_urls, true, out_id, e);

	if (rc == 0 || (etcd_client_fault(c) != ETCD_FAULT_PEER_EXISTS &&
	                etcd_client_fault(c) != ETCD_FAULT_MEMBER_EXISTS))
		return rc;
	if (etcd_cluster_list(c, ETCD_CLIENT_ANY, true, &all, e) < 0)
		return -1;
	for (size_t i = 0; i < all.count; i++) {
		if (!is_learner_at(&all.members[i], peer_urls))
			continue;
		*out_id = all.members[i].id;
		rc = 0;
	}
	return rc;
}

int etcd_membership_add(struct etcd_client *c, const char *peer_urls,
                        etcd_membership_hook before_retry, void *arg,
                        uint64_t *out_id, struct err *e)
{
	struct wait w = wait_begin(WAIT_MEMBERS);

	while (try_add(c, peer_urls, out_id, e) < 0)
		if (!retry(c, &w, e) || before_retry(arg, e) < 0)
			return -1;
	return 0;
}

int etcd_membership_promote(struct etcd_client *const *c, uint64_t id,
                            etcd_membership_hook before_retry, void *arg,
                            struct err *e)
{
	struct wait w = wait_begin(WAIT_MEMBERS);

	while (etcd_cluster_promote(*c, id, e) < 0 &&
	       etcd_client_fault(*c) != ETCD_FAULT_NOT_A_LEARNER)
		if (!retry(*c, &w, e) || before_retry(arg, e) < 0)
			return -1;
	return 0;
}

int etcd_membership_remove(struct etcd_client *c, uint64_t id, struct err *e)
{
	struct wait w = wait_begin(WAIT_MEMBERS);

	while (etcd_cluster_remove(c, id, e) < 0) {
		/* An earlier attempt succeeded, but its response was lost. */
		if (etcd_client_fault(c) == ETCD_FAULT_MEMBER_MISSING)
			return 0;
		if (!retry(c, &w, e))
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
