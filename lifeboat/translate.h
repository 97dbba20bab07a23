/* translate.h - adapts the commands of lifeboat to their backends.
 *
 * Each function is the `run` of one or more entries in commands.c, and returns
 * the exit code. */
#ifndef LIFEBOAT_TRANSLATE_H
#define LIFEBOAT_TRANSLATE_H

#include "lifeboat/invocation.h"

/* Apply --config and --dir; runs before every command. */
int translate_prepare(struct invocation *inv);

/* Prefer the cluster.yml in the current directory to the local machine. */
int translate_local_or_cluster(struct invocation *inv);
int translate_save(struct invocation *inv);
int translate_list(struct invocation *inv);
int translate_fetch(struct invocation *inv);
int translate_drill(struct invocation *inv);
int translate_in_store(struct invocation *inv);
/* Commands that read the database of their first argument. */
int translate_read(struct invocation *inv);
int translate_restore(struct invocation *inv);
int translate_cleanup(struct invocation *inv);
int translate_doctor(struct invocation *inv);
int translate_member_list(struct invocation *inv);
int translate_member_replace(struct invocation *inv);
int translate_daemon_check(struct invocation *inv);
int translate_finish_migration(struct invocation *inv);
int translate_cert_recover(struct invocation *inv);

#endif
