/* etcd.c - the fake etcd: members, learners, quorum and the client calls.
 *
 * Unlike etcd, it removes a member even if that costs the quorum, so that the
 * tests depend on Lifeboat's own checks. */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "db/etcd/etcd_cluster.h"
#include "db/etcd/etcd_kv.h"
#include "db/etcd/etcd_maintenance.h"
#include "servers.h"
#include "util/base/crc32c.h"

/* ---- clusters ---- */

static struct etcd *find_cluster(uint64_t id)
{
	EACH(c, world.etcds)
		if (c->id == id)
			return c;
	return NULL;
}

struct etcd *world_etcd_of(const struct host *h)
{
	uint64_t id = h->data.cluster_id;

	return id == 0 ? NULL : find_cluster(id);
}

static bool serves(const struct etcd *c, int host)
{
	struct host *h = &world.hosts[host];

	return h->data.cluster_id == c->id &&
	       h->data.member_id == c->members[host].id &&
	       world_is_healthy(h, "etcd");
}

bool world_votes(const struct etcd *c, int host)
{
	return serves(c, host) && !c->members[host].learner;
}

unsigned world_count_members(const struct etcd *c)
{
	unsigned n = 0;

	EACH(m, c->members)
		n += m->id != 0;
	return n;
}

/* Return the leader's host number, or -1 without quorum. */
static int leader_of(const struct etcd *c)
{
	int voters = 0, votes = 0, first = -1;

	for (int i = HOSTS - 1; i >= 0; i--) {
		voters += c->members[i].id != 0 && !c->members[i].learner;
		votes += world_votes(c, i);
		if (world_votes(c, i))
			first = i;
	}
	if (votes <= voters / 2 || world_now_ms < c->elected_at_ms)
		return -1;
	return world_votes(c, c->leader) ? c->leader : first;
}

bool world_has_quorum(const struct etcd *c)
{
	return leader_of(c) >= 0;
}

struct etcd *world_live_etcd(void)
{
	EACH(c, world.etcds)
		if (c->id != 0 && world_has_quorum(c))
			return c;
	return NULL;
}

/* ---- acknowledged writes ---- */

uint64_t world_write(void)
{
	const struct etcd *c = world_live_etcd();
	const uint64_t bit = world.writes + 1;

	if (c == NULL)
		return 0;
	for (int i = 0; i < HOSTS; i++)
		if (serves(c, i))
			world.hosts[i].data.writes |= bit;
	world.writes |= bit;
	return bit;
}

uint64_t world_served_writes(void)
{
	const struct etcd *c = world_live_etcd();
	uint64_t writes = 0;

	for (int i = 0; c != NULL && i < HOSTS; i++)
		if (world_votes(c, i))
			writes |= world.hosts[i].data.writes;
	return writes;
}

uint64_t world_stored_writes(void)
{
	uint64_t writes = 0;

	EACH(h, world.hosts) {
		writes |= h->data.writes;
		EACH(s, h->swaps)
			writes |= s->new.writes | s->old.writes;
	}
	return writes;
}

/* ---- starting and stopping ---- */

/* Check whether a value of --initial-cluster has the host. */
static bool lists(const char *initial_cluster, int host)
{
	return strstr(initial_cluster,
	              world_text("=https://192.0.2.%d:2380", host + 1)) != NULL;
}

struct etcd_data etcd_bootstrap(struct host *h, const char *initial_cluster,
                                const char *token)
{
	const char *text = world_text("%s %s", initial_cluster, token);
	uint64_t id = crc32c_update(0, text, strlen(text));
	struct etcd *c = find_cluster(id);

	if (c == NULL) {
		c = find_cluster(0);
		assert(c != NULL);
		c->id = c->last_member_id = id;
		for (int i = 0; i < HOSTS; i++)
			if (lists(initial_cluster, i))
				c->members[i].id = ++c->last_member_id;
	}
	return (struct etcd_data){
		.cluster_id = id, .revision = 1,
		.member_id = c->members[world_number(h)].id,
	};
}

/* A member joins only once, and only with the exact member list. */
static void join(struct host *h, const char *initial_cluster)
{
	const struct etcd *c = world_live_etcd();
	int own = world_number(h);

	if (c == NULL || c->members[own].id == 0 || c->members[own].started)
		return;
	for (int i = 0; i < HOSTS; i++)
		if (lists(initial_cluster, i) != (c->members[i].id != 0))
			return;
	h->data = world.hosts[leader_of(c)].data;
	h->data.member_id = c->members[own].id;
}

