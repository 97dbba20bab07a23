/* addresses.c - `restore addresses`: repair nodes that have new addresses. */
#include "restore/cluster/addresses.h"

#include "cluster/backups/backup_flags.h"
#include "restore/conf/print_notice.h"

struct address_flags {
	struct recovery_flags steps;
	struct backup_flags backups;
	bool json;
};

static const struct cli_opt opts[] = {
	{ CLI_GROUP(cluster_flags_ssh, address_flags, steps.ssh) },
	{ .name = "advertise-addresses",
	  CLI_LIST_FIELD(address_flags, steps.addresses), .arg = "IP,...",
	  .help = "the new address of each host that has several" },
	{ .name = "control-plane-endpoint",
	  CLI_FIELD(address_flags, steps.endpoint), .arg = "HOST[:PORT]",
	  .help = "the new address of the API's load balancer or virtual IP" },
	{ .name = "dry-run", CLI_FIELD(address_flags, steps.dry_run),
	  .help = "only show the changes, and check the hosts and the data" },
	{ .name = "skip-data-check",
	  CLI_FIELD(address_flags, steps.skip_data_check),
	  .help = "replace the node files without a trial restore of etcd" },
	{ .name = "accept-loss", CLI_FIELD(address_flags, backups.accept_loss),
	  .help = "continue even if damaged files of etcd have lost writes" },
	{ CLI_PART(backup_flags, address_flags, backups, identity) },
	{ CLI_PART(backup_flags, address_flags, backups, signers) },
	{ CLI_PART(backup_flags, address_flags, backups, accept_unsigned) },
	{ CLI_GROUP(cluster_flags, address_flags, steps.cluster) },
	{ CLI_WITHOUT(address_flags, steps.cluster.file) },
	{ CLI_JSON(address_flags) },
	{ .name = NULL },
};

static int cmd_addresses(struct cli *cli, struct err *e)
{
	const struct address_flags *f = cli->options;
	AUTO(recovery_clear) struct recovery r = RECOVERY_INIT;

	r.command = RECOVERY_ADDRESSES;
	r.session.events.json = f->json;
	r.session.dry_run = f->steps.dry_run;
	r.identity = f->backups.identity;
	r.locator = backup_flags_locator(&f->backups, false, print_notice);
	r.accept_loss = f->backups.accept_loss;
	r.explicit_target = true;
	/* The error precedes the steps that recovery_clear() reports. */
	return addresses_run(&r, &f->steps, e) == 0 ? 0 : cli_fail(e);
}

const struct cli_cmd restore_cmd_addresses = {
	.name = "restore addresses",
	.help = "repair nodes whose IP addresses have changed",
	.example = "lifeboat restore addresses --ssh cp1,cp2,cp3 --dry-run\n"
	"lifeboat restore addresses --ssh cp1,worker1,worker2",
	.text = "Puts the new addresses of kubeadm control plane nodes in "
	"their manifests, certificates and kubeconfigs. If the other members "
	"have quorum, a moved member joins them again. Otherwise etcd is "
	"restored from the members' own data. If the control plane endpoint "
	"changes, also name all workers in --ssh. To resume, run the same "
	"command again.",
	.opts = opts, .size = sizeof(struct address_flags),
	.run = cmd_addresses,
};
