/* cluster_flags.c - the options that name the cluster to work on. */
#include "cluster/session/cluster_flags.h"

#include "util/base/interrupt.h"
#include "util/cli/cli_timeouts.h"
#include "util/formats/yaml.h"

static const struct cli_opt opts[] = {
	{ .name = "cluster", CLI_PATH_FIELD(cluster_flags, file), .arg = "FILE",
	  .dflt = CLUSTER_FLAGS_FILE, .excludes = "endpoints",
	  .help = "path to cluster.yml; the cluster state is stored next to "
	  "it" },
	{ .name = "accept-new-hosts",
	  CLI_FIELD(cluster_flags, accept_new_hosts),
	  .help = CLUSTER_FLAGS_NEW_HOSTS_HELP },
	{ CLI_TIMEOUTS_ROW(cluster_flags) },
	{ .name = NULL },
};

const struct cli_group cluster_flags_group = { .opts = opts };

static const struct cli_opt ssh_opts[] = {
	{ .name = "ssh", CLI_LIST_FIELD(cluster_flags_ssh, hosts),
	  .arg = "HOST,...",
	  .excludes = "cluster endpoints start cacert cert key",
	  .help = "work without a cluster.yml on these hosts of a kubeadm or "
	  "kubespray cluster, each as [USER@]HOST[:PORT]; name all etcd and "
	  "control plane nodes" },
	{ .name = "lost", CLI_LIST_FIELD(cluster_flags_ssh, lost),
	  .arg = "MEMBER,...",
	  .help = "with --ssh, continue without these permanently lost "
	  "members, given by name or address" },
	{ .name = NULL },
};

const struct cli_group cluster_flags_ssh_group = { .opts = ssh_opts };

struct fleet_options cluster_flags_fleet(const struct cluster_flags *f,
                                         bool changes)
{
	return (struct fleet_options){
		.accept_new = f->accept_new_hosts, .changes = changes,
		.stop = interrupt_by_signal(),
	};
}

bool cluster_flags_has_default(void)
{
	AUTO_YAML struct yaml *file = NULL;
	struct err unused = ERR_INIT;   /* the command reports it */

	if (access(CLUSTER_FLAGS_FILE, F_OK) < 0)
		return false;
	return yaml_read(&file, CLUSTER_FLAGS_FILE, &unused) < 0 ||
	       yaml_root(file)->kind != YAML_LIST;
}

int cluster_flags_check_ssh(const struct cli *cli, struct err *e)
{
	const char *other = cli_first_typed(cli, "advertise-addresses workers "
		"control-plane-endpoint newest-files with-files");

	if (cli_typed(cli, "ssh") != NULL)
		return 0;
	if (cli_typed(cli, "lost") != NULL)
		return err_set(e, ERR_USAGE, "--lost needs --ssh; with a "
		               "cluster.yml, remove lost hosts from that file");
	if (other != NULL)
		return err_set(e, ERR_USAGE, "--%s needs --ssh", other);
	return 0;
}

int cluster_flags_check_file(const struct cli *cli, struct err *e)
{
	const char *file = cli_typed(cli, "cluster");

	if (file == NULL || access(file, F_OK) == 0)
		return 0;
	return err_set(e, ERR_MISSING, "cluster.yml '%.300s' not found", file);
}
