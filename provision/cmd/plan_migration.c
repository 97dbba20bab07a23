/* plan_migration.c - the plan for a migration to kubeadm or a rollback to
 * RKE. */
#include "provision/cmd/plan_migration.h"

#include "cluster/config/kubeadm.h"
#include "cluster/engine/runtime_switch.h"
#include "cluster/migrate/migrate.h"
#include "cluster/migrate/precheck.h"
#include "util/formats/jsonout.h"

static const char *change_of(const struct migrate *h,
                             const struct desired_container *d)
{
	static const char *const to_kubeadm[] = {
		[DESIRED_POD] = "becomes a static pod",
		[DESIRED_SERVICE] = "becomes a systemd service",
		[DESIRED_DAEMON_SET] = "becomes a pod of kubeadm's DaemonSet",
	};

	if (h->way == MIGRATE_TO_KUBEADM)
		return to_kubeadm[d->kind];
	if (desired_is_component(d->name) || strcmp(d->name, "kube-proxy") == 0)
		return "becomes a container again";
	return NULL;
}

static int list_steps(const struct migrate *h, const struct fleet_host *host,
                      struct strvec *out, struct err *e)
{
	const struct session *session = h->session;
	struct engine_cluster cluster = session_for_engine(session);
	const char *runtime =
		kubeadm_is_docker(runtime_switch_of(cluster, host->node))
		? "Docker" : "containerd";
	AUTO(desired_clear) struct desired d = { .count = 0 };
	int rc = desired_node(&session->c, &session->k, host->number, &d, e);

	for (size_t i = 0; rc == 0 && i < d.count; i++)
		if (change_of(h, &d.list[i]) != NULL)
			strvec_add(out, "%s %s", d.list[i].name,
			           change_of(h, &d.list[i]));
	if (runtime_switch_changes(cluster, host))
		strvec_add(out,
		           "the node is drained, and its pods restart in %s",
		           runtime);
	else if (host->up)
		strvec_add(out, "its pods keep running in %s", runtime);
	return rc < 0 ? -1 : strvec_check(out, e);
}

static void list_for_all(const struct migrate *h, struct strvec *out)
{
	strvec_add(out, "a snapshot is taken first; the hosts are then "
	           "converted one at a time and keep their data");
	if (h->way == MIGRATE_ROLLBACK)
		return;
	if (!h->session->c.etcd_ca)
		strvec_add(out, "etcd gets a dedicated CA and no longer "
		           "accepts other certificates");
	if (config_find(&h->session->c, "services.kube-api.extra_args."
	                "anonymous-auth") == NULL)
		strvec_add(out, "the API servers allow anonymous health and "
		           "version requests, as is the kubeadm default");
	strvec_add(out, "RKE's stopped containers are kept until 'lifeboat "
	           "cluster finish-migration'");
}

static void print_steps(const char *heading, const struct strvec *steps)
{
	(void)printf("%s\n", heading);
	for (size_t i = 0; i < steps->count; i++)
		(void)printf("  %s\n", steps->list[i]);
}

static int print_text(const struct migrate *h, const struct diag *notes,
                      struct err *e)
{
	const struct fleet *f = &h->session->fleet;
	AUTO(strvec_clear) struct strvec steps = STRVEC_INIT;

	list_for_all(h, &steps);
	print_steps(h->way == MIGRATE_TO_KUBEADM
	            ? "migration from RKE to kubeadm"
	            : "rollback from kubeadm to RKE", &steps);
	for (size_t i = 0; i < f->count; i++) {
		strvec_clear(&steps);
		if (list_steps(h, &f->hosts[i], &steps, e) < 0)
			return -1;
		print_steps(f->hosts[i].node->address, &steps);
	}
	for (size_t i = 0; i < notes->count; i++)
		(void)printf("%s: %s: %s\n", diag_word(notes->items[i].level),
		             notes->items[i].path, notes->items[i].text);
	if (notes->errors == 0)
		(void)printf("no blocking problems found\n");
	return 0;
}

static int print_json(const struct migrate *h, const struct diag *notes,
                      struct err *e)
{
	AUTO(buf_close) struct buf text = BUF_INIT(BUF_MAX_STATE);
	struct jsonout o = JSONOUT_INIT(&text, 1);
	const struct fleet *f = &h->session->fleet;
	AUTO(strvec_clear) struct strvec steps = STRVEC_INIT;

	jsonout_object(&o, NULL);
	jsonout_str(&o, "kubernetesVersion", h->session->k.version.text);
	jsonout_str(&o, "engine", engine_id_name(h->session->k.engine));
	jsonout_object(&o, "handover");
	list_for_all(h, &steps);
	jsonout_strings(&o, "steps", &steps);
	jsonout_list(&o, "hosts");
	for (size_t i = 0; i < f->count; i++) {
		strvec_clear(&steps);
		if (list_steps(h, &f->hosts[i], &steps, e) < 0)
			return -1;
		jsonout_object(&o, NULL);
		jsonout_str(&o, "address", f->hosts[i].node->address);
		jsonout_strings(&o, "steps", &steps);
		jsonout_end(&o);
	}
	jsonout_end(&o);
	diag_put(notes, "notes", &o);
	jsonout_end(&o);
	jsonout_end(&o);
	return cli_print(&text, e);
}

int plan_migration_print(const struct cluster_flags *cluster, bool json,
                         struct err *e)
{
	const struct fleet_options o = cluster_flags_fleet(cluster, false);
	AUTO(session_close) struct session session = SESSION_INIT;
	AUTO(migrate_clear) struct migrate h = MIGRATE_INIT;
	AUTO(diag_clear) struct diag notes = DIAG_INIT;
	int rc;

	session.may_migrate = true;
	if (session_open(&session, cluster->file, &o, e) < 0 ||
	    k8s_release_check(&session.k, e) < 0 ||
	    migrate_find(&h, &session, e) < 0)
		return -1;
	/* Plan a migration even if no host with RKE's containers is
	 * reachable. */
	if (session.k.engine == ENGINE_KUBEADM)
		h.way = MIGRATE_TO_KUBEADM;
	if (migrate_is_new(&h) && precheck_find(&session, &notes, e) < 0)
		return -1;
	rc = json ? print_json(&h, &notes, e) : print_text(&h, &notes, e);
	if (rc < 0 || notes.errors == 0)
		return rc;
	return err_set(e, ERR_REFUSED,
	               "'up' would refuse because of the %s above",
	               notes.errors == 1 ? "error" : "errors");
}
