/* cluster_flags.h - the options that name the cluster that a command works on.
 * Those in backup_flags.h only say where backups are read from. */
#pragma once

#include "cluster/hosts/fleet.h"
#include "util/cli/cli.h"

#define CLUSTER_FLAGS_FILE "cluster.yml"        /* in the current directory */
#define CLUSTER_FLAGS_NEW_HOSTS_HELP "trust the SSH keys of hosts that are " \
	"not in known_hosts yet; a changed key is still refused"

struct cluster_flags {
	char *file;                     /* cluster.yml */
	uint64_t timeout_factor;
	bool accept_new_hosts;
};
extern const struct cli_group cluster_flags_group;

/* A row that precedes the group in a cli_variant. */
#define CLUSTER_FLAGS_INSTEAD(owner) \
	.name = "cluster", CLI_PATH_FIELD(owner, cluster.file), .arg = "FILE", \
	.help = "use the etcd hosts of this cluster.yml instead of the local " \
	"machine"

/* For a cluster without a cluster.yml.  Each is comma-separated, or NULL. */
struct cluster_flags_ssh {
	char *hosts, *lost;
};
extern const struct cli_group cluster_flags_ssh_group;

/* Return the options to connect to all hosts; `changes` takes the cluster lock.
 * From now on, SIGINT and SIGTERM stop the work, as in interrupt.h. */
struct fleet_options cluster_flags_fleet(const struct cluster_flags *f,
                                         bool changes);
/* Does the current directory have a cluster.yml?  An Ansible playbook of that
 * name, such as kubespray's, does not count. */
bool cluster_flags_has_default(void);
/* Fail with ERR_USAGE if an option that needs --ssh is given without it. */
int cluster_flags_check_ssh(const struct cli *cli, struct err *e) MUST_USE;
/* Fail with ERR_MISSING if --cluster names a file that does not exist. */
int cluster_flags_check_file(const struct cli *cli, struct err *e) MUST_USE;
