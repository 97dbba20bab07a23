/* docker.h - a client for the Docker Engine API on a Unix socket.
 *
 * API versions from 1.24 are supported. `name` is a container name or ID.
 * Errors include Docker's message and are ERR_MISSING (no such container or
 * image), ERR_REFUSED (name or port in use) or ERR_REMOTE. A client is not
 * thread-safe. */
#pragma once

#include "util/base/buf.h"
#include "util/base/stream.h"
#include "util/base/wait.h"
#include "util/formats/json.h"

enum { DOCKER_ID = 65 };        /* buffer size for a container ID */

struct http;
struct container_spec;           /* container_spec.h */

struct docker {
	struct http *http;
	const char *host;               /* for messages; owned by the caller */
	const volatile sig_atomic_t *stop;      /* or NULL */
	char api[8];                    /* "1.41" */
	char version[32];               /* Docker version: "27.5.1" */
	char arch[16];                  /* Go architecture: "amd64", or "" */
	unsigned oldest_api;            /* oldest API 1.x that it accepts */
};
#define DOCKER_INIT { .http = NULL }

/* Connect to `socket` and negotiate the API version. Release the client with
 * docker_close(). */
int docker_open(struct docker *d, const char *socket, const char *host,
                const volatile sig_atomic_t *stop, struct err *e) MUST_USE;
void docker_close(struct docker *d);
/* Turn the parse error in `e` into ERR_REMOTE, and return -1. Otherwise a
 * malformed response would be reported as damaged data. */
int docker_bad_response(const struct docker *d, struct err *e);

/* Get the output of `docker info` or `docker inspect`; free it with
 * json_free(). */
int docker_info(struct docker *d, struct json **out, struct err *e) MUST_USE;
int docker_inspect(struct docker *d, const char *name, struct json **out,
                   struct err *e) MUST_USE;
/* List all containers, running or not, with their `Names` and `Labels`. */
int docker_list(struct docker *d, struct json **out, struct err *e) MUST_USE;
/* Check whether the container exists, running or not. */
int docker_has(struct docker *d, const char *name, bool *out,
               struct err *e) MUST_USE;

int docker_create(struct docker *d, const char *name,
                  const struct container_spec *spec, struct err *e)
	MUST_USE;
/* Like docker_create(), but fail with ERR_BUSY if the name is taken, as by
 * another Lifeboat process. `out_id` identifies the new container in later
 * calls. */
int docker_create_exclusive(struct docker *d, const char *name,
                            const struct container_spec *spec,
                            char out_id[DOCKER_ID], struct err *e) MUST_USE;
/* It is not an error if the container is already running. */
int docker_start(struct docker *d, const char *name, struct err *e) MUST_USE;
/* Kill a container and remove it with its anonymous volumes. A missing
 * container is not an error. */
int docker_remove(struct docker *d, const char *name, struct err *e) MUST_USE;
/* Remove a temporary container, even after a stop signal. If that fails, a
 * later run removes it. */
void docker_tidy(struct docker *d, const char *name);
/* Wait until the container exits; ERR_REMOTE if it still runs at `limit`. */
int docker_wait(struct docker *d, const char *name, enum wait_limit limit,
                int *out_status, struct err *e) MUST_USE;
/* Append the last `lines` lines (0 for all) of the container's standard output,
 * standard error or both. */
enum { DOCKER_STDOUT = 1, DOCKER_STDERR = 2 };
int docker_logs(struct docker *d, const char *name, unsigned which,
                unsigned lines, struct buf *out, struct err *e) MUST_USE;
/* Stream the file or directory `path` of a container as a tar archive. */
int docker_read(struct docker *d, const char *name, const char *path,
                const struct stream_sink *tar, struct err *e) MUST_USE;
/* Extract a tar archive into a directory of a container. */
int docker_put(struct docker *d, const char *name, const char *directory,
               const struct stream_source *tar, struct err *e) MUST_USE;

/* If a container was created with `OpenStdin` and `StdinOnce`, Docker closes
 * its standard input when the attached connection closes for any reason. A
 * program that waits for end of input therefore exits when this process
 * does.
 *
 * Attach to the standard input of the container `name` before it is started.
 * `socket` is the one that `d` was opened with. Closing *out_fd closes the
 * container's input. Fails with ERR_MISSING if the container does not exist. */
int docker_attach(const struct docker *d, const char *socket, const char *name,
                  int *out_fd, struct err *e) MUST_USE;
