/* images.h - make sure that a host has the images of its containers.
 *
 * A missing image is sent over SSH from one of the `docker save` archives
 * listed under `images:` in cluster.yml, or pulled from a registry. */
#pragma once

#include "cluster/hosts/fleet.h"
#include "cluster/hosts/reporter.h"
#include "cluster/plan/k8s_release.h"

struct images_archive {
	char path[4096];
	struct strvec names;            /* the images that it contains */
};

struct images {
	const struct config *c;
	const struct k8s_release *k;
	struct images_archive *list;
	size_t count;
	size_t sent;                    /* hosts that received an image */
	const struct reporter *events;
};
#define IMAGES_INIT { .list = NULL }

/* Read the image names from the archives. Relative paths are resolved from the
 * directory of `file`, the cluster.yml. Call images_close() even on failure. */
int images_open(struct images *im, const struct config *c,
                const struct k8s_release *k, const char *file, struct err *e)
	MUST_USE;
void images_close(struct images *im);
/* Send or pull the images that the host's components lack. This is a
 * fleet_step; `arg` is a struct images. */
int images_host(struct fleet_host *h, void *arg, struct err *e);
/* Make sure that the host has `image`, and set *out_sent if it did not. */
int images_one(struct fleet_host *h, struct images *im, const char *image,
               bool *out_sent, struct err *e) MUST_USE;
/* Do the same for pod images in `runtime`. containerd gets them from Docker.
 * Warn if it lacks the image `pause`, which may be NULL. */
int images_for_pods(struct fleet_host *h, struct images *im,
                    const char *runtime, const struct strvec *all,
                    const char *pause, bool *out_sent, struct err *e)
	MUST_USE;
