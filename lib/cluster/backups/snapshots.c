/* snapshots.c - list, select and fetch a cluster's snapshots from its etcd
 * hosts and object store. */
#include "cluster/backups/snapshots.h"

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "backup/archive/name.h"
#include "backup/catalog/recency.h"
#include "backup/catalog/timeline_select.h"
#include "cluster/backups/download.h"
#include "cluster/hosts/agent.h"
#include "util/base/clock.h"
#include "util/base/progress.h"
#include "util/files/file.h"

/* Snapshots that are this many seconds apart count as equally recent, because
 * hosts may start them at different times. */
enum { SAME_SLOT_S = 300 };

/* ---- listing ---- */

const char *snapshots_dir(const struct fleet_host *h)
{
	const char *discovered = h->node->host.snapshot_dir;

	return discovered != NULL ? discovered : SNAPSHOTS_DIR;
}

static int list_host(struct fleet_host *h, void *arg, struct err *e)
{
	char directory[PATH_MAX];
	const char *const args[] = { "list", "--json", directory, NULL };
	const struct agent o = {
		.program = "lifeboat-snapshotd", .args = args,
		.directory = snapshots_dir(h),
	};
	struct snapshots *s = arg;

	if (o.directory[0] == '\0')
		return json_parse(&s->of[h->number], "[]", 2, 2, e);
	(void)snprintf(directory, sizeof(directory), "--dir=%s", o.directory);
	return agent_ask(h, &o, &s->of[h->number], e);
}

static int read_one(struct snapshots_one *out, const struct json *j,
                    struct err *e)
{
	uint64_t hash = 0;

	out->name = json_text_at(j, "file");
	out->state = json_text_at(j, json_member(j, "verdict") != NULL
	                          ? "verdict" : "kind");
	out->note = json_text_at(j, "note");
	out->spared = json_text_at(j, "spared");
	out->exemption = json_text_at(j, "retentionExemption");
	if (out->exemption[0] == '\0')
		out->exemption = out->spared;
	if (clock_parse(json_text_at(j, "taken"), &out->taken, e) < 0 ||
	    json_opt_u64(j, "revision", &out->revision, e) < 0 ||
	    json_opt_u64(j, "bytes", &out->bytes, e) < 0 ||
	    json_opt_hex(j, "clusterId", &out->cluster_id, e) < 0 ||
	    json_opt_bool(j, "restoredSince", &out->restored, e) < 0 ||
	    json_opt_u64(j, "raftIndex", &out->raft_index, e) < 0 ||
	    json_opt_u64(j, "nodeTimelineDiffers", &out->timeline_differs,
	                 e) < 0 ||
	    json_opt_u64(j, "keys", &out->keys, e) < 0 ||
	    json_opt_u64(j, "hashKv", &hash, e) < 0 ||
	    json_opt_i64(j, "compactRevision", &out->compact_revision, e) < 0 ||
	    json_opt_bool(j, "early", &out->early, e) < 0 ||
	    json_opt_bool(j, "quorum", &out->quorum, e) < 0 ||
	    json_opt_bool(j, "pinned", &out->pinned, e) < 0)
		return -1;
	out->taken /= CLOCK_NS;
	out->hash = (uint32_t)hash;
	out->history = recency_history(out->cluster_id, out->restored);
	out->node = json_text_at(j, "node");
	out->origin = timeline_origin_parse(json_text_at(j, "timelineOrigin"));
	/* Old snapshots have no timeline ID. */
	(void)timeline_parse(json_text_at(j, "nodeTimeline"), &out->timeline);
	return 0;
}

/* Snapshots of the same second are sorted by revision, then by host. */
static int by_age(const void *a, const void *b)
{
	const struct snapshots_one *x = a, *y = b;

	if (x->taken != y->taken)
		return x->taken < y->taken ? -1 : 1;
	if (x->revision != y->revision)
		return x->revision < y->revision ? -1 : 1;
	if (x->host != y->host)
		return x->host < y->host ? -1 : 1;
	return strcmp(x->name, y->name);
}

