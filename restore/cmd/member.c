/* member.c - `member list` and `member replace`. */

#include "cluster/certs/state_file.h"
#include "cluster/engine/component.h"
#include "cluster/rollout/member_join.h"
#include "cluster/rollout/rollout_steps.h"
#include "cluster/session/cluster_flags.h"
#include "cluster/unmanaged/profile_hosts.h"
#include "cluster/unmanaged/unmanaged_daemon.h"
#include "db/etcd/etcd_flags.h"
#include "restore/member/local_etcd.h"
#include "restore/member/member_nodes.h"
#include "restore/member/member_replace.h"

struct member_flags {
	struct member_replace_flags direct;
	struct cluster_flags cluster;
	struct cluster_flags_ssh ssh;
	char *addresses, *host;
};

static const struct cli_opt replace_opts[] = {
	{ CLI_GROUP(cluster_flags, member_flags, cluster) },
	{ CLI_GROUP(cluster_flags_ssh, member_flags, ssh) },
	{ .name = "advertise-addresses",
	  CLI_LIST_FIELD(member_flags, addresses), .arg = "IP,...",
	  .help = "with --ssh, the node address of each empty host that has "
	  "several" },
	{ .name = "host", CLI_FIELD(member_flags, host), .arg = "ADDRESS|NAME",
	  .unlisted = true,
	  .help = "etcd host to use, as named in cluster.yml" },
	{ .name = "start", CLI_FIELD(member_flags, direct.start),
	  .arg = "COMMAND",
	  .help = "start the new member with this shell command instead of "
	  "printing instructions; $FLAGS contains the additional etcd options, "
	  "which etcd ignores if it is started with --config-file" },
	{ CLI_GROUP(etcd_flags, member_flags, direct.etcd) },
	{ .name = "json", CLI_FIELD(member_flags, direct.json),
	  .help = "print the result as JSON" },
	{ .name = NULL },
};

static const struct cli_opt list_opts[] = {
	{ .name = "ssh", CLI_LIST_FIELD(member_flags, ssh.hosts),
	  .arg = "HOST,...", .excludes = "endpoints cacert cert key user "
	  "password-file", .help = "run the command on the first of these etcd "
	  "hosts that can list the members" },
	{ CLI_PART(cluster_flags, member_flags, cluster, accept_new_hosts) },
	{ CLI_GROUP(cluster_flags, member_flags, cluster), .unlisted = true },
	{ CLI_GROUP(etcd_flags, member_flags, direct.etcd) },
	{ .name = "json", CLI_FIELD(member_flags, direct.json),
	  .help = "print the result as JSON" },
	{ .name = NULL },
};

/* Install the images and files for etcd on a host that was reinstalled. */
static int prepare(struct session *session, struct fleet_host *h, struct err *e)
{
	struct rollout all = { .session = session };
	bool exists = false;

	if (component_has(h, "etcd", &exists, e) < 0)
		return -1;
	if (exists)
		return 0;
	if (rollout_steps_images(&all, e) < 0)
		return -1;
	return rollout_steps_files(&all, e);
}

/* Refuse an etcd that would not start, while the old member still exists. */
static int choose_etcd(struct session *session, const struct fleet_host *h,
                       struct err *e)
{
	if (session_keep_running_etcd(session, h, e) < 0)
		return -1;
	if (k8s_release_check_etcd(&session->k, &session->c, e) == 0)
		return 0;
	return err_hint(e, "to replace the member first, revert '%s' to the "
	                "settings that the cluster runs", session->file);
}

static void print_result(const struct session *session,
                         const struct fleet_host *h)
{
	if (session->events.json)
		reporter_end(&session->events, NULL, "done");
	else
		(void)printf("etcd on %s has rejoined the cluster; its old "
		             "data is kept on the host\n", h->node->address);
}

static int rejoin(struct unmanaged *u, const char *name, struct err *e)
{
	struct fleet_host *h = NULL;

	if (unmanaged_discover(u, NULL, e) < 0 ||
	    unmanaged_etcd_host(u, name, &h, e) < 0 ||
	    unmanaged_can_start(h, e) < 0 ||
	    unmanaged_preflight(u, e) < 0 || member_join_unmanaged(u, h, e) < 0)
		return -1;
	print_result(u->session, h);
	return 0;
}

