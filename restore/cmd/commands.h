/* commands.h - the commands that inspect snapshots and restore etcd.
 *
 * Each takes a struct settings as `config` and the positional arguments as
 * `argv`, and returns the exit code. */
#ifndef RESTORE_COMMANDS_H
#define RESTORE_COMMANDS_H

/* Commands that connect to the hosts of a cluster. */
int restore_cmd_cluster(void *config, int argc, char **argv);
int restore_cmd_rebuild(void *config, int argc, char **argv);
int restore_cmd_member_list(void *config, int argc, char **argv);
int restore_cmd_member_replace(void *config, int argc, char **argv);
int restore_cmd_member(void *config, int argc, char **argv);
int restore_cmd_doctor(void *config, int argc, char **argv);
int restore_cmd_drill(void *config, int argc, char **argv);
int restore_cmd_cleanup(void *config, int argc, char **argv);

/* Commands that only work on files. */
int restore_cmd_data_dir(void *config, int argc, char **argv);
int restore_cmd_info(void *config, int argc, char **argv);
int restore_cmd_extract(void *config, int argc, char **argv);
int restore_cmd_export(void *config, int argc, char **argv);
int restore_cmd_rescue(void *config, int argc, char **argv);
int restore_cmd_ls(void *config, int argc, char **argv);
int restore_cmd_get(void *config, int argc, char **argv);
int restore_cmd_diff(void *config, int argc, char **argv);
int restore_cmd_undelete(void *config, int argc, char **argv);
int restore_cmd_revert(void *config, int argc, char **argv);
int restore_cmd_log(void *config, int argc, char **argv);

#endif
