/* transport_sudo.c - the transport for hosts without Docker, which runs
 * programs in SSH sessions, through sudo and `lifeboat-onhost serve`. */
#include "cluster/hosts/transport_sudo.h"

#include "cluster/hosts/agent_bundle.h"
#include "cluster/hosts/host_paths.h"
#include "cluster/hosts/reporter.h"
#include "cluster/hosts/transport_choice.h"

/* ---- the idle agent ---- */

/* Starting ssh, a login shell and sudo takes longer than most calls, so an
 * agent that has completed a call is kept for the next one. */
static void exchange_idle(const struct fleet_host *h, struct ssh_exec *x)
{
	struct sudo_link *l = sudo_link_of(h);
	const struct ssh_exec given = *x;

	(void)pthread_mutex_lock(&l->idle_mutex);
	*x = l->idle;
	l->idle = given;
	(void)pthread_mutex_unlock(&l->idle_mutex);
}

/* Call this before opening a session, which counts toward sshd's MaxSessions.
 * An idle agent runs no program, so it does not matter if it exits late. */
static void close_idle(const struct fleet_host *h)
{
	struct ssh_exec x = SSH_EXEC_INIT;

	exchange_idle(h, &x);
	(void)ssh_exec_close(&x);
}

/* ---- the connection ---- */

int transport_sudo_exec(struct ssh_exec *x, const struct fleet_host *h,
                        const char *const *words, enum wait_limit limit,
                        struct err *e)
{
	/* sudo_errors() recognises only the English messages. */
	static const char *const sudo[] = {
		"env", "LC_ALL=C", "sudo", "-n", "--", NULL,
	};
	AUTO(strvec_clear) struct strvec all = STRVEC_INIT;

	close_idle(h);
	for (size_t i = 0; !sudo_link_of(h)->host.is_root && sudo[i] != NULL;
	     i++)
		strvec_add(&all, "%s", sudo[i]);
	for (; *words != NULL; words++)
		strvec_add(&all, "%s", *words);
	if (strvec_check(&all, e) < 0)
		return -1;
	return ssh_exec_start(x, h, (const char *const *)all.list, limit, e);
}

static int check_sudo(struct fleet_host *h, struct err *e)
{
	static const char *const words[] = {
		"/bin/sh", "-c", "echo lifeboat-root", NULL,
	};
	/* The command changes nothing, so it may outlive the session. */
	AUTO(ssh_exec_close) struct ssh_exec x = SSH_EXEC_INIT;
	char rest[2];

	if (transport_sudo_exec(&x, h, words, WAIT_SSH, e) < 0)
		return -1;
	return ssh_exec_expect(&x, "lifeboat-root", rest, sizeof(rest), e);
}

/* Docker is only needed to exclude runs that use it.  If this user cannot reach
 * it, the host is still usable, and remove_orphans() gives a warning. */
void transport_sudo_open_docker(const struct fleet_host *h)
{
	struct fleet_host *docker = &sudo_link_of(h)->docker;

	*docker = *h;
	docker->link = NULL;
	docker->look = NULL;
	transport_choice_default(docker);
	if (transport_docker.open(docker, &docker->err) < 0)
		transport_docker.close(docker);
}

/* Check whether this run may change a host on which Lifeboat is installed. */
static bool manages_host(const struct fleet_host *h)
{
	return h->exclusive && !h->config->unmanaged;
}

static int open_link(struct fleet_host *h, struct err *e)
{
	struct sudo_link *l = h->link = malloc(sizeof(*l));

	if (l == NULL)
		return err_nomem(e);
	*l = (struct sudo_link){
		.home = HOST_PATHS_HOME, .private_home = SSH_EXEC_INIT,
		.lock = SSH_EXEC_INIT, .lease = SSH_EXEC_INIT,
		.background = SSH_EXEC_INIT, .idle = SSH_EXEC_INIT,
		.idle_mutex = PTHREAD_MUTEX_INITIALIZER,
	};
	if (host_probe_run(h, &l->host, e) < 0 ||
	    (!l->host.is_root && check_sudo(h, e) < 0))
		return -1;
	if (l->host.has_docker && manages_host(h))
		transport_sudo_open_docker(h);
	return 0;
}