static int gather(struct snapshots *s, const struct config *c, struct err *e)
{
	size_t total = 0;

	for (size_t i = 0; i < s->hosts; i++) {
		total += json_count(s->of[i]);
		s->unknown += s->of[i] == NULL &&
		              (c->nodes[i].roles & CONFIG_ETCD) != 0;
	}
	s->list = calloc(total + 1, sizeof(*s->list));
	if (s->list == NULL)
		return err_nomem(e);
	for (size_t i = 0; i < s->hosts; i++)
		for (size_t k = 0; k < json_count(s->of[i]); k++) {
			struct snapshots_one *n = &s->list[s->count];

			n->host = i;
			n->where = c->nodes[i].address;
			if (read_one(n, json_item(s->of[i], k), e) < 0)
				return -1;
			s->count++;
		}
	qsort(s->list, s->count, sizeof(*s->list), by_age);
	return 0;
}

int snapshots_read(struct snapshots *out, struct session *session,
                   struct err *e)
{
	out->hosts = session->fleet.count;
	out->of = calloc(out->hosts + 1, sizeof(struct json *));
	if (out->of == NULL)
		return err_nomem(e);
	(void)fleet_each(&session->fleet, CONFIG_ETCD, agent_bundle_send,
	                 &session->own);
	(void)fleet_each(&session->fleet, CONFIG_ETCD, list_host, out);
	return gather(out, &session->c, e);
}

static void read_copy(struct snapshots *s, const struct catalog_entry *en)
{
	struct snapshots_one *n = &s->list[s->count++];

	*n = (struct snapshots_one){
		.host = s->hosts, .where = s->address, .name = en->name,
		.state = verdict_word(en->verdict), .note = en->note,
		.exemption = "", .spared = "",
		.taken = en->taken, .revision = en->revision,
		.bytes = en->size, .cluster_id = en->cluster_id,
		.history = en->history, .node = en->node,
		.timeline = en->timeline, .origin = en->origin,
		.restored = en->restored, .raft_index = en->raft_index,
		.timeline_differs = en->timeline_differs,
		.keys = en->keys,
		.hash = en->hash, .compact_revision = en->hash_compact_revision,
		.early = en->early, .quorum = en->quorum, .pinned = en->pinned,
	};
}

static int read_store(struct snapshots *s, const struct session *session,
                      struct err *e)
{
	struct snapshots_one *list;

	node_files_s3_address(&session->c, s->address);
	if (s->address[0] == '\0')
		return 0;
	if (node_files_s3_open(&s->store, &session->c,
	                       session->fleet.options.stop, e) < 0 ||
	    catalog_read(&s->stored, s->store, e) < 0)
		return -1;
	list = realloc(s->list, (s->count + s->stored.count + 1) *
	               sizeof(*list));
	if (list == NULL)
		return err_nomem(e);
	s->list = list;
	for (size_t i = 0; i < s->stored.count; i++) {
		const struct catalog_entry *en = &s->stored.entries[i];

		if (catalog_is_unknown(en))
			reporter_warn(&session->events, s->address, "'%s' is "
			              "unreadable: %s", en->name, en->note);
		if (catalog_has_verdict(en))
			read_copy(s, en);
	}
	qsort(s->list, s->count, sizeof(*s->list), by_age);
	return 0;
}

void snapshots_add_store(struct snapshots *s, const struct session *session)
{
	struct err why = ERR_INIT;

	if (read_store(s, session, &why) < 0)
		reporter_warn(&session->events, s->address,
		              "cannot list snapshots: %s",
		              why.text);
}

void snapshots_clear(struct snapshots *s)
{
	catalog_clear(&s->stored);
	store_close(s->store);
	for (size_t i = 0; s->of != NULL && i < s->hosts; i++)
		json_free(s->of[i]);
	free(s->of);
	free(s->list);
	*s = (struct snapshots)SNAPSHOTS_INIT;
}

/* ---- choosing ---- */

static _Bool is_verified(const struct snapshots_one *s)
{
	return strcmp(s->state, "verified") == 0;
}

/* A snapshot that awaits its consistency check counts as good: the last
 * verified one may be hours older, and no check is possible once the members
 * are gone. */
static _Bool is_good(const struct snapshots_one *s)
{
	return is_verified(s) ||
	       ((s->early || s->quorum) && strcmp(s->state, "unproven") == 0);
}

