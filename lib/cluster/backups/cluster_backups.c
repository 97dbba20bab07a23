/* cluster_backups.c - build the backup set of a cluster. */
#include "cluster/backups/cluster_backups.h"

#include "backup/source/location.h"
#include "cluster/backups/host_store.h"
#include "cluster/plan/node_files_s3.h"
#include "cluster/unmanaged/profile.h"
#include "util/base/interrupt.h"

/* Snapshots that are this many seconds apart count as equally recent, because
 * hosts may start them at different times. */
enum { SAME_SLOT_S = 300 };

static int query_hosts(struct backup_set *s, struct err *e)
{
	struct session *session = s->hooks.arg;
	struct interrupt_scope signals;

	/* `log --follow` lists repeatedly, and a failure may be temporary. */
	if (s->unknown > 0)
		fleet_clear_errors(&session->fleet);
	interrupt_scope_begin(&signals, session->fleet.options.stop);
	(void)fleet_each(&session->fleet, CONFIG_ETCD, host_store_query, s);
	return interrupt_scope_end(&signals, 0, e);
}

static int open_bucket(struct store **out, void *arg, struct err *e)
{
	const struct session *session = arg;

	return node_files_s3_open(out, &session->c, session->fleet.options.stop,
	                          e);
}

static int open_profile(struct store **out, void *arg, struct err *e)
{
	const struct profile *p = profile_choice.used;
	const struct session *session = arg;
	const struct location_options o = {
		.config = p->path, .stop = session->fleet.options.stop,
	};

	return location_open(out, &o, profile_destination(p)->at, e);
}

int cluster_backups_add(struct backup_set *s, struct session *session,
                        struct err *e)
{
	const struct destination *d = profile_destination(profile_choice.used);
	const struct fleet *f = &session->fleet;
	char url[NODE_FILES_S3_ADDRESS];
	struct backup_set_member *bucket;

	if (session->file != NULL)
		STR_COPY(s->label, session->file);
	s->hooks.prepare = query_hosts;
	s->hooks.arg = session;
	for (size_t i = 0; i < f->count; i++)
		if ((f->hosts[i].node->roles & CONFIG_ETCD) != 0 &&
		    host_store_add(s, &f->hosts[i], e) < 0)
			return -1;
	node_files_s3_address(&session->c, url);
	if (url[0] == '\0' && d == NULL)
		return 0;
	bucket = backup_set_add(s, url[0] != '\0' ? url : d->at, e);
	if (bucket == NULL)
		return -1;
	bucket->open_shared = url[0] != '\0' ? open_bucket : open_profile;
	return 0;
}

int cluster_backups_list(struct backup_set **out, struct session *session,
                         enum backup_set_scope scope, struct err *e)
{
	if (backup_set_new(out, "the hosts", NULL, e) < 0 ||
	    cluster_backups_add(*out, session, e) < 0)
		return -1;
	return backup_set_read(*out, scope, e);
}

const char *cluster_backups_where(const struct backup_set *s,
                                  const struct catalog_entry *en)
{
	const struct backup_set_member *m = s->members;

	while (m->store != en->store)
		m++;
	return m->address != NULL ? m->address : m->label;
}

size_t cluster_backups_count_current(const struct backup_set *s,
                                     const struct catalog_entry *as)
{
	size_t n = 0;

	for (size_t k = 0; k < s->count && s->members[k].address != NULL; k++)
		for (size_t i = 0; i < s->snapshots.count; i++) {
			const struct catalog one = {
				s->snapshots.entries + i, 1,
			};
			const struct catalog_entry *en =
				catalog_newest(&one, CATALOG_ELIGIBLE, NULL);

			if (en != NULL && en->store == s->members[k].store &&
			    en->cluster_id == as->cluster_id &&
			    en->is_former == as->is_former &&
			    en->taken + SAME_SLOT_S >= as->taken) {
				n++;
				break;
			}
		}
	return n;
}
