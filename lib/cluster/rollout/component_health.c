/* component_health.c - check the health of a component on a host. */
#include "cluster/rollout/component_health.h"

#include "cluster/config/kubeadm.h"
#include "cluster/engine/component.h"
#include "cluster/hosts/agent.h"
#include "cluster/members/member.h"
#include "cluster/session/session.h"
#include "util/base/clock.h"
#include "util/base/wait.h"

/* The scheduler capitalises the first letter.  Other lines may follow it. */
#define LEASE_LOST "eaderelection lost"

enum { MIN_LOG_BYTES = 1 << 20 };

struct component {
	const char *port;               /* as it appears in the health URL */
	enum fleet_tunnel way;
	enum wait_limit limit;          /* time allowed to become healthy */
};

/* Returns NULL if the container has no health check. */
static const struct component *find_component(const char *url)
{
	static const struct component all[] = {
		{ ":2379/", FLEET_ETCD, WAIT_ETCD },
		{ ":6443/", FLEET_API, WAIT_API_SERVER },
		{ ":10252/", FLEET_CONTROLLER, WAIT_COMPONENT },
		{ ":10251/", FLEET_SCHEDULER, WAIT_COMPONENT },
		{ ":10257/", FLEET_CONTROLLER_TLS, WAIT_COMPONENT },
		{ ":10259/", FLEET_SCHEDULER_TLS, WAIT_COMPONENT },
		{ ":10248/", FLEET_KUBELET, WAIT_COMPONENT },
		{ ":10256/", FLEET_PROXY, WAIT_COMPONENT },
	};

	for (size_t i = 0; i < COUNT(all); i++)
		if (strstr(url, all[i].port) != NULL)
			return &all[i];
	return NULL;
}

/* etcd returns 200 only if it has a leader; the others return "ok". */
static int request(const struct fleet_host *h,
                   const struct tunnel_http_identity *id, enum fleet_tunnel way,
                   const char *url, struct err *e)
{
	struct tunnel_http_call c = {
		.way = way, .path = way == FLEET_ETCD ? MEMBER_HEALTH
		                    : strchr(strstr(url, "://") + 3, '/'),
		.limit_ms = wait_ms(WAIT_HEALTH),
	};

	return tunnel_http_send(h, id, &c, e);
}

/* Check whether a log line is a fatal error, in any of the formats that
 * Kubernetes, etcd and nginx use. */
static bool is_error_line(const char *line, size_t len)
{
	static const char *const words[] = {
		"Error: ", "panic: ", " C | ", "\"level\":\"fatal\"",
		"provided but not defined", "[emerg]", "\"command failed\"",
		LEASE_LOST,
	};

	for (size_t i = 0; i < COUNT(words); i++)
		if (memmem(line, len, words[i], strlen(words[i])) != NULL)
			return true;
	return len > 5 && line[0] == 'F' && strspn(line + 1, "0123456789") == 4;
}

const char *component_health_find_error(char *log)
{
	const char *error = "no output", *line;

	for (bool found = false; (line = strsep(&log, "\n")) != NULL;) {
		bool is = is_error_line(line, strlen(line));

		if (line[0] != '\0' && (is || !found))
			error = line;
		found = found || is;
	}
	return error;
}

/* On a full disk, a component may be unable to log why it exits. */
static bool is_log_disk_full(struct fleet_host *h)
{
	struct err why = ERR_INIT;
	uint64_t left;

	if (agent_free_space(h, "/var/log", &left, &why) < 0)
		return why.cause == ERR_CAUSE_FULL;
	return left < MIN_LOG_BYTES;
}

int component_health_check_state(struct fleet_host *h, const char *name,
                                 struct err *e)
{
	AUTO(buf_close) struct buf log = BUF_INIT(BUF_MAX_RPC);
	const struct engine *engine;
	const char *logged;

