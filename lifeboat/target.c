/* target.c - chooses a profile, and turns it into options. */
#include "lifeboat/target.h"

#include "backup/archive/name.h"
#include "backup/source/destination.h"
#include "backup/source/location.h"
#include "cluster/session/cluster_flags.h"
#include "cluster/unmanaged/profile.h"
#include "db/distro/distro.h"
#include "db/objects/resource_key.h"
#include "util/age/age_identity.h"
#include "util/base/env.h"
#include "util/base/notice.h"
#include "util/base/str.h"

#define LOCATIONS "dir destination"
/* These commands change one store, and take no hosts. */
#define STORE_COMMANDS "snapshot pin,snapshot unpin,snapshot delete"

#define PROFILE_OPTION { \
	.name = "profile", .type = CLI_TEXT, .arg = "NAME", \
	.topic = CLI_SOURCE, .help = "use the hosts, destination and keys of " \
	"this profile, or '" PROFILE_OFF "' (default $" PROFILE_ENV ")" }

static const struct cli_extension_option options[] = {
	{ "ssh", PROFILE_OPTION },
	{ "destination", PROFILE_OPTION },
	{ "destination", { .name = "s3-endpoint", .type = CLI_TEXT,
	  .arg = "HOST", .topic = CLI_SOURCE,
	  .help = "host and port of an S3 service other than Amazon's" } },
	{ "destination", { .name = "s3-endpoint-ca", .type = CLI_PATH,
	  .arg = "FILE", .topic = CLI_SOURCE,
	  .help = "CA certificate for verifying the S3 service" } },
	{ "destination", { .name = "region", .type = CLI_TEXT, .arg = "NAME",
	  .topic = CLI_SOURCE, .help = "region of the S3 bucket" } },
	{ "destination", { .name = "credentials-file", .type = CLI_PATH,
	  .arg = "FILE", .topic = CLI_SOURCE,
	  .help = "file with the credentials of the bucket" } },
	{ .with = NULL },
};

static struct profile profile;
static bool is_default;

static bool is_command(const struct cli *cli, const char *names)
{
	return str_list_has(names, ",", cli->cmd->name);
}

static const struct cli_opt *option(const struct cli *cli, const char *name)
{
	return cli_find_option(cli->program, cli->cmd, name);
}

/* ---- other targets ---- */

/* Is the first argument a URL or a path, as opposed to the name of a snapshot,
 * a host, an object such as secrets/db, or an etcd key such as /app/? */
static bool has_path(const struct cli *cli)
{
	const char *arg = cli->args[0], *slash;
	char parent[PATH_MAX];

	if (arg == NULL || is_command(cli, "member replace,snapshot save") ||
	    strcmp(arg, "latest") == 0)
		return false;
	str_copy_upto(parent, sizeof(parent), arg, strcspn(arg, "/"));
	if (strstr(cli->cmd->args != NULL ? cli->cmd->args : "", "KIND") &&
	    resource_key_is_builtin(parent) && name_stem(arg) == strlen(arg))
		return false;
	if (strstr(arg, "://") != NULL || access(arg, F_OK) == 0 ||
	    is_command(cli, "doctor"))
		return true;
	slash = strrchr(arg, '/');
	str_copy_upto(parent, sizeof(parent), arg,
	              slash != NULL ? (size_t)(slash - arg) : 0);
	return access(parent, F_OK) == 0;
}

/* The new hosts of a rebuild are not a cluster yet. */
static bool line_names_target(const struct cli *cli)
{
	const char *destination = cli_typed(cli, "destination");

	return has_path(cli) || cli_first_typed(cli, "cluster config dir "
		"endpoints listen host-root wal-dir start cacert cert key "
		"bucket-name") != NULL ||
	       (destination != NULL && strchr(destination, '/') != NULL) ||
	       (cli_typed(cli, "ssh") != NULL &&
	        !is_command(cli, "restore rebuild"));
}

/* Describe what names a target on this machine, or return NULL. */
static const char *find_local_target(void)
{
	const struct location_options o = { .config = NULL };
	struct err ignored = ERR_INIT;  /* the command reports it */
	struct distro_etcd etcd;
	const char *config;

	if (location_config_from_env(&config, &ignored) < 0 || config != NULL)
		return "$" LOCATION_CONFIG_ENV;
	if (env_get("ETCDCTL_ENDPOINTS") != NULL)
		return "$ETCDCTL_ENDPOINTS";
	if (cluster_flags_has_default())
		return "./" CLUSTER_FLAGS_FILE;
	if (access(LOCATION_CONFIG, F_OK) == 0)
		return LOCATION_CONFIG;
	if (location_has_dir(&o))
		return LOCATION_DIR;
	return distro_find(NULL, &etcd, &ignored) != 0 ? "this host's etcd"
	                                               : NULL;
}

