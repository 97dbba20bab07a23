/* servers.h - the interfaces between the parts of the fake cluster. */
#pragma once

#include <signal.h>

#include "cluster/hosts/fleet.h"
#include "scenario.h"

/* Define the replacement of a library function; see scenarios.mk. */
#define FAKE(type, name, ...) \
	type __wrap_##name(__VA_ARGS__); \
	type __wrap_##name(__VA_ARGS__)

/* A container's ID is its name with this prefix. */
#define ID "id-"
/* The names of helper containers start with this. */
#define HELPER "lifeboat-onhost"

#define EACH(item, array) \
	for (typeof((array)[0]) *item = (array); \
	     item < (array) + sizeof(array) / sizeof((array)[0]); item++)

/* ---- scenario.c ---- */

/* These two functions enclose every call to a server.  The first returns the
 * fault to inject into the call, and the second whether its response is
 * lost.  A call that is not `numbered` gets no fault. */
enum fault scenario_begin_call(struct host *h, const char *what,
                               bool numbered);
bool scenario_end_call(void);
/* Check whether the command has made its first call. */
bool scenario_has_called(void);

/* ---- the servers ---- */

struct request {
	struct host *host;
	const char *method, *path;
	struct buf body, response;
	/* The call fails.  A server that cannot be interrupted halfway is not
	 * called at all. */
	bool fails;
};

/* These return the HTTP status, or 0 if the connection is refused. */
int docker_serve(struct request *r);
int api_serve(struct request *r, enum fleet_tunnel tunnel);

/* Describe a Docker request, and say whether it only prepares or cleans up a
 * helper container. */
const char *docker_describe(const struct request *r, bool *out_auxiliary);

/* One run of a program in a helper container. */
struct program {
	struct host *host;
	const char *name;
	const char *args[FILES];        /* NULL-terminated */
	const struct file *files;       /* uploaded; ends at a NULL path */
	bool fails;
	struct buf output;              /* or the error message */
};

/* These return the exit code. */
int agent_serve(struct program *p);
int kubeadm_serve(struct program *p);
int unmanaged_serve(struct program *p);
/* Return the contents of an uploaded file, or NULL. */
const char *agent_uploaded(const struct program *p, const char *path);

/* Start etcd on the host's data, or create that.  Returns false if etcd
 * exits. */
bool etcd_boot(struct host *h, const struct process *p);
void etcd_note_stop(struct host *h);
/* Return the identity of the host's member in a new cluster. */
struct etcd_data etcd_bootstrap(struct host *h, const char *initial_cluster,
                                const char *token);
