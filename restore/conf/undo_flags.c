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
	{ .name = "exclude", CLI_FIELD(undo_flags, exclude), .repeats = true,
	  .arg = "SELECTION",
	  .help = "leave out KIND[/NAME] and what it owns, or the etcd keys "
	  "with this prefix; may be repeated" },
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

bool undo_flags_next_exclusion(const char **at, const char **item, size_t *len)
{
	if (*at == NULL)
		return false;
	*item = *at;
	*len = strcspn(*at, "\n");
	*at = (*at)[*len] != '\0' ? *at + *len + 1 : NULL;
	return true;
}

int undo_flags_fail_exclusion(const char *item, size_t len, struct err *e)
{
	(void)err_set(e, ERR_MISSING, "--exclude '%.*s' matches nothing; "
	              "nothing was changed", (int)len, item);
	return err_hint(e, "correct or remove it; give one --exclude for each "
	                "name");
}

int undo_flags_check_search(const struct cli *cli, bool searches, struct err *e)
{
	const char *option = cli_first_typed(cli, "list accident since "
	                                     "from-revision");

	if (searches || option == NULL)
		return 0;
	return err_set(e, ERR_USAGE, "--%s searches all backups for deletions; "
	               "give no snapshot", option);
}
