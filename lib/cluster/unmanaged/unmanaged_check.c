/* unmanaged_check.c - compare the surveys of the hosts. */
#include "cluster/unmanaged/unmanaged_check.h"

#include "cluster/certs/cert.h"
#include "cluster/plan/node_inspect.h"
#include "cluster/unmanaged/url_list.h"
#include "db/distro/distro.h"
#include "db/etcd/etcd_endpoints.h"
#include "util/base/str.h"
#include "util/formats/json_lookup.h"
#include "util/net/resolve.h"

static const char *text_of(const struct unmanaged_check *u, size_t host,
                           const char *path)
{
	return json_text_at(u->surveys[host], path);
}

static bool has(const struct unmanaged_check *u, size_t host, const char *path)
{
	return json_find(u->surveys[host], path) != NULL;
}

static const char *address_of(const struct unmanaged_check *u, size_t host)
{
	return u->c->nodes[host].address;
}

static uint64_t cluster_id_of(const struct unmanaged_check *u, size_t host)
{
	return strtoull(text_of(u, host, "etcd.clusterId"), NULL, 16);
}

/* Check whether the etcd of `host` has the address of the URL. */
static bool is_at(const struct unmanaged_check *u, size_t host,
                  const struct url_list_item *m)
{
	return url_list_has(text_of(u, host, "etcd.peerUrls"), m->host,
	                    m->port) ||
	       url_list_has(text_of(u, host, "etcd.clientUrls"), m->host,
	                    m->port);
}

/* During `restore addresses`, the data still has the old addresses. */
static bool is_at_any(const struct unmanaged_check *u,
                      const struct url_list_item *m)
{
	for (size_t i = 0; i < u->c->count; i++)
		if (is_at(u, i, m) ||
		    json_is_text(u->surveys[i], "record.oldAddress", m->host))
			return true;
	return false;
}

static bool is_listed_name(const struct unmanaged_check *u, const char *name)
{
	for (size_t i = 0; name[0] != '\0' && i < u->c->count; i++)
		if (strcmp(text_of(u, i, "etcd.name"), name) == 0)
			return true;
	return false;
}

/* ---- each host ---- */

static int check_member(const struct unmanaged_check *u, size_t i,
                        struct err *e)
{
	const char *name = text_of(u, i, "etcd.name");
	const char *peers = text_of(u, i, "etcd.peerUrls");
	struct url_list_item own;

	if (name[0] == '\0' || !url_list_next(&peers, &own))
		return err_set(e, ERR_REFUSED, "%s: %.200s does not set etcd's "
		               "name and initial-advertise-peer-urls",
		               address_of(u, i), text_of(u, i, "etcd.source"));
	if (!str_has_prefix(text_of(u, i, "etcd.clientUrls"), "https://") ||
	    !has(u, i, "etcd.ca") || !has(u, i, "etcd.key"))
		return err_set(e, ERR_REFUSED, "%s: etcd does not use TLS with "
		               "client certificates, which --ssh requires",
		               address_of(u, i));
	if (str_list_has(u->lost, ",", name) ||
	    str_list_has(u->lost, ",", own.host)) {
		(void)err_set(e, ERR_USAGE, "%s runs the member '%s', which "
		              "--lost names", address_of(u, i), name);
		return err_hint(e, "remove it from --lost; for a former member "
		                "of that name, give its old address");
	}
	for (size_t k = 0; k < i; k++)
		if (is_at(u, k, &own))
			return err_set(e, ERR_USAGE, "%s and %s run the same "
			               "etcd member, %s", address_of(u, k),
			               address_of(u, i), own.url);
	if (has(u, i, "etcd.membersError"))
		reporter_warn(u->events, address_of(u, i), "cannot read the "
		              "member list in etcd's database: %.300s",
		              text_of(u, i, "etcd.membersError"));
	return 0;
}

