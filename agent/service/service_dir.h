/* service_dir.h - the directory that holds a service's definition and files.
 *
 * A service exists once its definition is stored, which happens last.  All
 * functions require host_ns_enter(), and names that are already validated. */
#pragma once

#include "cluster/cri/cri.h"
#include "cluster/hosts/service_spec.h"

/* In a temporary service: a link to the lease of its run. */
#define SERVICE_DIR_LEASE "lease"

struct service_dir_path {
	char text[PATH_MAX];
};

/* The path of `entry` in the directory; "" gives the directory itself. */
struct service_dir_path service_dir_entry(const char *name, const char *entry);
bool service_dir_exists(const char *name);
/* Check whether this is the directory of a temporary service, complete or
 * not. */
bool service_dir_is_temporary(const char *name);
/* Append the names of all directories, including incomplete ones. */
int service_dir_list(struct strvec *out, struct err *e) MUST_USE;
/* Fails with ERR_MISSING if the service does not exist.  Call
 * service_spec_clear(), even on failure. */
int service_dir_read(const char *name, struct service_spec *out,
                     struct err *e) MUST_USE;

/* Get the ID of an image, or the digest of the agent bundle for Lifeboat's own
 * image.  Fails with ERR_MISSING if the host does not have it. */
int service_dir_image_id(const char *runtime, const char *image,
                         char out[CRI_ID], struct err *e) MUST_USE;
/* Create the directory of a temporary service, and start the unit that removes
 * the service if the run `run_id` exits. */
int service_dir_tie_to_run(const char *runtime, const char *name,
                           const char *run_id, struct err *e) MUST_USE;
/* Copy the service's files, then store its definition with the image's ID. */
int service_dir_create(const char *runtime, const struct service_spec *s,
                       struct err *e) MUST_USE;
/* Succeeds if the directory does not exist. */
int service_dir_remove(const char *runtime, const char *name,
                       struct err *e) MUST_USE;
