/* observed.h - the containers on a host, and kubeadm's components.
 *
 * `docker inspect` and the Engine API's GET /containers/ID/json return the same
 * data. It is untrusted: sizes are limited, and malformed input is rejected
 * with its location. */
#pragma once

#include "cluster/config/engine_id.h"
#include "util/base/strvec.h"
#include "util/formats/json.h"

enum {
	OBSERVED_TEXT_MAX = 64 << 20,   /* bytes per response */
	OBSERVED_MAX = 10000,           /* containers per host */
	OBSERVED_WORDS_MAX = 4096,      /* items per list, such as arguments */
	OBSERVED_WORDS_BYTES = 1 << 20,  /* bytes per list */
};

/* Fields that are not reported are empty. Settings inherited from the
 * image (PATH, a user) cannot be distinguished from explicit ones. */
struct observed_container {
	const char *name;               /* without the leading slash */
	const char *image, *image_id;
	const char *user, *hostname;
	const char *network, *pid;      /* "host", or another mode */
	const char *group;              /* parent cgroup, or "" */
	const char *restart;            /* "always", "no" ... */
	const char *hostname_file;      /* "/var/lib/docker/containers/..." */
	const char *state;              /* "running", "exited" ... */
	bool privileged;
	enum engine_id engine;
	struct strvec entrypoint, args, env, binds, volumes_from;
	struct strvec labels;           /* "NAME=VALUE" */
	struct strvec own;              /* storage for the strings above */
};

struct observed {
	struct observed_container *list;
	size_t count, room;
};
#define OBSERVED_INIT { .list = NULL }

/* Add the containers in `text`, either a list or a single one. Fails with
 * ERR_CORRUPT for other input, or for a duplicate name, which means that the
 * input mixes hosts. Call observed_clear() on `out` even on failure. */
int observed_read(struct observed *out, const char *text, size_t len,
                  struct err *e) MUST_USE;
/* Add one container or, for ENGINE_KUBEADM, one of the "components" that
 * `lifeboat-onhost kubeadm look` prints. */
int observed_add(struct observed *r, const struct json *j,
                 enum engine_id engine, struct err *e) MUST_USE;
/* Return the named container, or NULL. */
const struct observed_container *observed_find(const struct observed *r,
                                               const char *name);
/* Return the value of "--name=value" for the `flag` "--name", or NULL if it is
 * not set or `c` is NULL. Images differ in which list has the flags. */
const char *observed_flag(const struct observed_container *c, const char *flag);
void observed_clear(struct observed *r);
