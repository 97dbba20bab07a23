/* service_manager_systemd.c - run services as systemd units and static pods,
 * through `lifeboat-onhost service`. */
#include "cluster/hosts/transport_sudo.h"

#include "cluster/config/kubeadm.h"
#include "cluster/hosts/service_spec.h"

#define SERVICE_CALL(h, ...) AGENT_HOST_CALL("service", \
	kubeadm_runtime((h)->config, (h)->node), __VA_ARGS__)

static int change(struct fleet_host *h, const char *verb, const char *name,
                  const char *argument, struct err *e)
{
	const struct agent o = SERVICE_CALL(h, verb, name, argument);

	return agent_run(h, &o, NULL, e);
}

/* ---- queries ---- */

static int list(struct fleet_host *h, struct service_names *out, struct err *e)
{
	const struct agent o = SERVICE_CALL(h, "list");
	AUTO_JSON struct json *all = NULL;

	if (agent_ask(h, &o, &all, e) < 0)
		return -1;
	for (size_t i = 0; i < json_count(all); i++) {
		const struct json *one = json_item(all, i);

		strvec_add(&out->all, "%s", json_text_at(one, "name"));
		if (json_find(one, "lease") == NULL)
			strvec_add(&out->managed, "%s",
			           json_text_at(one, "name"));
	}
	if (strvec_check(&out->all, e) < 0)
		return -1;
	return strvec_check(&out->managed, e);
}

static int has(struct fleet_host *h, const char *name, bool *out, struct err *e)
{
	AUTO(service_names_clear) struct service_names names = {};
	int rc = list(h, &names, e);

	*out = strvec_has(&names.all, name);
	return rc;
}

struct report {
	struct service_spec spec;
	struct service_spec_status status;
	struct service_state state;
};

static int parse_report(const struct json *j, const char *name,
                        struct report *r, struct err *e)
{
	AUTO(buf_close) struct buf spec = BUF_INIT(BUF_MAX_RPC);
	const struct json *stored = NULL;

	if (json_get_bool(j, "running", &r->state.running, e) < 0 ||
	    json_get_bool(j, "outOfMemory", &r->state.out_of_memory, e) < 0 ||
	    json_get_i64(j, "exitCode", &r->state.exit_code, e) < 0 ||
	    json_get_u64(j, "restarts", &r->state.restarts, e) < 0 ||
	    json_get_bool(j, "enabled", &r->status.enabled, e) < 0 ||
	    json_get_bool(j, "edited", &r->status.edited, e) < 0 ||
	    json_get_object(j, "spec", &stored, e) < 0)
		return -1;
	r->status.running = r->state.running;
	json_print(stored, &spec, false);
	return service_spec_parse(&r->spec, name, &spec, e);
}

/* Call service_spec_clear() on out->spec, even on failure. */
static int read_report(struct fleet_host *h, const char *name,
                       struct report *out, struct err *e)
{
	const struct agent o = SERVICE_CALL(h, "read", name);
	AUTO_JSON struct json *j = NULL;
	int rc = agent_ask(h, &o, &j, e);

	*out = (struct report){ .spec = SERVICE_SPEC_INIT };
	if (rc == 0 && parse_report(j, name, out, e) < 0)
		rc = agent_bad_response(h, e);
	return rc;
}

static int read_settings(struct fleet_host *h, const char *name,
                         struct observed *out, struct err *e)
{
	struct report r;
	int rc = read_report(h, name, &r, e);

	if (rc == 0)
		rc = service_spec_observe(&r.spec, r.status, out, e);
	service_spec_clear(&r.spec);
	return rc;
}

static int read_state(struct fleet_host *h, const char *name,
                      struct service_state *out, struct err *e)
{
	struct report r;
	int rc = read_report(h, name, &r, e);

	*out = r.state;
	service_spec_clear(&r.spec);
	return rc;
}

static int logs(struct fleet_host *h, const char *name, bool with_stderr,
                unsigned lines, struct buf *out, struct err *e)
{
	char count[16];
	const struct agent o = SERVICE_CALL(h, "logs", name, count,
	                                    with_stderr ? "all" : "stdout");

	(void)snprintf(count, sizeof(count), "%u", lines);
	return agent_run(h, &o, out, e);
}

/* Each unit names its own slice. */
static int cgroup(struct fleet_host *, const char **out, struct err *)
{
	*out = "";
	return 0;
}

static bool is_pod(const struct desired_container *want)
{
	return service_spec_kind_of(want) == SERVICE_SPEC_POD;
}

