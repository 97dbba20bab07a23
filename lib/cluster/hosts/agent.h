/* agent.h - run a Lifeboat program on a host, which must have the bundle
 * (agent_bundle.h).
 *
 * With every transport, the program runs as root in a private file system: the
 * bundle, the files that were sent with the call, and the host's root at
 * AGENT_ROOT. */
#pragma once

#include "cluster/hosts/fleet.h"
#include "util/base/strvec.h"
#include "util/pack/memtar.h"

#define AGENT_ROOT "/host"

struct agent {
	const char *image;              /* NULL: Lifeboat's image */
	const char *program;            /* NULL: lifeboat-onhost */
	const char *const *args;        /* NULL-terminated */
	const char *const *more;        /* agent_run() appends these; or NULL */
	const char *directory;          /* also mounted at its own path */
	const struct memtar *files;     /* extracted at its root; or NULL */
	const char *file;               /* local file sent as /stage/file */
	struct progress *bar;           /* progress of that upload; or NULL */
	/* Services whose volumes and network are shared. NULL means no
	 * volumes and the host network. */
	const char *volumes_of, *network_of;
	bool host_pid;                  /* share the host's PID namespace */
};

/* Initialisers for a command of lifeboat-onhost, without and with the host's
 * PID namespace.  A NULL argument ends the list. */
#define AGENT_CALL(...) { .args = (const char *const[]){ __VA_ARGS__, NULL } }
#define AGENT_HOST_CALL(...) \
	{ .args = (const char *const[]){ __VA_ARGS__, NULL }, .host_pid = true }

/* Run a program to completion and append its standard output to `output`,
 * unless that is NULL. A non-zero exit code becomes an error of the matching
 * kind, with the program's standard error as its text. A program that exceeds
 * its time limit is killed. */
int agent_run(struct fleet_host *h, const struct agent *o, struct buf *output,
              struct err *e) MUST_USE;

/* Run a script in the host's own shell, with the host's files and programs.
 * `words` is its NULL-terminated argument list. */
int agent_shell(struct fleet_host *h, const char *script,
                const char *const *words, struct err *e) MUST_USE;

/* Remove files and directories on the host. `paths` holds the arguments of
 * `lifeboat-onhost clean` and may be empty. */
int agent_clean(struct fleet_host *h, const struct strvec *paths,
                struct err *e) MUST_USE;

/* Run a program that prints JSON; free *out with json_free(). */
int agent_ask(struct fleet_host *h, const struct agent *o,
              struct json **out, struct err *e) MUST_USE;
/* Get the free space on the disk of a directory, which need not exist. */
int agent_free_space(struct fleet_host *h, const char *directory,
                     uint64_t *out_bytes, struct err *e) MUST_USE;
/* Turn the error in `e`, from parsing the program's output, into ERR_REMOTE,
 * and return -1. Otherwise a malformed response would be reported as damaged
 * data. */
int agent_bad_response(const struct fleet_host *h, struct err *e);

/* ---- for the transports ---- */

/* A transport keeps at least this much of the end of standard error. */
enum { AGENT_ERROR_MAX = sizeof(struct err) };

enum wait_limit agent_time_limit(const struct agent *o);
/* Fill `e` for a program that exited with `status` and printed `errors`, and
 * return -1. */
int agent_failed(const struct fleet_host *h, int status, const char *errors,
                 struct err *e);
/* Describe this run for those that wait for its lock. */
void agent_describe_run(char out[TRANSPORT_HOLDER]);
