/* scenario.c - run commands against the fake cluster, and inject faults. */
#include <assert.h>
#include <fcntl.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>

#include "lifeboat/commands.h"
#include "servers.h"
#include "tests/unit/support/tempdir.h"
#include "util/base/interrupt.h"
#include "util/files/file.h"

#define STATE_FILE "cluster.lifeboat"

struct scenario_options scenario_options;

/* This is defined if the program is built with AddressSanitizer. */
__attribute__((weak)) void __asan_init(void);

/* The result of one run. */
struct outcome {
	struct world world;
	int64_t now_ms;
	int exit_code;
	const char *output;
	const char *fault;              /* its description */
};

/* What the child processes report. */
static struct {
	struct outcome plain;           /* of the run without a fault */
	size_t calls, runs;
	size_t from, count;             /* those of the current exploration */
	struct outcome faulty[8192];    /* distinct ones only */
} *shared;

/* The state of a child process. */
static struct {
	bool explores;                  /* fork a faulty run at each call */
	const char *fault;              /* the fault of this run, or NULL */
	unsigned call_stride;           /* or only at every so many calls */
	size_t call_offset;
	struct host *lost_host;
	struct world checked;           /* see has_changed() */

	/* The current call. */
	const char *what;
	struct host *host;
	bool numbered;
} run;

static struct world saved;
static const char *source_dir, *last_output, *context;
static int terminal = -1;               /* the test's own standard error */

static bool is_set(const char *variable)
{
	const char *value = getenv(variable);

	return value != NULL && value[0] != '\0';
}

/* The worlds start zeroed and are copied whole, so their padding is equal. */
static bool is_same(const void *world_a, const void *world_b)
{
	return memcmp(world_a, world_b, sizeof(struct world)) == 0;
}

/* ---- files on the operator's machine ---- */

static const char *read_file(const char *path)
{
	struct buf text = BUF_INIT(BUF_MAX_STATE);
	struct err e = ERR_INIT;
	const char *kept = NULL;

	if (file_read(path, &text, &e) == 0)
		kept = world_keep(text.data, text.len);
	buf_close(&text);
	return kept;
}

static void write_file(const char *path, const char *kept)
{
	int fd, rc;

	if (read_file(path) == kept)
		return;
	(void)unlink(path);
	if (kept == NULL)
		return;
	fd = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
	rc = file_write_at(fd, kept, world_length(kept), 0);
	assert(rc == 0);
	(void)close(fd);
}

/* Without a state file, a kubeconfig would block a new cluster. */
static void restore_state_file(const char *kept)
{
	write_file(STATE_FILE, kept);
	(void)unlink("kube_config_cluster.yml");
}

/* ---- in a child process ---- */

/* Some time passes after a command: its connections close, and everything that
 * it started becomes healthy. */
static void settle(struct world *w)
{
	EACH(h, w->hosts) {
		h->heartbeat_ms = 0;
		EACH(p, h->containers) {
			p->healthy_at_ms = 0;
			if (p->attached && p->runs)
				(void)memset(p, 0, sizeof(*p));
			p->attached = false;
		}
		EACH(k, h->kubeadm)
			k->live.healthy_at_ms = 0;
	}
	EACH(c, w->etcds)
		c->elected_at_ms = 0;
	w->state_file = read_file(STATE_FILE);
}

/* Report the current world as the result of a run with `fault`. */
static void report(const char *fault, int exit_code)
{
	struct outcome *o = fault == NULL ? &shared->plain
	                    : &shared->faulty[shared->count];

	assert(shared->count < sizeof(shared->faulty) / sizeof(*o));
	(void)memcpy(&o->world, &world, sizeof(world));
	settle(&o->world);
	o->now_ms = world_now_ms + SCENARIO_GAP_MS;
	o->exit_code = exit_code;
	o->fault = fault;
	shared->runs++;
	for (size_t i = shared->from; fault != NULL && i < shared->count; i++)
		if ((shared->faulty[i].exit_code == 0) == (exit_code == 0) &&
		    is_same(&shared->faulty[i].world, &o->world))
			return;
	(void)fflush(stdout);
	o->output = read_file("/proc/self/fd/1");
	shared->count += fault != NULL;
}

