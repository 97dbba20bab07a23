/* undo_flags.c - the options of `undelete` and `revert`. */
#include "restore/conf/undo_flags.h"

#include "util/cli/cli_timeouts.h"

static const struct cli_opt opts[] = {
	{ .name = "dry-run", CLI_FIELD(undo_flags, dry_run),
	  .help = "with --apply, show the plan but change nothing" },
	{ .name = "yes", CLI_FIELD(undo_flags, yes),
	  .help = "do not ask for confirmation" },
	{ .name = "exact", CLI_FIELD(undo_flags, exact),
	  .help = "select one etcd key, not all keys that start with it" },
	{ .name = "other-cluster", CLI_FIELD(undo_flags, other_cluster),
	  .help = "accept a snapshot of a different cluster, such as one that "
	  "has another CA" },
	{ CLI_TIMEOUTS_ROW(undo_flags) },
	{ .name = "kubeconfig", CLI_PATH_FIELD(undo_flags, kubeconfig),
	  .arg = "FILE", .topic = CLI_KUBE,
	  .help = "kubeconfig of the cluster; the default is $KUBECONFIG, the "
	  "one next to the cluster.yml in use, ~/.kube/config, or for root "
	  "/etc/kubernetes/admin.conf" },
	{ .name = "context", CLI_FIELD(undo_flags, context), .arg = "NAME",
	  .topic = CLI_KUBE,
	  .help = "kubeconfig context to use instead of the current one" },
	{ CLI_GROUP(etcd_flags, undo_flags, etcd) },
	{ .name = NULL },
};

const struct cli_group undo_flags_group = { .opts = opts };