/* Programs that do not exit in time do so when the connection closes. */
static void close_link(struct fleet_host *h)
{
	struct sudo_link *l = sudo_link_of(h);

	if (l == NULL)
		return;
	close_idle(h);
	(void)ssh_exec_close(&l->background);
	(void)ssh_exec_close(&l->lease);
	transport_docker.close(&l->docker);
	(void)ssh_exec_close(&l->lock);
	(void)ssh_exec_close(&l->private_home);
	free(l);
	h->link = NULL;
}

static int read_facts(struct fleet_host *h, struct transport_facts *out,
                      struct err *e)
{
	struct host_probe host;

	close_idle(h);
	if (host_probe_run(h, &host, e) < 0)
		return -1;
	*out = (struct transport_facts){ .now_ns = host.now_ns };
	(void)strcpy(out->architecture, host.architecture);
	return 0;
}

static int install(struct fleet_host *h, const struct agent_bundle *bundle,
                   struct err *e)
{
	if (strcmp(bundle->name, h->bundle->name) != 0)
		return err_set(e, ERR_REFUSED, "%s: the image %s requires "
		               "Docker", h->node->address, bundle->name);
	return sudo_install_bundle(h, false, e);
}

/* ---- running programs ---- */

/* Take the idle agent, or start one.  `x` must be closed. */
static int open_agent(struct ssh_exec *x, struct fleet_host *h,
                      enum wait_limit limit, struct err *e)
{
	char bundle[160], program[192];
	const char *const words[] = { program, "serve", bundle, NULL };

	exchange_idle(h, x);
	if (ssh_exec_reuse(x, h, limit))
		return 0;
	(void)ssh_exec_close(x);
	(void)snprintf(bundle, sizeof(bundle), "%s/bundles/%s",
	               sudo_link_of(h)->home, sudo_link_of(h)->digest);
	(void)snprintf(program, sizeof(program), "%s/launch/lifeboat-onhost",
	               bundle);
	return transport_sudo_exec(x, h, words, limit, e);
}

/* A background program runs until the caller closes `held`, which is NULL for
 * any other. */
static int call(struct fleet_host *h, const struct sudo_call *c,
                struct ssh_exec *held, struct err *e)
{
	struct ssh_exec own = SSH_EXEC_INIT, *x = held != NULL ? held : &own;
	bool exited = false;
	int rc;

	if (c->agent->image != NULL)
		return err_set(e, ERR_REFUSED, "%s: running the image %s "
		               "requires Docker", h->node->address,
		               c->agent->image);
	if (sudo_install_bundle(h, false, e) < 0)
		return -1;
	rc = open_agent(x, h, agent_time_limit(c->agent), e);
	if (rc == 0)
		rc = sudo_call_run(x, c, &exited, e);
	if (exited)
		exchange_idle(h, x);
	/* After a failure the program may outlive this wait; the next holder of
	 * the cluster lock then kills it. */
	if (rc < 0 || held == NULL)
		(void)ssh_exec_close(x);
	return rc;
}

static int run(struct fleet_host *h, const struct agent *o, struct buf *output,
               struct err *e)
{
	const struct stream_sink sink = { .write = buf_collect, .arg = output };
	const struct sudo_call c = {
		.agent = o, .exclusive = h->exclusive,
		.output = output != NULL ? &sink : NULL,
	};

	return call(h, &c, NULL, e);
}