/* Return true in a child whose output is captured.  The parent waits for it,
 * and prints that output after a crash: it has the sanitizer's report. */
static bool fork_child(bool *out_crashed)
{
	const int fd = memfd_create("output", MFD_CLOEXEC);
	int status = 1;
	pid_t pid;

	(void)fflush(NULL);
	pid = fork();
	*out_crashed = pid != 0 &&
	               (waitpid(pid, &status, 0) != pid || status != 0);
	if (pid == 0) {
		(void)dup2(fd, STDOUT_FILENO);
		(void)dup2(fd, STDERR_FILENO);
	} else if (*out_crashed) {
		(void)dprintf(terminal, "The crashed command printed:\n%s",
		              read_file(world_text("/proc/self/fd/%d", fd)));
	}
	(void)close(fd);
	return pid == 0;
}

static const char *describe(enum fault fault)
{
	static const char *const names[] = {
		[FAULT_ERROR] = "an error in",
		[FAULT_LOST_RESPONSE] = "a lost response to",
		[FAULT_KILL] = "a kill after",
		[FAULT_INTERRUPT] = "Ctrl-C during",
		[FAULT_HOST_LOST] = "the loss of the host at",
	};

	return world_text("%s call %zu (node%d: %s)", names[fault],
	                  shared->calls, world_number(run.host) + 1, run.what);
}

/* Continue the command in a copy of this process.  Returns true in the copy. */
static bool fork_faulty_run(enum fault fault)
{
	const char *state;
	bool crashed;

	/* A copy of a download's thread could not continue the command. */
	if (!run.explores || gettid() != getpid() ||
	    (shared->calls + run.call_offset) % run.call_stride != 0)
		return false;
	state = read_file(STATE_FILE);
	if (fork_child(&crashed)) {
		run.explores = false;
		run.fault = describe(fault);
		return true;
	}
	if (crashed)
		world_violate("the command crashed after %s", describe(fault));
	restore_state_file(state);
	return false;
}

static enum fault choose_fault(void)
{
	const char *fail_at = scenario_options.fail_at;

	if (fail_at != NULL && strstr(run.what, fail_at) != NULL) {
		scenario_options.fail_at = NULL;
		return scenario_options.fault != FAULT_NONE
		       ? scenario_options.fault : FAULT_ERROR;
	}
	if (fork_faulty_run(FAULT_ERROR))
		return FAULT_ERROR;
	if (is_set("LIFEBOAT_LONG") && fork_faulty_run(FAULT_INTERRUPT))
		return FAULT_INTERRUPT;
	if (is_set("LIFEBOAT_LONG") && fork_faulty_run(FAULT_HOST_LOST))
		return FAULT_HOST_LOST;
	return FAULT_NONE;
}

enum fault scenario_begin_call(struct host *h, const char *what,
                               bool numbered)
{
	enum fault fault = FAULT_NONE;

	if (scenario_options.before_call != NULL)
		scenario_options.before_call(h, what);
	run.what = what;
	run.host = h;
	run.numbered = numbered;
	shared->calls += numbered && run.fault == NULL;
	if (numbered && run.fault == NULL && is_set("FAKE_TRACE"))
		(void)dprintf(terminal, "%4zu node%d: %s\n", shared->calls,
		              world_number(h) + 1, what);
	if (numbered)
		fault = choose_fault();
	if (fault == FAULT_INTERRUPT)
		*interrupt_by_signal() = SIGINT;
	if (fault == FAULT_HOST_LOST)
		run.lost_host = h;
	return h == run.lost_host ? FAULT_HOST_LOST : fault;
}

/* Check whether the world has changed since the last check.  Helper containers
 * count only with `every_request`. */
static bool has_changed(void)
{
	static struct world now;
	bool changed;

	(void)memcpy(&now, &world, sizeof(world));
	EACH(h, now.hosts)
		EACH(p, h->containers)
			if (!scenario_options.every_request &&
			    p->name != NULL &&
			    strstr(p->name, HELPER) != NULL)
				(void)memset(p, 0, sizeof(*p));
	changed = !is_same(&run.checked, &now);
	if (changed)
		(void)memcpy(&run.checked, &now, sizeof(world));
	return changed;
}

