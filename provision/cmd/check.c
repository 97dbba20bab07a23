/* check.c - `cluster check`: validate a cluster.yml and, optionally, its
 * hosts. */

#include "cluster/certs/state_file.h"
#include "cluster/config/validate.h"
#include "cluster/plan/custom_files_plan.h"
#include "cluster/plan/k8s_release.h"
#include "cluster/preflight/preflight.h"
#include "cluster/session/cluster_flags.h"
#include "cluster/session/custom_files.h"
#include "util/base/clock.h"
#include "util/formats/jsonout.h"

struct cluster_check_flags {
	struct cluster_flags cluster;
	bool hosts, json;
};

static const struct cli_opt opts[] = {
	{ .name = "hosts", CLI_FIELD(cluster_check_flags, hosts),
	  .help = "also connect to the hosts and check their disks, clocks, "
	  "ports and other prerequisites" },
	{ CLI_GROUP(cluster_flags, cluster_check_flags, cluster) },
	{ CLI_JSON(cluster_check_flags) },
	{ .name = NULL },
};

enum { SOON_S = 90 * 86400 };

/* Print the snapshot schedule, which RKE derives from two sets of keys. */
static void print_snapshots(const struct config *c)
{
	long long hours = config_number(
		c, "services.etcd.backup_config.interval_hours");

	if (config_find(c, "services.etcd.external_urls") != NULL)
		(void)printf("  snapshots   none (external etcd)\n");
	else if (!config_bool(c, "services.etcd.snapshot"))
		(void)printf("  snapshots   none\n");
	else if (config_find(c, "services.etcd.backup_config") != NULL)
		(void)printf("  snapshots   every %lldh, kept for %lldh\n",
		             hours, hours * config_number(c,
		             "services.etcd.backup_config.retention"));
	else
		(void)printf("  snapshots   every %s, kept for %s\n",
		             config_text(c, "services.etcd.creation"),
		             config_text(c, "services.etcd.retention"));
}

static void print_text(const char *file, const struct config *c,
                       const struct diag *n)
{
	struct version v;

	for (size_t i = 0; i < n->count; i++) {
		const struct diag_item *m = &n->items[i];

		(void)printf("%s:", file);
		if (m->line > 0)
			(void)printf("%u:%u:", m->line, m->column);
		(void)printf(" %s: %s%s%s\n", diag_word(m->level), m->path,
		             m->path[0] == '\0' ? "" : ": ", m->text);
	}
	(void)printf("%s: %zu error%s, %zu warning%s\n", file, n->errors,
	             n->errors == 1 ? "" : "s", n->warnings,
	             n->warnings == 1 ? "" : "s");
	(void)printf("  nodes       %zu: ", c->count);
	for (unsigned i = 0; i < CONFIG_ROLES; i++)
		(void)printf("%s%u %s", i > 0 ? ", " : "",
		             config_count(c, 1U << i), config_role_word(i));
	(void)printf("\n");
	(void)printf("  kubernetes  %s\n", version_of(c, &v, NULL) ? v.text
	             : "not specified; the running version is used");
	print_snapshots(c);
}

static int print_json(const char *file, const struct config *c,
                      const struct diag *n, struct err *e)
{
	struct buf text = BUF_INIT(BUF_MAX_RPC);
	struct jsonout o = JSONOUT_INIT(&text, 1);
	struct version v;

	jsonout_object(&o, NULL);
	jsonout_str(&o, "file", file);
	jsonout_bool(&o, "ok", n->errors == 0);
	jsonout_str(&o, "kubernetesVersion",
	            version_of(c, &v, NULL) ? v.text : NULL);
	jsonout_u64(&o, "nodes", c->count);
	for (unsigned i = 0; i < CONFIG_ROLES; i++)
		jsonout_u64(&o, config_role_word(i), config_count(c, 1U << i));
	jsonout_u64(&o, "errors", n->errors);
	jsonout_u64(&o, "warnings", n->warnings);
	diag_put(n, "notes", &o);
	jsonout_end(&o);
	return cli_print(&text, e);
}

