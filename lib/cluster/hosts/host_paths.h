/* host_paths.h - where Lifeboat keeps its own files on a host without Docker.
 * The scripts in share/hosts use the same paths. */
#pragma once

/* The directory may also contain the user's files, such as snapshots. */
#define HOST_PATHS_HOME "/var/lib/lifeboat"
/* Each agent bundle, in a directory that is named after its digest. */
#define HOST_PATHS_BUNDLES HOST_PATHS_HOME "/bundles"
/* A link to the bundle of the last run that changed the cluster. */
#define HOST_PATHS_CURRENT HOST_PATHS_HOME "/current"
#define HOST_PATHS_SERVICES HOST_PATHS_HOME "/services"
/* The temporary files of each running call. */
#define HOST_PATHS_SCRATCH HOST_PATHS_HOME "/tmp"
/* A link that puts `lifeboat` on the PATH. */
#define HOST_PATHS_COMMAND "/usr/local/bin/lifeboat"

/* These are on a tmpfs, so a full disk does not prevent locking. */
#define HOST_PATHS_RUN "/run/lifeboat"
#define HOST_PATHS_LOCK HOST_PATHS_RUN "/cluster.lock"
/* Followed by a run ID; locked with flock(2) while the run has a lease. */
#define HOST_PATHS_LEASE HOST_PATHS_RUN "/lease."
#define HOST_PATHS_CALLS HOST_PATHS_RUN "/calls"