/* After a call that changes nothing, a kill or a lost response is the same as
 * one that has been injected already. */
bool scenario_end_call(void)
{
	const char *kill_after = scenario_options.kill_after, *problem = NULL;

	if (kill_after != NULL && strstr(run.what, kill_after) != NULL) {
		report(NULL, SCENARIO_KILLED);
		_exit(0);
	}
	if (!run.numbered || !has_changed())
		return false;
	if ((world.writes & ~world_stored_writes()) != 0)
		problem = "an acknowledged write is destroyed";
	else if (scenario_options.invariant != NULL)
		problem = scenario_options.invariant();
	if (problem != NULL)
		world_violate("%s, after node%d: %s", problem,
		              world_number(run.host) + 1, run.what);
	/* A kill leaves the world as it is, so it needs no process. */
	if (run.explores)
		report(describe(FAULT_KILL), SCENARIO_KILLED);
	return fork_faulty_run(FAULT_LOST_RESPONSE);
}

bool scenario_has_called(void)
{
	return run.what != NULL;
}

static void run_command(const char *command)
{
	char line[1024], *argv[32], *rest = line;
	int argc = 0, exit_code;

	/* cmocka's handlers would continue the tests in this process. */
	(void)signal(SIGSEGV, SIG_DFL);
	(void)signal(SIGBUS, SIG_DFL);
	(void)signal(SIGFPE, SIG_DFL);
	(void)snprintf(line, sizeof(line), "lifeboat %s", command);
	while ((argv[argc] = strsep(&rest, " ")) != NULL)
		argc++;
	(void)has_changed();
	exit_code = cli_main(&commands_program, argc, argv);
	report(run.fault, exit_code);
	exit(0);
}

/* ---- running a command ---- */

static void fail_test(const char *problem)
{
	/* cmocka would truncate the output. */
	(void)fprintf(stderr, "%sThe last output was:\n%s",
	              context != NULL ? context : "", last_output);
	fail_msg("%s", problem);
}

static void enter(const struct outcome *o)
{
	(void)memcpy(&world, &o->world, sizeof(world));
	world_now_ms = o->now_ms;
	last_output = o->output;
	if (is_set("FAKE_TRACE"))
		(void)dprintf(terminal, "%s", last_output);
	if (world.violation != NULL)
		fail_test(world.violation);
}

static int start(const char *command, bool explores)
{
	bool crashed;

	write_file("cluster.yml", world.cluster_yml);
	restore_state_file(world.state_file);
	shared->calls = 0;
	if (fork_child(&crashed)) {
		run.explores = explores;
		run_command(command);
	}
	scenario_options.kill_after = scenario_options.fail_at = NULL;
	if (crashed)
		fail_test(world_text("'%s' crashed", command));
	enter(&shared->plain);
	return shared->plain.exit_code;
}

int scenario_run(const char *command)
{
	return start(command, false);
}

const char *scenario_output(void)
{
	return last_output;
}

void scenario_expect(const char *command, int exit_code, const char *text)
{
	int got = scenario_run(command);

	if (got != exit_code || strstr(last_output, text) == NULL)
		fail_test(world_text("'%s' exited with %d, not %d with '%s'",
		                     command, got, exit_code, text));
}

void scenario_expect_no_change(const char *command, int exit_code,
                               const char *text)
{
	static struct world before;

	(void)memcpy(&before, &world, sizeof(world));
	scenario_expect(command, exit_code, text);
	/* Lifeboat's image and data that never served are no changes. */
	for (int i = 0; i < HOSTS; i++)
		before.hosts[i].has_image = world.hosts[i].has_image;
	for (int i = 0; i < ETCDS; i++)
		if (before.etcds[i].id == 0)
			(void)memset(&world.etcds[i], 0, sizeof(struct etcd));
	if (!is_same(&before, &world))
		fail_test(world_text("'%s' changed the cluster", command));
}

void scenario_assert(scenario_check check)
{
	const char *problem = check();

	if (problem != NULL)
		fail_test(problem);
}

