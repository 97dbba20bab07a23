/* plan.c - `cluster plan`: show what `up` would deploy or change. */

#include "cluster/certs/pki.h"
#include "cluster/certs/state_file.h"
#include "cluster/certs/state_nodes.h"
#include "cluster/config/reservations.h"
#include "cluster/config/validate.h"
#include "cluster/hosts/reporter.h"
#include "cluster/plan/drift.h"
#include "cluster/plan/host_facts.h"
#include "cluster/plan/node_files.h"
#include "cluster/plan/redact.h"
#include "cluster/plan/upgrade_path.h"
#include "cluster/session/cluster_flags.h"
#include "provision/cmd/plan_inspect_files.h"
#include "provision/cmd/plan_migration.h"
#include "util/base/shown.h"
#include "util/formats/jsonout.h"

struct plan_flags {
	struct cluster_flags cluster;
	char *node_size, *running;
	bool json;
};

static const struct cli_opt opts[] = {
	{ .name = "node-size", CLI_FIELD(plan_flags, node_size),
	  .arg = "CPU,MEMORY,DISK",
	  .help = "show what a node of this size, such as \"32,64Gi,100Gi\", "
	  "can allocate to pods after the kubelet's reservations" },
	{ .name = "running", CLI_LIST_FIELD(plan_flags, running),
	  .arg = "FILE,...",
	  .help = "show what would change on existing hosts; each FILE has the "
	  "output of 'docker inspect $(docker ps -aq)' on one host, or is a "
	  "directory of such .json files" },
	{ CLI_GROUP(cluster_flags, plan_flags, cluster) },
	{ CLI_JSON(plan_flags) },
	{ .name = NULL },
};

#define GIB 1073741824.0

struct plan {
	const struct plan_flags *s;
	struct config c;
	struct k8s_release k;
	struct state state;             /* empty when there is none */
	struct plan_host *hosts;        /* NULL without --running */
	struct pki_changes certs;
	char no_state[STATE_FILE_PATH];  /* the missing file, or "" */
	struct version runs;            /* the running version, or "" */
	struct strvec steps;            /* upgrade path to the target version */
	size_t compared;                /* nodes with running containers */
	size_t drift[DRIFT_COUNT];      /* their containers, by verdict */
	struct reservations_size left;  /* allocatable on a --node-size node */
	struct err none_left;           /* set if nothing is allocatable */
};

/* ---- desired containers ---- */

static const char *const kinds[] = {
	[DESIRED_POD] = "static pod", [DESIRED_SERVICE] = "service",
	[DESIRED_DAEMON_SET] = "DaemonSet",
};

static void print_node(const struct config_node *n, const struct desired *d)
{
	char roles[CONFIG_ROLES_TEXT];

	config_roles_text(n->roles, roles);
	(void)printf("%s  (%s)\n", n->address, roles);
	for (size_t i = 0; i < d->count; i++)
		if (d->list[i].kind == DESIRED_CONTAINER)
			(void)printf("  %-24s %s\n", d->list[i].name,
			             d->list[i].image);
		else
			(void)printf("  %-24s %s%s(%s)\n", d->list[i].name,
			             d->list[i].image,
			             d->list[i].image[0] != '\0' ? " " : "",
			             kinds[d->list[i].kind]);
}

/* Append the list, with values that may be secret redacted. */
static void append_texts(struct jsonout *o, const char *key,
                         const struct strvec *t)
{
	jsonout_list(o, key);
	for (size_t i = 0; i < t->count; i++)
		jsonout_fmt(o, NULL, "%.*s",
		            (int)redact_shown(t->list[i]), t->list[i]);
	jsonout_end(o);
}

