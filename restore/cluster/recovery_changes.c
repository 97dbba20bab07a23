/* recovery_changes.c - warn of the changes that a restore discards. */

#include "backup/datadir/database_open.h"
#include "db/etcd/etcd_kv.h"
#include "db/etcd/etcd_maintenance.h"
#include "restore/cluster/recovery.h"
#include "util/base/str.h"

enum { LISTED_MAX = 8, QUERIED_MAX_BYTES = 64 << 20 };

struct object_list {
	size_t count, listed;           /* `names` has the listed ones */
	size_t system_count;            /* in kube-system */
	bool has_user_objects;          /* outside kube-system */
	char names[270];
};

struct changes {
	const struct keyspace *restored;
	size_t next;                    /* its first key that is not compared */
	struct object_list written, deleted;
	bool too_large;                 /* the database was not queried */
};

/* Kubernetes recreates these objects. */
static bool is_transient(const char *name)
{
	static const char *const kinds[] = {
		"events/", "leases/", "masterleases/", "endpointslices/",
		"minions/", "services/endpoints/", "ranges/",
	};

	for (size_t i = 0; i < COUNT(kinds); i++)
		if (str_has_prefix(name, kinds[i]))
			return true;
	return false;
}

/* A busy writer must not hide the changes of other resources or namespaces. */
static bool has_two_siblings(const char *names, const char *name)
{
	const char *end = strrchr(name, '/');

	for (int i = 0; i < 2 && end != NULL && names != NULL; i++)
		names = memmem(names + i, strlen(names + i), name,
		               (size_t)(end + 1 - name));
	return end != NULL && names != NULL;
}

static void add_object(struct object_list *l, const void *key, size_t len)
{
	size_t at = strlen(l->names);
	char text[200];
	const char *name = text;
	bool is_system;

	str_copy_upto(text, sizeof(text), key, len);
	if (str_has_prefix(text, "/registry/"))
		name += strlen("/registry/");
	if (is_transient(name))
		return;
	/* The control plane's own changes must not hide those of users. */
	is_system = strstr(name, "/kube-system/") != NULL;
	if (!is_system && !l->has_user_objects) {
		l->has_user_objects = true;
		l->listed = at = 0;
		l->names[0] = '\0';
	}
	l->count++;
	l->system_count += is_system;
	if ((is_system && l->has_user_objects) || l->listed >= LISTED_MAX ||
	    at + strlen(name) + 3 > sizeof(l->names) ||
	    has_two_siblings(l->names, name))
		return;
	(void)snprintf(l->names + at, sizeof(l->names) - at, "%s%s",
	               at > 0 ? ", " : "", name);
	l->listed++;
}

/* The live data lacks the restored keys from c->next up to `end`. */
static void add_deleted(struct changes *c, size_t end)
{
	struct record old;

	for (; c->next < end; c->next++) {
		keyspace_get(c->restored, c->next, &old);
		add_object(&c->deleted, old.key, old.key_len);
	}
}

/* A lower revision is a change too, because the restored data may belong to
 * another timeline. */
static int on_pair(void *arg, const struct etcd_kv_pair *pair, struct err *)
{
	struct changes *c = arg;
	const size_t i =
		keyspace_find(c->restored, pair->key.data, pair->key.len);
	struct record old = { .mod_revision = 0 };

	if (i < c->restored->count) {
		add_deleted(c, i);
		c->next = i + 1;
		keyspace_get(c->restored, i, &old);
	}
	if (old.mod_revision != pair->mod_revision)
		add_object(&c->written, pair->key.data, pair->key.len);
	return 0;
}

static enum keyspace_keep keep_key(const void *, const struct record *)
{
	return KEYSPACE_KEY;
}

/* A serializable read works without quorum. */
static int compare_keys(struct etcd_client *client, int restored,
                        struct changes *c, struct err *e)
{
	const struct etcd_kv_range all = {
		.key = { "", 1 }, .end = { "", 1 }, .keys_only = true,
		.serializable = true,
	};
	const struct keyspace_options keys = { .filter.keep = keep_key };
	AUTO(database_close) struct database d = DATABASE_INIT;
	int rc = database_open_verified(&d, restored, &keys, e);

	c->restored = &d.view;
	if (rc == 0)
		rc = etcd_kv_range(client, &all, on_pair, c, NULL, e);
	if (rc == 0)
		add_deleted(c, d.view.count);
	c->restored = NULL;
	return rc;
}

/* etcd reads the values even to list the keys, so only a small database is
 * queried. */
static int list_changes(struct etcd_client *client, const struct recovery *r,
                        uint64_t *out_now, struct changes *c, struct err *e)
{
	struct etcd_maintenance_status is;

	if (etcd_maintenance_status(client, 0, &is, e) < 0)
		return -1;
	*out_now = (uint64_t)is.revision;
	if (*out_now <= r->revision)
		return 0;
	c->too_large = etcd_maintenance_used_bytes(&is) > QUERIED_MAX_BYTES;
	return c->too_large ? 0 : compare_keys(client, r->file, c, e);
}

static void report_list(const struct recovery *r, const struct fleet_host *h,
                        const char *effect, const struct object_list *l)
{
	const size_t rest = l->count - l->listed;
	char more[64] = "";

	if (rest > 0)
		(void)snprintf(more, sizeof(more), ", and %zu more%s", rest,
		               l->has_user_objects && rest == l->system_count
		               ? " in kube-system" : "");
	if (l->count > 0)
		reporter_warn(&r->session.events, h->node->address,
		              "the restore %s (%zu in total): %s%s", effect,
		              l->count, l->names, more);
}

static void report_changes(const struct recovery *r, const struct fleet_host *h,
                           uint64_t now, const struct changes *c)
{
	if (now < r->revision)
		reporter_warn(&r->session.events, h->node->address,
		              "etcd is at revision %" PRIu64 ", which is older "
		              "than the snapshot's revision %" PRIu64,
		              now, r->revision);
	else if (c->too_large)
		reporter_warn(&r->session.events, h->node->address,
		              "the restore discards revisions %" PRIu64 " to %"
		              PRIu64 "; to list the changed objects, save a "
		              "snapshot and run 'lifeboat diff'",
		              r->revision + 1, now);
	report_list(r, h, "discards changes to these objects", &c->written);
	report_list(r, h, "recreates these deleted objects", &c->deleted);
}

void recovery_changes_report(const struct recovery *r)
{
	const struct fleet_host *h = NULL;
	struct err why = ERR_INIT;

	while ((h = fleet_next(&r->session.fleet, CONFIG_ETCD, h)) != NULL) {
		struct changes l = { .next = 0 };
		struct err e = ERR_INIT;
		AUTO_ETCD_CLIENT struct etcd_client *c = NULL;
		uint64_t now = 0;

		c = member_client(h, &r->session.id, &e);
		if (c != NULL && list_changes(c, r, &now, &l, &e) == 0) {
			report_changes(r, h, now, &l);
			return;
		}
		if (r->of[h->number].etcd.has_container)
			why = e;
		/* The query reads the whole database.  If one member has
		 * received it, do not put that load on the others too. */
		if (now > 0)
			break;
	}
	if (why.kind != ERR_NONE && why.kind != ERR_STOPPED)
		reporter_warn(&r->session.events, "etcd",
		              "cannot list the objects "
		              "that changed after the snapshot: %s",
		              ERR_TEXT(&why));
}
