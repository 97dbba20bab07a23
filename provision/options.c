/* options.c - the options and commands of lifeboat-provision. */
#include "provision/options.h"

#include "provision/cmd/commands.h"
#include "provision/conf/settings.h"
#include "util/cli/cli_timeouts.h"

enum { CHECK = 1, LB = 2, PLAN = 4, INIT = 8, CERT = 16, UP = 32,
       KUBECONFIG = 64, SNAPSHOT = 128, STATUS = 256, REMOVE = 512,
       CLEANUP = 1024, ADOPT = 2048, DEFRAG = 4096 };

#define AT(field) offsetof(struct settings, field)

/* In the order of enum cert_key. */
static const char *const key_types[] = { "rsa-2048", "ecdsa-p256", NULL };

static const struct cli_opt opts[] = {
	{ .name = "json", .type = CLI_FLAG, .offset = AT(json),
	  .cmds = CHECK | PLAN | CERT | UP | SNAPSHOT | STATUS | REMOVE |
	          CLEANUP | DEFRAG,
	  .help = "print the result as JSON" },
	{ .name = "hosts", .type = CLI_FLAG, .offset = AT(hosts), .cmds = CHECK,
	  .help = "also connect to the hosts and check their disks, clocks, "
	  "ports and other prerequisites" },
	{ .name = "accept-new-hosts", .type = CLI_FLAG,
	  .offset = AT(accept_new_hosts),
	  .cmds = CHECK | UP | SNAPSHOT | STATUS | CERT | REMOVE | PLAN |
	          CLEANUP | ADOPT | DEFRAG,
	  .help = "trust the SSH keys of hosts that are not in known_hosts "
	  "yet; a changed key is still refused" },
	CLI_TIMEOUTS_ROW(AT(timeout_factor), CHECK | UP | SNAPSHOT | STATUS |
	                 CERT | REMOVE | PLAN | CLEANUP | ADOPT | DEFRAG),
	{ .name = "node-size", .type = CLI_TEXT, .offset = AT(node_size),
	  .arg = "CPU,MEMORY,DISK", .cmds = PLAN,
	  .help = "show what a node of this size, such as "
	  "\"32,64Gi,100Gi\", can allocate to pods after the kubelet's "
	  "reservations" },
	{ .name = "running", .type = CLI_LIST, .offset = AT(running),
	  .arg = "FILE,...", .cmds = PLAN,
	  .help = "show what would change on existing hosts; each FILE has "
	  "the output of 'docker inspect $(docker ps -aq)' on one host, or "
	  "is a directory of such .json files" },
	{ .name = "dry-run", .type = CLI_FLAG, .offset = AT(dry_run),
	  .cmds = CERT | CLEANUP | DEFRAG,
	  .help = "show what would be done, without changing anything" },
	{ .name = "skip-snapshot", .type = CLI_FLAG,
	  .offset = AT(skip_snapshot), .cmds = DEFRAG,
	  .help = "do not take a snapshot first" },
	{ .name = "kubeconfig", .type = CLI_PATH, .offset = AT(kubeconfig),
	  .arg = "FILE", .cmds = ADOPT,
	  .help = "an administrator's kubeconfig with a client certificate "
	  "and key, such as /etc/kubernetes/admin.conf from a control plane "
	  "node" },
	{ .name = "ssh-user", .type = CLI_TEXT, .offset = AT(ssh_user),
	  .dflt = "root", .arg = "NAME", .cmds = ADOPT,
	  .help = "SSH user on the hosts; needs Docker or sudo" },
	{ .name = "key-type", .type = CLI_CHOICE, .offset = AT(key_type),
	  .dflt = "rsa-2048", .arg = "TYPE", .cmds = CERT | UP,
	  .choices = key_types,
	  .help = "type of new private keys" },
	{ .name = "service", .type = CLI_CHOICE, .offset = AT(service),
	  .dflt = "all", .arg = "NAME", .cmds = CERT,
	  .choices = settings_services,
	  .help = "rotate only the certificates of this service, the "
	  "service account signing key (tokens), or the encryption key for "
	  "Secrets (secrets)" },
	{ .name = "rotate-ca", .type = CLI_FLAG, .offset = AT(rotate_ca),
	  .cmds = CERT,
	  .help = "also rotate the CA; the old CA stays trusted until "
	  "--drop-old-ca" },
	{ .name = "drop-old-ca", .type = CLI_FLAG, .offset = AT(drop_old_ca),
	  .cmds = CERT,
	  .help = "stop trusting the previous CA, and rotate nothing" },
	{ .name = "drop-old-tokens", .type = CLI_FLAG,
	  .offset = AT(drop_old_tokens), .cmds = CERT,
	  .help = "stop accepting tokens signed with the previous key, and "
	  "rotate nothing" },
	{ .name = "ca-cert", .type = CLI_PATH, .offset = AT(ca_cert),
	  .arg = "FILE", .cmds = CERT,
	  .help = "use this CA for a new cluster; the file contains its "
	  "certificate and the chain up to the root" },
	{ .name = "ca-key", .type = CLI_PATH, .offset = AT(ca_key),
	  .arg = "FILE", .cmds = CERT,
	  .help = "private key of that CA; it is stored in the cluster state" },
	{ .name = "ca-passphrase-file", .type = CLI_PATH,
	  .offset = AT(ca_passphrase_file), .arg = "FILE", .cmds = CERT,
	  .help = "file with the passphrase of an encrypted CA key, "
	  "readable only by its owner; by default the passphrase is "
	  "prompted for" },
	{ .name = "snapshot", .type = CLI_PATH, .offset = AT(snapshot),
	  .arg = "FILE", .cmds = CERT,
	  .help = "snapshot from which 'cert recover' reads the cluster "
	  "state: a file, or an ssh:// or s3:// URL" },
	{ .name = "identity", .letter = 'i', .type = CLI_PATH, .repeats = 1,
	  .offset = AT(identity), .arg = "FILE", .cmds = CERT,
	  .help = "decrypt snapshots with the age identity (private key) in "
	  "this file or pipe, or - for standard input; may be repeated" },
	{ .name = "force", .type = CLI_FLAG, .offset = AT(force),
	  .cmds = REMOVE,
	  .help = "remove the cluster; without this option, only list what "
	  "would be removed" },
	{ .name = "purge", .type = CLI_FLAG, .offset = AT(purge),
	  .cmds = REMOVE,
	  .help = "also remove snapshots and images" },
	{ .name = "name", .letter = 'n', .type = CLI_TEXT, .offset = AT(name),
	  .arg = "NAME", .cmds = SNAPSHOT,
	  .help = "name of the snapshot; by default it is built from the "
	  "time, node and revision" },
	{ .name = "accept-reset", .type = CLI_FLAG, .offset = AT(accept_reset),
	  .cmds = SNAPSHOT,
	  .help = "confirm that etcd was emptied on purpose, so that "
	  "'latest' refers to the new data" },
	{ .name = "output", .letter = 'o', .type = CLI_PATH,
	  .offset = AT(output), .arg = "FILE", .cmds = SNAPSHOT,
	  .help = "file or directory that 'snapshot fetch' writes to; the "
	  "default is the current directory" },
	S3_FLAGS(AT(store), SNAPSHOT),
	{ .name = "user", .type = CLI_TEXT, .offset = AT(user), .arg = "NAME",
	  .cmds = KUBECONFIG,
	  .help = "create a kubeconfig for this user, as named in RBAC "
	  "bindings, instead of the administrator's" },
	{ .name = "group", .type = CLI_LIST, .offset = AT(group),
	  .arg = "NAME,...", .cmds = KUBECONFIG,
	  .help = "groups of that user" },
	{ .name = "days", .type = CLI_COUNT, .offset = AT(days), .dflt = "30",
	  .arg = "N", .cmds = KUBECONFIG, .min = 1, .max = 3650,
	  .help = "validity of the user's certificate, in days" },
	{ .name = "port", .alias = "listen", .type = CLI_COUNT,
	  .offset = AT(listen), .arg = "PORT", .cmds = LB, .min = 1,
	  .max = 65535,
	  .help = "port that clients connect to (default 6443)" },
	{ .name = "weight", .type = CLI_COUNT, .offset = AT(weight), .arg = "N",
	  .cmds = LB, .min = 1, .max = 65535,
	  .help = "weight of every API server (default 5)" },
	{ .name = "max-fails", .type = CLI_COUNT, .offset = AT(max_fails),
	  .arg = "N", .cmds = LB, .min = 1, .max = 1000,
	  .help = "failed connections after which an API server is "
	  "considered unavailable (default 3)" },
	{ .name = "fail-timeout", .type = CLI_SPAN,
	  .offset = AT(fail_timeout_ms), .arg = "TIME", .cmds = LB, .min = 1000,
	  .max = 86400000,
	  .help = "how long an API server is considered unavailable "
	  "(default 60s)" },
	{ .name = "connect-timeout", .type = CLI_SPAN,
	  .offset = AT(connect_timeout_ms), .arg = "TIME", .cmds = LB,
	  .min = 1000, .max = 3600000,
	  .help = "timeout for connecting to an API server before the next "
	  "one is tried (default 1s)" },
	{ .name = "timeout", .type = CLI_SPAN, .offset = AT(timeout_ms),
	  .arg = "TIME", .cmds = LB, .min = 1000, .max = 86400000,
	  .help = "close a connection that has been idle this long (default "
	  "10m)" },
	BACKUP_FLAGS(AT(backups)),
	{ .name = NULL },
};