static void append_container(struct jsonout *o,
                             const struct desired_container *c)
{
	jsonout_object(o, NULL);
	jsonout_str(o, "name", c->name);
	if (c->kind != DESIRED_CONTAINER)
		jsonout_str(o, "kind", kinds[c->kind]);
	jsonout_str(o, "image", c->image);
	append_texts(o, "entrypoint", &c->entrypoint);
	append_texts(o, "args", &c->args);
	append_texts(o, "env", &c->env);
	append_texts(o, "binds", &c->binds);
	jsonout_str(o, "volumesFrom", c->volumes_from);
	jsonout_str(o, "user", c->user);
	jsonout_bool(o, "hostNetwork", c->host_network);
	jsonout_bool(o, "hostPid", c->host_pid);
	jsonout_bool(o, "privileged", c->privileged);
	jsonout_str(o, "restart", c->runs ? "always" : "no");
	jsonout_str(o, "health", c->health);
	jsonout_end(o);
}

static void append_file(struct jsonout *o, const struct config *c,
                        const struct node_files_entry *f)
{
	static const char *const from[] = {
		NULL, "certificate", "key", "encryption keys", "cluster.yml",
		"state", "certificate", "public key", "certificate and key",
	};

	jsonout_object(o, NULL);
	jsonout_fmt(o, "path", "%s%s", config_prefix(c), f->path);
	jsonout_str(o, "mode", f->secret ? "0600" : "0644");
	jsonout_str_if_set(o, "owner", f->owner);
	if (from[f->kind] != NULL)
		jsonout_str(o, "from", from[f->kind]);
	jsonout_str_if_set(o, "name", f->name);
	if (f->kind == NODE_FILES_TEXT && !f->secret)
		jsonout_str(o, "text", f->text.data);
	jsonout_end(o);
}

/* ---- drift ---- */

/* Print the containers that would change. */
static void print_drift(const struct config_node *n, const struct drift *d)
{
	if (d->count == d->counts[DRIFT_SAME])
		return;
	(void)printf("%s\n", n->address);
	for (size_t i = 0; i < d->count; i++) {
		const struct drift_item *c = &d->list[i];

		if (c->verdict == DRIFT_SAME)
			continue;
		(void)printf("  %s %s%s\n", c->name, drift_action(c->verdict),
		             c->reasons.count > 0 ? ":" : "");
		for (size_t k = 0; k < c->reasons.count; k++)
			(void)printf("    %s\n",
			             SHOWN_NAME(c->reasons.list[k]));
	}
}

static void print_sum(const struct plan *p)
{
	size_t same = p->drift[DRIFT_SAME], total = 0;

	for (int i = 0; i < DRIFT_COUNT; i++)
		total += p->drift[i];
	if (same == total)
		(void)printf("all %zu containers are unchanged", total);
	else
		(void)printf("%zu of %zu containers are unchanged", same,
		             total);
	if (p->compared < p->c.count)
		(void)printf("; %zu of %zu nodes were compared", p->compared,
		             p->c.count);
	(void)printf("\n");
}

static void append_drift(struct jsonout *o, const struct drift *d)
{
	jsonout_list(o, "running");
	for (size_t i = 0; i < d->count; i++) {
		const struct drift_item *c = &d->list[i];

		jsonout_object(o, NULL);
		jsonout_str(o, "name", c->name);
		jsonout_str(o, "verdict", drift_word(c->verdict));
		jsonout_strings(o, "reasons", &c->reasons);
		jsonout_end(o);
	}
	jsonout_end(o);
}

static void append_sum(struct jsonout *o, const struct plan *p)
{
	jsonout_object(o, "running");
	jsonout_u64(o, "nodes", p->compared);
	for (int i = 0; i < DRIFT_COUNT; i++)
		jsonout_u64(o, drift_word((enum drift_verdict)i), p->drift[i]);
	jsonout_end(o);
}

/* ---- each node ---- */

/* `drift` is NULL if the running containers are unknown. */
static int append_node(struct jsonout *o, const struct plan *p, size_t node,
                       const struct desired *d, const struct drift *drift,
                       struct err *e)
{
	AUTO(node_files_clear) struct node_files files = NODE_FILES_INIT;
	const struct config_node *n = &p->c.nodes[node];

