/* unmanaged_check_test.c - which hosts --ssh accepts as one whole cluster. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "cluster/certs/cert.h"
#include "cluster/unmanaged/unmanaged_check.h"
#include "cluster/unmanaged/unmanaged_hosts.h"
#include "cluster/unmanaged/unmanaged_restart.h"
#include "util/formats/jsonout.h"

#define M(n) "m" #n "=https://10.0.0." #n ":2380"
#define ALL M(1) "," M(2) "," M(3)
#define LOCAL "https://127.0.0.1:2379"

/* A host without a `number` has no etcd, and one without `servers` has no API
 * server. */
struct host {
	int number;
	const char *members, *initial, *servers, *ca, *certificate;
	uint64_t cluster_id, voters;
	bool forces, bare;
};

static struct config c;
static struct json *surveys[4];
static struct unmanaged_check u;
static struct err e;

static void put_etcd(struct jsonout *o, const struct host *h)
{
	jsonout_object(o, "etcd");
	jsonout_fmt(o, "name", "m%d", h->number);
	jsonout_fmt(o, "peerUrls", "https://10.0.0.%d:2380", h->number);
	jsonout_fmt(o, "clientUrls", "https://10.0.0.%d:2379", h->number);
	jsonout_str(o, "initialCluster", h->initial);
	jsonout_str(o, "members", h->members);
	jsonout_hex(o, "clusterId", h->cluster_id);
	jsonout_u64(o, "voters", h->voters);
	jsonout_bool(o, "forceNewCluster", h->forces);
	jsonout_str(o, "ca", h->ca != NULL ? h->ca : "shared");
	jsonout_str(o, "key", "key");
	jsonout_end(o);
}

static struct json *survey_of(const struct host *h)
{
	struct buf text = BUF_INIT(BUF_MAX_TEXT);
	struct jsonout o = JSONOUT_INIT(&text, 0);
	struct json *j = NULL;

	jsonout_object(&o, NULL);
	jsonout_bool(&o, "kubelet", !h->bare);
	if (h->number != 0)
		put_etcd(&o, h);
	if (h->servers != NULL) {
		jsonout_object(&o, "api");
		jsonout_str(&o, "etcdServers", h->servers);
		jsonout_str(&o, "address", "10.0.1.1");
		jsonout_end(&o);
		jsonout_raw(&o, "admin", "{\"key\": \"key\"}");
	}
	if (h->certificate != NULL) {
		jsonout_object(&o, "certificates");
		jsonout_str(&o, "/pki/peer.crt", h->certificate);
		jsonout_end(&o);
	}
	jsonout_end(&o);
	assert_int_equal(json_parse_buf(&j, &text, &e), 0);
	buf_close(&text);
	return j;
}

static int clear(void **)
{
	for (size_t i = 0; i < c.count; i++) {
		json_free(surveys[i]);
		surveys[i] = NULL;
	}
	config_clear(&c);
	buf_close(&u.omitted);
	return 0;
}

static int check(const char *lost, size_t count, const struct host *hosts)
{
	static const struct reporter events = { .quiet = true };
	char list[] = "a,b,c,d";

	(void)clear(NULL);
	list[2 * count - 1] = '\0';
	assert_int_equal(unmanaged_hosts_parse(&c, list, &e), 0);
	for (size_t i = 0; i < count; i++)
		surveys[i] = survey_of(&hosts[i]);
	u = (struct unmanaged_check){
		.c = &c, .events = &events, .surveys = surveys, .lost = lost,
		.omitted = BUF_INIT(BUF_MAX_TEXT),
	};
	return unmanaged_check_hosts(&u, &e);
}

#define CHECK(lost, ...) \
	check(lost, sizeof((struct host[]){ __VA_ARGS__ }) / \
	      sizeof(struct host), (struct host[]){ __VA_ARGS__ })
#define STACKED(n) { .number = n, .members = ALL, .servers = LOCAL }

static void fails(int rc, enum err_kind kind, const char *text)
{
	assert_int_equal(rc, -1);
	if (strstr(ERR_TEXT(&e), text) == NULL)
		fail_msg("'%s' lacks '%s'", e.text, text);
	assert_int_equal(e.kind, kind);
}

static void parses_users_ports_and_ipv6(void **)
{
	static const char *const invalid[] = {
		"-oProxyCommand=x", "a b", "@a", "a:0", "a:x", "-l@a", "[::1",
		",", "a,root@a",
	};

	assert_int_equal(unmanaged_hosts_parse(
		&c, "cp1, root@cp2:2222,[fd00::3]:22,fd00::4", &e), 0);
	assert_string_equal(c.nodes[0].user, "");
	assert_null(c.nodes[0].port);
	assert_string_equal(c.nodes[1].user, "root");
	assert_string_equal(c.nodes[1].port, "2222");
	assert_string_equal(c.nodes[2].address, "fd00::3");
	assert_string_equal(c.nodes[3].address, "fd00::4");
	for (size_t i = 0; i < COUNT(invalid); i++) {
		config_clear(&c);
		fails(unmanaged_hosts_parse(&c, invalid[i], &e), ERR_USAGE,
		      "--ssh");
	}
}

