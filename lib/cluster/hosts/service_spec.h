/* service_spec.h - the definition of a service on a host without Docker.
 *
 * The plan describes every service as a container.  This module decides how
 * such a host runs it instead, and converts it to and from the JSON that the
 * host stores in the service's directory. */
#pragma once

#include "cluster/hosts/host_paths.h"
#include "cluster/plan/desired.h"
#include "cluster/plan/observed.h"
#include "util/base/buf.h"

/* Each service has a directory here, named after it. */
#define SERVICE_SPEC_DIR HOST_PATHS_SERVICES
/* The entries of that directory. */
#define SERVICE_SPEC_FILE "spec.json"
#define SERVICE_SPEC_ROOT "root"        /* its root file system */
#define SERVICE_SPEC_VOLUMES "volumes"  /* its private directories */
#define SERVICE_SPEC_NETNS "netns"      /* a link to its network namespace */
#define SERVICE_SPEC_STDOUT "stdout"    /* the output of a host program */

enum { SERVICE_SPEC_NAME_MAX = 31, SERVICE_SPEC_HOST_NAME = 41 };

enum service_spec_kind {
	SERVICE_SPEC_DAEMON,            /* a unit in a copy of the bundle */
	SERVICE_SPEC_HOST,              /* a unit that runs a host program */
	SERVICE_SPEC_TEMPORARY,         /* a unit in a copy of an image */
	SERVICE_SPEC_POD,               /* a static pod */
	SERVICE_SPEC_FILES,             /* only provides files of an image */
};

struct service_spec {
	enum service_spec_kind kind;
	struct desired_container c;
	const char *digest;             /* of the files that it reads */
	const char *image_id;
	struct json *json;              /* owns the strings after parsing */
};
#define SERVICE_SPEC_INIT { .json = NULL }

/* Choose how a planned container runs. */
enum service_spec_kind service_spec_kind_of(const struct desired_container *c);
/* Fail with ERR_REFUSED if the service needs a setting that its kind lacks. */
int service_spec_check(const struct service_spec *s, struct err *e) MUST_USE;
/* Fail with ERR_USAGE unless `name` is safe as a file and unit name. */
int service_spec_check_name(const char *name, struct err *e) MUST_USE;
/* Return the name of the service's unit or static pod, without a suffix.  The
 * macro's result is valid until the end of the enclosing block. */
const char *service_spec_host_name(const char *name,
                                   char out[SERVICE_SPEC_HOST_NAME]);
#define SERVICE_SPEC_ON_HOST(name) \
	service_spec_host_name(name, (char[SERVICE_SPEC_HOST_NAME]){})
/* Convert a path that the service sees to the host's, with `prefix` before it.
 * Fails with ERR_MISSING for a static pod, whose files only its runtime has. */
int service_spec_host_path(const struct service_spec *s, const char *prefix,
                           const char *path, char out[PATH_MAX],
                           struct err *e) MUST_USE;

/* The JSON has no name, so that renaming the directory renames the service. */
void service_spec_print(const struct service_spec *s, struct buf *out);
/* `name` must outlive `out`.  Call service_spec_clear(), even on failure. */
int service_spec_parse(struct service_spec *out, const char *name,
                       const struct buf *text, struct err *e) MUST_USE;
void service_spec_clear(struct service_spec *s);

/* What the host reports about a service besides its definition. */
struct service_spec_status {
	bool running, enabled;
	bool edited;                    /* its unit or manifest differs */
};

/* Add the service to `out` as the container that it stands for.  An edited
 * service gets a digest that matches no plan. */
int service_spec_observe(const struct service_spec *s,
                         struct service_spec_status status,
                         struct observed *out, struct err *e) MUST_USE;