static const struct cli_cmd cmds[] = {
	{ .name = "init", .args = "[FILE]", .max_args = 1, .bit = INIT,
	  .run = provision_cmd_init,
	  .help = "create a cluster.yml",
	  .example = "lifeboat-provision init",
	  .text = "On a terminal, the command prompts for the control plane "
	  "nodes, workers, SSH user, Kubernetes version and load balancer. "
	  "Otherwise it writes an example. An existing file is never "
	  "overwritten." },
	{ .name = "check", .args = "[FILE]", .max_args = 1, .bit = CHECK,
	  .run = provision_cmd_check,
	  .help = "check a cluster.yml for errors",
	  .example = "lifeboat-provision check --hosts",
	  .text = "All errors and warnings are printed with their line and "
	  "column: keys that RKE silently ignores, invalid values, "
	  "duplicate nodes, overlapping address ranges and disabled "
	  "snapshots. The hosts are contacted only with --hosts." },
	{ .name = "plan", .args = "[FILE]", .max_args = 1, .bit = PLAN,
	  .run = provision_cmd_plan,
	  .help = "show what each node would run",
	  .example = "lifeboat-provision plan --json",
	  .text = "The containers of each node are computed from "
	  "cluster.yml, as RKE would. --json prints all arguments, "
	  "variables and mounts, except for values that may be secret. No "
	  "host is contacted unless 'engine: kubeadm' was added or removed. "
	  "In that case the output shows the migration steps for each host, "
	  "and anything that blocks them (exit code 4).\n\n"
	  "With --running, the output shows how the existing containers "
	  "differ, and why; the order of flags is ignored. A replaced "
	  "container keeps its data, which is stored on the host. If a file "
	  "does not identify its node, give it as ADDRESS=FILE." },
	{ .name = "up", .args = "[FILE]", .max_args = 1, .bit = UP,
	  .run = provision_cmd_up,
	  .help = "create or update a cluster to match cluster.yml",
	  .example = "lifeboat-provision up",
	  .text = "The command connects to all hosts over SSH and applies "
	  "the differences one step at a time, checking every etcd member "
	  "after each step. It is safe to run at any time, and it resumes "
	  "an interrupted run. Keys are saved to cluster.lifeboat, next to "
	  "cluster.yml, before any host receives them.\n\n"
	  "With 'engine: kubeadm' in cluster.yml, it migrates a running "
	  "cluster to kubeadm while the API and all pods keep running. "
	  "Removing that line rolls the migration back." },
	{ .name = "cleanup", .args = "[FILE]", .max_args = 1, .bit = CLEANUP,
	  .run = provision_cmd_cleanup,
	  .help = "finish a migration to kubeadm by removing RKE",
	  .example = "lifeboat-provision cleanup --dry-run",
	  .text = "The command removes RKE's stopped containers, its keys "
	  "on the hosts, and the RBAC permissions of its jobs and of its "
	  "shared kubelet certificate. This cannot be undone: the migration "
	  "can no longer be rolled back.\n\n"
	  "On hosts with containerd and passwordless sudo, it also moves "
	  "Lifeboat's services out of Docker, so that Docker can be "
	  "uninstalled. It names each host that still needs Docker, and the "
	  "reason. It can be run again at any time." },
	{ .name = "adopt", .args = "[FILE]", .max_args = 1, .bit = ADOPT,
	  .run = provision_cmd_adopt,
	  .help = "create a cluster.yml for a kubeadm cluster",
	  .example = "lifeboat-provision adopt --kubeconfig admin.conf",
	  .text = "The nodes and the configuration are read from the API "
	  "server with --kubeconfig. The CA keys are copied from a control "
	  "plane node over SSH into cluster.lifeboat. The hosts need Docker "
	  "or passwordless sudo. Nothing in the cluster changes until "
	  "you run 'lifeboat cluster up'." },
	{ .name = "status", .args = "[FILE]", .max_args = 1, .bit = STATUS,
	  .run = provision_cmd_status,
	  .help = "show the health of a cluster",
	  .example = "lifeboat-provision status",
	  .text = "The command queries all hosts, nodes and etcd members, "
	  "and changes nothing. It reports unreachable hosts, containers "
	  "that differ from cluster.yml, members with different data, nodes "
	  "and members that are not in cluster.yml, stale snapshots, and "
	  "certificates that expire soon. The exit code is 0 if there is no "
	  "problem, 3 if data differs, and 1 otherwise." },
	{ .name = "defrag", .args = "[FILE]", .max_args = 1, .bit = DEFRAG,
	  .run = provision_cmd_defrag,
	  .help = "free space in etcd's database",
	  .example = "lifeboat-provision defrag --dry-run",
	  .text = "See 'lifeboat help defrag'." },
	{ .name = "remove", .args = "[FILE]", .max_args = 1, .bit = REMOVE,
	  .run = provision_cmd_remove,
	  .help = "remove a cluster from its hosts",
	  .example = "lifeboat-provision remove --force",
	  .text = "Without --force, the command only lists what would be "
	  "removed. With --force, it takes a final snapshot and then "
	  "removes the containers, pods, etcd data, firewall rules, and the "
	  "cluster's files in /etc and /var/lib. Nothing is removed if any "
	  "host belongs to another cluster.\n\n"
	  "The snapshots in /opt/rke/etcd-snapshots and the local cluster "
	  "state are kept, so that 'lifeboat restore rebuild' can recover "
	  "the cluster." },
	{ .name = "cert", .args = "list|create|recover|rotate [FILE]",
	  .min_args = 1, .max_args = 2, .bit = CERT, .run = provision_cmd_cert,
	  .help = "list, create, recover or rotate certificates",
	  .example = "lifeboat-provision cert rotate --service etcd",
	  .text = "The certificates and keys are stored in the cluster "
	  "state next to cluster.yml: cluster.lifeboat, or else RKE's "
	  "cluster.rkestate. 'list' shows them, 'create' adds the missing "
	  "ones, and 'recover' restores the state from a snapshot. None of "
	  "these contacts a host. 'rotate' issues new certificates and "
	  "deploys them with a rolling restart. See 'lifeboat help cert' "
	  "for details." },
	{ .name = "kubeconfig", .args = "[FILE]", .max_args = 1,
	  .bit = KUBECONFIG, .run = provision_cmd_kubeconfig,
	  .help = "print a kubeconfig for the administrator or a user",
	  .example = "lifeboat-provision kubeconfig --user anna --days 7 "
	  ">anna.yml",
	  .text = "The administrator's kubeconfig gives full control of the "
	  "cluster. 'lifeboat cluster up' also writes it to "
	  "kube_config_cluster.yml.\n\n"
	  "With --user, the kubeconfig has only the permissions that RBAC "
	  "grants to that user or its groups, which is none at first. "
	  "Kubernetes cannot revoke it before it expires." },
	{ .name = "snapshot", .args = "save|list|fetch [NAME] [FILE]",
	  .min_args = 1, .max_args = 3, .bit = SNAPSHOT,
	  .run = provision_cmd_snapshot,
	  .help = "save, list or fetch snapshots on all etcd hosts",
	  .example = "lifeboat-provision snapshot save --name before-upgrade",
	  .text = "'save' takes a snapshot on every etcd host in parallel. "
	  "'list' shows the snapshots on each host, oldest first, and which "
	  "of them have the same data. 'fetch' downloads and verifies the "
	  "snapshot NAME; 'latest' is the newest verified one on any host. "
	  "All three also work on clusters built by RKE, without "
	  "reconfiguring them." },
	{ .name = "lb", .args = "[FILE]", .max_args = 1, .bit = LB,
	  .run = provision_cmd_lb,
	  .help = "print an nginx.conf that balances the API servers",
	  .example = "lifeboat-provision lb >nginx.conf",
	  .text = "The configuration is for a load balancer in front of the "
	  "control plane nodes. Values that no option sets come from the "
	  "load_balancer key in cluster.yml, with which 'lifeboat cluster "
	  "up' can also run the load balancer for you. TLS is passed "
	  "through, so the load balancer's name must be in "
	  "authentication.sans." },
	{ .name = NULL },
};

static const struct cli_section sections[] = {
	{ "SEE ALSO", "lifeboat(8), and the manual in "
	  "/usr/share/doc/lifeboat" },
	{ .title = NULL },
};

const struct cli_program provision_program = {
	.name = "lifeboat-provision",
	.purpose = "manage a Kubernetes cluster from a cluster.yml",
	.text = "Creates and manages a highly available Kubernetes cluster "
	"over SSH. RKE's cluster.yml files and clusters work "
	"unchanged. FILE is the cluster.yml; the default is the one in the "
	"current directory.\n\n"
	"lifeboat-provision is a link to lifeboat(8) that keeps the command "
	"line of earlier builds. 'lifeboat --help' shows the current commands.",
	.example = "lifeboat-provision init\n"
	           "lifeboat-provision check --hosts\n"
	           "lifeboat-provision up",
	.man_section = 8,
	.opts = opts, .cmds = cmds, .sections = sections,
	.config_size = sizeof(struct settings),
	.config_offset = AT(config),
};