/* ---- choosing the profile ---- */

/* Set `out` to "" if no profile applies. */
static int choose(const struct cli *cli, char out[PROFILE_NAME], struct err *e)
{
	const char *typed = cli_typed(cli, "profile");
	const char *name = typed != NULL ? typed : env_get(PROFILE_ENV);
	const struct cli_opt *ssh = option(cli, "ssh");
	const char *rival = cli_first_typed(cli,
		ssh != NULL && cli_has_word(ssh->excludes, "endpoints")
		? "cluster endpoints" : "cluster");

	out[0] = '\0';
	is_default = name == NULL;
	profile_choice.is_enabled = is_default ||
	                            strcmp(name, PROFILE_OFF) != 0;
	if (!profile_choice.is_enabled)
		return 0;
	if (typed != NULL && rival != NULL)
		return err_set(e, ERR_USAGE, "--profile cannot be combined "
		               "with --%s", rival);
	/* Without options, these two commands change this machine. */
	if (rival != NULL || cli->print_config ||
	    (is_command(cli, "daemon install,daemon uninstall") &&
	     cli_first_typed(cli, "profile ssh") == NULL))
		return 0;
	if (!is_default) {
		(void)snprintf(out, PROFILE_NAME, "%s", name);
		return profile_check_name(name, e);
	}
	if (line_names_target(cli))
		return 0;
	if (profile_default(out, e) < 0)
		return -1;
	rival = out[0] != '\0' ? find_local_target() : NULL;
	if (rival != NULL && cli_first_typed(cli, "quiet") == NULL)
		notice_send(cli_notice, "%s takes precedence over the default "
		            "profile; to use that, give --profile %s", rival,
		            out);
	if (rival != NULL)
		out[0] = '\0';
	return 0;
}

/* ---- its options ---- */

/* Join the items of `list` with `separator`, except the hosts in `lost`. */
static void join(const char *list, const char *separator, const char *lost,
                 struct buf *out)
{
	char text[PATH_MAX], host[PATH_MAX];
	const char *item, *at;
	size_t len;

	while (list != NULL && str_list_next(&list, ",", &item, &len)) {
		str_copy_upto(text, sizeof(text), item, len);
		at = strrchr(text, '@') != NULL ? strrchr(text, '@') + 1 : text;
		str_copy_upto(host, sizeof(host), at, strcspn(at, ":"));
		if (lost == NULL || (!str_list_has(lost, ",", host) &&
		                     !str_list_has(lost, ",", at)))
			buf_printf(out, "%s%s", out->len > 0 ? separator : "",
			           text);
	}
}

/* Some commands read the backups on the hosts, which another location replaces.
 * The others need the hosts in any case. */
static int add_hosts(struct cli *cli, struct err *e)
{
	AUTO(buf_close) struct buf hosts = BUF_INIT(BUF_MAX_TEXT);
	const struct cli_opt *ssh = option(cli, "ssh");

	if (ssh == NULL || cli_first_typed(cli, ssh->excludes) != NULL ||
	    (has_path(cli) &&
	     (ssh->topic == CLI_SOURCE || is_command(cli, "doctor"))))
		return 0;
	join(profile.hosts, ",", cli_typed(cli, "lost"), &hosts);
	buf_puts(&hosts, "");
	if (buf_check(&hosts, e) < 0)
		return -1;
	return cli_extension_add(cli, "ssh", hosts.data, e);
}

/* A rebuild and a drill must work without the old hosts.  For the other
 * commands, cluster_backups.h adds the destination to the hosts. */
static int add_destination(struct cli *cli, struct err *e)
{
	const struct destination *d = profile_destination(&profile);
	const bool is_off_site = cli_typed(cli, "versions-at") != NULL ||
		is_command(cli, "restore rebuild,doctor") ||
		(is_command(cli, STORE_COMMANDS) &&
		 (cli->args[0] == NULL || !strchr(cli->args[0], ':'))) ||
		(is_command(cli, "snapshot drill") && !cli_typed(cli, "ssh"));

	if (option(cli, "destination") == NULL)
		return 0;
	if (cli_extension_add(cli, "config", profile.path, e) < 0)
		return -1;
	if (d == NULL || !is_off_site || has_path(cli) ||
	    cli_first_typed(cli, LOCATIONS) != NULL)
		return 0;
	return cli_extension_add(cli, "destination", d->at, e);
}