static int check_host(const struct unmanaged_check *u, size_t i, struct err *e)
{
	if (has(u, i, "etcd"))
		return check_member(u, i, e);
	if (u->surveys[i] == NULL || has(u, i, "api") ||
	    json_lookup_flag(u->surveys[i], "kubelet"))
		return 0;
	(void)err_set(e, ERR_REFUSED, "%s has neither etcd nor a configured "
	              "kubelet", address_of(u, i));
	(void)err_because(e, ERR_CAUSE_ABSENT, address_of(u, i));
	(void)err_hint(e, "if only its files were deleted, "
	               NODE_INSPECT_RESTORE_HINT);
	return err_fallback(e, "if it was reinstalled, remove it from --ssh, "
	                    "and name its member with --lost; if all control "
	                    "plane nodes were, run 'lifeboat restore rebuild'");
}

/* ---- one cluster ---- */

static bool share_ca(const struct unmanaged_check *u, size_t a, size_t b,
                     const char *path)
{
	const char *x = text_of(u, a, path), *y = text_of(u, b, path);
	const struct buf first = {
		.data = (char *)(uintptr_t)x, .len = strlen(x),
	}, second = { .data = (char *)(uintptr_t)y, .len = strlen(y) };

	return first.len == 0 || second.len == 0 || strcmp(x, y) == 0 ||
	       cert_share_key(&first, &second);
}

static int refuse_two(const struct unmanaged_check *u, size_t a, size_t b,
                      const char *reason, struct err *e)
{
	(void)err_set(e, ERR_REFUSED, "%s and %s belong to different clusters: "
	              "%s", address_of(u, a), address_of(u, b), reason);
	return err_hint(e, "give --ssh the hosts of only one cluster");
}

static int check_cas(const struct unmanaged_check *u, struct err *e)
{
	for (size_t b = 0; b < u->c->count; b++)
		for (size_t a = 0; a < b; a++) {
			if (!share_ca(u, a, b, "etcd.ca"))
				return refuse_two(u, a, b,
				                  "their etcd CAs differ", e);
			if (!share_ca(u, a, b, "clusterCa"))
				return refuse_two(u, a, b, "their Kubernetes "
				                  "CAs differ", e);
		}
	return 0;
}

static bool lists(const struct unmanaged_check *u, size_t a, const char *path,
                  size_t b)
{
	const char *at = text_of(u, a, path);
	struct url_list_item m;

	while (url_list_next(&at, &m))
		if (is_at(u, b, &m))
			return true;
	return false;
}

static bool knows(const struct unmanaged_check *u, size_t a, size_t b)
{
	return lists(u, a, "etcd.members", b) ||
	       lists(u, a, "etcd.initialCluster", b) ||
	       (cluster_id_of(u, a) != 0 &&
	        cluster_id_of(u, a) == cluster_id_of(u, b));
}

static void mark_related(const struct unmanaged_check *u, size_t a, bool *seen)
{
	seen[a] = true;
	for (size_t b = 0; b < u->c->count; b++)
		if (!seen[b] && (knows(u, a, b) || knows(u, b, a)))
			mark_related(u, b, seen);
}

/* Clusters may share their CAs.  Cluster IDs may differ within one cluster: a
 * member that has lost its data may have started a new cluster, but the other
 * members still list it. */
static int check_related(const struct unmanaged_check *u, size_t first,
                         struct err *e)
{
	AUTO_FREE bool *seen = calloc(u->c->count + 1, sizeof(*seen));

	if (seen == NULL)
		return err_nomem(e);
	mark_related(u, first, seen);
	for (size_t i = 0; i < u->c->count; i++)
		if (!seen[i] && has(u, i, "etcd"))
			return refuse_two(u, first, i, "their etcd members do "
			                  "not list each other", e);
	return 0;
}

/* ---- missing members ---- */

/* The database of etcd 3.5.16 lacks the names of members that joined later, as
 * with kubeadm.  For those, the names in --lost are taken as host names. */
static bool is_lost(const struct unmanaged_check *u,
                    const struct url_list_item *m)
{
	const char *at = u->lost, *item;
	char name[sizeof(m->host)];
	size_t len;

	if (str_list_has(u->lost, ",", m->host))
		return true;
	if (m->name[0] != '\0')
		return str_list_has(u->lost, ",", m->name);
	while (str_list_next(&at, ",", &item, &len)) {
		(void)snprintf(name, sizeof(name), "%.*s", (int)len, item);
		if (resolve_matches(name, m->host))
			return true;
	}
	return false;
}

