/* cri.h - calls to the kubelet's container runtime over its Unix socket.
 *
 * Errors are as described in grpc.h. */
#pragma once

#include "util/base/strvec.h"
#include "util/formats/json.h"

enum { CRI_ID = 130, CRI_CONTAINERS = 16 };

struct cri {
	struct http *http;
};
#define CRI_INIT { .http = NULL }

#define CRI_CRIO_SOCKET "/run/crio/crio.sock"

/* Return the path of the socket; `address` may already be one. */
const char *cri_socket(const char *address);
bool cri_is_crio(const char *address);
/* Fail with ERR_REFUSED for CRI-O.  Call this before using containerd's `ctr`
 * for an operation that CRI lacks. */
int cri_refuse_crio(const char *address, struct err *e) MUST_USE;

/* `address` is "unix:///PATH". This does not connect yet. Call cri_close(). */
int cri_open(struct cri *c, const char *address, struct err *e) MUST_USE;
void cri_close(struct cri *c);

/* Query the runtime's status. *out receives its configuration, to be freed with
 * json_free(), or NULL: only containerd reports one. */
int cri_settings(struct cri *c, struct json **out, struct err *e) MUST_USE;
int cri_has_image(struct cri *c, const char *image, bool *out,
                  struct err *e) MUST_USE;
/* Get the ID of an image, or "" if the runtime does not have it. */
int cri_image_id(struct cri *c, const char *image, char out[CRI_ID],
                 struct err *e) MUST_USE;
/* Pull an image; without credentials if `user` is "". */
int cri_pull_image(struct cri *c, const char *image, const char *user,
                   const char *password, struct err *e) MUST_USE;
/* Remove an image, if it exists.  ERR_REFUSED if a container uses it. */
int cri_remove_image(struct cri *c, const char *image, struct err *e) MUST_USE;

struct cri_container {
	char id[CRI_ID], pod[CRI_ID];   /* container ID and sandbox ID */
	bool runs, ended;
	int64_t made_ns;
};

struct cri_containers {
	struct cri_container list[CRI_CONTAINERS];      /* newest first */
	size_t count;
};

/* List the containers of that name in the static pods of kube-system. */
int cri_static(struct cri *c, const char *name, struct cri_containers *out,
               struct err *e) MUST_USE;
/* Stop a container, and kill it if it has not exited after `grace_s`. */
int cri_stop(struct cri *c, const char *id, unsigned grace_s,
             struct err *e) MUST_USE;

struct cri_end {
	int64_t at_ns;
	char why[400];                  /* why it failed to start, or "" */
	char log[1024];                 /* path of its log file */
};

int cri_end(struct cri *c, const char *id, struct cri_end *out,
            struct err *e) MUST_USE;

/* Append the IDs of all sandboxes. With `id`, append only that one, if
 * ready. */
int cri_pods(struct cri *c, const char *id, struct strvec *out,
             struct err *e) MUST_USE;
/* Stop the sandbox and its containers. With `remove`, also delete them. */
int cri_stop_pod(struct cri *c, const char *id, bool remove,
                 struct err *e) MUST_USE;
/* Stop and delete all sandboxes of the runtime at `address`. */
int cri_remove_pods(const char *address, struct err *e) MUST_USE;