static int add_keys(struct cli *cli, struct err *e)
{
	AUTO(buf_close) struct buf files = BUF_INIT(BUF_MAX_TEXT);

	join(profile.identity, "\n", NULL, &files);
	if (profile.identity_command != NULL)
		join(AGE_IDENTITY_COMMAND, "\n", NULL, &files);
	age_identity_set_command(profile.identity_command);
	if ((files.len > 0 && buf_check(&files, e) < 0) ||
	    cli_extension_add(cli, "identity", files.data, e) < 0)
		return -1;
	return cli_extension_add(cli, "signer", profile.signers, e);
}

static int set_variables(struct err *e)
{
	const char *const all[][2] = {
		{ "AWS_PROFILE", profile.aws_profile },
		{ "AWS_SHARED_CREDENTIALS_FILE", profile.aws_credentials_file },
		{ "AWS_CONFIG_FILE", profile.aws_config_file },
	};

	for (size_t i = 0; i < COUNT(all); i++)
		if (all[i][1] != NULL && setenv(all[i][0], all[i][1], 1) < 0)
			return err_nomem(e);
	return 0;
}

/* The default rules may delete what the daemons' rules keep. */
static int refuse_prune(const struct cli *cli, struct err *e)
{
	const char *name = cli_typed(cli, "profile");

	if (name == NULL || strcmp(name, PROFILE_OFF) == 0)
		return 0;
	(void)err_set(e, ERR_USAGE, "a profile has no retention rules");
	return err_hint(e, "give the daemons' snapshotd.yml with --config");
}

static int complete(struct cli *cli, struct err *e)
{
	const bool installs = is_command(cli, "daemon install");
	char name[PROFILE_NAME];

	profile_clear(&profile);
	profile_choice = (struct profile_choice){ .used = NULL };
	if (option(cli, "ssh") == NULL && !is_command(cli, STORE_COMMANDS))
		return refuse_prune(cli, e);
	if (choose(cli, name, e) < 0)
		return -1;
	if (name[0] == '\0')
		return 0;
	if (cli_extension_add(cli, "profile", name, e) < 0)
		return -1;
	if (profile_read(&profile, name, e) < 0)
		return installs && e->kind == ERR_MISSING &&
		       cli_typed(cli, "ssh") != NULL ? 0 : -1;
	profile_choice.used = &profile;
	profile_choice.checks_hosts = !is_command(cli, "restore rebuild");
	cli_extension_imply(cli);
	/* There, the other options would change the daemons' settings. */
	if (!installs && (add_destination(cli, e) < 0 || add_keys(cli, e) < 0))
		return -1;
	if (set_variables(e) < 0)
		return -1;
	return add_hosts(cli, e);
}

/* ---- running the command ---- */

/* Nothing on the command line has named the cluster that is about to change. */
static int confirm(const struct cli *cli, struct err *e)
{
	char answer[16] = "";

	if (!is_default || !isatty(STDIN_FILENO) ||
	    cli_first_typed(cli, "dry-run rehearse") != NULL ||
	    !is_command(cli, "restore cluster,restore rebuild,restore files,"
	                "restore addresses,restore cleanup,member replace,"
	                "cert rotate,snapshot delete"))
		return 0;
	(void)fprintf(stderr, "Run '%s' for the cluster %s? [y/N]: ",
	              cli->cmd->name, profile.name);
	if (fgets(answer, sizeof(answer), stdin) != NULL &&
	    (strcasecmp(answer, "y\n") == 0 ||
	     strcasecmp(answer, "yes\n") == 0))
		return 0;
	(void)err_set(e, ERR_REFUSED, "not confirmed; nothing was changed");
	return err_hint(e, "name the cluster with --profile");
}

static int begin(const struct cli *cli, struct err *e)
{
	const char *hosts = cli_typed(cli, "ssh");

	if (!is_command(cli, "daemon install"))
		destination_override(&(struct login_options){
			.endpoint = cli_typed(cli, "s3-endpoint"),
			.ca_file = cli_typed(cli, "s3-endpoint-ca"),
			.region = cli_typed(cli, "region"),
			.file = cli_typed(cli, "credentials-file"),
		});
	if (profile_choice.used == NULL)
		return 0;
	if (cli_first_typed(cli, "quiet") == NULL)
		notice_send(cli_notice, "using the profile %s%s%s",
		            profile.name, hosts != NULL ? ", on " : "",
		            hosts != NULL ? hosts : "");
	return confirm(cli, e);
}

const struct cli_extension target_extension = { options, complete, begin };