static int replace_unmanaged(const struct member_flags *s, const char *name,
                             struct session *session,
                             const struct fleet_options *o, struct err *e)
{
	AUTO(unmanaged_close) struct unmanaged u = UNMANAGED_INIT;
	int added;

	if (unmanaged_lock(&u, session, s->ssh.hosts, s->ssh.lost, o, e) < 0)
		return -1;
	added = member_nodes_add(&u, name, s->addresses, e);
	if (added < 0)
		return -1;
	if (added == 0)
		return rejoin(&u, name, e);
	profile_hosts_update(&u, s->ssh.hosts);
	if (s->direct.json)
		reporter_end(&session->events, NULL, "done");
	else
		(void)printf("the cluster has %u control plane nodes; add any "
		             "new addresses to the API's load balancer\n",
		             fleet_count(&session->fleet, CONFIG_CONTROL));
	return 0;
}

/* Replace a member on a host of --ssh or of the cluster.yml. */
static int replace_on_host(const struct member_flags *s, const char *name,
                           struct err *e)
{
	const struct fleet_options o = cluster_flags_fleet(&s->cluster, true);
	AUTO(lock_drop) struct lock lock = LOCK_INIT;
	AUTO(session_close) struct session session = SESSION_INIT;
	struct fleet_host *h = NULL;

	if (name == NULL)
		return err_set(e, ERR_USAGE, "no member given: specify the "
		               "address or name of its host");
	session.events.json = s->direct.json;
	if (s->ssh.hosts != NULL)
		return replace_unmanaged(s, name, &session, &o, e);
	if (state_file_lock(s->cluster.file, &lock, e) < 0 ||
	    session_open(&session, s->cluster.file, &o, e) < 0 ||
	    session_etcd_host(&session, name, &h, e) < 0 ||
	    choose_etcd(&session, h, e) < 0 || prepare(&session, h, e) < 0 ||
	    member_join_host(&session, h, e) < 0)
		return -1;
	print_result(&session, h);
	return 0;
}

/* Return 1 to use the cluster.yml, or 0 to use `s->direct`, which may then
 * borrow from `local`.  The order of precedence is an option, the cluster.yml
 * in the current directory, $ETCDCTL_ENDPOINTS, and the etcd of this host. */
static int choose_members(const struct cli *cli, struct member_flags *s,
                          struct distro_etcd *local, bool changes_members,
                          struct err *e)
{
	const char *direct = cli_first_typed(cli, changes_members
		? "start cacert cert key"
		: "cacert cert key user password-file");
	int found;

	if (cli_typed(cli, "endpoints") != NULL)
		return 0;
	if (cli_typed(cli, "cluster") || access(s->cluster.file, F_OK) == 0) {
		if (direct == NULL)
			return cluster_flags_check_file(cli, e) < 0 ? -1 : 1;
		return err_set(e, ERR_USAGE, "--%s needs --endpoints; without "
		               "it, the cluster.yml is used", direct);
	}
	if (s->direct.etcd.endpoints != NULL)
		return 0;
	found = local_etcd_connect(&s->direct.etcd, local, changes_members, e);
	if (found != 0)
		return found < 0 ? -1 : 0;
	(void)err_set(e, ERR_USAGE, "cluster.yml not found in the current "
	              "directory");
	return err_hint(e, "name it with --cluster, or give the --endpoints of "
	                "running members, with --cacert, --cert and --key");
}

/* Return the exit code of the first host that prints a list, or -1. */
static int list_with_ssh(const struct member_flags *s, struct err *e)
{
	const struct fleet_options o = cluster_flags_fleet(&s->cluster, false);
	AUTO(session_close) struct session session = SESSION_INIT;
	AUTO(buf_close) struct buf text = BUF_INIT(BUF_MAX_TEXT);
	AUTO(strvec_clear) struct strvec words = STRVEC_INIT;

	strvec_add(&words, "member");
	strvec_add(&words, "list");
	if (s->direct.json)
		strvec_add(&words, "--json");
	if (unmanaged_connect(&session, s->ssh.hosts, &o, e) < 0)
		return -1;
	for (size_t i = 0; i < session.fleet.count; i++) {
		struct fleet_host *h = &session.fleet.hosts[i];

		if (!h->up)
			continue;
		if (unmanaged_daemon_call(h, &words, &text, &h->err) == 0)
			return cli_print(&text, e);
		/* The list itself shows the problem. */
		if (text.len > 0)
			return cli_print(&text, e) < 0
			       ? -1 : err_exit_code(h->err.kind);
	}
	return fleet_failure(&session.fleet, ~0U, e);
}