/* A member with several URLs is listed once for each of them. */
static void count_members(struct unmanaged_check *u, const char *list)
{
	struct url_list_item m, previous = { .name = "" };
	size_t count = 0;

	while (url_list_next(&list, &m)) {
		if (m.name[0] == '\0' || strcmp(m.name, previous.name) != 0)
			count++;
		previous = m;
	}
	if (count > u->most_members)
		u->most_members = count;
}

/* `source` completes the sentence "... lists the etcd member". */
static int omit(struct unmanaged_check *u, const struct url_list_item *m,
                const char *source, struct err *e)
{
	/* --lost cannot take a name that a replacement has too. */
	const char *label = m->name[0] == '\0' || is_listed_name(u, m->name)
	                    ? m->host : m->name;

	if (!is_lost(u, m)) {
		(void)err_set(e, ERR_REFUSED, "%.120s lists the etcd member "
		              "'%.64s' (%.80s), but no host of --ssh runs it",
		              source, label, m->url);
		for (size_t i = 0; i < u->c->count; i++)
			if (strcmp(text_of(u, i, "hostname"), label) == 0 ||
			    strcmp(address_of(u, i), m->host) == 0)
				(void)err_hint(e, "if etcd.yaml was deleted on "
				               "%s, " NODE_INSPECT_RESTORE_HINT,
				               address_of(u, i));
		return err_hint(e, "add its host to --ssh; if it is "
		                "permanently lost or was removed, add %s to "
		                "--lost", label);
	}
	if (!url_list_has(u->omitted.len > 0 ? u->omitted.data : "", m->host,
	                  NULL))
		buf_printf(&u->omitted, "%s%s=%s",
		           u->omitted.len > 0 ? "," : "", label, m->url);
	return buf_check(&u->omitted, e);
}

/* Do the hosts have as many members as the Raft files of host `i` count? */
static bool has_all_voters(const struct unmanaged_check *u, size_t i)
{
	int64_t hosts = 0;

	for (size_t k = 0; k < u->c->count; k++)
		hosts += cluster_id_of(u, k) == cluster_id_of(u, i);
	return hosts == json_lookup_number(u->surveys[i], "etcd.voters", 0);
}

/* etcd reads --initial-cluster only while it has no data, so that list may
 * name members that were removed long ago. */
static int check_members(struct unmanaged_check *u, size_t i, struct err *e)
{
	const bool by_data = text_of(u, i, "etcd.members")[0] != '\0';
	const char *at = text_of(u, i, by_data ? "etcd.members"
	                                       : "etcd.initialCluster");
	struct url_list_item m;
	char source[300];

	if (!by_data && has_all_voters(u, i))
		return 0;
	(void)snprintf(source, sizeof(source), "the %s on %s",
	               by_data ? "data" : "configuration", address_of(u, i));
	count_members(u, at);
	while (url_list_next(&at, &m))
		if (!is_at_any(u, &m) && !is_listed_name(u, m.name) &&
		    omit(u, &m, source, e) < 0)
			return -1;
	return 0;
}

/* ---- API servers ---- */

static void locate_etcd(const struct unmanaged_check *u, size_t i,
                        bool *local, bool *known)
{
	const char *at = text_of(u, i, "api.etcdServers");
	struct url_list_item m;

	*local = *known = false;
	while (url_list_next(&at, &m)) {
		*local |= etcd_endpoints_is_loopback(m.url);
		*known |= is_at_any(u, &m);
	}
}

static int check_local_etcd(const struct unmanaged_check *u, size_t i,
                            struct err *e)
{
	bool local, known;

	locate_etcd(u, i, &local, &known);
	if (!local || known || has(u, i, "etcd"))
		return 0;
	(void)err_set(e, ERR_REFUSED, "%s: the API server uses a local etcd, "
	              "but the host has no etcd.yaml or etcd.service",
	              address_of(u, i));
	return err_hint(e, "if you moved etcd.yaml away, move it to "
	                DISTRO_MANIFESTS DISTRO_STOPPED "etcd.yaml, which "
	                "keeps etcd stopped; if it was deleted, "
	                NODE_INSPECT_RESTORE_HINT);
}

static int check_etcd_servers(const struct unmanaged_check *u, size_t i,
                              struct err *e)
{
	const char *all = text_of(u, i, "api.etcdServers"), *at;
	struct url_list_item m;
	bool local, known;