static void log_command(const char *name, char out[SERVICE_LOG_COMMAND])
{
	(void)snprintf(out, SERVICE_LOG_COMMAND, "journalctl -u %s",
	               SERVICE_SPEC_ON_HOST(name));
}

int service_manager_systemd_path(struct fleet_host *h, const char *name,
                                 const char *path, char out[PATH_MAX],
                                 struct err *e)
{
	struct report r;
	int rc = read_report(h, name, &r, e);

	if (rc == 0)
		rc = service_spec_host_path(&r.spec, AGENT_ROOT, path, out, e);
	service_spec_clear(&r.spec);
	return rc;
}

/* ---- changes ---- */

static int send_spec(struct fleet_host *h, const struct service_spec *s,
                     struct err *e)
{
	const struct tar_entry entry = { .mode = 0600 };
	AUTO(buf_close) struct buf text = BUF_INIT(BUF_MAX_TEXT);
	AUTO(memtar_clear) struct memtar files = MEMTAR_INIT;
	struct agent o = SERVICE_CALL(h, "create", s->c.name, h->run_id);

	service_spec_print(s, &text);
	if (service_spec_check(s, e) < 0)
		return err_wrap(e, "%s", h->node->address);
	if (buf_check(&text, e) < 0 ||
	    memtar_add(&files, "stage/" SERVICE_SPEC_FILE, &entry, text.data,
	               text.len, e) < 0 ||
	    memtar_finish(&files, e) < 0)
		return -1;
	o.files = &files;
	return agent_run(h, &o, NULL, e);
}

static int create(struct fleet_host *h, const struct desired_container *want,
                  const char *digest, struct err *e)
{
	const struct service_spec s = {
		.kind = service_spec_kind_of(want), .c = *want,
		.digest = digest, .image_id = "",
	};

	return send_spec(h, &s, e);
}

static int create_temporary(struct fleet_host *h, const char *name,
                            const char *image, const char *const *command,
                            const char *volume, struct err *e)
{
	AUTO(service_spec_clear) struct service_spec s = {
		.kind = SERVICE_SPEC_TEMPORARY, .digest = "", .image_id = "",
		.c = {
			.name = name, .volume = volume, .low_priority = true,
			.confined = true,
		},
	};

	STR_COPY(s.c.image, image != NULL ? image : "");
	for (; *command != NULL; command++)
		strvec_add(&s.c.entrypoint, "%s", *command);
	if (strvec_check(&s.c.entrypoint, e) < 0)
		return -1;
	return send_spec(h, &s, e);
}

static int enable(struct fleet_host *h, const char *name, bool enabled,
                  struct err *e)
{
	return change(h, enabled ? "enable" : "disable", name, NULL, e);
}

/* Starting a static pod can start the kubelet. */
static int start(struct fleet_host *h, const char *name, struct err *e)
{
	fleet_forget_look(h);
	return change(h, "start", name, NULL, e);
}

static int stop(struct fleet_host *h, const char *name, unsigned grace_s,
                struct err *e)
{
	char seconds[16];

	(void)snprintf(seconds, sizeof(seconds), "%u", grace_s);
	return change(h, "stop", name, seconds, e);
}

static int reload(struct fleet_host *h, const char *name, struct err *e)
{
	return change(h, "reload", name, NULL, e);
}

static int set_name(struct fleet_host *h, const char *name, const char *to,
                    struct err *e)
{
	return change(h, "rename", name, to, e);
}

static int remove_service(struct fleet_host *h, const char *name, struct err *e)
{
	return change(h, "remove", name, NULL, e);
}

/* After an error, the host removes the service itself when the lease ends. */
static void discard(struct fleet_host *h, const char *name)
{
	const volatile sig_atomic_t *stop_flag = h->stop;

	h->stop = NULL;
	(void)!remove_service(h, name, &(struct err)ERR_INIT);
	h->stop = stop_flag;
}

int service_manager_systemd_sweep(struct fleet_host *h, struct err *e)
{
	return change(h, "sweep", NULL, NULL, e);
}

const struct service_manager service_manager_systemd = {
	.has = has, .list = list, .read = read_settings, .state = read_state,
	.logs = logs, .cgroup = cgroup, .is_pod = is_pod, .create = create,
	.create_temporary = create_temporary, .enable = enable, .start = start,
	.stop = stop, .reload = reload, .rename = set_name,
	.remove = remove_service, .discard = discard,
	.log_command = log_command,
};