bool etcd_boot(struct host *h, const struct process *p)
{
	const char *initial_cluster = world_flag(p, "--initial-cluster");
	const struct etcd *live = world_live_etcd();
	int own = world_number(h);
	struct etcd *c;

	EACH(s, h->swaps)
		if (s->phase == DIR_SWAP_ENTERING ||
		    s->phase == DIR_SWAP_REENTERING ||
		    s->phase == DIR_SWAP_ASIDE)
			world_violate("etcd on node%d is started on data that "
			              "is half moved", own + 1);
	if ((h->troubles & ETCD_CRASHES) != 0)
		return false;
	if (h->data.cluster_id == 0 &&
	    strcmp(world_flag(p, "--initial-cluster-state"), "existing") == 0)
		join(h, initial_cluster);
	else if (h->data.cluster_id == 0 &&
	         (live == NULL || !live->members[own].started))
		h->data = etcd_bootstrap(
			h, initial_cluster,
			world_flag(p, "--initial-cluster-token"));
	c = world_etcd_of(h);
	if (c == NULL || c->members[own].id != h->data.member_id)
		return false;
	c->members[own].started = true;
	return true;
}

void etcd_note_stop(struct host *h)
{
	struct etcd *c = world_etcd_of(h);

	if (c != NULL && leader_of(c) == world_number(h))
		c->elections++;
}

/* ---- the client ---- */

struct etcd_client {
	struct host *host;
	const volatile sig_atomic_t *stop;
	enum etcd_errors error;         /* of the last call */
	enum fault fault;               /* of the current call */
	struct etcd *cluster;
};

FAKE(struct etcd_client *, etcd_client_new,
     const struct etcd_client_options *o, struct err *e)
{
	struct etcd_client *c = calloc(1, sizeof(*c));

	(void)e;
	assert(c != NULL);
	c->host = world_host_at(o->endpoints);
	c->stop = o->stop;
	return c;
}

FAKE(void, etcd_client_free, struct etcd_client *c)
{
	free(c);
}

FAKE(enum etcd_errors, etcd_client_fault, const struct etcd_client *c)
{
	return c->error;
}

static bool is_stopped(const struct etcd_client *c)
{
	return c->stop != NULL && *c->stop != 0;
}

enum need { ANY_MEMBER, QUORUM, QUORUM_AND_LOCK };

/* Begin a call, and return whether the member executes it. */
static bool begin(struct etcd_client *c, const char *what, enum need need)
{
	c->error = ETCD_ERRORS_NONE;
	c->fault = scenario_begin_call(c->host, what, true);
	c->cluster = world_etcd_of(c->host);
	if (is_stopped(c) || !world_is_healthy(c->host, "etcd"))
		c->fault = FAULT_ERROR;
	if (c->fault != FAULT_NONE && c->fault != FAULT_LOST_RESPONSE)
		return false;
	if (need != ANY_MEMBER &&
	    c->cluster->members[world_number(c->host)].learner)
		c->error = ETCD_FAULT_LEARNER;
	else if (need != ANY_MEMBER && leader_of(c->cluster) < 0)
		c->error = ETCD_FAULT_NO_LEADER;
	else if (need == QUORUM_AND_LOCK)
		world_require_lock(what);
	return c->error == ETCD_ERRORS_NONE;
}

static int end(struct etcd_client *c, struct err *e)
{
	if (scenario_end_call() || c->fault != FAULT_NONE)
		c->error = ETCD_ERRORS_NONE;
	else if (c->error == ETCD_ERRORS_NONE)
		return 0;
	(void)err_set(e, is_stopped(c) ? ERR_STOPPED : ERR_REMOTE,
	              "192.0.2.%d: etcd error %d", world_number(c->host) + 1,
	              c->error);
	etcd_errors_refine(c->error, e);
	return -1;
}

/* Return the host number of a member, or -1 and an error. */
static int find_member(struct etcd_client *c, uint64_t id)
{
	for (int i = 0; i < HOSTS; i++)
		if (c->cluster->members[i].id == id)
			return i;
	c->error = ETCD_FAULT_MEMBER_MISSING;
	return -1;
}

/* ---- membership ---- */

static char **new_urls(int host, int port)
{
	char **list = calloc(2, sizeof(*list));

	assert(list != NULL);
	list[0] = strdup(world_text("https://192.0.2.%d:%d", host + 1, port));
	return list;
}

