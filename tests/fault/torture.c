/* torture.c - run a scenario once for each fault, and check every result. */
#include "torture.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <ftw.h>
#include <limits.h>
#include <signal.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#include "engine.h"
#include "util/files/atomic_file.h"

enum { RUN_SECONDS = 60 };

/* The state of the scenario under test. */
struct trial {
	const struct torture *t;
	struct torture_result *res;
	struct engine_shared *shared;
	struct engine_call *calls;      /* recorded in the clean run */
	struct torture_case tc;         /* passed to the scenario's check */
	bool quiet;
	char dir[64];
	char why[2 * ERR_MESSAGE_MAX];
};

static unsigned open_fds(void)
{
	DIR *d = opendir("/proc/self/fd");
	unsigned n = 0;

	if (d == NULL)
		return 0;
	while (readdir(d) != NULL)
		n++;
	(void)closedir(d);
	return n;
}

_Noreturn static void child(struct trial *r)
{
	struct engine_shared *s = r->shared;
	struct err e = ERR_INIT;
	unsigned fds;

	(void)alarm(RUN_SECONDS);
	if (r->quiet)
		(void)!freopen("/dev/null", "w", stderr);
	fds = open_fds();
	engine_armed = s;
	s->rc = r->t->run(r->dir, &e);
	engine_armed = NULL;
	s->err = e;
	s->lost_fd = open_fds() != fds;
	s->returned = true;
	exit(0);                /* ASan checks for leaks here */
}

/* Run the scenario once; returns the child's wait status. */
static int run_once(struct trial *r, unsigned fail_at, int fault)
{
	struct engine_shared *s = r->shared;
	int status = 0;
	pid_t pid;

	s->n = 0;
	s->fail_at = fail_at;
	s->fault = fault;
	s->disk = r->t->disk;
	s->returned = s->lost_fd = false;
	s->rc = -1;
	s->err = (struct err)ERR_INIT;
	(void)fflush(NULL);
	pid = fork();
	if (pid == 0)
		child(r);
	while (pid > 0 && waitpid(pid, &status, 0) < 0 && errno == EINTR)
		;
	return pid < 0 ? -1 : status;
}

static bool has_word(const char *words, const char *word)
{
	size_t n = strlen(word);

	for (const char *p = words; p != NULL; p = strchr(p, ' ')) {
		p += *p == ' ';
		if (strncmp(p, word, n) == 0 && (p[n] == ' ' || p[n] == '\0'))
			return true;
	}
	return false;
}

static bool is_retryable(int fault)
{
	return fault == EINTR || fault == TORTURE_SHORT;
}

/* Return whether the run must fail if call `c` fails. */
static bool must_fail(const struct trial *r, const struct engine_call *c)
{
	return c->kind != ENGINE_HINT && c->kind != ENGINE_REMOVE &&
	       !has_word(r->t->may_ignore, c->name);
}

/* Return NULL if the child exited as expected, or else the reason. */
static const char *check_exit(struct trial *r, enum torture_mode mode,
                              int status)
{
	if (status == -1)
		return "cannot start a process";
	if (WIFSIGNALED(status) && WTERMSIG(status) == SIGALRM)
		return "timed out";
	if (WIFSIGNALED(status)) {
		(void)snprintf(r->why, sizeof(r->why), "killed by signal %d",
		               WTERMSIG(status));
		return r->why;
	}
	if (mode == TORTURE_CRASH && WEXITSTATUS(status) != ENGINE_CRASHED)
		return "did not reach this call: the calls differ between runs";
	if (mode == TORTURE_CRASH)
		return NULL;
	if (!r->shared->returned)
		return "exited early, or was stopped by a sanitizer";
	if (status != 0)
		return "leaked memory";
	if (r->shared->lost_fd)
		return "left a descriptor open";
	return NULL;
}

/* Check the scenario's result. `c` is the call that failed, or NULL. */
static const char *check_result(struct trial *r, enum torture_mode mode,
                                const struct engine_call *c, int fault)
{
	const struct engine_shared *s = r->shared;

	if (mode == TORTURE_CRASH)
		return NULL;
	if (mode == TORTURE_FAIL &&
	    (s->n <= s->fail_at || s->call[s->fail_at].name != c->name))
		return "reached a different call: the calls differ between "
			"runs";
	if (s->rc < 0 && (s->err.kind == ERR_NONE || s->err.text[0] == '\0'))
		return "failed without an error message";
	if (s->rc < 0 && (mode != TORTURE_FAIL || is_retryable(fault))) {
		(void)snprintf(r->why, sizeof(r->why), "failed: %s",
		               ERR_TEXT(&s->err));
		return r->why;
	}
	if (mode == TORTURE_FAIL && s->rc >= 0 && !is_retryable(fault) &&
	    must_fail(r, c))
		return "claimed success";
	return NULL;
}

