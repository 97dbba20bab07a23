/* kubelet.c - start, stop and reconfigure the kubelet's systemd service. */
#include "agent/node/kubelet.h"

#include "agent/system/host_ns.h"
#include "agent/system/systemd.h"
#include "cluster/config/kubeadm.h"
#include "cluster/cri/cri.h"
#include "cluster/plan/desired.h"
#include "cluster/plan/kubelet_flags.h"
#include "db/distro/launch_read.h"
#include "util/base/str.h"
#include "util/files/atomic_file.h"
#include "util/files/file.h"

#define SETTINGS KUBELET_DIR "/config.yaml"
#define FLAGS KUBELET_DIR "/kubeadm-flags.env"
#define UNIT_DIR SYSTEMD_UNITS "/kubelet.service.d"
#define UNIT UNIT_DIR "/20-lifeboat.conf"
#define RUNTIME "--container-runtime-endpoint="
#define DOCKER_UNITS "cri-docker.socket", "cri-docker.service"

/* config.yaml comes last, because the packaged unit starts the kubelet as soon
 * as that file exists. */
static const struct {
	const char *new, *live, *old;
} files[] = {
#define OWN(name) \
	{ KUBEADM_NEW name, KUBELET_DIR name, KUBEADM_OLD name }
	{ KUBEADM_UNIT_FILE, UNIT, KUBEADM_OLD "/20-lifeboat.conf" },
	OWN("/instance-config.yaml"), OWN("/kubeadm-flags.env"),
	OWN("/config.yaml"),
#undef OWN
};
enum { FILES = COUNT(files) };

/* ---- status ---- */

bool kubelet_is_configured(void)
{
	return host_ns_has(SETTINGS) && host_ns_has(FLAGS);
}

bool kubelet_runs(void)
{
	return systemd_is_active("kubelet");
}

/* The file has one line, NAME="--flag=value ...". Since 1.34, kubeadm sets the
 * runtime endpoint in config.yaml instead. */
static int read_flags(struct strvec *out, struct err *e)
{
	AUTO(buf_close) struct buf text = BUF_INIT(BUF_MAX_TEXT);
	AUTO_YAML struct yaml *settings = NULL;
	const char *at = NULL, *word;
	size_t len;

	strvec_add(out, "kubelet");
	if (host_ns_has(FLAGS) && file_read(FLAGS, &text, e) < 0)
		return -1;
	if (text.data != NULL)
		at = strstr(text.data, "--");
	while (at != NULL && str_list_next(&at, " \n", &word, &len))
		strvec_add(out, "%.*s", (int)len, word);
	if (!host_ns_has(SETTINGS) ||
	    strvec_get(out, "--container-runtime-endpoint") != NULL)
		return 0;
	if (yaml_read(&settings, SETTINGS, e) < 0)
		return -1;
	word = config_text_in(yaml_root(settings), "containerRuntimeEndpoint",
	                      "");
	strvec_add(out, RUNTIME "%s",
	           word[0] != '\0' ? word : KUBEADM_CONTAINERD);
	return 0;
}

/* The unit may override kubeadm's files with KUBELET_EXTRA_ARGS, and that of
 * kubespray does not read them.  `out` is "" if the unit names no runtime. */
static int read_unit_runtime(char out[KUBELET_RUNTIME], struct err *e)
{
	AUTO(launch_clear) struct launch unit = LAUNCH_INIT;
	AUTO(launch_clear) struct launch settings = LAUNCH_INIT;
	char path[PATH_MAX];
	int rc = launch_read_unit(&unit, "/", "kubelet", path, e);
	const char *named = launch_flag(&unit, "container-runtime-endpoint");
	const char *file = launch_flag(&unit, "config");

	if (rc > 0 && named == NULL && file != NULL) {
		rc = launch_read_yaml(&settings, "/", file, e);
		named = launch_flag(&settings, "containerRuntimeEndpoint");
	}
	(void)snprintf(out, KUBELET_RUNTIME, "%s", named != NULL ? named : "");
	if (rc < 0 || launch_check(&unit, e) < 0)
		return -1;
	return launch_check(&settings, e);
}

