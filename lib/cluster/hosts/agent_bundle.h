/* agent_bundle.h - the container image that delivers Lifeboat to a host.
 *
 * The image is built locally from the running programs and their libraries, so
 * no registry is needed.  Its tag is the version.  A label holds the digest of
 * its contents, so that it is sent to each host only once. */
#pragma once

#include "cluster/hosts/fleet.h"
#include "cluster/plan/desired.h"
#include "util/base/strvec.h"
#include "util/pack/tar_from_files.h"

struct agent_bundle {
	const char *name;
	struct strvec paths, names;     /* local paths; names in the image */
	const char *const *links;       /* other names of lifeboat, or NULL */
	char digest[65];
};
#define AGENT_BUNDLE_INIT { .name = DESIRED_OWN_IMAGE, .paths = STRVEC_INIT, \
                            .names = STRVEC_INIT }

/* Return NULL if the local programs run on `architecture`, which is named as by
 * Go or `uname -m`, or is "" if unknown.  Otherwise return its Go name. */
const char *agent_bundle_foreign(const char *architecture);
/* Fail unless the image for `architecture` includes the CNI plugins. */
int agent_bundle_check_network(const char *architecture,
                               struct err *e) MUST_USE;
/* Collect the files of the image and compute their digest.  Call
 * agent_bundle_clear() afterwards, even on failure. */
int agent_bundle_find(struct agent_bundle *o, struct err *e) MUST_USE;
/* The same for the small image that contains only lifeboat-probe. */
int agent_bundle_find_probe(struct agent_bundle *o, struct err *e) MUST_USE;
/* The same for the counterpart of `local` on a `foreign` architecture.
 * ERR_REFUSED if the static executable for it is not installed. */
int agent_bundle_find_foreign(struct agent_bundle *o,
                              const struct agent_bundle *local,
                              const char *foreign, struct err *e) MUST_USE;
void agent_bundle_clear(struct agent_bundle *o);

/* The image as a tar archive: first the links, then the files. */
struct agent_bundle_tar {
	struct buf links;               /* tar headers */
	size_t sent;                    /* bytes of `links` */
	struct tar_from_files files;
};
void agent_bundle_tar_open(struct agent_bundle_tar *t,
                           const struct agent_bundle *o);
/* Read like tar_from_files_read(); `arg` is the struct agent_bundle_tar. */
int agent_bundle_tar_read(void *arg, void *to, size_t size, size_t *out_len,
                          struct err *e);
void agent_bundle_tar_close(struct agent_bundle_tar *t);

/* A fleet_step that sends the bundle `arg` unless the host already has it. */
int agent_bundle_send(struct fleet_host *h, void *arg, struct err *e);