/* Sanitizers and valgrind slow the commands down, so they get a sample.
 * SCENARIO_SAMPLE=1 selects the sanitizers' sample in any build. */
static unsigned stride_of(unsigned usual)
{
	const char *preload = getenv("LD_PRELOAD");

	if (usual == 0)
		usual = 1;
	if (preload != NULL && strstr(preload, "vgpreload") != NULL)
		return 199;
	if (__asan_init != NULL || is_set("SCENARIO_SAMPLE"))
		return usual * 11;
	return is_set("LIFEBOAT_LONG") ? 1 : usual;
}

/* ---- exploring ---- */

enum { SECOND_RUNS = 12 };

static void enter_faulty(const struct exploration *x, const struct outcome *o,
                         const char *history)
{
	context = world_text("%s'%s' had %s, and exited with %d:\n%s", history,
	                     x->command, o->fault, o->exit_code, o->output);
	enter(o);
	if (o->exit_code == 0)
		scenario_assert(x->succeeded);
}

static void recover(const struct exploration *x)
{
	if (x->recover != NULL) {
		scenario_assert(x->recover);
		return;
	}
	scenario_expect(x->command, 0, "");
	scenario_assert(x->succeeded);
}

static bool replaces_data(const struct exploration *x)
{
	return x->replaces_data != NULL && x->replaces_data();
}

static void assert_served(uint64_t writes)
{
	if (world_live_etcd() != NULL && (writes & ~world_served_writes()) != 0)
		fail_test("etcd no longer serves an acknowledged write");
}

/* Explore the run that follows the current failed one.  Its results follow the
 * first run's in shared->faulty. */
static void explore_second_run(const struct exploration *x)
{
	const size_t recovery_stride = (size_t)SECOND_RUNS *
	                               stride_of(x->recovery_stride);
	const char *history = context;
	uint64_t writes = world_write();

	if (replaces_data(x))
		writes = 0;
	shared->from = shared->count;
	/* A failure is for `recover` to judge: there may be nothing to do. */
	if (start(x->command, true) == 0)
		scenario_assert(x->succeeded);
	assert_served(writes);
	for (size_t i = shared->from; i < shared->count; i++) {
		enter_faulty(x, &shared->faulty[i], history);
		assert_served(writes);
		if ((i + run.call_offset) % recovery_stride != 0)
			continue;
		recover(x);
		/* Such a command is also rolled back by `recover`. */
		if (x->replaces_data == NULL)
			assert_served(writes);
	}
	shared->count = shared->from;
}

/* Enter the next result of the first run that can be resumed, if any. */
static bool enter_resumable(const struct exploration *x, size_t *next)
{
	while (*next < shared->count) {
		const struct outcome *o = &shared->faulty[(*next)++];

		enter_faulty(x, o, "");
		if (o->exit_code != 0 &&
		    (x->is_complete == NULL || !x->is_complete()))
			return true;
	}
	return false;
}

/* The failed runs are evenly spaced, and a single one is a late one. */
static void explore_second_runs(const struct exploration *x)
{
	const char *wanted = getenv("SCENARIO_SECOND_RUNS");
	size_t n = is_set("LIFEBOAT_LONG") ? SECOND_RUNS : 1, next = 0;

	run.call_stride += SECOND_RUNS - 1;
	if (wanted != NULL) {
		n = strtoul(wanted, NULL, 10);
		run.call_stride = 1;
	}
	shared->runs = 0;
	for (size_t k = 0; k < n; k++) {
		const size_t at = (4 * k + 3) * shared->count / (4 * n);

		if (next < at)
			next = at;
		run.call_offset = k;
		if (enter_resumable(x, &next))
			explore_second_run(x);
	}
	run.call_offset = 0;
	print_message("%zu second runs\n", shared->runs);
}

bool scenario_is_second_run(void)
{
	return shared->from > 0;
}

