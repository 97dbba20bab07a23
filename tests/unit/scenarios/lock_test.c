/* lock_test.c - only one command at a time changes a cluster.
 *
 * That nothing changes without the lock is an invariant of every scenario; see
 * world_require_lock(). */
#include "tests/unit/support/fake/checks.h"

#define REPLACE "member replace node1"

/* Add a container that another operator's command has created. */
static struct process *add_container(int host, const char *name, bool runs)
{
	struct process *p = &world.hosts[host].containers[CONTAINERS - 1];

	p->name = p->component = world_text("%s", name);
	p->labels = "{\"lifeboat.holder\":\"bob\",\"lifeboat.run\":\"other\"}";
	p->config = world_text("{\"Labels\":%s}", p->labels);
	p->host_config = "\"AutoRemove\":true";
	p->runs = runs;
	return p;
}

static const char *is_unlocked(void)
{
	for (struct host *h = world.hosts; h < world.hosts + HOSTS; h++)
		if (world_container(h, "lifeboat-lock") != NULL)
			return "the lock remains";
	return NULL;
}

static const char *holds_all_locks(void)
{
	for (struct host *h = world.hosts; h < world.hosts + 3; h++)
		if (world_count_healthy("etcd") < 3 &&
		    world_container(h, "lifeboat-lock") == NULL)
			return "a reachable etcd host is not locked";
	return NULL;
}

static void every_changing_command_waits_for_the_holder(void **)
{
	static const char *const commands[] = {
		UP, REPLACE, "restore cluster ./sample.db",
		"restore cluster --abort", "restore cleanup", "cert rotate",
		"cluster finish-migration --force", "cluster remove --force",
		NULL,
	};

	(void)add_container(2, "lifeboat-lock", true);
	for (const char *const *c = commands; *c != NULL; c++)
		scenario_expect_no_change(*c, EXIT_BUSY, "is locked by bob");
	scenario_expect_no_change("snapshot list --cluster cluster.yml", 0, "");
}

static void locks_every_reachable_host(void **)
{
	scenario_options.invariant = holds_all_locks;
	scenario_expect(REPLACE, 0, "has rejoined");
	scenario_assert(is_unlocked);
}

/* Another operator wins the race for the second host. */
static const char *lose_the_race(void)
{
	if (world_container(world.hosts, "lifeboat-lock") != NULL &&
	    world_container(&world.hosts[1], "lifeboat-lock") == NULL)
		(void)add_container(1, "lifeboat-lock", true);
	return NULL;
}

static void loses_a_race_without_a_change(void **)
{
	static struct world before;

	before = world;
	scenario_options.invariant = lose_the_race;
	scenario_expect(REPLACE, EXIT_BUSY, "192.0.2.2: the cluster is locked");
	assert_true(checks_is_untouched(&before, 0, "etcd"));
	assert_non_null(world_running(&world.hosts[1], "lifeboat-lock"));
}

/* Another operator wins the race for the second host, and releases the lock
 * before the command has read who holds it. */
static void hold_briefly(struct host *h, const char *what)
{
	static struct process *other;
	static bool released;

	if (world_number(h) != 1 || released)
		return;
	if (other != NULL) {
		(void)memset(other, 0, sizeof(*other));
		released = true;
	} else if (strstr(what, "create?name=lifeboat-lock") != NULL) {
		other = add_container(1, "lifeboat-lock", true);
	}
}

static void takes_a_lock_that_has_just_been_released(void **)
{
	scenario_options.before_call = hold_briefly;
	scenario_options.invariant = holds_all_locks;
	scenario_expect(REPLACE, 0, "has rejoined");
}

static void does_not_continue_without_a_lock(void **)
{
	static const char *const calls[] = {
		"/lifeboat-lock/json", "create?name=lifeboat-lock", NULL,
	};

	for (const char *const *call = calls; *call != NULL; call++) {
		scenario_options.fail_at = *call;
		scenario_expect_no_change(REPLACE, 1, "cannot lock the");
	}
}

/* Two commands that lock in different orders could block each other. */
static void locks_in_the_order_of_the_addresses(void **)
{
	checks_edit(&world.cluster_yml, "192.0.2.3", "third");
	checks_edit(&world.cluster_yml, "192.0.2.1", "192.0.2.3");
	checks_edit(&world.cluster_yml, "third", "192.0.2.1");
	scenario_options.kill_after = "create?name=lifeboat-lock";
	assert_int_equal(scenario_run(REPLACE), SCENARIO_KILLED);
	assert_non_null(world_container(world.hosts, "lifeboat-lock"));
}

static void needs_a_majority_of_the_etcd_hosts(void **)
{
	world.hosts[2].troubles = UNREACHABLE;
	scenario_expect(UP, 1, "the others are up to date");
	world.hosts[1].troubles = UNREACHABLE;
	scenario_expect_no_change(REPLACE, 1, "1 of 3 etcd hosts");
	scenario_configure("ce ce - w", "");
	scenario_expect_no_change(REPLACE, 1, "1 of 2 etcd hosts");
}

static void removes_an_abandoned_lock_after_a_while(void **)
{
	const int64_t began_ms = world_now_ms;

	(void)add_container(0, "lifeboat-lock", false);
	scenario_expect(REPLACE, 0, "waiting for bob");
	/* The simulated clock: its creator had time to start it. */
	assert_true(world_now_ms - began_ms >= SCENARIO_GAP_MS + 30000);
}

static void removes_only_the_helpers_of_dead_commands(void **)
{
	(void)add_container(0, "lifeboat-onhost-killed", true);
	(void)add_container(1, "lifeboat-onhost.live", true);
	add_container(2, "lifeboat-drill.killed", true)->labels =
		"{\"lifeboat.lease\":\"lifeboat-lease.killed\"}";
	scenario_expect("snapshot list --cluster cluster.yml", 0, "");
	assert_non_null(world_container(world.hosts, "lifeboat-onhost-killed"));

	scenario_expect(REPLACE, 0, "has rejoined");
	assert_null(world_container(world.hosts, "lifeboat-onhost-killed"));
	assert_non_null(world_running(world.hosts + 1, "lifeboat-onhost.live"));
	assert_null(world_container(world.hosts + 2, "lifeboat-drill.killed"));
}

/* Every request counts here, including those for the helper containers. */
static void locking_survives_every_fault(void **)
{
	scenario_options.every_request = true;
	(void)add_container(0, "lifeboat-onhost-killed", true);
	scenario_explore(&(struct exploration){
		.command = REPLACE, .succeeded = checks_cluster_runs,
		.recovery_stride = 3,
	});
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		SCENARIO(every_changing_command_waits_for_the_holder),
		SCENARIO(locks_every_reachable_host),
		SCENARIO(loses_a_race_without_a_change),
		SCENARIO(takes_a_lock_that_has_just_been_released),
		SCENARIO(does_not_continue_without_a_lock),
		SCENARIO(locks_in_the_order_of_the_addresses),
		SCENARIO(needs_a_majority_of_the_etcd_hosts),
		SCENARIO(removes_an_abandoned_lock_after_a_while),
		SCENARIO(removes_only_the_helpers_of_dead_commands),
		SCENARIO(locking_survives_every_fault),
	};

	return cmocka_run_group_tests(tests, scenario_setup, scenario_teardown);
}
