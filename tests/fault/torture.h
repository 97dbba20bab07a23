/* torture.h - inject a fault at each system call of a scenario, one at a time.
 *
 * A scenario runs many times, in a child process and a temporary directory:
 *
 *   clean    once, to count its calls and record their order;
 *   fail     once for each call and each way in which it can fail (ENOSPC, EIO,
 *            a short write, EINTR, ENOMEM, ...), followed by a clean run in the
 *            same directory, which must recover;
 *   crash    once for each call, with the process exiting at that call as if it
 *            were killed, followed by a clean run in the same directory.
 *
 * After each run, the engine checks that
 *   - a clean run succeeds, as does one with EINTR or a short read or write;
 *   - a run does not report success if a write, sync or rename failed;
 *   - a failed run sets the kind and text of its `struct err`;
 *   - no descriptor or memory (with ASan) is leaked, and the child exits within
 *     a minute, without a signal or a sanitizer report;
 *   - in the clean run, every file was synced between its last write and its
 *     rename or link, and its new directory was synced afterwards.  Killing a
 *     process cannot simulate a power failure, so this order is checked
 *     instead.
 * The scenario's own `check` function verifies the contents of the directory.
 *
 * A test file has a table of `struct torture` and a one-line main(); see
 * atomic_file_fault.c.  `make fault` runs every tests/fault/NAME_fault.c.
 *
 * The linker wraps only the calls in our own objects (see wrap.c).  Calls
 * inside libc and other libraries, such as stdio's writes, are not intercepted.
 * A scenario must use one thread and make the same calls in every run, so their
 * number must not depend on random names or the clock. */
#pragma once

#include <stddef.h>

#include "util/base/err.h"

enum torture_mode {
	TORTURE_CLEAN,          /* no fault, in a new directory */
	TORTURE_FAIL,           /* one call failed */
	TORTURE_CRASH,          /* the process exited at one call */
	TORTURE_RECOVER,        /* no fault, after a FAIL or a CRASH */
};

/* The kind of file system to simulate. */
enum torture_disk {
	TORTURE_LOCAL,          /* the real one */
	/* Like many network file systems: no rename flags, O_TMPFILE, fallocate
	 * or directory sync. */
	TORTURE_SHARE,
	TORTURE_POOR_SHARE,     /* also no hard links or file locks */
};

/* The run that a `check` function is asked to verify. */
struct torture_case {
	enum torture_mode mode;
	const char *call;       /* the failed call, such as "write", or "" */
	int error;              /* its errno, or TORTURE_SHORT */
	int rc;                 /* the scenario's result; -1 after a crash */
	struct err err;         /* the scenario's error */
};
enum { TORTURE_SHORT = -1 };    /* a short read or write, in `error` */

struct torture {
	const char *name;
	/* Create the initial state in the empty `dir` before a FAIL, CRASH or
	 * CLEAN run. Returns 0 or -1. May be NULL. */
	int (*prepare)(const char *dir);
	/* The code under test. It must free its resources even if it fails. */
	int (*run)(const char *dir, struct err *e);
	/* Return NULL if `dir` is in a valid state, or else a short reason. */
	const char *(*check)(const char *dir, const struct torture_case *c);
	/* Calls that may fail without failing the run, separated by spaces, or
	 * NULL. close, unlink, unlinkat, sync_file_range and fallocate always
	 * may. */
	const char *may_ignore;
	/* For long scenarios: inject only every n-th fault; 0 and 1 inject all.
	 * The selection shifts by one call for each kind of fault. */
	unsigned stride;
	/* Inject at most `runs` faults (0 for all), sampled with `seed`.
	 * torture_main() reads both from FAULT_RUNS and FAULT_SEED. */
	unsigned runs, seed;
	enum torture_disk disk;
	bool no_order;          /* do not check the order of syncs */
	/* Also require a directory sync after entries are created or removed,
	 * and not only after a rename or link. */
	bool all_names;
};

/* The result of all runs of one scenario. */
struct torture_result {
	unsigned calls;         /* counted in the clean run */
	unsigned passed, failed;        /* runs */
	char first[512];        /* the first failure, as printed */
};

/* Run scenario `t`, and print its failures to stdout unless `quiet` is set. */
void torture_run(const struct torture *t, bool quiet,
                 struct torture_result *out);
/* Run all scenarios, or the one named by argv[1], and print "N passed, N
 * failed" last. Returns the exit code. FAULT_RUNS limits the number of faults
 * per scenario, and FAULT_SEED selects them. */
int torture_main(int argc, char **argv, const struct torture *all, size_t n);

/* ---- helpers for prepare and check */

/* Write a template for mkdtemp() to `out`. */
void torture_dir(char *out, size_t size);
/* Write `text` to `dir`/`name`. Returns 0 or -1. */
int torture_put(const char *dir, const char *name, const char *text);
/* Return whether `dir`/`name` contains exactly `text` or, if `text` is NULL,
 * does not exist. */
bool torture_holds(const char *dir, const char *name, const char *text);
/* Count the temporary files (".x.part") directly in `dir`. */
unsigned torture_leftovers(const char *dir);
