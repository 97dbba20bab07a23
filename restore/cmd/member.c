/* member.c - `member list` and `member replace`. */
#include "restore/cmd/commands.h"

#include <stdio.h>
#include <unistd.h>

#include "cluster/certs/state_file.h"
#include "cluster/engine/component.h"
#include "cluster/rollout/member_join.h"
#include "cluster/rollout/rollout_steps.h"
#include "restore/member/local_etcd.h"
#include "restore/member/member_nodes.h"
#include "restore/member/member_replace.h"
#include "util/base/interrupt.h"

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
	    unmanaged_preflight(u, e) < 0 || member_join_unmanaged(u, h, e) < 0)
		return -1;
	print_result(u->session, h);
	return 0;
}

static int replace_unmanaged(const struct settings *s, const char *name,
                             struct session *session,
                             const struct fleet_options *o, struct err *e)
{
	struct unmanaged u = UNMANAGED_INIT;
	int rc = unmanaged_lock(&u, session, s->ssh, s->lost, o, e);

	if (rc == 0)
		rc = member_nodes_add(&u, name, s->addresses, e);
	if (rc == 0)
		rc = rejoin(&u, name, e);
	else if (rc > 0 && s->json)
		reporter_end(&session->events, NULL, "done");
	else if (rc > 0)
		(void)printf("the cluster has %u control plane nodes; add any "
		             "new addresses to the API's load balancer\n",
		             fleet_count(&session->fleet, CONFIG_CONTROL));
	unmanaged_close(&u);
	return rc < 0 ? -1 : 0;
}

static int replace_managed(const struct settings *s, const char *name,
                           struct session *session,
                           const struct fleet_options *o, struct err *e)
{
	struct fleet_host *h = NULL;

	if (session_open(session, s->cluster_yml, o, e) < 0 ||
	    session_etcd_host(session, name, &h, e) < 0 ||
	    choose_etcd(session, h, e) < 0 || prepare(session, h, e) < 0 ||
	    member_join_host(session, h, e) < 0)
		return -1;
	print_result(session, h);
	return 0;
}

/* Replace a member on a host of --ssh or of the cluster.yml. */
static int replace_on_host(const struct settings *s, const char *name,
                           struct err *e)
{
	const struct fleet_options o = {
		.stop = interrupt_by_signal(),
		.accept_new = s->accept_new_hosts,
		.changes = true,
	};
	struct session session = SESSION_INIT;
	struct lock lock = LOCK_INIT;
	int rc = -1;

	if (name == NULL)
		return err_set(e, ERR_USAGE, "no member given: specify the "
		               "address or name of its host");
	session.events.json = s->json;
	if (s->ssh != NULL)
		rc = replace_unmanaged(s, name, &session, &o, e);
	else if (state_file_lock(s->cluster_yml, &lock, e) == 0)
		rc = replace_managed(s, name, &session, &o, e);
	session_close(&session);
	lock_drop(&lock);
	return rc;
}

/* Return 1 to use the cluster.yml, or 0 to use `s->etcd`, which may then borrow
 * from `local`.  The order of precedence is an option, the cluster.yml in the
 * current directory, $ETCDCTL_ENDPOINTS, and the etcd of this host. */
static int choose_members(struct settings *s, struct distro_etcd *local,
                          bool changes_members, struct err *e)
{
	const char *direct = cli_first_typed(s->cli, changes_members
		? "start cacert cert key"
		: "cacert cert key user password-file");
	int found;

	if (cli_typed(s->cli, "endpoints") != NULL)
		return 0;
	if (cli_typed(s->cli, "cluster") || access(s->cluster_yml, F_OK) == 0) {
		if (direct == NULL)
			return settings_check_cluster(s, e) < 0 ? -1 : 1;
		return err_set(e, ERR_USAGE, "--%s needs --endpoints; without "
		               "it, the cluster.yml is used", direct);
	}
	if (s->etcd.endpoints != NULL)
		return 0;
	found = local_etcd_connect(&s->etcd, local, changes_members, e);
	if (found != 0)
		return found < 0 ? -1 : 0;
	(void)err_set(e, ERR_USAGE, "cluster.yml not found in the current "
	              "directory");
	return err_hint(e, "name it with --cluster, or give the --endpoints of "
	                "running members, with --cacert, --cert and --key");
}

/* With a cluster.yml, `cluster status` runs instead. */
int restore_cmd_member_list(void *config, int argc, char **argv)
{
	struct settings s = *(const struct settings *)config;
	struct distro_etcd local;
	struct err e = ERR_INIT;
	int rc = choose_members(&s, &local, false, &e);

	(void)argc;
	(void)argv;
	if (rc == 0)
		rc = member_replace_list(&s, &e);
	return rc < 0 ? restore_fail(&e) : rc;
}

int restore_cmd_member_replace(void *config, int argc, char **argv)
{
	struct settings s = *(const struct settings *)config;
	struct distro_etcd local;
	struct err e = ERR_INIT;
	int rc = settings_check_ssh(&s, &e);

	(void)argc;
	if (rc == 0)
		rc = s.ssh != NULL ? 1 : choose_members(&s, &local, true, &e);
	if (rc == 1)
		rc = replace_on_host(&s, argv[0], &e);
	else if (rc == 0)
		rc = member_replace(&s, argv[0], &e);
	return rc < 0 ? restore_fail(&e) : rc;
}

/* ---- lifeboat-restore member, which does both ---- */

static int refuse(const struct settings *s, bool has_file, struct err *e)
{
	if (has_file)
		return err_set(e, ERR_USAGE, "use --host to select a member of "
		               "the cluster in '%s', or --endpoints for any "
		               "other etcd cluster", s->cluster_yml);
	(void)err_set(e, ERR_MISSING, "'%s' not found", s->cluster_yml);
	return err_hint(e, "for a cluster without a cluster.yml, such as a "
	                "kubeadm cluster, pass --endpoints of the remaining "
	                "members with --cacert, --cert and --key");
}

int restore_cmd_member(void *config, int argc, char **argv)
{
	const struct settings *s = config;
	bool has_file = access(s->cluster_yml, F_OK) == 0;
	const char *which = argc > 0 ? argv[0] : s->host;
	struct err e = ERR_INIT;
	int rc;

	if (settings_check_ssh(s, &e) < 0)
		rc = -1;
	else if (s->ssh != NULL || (argc == 0 && has_file))
		rc = replace_on_host(s, which, &e);
	else if (s->etcd.endpoints == NULL)
		rc = refuse(s, has_file, &e);
	else if (which == NULL)
		rc = member_replace_list(s, &e);
	else
		rc = member_replace(s, which, &e);
	return rc < 0 ? restore_fail(&e) : rc;
}
