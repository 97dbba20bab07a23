/* commands.h - what the backup commands use of each other. */
#pragma once

#include "snapshotd/conf/settings.h"
#include "snapshotd/repository/consistency_wait.h"

/* `validate` functions, which report all invalid settings before any work
 * starts.  Only `lifeboat daemon check` also checks the files and directories,
 * which may appear or disappear while the daemon runs. */
void check_save_settings(struct cli *cli, const void *settings);
void check_daemon_settings(struct cli *cli, const void *settings);
/* Check the files of the settings that are on the command line. */
int check_given_files(const struct settings *s, struct err *e) MUST_USE;

/* Print the result for one snapshot; a callback for consistency_wait.h. */
void compare_print(const char *name, const struct sidecar_finding *f);
/* Run `snapshot list` or `status` for this host, or `status --ssh`.  Return the
 * exit code, or -1. */
int list_print(const struct settings *s, struct err *e);
int status_show(const struct settings *s, struct err *e);
int status_ssh_run(const struct backup_flags *hosts, bool json, struct err *e);
/* Append the daemon's report to `out`, as text or JSON.  This blocks for up to
 * ten seconds, and fails only if there is no report. */
int status_daemon_fetch(const struct settings *s, bool json, struct buf *out,
                        bool *out_healthy, struct err *e) MUST_USE;
