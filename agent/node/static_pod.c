/* static_pod.c - start, stop and replace static pods by moving manifests. */
#include "agent/node/static_pod.h"

#include <glob.h>

#include "agent/node/kubelet.h"
#include "agent/system/host_ns.h"
#include "cluster/config/kubeadm.h"
#include "cluster/cri/cri.h"
#include "cluster/plan/observed_pod.h"
#include "util/base/clock.h"
#include "util/base/wait.h"
#include "util/files/atomic_file.h"
#include "util/files/fd.h"
#include "util/files/file.h"

/* A container counts as crashing once it has been down for ENDED_MS. The
 * kubelet restarts a container immediately the first time, but waits ten
 * seconds the second time. */
enum { SETTLE_MS = 5000, ENDED_MS = 3000, QUIET_S = 10, TAIL_BYTES = 64 << 10 };

struct paths {
	char live[128], stopped[128], new[128], old[128];
};

static struct paths paths_of(const char *name)
{
	struct paths p;

	(void)snprintf(p.live, 128, KUBEADM_MANIFESTS "/%.40s.yaml", name);
	(void)snprintf(p.stopped, 128, KUBEADM_STOPPED "/%.40s.yaml", name);
	(void)snprintf(p.new, 128, KUBEADM_NEW "/%.40s.yaml", name);
	(void)snprintf(p.old, 128, KUBEADM_OLD "/%.40s.yaml", name);
	return p;
}

static int open_runtime(struct cri *c, struct err *e)
{
	char runtime[KUBELET_RUNTIME];

	if (kubelet_runtime(runtime, e) < 0)
		return -1;
	return cri_open(c, runtime, e);
}

/* ---- status ---- */

static int find_running(struct cri *c, const char *name, bool *out,
                        struct err *e)
{
	struct cri_containers all = { .count = 0 };

	*out = false;
	if (cri_static(c, name, &all, e) < 0)
		return -1;
	for (size_t i = 0; i < all.count; i++)
		*out = *out || all.list[i].runs;
	return 0;
}

int static_pod_describe(const char *name, struct jsonout *o, struct err *e)
{
	const struct paths p = paths_of(name);
	bool live = host_ns_has(p.live);
	AUTO_YAML struct yaml *manifest = NULL;
	bool running = false;

	if (!live && !host_ns_has(p.stopped))
		return 0;
	if (yaml_read_loose(&manifest, live ? p.live : p.stopped,
	                    &(struct yaml_notes){ .report = NULL }, e) < 0)
		return -1;
	/* An error is not passed on: a host whose runtime is down must still be
	 * inspected so that it can be repaired. */
	(void)!static_pod_runs(name, &running, &(struct err)ERR_INIT);
	observed_pod_put(o, name, yaml_root(manifest), running);
	return 0;
}

/* containerd prefixes each line with a timestamp, the stream and a tag. */
static void read_log(const char *path, struct buf *out)
{
	static char text[TAIL_BYTES + 1];
	struct err ignored = ERR_INIT;
	char *next = text, *line;
	ssize_t n = 0;
	struct stat st;
	AUTO_FD int fd = -1;

	if (file_open(path, &fd, &ignored) < 0)
		return;
	if (fstat(fd, &st) == 0)
		n = file_read_at(fd, text, TAIL_BYTES, st.st_size > TAIL_BYTES
		                 ? (uint64_t)st.st_size - TAIL_BYTES : 0);
	text[n > 0 ? n : 0] = '\0';
	while ((line = strsep(&next, "\n")) != NULL) {
		const char *words = strstr(line, " F ");

		if (line[0] != '\0')
			buf_printf(out, "%s\n",
			           words == NULL ? line : words + 3);
	}
}

static bool is_newer_than_manifest(const struct cri_container *c,
                                   const char *name)
{
	struct stat st;

	return stat(paths_of(name).live, &st) == 0 &&
	       c->made_ns > st.st_ctim.tv_sec * CLOCK_NS + st.st_ctim.tv_nsec;
}

int static_pod_why(const char *name, struct err *e)
{
	struct cri_containers all = { .count = 0 };
	AUTO(cri_close) struct cri c = CRI_INIT;
	AUTO(buf_close) struct buf log = BUF_INIT(BUF_MAX_TEXT);
	struct cri_end end;

	if (open_runtime(&c, e) < 0 || cri_static(&c, name, &all, e) < 0)
		return -1;
	/* Ignore containers that are older than the current manifest. */
	if (all.count == 0 || !all.list[0].ended ||
	    !is_newer_than_manifest(&all.list[0], name) ||
	    cri_end(&c, all.list[0].id, &end, &(struct err)ERR_INIT) < 0 ||
	    end.at_ns + ENDED_MS * CLOCK_MS >= clock_wall_ns())
		return kubelet_why(e);
	read_log(end.log, &log);
	(void)printf("%s\n%s", end.why, log.len > 0 ? log.data : "");
	return 0;
}

/* ---- stopping ---- */