/* Warn of an unknown version, as `plan` does, at the line that sets it. A
 * missing version is only reported if the hosts were `asked`. */
static void warn_of_version(const struct config *c, const struct k8s_release *k,
                            bool asked, struct diag *n)
{
	const struct yaml_node *at = NULL;
	struct version v;
	char warning[K8S_RELEASE_UNTESTED];

	if (!k8s_release_warning(k, warning))
		return;
	(void)version_of(c, &v, &at);
	if (at != NULL)
		diag_add(n, DIAG_WARNING, at->line, at->column, at->key,
		         "%s", warning);
	else if (asked)
		diag_add(n, DIAG_WARNING, 0, 0, "", "%s", warning);
}

static int check_version(const struct config *c, struct diag *n, struct err *e)
{
	AUTO(k8s_release_close) struct k8s_release k = K8S_RELEASE_INIT;
	struct err why = ERR_INIT;

	if (k8s_release_open(&k, c, e) < 0)
		return -1;
	warn_of_version(c, &k, false, n);
	/* Without the state file, the default image is only that of a new
	 * cluster. */
	if (k8s_release_check_etcd(&k, c, &why) < 0)
		diag_add(n, k.etcd_tag[0] == '\0' ? DIAG_ERROR : DIAG_WARNING,
		         0, 0, "", "%s", ERR_TEXT(&why));
	return 0;
}

/* Warn if a file that contains keys is accessible to other users. */
static void check_readers(const char *path, struct diag *n)
{
	struct stat st;

	if (stat(path, &st) == 0 && (st.st_mode & 077) != 0)
		diag_add(n, DIAG_WARNING, 0, 0, "", "others can read the keys "
		         "in '%s': run 'chmod 600 %s'", path, path);
}

/* Check that the state has the custom encryption configuration that cluster.yml
 * names. No other custom file can be checked without contacting the hosts. */
static int check_encryption(const struct config *c, const struct state *s,
                            struct diag *n, struct err *e)
{
	struct custom_files_plan_request r = CUSTOM_FILES_PLAN_REQUEST_INIT;
	AUTO(k8s_release_close) struct k8s_release k = K8S_RELEASE_INIT;
	int rc;

	if (n->errors > 0 || state_custom_files_encryption(&s->files) != NULL ||
	    config_find(c, "services.kube-api.extra_args."
	                "encryption-provider-config") == NULL)
		return 0;
	rc = k8s_release_open(&k, c, e);
	for (size_t i = 0; rc == 0 && i < c->count; i++) {
		rc = custom_files_plan_request(c, &k, i, &r, e);
		strvec_clear(&r.words);
	}
	if (rc == 0 && r.encryption[0] != '\0')
		diag_add(n, DIAG_WARNING, 0, 0, "", "%.199s is not saved in "
		         "the cluster state, so Secrets cannot be recovered "
		         "from a snapshot: run 'lifeboat cluster up'",
		         r.encryption);
	return rc;
}

/* Only RKE puts the certificates for an external etcd into the state. */
static void check_external_etcd(const struct config *c, const struct state *s,
                                struct diag *n)
{
	static const char key[] = "services.etcd.external_urls";
	const struct yaml_node *at = config_find(c, key);

	if (at != NULL && (state_get(s, "kube-etcd-client") == NULL ||
	                   state_get(s, "kube-etcd-client-ca") == NULL))
		diag_add(n, DIAG_ERROR, at->line, at->column, key, "the "
		         "cluster state has no certificates for this etcd; "
		         "an external etcd requires RKE's cluster.rkestate");
}

/* Warn of certificates that expire within 90 days. */
static int check_keys(const char *file, const struct config *c, struct diag *n,
                      struct err *e)
{
	int64_t soon = clock_wall_ns() / CLOCK_NS + SOON_S;
	AUTO(state_clear) struct state s = STATE_INIT;
	char path[4096], day[CLOCK_TEXT];
	const int rc = state_file_read(file, &s, path, e);

