/* service_runner_pod.c - run a service as a static pod. */
#include "agent/service/service_runner.h"

#include "agent/node/kubelet.h"
#include "agent/node/static_pod.h"
#include "cluster/hosts/service_pod.h"

/* A static pod starts at boot unless it is stopped, so it is always reported as
 * enabled. */
static int status(const struct service_spec *s, struct service_spec_status *out,
                  struct service_state *out_state, struct err *e)
{
	const char *pod = SERVICE_SPEC_ON_HOST(s->c.name);
	AUTO(buf_close) struct buf want = BUF_INIT(BUF_MAX_TEXT);

	*out_state = (struct service_state){ .running = false };
	if (service_pod_print(s, &want, e) < 0 ||
	    static_pod_runs(pod, &out_state->running, e) < 0)
		return -1;
	out->enabled = true;
	out->edited = !static_pod_has_manifest(pod, &want);
	return 0;
}

static int read_log(const struct service_spec *s, bool,
                    struct buf *out, struct err *e)
{
	struct static_pod_state is;

	return static_pod_inspect(SERVICE_SPEC_ON_HOST(s->c.name), &is, out, e);
}

static int enable(const struct service_spec *s, bool enabled, struct err *e)
{
	AUTO(buf_close) struct buf text = BUF_INIT(BUF_MAX_TEXT);

	if (!enabled)
		return 0;
	if (service_pod_print(s, &text, e) < 0)
		return -1;
	return static_pod_write(SERVICE_SPEC_ON_HOST(s->c.name), &text, e);
}

static int start(const struct service_spec *s, struct err *e)
{
	const char *pod = SERVICE_SPEC_ON_HOST(s->c.name);

	if (enable(s, true, e) < 0 || static_pod_start(pod, e) < 0)
		return -1;
	return static_pod_wait(pod, e);
}

static int reload(const struct service_spec *s, struct err *e)
{
	return err_set(e, ERR_REFUSED, "cannot reload the static pod %s",
	               s->c.name);
}

static int stop(const char *name, unsigned grace_s, struct err *e)
{
	const char *pod = SERVICE_SPEC_ON_HOST(name);

	if (!static_pod_has_manifest(pod, NULL))
		return 0;
	return static_pod_stop(pod, grace_s, e);
}

/* The pods are removed with the kubelet, whose files name the runtime. */
static int uninstall(const char *name, struct err *e)
{
	if (kubelet_is_configured() && stop(name, 0, e) < 0)
		return -1;
	return static_pod_delete(SERVICE_SPEC_ON_HOST(name), e);
}

const struct service_runner service_runner_pod = {
	.status = status, .log = read_log, .enable = enable, .start = start,
	.reload = reload, .stop = stop, .uninstall = uninstall,
};
