/* legacy_rke.c - the command line of RKE, for a link named "rke". */
#include "lifeboat/legacy.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "provision/cmd/commands.h"
#include "provision/conf/settings.h"
#include "provision/options.h"
#include "restore/cmd/commands.h"
#include "restore/options.h"
#include "util/base/str.h"
#include "util/cli/cli_value.h"

/* RKE's options that Lifeboat lacks. Ignoring a NO_EFFECT option does not
 * change the outcome, so it only produces a warning. An UNSUPPORTED option is
 * refused. */
#define NO_EFFECT(option, short_name, reason) \
	{ .name = option, .letter = short_name, .type = CLI_FLAG, \
	  .help = NO_EFFECT_TEXT reason }
#define UNSUPPORTED(option, kind, value, reason) \
	{ .name = option, .type = kind, .arg = value, \
	  .help = UNSUPPORTED_TEXT reason }
#define NO_EFFECT_TEXT "has no effect"
#define UNSUPPORTED_TEXT "is not supported"
#define USE_OWN_CA "; 'lifeboat cert create --ca-cert' uses your own CA"

#define COMMON "config debug quiet trace ssh-agent-auth ignore-docker-version "
#define HOSTS COMMON "json " LEGACY_HOSTS

static const struct cli_opt opts[] = {
	{ .name = "config", .same_as = "cluster", .type = CLI_PATH,
	  .arg = "FILE", .help = "path to cluster.yml (default $RKE_CONFIG, "
	  "then cluster.yml)" },
	{ .name = "name", .id = "snapshot", .same_as = "snapshot",
	  .type = CLI_TEXT, .arg = "NAME", .help = "name of the snapshot" },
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

static const struct cli_env env[] = {
	{ "RKE_CONFIG", "cluster" }, { NULL, NULL },
};

static int check_options(const struct cli *cli, struct err *e)
{
	if (cli->print_config)
		return err_set(e, ERR_USAGE, "--print-config is not supported");
	for (const struct cli_opt *o = opts; o->name != NULL; o++) {
		if (o->same_as != NULL || cli_first_typed(cli, o->name) == NULL)
			continue;
		if (str_has_prefix(o->help, UNSUPPORTED_TEXT))
			return err_set(e, ERR_USAGE, "--%s %s", o->name,
			               o->help);
		(void)fprintf(stderr, "rke: warning: --%s %s\n", o->name,
		              o->help);
	}
	return 0;
}

/* Like RKE, read the answer from standard input even if it is a pipe. */
static int remove_cluster(void *config, int argc, char **argv)
{
	struct settings *s = config;
	struct err e = ERR_INIT;
	char answer[16] = "";

	if (!s->force) {
		(void)printf("Remove the Kubernetes cluster from its hosts? "
		             "[y/n]: ");
		(void)fflush(stdout);
		if (fgets(answer, sizeof(answer), stdin) == NULL)
			answer[0] = '\0';
		answer[strcspn(answer, "\r\n")] = '\0';
		if (strcasecmp(answer, "y") != 0) {
			(void)err_set(&e, ERR_REFUSED, "not confirmed; nothing "
			              "was removed");
			return cli_fail(&e);
		}
	}
	s->force = true;
	return provision_cmd_remove(s, argc, argv);
}

/* RKE accepts --service several times. */
static int rotate(void *config, int argc, char **argv)
{
	const struct cli *cli = ((const struct settings *)config)->cli;
	struct err e = ERR_INIT;
	int code = 0;

	if (cli_typed(cli, "service") == NULL)
		return provision_cmd_cert_rotate(config, argc, argv);
	for (int i = 0; code == 0 && i < cli->n_words; i++) {
		const struct cli_word *w = &cli->words[i];

		if (strcmp(w->name, "service") != 0)
			continue;
		if (cli_value_set(w->opt, config, w->value, &e) < 0)
			return cli_fail(&e);
		code = provision_cmd_cert_rotate(config, argc, argv);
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

static const struct cli_cmd commands[] = {
	{ .name = "up", LEGACY_FOR("cluster up"),
	  .handler = { &provision_schema, provision_cmd_up,
		HOSTS "key-type local dind dind-storage-driver dind-dns-server "
		"update-only disable-port-check init cert-dir custom-certs" } },
	{ .name = "remove", .help = "run 'lifeboat cluster remove --force'",
	  .text = "The command asks for confirmation unless --force is given.",
	  .handler = { &provision_schema, remove_cluster,
		HOSTS "force purge local dind" } },
	{ .name = "cert rotate", LEGACY_FOR("cert rotate"),
	  .handler = { &provision_schema, rotate,
		HOSTS "key-type service rotate-ca drop-old-ca "
		"drop-old-tokens" } },
	{ .name = "etcd snapshot-save", LEGACY_FOR("snapshot save"),
	  .handler = { &provision_schema, provision_cmd_save,
		HOSTS "name accept-reset " LEGACY_S3 } },
	{ .name = "etcd snapshot-restore", LEGACY_FOR("restore cluster"),
	  .check = check_name,
	  .handler = { &restore_schema, restore_cmd_cluster,
		COMMON "snapshot cert-dir custom-certs use-local-state ssh "
		"lost dry-run abort other-cluster accept-loss/cluster "
		LEGACY_RESTORE } },
	{ .name = NULL },
};

const struct cli_program legacy_rke = {
	.name = "rke",
	.purpose = "run RKE commands with Lifeboat",
	.example = "rke up --config cluster.yml",
	.text = "This is Lifeboat, called through a link named rke. It accepts "
	"the RKE commands below, so that existing scripts keep working. Run "
	"'lifeboat --help' for all other commands.",
	.cmds = commands, .opts = opts, .env = env, .is_legacy = true,
	.check = check_options, .advise = advice_give,
};
