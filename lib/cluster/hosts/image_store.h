/* image_store.h - the interface for a host's container images. */
#pragma once

#include "cluster/config/config.h"

enum { IMAGE_STORE_ID = 160 };

struct fleet_host;

struct image_store {
	/* Get the ID that the name refers to, or fail with ERR_MISSING. */
	MUST_USE int (*find)(struct fleet_host *h, const char *image,
	                     char out_id[IMAGE_STORE_ID], struct err *e);
	/* Pull an image with the credentials of `private_registries`. */
	MUST_USE int (*pull)(struct fleet_host *h, const struct config *c,
	                     const char *image, struct err *e);
	/* Load a local `docker save` archive; ERR_CORRUPT if it is invalid. */
	MUST_USE int (*load)(struct fleet_host *h, const char *path,
	                     struct err *e);
	/* Make an image of this store available to the containerd at the
	 * endpoint `runtime`.  NULL if the store is that containerd. */
	MUST_USE int (*share)(struct fleet_host *h, const char *runtime,
	                      const char *image, struct err *e);
	/* Remove an image, if it exists; ERR_REFUSED if it is in use.
	 * Removing DESIRED_OWN_IMAGE removes the agent, so it must be last. */
	MUST_USE int (*remove)(struct fleet_host *h, const char *image,
	                       struct err *e);
};

extern const struct image_store image_store_docker, image_store_cri;