	if (component_engine(h, name, &engine, e) < 0 ||
	    engine->crash_log(h, name, &log, e) < 0)
		return -1;
	if (log.len == 0)
		return 0;
	/* This matches the output of `lifeboat-onhost kubeadm why`. */
	if (strstr(log.data, KUBEADM_NO_KUBELET) == log.data)
		name = "kubelet";
	logged = component_health_find_error(log.data);
	/* A leader exits when its API server was unavailable for a while, and
	 * is then restarted. */
	if (strstr(logged, LEASE_LOST) != NULL)
		return 0;
	(void)err_set(e, ERR_REMOTE, "%s: %s exits right after starting: "
	              "%.300s", h->node->address, name, logged);
	if (strcasestr(logged, "no space left") == NULL && !is_log_disk_full(h))
		return -1;
	e->cause = ERR_CAUSE_FULL;
	return err_hint(e, "the host has a full disk (no space left on "
	                "device); free up space first");
}

void component_health_hint_etcd(struct fleet_host *h, struct err *e)
{
	struct err why = ERR_INIT;

	if (e->kind == ERR_REMOTE &&
	    component_health_check_state(h, "etcd", &why) < 0 &&
	    why.kind == ERR_REMOTE && why.cause != ERR_CAUSE_FULL)
		(void)err_hint(e, "if its data is damaged, run 'lifeboat "
		               "member replace %s'", h->node->address);
}

int component_health_wait(struct fleet_host *h,
                          const struct tunnel_http_identity *id,
                          const struct desired_container *c, struct err *e)
{
	const struct component *is = find_component(c->health);
	int64_t every = engine_of(h->engine)->poll_ms;
	int64_t next_check = clock_monotonic_ms() + every;
	struct err why = ERR_INIT;
	struct wait w;

	if (is == NULL)
		return 0;
	w = wait_begin(is->limit);
	while (request(h, id, is->way, c->health, &why) < 0) {
		if (c->kind != DESIRED_DAEMON_SET &&
		    clock_monotonic_ms() > next_check) {
			if (component_health_check_state(h, c->name, e) < 0)
				return -1;
			next_check = clock_monotonic_ms() + every;
		}
		if (wait_more_after(&w, &why))
			continue;
		*e = why;
		if (why.kind == ERR_STOPPED)
			return -1;
		/* A rejected static pod leaves no log, and is not retried. */
		if (engine_traits(h->engine)->has_static_pods)
			(void)err_hint(e, "run 'journalctl -u kubelet' on %s; "
			               "if the kubelet denied admission to %s, "
			               "fix the cause and restart the kubelet",
			               h->node->address, c->name);
		return err_wrap(e, "health check timed out");
	}
	return 0;
}

int component_health_wait_for(struct fleet_host *h,
                              const struct tunnel_http_identity *id,
                              const char *name, struct err *e)
{
	static const struct desired_container servers[] = {
		{ .name = "etcd", .health = "https://127.0.0.1:2379/health" },
		{ .name = "kube-apiserver",
		  .health = "https://127.0.0.1:6443/readyz" },
	};

	for (size_t i = 0; i < COUNT(servers); i++)
		if (strcmp(name, servers[i].name) == 0)
			return component_health_wait(h, id, &servers[i], e);
	return component_health_check_state(h, name, e);
}

static int check_name(const struct session *session, const struct fleet_host *h,
                      const char *name, struct wait *w, struct err *e)
{
	struct tunnel_http_call c = {
		.way = FLEET_API, .path = "/healthz/ping", .host = name,
	};

	while (tunnel_http_send(h, &session->id, &c, e) < 0)
		if (!wait_more_after(w, e))
			return err_wrap(e, "the API server is not reachable as "
			                "'%.100s'", name);
	return 0;
}

int component_health_wait_sans(struct fleet_host *h, void *arg, struct err *e)
{
	const struct session *session = arg;
	const struct yaml_node *n = config_first(&session->c,
	                                         "authentication.sans");
	const char *balancer = config_text(&session->c, "load_balancer.host");
	struct wait w = wait_begin(WAIT_CERTIFICATE);

	for (; n != NULL; n = n->next)
		/* A wildcard such as "*.example.com" cannot be tested. */
		if (n->kind == YAML_SCALAR && config_is_host(n->text) &&
		    n->text[0] != '*' &&
		    check_name(session, h, n->text, &w, e) < 0)
			return -1;
	if (balancer[0] == '\0')
		return 0;
	return check_name(session, h, balancer, &w, e);
}