static const char *installed_runtime(void)
{
	if (host_ns_has(CRI_CRIO_SOCKET) &&
	    !host_ns_has(str_skip_prefix(KUBEADM_CONTAINERD, "unix://")))
		return "unix://" CRI_CRIO_SOCKET;
	return KUBEADM_CONTAINERD;
}

int kubelet_runtime(char out[KUBELET_RUNTIME], struct err *e)
{
	AUTO(strvec_clear) struct strvec flags = STRVEC_INIT;
	const char *named;

	if (read_unit_runtime(out, e) < 0 ||
	    (out[0] == '\0' && read_flags(&flags, e) < 0))
		return err_wrap(e, "cannot determine the container runtime");
	named = strvec_get(&flags, "--container-runtime-endpoint");
	if (out[0] == '\0')
		(void)snprintf(out, KUBELET_RUNTIME, "%s",
		               named != NULL ? named : installed_runtime());
	return 0;
}

static void describe_digest(struct jsonout *o)
{
	static const char start[] = "# " DESIRED_DIGEST "=";
	AUTO(buf_close) struct buf text = BUF_INIT(BUF_MAX_TEXT);
	struct err ignored = ERR_INIT;
	size_t n = strlen(start);

	jsonout_object(o, "labels");
	if (file_read(UNIT, &text, &ignored) == 0 && text.len > n &&
	    strncmp(text.data, start, n) == 0)
		jsonout_text(o, DESIRED_DIGEST, text.data + n,
		             strcspn(text.data + n, "\n"));
	jsonout_end(o);
}

void kubelet_describe(struct jsonout *o)
{
	AUTO(strvec_clear) struct strvec flags = STRVEC_INIT;

	if (!kubelet_is_configured())
		return;
	/* Missing flags count as drift, so `up` rewrites the files. */
	(void)read_flags(&flags, &(struct err)ERR_INIT);
	jsonout_object(o, NULL);
	jsonout_str(o, "name", "kubelet");
	jsonout_str(o, "state", kubelet_runs() ? "running" : "exited");
	jsonout_strings(o, "args", &flags);
	describe_digest(o);
	jsonout_end(o);
}

void kubelet_log(struct buf *out)
{
	HOST_NS_TRY(out, "journalctl", "--unit=kubelet", "--lines=200",
	            "--output=cat", "--identifier=kubelet", "--identifier=sh");
}

int kubelet_why(struct err *)
{
	AUTO(buf_close) struct buf output = BUF_INIT(BUF_MAX_TEXT);

	if (kubelet_runs())
		return 0;
	kubelet_log(&output);
	(void)printf(KUBEADM_NO_KUBELET "%s", buf_text(&output));
	return 0;
}

/* ---- starting and stopping ---- */

/* Enable the host's cri-dockerd if the kubelet uses it. Restart it if it does
 * not respond: RKE's kubelet runs its own cri-dockerd, which takes over the
 * socket. */
static int start_runtime(struct err *e)
{
	struct err ignored = ERR_INIT;
	char runtime[KUBELET_RUNTIME];
	AUTO_JSON struct json *settings = NULL;
	struct cri c = CRI_INIT;
	bool reachable;

	if (kubelet_runtime(runtime, e) < 0)
		return -1;
	if (!kubeadm_is_docker(runtime))
		return 0;
	reachable = cri_open(&c, runtime, &ignored) == 0 &&
	          cri_settings(&c, &settings, &ignored) == 0;
	cri_close(&c);
	SYSTEMCTL_TRY("reset-failed", DOCKER_UNITS);
	if (SYSTEMCTL(e, "enable", "--no-reload", DOCKER_UNITS) < 0)
		return -1;
	return reachable ? 0 : SYSTEMCTL(e, "restart", DOCKER_UNITS);
}

