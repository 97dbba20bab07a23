/* diagnosis_ssh.c - runs `doctor` on the hosts of --ssh, and merges the
 * reports.
 *
 * Each host is the source for its own files, components and member.  The member
 * list comes from the host that has seen the newest data, so a member is not
 * taken for dead only because SSH does not reach it. */

#include "cluster/hosts/transport_sudo.h"
#include "cluster/unmanaged/unmanaged.h"
#include "cluster/unmanaged/unmanaged_daemon.h"
#include "restore/doctor/diagnosis.h"
#include "util/base/interrupt.h"
#include "util/base/str.h"
#include "util/formats/json_lookup.h"
#include "util/formats/jsonout.h"
#include "util/net/resolve.h"

/* The numeric fields of a member in a report.  Both ends run the same release,
 * so the format is private. */
#define OWN_FIELDS(X) \
	X(id) X(examined) X(in_use) X(applied) X(pending) X(ahead) X(removed) \
	X(asked)
#define LIST_FIELDS(X) X(id) X(listed) X(learner) X(unstarted) X(data)
#define STATUS_FIELDS(X) \
	X(responds) X(quota) X(is.cluster_id) X(is.leader_id) X(is.revision) \
	X(is.raft_index) X(is.db_size) X(is.no_space) X(is.corrupt) \
	X(is.no_leader)

#define PUT(field) jsonout_hex(j, #field, (uint64_t)m->field);
#define GET(field) m->field = (typeof(m->field))number(j, #field);

/* ---- on each host ---- */

static void put_member(const struct diagnosis_member *m, struct jsonout *j)
{
	jsonout_object(j, NULL);
	jsonout_str(j, "name", m->name);
	jsonout_str(j, "url", m->url);
	jsonout_str(j, "peerUrl", m->peer_url);
	jsonout_str(j, "why", m->why);
	jsonout_str(j, "dir", m->dir);
	PUT(detail)
	LIST_FIELDS(PUT)
	STATUS_FIELDS(PUT)
	jsonout_object(j, "own");
	OWN_FIELDS(PUT)
	jsonout_end(j);
	jsonout_end(j);
}

void diagnosis_ssh_put(const struct diagnosis *d, struct jsonout *j)
{
	AUTO(strvec_clear) struct strvec former = STRVEC_INIT;
	char name[256] = "";

	if (d->member_count > 0)
		diagnosis_backups_members(d, true, &former);
	jsonout_strings(j, "former", &former);
	(void)gethostname(name, sizeof(name) - 1);
	jsonout_str(j, "hostname", name);
	jsonout_str(j, "distribution", d->distribution);
	jsonout_str(j, "cacert", d->etcd.cacert);
	jsonout_str(j, "cert", d->etcd.cert);
	jsonout_str(j, "key", d->etcd.key);
	jsonout_bool(j, "node", d->has_node);
	jsonout_bool(j, "split", d->split_undecided);
	jsonout_hex(j, "voters", d->voters);
	jsonout_list(j, "members");
	for (size_t i = 0; i < d->member_count; i++)
		put_member(&d->members[i], j);
	jsonout_end(j);
}

/* ---- merging ---- */

static uint64_t number(const struct json *j, const char *key)
{
	return strtoull(json_text_at(json_member(j, key), ""), NULL, 16);
}

/* The later of two responses counts, so that no files appear to be ahead. */
static void import_response(struct diagnosis_member *m, const struct json *j)
{
	if (number(j, "is.raft_index") >= m->is.raft_index) {
		STATUS_FIELDS(GET)
	}
	if (m->why[0] == '\0') {
		STR_COPY(m->why, json_text_at(j, "why"));
		GET(detail)
	}
	if (json_text_at(j, "peerUrl")[0] != '\0')
		STR_COPY(m->peer_url, json_text_at(j, "peerUrl"));
}

static int import_own(struct diagnosis *d, struct diagnosis_node *n,
                      struct err *e)
{
	const struct json *j = json_find(n->report, "members[0].own");
	struct diagnosis_member *m = diagnosis_add_member(d, e);

	if (m == NULL)
		return -1;
	STR_COPY(m->name, n->address);
	m->node = n;
	n->member = m;
	OWN_FIELDS(GET)
	import_response(m, json_find(n->report, "members[0]"));
	diagnosis_hosts_import(d, m, n->report);
	return 0;
}

