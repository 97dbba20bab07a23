/* commands.h - the list of lifeboat's commands. */
#pragma once

#include "util/cli/cli.h"

/* Each is defined in its own file.  The help shows them in this order. */
#define COMMANDS(X) \
	X(snapshotd_cmd_status) \
	X(restore_cmd_doctor) \
	X(snapshotd_cmd_defrag) \
	X(snapshotd_cmd_save) \
	X(snapshotd_cmd_list) \
	X(restore_cmd_info) \
	X(restore_cmd_extract) \
	X(restore_cmd_export) \
	X(provision_cmd_fetch) \
	X(snapshotd_cmd_verify) \
	X(snapshotd_cmd_compare) \
	X(snapshotd_cmd_drill) \
	X(snapshotd_cmd_prune) \
	X(snapshotd_cmd_delete) \
	X(snapshotd_cmd_pin) \
	X(snapshotd_cmd_unpin) \
	X(restore_cmd_ls) \
	X(restore_cmd_get) \
	X(restore_cmd_diff) \
	X(restore_cmd_log) \
	X(restore_cmd_undelete) \
	X(restore_cmd_revert) \
	X(restore_cmd_cluster) \
	X(restore_cmd_rebuild) \
	X(restore_cmd_addresses) \
	X(restore_cmd_files) \
	X(restore_cmd_data_dir) \
	X(restore_cmd_cleanup) \
	X(restore_cmd_rescue) \
	X(restore_cmd_member_list) \
	X(restore_cmd_member_replace) \
	X(snapshotd_cmd_install) \
	X(snapshotd_cmd_uninstall) \
	X(snapshotd_cmd_run) \
	X(snapshotd_cmd_check) \
	X(profiles_cmd_list) \
	X(profiles_cmd_use) \
	X(snapshotd_cmd_key_create) \
	X(provision_cmd_init) \
	X(provision_cmd_check) \
	X(provision_cmd_plan) \
	X(provision_cmd_up) \
	X(provision_cmd_status) \
	X(provision_cmd_adopt) \
	X(provision_cmd_remove) \
	X(provision_cmd_kubeconfig) \
	X(provision_cmd_lb) \
	X(provision_cmd_finish_migration) \
	X(provision_cmd_cert_list) \
	X(provision_cmd_cert_create) \
	X(provision_cmd_cert_recover) \
	X(provision_cmd_cert_rotate) \
	X(commands_help) \
	X(commands_version) \
	X(commands_completion)

#define X(command) extern const struct cli_cmd command;
COMMANDS(X)
#undef X

/* These run in place of another command if a cluster.yml is used. */
extern const struct cli_cmd provision_cmd_defrag, provision_cmd_list,
                            provision_cmd_save, provision_cmd_status_variant,
                            restore_cmd_drill;

extern const struct cli_program commands_program;