static void every_member_must_be_listed_or_lost(void **)
{
	assert_int_equal(CHECK("", STACKED(1), STACKED(2), STACKED(3),
	                       { .number = 0 }), 0);
	fails(CHECK("", STACKED(1), STACKED(2)), ERR_REFUSED, "member 'm3'");
	fails(CHECK("m2", STACKED(1)), ERR_REFUSED, "member 'm3'");
	assert_int_equal(CHECK("m2,10.0.0.3", STACKED(1)), 0);
	assert_string_equal(u.omitted.data, M(2) "," M(3));
	fails(CHECK("m1", STACKED(1)), ERR_USAGE, "which --lost names");
	fails(CHECK("", STACKED(1), STACKED(1)), ERR_USAGE, "the same etcd");
	fails(CHECK("", STACKED(1), { .bare = true }), ERR_REFUSED, "neither");
}

static void a_member_without_a_name_is_lost_by_its_host_name(void **)
{
	struct host h = { .number = 1, .servers = LOCAL,
	                  .members = M(1) ",=https://127.0.0.1:2380" };

	assert_int_equal(CHECK("localhost", h), 0);
	assert_string_equal(u.omitted.data, "127.0.0.1=https://127.0.0.1:2380");
	h.members = M(1) ",=https://10.0.0.2:2380";
	fails(CHECK("localhost", h), ERR_REFUSED, "member '10.0.0.2'");
}

static void a_wiped_member_hides_no_host(void **)
{
	const struct host alone = {
		.number = 1, .members = M(1), .initial = M(1), .servers = LOCAL,
	};

	assert_int_equal(CHECK("", alone, STACKED(2), STACKED(3)), 0);
	fails(CHECK("", alone, STACKED(2)), ERR_REFUSED, "data on b lists");
	fails(CHECK("", { .number = 3, .initial = ALL, .servers = LOCAL }),
	      ERR_REFUSED, "configuration on a lists");
	assert_int_equal(CHECK("", alone), 0);
	fails(unmanaged_check_snapshot(&u, "x", 7, "m1=" LOCAL ",m2=https://"
	                               "10.0.0.2:2379", &e), ERR_REFUSED,
	      "snapshot 'x' lists the etcd member 'm2'");
}

static void a_replaced_member_is_named_by_its_address(void **)
{
	static const char old[] = M(1) "," M(2) ",m3=https://10.0.0.9:2380";

	assert_int_equal(CHECK("", STACKED(1), STACKED(2), STACKED(3)), 0);
	fails(unmanaged_check_snapshot(&u, "x", 7, old, &e), ERR_REFUSED,
	      "add 10.0.0.9 to --lost");
	fails(CHECK("m3", STACKED(1), STACKED(2), STACKED(3)), ERR_USAGE,
	      "give its old address");
	assert_int_equal(CHECK("10.0.0.9", STACKED(1), STACKED(2), STACKED(3)),
	                 0);
	assert_int_equal(unmanaged_check_snapshot(&u, "x", 7, old, &e), 0);
	assert_int_equal(u.most_members, 3);
}

static void data_supersedes_the_initial_cluster(void **)
{
	assert_int_equal(CHECK("", { .number = 3, .members = M(3),
	                             .initial = ALL, .servers = LOCAL }), 0);
}

static void refuses_two_clusters_even_with_one_ca(void **)
{
	fails(CHECK("", STACKED(1), STACKED(2),
	            { .number = 3, .members = ALL, .ca = "other" }),
	      ERR_REFUSED, "etcd CAs differ");
	fails(CHECK("", STACKED(1), STACKED(2), STACKED(3),
	            { .number = 4, .members = M(4), .initial = M(4) }),
	      ERR_REFUSED, "a and d belong to different clusters");
}

static void equal_names_do_not_identify_a_snapshot(void **)
{
	static const char members[] = "m1=https://10.9.9.1:2379";

	assert_int_equal(CHECK("", { .number = 1, .members = M(1),
	                             .servers = LOCAL, .cluster_id = 7 }), 0);
	assert_int_equal(unmanaged_check_snapshot(&u, "x", 7, members, &e), 0);
	assert_int_equal(unmanaged_check_snapshot(&u, "x", 8, M(1), &e), 0);
	fails(unmanaged_check_snapshot(&u, "x", 8, members, &e), ERR_REFUSED,
	      "another cluster");
}

