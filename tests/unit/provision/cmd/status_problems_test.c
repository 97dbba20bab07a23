/* status_problems_test.c - the problems that `cluster status` reports. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <cmocka.h>

#include "provision/cmd/status_collect.h"
#include "util/base/clock.h"

enum { DAY_S = 86400 };

/* A healthy cluster of two hosts, which the tests break. */
struct cluster {
	struct config_node nodes[2];
	struct fleet_host fleet[2];
	struct status_host hosts[2];
	struct divergence_one etcd[2];
	struct nodes_one seen[2];
	struct backup_set backups;
	struct catalog_entry snapshot;
	struct status_collect l;
};

static struct yaml *file;               /* an empty cluster.yml */

static int read_file(void **)
{
	struct err e = ERR_INIT;

	return yaml_parse(&file, "cluster.yml", "{}", 2, &e);
}

static int free_file(void **)
{
	yaml_free(file);
	return 0;
}

static void set_up(struct cluster *c)
{
	static const char *const addresses[] = { "10.0.0.1", "10.0.0.2" };
	static const struct status_collect empty = STATUS_COLLECT_INIT;
	int64_t now = clock_wall_ns() / CLOCK_NS;

	*c = (struct cluster){ .l = empty };
	for (size_t i = 0; i < 2; i++) {
		c->nodes[i] = (struct config_node){
			.address = addresses[i], .internal = addresses[i],
			.roles = CONFIG_ETCD | CONFIG_CONTROL,
		};
		(void)snprintf(c->nodes[i].name, 8, "m%zu", i + 1);
		c->fleet[i] = (struct fleet_host){
			.services = &service_manager_docker,
			.node = &c->nodes[i], .number = i, .up = true,
		};
		c->seen[i] = (struct nodes_one){
			.of = &c->nodes[i], .seen = true, .ready = true,
		};
		c->hosts[i] = (struct status_host){
			.containers = { { "etcd", DRIFT_SAME } }, .count = 1,
			.node = &c->seen[i],
		};
		c->etcd[i] = (struct divergence_one){
			.answers = true, .data = DIVERGENCE_SAME,
			.is = { .member_id = i + 1, .leader_id = 1 },
		};
	}
	c->snapshot = (struct catalog_entry){ .taken = now - 3600 };
	c->l.session.c.file = file;
	c->l.session.c.nodes = c->nodes;
	c->l.session.c.count = 2;
	c->l.session.fleet.hosts = c->fleet;
	c->l.session.fleet.count = 2;
	c->l.hosts = c->hosts;
	c->l.etcd = c->etcd;
	c->l.has_api = true;
	c->l.nodes.list = c->seen;
	c->l.nodes.count = 2;
	c->l.backups = &c->backups;
	c->l.newest = &c->snapshot;
	c->l.first_end = now + 365 * DAY_S;
}

/* Expect the problems in `want`, one per line; "..." matches any ending. */
static void expect(const struct cluster *c, const char *want)
{
	struct strvec all = STRVEC_INIT;
	size_t i = 0;

	status_problems(&c->l, &all);
	for (; *want != '\0'; i++) {
		size_t len = strcspn(want, "\n");
		const char *dots = memmem(want, len, "...", 3);
		size_t n = dots == NULL ? len : (size_t)(dots - want);

		if (i >= all.count || strncmp(all.list[i], want, n) != 0 ||
		    (dots == NULL && all.list[i][n] != '\0'))
			fail_msg("'%s' instead of '%.*s'", i < all.count
			         ? all.list[i] : "", (int)len, want);
		want += len + 1;
	}
	if (i < all.count)
		fail_msg("unexpected problem '%s'", all.list[i]);
	strvec_clear(&all);
}

static void a_healthy_cluster_has_no_problems(void **)
{
	struct cluster c;

	set_up(&c);
	expect(&c, "");
}

static void outdated_custom_files_are_reported(void **)
{
	struct cluster c;

	set_up(&c);
	strvec_add(&c.hosts[1].stale_files, "/etc/keys differs");
	expect(&c, "10.0.0.2: /etc/keys differs: run...\n");
	strvec_clear(&c.hosts[1].stale_files);
}

static void hosts_and_nodes_are_named(void **)
{
	struct cluster c;

	set_up(&c);
	(void)err_set(&c.fleet[0].err, ERR_REMOTE, "10.0.0.1: no way");
	(void)err_hint(&c.fleet[0].err, "of no use here");
	c.fleet[0].up = false;
	c.hosts[1].containers[0].verdict = DRIFT_DIFFERENT;
	c.seen[0].ready = false;
	(void)snprintf(c.seen[0].why, sizeof(c.seen[0].why), "disk pressure");
	c.hosts[1].node = NULL;
	(void)snprintf(c.seen[1].name, sizeof(c.seen[1].name), "old");
	c.seen[1].of = NULL;
	expect(&c, "10.0.0.1: no way\nnode m1 is not ready: disk pressure\n"
	       "10.0.0.2: etcd would be replaced by 'up'\nnode m2 has not "
	       "joined the cluster\nnode old is not in cluster.yml: ...\n");
	set_up(&c);
	c.seen[0].closed = true;
	(void)snprintf(c.seen[1].pressure, sizeof(c.seen[1].pressure),
	               "DiskPressure");
	expect(&c, "node m1 is cordoned: ...\nnode m2 accepts no pods: "
	       "DiskPressure; free up resources on its host\n");
	set_up(&c);
	strvec_add(&c.l.no_pods, "no DNS");
	expect(&c, "no DNS\n");
	strvec_clear(&c.l.no_pods);
	/* Without the API, the state of the nodes is unknown. */
	set_up(&c);
	c.l.has_api = false;
	c.hosts[0].node = NULL;
	(void)err_set(&c.l.no_api, ERR_REMOTE, "refused");
	(void)err_set(&c.l.no_balancer, ERR_REMOTE, "timed out");
	expect(&c, "no API server responds: refused\nno API server responds "
	       "through the load balancer: timed out\n");
}