	if (node_files_list(&p->c, &p->k, node, d, &files, e) < 0)
		return -1;
	jsonout_object(o, NULL);
	jsonout_str(o, "address", n->address);
	jsonout_str(o, "internalAddress", n->internal);
	jsonout_str(o, "name", n->name);
	state_nodes_put_roles(o, "roles", n->roles);
	jsonout_list(o, "containers");
	for (size_t i = 0; i < d->count; i++)
		append_container(o, &d->list[i]);
	jsonout_end(o);
	jsonout_list(o, "files");
	for (size_t i = 0; i < files.count; i++)
		append_file(o, &p->c, &files.list[i]);
	jsonout_end(o);
	if (drift != NULL)
		append_drift(o, drift);
	jsonout_end(o);
	return 0;
}

/* Print node number `i`, or append it to `o` when that is not NULL. */
static int plan_node(struct plan *p, size_t i, struct jsonout *o, struct err *e)
{
	bool known = p->hosts != NULL && p->hosts[i].file != NULL;
	AUTO(desired_clear) struct desired d = { .count = 0 };
	AUTO(drift_clear) struct drift drift = DRIFT_INIT;

	if (known)
		host_facts_by_containers(&p->c.nodes[i].host,
		                         &p->hosts[i].running);
	if (desired_node(&p->c, &p->k, i, &d, e) < 0 ||
	    (known && drift_compare(&d, &p->hosts[i].running, &drift, e) < 0))
		return -1;
	p->compared += known;
	for (int k = 0; k < DRIFT_COUNT; k++)
		p->drift[k] += drift.counts[k];
	if (o != NULL)
		return append_node(o, p, i, &d, known ? &drift : NULL, e);
	if (known)
		print_drift(&p->c.nodes[i], &drift);
	else if (p->hosts == NULL)
		print_node(&p->c.nodes[i], &d);
	return 0;
}

/* ---- the state and the running version ---- */

static int read_state(struct plan *p, const char *file, struct err *e)
{
	char path[STATE_FILE_PATH];

	if (state_file_read(file, &p->state, path, e) == 0)
		return 0;
	if (e->kind != ERR_MISSING)
		return -1;
	/* Running hosts have certificates, which cannot be compared without the
	 * state. */
	if (p->hosts != NULL)
		STR_COPY(p->no_state, path);
	return 0;
}

static void find_version(struct plan *p, const char *file)
{
	static const struct reporter reporter = { .json = false };
	struct observed_container list[K8S_RELEASE_PARTS];
	const struct observed runs = {
		.list = list,
		.count = plan_inspect_files_parts(p->hosts, &p->c, list),
	};
	const struct observed_container *api =
		observed_find(&runs, "kube-apiserver");
	char warning[K8S_RELEASE_UNTESTED];
	struct err why = ERR_INIT;

	if (p->state.engine == ENGINE_RKE)
		k8s_release_keep_engine(&p->k, &p->c, p->state.kubernetes);
	k8s_release_keep_etcd(&p->k, &p->c, p->state.kubernetes,
	                      p->state.etcd_tag);
	k8s_release_take_running(&p->k, &p->c, &runs, p->state.kubernetes);
	/* The state records the version that `up` last deployed. */
	if ((api != NULL && version_of_image(api->image, &p->runs)) ||
	    version_parse(p->state.kubernetes, &p->runs))
		upgrade_path_list(&p->runs, &p->k.version, &p->steps);
	if (k8s_release_warning(&p->k, warning))
		reporter_warn(&reporter, file, "%s", warning);
	if (k8s_release_check_etcd(&p->k, &p->c, &why) < 0)
		reporter_warn(&reporter, file, "%s", ERR_TEXT(&why));
}