void scenario_explore(const struct exploration *x)
{
	static struct outcome plain;

	shared->from = shared->count = shared->runs = 0;
	run.call_stride = stride_of(x->call_stride);
	if (start(x->command, true) != 0)
		fail_test("the command fails even without a fault");
	scenario_assert(x->succeeded);
	plain = shared->plain;
	print_message("%zu calls, %zu runs, %zu distinct results\n",
	              shared->calls, shared->runs, shared->count);
	for (size_t i = 0; i < shared->count; i++) {
		enter_faulty(x, &shared->faulty[i], "");
		if (i % stride_of(x->recovery_stride) == 0)
			recover(x);
	}
	explore_second_runs(x);
	context = NULL;
	enter(&plain);
}

/* ---- preparing ---- */

void scenario_configure(const char *roles, const char *more_yaml)
{
	const char *text = "kubernetes_version: " SCENARIO_KUBERNETES
	                   "-rancher1-1\n"
	                   "network: {plugin: none}\n"
	                   "dns: {provider: none}\n"
	                   "ingress: {provider: none}\n"
	                   "monitoring: {provider: none}\n"
	                   "nodes:\n";
	unsigned etcd_hosts = 0;

	EACH(h, world.hosts)
		h->roles = NULL;
	for (int i = 1; *roles != '\0'; i++) {
		size_t n = strcspn(roles, " ");
		bool etcd = memchr(roles, 'e', n) != NULL;

		if (*roles != '-')
			world.hosts[i - 1].roles = world_keep(roles, n);
		if (*roles != '-')
			text = world_text(
				"%s- {address: 192.0.2.%d, user: rke, "
				"hostname_override: node%d, role: [%s%s%s]}\n",
				text, i, i,
				memchr(roles, 'c', n) ? "controlplane," : "",
				etcd ? "etcd," : "",
				memchr(roles, 'w', n) ? "worker," : "");
		etcd_hosts += etcd;
		roles += n + (roles[n] == ' ');
	}
	world.cluster_yml = world_text("%s%s\n", text, more_yaml);
	world.lock_quorum = etcd_hosts / 2 + 1;
}

const char *scenario_source(const char *path)
{
	return world_text("%s/%s", source_dir, path);
}

const char *scenario_database(void)
{
	return read_file("sample.db");
}

void scenario_write_secret(void)
{
	assert_int_equal(system(world_text("zcat '%s' >secret.db",
		scenario_source("tests/data/encrypted-secret.db.gz"))), 0);
}

void scenario_give_snapshots(struct host *h, const char *directory)
{
	(void)scenario_run(world_text("snapshot list --json --dir %s",
	                              directory));
	h->snapshot_dir = world_text("%s", directory);
}

int scenario_setup(void **state)
{
	char directory[PATH_MAX];

	terminal = dup(STDERR_FILENO);
	shared = mmap(NULL, sizeof(*shared), PROT_READ | PROT_WRITE,
	              MAP_SHARED | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
	if (shared == MAP_FAILED || getcwd(directory, PATH_MAX) == NULL ||
	    tempdir_make(state) < 0 ||
	    system(world_text("zcat tests/data/etcd/snap-3.5.30.db.gz >%s",
	                      tempdir_path("sample.db"))) != 0 ||
	    chdir(tempdir) < 0 || setenv("TMPDIR", tempdir, 1) < 0 ||
	    setenv("LIFEBOAT_CONFIG", "snapshotd.yml", 1) < 0)
		return -1;
	source_dir = world_text("%s", directory);
	last_output = "";
	write_file("snapshotd.yml", world_text("{}\n"));
	scenario_configure("ce ce ce w", "");
	scenario_expect("cluster up --key-type ecdsa-p256", 0, "cluster is up");
	/* Clients have written to etcd since. */
	for (int i = 0; i < 3; i++) {
		world.hosts[i].data.revision = 5000;
		world.hosts[i].data.hash = SCENARIO_LIVE_HASH;
	}
	scenario_save();
	return 0;
}

int scenario_teardown(void **state)
{
	return chdir(source_dir) < 0 ? -1 : tempdir_remove(state);
}

void scenario_save(void)
{
	(void)memcpy(&saved, &world, sizeof(world));
}

int scenario_reset(void **)
{
	(void)memcpy(&world, &saved, sizeof(world));
	scenario_options = (struct scenario_options){ .invariant = NULL };
	context = NULL;
	return 0;
}
