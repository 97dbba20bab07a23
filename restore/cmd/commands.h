/* commands.h - the commands that inspect snapshots and restore etcd.
 *
 * Each takes a struct settings as `config` and the positional arguments as
 * `argv`, and returns the exit code. */
#ifndef RESTORE_COMMANDS_H
#define RESTORE_COMMANDS_H

/* Commands that connect to the hosts of a cluster. */
int restore_cmd_cluster(void *config, int argc, char **argv);
int cluster_rebuild(void *config, int argc, char **argv);
int restore_cmd_member(void *config, int argc, char **argv);
int restore_cmd_doctor(void *config, int argc, char **argv);
int restore_cmd_drill(void *config, int argc, char **argv);
int restore_cmd_cleanup(void *config, int argc, char **argv);

/* Commands that only work on files. */
int restore_cmd_data_dir(void *config, int argc, char **argv);
int restore_cmd_info(void *config, int argc, char **argv);
int restore_cmd_verify(void *config, int argc, char **argv);
int restore_cmd_extract(void *config, int argc, char **argv);
int restore_cmd_export(void *config, int argc, char **argv);
int restore_cmd_rescue(void *config, int argc, char **argv);
int restore_cmd_ls(void *config, int argc, char **argv);
int restore_cmd_get(void *config, int argc, char **argv);
int restore_cmd_diff(void *config, int argc, char **argv);
int restore_cmd_undelete(void *config, int argc, char **argv);
int restore_cmd_log(void *config, int argc, char **argv);

/* Translates the name of a snapshot into an argument for the locator.  The
 * result must stay valid until the command returns. */
struct err;
typedef int (*restore_cmd_resolver)(void *arg, const char **name,
                                    struct err *e);
/* Only `undelete` can decide whether its second argument is a snapshot.  If it
 * is, it is passed to `resolve`, unless that is NULL. */
void restore_cmd_undelete_resolve_with(restore_cmd_resolver resolve, void *arg);

/* Make the next `undelete` search for the deletion.  Its first argument is a
 * form of "latest", which is ignored unless `hosts` is NULL. */
struct backups_hosts;
void restore_cmd_undelete_search(const struct backups_hosts *hosts);

/* Make `log` read these hosts, unless that is NULL.  Its first argument is then
 * only a label for messages.  The value is borrowed. */
void restore_cmd_log_read_from(const struct backups_hosts *hosts);
/* Make `log` show a mass deletion as one line.  `lifeboat-restore log` does not
 * call this, because existing scripts expect one line for each object. */
void restore_cmd_log_merge_deletions(void);

#endif