static int stop_once(struct cri *c, const char *name, unsigned grace_s,
                     bool pods, struct err *e)
{
	struct cri_containers all = { .count = 0 };
	int rc = cri_static(c, name, &all, e);

	for (size_t i = 0; rc == 0 && i < all.count; i++) {
		if (all.list[i].runs)
			rc = cri_stop(c, all.list[i].id, grace_s, e);
		if (rc == 0 && pods)
			rc = cri_stop_pod(c, all.list[i].pod, false, e);
	}
	return rc;
}

/* Retry, because containerd fails to stop a container that is just exiting. */
static int stop_all(struct cri *c, const char *name, unsigned grace_s,
                    bool pods, struct err *e)
{
	struct wait w = wait_begin_ms(SETTLE_MS);

	while (stop_once(c, name, grace_s, pods, e) < 0)
		if (!wait_more(&w))
			return -1;
	return 0;
}

/* Return true once the kubelet has stopped the sandbox and so cannot restart
 * the container. */
static bool is_torn_down(struct cri *c, const char *name)
{
	struct cri_containers all = { .count = 0 };
	struct err ignored = ERR_INIT;
	AUTO(strvec_clear) struct strvec pods = STRVEC_INIT;
	int rc = cri_static(c, name, &all, &ignored);

	for (size_t i = 0; rc == 0 && i < all.count; i++)
		rc = cri_pods(c, all.list[i].pod, &pods, &ignored);
	return rc == 0 && pods.count == 0;
}

/* Wait for the kubelet to stop the pod instead of signalling it ourselves: a
 * second signal would abort an API server's requests in flight. A kubelet that
 * has not reached the API server since it started does not stop pods, so it is
 * restarted without the manifest. */
static int stop_by_kubelet(struct cri *c, const char *name, unsigned grace_s,
                           int (*start_kubelet)(struct err *e), struct err *e)
{
	struct wait w = wait_begin_ms(grace_s * INT64_C(1000));
	bool running = true;

	/* After an error the pod may still be running; stop_all() reports an
	 * error that persists. */
	while ((find_running(c, name, &running, e) < 0 || running) &&
	       wait_more(&w))
		;
	if (stop_all(c, name, 0, false, e) < 0)
		return -1;
	for (w = wait_begin_ms(SETTLE_MS); !is_torn_down(c, name);)
		if (!wait_more(&w))
			return kubelet_pause(e) < 0 ||
			       stop_all(c, name, 0, true, e) < 0 ? -1
			       : start_kubelet(e);
	return 0;
}

int static_pod_halt(const char *name, unsigned grace_s,
                    int (*start_kubelet)(struct err *e), struct err *e)
{
	AUTO(cri_close) struct cri c = CRI_INIT;

	if (open_runtime(&c, e) < 0)
		return -1;
	if (kubelet_runs())
		return stop_by_kubelet(&c, name, grace_s, start_kubelet, e);
	return stop_all(&c, name, grace_s, true, e);
}

/* A stopped manifest that this replaces is older than the live one. */
int static_pod_stop(const char *name, unsigned grace_s, struct err *e)
{
	const struct paths p = paths_of(name);
	char runtime[KUBELET_RUNTIME];

	/* The manifest stays if the runtime is unknown. */
	if (kubelet_runtime(runtime, e) < 0 ||
	    host_ns_make_dir(KUBEADM_STOPPED, e) < 0 ||
	    host_ns_move(p.live, p.stopped, e) < 0)
		return -1;
	return static_pod_halt(name, grace_s, kubelet_start, e);
}

/* ---- starting ---- */

/* The kubelet delays a pod by ten seconds or more while it is cleaning up
 * another of the same name. The old pod's directory is removed last. */
static void wait_for_cleanup(const char *name)
{
	struct wait w = wait_begin_ms(SETTLE_MS);
	char pattern[160];
	glob_t found;
	bool exists;

	/* Static pod UIDs have no dashes, so they are shorter than others. */
	(void)snprintf(pattern, sizeof(pattern), KUBELET_DIR "/pods/%s/"
	               "containers/%.40s", "????????????????????????????????",
	               name);
	do {
		exists = glob(pattern, GLOB_NOSORT, NULL, &found) == 0;
		globfree(&found);
	} while (exists && wait_more(&w));
}

static int activate(const char *from, const struct paths *p, struct err *e)
{
	if (host_ns_make_dir(KUBEADM_MANIFESTS, e) < 0 ||
	    host_ns_move(from, p->live, e) < 0)
		return -1;
	return kubelet_runs() ? 0 : kubelet_start(e);
}

int static_pod_start(const char *name, struct err *e)
{
	const struct paths p = paths_of(name);

	return activate(host_ns_has(p.live) ? p.live : p.stopped, &p, e);
}

int static_pod_keep(const char *name, struct err *e)
{
	const struct paths p = paths_of(name);

	if (host_ns_make_dir(KUBEADM_OLD, e) < 0)
		return -1;
	return host_ns_copy(host_ns_has(p.live) ? p.live : p.stopped, p.old, e);
}

/* The current manifest becomes the backup.  Without one, `undo` must not
 * restore an earlier backup. */
