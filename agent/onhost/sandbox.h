/* sandbox.h - the private file system of a program on a host without Docker.
 *
 * It has the layout that cluster/hosts/agent.h describes.  Its root is a tmpfs
 * in a private mount namespace, so the files that are sent with a call never
 * reach a disk and disappear with the call.  It is not a security boundary. */
#pragma once

#include "util/base/buf.h"

/* Texts other than `bundle` are "" if they do not apply. */
struct sandbox {
	const char *bundle;             /* its directory on the host */
	const char *scratch;            /* holds /tmp, /var/tmp and stage/ */
	bool has_stage;                 /* mount stage/ at /stage */
	const char *directory, *volumes_of, *network_of; /* see agent.h */
	const struct buf *files;        /* a tar archive, or empty */
};

/* Move this process into the sandbox. */
int sandbox_enter(const struct sandbox *s, struct err *e) MUST_USE;