static int import_node(struct diagnosis *d, struct diagnosis_node *n,
                       struct err *e)
{
	const struct json *findings = json_find(n->report, "findings");
	const size_t first = d->finding_count;

	if (n->report == NULL)
		diagnosis_add(d, NULL, CAUSE_HOST, "the host was not checked: "
		              "%s", n->why);
	if (json_find(n->report, "members[0].dir") != NULL &&
	    import_own(d, n, e) < 0)
		return -1;
	for (size_t i = 0; i < json_count(findings); i++) {
		const struct json *f = json_item(findings, i);

		if (json_find(f, "directory") != NULL)
			diagnosis_import(d, n->member, f);
		else if (json_find(f, "member") == NULL &&
		         !json_is_text(f, "code", diagnosis_code(CAUSE_SPLIT)))
			diagnosis_import(d, NULL, f);
	}
	for (size_t i = first; i < d->finding_count; i++)
		d->findings[i].node = n;
	d->has_node |= json_lookup_flag(n->report, "node");
	d->api_servers += json_lookup_number(n->report, "apiServers.total", 0);
	d->api_servers_ready +=
		json_lookup_number(n->report, "apiServers.ready", 0);
	return 0;
}

/* A list from a running member ranks above any list from files. */
static uint64_t rank(const struct diagnosis_node *n)
{
	const struct json *all = json_find(n->report, "members");
	uint64_t best = n->member != NULL;

	if (n->member != NULL && json_count(all) > 1)
		best += 1 + n->member->index;
	for (size_t i = 0; i < json_count(all); i++) {
		const struct json *j = json_item(all, i);
		const uint64_t live = number(j, "is.revision") + INT64_MAX;

		if (number(j, "responds") != 0 && live > best &&
		    number(j, "data") != DIVERGENCE_FOREIGN)
			best = live;
	}
	return best;
}

static bool is_host_of(const struct diagnosis_node *n, const struct json *j)
{
	const char *url = json_text_at(j, "peerUrl");
	const char *name = json_text_at(j, "name");
	struct url_list_item peer;

	if (n->member != NULL && n->member->listed)
		return false;
	if (n->member != NULL && n->member->id != 0)
		return n->member->id == number(j, "id") ||
		       (url[0] != '\0' && !strcmp(n->member->peer_url, url));
	return strcmp(name, n->address) == 0 ||
	       json_is_text(n->report, "hostname", name) ||
	       (n->member != NULL &&
	        json_is_text(n->report, "members[0].name", name)) ||
	       (url_list_next(&url, &peer) &&
	        resolve_matches(n->address, peer.host));
}

static int import_listed(struct diagnosis *d, const struct json *j,
                         struct err *e)
{
	struct diagnosis_member *m = NULL;
	struct diagnosis_node *n = NULL;
	bool is_new;

	for (size_t i = 0; m == NULL && i < d->node_count; i++)
		if (is_host_of(&d->nodes[i], j)) {
			n = &d->nodes[i];
			m = n->member;
		}
	is_new = m == NULL;
	if (is_new && (m = diagnosis_add_member(d, e)) == NULL)
		return -1;
	STR_COPY(m->name, n != NULL ? n->address : json_text_at(j, "name"));
	STR_COPY(m->url, json_text_at(j, "url"));
	LIST_FIELDS(GET)
	m->asked |= number(json_member(j, "own"), "asked") != 0;
	m->node = n;
	import_response(m, j);
	if (n != NULL)
		n->member = m;
	else
		diagnosis_add(d, m, CAUSE_NO_HOST, "its host was not checked; "
		              "add it to --ssh");
	if (!m->responds && is_new && (diagnosis_find_on(d, n, CAUSE_EMPTY) ||
	                               diagnosis_find_on(d, n, CAUSE_FILES)))
		diagnosis_add(d, m, CAUSE_NO_DATA, "etcd still lists this "
		              "member, but no data was found on its host");
	return 0;
}

static char *borrow(const struct diagnosis_node *n, const char *key)
{
	return (char *)(uintptr_t)json_text(json_member(n->report, key));
}