/* With a cluster.yml, `cluster status` runs instead. */
static int cmd_member_list(struct cli *cli, struct err *e)
{
	struct member_flags s = *(const struct member_flags *)cli->options;
	struct distro_etcd local;
	int rc;

	if (s.ssh.hosts != NULL)
		return list_with_ssh(&s, e);
	rc = choose_members(cli, &s, &local, false, e);
	return rc == 0 ? member_replace_list(&s.direct, e) : rc;
}

const struct cli_cmd restore_cmd_member_list = {
	.name = "member list",
	.help = "list the etcd members and compare their data",
	.example = "P=/etc/kubernetes/pki/etcd\n"
	"lifeboat member list --endpoints https://10.0.0.11:2379 \\\n"
	"    --cacert $P/ca.crt --cert $P/server.crt --key $P/server.key",
	.text = "The command finds the etcd of this host, or uses --endpoints, "
	"and compares the cluster ID, leader and data of all members. A split "
	"brain or differing data gives exit code 3. With a cluster.yml, it is "
	"the same as 'lifeboat cluster status', which includes the members.",
	.opts = list_opts, .size = sizeof(struct member_flags),
	.run = cmd_member_list,
};

static int cmd_member_replace(struct cli *cli, struct err *e)
{
	struct member_flags s = *(const struct member_flags *)cli->options;
	struct distro_etcd local;
	int rc;

	if (cluster_flags_check_ssh(cli, e) < 0)
		return -1;
	rc = s.ssh.hosts != NULL ? 1 : choose_members(cli, &s, &local, true, e);
	if (rc == 1)
		return replace_on_host(&s, cli->args[0], e);
	return rc == 0 ? member_replace(&s.direct, cli->args[0], e) : -1;
}

const struct cli_cmd restore_cmd_member_replace = {
	.name = "member replace", .args = "MEMBER", .min_args = 1,
	.max_args = 1,
	.help = "replace a failed or damaged etcd member",
	.example = "lifeboat member replace 10.0.0.13\n"
	"lifeboat member replace cp3 --ssh cp1,cp2,cp3",
	.text = "The old member is removed. The new one joins as a learner and "
	"is promoted once it is in sync, while the cluster keeps running. The "
	"command refuses if too few members would remain. To resume an "
	"interrupted replacement, run it again.\n\n"
	"With a cluster.yml or --ssh, MEMBER is the address or name of a host; "
	"its data is moved aside and etcd is restarted there. For any other "
	"etcd, run the command on a healthy member or give --endpoints, with a "
	"member name, ID or peer URL as MEMBER. The command then prints how to "
	"start the new member, and waits for it.\n\n"
	"If --ssh includes empty hosts, they become kubeadm control plane "
	"nodes, with a copy of a surviving node's files and its backup daemon. "
	"MEMBER then lists one lost node or new host for each, separated by "
	"commas.",
	.opts = replace_opts, .size = sizeof(struct member_flags),
	.run = cmd_member_replace,
};

/* ---- lifeboat-restore member, which does both ---- */

static int refuse(const struct member_flags *s, bool has_file, struct err *e)
{
	if (has_file)
		return err_set(e, ERR_USAGE, "use --host to select a member of "
		               "the cluster in '%s', or --endpoints for any "
		               "other etcd cluster", s->cluster.file);
	(void)err_set(e, ERR_MISSING, "'%s' not found", s->cluster.file);
	return err_hint(e, "for a cluster without a cluster.yml, such as a "
	                "kubeadm cluster, pass --endpoints of the remaining "
	                "members with --cacert, --cert and --key");
}

static int cmd_member(struct cli *cli, struct err *e)
{
	const struct member_flags *s = cli->options;
	bool has_file = access(s->cluster.file, F_OK) == 0;
	const char *which = cli->n_args > 0 ? cli->args[0] : s->host;

	if (cluster_flags_check_ssh(cli, e) < 0)
		return -1;
	if (s->ssh.hosts != NULL || (cli->n_args == 0 && has_file))
		return replace_on_host(s, which, e);
	if (s->direct.etcd.endpoints == NULL)
		return refuse(s, has_file, e);
	if (which == NULL)
		return member_replace_list(&s->direct, e);
	return member_replace(&s->direct, which, e);
}

const struct cli_cmd restore_cmd_member = {
	.opts = replace_opts, .size = sizeof(struct member_flags),
	.run = cmd_member,
};
