/* launch_read.h - reads a server's launch settings from a host.
 *
 * Paths are the host's, and are opened below `root` (rooted.h).  Each function
 * returns 1 if it has added to `l`, 0 if its source does not exist, and -1 if
 * the source is unreadable or invalid. */
#pragma once

#include "db/distro/launch.h"

/* Only test whether `path` exists. */
int launch_read_exists(const char *root, const char *path,
                       struct err *e) MUST_USE;
/* Read a container of a static pod manifest: the one with this name, or else
 * the first. */
int launch_read_pod(struct launch *l, const char *root, const char *path,
                    const char *container, struct err *e) MUST_USE;
/* Like launch_read_pod(), for the contents of the manifest. */
int launch_read_pod_text(struct launch *l, const char *path,
                         const struct buf *text, const char *container,
                         struct err *e) MUST_USE;
/* Ask the host's Docker daemon for a container. */
int launch_read_docker(struct launch *l, const char *root,
                       const char *container, bool *out_running,
                       struct err *e) MUST_USE;
int launch_read_env_file(struct launch *l, const char *root, const char *path,
                         struct err *e) MUST_USE;
/* Read NAME.service with its drop-ins and environment files, and put the unit's
 * path in `out_path`. A masked unit counts as missing. */
int launch_read_unit(struct launch *l, const char *root, const char *name,
                     char out_path[PATH_MAX], struct err *e) MUST_USE;
/* Add the keys of a YAML file as flags. Keys in etcd's
 * client-transport-security section become flags of the same name, and those in
 * peer-transport-security get the prefix "peer-". */
int launch_read_yaml(struct launch *l, const char *root, const char *path,
                     struct err *e) MUST_USE;
/* Read `path`, and then the files in PATH.d, as k3s does. */
int launch_read_yaml_all(struct launch *l, const char *root, const char *path,
                         struct err *e) MUST_USE;
