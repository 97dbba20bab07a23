/* commands.h - the backup commands and the daemon.
 *
 * `config` is the struct settings, and `argv` holds the positional arguments.
 * Each function returns the exit code. */
#ifndef SNAPSHOTD_COMMANDS_H
#define SNAPSHOTD_COMMANDS_H

int snapshotd_cmd_run(void *config, int argc, char **argv);
int snapshotd_cmd_check(void *config, int argc, char **argv);
int snapshotd_cmd_install(void *config, int argc, char **argv);
int snapshotd_cmd_uninstall(void *config, int argc, char **argv);

int snapshotd_cmd_save(void *config, int argc, char **argv);
int snapshotd_cmd_compare(void *config, int argc, char **argv);
int snapshotd_cmd_defrag(void *config, int argc, char **argv);
int snapshotd_cmd_drill(void *config, int argc, char **argv);

int snapshotd_cmd_status(void *config, int argc, char **argv);
int snapshotd_cmd_list(void *config, int argc, char **argv);
int snapshotd_cmd_verify(void *config, int argc, char **argv);
int snapshotd_cmd_verify_files(void *config, int argc, char **argv);
int snapshotd_cmd_prune(void *config, int argc, char **argv);
int snapshotd_cmd_delete(void *config, int argc, char **argv);
int snapshotd_cmd_pin(void *config, int argc, char **argv);
int snapshotd_cmd_unpin(void *config, int argc, char **argv);

#endif
