/* commands.h - the commands that manage a cluster. Each takes a struct settings
 * as `config` and returns the exit code. */
#ifndef PROVISION_COMMANDS_H
#define PROVISION_COMMANDS_H

int provision_cmd_adopt(void *config, int argc, char **argv);
int provision_cmd_cert_list(void *config, int argc, char **argv);
int provision_cmd_cert_create(void *config, int argc, char **argv);
int provision_cmd_cert_recover(void *config, int argc, char **argv);
int provision_cmd_cert_rotate(void *config, int argc, char **argv);
int provision_cmd_check(void *config, int argc, char **argv);
int provision_cmd_finish_migration(void *config, int argc, char **argv);
int provision_cmd_defrag(void *config, int argc, char **argv);
int provision_cmd_init(void *config, int argc, char **argv);
int provision_cmd_kubeconfig(void *config, int argc, char **argv);
int provision_cmd_lb(void *config, int argc, char **argv);
int provision_cmd_plan(void *config, int argc, char **argv);
int provision_cmd_remove(void *config, int argc, char **argv);
int provision_cmd_fetch(void *config, int argc, char **argv);
int provision_cmd_save(void *config, int argc, char **argv);
int provision_cmd_list(void *config, int argc, char **argv);
int provision_cmd_status(void *config, int argc, char **argv);
int provision_cmd_up(void *config, int argc, char **argv);

#endif