/* Check one run. The run after a fault has the mode TORTURE_RECOVER. */
static const char *check_run(struct trial *r, enum torture_mode mode,
                             const struct engine_call *c, int fault, int status)
{
	const char *bad = check_exit(r, mode, status);

	if (bad == NULL)
		bad = check_result(r, mode, c, fault);
	r->tc = (struct torture_case){
		.mode = mode, .call = c != NULL ? c->name : "", .error = fault,
		.rc = mode == TORTURE_CRASH ? -1 : r->shared->rc,
		.err = r->shared->err,
	};
	if (bad == NULL)
		bad = r->t->check(r->dir, &r->tc);
	return bad;
}

static const char *fault_name(enum torture_mode mode, int fault)
{
	if (mode == TORTURE_CRASH)
		return "crash";
	return fault == TORTURE_SHORT ? "short" : strerrorname_np(fault);
}

/* Return the path that call `k` used, relative to the scenario's directory. */
static const char *call_path(const struct trial *r, unsigned k)
{
	const char *path = r->calls[k].path;
	size_t n = strlen(r->dir);

	if (strncmp(path, r->dir, n) != 0)
		return path;
	return path[n] == '\0' ? "." : &path[n];
}

static void count(struct trial *r, const char *bad, enum torture_mode mode,
                  unsigned k, int fault, bool after)
{
	char text[sizeof(r->res->first)];

	if (bad == NULL) {
		r->res->passed++;
		return;
	}
	r->res->failed++;
	if (mode == TORTURE_CLEAN)
		(void)snprintf(text, sizeof(text), "%s: clean run: %s",
		               r->t->name, bad);
	else
		(void)snprintf(text, sizeof(text),
		               "%s: call %u, %s '%s' (%s)%s: %s", r->t->name,
		               k + 1, r->calls[k].name, call_path(r, k),
		               fault_name(mode, fault),
		               after ? ", then a clean run" : "", bad);
	if (r->res->failed == 1)
		(void)strcpy(r->res->first, text);
	if (!r->quiet)
		(void)printf("FAILED %s\n", text);
}

static int remove_entry(const char *path, const struct stat *, int,
                        struct FTW *f)
{
	return f->level == 0 ? 0 : remove(path);
}

static bool reset_dir(struct trial *r)
{
	return nftw(r->dir, remove_entry, 16, FTW_DEPTH | FTW_PHYS) == 0 &&
	       (r->t->prepare == NULL || r->t->prepare(r->dir) == 0);
}

/* Inject a fault at call `k` and check the result, then check that a clean run
 * recovers. */
static void inject(struct trial *r, enum torture_mode mode, unsigned k,
                   int fault)
{
	const struct engine_call *c = &r->calls[k];
	const char *bad = "cannot prepare the directory";

	if (reset_dir(r))
		bad = check_run(r, mode, c, fault, run_once(r, k, fault));
	count(r, bad, mode, k, fault, false);
	bad = check_run(r, TORTURE_RECOVER, c, fault, run_once(r, UINT_MAX, 0));
	count(r, bad, mode, k, fault, true);
}

static int clean_run(struct trial *r)
{
	const char *bad = "cannot prepare the directory";

	if (reset_dir(r))
		bad = check_run(r, TORTURE_CLEAN, NULL, 0,
		                run_once(r, UINT_MAX, 0));
	r->res->calls = r->shared->n;
	if (bad == NULL && r->shared->n > ENGINE_CALLS_MAX)
		bad = "makes too many calls to record";
	if (bad == NULL && !r->t->no_order)
		bad = order_check(r->shared, r->t->all_names);
	count(r, bad, TORTURE_CLEAN, 0, 0, false);
	if (bad != NULL)
		return -1;
	r->calls = calloc(r->shared->n + 1, sizeof(*r->calls));
	if (r->calls == NULL)
		return -1;
	(void)memcpy(r->calls, r->shared->call,
	             r->shared->n * sizeof(*r->calls));
	return 0;
}

/* One fault to inject at one call. */
struct injection { unsigned call; int fault; enum torture_mode mode; };

