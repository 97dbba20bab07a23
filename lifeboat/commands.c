/* commands.c - the lifeboat program, and the commands about itself. */
#include "lifeboat/commands.h"

#include "cluster/backups/backup_flags.h"
#include "db/etcd/etcd_flags.h"
#include "lifeboat/advice.h"
#include "util/base/commit.h"
#include "util/base/shell_quote.h"
#include "util/base/version.h"
#include "util/cli/cli_help.h"
#include "util/formats/yaml.h"

static int print(void (*generate)(const struct cli_program *, struct buf *),
                 struct err *e)
{
	struct buf text = BUF_INIT(BUF_MAX_TEXT);

	generate(&commands_program, &text);
	return cli_print(&text, e);
}

static int print_version(struct cli *, struct err *)
{
	(void)printf("lifeboat " LIFEBOAT_VERSION " (commit %s)\n",
	             commit_id());
	return 0;
}

/* The names are for a shell's word list, which would expand other text. */
static int print_destinations(struct err *e)
{
	const struct location_options o = { .config = NULL };
	AUTO_YAML struct yaml *file = NULL;

	if (location_read_config(&o, &file, e) < 0)
		return -1;
	for (const struct yaml_node *n = file == NULL ? NULL
	     : yaml_first(yaml_root(file), "destinations");
	     n != NULL; n = n->next) {
		const struct yaml_node *name = yaml_get(n, "name");

		if (name != NULL && name->kind == YAML_SCALAR &&
		    shell_quote_is_plain(name->text))
			(void)puts(name->text);
	}
	return 0;
}

static int print_completion(struct cli *cli, struct err *e)
{
	const char *shell = cli->args[0];

	if (strcmp(shell, "bash") == 0)
		return print(cli_completion_bash, e);
	if (strcmp(shell, "zsh") == 0)
		return print(cli_completion_zsh, e);
	if (strcmp(shell, "fish") == 0)
		return print(cli_completion_fish, e);
	if (strcmp(shell, "destinations") == 0)
		return print_destinations(e);
	(void)err_set(e, ERR_USAGE, "unknown shell '%.64s'; use bash, zsh or "
	              "fish", shell);
	return cli_fail_usage(e);
}

/* Listed for the documentation only: the parser handles it. */
const struct cli_cmd commands_help = {
	.name = "help", .args = "[COMMAND]", .max_args = 2,
	.help = "show help for a command",
	.example = "lifeboat help snapshot save",
	.text = "This is the same as 'lifeboat COMMAND --help'.",
};

const struct cli_cmd commands_version = {
	.name = "version",
	.help = "print the version",
	.example = "lifeboat version",
	.text = "This is the same as 'lifeboat --version'.",
	.run = print_version,
};

const struct cli_cmd commands_completion = {
	.name = "completion", .args = "bash|zsh|fish", .min_args = 1,
	.max_args = 1,
	.help = "print a shell completion script",
	.example = "source <(lifeboat completion bash)",
	.text = "The package installs these scripts, so you need this command "
	"only if you run Lifeboat from its build directory.",
	.run = print_completion,
};

/* lifeboat-restore and RKE take the cluster.yml as --config.  Ignoring such a
 * file would run the command on the cluster in the current directory. */
static int check_config(const char *path, struct err *e)
{
	AUTO_YAML struct yaml *file = NULL;

	if (yaml_read(&file, path, e) < 0)
		return -1;
	if (yaml_get(yaml_root(file), "nodes") == NULL)
		return 0;
	(void)err_set(e, ERR_USAGE, "--config expects a snapshotd.yml, but "
	              "'%.300s' is a cluster.yml", path);
	return err_hint(e, "use --cluster for a cluster.yml");
}

static int check_usage(const struct cli *cli, struct err *e)
{
	const char *config = cli_typed(cli, "config");

	if (cli->print_config && (cli->target->file == NULL ||
	                          cli_typed(cli, "cluster") != NULL))
		return err_set(e, ERR_USAGE, "--print-config applies only to "
		               "commands that are configured by snapshotd.yml");
	return config != NULL ? check_config(config, e) : 0;
}

#define X(command) &(command),
static const struct cli_cmd *const commands[] = { COMMANDS(X) NULL };
#undef X

static const struct cli_variant variants[] = {
	{ &snapshotd_cmd_status, &provision_cmd_status_variant,
	  cluster_flags_has_default },
	{ &snapshotd_cmd_defrag, &provision_cmd_defrag,
	  cluster_flags_has_default },
	{ &snapshotd_cmd_save, &provision_cmd_save, NULL },
	{ &snapshotd_cmd_list, &provision_cmd_list, NULL },
	{ &snapshotd_cmd_drill, &restore_cmd_drill, NULL },
	{ &restore_cmd_member_list, &provision_cmd_status,
	  cluster_flags_has_default },
	{ .cmd = NULL },
};

