/* docker_call.h - a single Docker API request. */
#pragma once

#include "cluster/docker/docker.h"

enum { DOCKER_ANSWER_MAX = 64 << 20 };

/* The time limit of a request. If the host goes down, its SSH connection closes
 * and every request fails. */
enum docker_limit {
	DOCKER_SHORT,                   /* WAIT_DOCKER plus extra_ms */
	DOCKER_WHILE_BYTES_COME,        /* no limit while data is flowing */
	DOCKER_UNTIL_EXIT,              /* wait extra_ms for a container */
	DOCKER_AFTER_STOP,              /* for cleanup: ignores stop signals,
	                                 * and times out after WAIT_END */
};

struct docker_call {
	const char *method;             /* NULL: GET */
	const char *path;               /* without the version */
	const struct buf *json;         /* request body, or */
	const struct stream_source *tar;        /* streamed request body */
	const char *auth;               /* registry credentials */
	struct buf *text;               /* receives the raw response, or */
	const struct stream_sink *sink; /* the streamed response, or */
	struct json **out;              /* the parsed one; all NULL: discard */
	enum docker_limit lasts;
	unsigned extra_ms;              /* see enum docker_limit */
	bool whole;                     /* signals do not interrupt it */
	int status;                     /* output: HTTP status */
};

int docker_call(struct docker *d, struct docker_call *c,
                struct err *e) MUST_USE;
/* Send a request whose path has three parts, such as "/containers/", "etcd" and
 * "/json". `name` is URL-escaped. */
int docker_call_for(struct docker *d, struct docker_call *c, const char *before,
                    const char *name, const char *after,
                    struct err *e) MUST_USE;