_Bool snapshots_is_same(const struct snapshots_one *a,
                        const struct snapshots_one *b)
{
	return a->hash != 0 && a->hash == b->hash &&
	       a->revision == b->revision && a->cluster_id == b->cluster_id &&
	       a->compact_revision == b->compact_revision;
}

size_t snapshots_hosts(const struct snapshots *s,
                       const struct snapshots_one *as)
{
	size_t n = 0;

	for (size_t host = 0; host < s->hosts; host++)
		for (size_t i = 0; i < s->count; i++) {
			const struct snapshots_one *one = &s->list[i];

			if (one->host == host && is_good(one) &&
			    one->history == as->history &&
			    one->taken + SAME_SLOT_S >= as->taken) {
				n++;
				break;
			}
		}
	return n;
}

/* The extension is optional: "x" also matches "x.tar.zst". */
static _Bool has_name(const struct snapshots_one *s, const char *name)
{
	size_t n = strlen(name);

	return strncmp(s->name, name, n) == 0 &&
	       (s->name[n] == '\0' || n == name_stem(s->name) ||
	        strcmp(s->name + n, ".db") == 0);
}

/* Check whether a host has snapshots of the same cluster; other clusters may
 * share the store. */
static _Bool is_ours(const struct snapshots *s, const struct snapshots_one *n)
{
	for (size_t i = 0; i < s->count; i++)
		if (s->list[i].host < s->hosts &&
		    s->list[i].cluster_id == n->cluster_id)
			return 1;
	return 0;
}

static _Bool hosts_have_good(const struct snapshots *s)
{
	for (size_t i = 0; i < s->count; i++)
		if (s->list[i].host < s->hosts &&
		    is_good(&s->list[i]))
			return 1;
	return 0;
}

/* Determine which cluster is running now. Only the hosts' own snapshots count,
 * because other clusters may share the store. */
static struct recency find_recency(const struct snapshots *s)
{
	struct recency n = { .now = clock_wall_ns() / CLOCK_NS };

	for (size_t i = 0; i < s->count; i++)
		if (s->list[i].host < s->hosts)
			recency_see(&n, s->list[i].taken,
			            s->list[i].history, s->list[i].timeline);
	for (size_t i = 0; i < s->count; i++)
		if (s->list[i].host < s->hosts &&
		    s->list[i].history == s->list[i].cluster_id)
			recency_mark_current(&n, s->list[i].cluster_id);
	return n;
}

/* Check whether `a`, which follows `b` in the list, is the better choice. In a
 * tie, a snapshot on a host wins over one in the store, because it is
 * closer. */
static _Bool is_later(const struct recency *n, const struct snapshots_one *a,
                      const struct snapshots_one *b, _Bool stored)
{
	return recency_is_first(n, a->taken, a->history, b->taken,
	                        b->history) ||
	       (!stored && !recency_is_first(n, b->taken, b->history, a->taken,
	                                     a->history));
}

static _Bool is_bad(const struct snapshots *s, const struct snapshots_one *n)
{
	char text[NODE_FILES_S3_ADDRESS + STORE_NAME_MAX + 2];

	(void)snprintf(text, sizeof(text), "%s %s", n->where, n->name);
	return s->bad != NULL && strvec_has(s->bad, text);
}

/* Sets *out to NULL if there is none. If no host has a snapshot, the store must
 * hold only one cluster, because nothing shows which one is meant. */
static int find_latest(const struct snapshots *s,
                       const struct snapshots_one **out, struct err *e)
{
	const struct snapshots_one *found = NULL;
	_Bool known = hosts_have_good(s), several = 0;
	const struct recency now = find_recency(s);

	for (size_t i = 0; i < s->count; i++) {
		const struct snapshots_one *n = &s->list[i];
		_Bool stored = n->host == s->hosts;

		if (!is_good(n) || is_bad(s, n) ||
		    (stored && known && !is_ours(s, n)))
			continue;
		several |= !known && found != NULL &&
		           found->cluster_id != n->cluster_id;
		if (found == NULL || is_later(&now, n, found, stored))
			found = n;
	}
	*out = several ? NULL : found;
	if (!several)
		return 0;
	(void)err_set(e, ERR_REFUSED, "%s has snapshots of more than one "
	              "cluster, or from before a restore", s->address);
	return err_hint(e, "specify the snapshot by name; the newest is '%s'",
	                found->name);
}

