/* diagnosis_node.c - checks the files and the Kubernetes components of this
 * host, if it is a kubeadm or kubespray node. */

#include "backup/source/location.h"
#include "cluster/config/kubeadm.h"
#include "cluster/kube/kubeconfig_in.h"
#include "cluster/plan/node_collect.h"
#include "cluster/plan/node_inspect.h"
#include "cluster/rebuild/node_components.h"
#include "cluster/rebuild/node_start.h"
#include "cluster/rebuild/node_working.h"
#include "db/distro/distro.h"
#include "db/distro/launch_read.h"
#include "restore/doctor/diagnosis.h"
#include "util/base/interrupt.h"
#include "util/base/proc.h"
#include "util/base/str.h"
#include "util/net/http.h"

/* Return whether the host has a configured kubelet.  The package alone installs
 * the unit, but neither of its files. */
static bool find_kubelet(struct strvec *missing)
{
	static const char *const flags[] = { "kubeconfig", "config" };
	AUTO(launch_clear) struct launch unit = LAUNCH_INIT;
	struct err ignored = ERR_INIT;  /* the node is reported as unchecked */
	char path[PATH_MAX];
	bool found = false;

	if (launch_read_unit(&unit, "/", "kubelet", path, &ignored) != 1)
		return false;
	for (size_t i = 0; i < COUNT(flags); i++) {
		const char *file = launch_flag(&unit, flags[i]);

		if (file != NULL && access(file, F_OK) == 0)
			found = true;
		else if (file != NULL)
			strvec_add(missing, "%s", file);
	}
	return found;
}

/* The collection skips a file that is too large, although the node has it. */
static void check_files(struct diagnosis *d, const struct node_collect *c,
                        struct strvec *missing)
{
	char more[40] = "";

	for (size_t i = 0; i < c->missing.count; i++) {
		const char *path = c->missing.list[i];

		if (!strvec_has(missing, path) &&
		    (node_inspect_has(&c->files, path) || access(path, F_OK)))
			strvec_add(missing, "%s", path);
	}
	if (missing->count > 1)
		(void)snprintf(more, sizeof(more), " and %zu more",
		               missing->count - 1);
	if (missing->count > 0)
		diagnosis_add(d, NULL, CAUSE_FILES, "node files are missing, "
		              "empty or invalid: %s%s", missing->list[0], more);
}

static int check_changes(struct diagnosis *d, struct err *e)
{
	char dir[PATH_MAX] = "";
	AUTO(node_working_clear) struct node_working w = {
		.root = "", .dir = dir,
	};
	AUTO(buf_close) struct buf list = BUF_INIT(BUF_MAX_LINE);

	if (location_dir(&(struct location_options){}, dir, e) < 0 ||
	    node_working_compare(&w, e) < 0)
		return -1;
	for (size_t i = 0; i < w.changed.count && i < 5; i++)
		buf_printf(&list, "%s%.100s", i > 0 ? ", " : "",
		           i < 4 ? w.changed.list[i] : "...");
	if (list.len == 0)
		return 0;
	diagnosis_add(d, NULL, w.is_upgraded ? CAUSE_UPGRADED : CAUSE_CHANGED,
	              "%s since the control plane last worked: %s",
	              w.is_upgraded ? "upgraded" : "changed", list.data);
	diagnosis_about(d, w.snapshot);
	return 0;
}

static int check_components(struct diagnosis *d, struct err *e)
{
	static const char *const argv[] = { "lifeboat-onhost", "health", NULL };
	AUTO(buf_close) struct buf output = BUF_INIT(BUF_MAX_TEXT);
	AUTO(proc_stop) struct proc agent = PROC_INIT;
	AUTO_JSON struct json *findings = NULL;

	if (proc_start_self(&agent, argv, e) < 0 ||
	    proc_wait(&agent, "the query of the runtime", WAIT_PROBE, e) < 0)
		return -1;
	proc_output(&agent, &output);
	if (json_parse_buf(&findings, &output, e) < 0)
		return -1;
	for (size_t i = 0; i < json_count(findings); i++)
		diagnosis_import(d, NULL, json_item(findings, i));
	return 0;
}

/* The rollback of an upgrade does not change packages. */
static void check_versions(struct diagnosis *d, const struct node_tar *files)
{
	struct version api = node_components_version(files, "kube-apiserver");
	unsigned long kubelet;

	if (api.minor == 0)
		return;
	kubelet = node_start_minor("kubelet", "--version");
	if (kubelet == 0)
		diagnosis_add(d, NULL, CAUSE_NO_VERSION, "the kubelet's "
		              "version is unknown: 'kubelet --version' failed");
	else if (kubelet > api.minor)
		diagnosis_add(d, NULL, CAUSE_SKEW, "kubelet 1.%lu is newer "
		              "than kube-apiserver %s", kubelet, api.text);
}