/* Count all possible faults, and store them in `out` unless it is NULL. */
static size_t list_faults(const struct trial *r, struct injection *out)
{
	unsigned stride = r->t->stride > 0 ? r->t->stride : 1;
	size_t n = 0;

	for (unsigned k = 0; k < r->res->calls; k++) {
		const int *f = r->calls[k].faults;

		for (unsigned i = 0; f[i] != 0; i++) {
			if ((k + i) % stride != 0)
				continue;
			if (out != NULL)
				out[n] = (struct injection){ k, f[i],
				                             TORTURE_FAIL };
			n++;
		}
		if (r->calls[k].kind == ENGINE_MEMORY || k % stride != 0)
			continue;
		if (out != NULL)
			out[n] = (struct injection){ k, 0, TORTURE_CRASH };
		n++;
	}
	return n;
}

/* Select faults with equal probability (Knuth's selection sampling), so that
 * the sample covers the whole run. */
static void inject_all(struct trial *r)
{
	size_t n = list_faults(r, NULL), want = r->t->runs;
	struct injection *p = calloc(n + 1, sizeof(*p));
	uint64_t x = r->t->seed;

	if (p == NULL) {
		r->res->failed++;
		return;
	}
	(void)list_faults(r, p);
	if (want == 0 || want > n)
		want = n;
	for (size_t i = 0; i < n; i++) {
		x = x * 6364136223846793005 + 1442695040888963407;
		if ((x >> 33) % (n - i) >= want)
			continue;
		inject(r, p[i].mode, p[i].call, p[i].fault);
		want--;
	}
	free(p);
}

void torture_run(const struct torture *t, bool quiet,
                 struct torture_result *out)
{
	struct trial r = { .t = t, .res = out, .quiet = quiet };

	*out = (struct torture_result){ .calls = 0 };
	torture_dir(r.dir, sizeof(r.dir));
	r.shared = mmap(NULL, sizeof(*r.shared), PROT_READ | PROT_WRITE,
	                MAP_SHARED | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
	if (r.shared == MAP_FAILED || mkdtemp(r.dir) == NULL) {
		perror("torture");
		out->failed++;
		return;
	}
	if (clean_run(&r) == 0)
		inject_all(&r);
	free(r.calls);
	(void)nftw(r.dir, remove_entry, 16, FTW_DEPTH | FTW_PHYS);
	(void)rmdir(r.dir);
	(void)munmap(r.shared, sizeof(*r.shared));
}

static unsigned setting(const char *name)
{
	const char *text = getenv(name);

	return text != NULL ? (unsigned)strtoul(text, NULL, 10) : 0;
}

int torture_main(int argc, char **argv, const struct torture *all, size_t n)
{
	unsigned passed = 0, failed = 0;

	for (size_t i = 0; i < n; i++) {
		struct torture t = all[i];
		struct torture_result res;

		if (argc > 1 && strcmp(argv[1], t.name) != 0)
			continue;
		t.runs = setting("FAULT_RUNS");
		t.seed = setting("FAULT_SEED");
		torture_run(&t, false, &res);
		(void)printf("%s: %u calls, %u runs correct, %u incorrect\n",
		             t.name, res.calls, res.passed, res.failed);
		passed += res.passed;
		failed += res.failed;
	}
	(void)printf("%u passed, %u failed\n", passed, failed);
	return failed > 0 || passed == 0;
}

void torture_dir(char *out, size_t size)
{
	const char *tmp = getenv("TMPDIR");

	if (tmp == NULL || strlen(tmp) + 16 > size)
		tmp = "/tmp";
	(void)snprintf(out, size, "%s/torture-XXXXXX", tmp);
}

int torture_put(const char *dir, const char *name, const char *text)
{
	char path[512];
	FILE *f;
	int rc;

	(void)snprintf(path, sizeof(path), "%s/%s", dir, name);
	f = fopen(path, "w");
	if (f == NULL)
		return -1;
	rc = fputs(text, f);
	return fclose(f) != 0 || rc < 0 ? -1 : 0;
}

bool torture_holds(const char *dir, const char *name, const char *text)
{
	size_t want = text != NULL ? strlen(text) : 0;
	char path[512];
	bool same = true;
	FILE *f;

	(void)snprintf(path, sizeof(path), "%s/%s", dir, name);
	f = fopen(path, "r");
	if (f == NULL || text == NULL) {
		if (f != NULL)
			(void)fclose(f);
		return f == NULL && text == NULL && errno == ENOENT;
	}
	for (size_t i = 0; i < want && same; i++)
		same = fgetc(f) == (unsigned char)text[i];
	same = same && fgetc(f) == EOF;
	(void)fclose(f);
	return same;
}

unsigned torture_leftovers(const char *dir)
{
	DIR *d = opendir(dir);
	struct dirent *de;
	unsigned n = 0;

	if (d == NULL)
		return 0;
	while ((de = readdir(d)) != NULL)
		n += atomic_file_is_leftover(de->d_name);
	(void)closedir(d);
	return n;
}