static void list_members(const struct etcd *c, struct etcd_cluster *out)
{
	*out = (struct etcd_cluster){
		.cluster_id = c->id,
		.members = calloc(HOSTS, sizeof(*out->members)),
	};
	assert(out->members != NULL);
	for (int i = 0; i < HOSTS; i++) {
		const struct etcd_member *m = &c->members[i];
		const char *name = world_text("etcd-node%d", i + 1);

		if (m->id != 0)
			out->members[out->count++] =
				(struct etcd_cluster_member){
					m->id, strdup(m->started ? name : ""),
					new_urls(i, 2380), new_urls(i, 2379),
					m->learner,
				};
	}
}

FAKE(int, etcd_cluster_list, struct etcd_client *c, size_t endpoint,
     bool linearizable, struct etcd_cluster *out, struct err *e)
{
	(void)endpoint;
	if (begin(c, "member list", linearizable ? QUORUM : ANY_MEMBER))
		list_members(c->cluster, out);
	return end(c, e);
}

static enum etcd_errors check_addition(const struct etcd *c, int host)
{
	for (int i = 0; i < HOSTS; i++) {
		const struct etcd_member *m = &c->members[i];

		if (m->id != 0 && !m->learner && !serves(c, i))
			return ETCD_FAULT_UNHEALTHY;
	}
	if (c->members[host].id != 0)
		return ETCD_FAULT_PEER_EXISTS;
	EACH(m, c->members)
		if (m->learner)
			return ETCD_FAULT_TOO_MANY_LEARNERS;
	return ETCD_ERRORS_NONE;
}

FAKE(int, etcd_cluster_add, struct etcd_client *c, const char *peer_urls,
     bool learner, uint64_t *out_id, struct err *e)
{
	int host = world_number(world_host_at(peer_urls));

	if (!begin(c, "member add", QUORUM_AND_LOCK))
		return end(c, e);
	if (!learner)
		world_violate("a member is not added as a learner");
	c->error = check_addition(c->cluster, host);
	if (c->error == ETCD_ERRORS_NONE) {
		*out_id = ++c->cluster->last_member_id;
		c->cluster->members[host].id = *out_id;
		c->cluster->members[host].learner = learner;
	}
	return end(c, e);
}

FAKE(int, etcd_cluster_remove, struct etcd_client *c, uint64_t id,
     struct err *e)
{
	int host = -1;

	if (begin(c, "member remove", QUORUM_AND_LOCK))
		host = find_member(c, id);
	if (host < 0)
		return end(c, e);
	if (serves(c->cluster, host))
		world_crash(&world.hosts[host], "etcd");
	(void)memset(&c->cluster->members[host], 0, sizeof(struct etcd_member));
	return end(c, e);
}

FAKE(int, etcd_cluster_promote, struct etcd_client *c, uint64_t id,
     struct err *e)
{
	int host = -1;

	if (begin(c, "member promote", QUORUM_AND_LOCK))
		host = find_member(c, id);
	if (host < 0)
		return end(c, e);
	if (!c->cluster->members[host].learner)
		c->error = ETCD_FAULT_NOT_A_LEARNER;
	else if (!serves(c->cluster, host) ||
	         (world.hosts[host].troubles & LEARNER_STAYS_BEHIND) != 0)
		c->error = ETCD_FAULT_LEARNER_BEHIND;
	else
		c->cluster->members[host].learner = false;
	return end(c, e);
}

/* ---- maintenance ---- */

FAKE(int, etcd_maintenance_status, struct etcd_client *c, size_t endpoint,
     struct etcd_maintenance_status *out, struct err *e)
{
	const struct etcd_data *data = &c->host->data;
	int leader;

	(void)endpoint;
	if (!begin(c, "status", c->host->troubles & ETCD_AWAITS_QUORUM
	                        ? QUORUM : ANY_MEMBER))
		return end(c, e);
	leader = leader_of(c->cluster);
	*out = (struct etcd_maintenance_status){
		.cluster_id = data->cluster_id, .member_id = data->member_id,
		.leader_id = leader < 0 ? 0 : c->cluster->members[leader].id,
		.revision = (int64_t)data->revision, .version = "3.5.12",
		.db_size = c->host->db_size, .db_quota = ETCD_QUOTA,
		.db_in_use = c->host->db_is_full ? c->host->db_size : 1,
		.no_space = c->cluster->no_space,
	};
	return end(c, e);
}

FAKE(int, etcd_maintenance_move_leader, struct etcd_client *c, size_t endpoint,
     uint64_t to, struct err *e)
{
	(void)endpoint;
	if (!begin(c, "move leader", QUORUM_AND_LOCK))
		return end(c, e);
	if (leader_of(c->cluster) != world_number(c->host))
		c->error = ETCD_FAULT_NOT_LEADER;
	else if (find_member(c, to) >= 0)
		c->cluster->leader = find_member(c, to);
	return end(c, e);
}