	if (rc < 0 && e->kind != ERR_MISSING)
		return -1;
	check_external_etcd(c, &s, n);
	if (rc < 0)
		return 0;
	check_readers(path, n);
	for (size_t i = 0; i < s.count; i++) {
		const struct buf *cert = &s.list[i]->pair.cert;
		struct cert_info info;

		if (cert_read(cert->data, cert->len, &info, e) < 0 ||
		    info.until > soon)
			continue;
		clock_format_utc(info.until * CLOCK_NS, day);
		diag_add(n, DIAG_WARNING, 0, 0, "", "the certificate '%s' in "
		         "%s %s on %.10s", s.list[i]->name, path,
		         info.until > soon - SOON_S ? "expires" : "expired",
		         day);
	}
	return check_encryption(c, &s, n, e);
}

static int check_custom_files(struct session *session, struct diag *n,
                              struct err *e)
{
	for (size_t i = 0; i < session->fleet.count; i++) {
		AUTO(strvec_clear) struct strvec outdated = STRVEC_INIT;
		AUTO(strvec_clear) struct strvec problems = STRVEC_INIT;
		struct fleet_host *h = &session->fleet.hosts[i];

		/* The preflight checks have already reported unreachable and
		 * failed hosts. */
		if (!h->up || h->err.kind != ERR_NONE)
			continue;
		if (custom_files_check(h, session, &outdated, &problems, e) < 0)
			return -1;
		for (size_t k = 0; k < outdated.count; k++)
			diag_add(n, DIAG_WARNING, 0, 0, h->node->address,
			         "%s: run 'lifeboat cluster up'",
			         outdated.list[k]);
		for (size_t k = 0; k < problems.count; k++)
			diag_add(n, DIAG_WARNING, 0, 0, h->node->address, "%s",
			         problems.list[k]);
	}
	return 0;
}

/* Check the hosts for the version and engine that `up` would use. */
static int check_hosts(const struct cluster_check_flags *s, const char *file,
                       struct diag *n, struct err *e)
{
	const struct fleet_options o = {
		.accept_new = s->cluster.accept_new_hosts,
	};
	AUTO(session_close) struct session session = SESSION_INIT;
	char path[STATE_FILE_PATH];

	session.may_migrate = session.defer_warning = true;
	if (state_file_read(file, &session.state, path, e) < 0 &&
	    e->kind != ERR_MISSING)
		return -1;
	if (session_read(&session, file, e) < 0 ||
	    session_connect(&session, &o, e) < 0 ||
	    preflight_run(&session, true, n, e) < 0)
		return -1;
	if (session.state.count > 0 && check_custom_files(&session, n, e) < 0)
		return -1;
	warn_of_version(&session.c, &session.k, true, n);
	return 0;
}

static int cmd_check(struct cli *cli, struct err *e)
{
	const struct cluster_check_flags *s = cli->options;
	const char *file = s->cluster.file;
	AUTO(config_clear) struct config c = CONFIG_INIT;
	AUTO(diag_clear) struct diag n = DIAG_INIT;
	int rc;

	if (config_read(&c, file, &n, e) < 0)
		return -1;
	validate_check(&c, &n);
	if (validate_security_has_secret(&c))
		check_readers(file, &n);
	if (check_keys(file, &c, &n, e) < 0)
		return -1;
	/* A file with errors may name the wrong hosts, so none is contacted. */
	rc = s->hosts && n.errors == 0 ? check_hosts(s, file, &n, e)
	     : check_version(&c, &n, e);
	if (rc < 0 || diag_finish(&n, e) < 0)
		return -1;
	if (!s->json)
		print_text(file, &c, &n);
	else if (print_json(file, &c, &n, e) < 0)
		return -1;
	return n.errors > 0 ? err_exit_code(ERR_USAGE) : 0;
}

const struct cli_cmd provision_cmd_check = {
	.name = "cluster check",
	.help = "check a cluster.yml for errors",
	.example = "lifeboat cluster check --hosts",
	.text = "All errors and warnings are printed with their line and "
	"column: keys that RKE silently ignores, invalid values, duplicate "
	"nodes, overlapping address ranges and disabled snapshots. The hosts "
	"are contacted only with --hosts.",
	.opts = opts, .size = sizeof(struct cluster_check_flags),
	.run = cmd_check,
};
