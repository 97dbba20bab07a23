/* scenario.h - run Lifeboat's commands against the fake cluster (world.h), with
 * or without faults.
 *
 *	scenario_configure("ce ce ce w", "");
 *	scenario_expect("cluster up", 0, "the cluster is up");
 *
 * Each command runs in a child process and is parsed by the real command line.
 * A test fails as soon as a command breaks an invariant.  With FAKE_TRACE=1 in
 * the environment, the calls and the output of each command are printed. */
#pragma once

#include "world.h"

#define SCENARIO_KUBERNETES "v1.30.3"
enum {
	SCENARIO_START_S = 1798761600,  /* 2027-01-01 */
	SCENARIO_GAP_MS = 60000,        /* between two commands */
	SCENARIO_LIVE_HASH = 1234,      /* of the data that etcd starts with */
};

enum fault {
	FAULT_NONE,
	FAULT_ERROR,                    /* the call fails */
	FAULT_LOST_RESPONSE,            /* it fails after it has taken effect */
	FAULT_KILL,                     /* the command is killed after it */
	FAULT_INTERRUPT,                /* the operator presses Ctrl-C */
	FAULT_HOST_LOST,                /* it fails, like all later calls to the
	                                 * same host */
};

/* Returns NULL if the world is as it should be, or else the problem. */
typedef const char *(*scenario_check)(void);

/* scenario_reset() clears these. */
extern struct scenario_options {
	scenario_check invariant;       /* checked after every change */
	/* Also inject faults into the requests that create and remove a helper
	 * container.  Otherwise, running a helper counts as one call. */
	bool every_request;
	/* Kill the command after the first call whose description has this
	 * text, or make that call fail. */
	const char *kill_after, *fail_at;
	enum fault fault;               /* at `fail_at`, if no plain error */
	/* Lets a test change the world between two calls of a command. */
	void (*before_call)(struct host *h, const char *what);
	/* The keys that etcd lists, in order, up to an empty one. */
	const struct etcd_kv_pair *live_keys;
} scenario_options;

/* ---- cmocka fixtures ---- */

/* Enter a temporary directory, and create a cluster there with three nodes for
 * etcd and the control plane, and one worker. */
int scenario_setup(void **state);
int scenario_teardown(void **state);
/* Return to that cluster, or to the one that scenario_save() has saved. */
int scenario_reset(void **state);
void scenario_save(void);
#define SCENARIO(test) cmocka_unit_test_setup(test, scenario_reset)

/* ---- preparing ---- */

/* Write cluster.yml.  `roles` has one word for each host: the letters c, e and
 * w for control plane, etcd and worker, or "-" if the host is not listed. */
void scenario_configure(const char *roles, const char *more_yaml);
/* The path of a file in the source tree. */
const char *scenario_source(const char *path);
/* The contents of a sample snapshot; see world_length(). */
const char *scenario_database(void);
/* Write secret.db, a snapshot with one Secret that SCENARIO_KEYS("M") decrypts.
 * Another letter gives a key with the same name. */
void scenario_write_secret(void);
#define SCENARIO_KEYS(letter) "{resources: [providers: [aescbc: {keys: " \
	"[{name: key1, secret: " letter "DEyMzQ1Njc4OWFiY2RlZg==}]}]]}"
/* Give a host the snapshots and change logs of a local directory. */
void scenario_give_snapshots(struct host *h, const char *directory);

/* ---- running ---- */

enum { SCENARIO_KILLED = -1 };

/* Run `lifeboat COMMAND`, and return its exit code. */
int scenario_run(const char *command);
/* The standard output and error of the last command. */
const char *scenario_output(void);
/* Run the command, and assert its exit code and a part of its output. */
void scenario_expect(const char *command, int exit_code, const char *text);
/* Likewise, and assert that no component, file, data or object has changed. */
void scenario_expect_no_change(const char *command, int exit_code,
                               const char *text);
/* Assert that a check finds no problem. */
void scenario_assert(scenario_check check);

struct exploration {
	const char *command;
	/* Must hold whenever the command reports success. */
	scenario_check succeeded;
	/* Called after each faulty run, to repair the cluster and check the
	 * result.  By default, the command is run again and must succeed. */
	scenario_check recover;
	/* Unless LIFEBOAT_LONG is set, make only every so many calls fail, and
	 * recover from only every so many distinct results; 0 means all. */
	unsigned call_stride, recovery_stride;
	/* For a command that replaces etcd's data, checks whether a run from
	 * the current world would do so.  Otherwise, etcd must still serve all
	 * its writes after a second and a third run. */
	bool (*replaces_data)(void);
	/* Checks whether a failed run has left nothing to resume; or NULL. */
	bool (*is_complete)(void);
};

/* Run the command once for each call and each fault, always from the current
 * world.  Runs that leave the same world are checked once.  Ctrl-C and the loss
 * of a host are injected only with LIFEBOAT_LONG.
 *
 * After one of the failed runs, a client then writes to etcd, and the second
 * run gets a sample of the same faults.  LIFEBOAT_LONG takes 12 failed runs,
 * which share the calls among them.  SCENARIO_SECOND_RUNS=N takes N, each with
 * all calls.  Afterwards, the world is that of a run without faults. */
void scenario_explore(const struct exploration *x);
/* Tells `recover` whether two runs have failed. */
bool scenario_is_second_run(void);
