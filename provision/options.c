/* options.c - the options of the cluster management commands. */
#include "provision/options.h"

#include "provision/conf/settings.h"
#include "util/cli/cli_timeouts.h"

#define AT(field) offsetof(struct settings, field)

/* In the order of enum cert_key. */
static const char *const key_types[] = { "rsa-2048", "ecdsa-p256", NULL };

static const struct cli_opt opts[] = {
	BACKUP_FLAGS_TARGET(AT(cluster_yml)),
	{ .name = "cluster", .id = "cluster/instead", .type = CLI_PATH,
	  .offset = AT(cluster_yml), .arg = "FILE",
	  .help = "use the etcd hosts of this cluster.yml instead of the local "
	  "machine" },
	{ .name = "json", .type = CLI_FLAG, .offset = AT(json),
	  .help = "print the result as JSON" },
	{ .name = "hosts", .type = CLI_FLAG, .offset = AT(hosts),
	  .help = "also connect to the hosts and check their disks, clocks, "
	  "ports and other prerequisites" },
	BACKUP_FLAGS_NEW_HOSTS(NULL, AT(accept_new_hosts)),
	CLI_TIMEOUTS_ROW(AT(timeout_factor)),
	{ .name = "node-size", .type = CLI_TEXT, .offset = AT(node_size),
	  .arg = "CPU,MEMORY,DISK",
	  .help = "show what a node of this size, such as "
	  "\"32,64Gi,100Gi\", can allocate to pods after the kubelet's "
	  "reservations" },
	{ .name = "running", .type = CLI_LIST, .offset = AT(running),
	  .arg = "FILE,...",
	  .help = "show what would change on existing hosts; each FILE has "
	  "the output of 'docker inspect $(docker ps -aq)' on one host, or "
	  "is a directory of such .json files" },
	{ .name = "dry-run", .type = CLI_FLAG, .offset = AT(dry_run),
	  .help = "show what would be done, without changing anything" },
	{ .name = "skip-snapshot", .type = CLI_FLAG,
	  .offset = AT(skip_snapshot),
	  .help = "do not take a snapshot first" },
	{ .name = "kubeconfig", .type = CLI_PATH, .offset = AT(kubeconfig),
	  .arg = "FILE",
	  .help = "an administrator's kubeconfig with a client certificate "
	  "and key, such as /etc/kubernetes/admin.conf from a control plane "
	  "node" },
	{ .name = "ssh-user", .type = CLI_TEXT, .offset = AT(ssh_user),
	  .dflt = "root", .arg = "NAME",
	  .help = "SSH user on the hosts; needs Docker or sudo" },
	{ .name = "key-type", .type = CLI_CHOICE, .offset = AT(key_type),
	  .dflt = "rsa-2048", .arg = "TYPE", .choices = key_types,
	  .help = "type of new private keys" },
	{ .name = "service", .type = CLI_CHOICE, .offset = AT(service),
	  .dflt = "all", .arg = "NAME", .choices = settings_services,
	  .help = "rotate only the certificates of this service, the "
	  "service account signing key (tokens), or the encryption key for "
	  "Secrets (secrets)" },
	{ .name = "rotate-ca", .type = CLI_FLAG, .offset = AT(rotate_ca),
	  .help = "also rotate the CA; the old CA stays trusted until "
	  "--drop-old-ca" },
	{ .name = "drop-old-ca", .type = CLI_FLAG, .offset = AT(drop_old_ca),
	  .help = "stop trusting the previous CA, and rotate nothing" },
	{ .name = "drop-old-tokens", .type = CLI_FLAG,
	  .offset = AT(drop_old_tokens),
	  .help = "stop accepting tokens signed with the previous key, and "
	  "rotate nothing" },
	{ .name = "ca-cert", .type = CLI_PATH, .offset = AT(ca_cert),
	  .arg = "FILE",
	  .help = "use this CA for a new cluster; the file contains its "
	  "certificate and the chain up to the root" },
	{ .name = "ca-key", .type = CLI_PATH, .offset = AT(ca_key),
	  .arg = "FILE",
	  .help = "private key of that CA; it is stored in the cluster state" },
	{ .name = "ca-passphrase-file", .type = CLI_PATH,
	  .offset = AT(ca_passphrase_file), .arg = "FILE",
	  .help = "file with the passphrase of an encrypted CA key, "
	  "readable only by its owner; by default the passphrase is "
	  "prompted for" },
	{ .name = "snapshot", .type = CLI_PATH, .offset = AT(snapshot),
	  .arg = "FILE",
	  .help = "snapshot from which 'cert recover' reads the cluster "
	  "state: a file, or an ssh:// or s3:// URL" },
	{ .name = "identity", .letter = 'i', .type = CLI_PATH, .repeats = true,
	  .offset = AT(identity), .arg = "FILE",
	  .help = "decrypt snapshots with the age identity (private key) in "
	  "this file or pipe, or - for standard input; may be repeated" },
	{ .name = "force", .type = CLI_FLAG, .offset = AT(force),
	  .help = "remove the cluster; without this option, only list what "
	  "would be removed" },
	{ .name = "force", .id = "force/migration", .type = CLI_FLAG,
	  .offset = AT(force),
	  .help = "confirm that a rollback will no longer be possible" },
	{ .name = "purge", .type = CLI_FLAG, .offset = AT(purge),
	  .help = "also remove snapshots and images" },
	{ .name = "name", .type = CLI_TEXT, .offset = AT(name), .arg = "NAME",
	  .help = "name of the snapshot; by default it is built from the "
	  "time, node and revision" },
	{ .name = "accept-reset", .type = CLI_FLAG, .offset = AT(accept_reset),
	  .help = "confirm that etcd was emptied on purpose, so that "
	  "'latest' refers to the new data" },
	{ .name = "output", .letter = 'o', .type = CLI_PATH,
	  .offset = AT(output), .arg = "FILE",
	  .help = "file or directory that 'snapshot fetch' writes to; the "
	  "default is the current directory" },
	S3_FLAGS(AT(store)),
	{ .name = "user", .type = CLI_TEXT, .offset = AT(user), .arg = "NAME",
	  .help = "create a kubeconfig for this user, as named in RBAC "
	  "bindings, instead of the administrator's" },
	{ .name = "group", .type = CLI_LIST, .offset = AT(group),
	  .arg = "NAME,...",
	  .help = "groups of that user" },
	{ .name = "days", .type = CLI_COUNT, .offset = AT(days), .dflt = "30",
	  .arg = "N", .min = 1, .max = 3650,
	  .help = "validity of the user's certificate, in days" },
	{ .name = "port", .type = CLI_COUNT, .offset = AT(listen),
	  .arg = "PORT", .min = 1, .max = 65535,
	  .help = "port that clients connect to (default 6443)" },
	{ .name = "weight", .type = CLI_COUNT, .offset = AT(weight), .arg = "N",
	  .min = 1, .max = 65535,
	  .help = "weight of every API server (default 5)" },
	{ .name = "max-fails", .type = CLI_COUNT, .offset = AT(max_fails),
	  .arg = "N", .min = 1, .max = 1000,
	  .help = "failed connections after which an API server is "
	  "considered unavailable (default 3)" },
	{ .name = "fail-timeout", .type = CLI_SPAN,
	  .offset = AT(fail_timeout_ms), .arg = "TIME", .min = 1000,
	  .max = 86400000,
	  .help = "how long an API server is considered unavailable "
	  "(default 60s)" },
	{ .name = "connect-timeout", .type = CLI_SPAN,
	  .offset = AT(connect_timeout_ms), .arg = "TIME", .min = 1000,
	  .max = 3600000,
	  .help = "timeout for connecting to an API server before the next "
	  "one is tried (default 1s)" },
	{ .name = "timeout", .type = CLI_SPAN, .offset = AT(timeout_ms),
	  .arg = "TIME", .min = 1000, .max = 86400000,
	  .help = "close a connection that has been idle this long (default "
	  "10m)" },
	BACKUP_FLAGS(AT(backups)),
	{ .name = NULL },
};

static void finish(struct cli *cli, void *config)
{
	struct settings *s = config;

	s->cli = cli;
	s->backups.legacy = cli->program->is_legacy;
}

const struct cli_schema provision_schema = {
	.opts = opts, .size = sizeof(struct settings), .finish = finish,
};