static const struct cli_section sections[] = {
	{ "NAMING A SNAPSHOT",
	  "A SNAPSHOT argument is a file, a location, a location with a name, "
	  "or a bare name. A location is a directory, a URL "
	  "(s3://bucket/prefix, azure://container/prefix or "
	  "ssh://user@host:port/path), or DESTINATION: "
	  "for a destination in snapshotd.yml. A name follows it as in "
	  "DIR/NAME, URL/NAME or DESTINATION:NAME. The extension may be "
	  "omitted, and a unique prefix is enough.\n\n"
	  "A bare name is looked up in --destination, in --dir, or on the etcd "
	  "hosts of --cluster or --ssh. Without these options, it is a file in "
	  "the current directory, or else a snapshot in the snapshot "
	  "directory. On a machine that has no snapshot directory, the "
	  "commands that read a snapshot's contents use the hosts of the "
	  "cluster.yml in the current directory. 'restore cluster', 'restore "
	  "rebuild' and 'snapshot fetch' always prefer those hosts.\n\n"
	  "'latest', or a location without a name, is the newest recoverable "
	  "state: the newest verified snapshot plus the change log. For a file "
	  "called latest, write ./latest. Commands that work on the snapshot "
	  "file alone (verify, extract, fetch, pin and unpin) use the newest "
	  "snapshot and report that. Given a location, 'snapshot verify' "
	  "checks all of its snapshots." },
	{ "ENVIRONMENT",
	  "LIFEBOAT_PROFILE names the profile if --profile does not. With "
	  "'off', no profile is read or written.\n\n"
	  "LIFEBOAT_CONFIG names the snapshotd.yml if --config does not. Its "
	  "former name, LIFEBOAT_PLACES, is still accepted.\n\n"
	  "S3 endpoints and credentials are found as by the AWS tools, for "
	  "example in AWS_ENDPOINT_URL and ~/.aws/credentials. Azure needs "
	  "AZURE_STORAGE_ACCOUNT, and AZURE_STORAGE_SAS_TOKEN, "
	  "AZURE_STORAGE_KEY or 'az login'. SSH connections "
	  "use your own ssh client and its configuration.\n\n"
	  ETCD_FLAGS_ENV_TEXT },
	{ "SIGNALS",
	  "SIGTERM and SIGINT stop a command. An unfinished snapshot is "
	  "discarded and leaves no files behind.\n\n"
	  "SIGHUP makes the daemon reload its configuration. If the new "
	  "configuration is invalid, the daemon logs the error and keeps "
	  "the old one. SIGUSR1 makes it take a snapshot immediately." },
	{ "FILES",
	  "/etc/lifeboat/snapshotd.yml is the default configuration "
	  "file. Profiles are in $XDG_CONFIG_HOME/lifeboat, or else in "
	  "~/.config/lifeboat.\n\n"
	  "/opt/rke/etcd-snapshots is the default snapshot directory. "
	  "Snapshots are named TIME-NODE-rREVISION.tar.zst. Hidden files "
	  "next to them hold pins (.pin), verification records (.remark), "
	  "pending comparisons (.rows), locks (.lock) and unfinished data "
	  "(.part). Standard tools can open an archive:\n\n"
	  "\ttar --zstd -xf NAME.tar.zst" },
	{ "OTHER PROGRAM NAMES",
	  "lifeboat-snapshotd, lifeboat-restore and lifeboat-provision are "
	  "links to lifeboat. They keep the commands, options and "
	  "machine-readable output of earlier builds, and have their own "
	  "man pages.\n\n"
	  "If you create a link named rke, it accepts RKE's commands up, "
	  "remove, cert rotate, etcd snapshot-save and etcd "
	  "snapshot-restore, with RKE's options. An option that has no "
	  "effect in Lifeboat produces a warning, and an unsupported one is "
	  "refused. 'rke --help' has the details.\n\n"
	  "\tln -s /usr/bin/lifeboat /usr/local/bin/rke" },
	{ "SEE ALSO",
	  "The manual is installed in /usr/share/doc/lifeboat. If etcd is "
	  "down, start with runbook.md." },
	{ .title = NULL },
};

const struct cli_program commands_program = {
	.name = "lifeboat",
	.purpose = "backup and disaster recovery for etcd and Kubernetes",
	.example = "lifeboat snapshot save first\n"
	"lifeboat undelete -n shop --apply",
	.text = "Lifeboat backs up etcd, and restores deleted Kubernetes "
	"objects, a failed etcd member or an entire cluster. It can also "
	"create and manage a cluster from a cluster.yml. It does not back up "
	"the contents of persistent volumes.",
	.man_section = 8, .sections = sections, .names = LOCATION_DIR,
	.list_destinations = "completion destinations",
	.kinds = "all clusterrolebindings clusterroles configmaps crds "
	"cronjobs daemonsets deployments ingresses jobs namespaces "
	"networkpolicies nodes persistentvolumeclaims persistentvolumes pods "
	"replicasets rolebindings roles secrets serviceaccounts services "
	"statefulsets storageclasses",
	.config_file = LOCATION_CONFIG, .cmds = commands, .variants = variants,
	.check = check_usage, .advise = advice_give,
};