static void an_external_etcd_needs_both_kinds_of_hosts(void **)
{
	const struct host etcd = { .number = 1, .members = M(1) };
	const struct host api = { .servers = "https://10.0.0.1:2379" };

	fails(CHECK("", api), ERR_REFUSED, "add the etcd hosts");
	fails(CHECK("", etcd), ERR_REFUSED, "add all control plane nodes");
	fails(CHECK("", etcd, { .servers = LOCAL }), ERR_REFUSED,
	      "has no etcd.yaml");
	fails(CHECK("", { .number = 1, .members = M(1) "," M(2) },
	            { .servers = LOCAL }), ERR_REFUSED, "has no etcd.yaml");
	assert_int_equal(CHECK("10.0.1.3", etcd, api), 0);
	assert_true(unmanaged_restart_has_remote_clients(&u));
	assert_int_equal(unmanaged_restart_covers_api(&u, "10.0.1.1", &e), 0);
	assert_int_equal(unmanaged_restart_covers_api(&u, "10.0.1.3", &e), 0);
	fails(unmanaged_restart_covers_api(&u, "10.0.1.2", &e), ERR_REFUSED,
	      "API server at 10.0.1.2");
}

/* Otherwise, the user would be told to remove a healthy member's URL. */
static void a_missing_member_is_reported_before_the_api_servers(void **)
{
	fails(CHECK("", { .number = 1, .members = ALL },
	            { .servers = "https://10.0.0.2:2379" }), ERR_REFUSED,
	      "member 'm2'");
}

static void refuses_what_could_not_start_again(void **)
{
	const struct cert_spec spec = {
		.name = "peer", .key = CERT_ECDSA_P256, .from = 1000,
		.until = 2000,
	};
	struct cert_pair pair = CERT_PAIR_INIT;
	struct host h = { .number = 1, .members = M(1), .servers = LOCAL };

	assert_int_equal(cert_issue(&spec, NULL, &pair, &e), 0);
	h.certificate = pair.cert.data;
	assert_int_equal(CHECK("", h), 0);
	assert_int_equal(unmanaged_restart_check(&u, 1999, &e), 0);
	fails(unmanaged_restart_check(&u, 2000, &e), ERR_REFUSED,
	      "'/pki/peer.crt' expired");
	h.forces = true;
	assert_int_equal(CHECK("", h), 0);
	fails(unmanaged_restart_check(&u, 1999, &e), ERR_REFUSED,
	      "force-new-cluster");
	cert_pair_clear(&pair);
}

static void raft_files_supersede_the_initial_cluster(void **)
{
	struct host h = { .number = 2, .initial = ALL, .servers = LOCAL };

	fails(CHECK("", h), ERR_REFUSED, "add m1 to --lost");
	h.voters = 3;
	fails(CHECK("", h), ERR_REFUSED, "add m1 to --lost");
	h.voters = 1;
	assert_int_equal(CHECK("", h), 0);
}

static int runs(void *, const struct url_list_item *m, struct err *why)
{
	if (strcmp(m->url, "unknown") == 0)
		return err_set(why, ERR_REMOTE, "no probe");
	return strcmp(m->url, "up") == 0;
}

static int restart_one(const char *members)
{
	return unmanaged_restart_check_quorum("a", members, runs, NULL, &e);
}

static void a_member_that_quorum_needs_is_not_restarted(void **)
{
	assert_int_equal(restart_one("up"), 0);
	assert_int_equal(restart_one("up,up"), 0);
	assert_int_equal(restart_one("up,up,up"), 0);
	assert_int_equal(restart_one("up,b=down,up,up,up"), 0);
	fails(restart_one("up,b=down,up"), ERR_REFUSED, "'b' is stopped");
	fails(restart_one("up,up,c=down,up"), ERR_REFUSED, "'c' is stopped");
	fails(restart_one("up,down,down,up,up"), ERR_REFUSED, "quorum loss");
	fails(restart_one("up,unknown,up,up,up"), ERR_REMOTE, "no probe");
}

#define TEST(name) cmocka_unit_test_teardown(name, clear)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(parses_users_ports_and_ipv6),
		TEST(every_member_must_be_listed_or_lost),
		TEST(a_member_without_a_name_is_lost_by_its_host_name),
		TEST(a_wiped_member_hides_no_host),
		TEST(data_supersedes_the_initial_cluster),
		TEST(raft_files_supersede_the_initial_cluster),
		TEST(refuses_two_clusters_even_with_one_ca),
		TEST(a_replaced_member_is_named_by_its_address),
		TEST(equal_names_do_not_identify_a_snapshot),
		TEST(an_external_etcd_needs_both_kinds_of_hosts),
		TEST(a_missing_member_is_reported_before_the_api_servers),
		TEST(refuses_what_could_not_start_again),
		TEST(a_member_that_quorum_needs_is_not_restarted),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