/* kubeadm writes this flag up to 1.34, and kubelet 1.35 exits on it. That
 * kubelet gets the old flags if its host reboots during an upgrade, or if the
 * upgrade is reverted. The rest of the file is kept. */
int kubelet_drop_removed_flag(struct err *e)
{
	AUTO(buf_close) struct buf text = BUF_INIT(BUF_MAX_TEXT);
	AUTO(buf_close) struct buf output = BUF_INIT(BUF_MAX_LINE);

	if (host_ns_has(FLAGS) && file_read(FLAGS, &text, e) < 0)
		return -1;
	if (!kubelet_flags_drop_pause_image(&text))
		return 0;
	if (HOST_NS_CALL(&output, e, "kubelet", "--version") < 0)
		return -1;
	return kubelet_flags_rejects_pause_image(output.data)
	       ? atomic_file_save(FLAGS, &text, 0600, true, e) : 0;
}

int kubelet_start(struct err *e)
{
	struct err why = ERR_INIT;

	if (start_runtime(e) < 0 ||
	    SYSTEMCTL(e, "enable", "--no-reload", "kubelet") < 0)
		return -1;
	if (kubelet_runs())
		return SYSTEMCTL(e, "start", "kubelet");
	/* Most kubelets accept the flag, so a failure must not keep this one
	 * stopped. */
	if (kubelet_drop_removed_flag(&why) < 0)
		(void)fprintf(stderr, "warning: " FLAGS " is unchanged: %s\n",
		              ERR_TEXT(&why));
	return SYSTEMCTL(e, "restart", "kubelet");
}

int kubelet_pause(struct err *e)
{
	return SYSTEMCTL(e, "stop", "kubelet");
}

int kubelet_stop(struct err *e)
{
	/* Stop the kubelet even if a full disk prevents disabling it. */
	SYSTEMCTL_TRY("disable", "--no-reload", "kubelet");
	return kubelet_pause(e);
}

/* ---- configuration files ---- */

int kubelet_keep(struct err *e)
{
	int rc = host_ns_make_dir(KUBEADM_OLD, e);

	for (int i = 0; rc == 0 && i < FILES; i++)
		rc = host_ns_copy(files[i].live, files[i].old, e);
	return rc;
}

static int reload_and_start(struct err *e)
{
	return SYSTEMCTL(e, "daemon-reload") < 0 ? -1 : kubelet_start(e);
}

/* The replaced files are copied first, for kubelet_undo(). */
int kubelet_place(struct err *e)
{
	if (kubelet_stop(e) < 0 || kubelet_keep(e) < 0 ||
	    host_ns_make_dir(UNIT_DIR, e) < 0)
		return -1;
	for (int i = 0; i < FILES; i++)
		if (host_ns_copy(files[i].new, files[i].live, e) < 0)
			return -1;
	return reload_and_start(e);
}

/* Also stop the host's cri-dockerd, because RKE's kubelet may run next. */
static int remove_files(struct err *e)
{
	struct err ignored = ERR_INIT;
	char runtime[KUBELET_RUNTIME];

	/* Errors are ignored: the kubelet's files must be removed even if they
	 * are unreadable, and the cri-dockerd units may not exist. */
	if (kubelet_runtime(runtime, &ignored) == 0 &&
	    kubeadm_is_docker(runtime))
		SYSTEMCTL_TRY("disable", "--no-reload", "--now", DOCKER_UNITS);
	for (int i = FILES; i-- > 0;)
		if (host_ns_move(files[i].live, NULL, e) < 0)
			return -1;
	return 0;
}

/* The removed files are copied first, for kubelet_undo(). */
int kubelet_remove(struct err *e)
{
	return kubelet_keep(e) < 0 ? -1 : remove_files(e);
}

/* This discards only the generated files of the failed change. */
int kubelet_undo(struct err *e)
{
	if (!host_ns_has(files[FILES - 1].old))
		return remove_files(e);
	for (int i = 0; i < FILES; i++)
		if (host_ns_copy(files[i].old, files[i].live, e) < 0)
			return -1;
	return reload_and_start(e);
}