int static_pod_remove(const char *name, struct err *e)
{
	const struct paths p = paths_of(name);

	if (host_ns_make_dir(KUBEADM_OLD, e) < 0)
		return -1;
	return host_ns_has(p.stopped) ? host_ns_move(p.stopped, p.old, e)
	                              : host_ns_move(p.old, NULL, e);
}

int static_pod_place(const char *name, struct err *e)
{
	const struct paths p = paths_of(name);

	if (!host_ns_has(p.new))
		return err_set(e, ERR_MISSING, "kubeadm did not generate '%s'",
		               p.new);
	if (host_ns_has(p.stopped))
		wait_for_cleanup(name);
	return static_pod_remove(name, e) < 0 ? -1 : activate(p.new, &p, e);
}

/* This discards only the generated manifest of the failed change. */
int static_pod_undo(const char *name, struct err *e)
{
	const struct paths p = paths_of(name);

	if (host_ns_move(p.stopped, NULL, e) < 0)
		return -1;
	return host_ns_has(p.old) ? activate(p.old, &p, e) : 0;
}

/* ---- the pods of Lifeboat's services ---- */

bool static_pod_has_manifest(const char *name, const struct buf *text)
{
	const struct paths p = paths_of(name);
	const char *path = host_ns_has(p.live) ? p.live : p.stopped;

	return text == NULL ? host_ns_has(path) : file_has_text(path, text);
}

int static_pod_runs(const char *name, bool *out, struct err *e)
{
	AUTO(cri_close) struct cri c = CRI_INIT;

	*out = false;
	if (!host_ns_has(paths_of(name).live))
		return 0;
	if (open_runtime(&c, e) < 0)
		return -1;
	return find_running(&c, name, out, e);
}

int static_pod_inspect(const char *name, struct static_pod_state *is,
                       struct buf *out, struct err *e)
{
	struct cri_containers all = { .count = 0 };
	AUTO(cri_close) struct cri c = CRI_INIT;
	struct cri_end end;
	struct stat st;
	int rc = open_runtime(&c, e);

	if (rc == 0)
		rc = cri_static(&c, name, &all, e);
	*is = (struct static_pod_state){
		.runs = all.list[0].runs, .ended = all.list[0].ended,
	};
	if (rc < 0 || all.count == 0)
		return rc;
	if (cri_end(&c, all.list[0].id, &end, e) < 0)
		return -1;
	if (end.why[0] != '\0')
		buf_printf(out, "%s\n", end.why);
	read_log(end.log, out);
	is->is_logging = stat(end.log, &st) == 0 &&
	                 st.st_mtime + QUIET_S > clock_wall_ns() / CLOCK_NS;
	return 0;
}

/* The manifest is generated from the service's definition. */
int static_pod_write(const char *name, const struct buf *text, struct err *e)
{
	const struct paths p = paths_of(name);

	if (static_pod_has_manifest(name, text))
		return 0;
	if (host_ns_make_dir(KUBEADM_STOPPED, e) < 0)
		return -1;
	/* The kubelet ignores the temporary file, which starts with a dot. */
	return atomic_file_save(host_ns_has(p.live) ? p.live : p.stopped, text,
	                        0600, true, e);
}

/* A container that exited before the wait began does not count: the kubelet
 * may be about to restart it. */
static bool has_started(const struct cri_containers *all, int64_t since_ns)
{
	const struct cri_container *newest = &all->list[0];

	return all->count > 0 &&
	       (newest->runs || (newest->ended && newest->made_ns > since_ns));
}

/* By this age, static_pod_why() reports a container that exited at once. */
static bool has_restarted(const struct cri_containers *all, int64_t since_ns)
{
	return has_started(all, since_ns) &&
	       all->list[0].made_ns + SETTLE_MS * CLOCK_MS < clock_wall_ns();
}

static int await_start(const char *name, bool restart, struct err *e)
{
	struct wait w = wait_begin(WAIT_COMPONENT);
	struct cri_containers all = { .count = 0 };
	int64_t since_ns = clock_wall_ns();
	AUTO(cri_close) struct cri c = CRI_INIT;
	int rc = open_runtime(&c, e);

	if (rc == 0 && restart)
		rc = stop_all(&c, name, SETTLE_MS / 1000, false, e);
	while (rc == 0 && (rc = cri_static(&c, name, &all, e)) == 0 &&
	       !(restart ? has_restarted : has_started)(&all, since_ns))
		if (!wait_more(&w)) {
			(void)err_set(e, ERR_REMOTE, "the kubelet has not "
			              "started the static pod %s", name);
			rc = err_hint(e, "run 'journalctl -u kubelet' on the "
			              "host");
		}
	return rc;
}

int static_pod_wait(const char *name, struct err *e)
{
	return await_start(name, false, e);
}

int static_pod_restart(const char *name, struct err *e)
{
	if (!kubelet_runs())
		return err_set(e, ERR_REFUSED, "cannot restart %s, because the "
		               "kubelet is not running", name);
	return await_start(name, true, e);
}

/* static_pod_write() can generate the manifest again. */
int static_pod_delete(const char *name, struct err *e)
{
	const struct paths p = paths_of(name);

	if (host_ns_move(p.live, NULL, e) < 0)
		return -1;
	return host_ns_move(p.stopped, NULL, e);
}