/* A temporary service that cannot be removed must not block a restore. */
static int sweep_services(struct fleet_host *h, const struct reporter *events,
                          struct err *e)
{
	if (!sudo_link_of(h)->host.has_services ||
	    service_manager_systemd_sweep(h, e) == 0)
		return 0;
	if (e->kind == ERR_STOPPED)
		return -1;
	if (events != NULL)
		reporter_warn(events, h->node->address, "cannot remove "
		              "leftover services: %s", ERR_TEXT(e));
	return 0;
}

static int remove_orphans(struct fleet_host *h, const struct reporter *events,
                          struct err *e)
{
	const struct agent o =
		AGENT_CALL("orphans", h->exclusive ? h->run_id : NULL);
	const struct fleet_host *docker = &sudo_link_of(h)->docker;
	AUTO(buf_close) struct buf warnings = BUF_INIT(BUF_MAX_TEXT);
	/* This is the first operation under the cluster lock.  Earlier, the
	 * current bundle still belonged to the previous holder. */
	int rc = sudo_install_bundle(h, manages_host(h), e);

	if (rc == 0)
		rc = run(h, &o, &warnings, e);
	if (rc == 0 && warnings.len > 0 && events != NULL)
		reporter_warn(events, h->node->address, "%.*s",
		              (int)strcspn(warnings.data, "\n"), warnings.data);
	if (events != NULL && docker->err.kind != ERR_NONE)
		reporter_warn(events, h->node->address, "the cluster lock does "
		              "not exclude Lifeboat commands that use Docker "
		              "on this host: %.300s", FLEET_REASON(docker));
	return rc < 0 ? -1 : sweep_services(h, events, e);
}

/* Start a program that runs until `held` is closed. */
static int hold(struct fleet_host *h, const struct agent *o,
                struct ssh_exec *held, struct err *e)
{
	const struct sudo_call c = { .agent = o, .background = true };

	return call(h, &c, held, e);
}

static int start(struct fleet_host *h, const struct agent *o, struct err *e)
{
	struct sudo_link *l = sudo_link_of(h);

	/* An earlier program exits once the host sees the closed input. */
	(void)ssh_exec_close(&l->background);
	return hold(h, o, &l->background, e);
}

static int stop(struct fleet_host *h, struct err *e)
{
	struct sudo_link *l = sudo_link_of(h);

	if (!ssh_exec_close(&l->background) || !ssh_exec_close(&l->lease))
		return err_set(e, ERR_REMOTE, "%s: a background program did "
		               "not exit", h->node->address);
	return remove_orphans(h, NULL, e);
}

int transport_sudo_uninstall(struct fleet_host *h, struct err *e)
{
	const struct agent o = AGENT_CALL("uninstall");

	if (run(h, &o, NULL, e) < 0)
		return -1;
	close_idle(h);
	sudo_link_of(h)->digest[0] = '\0';
	return 0;
}

/* ---- reading files ---- */

static int read_path(struct fleet_host *h, const char *in, const char *path,
                     const struct stream_sink *tar, struct err *e)
{
	char resolved[PATH_MAX];
	const struct agent o = AGENT_CALL("read", in != NULL ? resolved : path);
	const struct sudo_call c = { .agent = &o, .output = tar };

	if (in != NULL &&
	    service_manager_systemd_path(h, in, path, resolved, e) < 0)
		return -1;
	return call(h, &c, NULL, e);
}

static int find_path(struct fleet_host *h, const char *in,
                     const char *const *paths, int n, int *out, struct err *e)
{
	AUTO(strvec_clear) struct strvec args = STRVEC_INIT;
	struct agent o = AGENT_CALL("find");
	AUTO_JSON struct json *reply = NULL;
	char resolved[PATH_MAX];
	int64_t index = -1;

	for (int i = 0; i < n; i++) {
		if (in != NULL && service_manager_systemd_path(h, in, paths[i],
		                                               resolved, e) < 0)
			return -1;
		strvec_add(&args, "%s", in != NULL ? resolved : paths[i]);
	}
	o.more = (const char *const *)args.list;
	if (strvec_check(&args, e) < 0 || agent_ask(h, &o, &reply, e) < 0)
		return -1;
	if (json_get_i64(reply, "index", &index, e) < 0)
		return agent_bad_response(h, e);
	*out = index >= 0 && index < n ? (int)index : -1;
	return 0;
}

