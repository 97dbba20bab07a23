/* legacy_rke.c - the command line of RKE, for a link named "rke". */
#include "lifeboat/legacy.h"

/* RKE's options that Lifeboat lacks. Ignoring a NO_EFFECT option does not
 * change the outcome, so it only produces a warning. An UNSUPPORTED option
 * excludes itself, and is refused. */
#define NO_EFFECT(option, short_name, reason) \
	{ .name = option, .letter = short_name, .type = CLI_FLAG, \
	  .help = "has no effect" reason }
#define UNSUPPORTED(option, kind, value, reason) \
	{ .name = option, .type = kind, .arg = value, .excludes = option, \
	  .help = "is not supported" reason }
#define USE_OWN_CA "; 'lifeboat cert create --ca-cert' uses your own CA"

#define COMMON "config debug quiet trace ssh-agent-auth ignore-docker-version "
#define HOSTS COMMON "json " LEGACY_HOSTS

static const struct cli_opt opts[] = {
	{ .name = "config", .same_as = "cluster", .type = CLI_PATH,
	  .arg = "FILE", .env = "RKE_CONFIG",
	  .help = "path to cluster.yml (default $RKE_CONFIG, then "
	  "cluster.yml)" },
	{ .name = "name", .same_as = "name", .type = CLI_TEXT, .arg = "NAME",
	  .help = "name of the snapshot" },
	{ .name = "force", .same_as = "force", .type = CLI_FLAG,
	  .help = "do not ask for confirmation" },
	NO_EFFECT("debug", 'd', ""),
	NO_EFFECT("quiet", 'q', ""),
	NO_EFFECT("trace", 0, ""),
	NO_EFFECT("ssh-agent-auth", 0, "; set ssh_agent_auth in cluster.yml"),
	NO_EFFECT("ignore-docker-version", 0, ""),
	NO_EFFECT("disable-port-check", 0, "; ports are still checked"),
	NO_EFFECT("use-local-state", 0, "; the local state is always used"),
	UNSUPPORTED("local", CLI_FLAG, NULL, "; list this machine in "
	            "cluster.yml instead"),
	UNSUPPORTED("dind", CLI_FLAG, NULL, ""),
	UNSUPPORTED("dind-storage-driver", CLI_TEXT, "NAME", ""),
	UNSUPPORTED("dind-dns-server", CLI_TEXT, "ADDRESS", ""),
	UNSUPPORTED("update-only", CLI_FLAG, NULL, "; 'up' changes only what "
	            "differs from cluster.yml"),
	UNSUPPORTED("init", CLI_FLAG, NULL, "; 'lifeboat cert create' writes "
	            "the cluster state"),
	UNSUPPORTED("custom-certs", CLI_FLAG, NULL, USE_OWN_CA),
	UNSUPPORTED("cert-dir", CLI_PATH, "DIR", USE_OWN_CA),
	{ .name = NULL },
};

static int check_options(const struct cli *cli, struct err *e)
{
	if (cli->print_config)
		return err_set(e, ERR_USAGE, "--print-config is not supported");
	for (const struct cli_opt *o = opts; o->name != NULL; o++) {
		if (o->same_as != NULL || cli_first_typed(cli, o->name) == NULL)
			continue;
		if (o->excludes != NULL)
			return err_set(e, ERR_USAGE, "--%s %s", o->name,
			               o->help);
		(void)fprintf(stderr, "rke: warning: --%s %s\n", o->name,
		              o->help);
	}
	return 0;
}

/* Like RKE, read the answer from standard input even if it is a pipe. */
static int remove_cluster(struct cli *cli, struct err *e)
{
	char answer[16] = "";

	if (cli_first_typed(cli, "force") == NULL) {
		(void)printf("Remove the Kubernetes cluster from its hosts? "
		             "[y/n]: ");
		(void)fflush(stdout);
		if (fgets(answer, sizeof(answer), stdin) == NULL)
			answer[0] = '\0';
		answer[strcspn(answer, "\r\n")] = '\0';
		if (strcasecmp(answer, "y") != 0)
			return err_set(e, ERR_REFUSED, "not confirmed; nothing "
			               "was removed");
	}
	return cli->target->run(cli, e);
}

/* RKE accepts --service several times. */
static int rotate(struct cli *cli, struct err *e)
{
	int code = 0;

	if (cli_typed(cli, "service") == NULL)
		return cli->target->run(cli, e);
	for (int i = 0; code == 0 && i < cli->n_words; i++) {
		const struct cli_word *w = &cli->words[i];

		if (strcmp(w->name, "service") != 0)
			continue;
		if (cli_set(cli, "service", w->value, e) < 0)
			return -1;
		code = cli->target->run(cli, e);
	}
	return code;
}

static int check_name(const struct cli *cli, struct err *e)
{
	const char *name = cli_typed(cli, "name");

	if (name != NULL && name[0] != '\0')
		return 0;
	return err_set(e, ERR_USAGE, "--name is required: give the name of the "
	               "snapshot to restore");
}

static int restore(struct cli *cli, struct err *e)
{
	if (cli_set(cli, "snapshot", cli_typed(cli, "name"), e) < 0)
		return -1;
	return cli->target->run(cli, e);
}

static const struct cli_cmd *const commands[] = {
	LEGACY("up", LEGACY_FOR("cluster up"), .targets = { &provision_cmd_up },
	  .frozen = HOSTS "key-type local dind dind-storage-driver "
	  "dind-dns-server update-only disable-port-check init cert-dir "
	  "custom-certs"),
	LEGACY("remove", .help = "run 'lifeboat cluster remove --force'",
	  .text = "The command asks for confirmation unless --force is given.",
	  .implies = "force", .run = remove_cluster,
	  .targets = { &provision_cmd_remove },
	  .frozen = HOSTS "force purge local dind"),
	LEGACY("cert rotate", LEGACY_FOR("cert rotate"), .run = rotate,
	  .targets = { &provision_cmd_cert_rotate },
	  .frozen = HOSTS "key-type service rotate-ca drop-old-ca "
	  "drop-old-tokens"),
	LEGACY("etcd snapshot-save", LEGACY_FOR("snapshot save"),
	  .targets = { &provision_cmd_save },
	  .frozen = HOSTS "name accept-reset " LEGACY_S3),
	LEGACY("etcd snapshot-restore", LEGACY_FOR("restore cluster"),
	  .check = check_name, .run = restore,
	  .targets = { &restore_cmd_cluster },
	  .frozen = COMMON "name cert-dir custom-certs use-local-state ssh "
	  "lost dry-run abort other-cluster accept-loss " LEGACY_RESTORE),
	NULL,
};

const struct cli_program legacy_rke = {
	.name = "rke",
	.purpose = "run RKE commands with Lifeboat",
	.example = "rke up --config cluster.yml",
	.text = "This is Lifeboat, called through a link named rke. It accepts "
	"the RKE commands below, so that existing scripts keep working. Run "
	"'lifeboat --help' for all other commands.",
	.cmds = commands, .opts = opts, .is_legacy = true,
	.check = check_options, .advise = advice_give,
};