static void print_steps(const struct plan *p)
{
	if (p->runs.text[0] != '\0' &&
	    upgrade_path_lowers(&p->runs, &p->k.version))
		(void)printf("warning: 'up' refuses to downgrade Kubernetes "
		             "from %s to %s\n",
		             p->runs.text, p->k.version.text);
	if (p->steps.count == 0)
		return;
	(void)printf("upgrade path from Kubernetes %s%s:\n", p->runs.text,
	             p->steps.count > 1 ? "; run 'up' for each version in turn"
	             : "");
	for (size_t i = 0; i < p->steps.count; i++)
		(void)printf("  %s\n", p->steps.list[i]);
}

/* ---- certificates ---- */

/* Find the certificates that `up` would issue. */
static int find_certs(struct plan *p, struct err *e)
{
	if (p->no_state[0] != '\0')
		return 0;
	pki_configure(&p->state, &p->c);
	return pki_update(&p->state, &p->c, CERT_RSA_2048,
	                  clock_wall_ns() / CLOCK_NS, false, &p->certs, e);
}

static void print_certs(const struct plan *p)
{
	const struct pki_changes *c = &p->certs;

	if (p->no_state[0] != '\0')
		(void)printf("certificates were not compared: '%s' not found\n",
		             p->no_state);
	else if (p->hosts == NULL || c->count > 0)
		(void)printf("certificates to issue: %zu\n", c->count);
	for (size_t i = 0; i < c->count; i++)
		(void)printf("  %-34s %s\n", c->list[i].name, c->list[i].why);
}

/* ---- allocatable resources ---- */

/* A node with nothing allocatable causes a warning, not an error. */
static int find_left(struct plan *p, struct err *e)
{
	struct reservations_size node;

	if (p->s->node_size == NULL)
		return 0;
	if (reservations_parse_size(p->s->node_size, &node, e) < 0)
		return -1;
	if (reservations_allocatable(&p->c, &node, &p->left, &p->none_left) < 0)
		p->left = (struct reservations_size){ .cpu = 0 };
	return 0;
}

static void print_left(const struct plan *p)
{
	if (p->none_left.kind != ERR_NONE)
		(void)printf("warning: on a node with %s: %s\n",
		             p->s->node_size, ERR_TEXT(&p->none_left));
	else
		(void)printf("allocatable on a node with %s: %.4g cores, %.4g "
		             "Gi of memory, %.4g Gi of disk\n", p->s->node_size,
		             (double)p->left.cpu / 1000,
		             (double)p->left.memory / GIB,
		             (double)p->left.storage / GIB);
}

static void append_left(struct jsonout *o, const struct plan *p)
{
	jsonout_object(o, "allocatable");
	jsonout_str(o, "nodeSize", p->s->node_size);
	jsonout_i64(o, "milliCores", p->left.cpu);
	jsonout_i64(o, "memoryBytes", p->left.memory);
	jsonout_i64(o, "diskBytes", p->left.storage);
	jsonout_str(o, "warning", p->none_left.kind == ERR_NONE ? NULL
	            : ERR_TEXT(&p->none_left));
	jsonout_end(o);
}

/* Warn of memory limits that are too low for what systemd runs on a host. */
static void report_limits(const struct plan *p, struct jsonout *o)
{
	struct reservations_limit all[RESERVATIONS_LIMITS];
	int n = reservations_limits_on(&p->c, NULL, all);
	char text[300];

	if (o != NULL)
		jsonout_list(o, "warnings");
	for (int i = 0; i < n; i++) {
		if (!reservations_is_tight(&all[i], text))
			continue;
		if (o != NULL)
			jsonout_fmt(o, NULL, "%s: %s", all[i].flag, text);
		else
			(void)printf("warning: %s: %s\n", all[i].flag, text);
	}
	if (o != NULL)
		jsonout_end(o);
}

/* ---- the command ---- */