/* A cluster that kubeadm's first node starts empty has the original ID. */
static bool has_foreign_files(const struct diagnosis *d,
                              const struct diagnosis_member *m)
{
	const struct diagnosis_member *w = d->witness->member;
	uint64_t id;

	if (!m->examined || !m->listed || m->cluster_id == 0 || w == NULL)
		return false;
	id = w->responds ? w->is.cluster_id : w->cluster_id;
	return (id != 0 && id != m->cluster_id) ||
	       (d->voters > 1 && number(m->node->report, "voters") == 1);
}

/* The witness sees only its own side of a split brain. */
static void complete_list(struct diagnosis *d, bool is_live)
{
	d->split_undecided = json_lookup_flag(d->witness->report, "split");
	for (size_t i = 0; i < d->member_count; i++) {
		struct diagnosis_member *m = &d->members[i];

		if ((is_live && !m->listed && diagnosis_is_serving(m)) ||
		    has_foreign_files(d, m))
			m->data = DIVERGENCE_FOREIGN;
		d->split_undecided |= m->data == DIVERGENCE_FOREIGN &&
		                      !diagnosis_has_quorum(d);
		m->removed &= !m->listed;
	}
	if (d->split_undecided)
		diagnosis_add(d, NULL, CAUSE_SPLIT, "split brain: the members "
		              "form separate clusters");
}

int diagnosis_ssh_merge(struct diagnosis *d, struct err *e)
{
	const struct json *all;

	d->witness = d->nodes;
	for (size_t i = 0; i < d->node_count; i++) {
		if (import_node(d, &d->nodes[i], e) < 0)
			return -1;
		if (rank(&d->nodes[i]) > rank(d->witness))
			d->witness = &d->nodes[i];
	}
	d->distribution = borrow(d->witness, "distribution");
	d->etcd.cacert = borrow(d->witness, "cacert");
	d->etcd.cert = borrow(d->witness, "cert");
	d->etcd.key = borrow(d->witness, "key");
	d->voters = (size_t)number(d->witness->report, "voters");
	all = json_find(d->witness->report, "members");
	for (size_t i = 0; i < json_count(all); i++)
		if (number(json_item(all, i), "listed") != 0 &&
		    import_listed(d, json_item(all, i), e) < 0)
			return -1;
	complete_list(d, rank(d->witness) >= INT64_MAX);
	if (d->member_count == 0 && diagnosis_worst(d, NULL) == DIAGNOSIS_NOTE)
		return err_set(e, ERR_MISSING, "no host of --ssh runs etcd");
	return 0;
}

/* ---- asking ---- */

static int ask(struct fleet_host *h, void *arg, struct err *e)
{
	struct diagnosis_node *n = &((struct diagnosis *)arg)->nodes[h->number];

	n->is_root = sudo_link_of(h)->host.is_root;
	return unmanaged_daemon_ask(h, "doctor", "--host-report", &n->report,
	                            e);
}

int diagnosis_ssh(struct diagnosis *d, const struct diagnosis_flags *s,
                  struct err *e)
{
	const struct fleet_options o = {
		.accept_new = s->cluster.accept_new_hosts,
		.stop = interrupt_flag(),
	};
	AUTO(session_close) struct session session = SESSION_INIT;
	const char *at = s->ssh, *item;
	size_t len;

	if (unmanaged_connect(&session, s->ssh, &o, e) < 0)
		return -1;
	d->nodes = calloc(session.fleet.count, sizeof(*d->nodes));
	if (d->nodes == NULL)
		return err_nomem(e);
	(void)fleet_each(&session.fleet, ~0U, ask, d);  /* see import_node() */
	while (str_list_next(&at, ",", &item, &len)) {
		const struct fleet_host *h =
			session.fleet.hosts + d->node_count;
		struct diagnosis_node *n = &d->nodes[d->node_count++];

		str_copy_upto(n->login, sizeof(n->login), item, len);
		STR_COPY(n->address, h->node->address);
		STR_COPY(n->why, FLEET_REASON(h));
		n->has_port = h->node->port != NULL;
		n->is_unreachable = h->ssh.unreachable;
	}
	if (interrupt_check(e) < 0)
		return -1;
	return diagnosis_ssh_merge(d, e);
}