/* Snapshots with the same name on different hosts may have different
 * revisions. */
static _Bool is_better(const struct snapshots_one *a,
                       const struct snapshots_one *b, int64_t now)
{
	if (is_verified(a) != is_verified(b))
		return is_verified(a);
	return recency_is_newer(a->taken, b->taken, now) ||
	       a->revision > b->revision;
}

static const struct snapshots_one *find_name(const struct snapshots *s,
                                             const char *name)
{
	const struct snapshots_one *found = NULL;
	int64_t now = clock_wall_ns() / CLOCK_NS;

	for (size_t i = 0; i < s->count; i++)
		if (has_name(&s->list[i], name) &&
		    (found == NULL || is_better(&s->list[i], found, now)))
			found = &s->list[i];
	return found;
}

int snapshots_find(const struct snapshots *s, const char *name,
                   const struct snapshots_one **out, struct err *e)
{
	const char *or = s->address[0] == '\0' ? "" : " or in ";
	_Bool latest = strcmp(name, "latest") == 0;

	if (!latest)
		*out = find_name(s, name);
	else if (find_latest(s, out, e) < 0)
		return -1;
	if (*out != NULL)
		return 0;
	if (s->unknown > 0)
		return err_set(e, ERR_REMOTE, "cannot find snapshot '%s': %zu "
		               "of the etcd hosts could not be queried", name,
		               s->unknown);
	if (s->count == 0)
		return err_set(e, ERR_MISSING, "there are no snapshots on the "
		               "hosts%s%s", or, s->address);
	if (latest)
		return err_set(e, ERR_MISSING, "none of the %zu snapshots on "
		               "the hosts%s%s is verified", s->count, or,
		               s->address);
	return err_set(e, ERR_MISSING, "snapshot '%s' not found on the hosts"
	               "%s%s", name, or, s->address);
}

static void warn_of_skipped(const struct snapshots *s,
                            const struct session *session,
                            const struct snapshots_one *chosen)
{
	for (size_t i = s->count; i-- > 0; ) {
		const struct snapshots_one *n = &s->list[i];

		if (is_good(n) || n->restored || n->taken <= chosen->taken)
			continue;
		reporter_warn(&session->events, n->where, "'latest' skips the "
		              "newer snapshot '%.200s', which is %.20s",
		              n->name, n->state);
		return;
	}
}

int snapshots_search(struct snapshots *s, const struct session *session,
                     const char *name, const struct snapshots_one **out,
                     struct err *e)
{
	_Bool found = snapshots_find(s, name, out, e) == 0;

	if (found && strcmp(name, "latest") != 0)
		return 0;
	if (found && s->unknown > 0)
		reporter_warn(&session->events, name,
		              "a newer snapshot may exist: "
		              "%zu of the etcd hosts could not be queried",
		              s->unknown);
	if (found)
		snapshots_add_store(s, session);
	else if (read_store(s, session, e) < 0)
		return err_wrap(e, "no reachable host has '%s'", name);
	if (snapshots_find(s, name, out, e) < 0)
		return -1;
	if (strcmp(name, "latest") == 0)
		warn_of_skipped(s, session, *out);
	return 0;
}

/* ---- timelines ---- */

/* Check whether etcd was restored after the snapshot `n` was taken. Look at all
 * its copies, because the one in the object store may not record that yet. */
static _Bool is_restored(const struct snapshots *s,
                         const struct snapshots_one *n)
{
	for (size_t i = 0; i < s->count; i++)
		if (s->list[i].restored && s->list[i].taken == n->taken &&
		    strcmp(s->list[i].name, n->name) == 0)
			return 1;
	return 0;
}

int snapshots_timelines(const struct snapshots *s, struct timelines *out,
                        struct err *e)
{
	_Bool known = hosts_have_good(s);