	locate_etcd(u, i, &local, &known);
	if (!local && !known) {
		(void)err_set(e, ERR_REFUSED, "%s: the API server uses an "
		              "external etcd (%.200s), which no host of --ssh "
		              "runs", address_of(u, i), all);
		return err_hint(e, "add the etcd hosts to --ssh");
	}
	for (at = all; url_list_next(&at, &m);)
		if (!etcd_endpoints_is_loopback(m.url) && !is_at_any(u, &m))
			reporter_warn(u->events, address_of(u, i), "remove %s "
			              "from the API server's --etcd-servers: "
			              "an etcd that starts there would serve "
			              "old data", m.url);
	return 0;
}

static size_t find_first(const struct unmanaged_check *u, const char *path)
{
	size_t i = 0;

	while (i < u->c->count && !has(u, i, path))
		i++;
	return i;
}

static int check_roles(const struct unmanaged_check *u, struct err *e)
{
	if (find_first(u, "api") == u->c->count) {
		(void)err_set(e, ERR_REFUSED, "no host of --ssh has "
		              DISTRO_MANIFESTS "kube-apiserver.yaml");
		return err_hint(e, "with an external etcd, also add all "
		                "control plane nodes to --ssh, because their "
		                "API servers must be restarted; if that file "
		                "was deleted, " NODE_INSPECT_RESTORE_HINT);
	}
	for (size_t i = 0; i < u->c->count; i++)
		if (has(u, i, "api") && check_etcd_servers(u, i, e) < 0)
			return -1;
	if (find_first(u, "admin.key") == u->c->count)
		return err_set(e, ERR_REFUSED, "no control plane node has a "
		               "client certificate in "
		               "/etc/kubernetes/admin.conf; if it was deleted, "
		               NODE_INSPECT_RESTORE_HINT);
	return 0;
}

int unmanaged_check_hosts(struct unmanaged_check *u, struct err *e)
{
	const size_t first = find_first(u, "etcd");

	for (size_t i = 0; i < u->c->count; i++)
		if (check_host(u, i, e) < 0)
			return -1;
	if (check_cas(u, e) < 0 ||
	    (first < u->c->count && check_related(u, first, e) < 0))
		return -1;
	/* Such a host's member would seem to be missing from --ssh. */
	for (size_t i = 0; i < u->c->count; i++)
		if (check_local_etcd(u, i, e) < 0)
			return -1;
	for (size_t i = 0; !u->allows_missing && i < u->c->count; i++)
		if (check_members(u, i, e) < 0)
			return -1;
	/* Its warnings assume that no member was left out by mistake. */
	return check_roles(u, e);
}

/* ---- the snapshot ---- */

/* Many clusters use the same names, so a name counts only in a snapshot that is
 * known to be ours, or if the snapshot has no address for the member. */
static bool is_listed(const struct unmanaged_check *u,
                      const struct url_list_item *m, bool same_id)
{
	if (m->url[0] == '\0' || etcd_endpoints_is_loopback(m->url))
		return is_listed_name(u, m->name);
	return is_at_any(u, m) || (same_id && is_listed_name(u, m->name));
}

int unmanaged_check_snapshot(struct unmanaged_check *u, const char *name,
                             uint64_t cluster_id, const char *members,
                             struct err *e)
{
	bool same_id = false, related = false;
	struct url_list_item m;
	char source[300];

	for (size_t i = 0; cluster_id != 0 && i < u->c->count; i++)
		same_id |= cluster_id_of(u, i) == cluster_id;
	for (const char *at = members; url_list_next(&at, &m);)
		related |= is_listed(u, &m, same_id);
	if (!same_id && !related) {
		(void)err_set(e, ERR_REFUSED, "'%.100s' belongs to another "
		              "cluster, with the members %.200s", name,
		              members);
		return err_hint(e, "pass --other-cluster to restore it anyway");
	}
	(void)snprintf(source, sizeof(source), "the snapshot '%.100s'", name);
	count_members(u, members);
	for (const char *at = members; url_list_next(&at, &m);)
		if (!is_listed(u, &m, same_id) && omit(u, &m, source, e) < 0)
			return -1;
	return 0;
}
