/* docker_image.h - image operations of the Docker Engine API. */
#pragma once

#include "cluster/docker/docker.h"

/* Get the output of `docker image inspect`. Fails with ERR_MISSING if the image
 * does not exist. */
int docker_image_find(struct docker *d, const char *image, struct json **out,
                      struct err *e) MUST_USE;
/* Remove an image. A missing image is not an error; one that a container uses
 * gives ERR_REFUSED. */
int docker_image_remove(struct docker *d, const char *image,
                        struct err *e) MUST_USE;
/* Load the images of a `docker save` archive. Fails with ERR_CORRUPT if the
 * archive is invalid. */
int docker_image_load(struct docker *d, const struct stream_source *tar,
                      struct err *e) MUST_USE;
/* Create an image from a tar archive of its root file system. `change` is a
 * Dockerfile instruction. */
int docker_image_import(struct docker *d, const char *image, const char *change,
                        const struct stream_source *tar,
                        struct err *e) MUST_USE;
/* Pull an image; `auth` is base64 of {"username":...}, or NULL. */
int docker_image_pull(struct docker *d, const char *image, const char *auth,
                      struct err *e) MUST_USE;