	for (size_t i = 0; i < s->count; i++) {
		const struct snapshots_one *n = &s->list[i];
		const struct timelines_item item = {
			.name = n->name, .node = n->node, .id = n->timeline,
			.cluster_id = !known || is_ours(s, n) ? n->cluster_id
			                                      : 0,
			.first = n->revision, .last = n->revision,
			.from_ms = n->taken * 1000, .until_ms = n->taken * 1000,
			.origin = n->origin, .restored = is_restored(s, n),
			.usable = is_verified(n) ||
			          strcmp(n->state, "unproven") == 0,
			.raft_index = n->raft_index, .keys = n->keys,
			.differs = (uint32_t)n->timeline_differs,
			.hash = n->hash,
			.hash_compact_revision = n->compact_revision,
		};

		if (timelines_add(out, &item, e) < 0)
			return -1;
	}
	return timelines_group(out, clock_wall_ns() / CLOCK_MS, e);
}

int snapshots_check_loss(const struct snapshots *s, struct err *e)
{
	struct timelines t = TIMELINES_INIT;
	int rc = snapshots_timelines(s, &t, e);

	if (rc == 0)
		rc = timeline_select_check_loss(&t, e);
	timelines_clear(&t);
	return rc;
}

static int find_newest_on(const struct snapshots *s, const struct timelines *t,
                          const struct timelines_one *timeline,
                          const struct snapshots_one **out, struct err *e)
{
	const struct snapshots_one *found = NULL;
	const struct recency now = find_recency(s);
	char id[TIMELINE_TEXT];

	for (size_t i = 0; i < s->count; i++) {
		const struct snapshots_one *n = &s->list[i];

		if (t->items[i].timeline == timeline && is_good(n) &&
		    !is_bad(s, n) && (found == NULL ||
		                      is_later(&now, n, found,
		                               n->host == s->hosts)))
			found = n;
	}
	if (found != NULL) {
		*out = found;
		return 0;
	}
	(void)err_set(e, ERR_REFUSED, "timeline %s has no verified snapshot",
	              timeline_format(timeline->id, id));
	return err_hint(e, "specify a snapshot by name; 'lifeboat snapshot "
	                "list --cluster FILE' shows them");
}

int snapshots_select(const struct snapshots *s, const char *timeline,
                     const struct snapshots_one **out, struct err *e)
{
	const struct timeline_select_request r = { .name = timeline };
	struct timelines t = TIMELINES_INIT;
	const struct timelines_one *one = NULL;
	int rc = snapshots_timelines(s, &t, e);

	if (rc == 0)
		rc = timeline_select(&t, &r, &one, e);
	if (rc == 0)
		rc = one != NULL ? find_newest_on(s, &t, one, out, e)
		                 : snapshots_find(s, "latest", out, e);
	timelines_clear(&t);
	return rc;
}

/* ---- downloading ---- */

struct fetch {
	struct atomic_file *to;
	struct progress bar;
};

static int write_chunk(void *arg, const void *data, size_t len, struct err *e)
{
	struct fetch *a = arg;

	progress_add(&a->bar, len);
	return atomic_file_write(a->to, data, len, e);
}

static int from_host(struct fleet_host *h, const struct snapshots_one *from,
                     struct atomic_file *to, struct err *e)
{
	struct fetch a = { .to = to };
	char path[PATH_MAX];
	const struct download d = {
		.path = path, .write = write_chunk, .arg = &a,
	};
	int rc;

	(void)snprintf(path, sizeof(path), "%s/%s", snapshots_dir(h),
	               from->name);
	progress_start(&a.bar, 2, "fetch", from->bytes, 0);
	rc = download_run(h, &d, e);
	progress_end(&a.bar);
	return rc;
}

static int from_store(struct store *s, const char *name, struct atomic_file *to,
                      struct err *e)
{
	char chunk[1 << 16];
	ssize_t n = 1;
	int fd, rc = store_open(s, name, &fd, e);

	if (rc < 0)
		return -1;
	while (rc == 0 && n > 0) {
		n = file_read_at(fd, chunk, sizeof(chunk), to->size);
		rc = n < 0 ? err_sys(e, "cannot read the copy of '%s'", name)
		     : atomic_file_write(to, chunk, (size_t)n, e);
	}
	(void)close(fd);
	return rc;
}

int snapshots_fetch(const struct snapshots *s, struct session *session,
                    const struct snapshots_one *from, struct atomic_file *to,
                    struct err *e)
{
	return from->host < s->hosts
	       ? from_host(&session->fleet.hosts[from->host], from, to, e)
	       : from_store(s->store, from->name, to, e);
}