/* Return the HTTP status, or 0.  Like the kubelet's probe, the request has no
 * credentials, so it also works with expired certificates. */
static int get_readyz(const char *server, struct buf *body, struct err *e)
{
	const struct http_options options = { .any_server = true };
	char url[BUF_MAX_LINE];
	struct http_call call = {
		.url = url, .on_data = buf_collect, .arg = body,
		.total_ms = wait_ms(WAIT_WEB),
	};

	(void)snprintf(url, sizeof(url), "%s/readyz", server);
	if (http_once(&options, &call, interrupt_flag(), e) < 0)
		return 0;
	return call.status;
}

static void check_endpoint(struct diagnosis *d)
{
	AUTO(buf_close) struct buf body = BUF_INIT(BUF_MAX_TEXT);
	struct err why = ERR_INIT;
	struct kubeconfig_in k;

	/* A node may have no admin.conf. */
	if (kubeconfig_in_read(&k, KUBEADM_DIR "admin.conf", NULL, &why) == 0 &&
	    k.proxy.len == 0 && get_readyz(k.server, &body, &why) == 0)
		diagnosis_add(d, NULL, CAUSE_ENDPOINT, "the API server is "
		              "ready, but the endpoint in admin.conf does not "
		              "respond: %s", ERR_TEXT(&why));
	kubeconfig_in_close(&k);
}

static void check_api(struct diagnosis *d, const struct launch *api)
{
	static const char *const any[] = { "", "0.0.0.0", "::", NULL };
	AUTO(buf_close) struct buf body = BUF_INIT(BUF_MAX_TEXT);
	const char *bound = launch_setting(api, "bind-address");
	const char *port = launch_flag(api, "secure-port");
	char host[CONFIG_URL_HOST], text[DIAGNOSIS_TEXT];
	struct err why = ERR_INIT;
	int status;

	config_url_host(str_is_one_of(bound, any) ? "127.0.0.1" : bound, host);
	(void)snprintf(text, sizeof(text), "https://%s:%.8s", host,
	               port != NULL ? port : "6443");
	status = get_readyz(text, &body, &why);
	tunnel_http_failed_checks(body.len > 0 ? body.data : "", text,
	                          sizeof(text));
	if (status == 401 || status == 403) {
		diagnosis_add(d, NULL, CAUSE_NO_READYZ, "the API server "
		              "responds, but refuses anonymous requests for "
		              "/readyz");
		return;
	}
	d->api_servers++;
	d->api_servers_ready += status == 200;
	if (status == 200)
		check_endpoint(d);
	else
		diagnosis_add(d, NULL, CAUSE_API, "the API server is not "
		              "ready: %s", status == 0 ? ERR_TEXT(&why) : text);
}

static void add_unchecked(struct diagnosis *d, const char *what,
                          const struct err *why)
{
	diagnosis_add(d, NULL, CAUSE_UNCHECKED, "cannot check %s: %s", what,
	              ERR_TEXT(why));
	diagnosis_about(d, what);
}

int diagnosis_node(struct diagnosis *d, const char *distribution, struct err *e)
{
	AUTO(node_collect_clear) struct node_collect c = NODE_COLLECT_INIT;
	AUTO(strvec_clear) struct strvec missing = STRVEC_INIT;
	AUTO(launch_clear) struct launch api = LAUNCH_INIT;
	const char *root = distro_root(NULL);
	struct err why = ERR_INIT;

	d->has_node = root != NULL && strcmp(root, "/") == 0 &&
		geteuid() == 0 &&
		str_list_has("kubeadm,kubespray,package", ",", distribution) &&
		find_kubelet(&missing);
	if (!d->has_node)
		return 0;
	if (node_collect_run("", &c, e) < 0)
		return -1;
	check_files(d, &c, &missing);
	check_versions(d, &c.files);
	diagnosis_certs_node(d);
	if (check_components(d, &why) < 0)
		add_unchecked(d, "the kubelet and its pods", &why);
	/* An invalid manifest is already a finding. */
	if (node_inspect_pod(&c.files, "kube-apiserver", &api, &why) == 1)
		check_api(d, &api);
	for (size_t i = 0; node_start_checks[i] != NULL; i++) {
		const bool fails = diagnosis_worst(d, NULL) != DIAGNOSIS_NOTE;

		if (missing.count == 0 &&
		    node_start_checks[i]("/", &c.files, &why) < 0)
			diagnosis_add(d, NULL, fails ? CAUSE_CANNOT_START
			              : CAUSE_CANNOT_RESTART, "%s",
			              ERR_TEXT(&why));
	}
	if (diagnosis_worst(d, NULL) != DIAGNOSIS_NOTE &&
	    check_changes(d, &why) < 0)
		add_unchecked(d, "the changes to node files", &why);
	return strvec_check(&missing, e);
}