static void member_problems_are_distinguished(void **)
{
	char *none[] = { NULL };
	struct etcd_cluster_member stranger = {
		.id = 0xab, .name = (char[]){ "x" }, .peer_urls = none,
	};
	struct cluster c;

	set_up(&c);
	c.etcd[0].is.leader_id = 0;
	c.etcd[0].is.learner = true;
	c.etcd[1].data = DIVERGENCE_DIFFERENT;
	c.etcd[1].is.no_space = true;
	c.l.members = (struct etcd_cluster){
		.members = &stranger, .count = 1,
	};
	expect(&c, "10.0.0.1: etcd has no leader\n10.0.0.1: etcd is still a "
	       "learner\n10.0.0.2: etcd has different data from the other "
	       "members: run 'lifeboat member replace 10.0.0.2'\netcd is full "
	       "and rejects writes (NOSPACE alarm): ...\netcd member x, ab "
	       "belongs to no host in cluster.yml\n");
	set_up(&c);
	c.etcd[1].is.no_space = true;
	expect(&c, "etcd is full and rejects writes (NOSPACE alarm): run "
	       "'lifeboat defrag'\n");
	set_up(&c);
	c.etcd[0].data = DIVERGENCE_FOREIGN;
	c.etcd[0].answers = false;
	c.etcd[1].answers = false;
	(void)err_set(&c.etcd[1].err, ERR_REMOTE, "refused");
	expect(&c, "etcd may have lost quorum: 0 of 2 members respond\n"
	       "10.0.0.1: etcd belongs to another cluster, ...\n10.0.0.2: "
	       "etcd does not respond: refused\n");
	set_up(&c);
	c.etcd[0].data = DIVERGENCE_FOREIGN;
	expect(&c, "10.0.0.1: split brain: ...\n");
	set_up(&c);
	c.etcd[1].answers = false;
	expect(&c, "etcd may have lost quorum: 1 of 2 members respond\n"
	       "10.0.0.2: etcd does not respond: ...\n"
	       "10.0.0.2: if etcd cannot start because its data or WAL is "
	       "damaged, run 'lifeboat member replace 10.0.0.2'\n");
	c.etcd[0].is.leader_id = 0;
	expect(&c, "etcd has lost quorum: 1 of 2 members respond\n"
	       "10.0.0.1: etcd has no leader\n"
	       "10.0.0.2: etcd does not respond: ...\n");
}

static void old_snapshots_and_certificates_are_reported(void **)
{
	struct cluster c;

	set_up(&c);
	/* A snapshot is too old after twice the default interval of 12
	 * hours. */
	c.snapshot.taken -= 22 * 3600;
	expect(&c, "");
	c.snapshot.taken -= 2 * 3600;
	expect(&c, "the newest verified snapshot is ...\n");
	c.l.newest = NULL;
	c.l.first_end = clock_wall_ns() / CLOCK_NS + 29 * DAY_S;
	(void)snprintf(c.l.first_cert, sizeof(c.l.first_cert), "kube-node");
	c.l.stale_certs = 2;
	expect(&c, "there is no verified snapshot on any host\nthe certificate "
	       "kube-node expires on ...\n2 certificates do not match "
	       "cluster.yml: ...\n");
}

static void unknown_is_not_reported_as_none(void **)
{
	struct cluster c;

	set_up(&c);
	c.backups.unknown = 1;
	expect(&c, "snapshots are unknown on 1 of 2 etcd hosts\n");
	c.l.newest = NULL;
	expect(&c, "snapshots are unknown on 1 of 2 etcd hosts\n"
	       "there is no verified snapshot on the other hosts\n");
	c.backups.unknown = 2;
	c.l.has_api = c.fleet[0].up = c.fleet[1].up = false;
	expect(&c, "the state of the API servers and nodes is unknown: ...\n"
	       "snapshots are unknown: no etcd host could be queried\n");
}

static void expect_changes(const char *status, const char *want)
{
	struct err e = ERR_INIT;
	struct cluster c;

	set_up(&c);
	assert_int_equal(json_parse(&c.hosts[1].daemon, status, strlen(status),
	                            1000, &e), 0);
	expect(&c, want);
	json_free(c.hosts[1].daemon);
}

static void a_lagging_change_log_is_reported(void **)
{
	expect_changes("{\"changes\": {\"late\": false, \"places\": "
	               "[{\"why\": \"once\"}]}}", "");
	expect_changes("{\"changes\": {\"late\": true}}",
	               "10.0.0.2: the change log is lagging or failed...\n");
	expect_changes("{\"changes\": {\"places\": [{\"late\": true, "
	               "\"why\": \"no route\\na hint\"}]}}",
	               "10.0.0.2: the change log is not being uploaded: no "
	               "route\n");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_healthy_cluster_has_no_problems),
		cmocka_unit_test(hosts_and_nodes_are_named),
		cmocka_unit_test(outdated_custom_files_are_reported),
		cmocka_unit_test(member_problems_are_distinguished),
		cmocka_unit_test(old_snapshots_and_certificates_are_reported),
		cmocka_unit_test(unknown_is_not_reported_as_none),
		cmocka_unit_test(a_lagging_change_log_is_reported),
	};

	return cmocka_run_group_tests(tests, read_file, free_file);
}