FAKE(int, etcd_maintenance_hash, struct etcd_client *c, size_t endpoint,
     int64_t revision, struct etcd_maintenance_hash *out, struct err *e)
{
	(void)endpoint;
	(void)revision;
	if (begin(c, "hash", ANY_MEMBER))
		*out = (struct etcd_maintenance_hash){
			.member_id = c->host->data.member_id,
			.revision = (int64_t)c->host->data.revision,
			.hash = (uint32_t)c->host->data.hash,
		};
	return end(c, e);
}

FAKE(int, etcd_maintenance_alarms, struct etcd_client *c, size_t endpoint,
     struct etcd_maintenance_alarms *out, struct err *e)
{
	(void)endpoint;
	if (begin(c, "alarm list", QUORUM)) {
		out->count = c->cluster->alarm != 0;
		out->list[0].member_id = c->cluster->alarm;
		out->list[0].type = ETCD_MAINTENANCE_CORRUPT;
		if (c->cluster->no_space)
			out->list[out->count++] =
				(struct etcd_maintenance_alarm){
					c->host->data.member_id,
					ETCD_MAINTENANCE_NOSPACE,
				};
	}
	return end(c, e);
}

FAKE(int, etcd_maintenance_disarm, struct etcd_client *c,
     const struct etcd_maintenance_alarm *alarm, struct err *e)
{
	if (!begin(c, "alarm disarm", QUORUM_AND_LOCK))
		return end(c, e);
	if (alarm->type == ETCD_MAINTENANCE_NOSPACE)
		c->cluster->no_space = false;
	else if (c->cluster->alarm == alarm->member_id)
		c->cluster->alarm = 0;
	return end(c, e);
}

FAKE(int, etcd_maintenance_compact, struct etcd_client *c, size_t endpoint,
     int64_t revision, struct err *e)
{
	(void)endpoint;
	(void)revision;
	if (begin(c, "compact", QUORUM_AND_LOCK))
		c->cluster->compacted = true;
	return end(c, e);
}

FAKE(int, etcd_maintenance_defragment, struct etcd_client *c, size_t endpoint,
     struct err *e)
{
	(void)endpoint;
	if (begin(c, "defragment", QUORUM_AND_LOCK) && c->cluster->compacted)
		c->host->db_size /= 2;
	return end(c, e);
}

FAKE(int, etcd_kv_revision, struct etcd_client *c, size_t endpoint,
     int64_t *out, struct err *e)
{
	(void)endpoint;
	if (begin(c, "revision", QUORUM))
		*out = (int64_t)c->host->data.revision;
	return end(c, e);
}

/* Every member streams the same database, whatever its revision. */
FAKE(int, etcd_maintenance_snapshot, struct etcd_client *c, size_t endpoint,
     const struct snapshot_stream_sink *sink,
     struct etcd_maintenance_snapshot *out, struct err *e)
{
	const char *database = scenario_database();

	(void)endpoint;
	(void)begin(c, "snapshot", ANY_MEMBER);
	if (end(c, e) < 0)
		return -1;
	out->size = world_length(database) - sizeof(out->digest);
	(void)memcpy(out->digest, database + out->size, sizeof(out->digest));
	if (sink->size(sink->arg, out->size, e) < 0)
		return -1;
	return sink->data(sink->arg, database, out->size, e);
}

FAKE(int, etcd_kv_range, struct etcd_client *c,
     const struct etcd_kv_range *range,
     int (*on_pair)(void *arg, const struct etcd_kv_pair *pair, struct err *e),
     void *arg, struct etcd_kv_range_info *out, struct err *e)
{
	static const char leases[] = "/registry/masterleases/";

	if (begin(c, "range", range->serializable ? ANY_MEMBER : QUORUM) &&
	    out != NULL)
		out->count = c->host->data.keys;
	if (end(c, e) < 0)
		return -1;
	for (const struct etcd_kv_pair *p = scenario_options.live_keys;
	     range->key.len == 1 && on_pair != NULL && p != NULL &&
	     p->key.len > 0; p++)
		if (on_pair(arg, p, e) < 0)
			return -1;
	if (range->key.len != strlen(leases) ||
	    memcmp(range->key.data, leases, range->key.len) != 0)
		return 0;
	for (int i = 0; i < HOSTS; i++) {
		const char *key = world_text("%s192.0.2.%d", leases, i + 1);
		const struct etcd_kv_pair pair = { .key = {key, strlen(key)} };

		if ((world.hosts[i].troubles & API_USES_REMOTE_ETCD) != 0 &&
		    on_pair(arg, &pair, e) < 0)
			return -1;
	}
	return 0;
}