static int print_json(struct plan *p, struct err *e)
{
	AUTO(buf_close) struct buf text = BUF_INIT((size_t)256 << 20);
	struct jsonout o = JSONOUT_INIT(&text, 1);

	jsonout_object(&o, NULL);
	jsonout_str(&o, "kubernetesVersion", p->k.version.text);
	jsonout_str(&o, "engine", engine_id_name(p->k.engine));
	jsonout_strings(&o, "upgrades", &p->steps);
	jsonout_list(&o, "nodes");
	for (size_t i = 0; i < p->c.count; i++)
		if (plan_node(p, i, &o, e) < 0)
			return -1;
	jsonout_end(&o);
	if (p->hosts != NULL)
		append_sum(&o, p);
	if (p->no_state[0] != '\0')
		jsonout_str(&o, "certificates", NULL);
	else
		pki_changes_put(&p->certs, "certificates", &o);
	if (p->s->node_size != NULL)
		append_left(&o, p);
	report_limits(p, &o);
	jsonout_end(&o);
	return cli_print(&text, e);
}

static int print_text(struct plan *p, struct err *e)
{
	for (size_t i = 0; i < p->c.count; i++)
		if (plan_node(p, i, NULL, e) < 0)
			return -1;
	print_steps(p);
	print_certs(p);
	report_limits(p, NULL);
	if (p->s->node_size != NULL)
		print_left(p);
	if (p->hosts != NULL)
		print_sum(p);
	return 0;
}

/* A state without a version belongs to a cluster that does not exist yet. */
static bool changes_engine(const struct plan *p)
{
	return p->hosts == NULL && p->state.kubernetes[0] != '\0' &&
	       p->k.engine != p->state.engine;
}

static int run(struct plan *p, struct err *e)
{
	const char *file = p->s->cluster.file;

	if (validate_read(file, &p->c, e) < 0 ||
	    k8s_release_open(&p->k, &p->c, e) < 0 ||
	    (p->s->running != NULL &&
	     plan_inspect_files_read(p->s->running, &p->c, &p->hosts, e) < 0) ||
	    read_state(p, file, e) < 0)
		return -1;
	find_version(p, file);
	if (find_certs(p, e) < 0 || find_left(p, e) < 0)
		return -1;
	if (changes_engine(p))
		return plan_migration_print(&p->s->cluster, p->s->json, e);
	return p->s->json ? print_json(p, e) : print_text(p, e);
}

static int cmd_plan(struct cli *cli, struct err *e)
{
	struct plan p = {
		.s = cli->options, .c = CONFIG_INIT, .k = K8S_RELEASE_INIT,
		.state = STATE_INIT, .certs = PKI_CHANGES_INIT,
		.none_left = ERR_INIT, .steps = STRVEC_INIT,
	};
	int rc = run(&p, e);

	plan_inspect_files_clear(p.hosts, &p.c);
	state_clear(&p.state);
	pki_changes_clear(&p.certs);
	strvec_clear(&p.steps);
	k8s_release_close(&p.k);
	config_clear(&p.c);
	return rc;
}

const struct cli_cmd provision_cmd_plan = {
	.name = "cluster plan",
	.help = "show what each node would run",
	.example = "lifeboat cluster plan --json",
	.text = "The containers of each node are computed from cluster.yml, as "
	"RKE would. --json prints all arguments, variables and mounts, except "
	"for values that may be secret. No host is contacted unless 'engine: "
	"kubeadm' was added or removed. In that case the output shows the "
	"migration steps for each host, and anything that blocks them (exit "
	"code 4).\n\n"
	"With --running, the output shows how the existing containers differ, "
	"and why; the order of flags is ignored. A replaced container keeps "
	"its data, which is stored on the host. If a file does not identify "
	"its node, give it as ADDRESS=FILE.",
	.opts = opts, .size = sizeof(struct plan_flags), .run = cmd_plan,
};
