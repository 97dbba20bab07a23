/* defrag_learner.c - compares the databases of learners with their quotas. */
#include "cluster/members/defrag.h"

#include "db/distro/local_member.h"
#include "util/base/escape.h"

/* etcd adds the size of a request to that of the file before it compares. */
enum { LARGEST_REQUEST_BYTES = 3 << 19 };

struct learner {
	const struct etcd_cluster_member *listed;
	struct etcd_maintenance_status is;
	uint64_t quota;                 /* 0: unknown */
	bool responds;
};

/* Failures are reported as an unknown size or quota. */
static void query(const struct defrag *d, struct etcd_client *c,
                  struct learner *l)
{
	struct err ignored = ERR_INIT;

	if (c == NULL || l->responds ||
	    etcd_maintenance_status(c, 0, &l->is, &ignored) < 0 ||
	    l->is.member_id != l->listed->id)
		return;
	l->responds = true;
	(void)!local_member_quota(d->host_root, c, 0, &l->is, &l->quota,
	                          &ignored);
}

static void measure(const struct defrag *d, struct learner *l)
{
	const struct etcd_discovery reach = {
		.options = d->options, .client = d->members[0].client,
	};
	struct err ignored = ERR_INIT;  /* as in query() */

	for (size_t i = 0; i < d->learner_count; i++)
		query(d, d->learners[i], l);
	for (char **url = l->listed->client_urls;
	     d->options != NULL && url != NULL && *url != NULL; url++) {
		AUTO_ETCD_CLIENT struct etcd_client *c =
			etcd_discovery_connect(&reach, *url, &ignored);

		query(d, c, l);
	}
}

static bool is_full(const struct learner *l,
                    const struct etcd_maintenance_alarms *alarms)
{
	const bool near = etcd_quota_is_near(l->is.db_size, l->quota);

	if (near && l->is.db_size + LARGEST_REQUEST_BYTES >= l->quota)
		return true;
	for (size_t i = 0; i < alarms->count; i++)
		if (alarms->list[i].member_id == l->listed->id &&
		    alarms->list[i].type == ETCD_MAINTENANCE_NOSPACE)
			return near || l->quota == 0;
	return false;
}

static int check_one(const struct defrag *d,
                     const struct etcd_cluster_member *m, struct err *e)
{
	char name[ESCAPE_MAX];
	char size[ETCD_QUOTA_TEXT] = "of unknown size";
	struct etcd_maintenance_alarms alarms;
	struct learner l = { .listed = m };

	if (etcd_maintenance_alarms(d->members[0].client, 0, &alarms, e) < 0)
		return -1;
	measure(d, &l);
	(void)escape_name(MEMBER_LABEL(m->name, m->id), name);
	if (l.responds)
		(void)etcd_quota_format(l.is.db_size, l.quota, size);
	if (!is_full(&l, &alarms)) {
		reporter_warn(d->events, name, "learners cannot be "
		              "defragmented, so its database remains %s", size);
		return 0;
	}
	(void)err_set(e, ERR_REFUSED, "the learner %.64s is full and cannot be "
	              "defragmented, so etcd will reject writes; its database "
	              "is %s", name, size);
	return err_hint(e, "remove it with 'etcdctl member remove %" PRIx64
	                "', and run 'lifeboat defrag' again; then add it with "
	                "an empty data directory", m->id);
}

int defrag_learner_check(const struct defrag *d, struct err *e)
{
	for (size_t i = 0; i < d->listed.count; i++)
		if (d->listed.members[i].learner &&
		    check_one(d, &d->listed.members[i], e) < 0)
			return -1;
	return 0;
}