/* ---- the cluster lock and the lease ---- */

/* Each is a file that an agent keeps locked while this run is connected.  On a
 * host that also has Docker, the run takes the Docker transport's lock as well,
 * because older releases know only that one. */

/* Return the host as the Docker transport sees it, or NULL. */
static struct fleet_host *through_docker(const struct fleet_host *h)
{
	struct sudo_link *l = sudo_link_of(h);

	return l->docker.link != NULL ? &l->docker : NULL;
}

static int sudo_lock_take(struct fleet_host *h, struct err *e)
{
	struct fleet_host *docker = through_docker(h);
	struct sudo_link *l = sudo_link_of(h);
	char holder[TRANSPORT_HOLDER];
	const struct agent o = AGENT_CALL("lock", h->run_id, holder);

	if (l->lock.fd >= 0)
		return 0;
	agent_describe_run(holder);
	if (hold(h, &o, &l->lock, e) < 0)
		return -1;
	if (docker == NULL ||
	    (docker->transport->install(docker, h->bundle, e) == 0 &&
	     docker->transport->lock(docker, e) == 0))
		return 0;
	/* If the agent is slow to exit, the next attempt waits for it. */
	(void)ssh_exec_close(&l->lock);
	return -1;
}

static int sudo_lock_release(struct fleet_host *h, struct err *e)
{
	struct fleet_host *docker = through_docker(h);

	if (docker != NULL && docker->transport->unlock(docker, e) < 0)
		return -1;
	if (!ssh_exec_close(&sudo_link_of(h)->lock))
		return err_set(e, ERR_REMOTE, "%s: the host did not confirm "
		               "the release of the cluster lock",
		               h->node->address);
	return 0;
}

static int sudo_lock_read(struct fleet_host *h, struct transport_lock *out,
                          struct err *e)
{
	struct fleet_host *docker = through_docker(h);
	AUTO(buf_close) struct buf text = BUF_INIT(BUF_MAX_LINE);
	const struct stream_sink sink = { .write = buf_collect, .arg = &text };
	const struct agent o = AGENT_CALL("holder");
	const struct sudo_call c = { .agent = &o, .output = &sink };
	int rc = call(h, &c, NULL, e);

	*out = (struct transport_lock){
		.exists = text.len > 0, .holder = "another run",
	};
	/* The holder may not have written its name yet. */
	if (rc == 0 && out->exists &&
	    sscanf(text.data, "held %64s %199[^\n]", out->id, out->holder) == 2)
		out->is_this_run = strcmp(out->id, h->run_id) == 0;
	if (rc == 0 && !out->exists && docker != NULL)
		return docker->transport->read_lock(docker, out, e);
	return rc;
}

/* Only Docker's lock can be abandoned: the kernel releases the other. */
static void sudo_lock_break(struct fleet_host *h, const char *id)
{
	struct fleet_host *docker = through_docker(h);

	if (docker != NULL)
		docker->transport->break_lock(docker, id);
}

static int sudo_lock_lease(struct fleet_host *h, struct err *e)
{
	const struct agent o = AGENT_CALL("lease", h->run_id);
	struct sudo_link *l = sudo_link_of(h);

	return l->lease.fd >= 0 ? 0 : hold(h, &o, &l->lease, e);
}

const struct transport transport_sudo = {
	.name = "the agent", .open = open_link, .close = close_link,
	.facts = read_facts, .install = install, .run = run, .start = start,
	.stop = stop, .read = read_path, .find = find_path,
	.lock = sudo_lock_take, .unlock = sudo_lock_release,
	.read_lock = sudo_lock_read, .break_lock = sudo_lock_break,
	.lease = sudo_lock_lease, .remove_orphans = remove_orphans,
};
