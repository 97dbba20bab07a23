/* load_balancer.c - the nginx load balancer in front of the API servers. */
#include "cluster/rollout/load_balancer.h"

#include "cluster/config/nginx_conf.h"
#include "cluster/hosts/agent.h"
#include "cluster/rollout/component_health.h"
#include "cluster/session/extra_host.h"
#include "util/base/embed.h"
#include "util/base/wait.h"

#define CONF DESIRED_BALANCER_FILES "/nginx.conf"
#define LOADED DESIRED_BALANCER_FILES "/nginx.conf.loaded"

EMBED_FILE(check_script, "share/hosts/check_nginx.sh");

struct balancer {
	struct session *session;
	struct extra_host at;
	struct nginx_conf b;
	struct images images;
	struct file_sync install;
	struct deploy deploy;
	struct buf conf;
	/* nginx.conf, and a copy that is written after nginx has loaded it, so
	 * that the next run can finish an interrupted reload. */
	struct file_sync_file files[2];
	size_t changed;
};

/* ---- connecting ---- */

static struct balancer balancer_of(struct session *session)
{
	return (struct balancer){
		.session = session,
		.at = EXTRA_HOST_INIT,
		.b = NGINX_CONF_INIT,
		.images = IMAGES_INIT,
		.install = { .session = session },
		.deploy = { .session = session },
		.conf = BUF_INIT(BUF_MAX_TEXT),
	};
}

static int connect_host(struct balancer *j, struct err *e)
{
	const struct session *session = j->session;
	const struct yaml_node *own = config_find(&session->c, "load_balancer");
	const char *host = config_text_in(own, "host", "");
	struct config_node n;

	if (nginx_conf_read(&session->c, &j->b, e) < 0)
		return -1;
	n = (struct config_node){
		.at = own, .address = host, .internal = host,
		.user = config_text_in(own, "user", NULL),
		.port = config_text_in(own, "ssh_port", NULL),
		.api_port = j->b.listen, .roles = CONFIG_BALANCER,
	};
	STR_COPY(n.name, host);
	return extra_host_open(&j->at, session, &n, e);
}

static void finish(struct balancer *j)
{
	buf_close(&j->conf);
	images_close(&j->images);
	extra_host_close(&j->at);
}

/* ---- nginx ---- */

static bool uses_docker(const struct fleet_host *h)
{
	return h->transport == &transport_docker;
}

/* Without Docker, a service of Lifeboat's own image runs the host's nginx. */
static const char *image_of(const struct balancer *j,
                            const struct fleet_host *h)
{
	return uses_docker(h) ? j->session->k.images[K8S_RELEASE_TOOLS]
	       : DESIRED_OWN_IMAGE;
}

static int try_on_host(struct fleet_host *h, const struct buf *conf,
                       struct err *e)
{
	const char *const words[] = { conf->data, NULL };

	if (agent_shell(h, check_script, words, e) == 0)
		return 0;
	return err_hint(e, "install nginx with its stream module on that host; "
	                "on Debian, run 'apt install libnginx-mod-stream'");
}

static int try_in_container(struct fleet_host *h, const char *image,
                            const struct buf *conf, struct err *e)
{
	static const char *const args[] = {
		"-t", "-q", "-c", "/stage/nginx.conf", "-g",
		"error_log stderr;", NULL,
	};
	const struct tar_entry p = { .mode = 0644 };
	AUTO(memtar_clear) struct memtar files = MEMTAR_INIT;
	const struct agent o = {
		.image = image, .program = "nginx", .args = args,
		.files = &files,
	};

	if (memtar_add(&files, "stage/nginx.conf", &p, conf->data, conf->len,
	               e) < 0 ||
	    memtar_finish(&files, e) < 0)
		return -1;
	return agent_run(h, &o, NULL, e);
}

static int compare_on_host(const struct balancer *j, struct fleet_host *h,
                           struct file_sync_file *f, struct err *e)
{
	AUTO(buf_close) struct buf text = BUF_INIT(BUF_MAX_TEXT);
	int rc = file_sync_read_host(h, "", f->path, &text, e);

	f->there = rc == 0 && text.len == j->conf.len &&
	           memcmp(text.data, j->conf.data, text.len) == 0;
	return rc < 0 && e->kind != ERR_MISSING ? -1 : 0;
}

static int compare_files(struct balancer *j, struct fleet_host *h,
                         struct err *e)
{
	static const char *const inside[] = { CONF, LOADED };

	for (int i = 0; i < 2; i++) {
		struct file_sync_file *f = &j->files[i];

		*f = (struct file_sync_file){
			.inside = inside[i], .text = &j->conf,
			.part = { .mode = 0644 },
		};
		(void)snprintf(f->path, sizeof(f->path), "%.150s%s",
		               config_prefix(&j->session->c), inside[i]);
		if (!uses_docker(h) && compare_on_host(j, h, f, e) < 0)
			return -1;
	}
	return uses_docker(h) ? file_sync_compare(h, j->files, 2, e) : 0;
}

static int write_conf(struct balancer *j, struct fleet_host *h,
                      const char *image, struct err *e)
{
	if (nginx_conf_print(&j->b, &j->session->c, &j->conf, e) < 0 ||
	    compare_files(j, h, e) < 0)
		return -1;
	if (j->files[0].there)
		return 0;
	if ((uses_docker(h) ? try_in_container(h, image, &j->conf, e)
	                    : try_on_host(h, &j->conf, e)) < 0)
		return err_wrap(e, "the load balancer keeps its previous "
		                "configuration");
	return file_sync_files(h, &j->install, &j->files[0], 1, e);
}

static void describe(const struct balancer *j, const struct fleet_host *h,
                     struct desired_container *d)
{
	*d = (struct desired_container){
		.name = DESIRED_BALANCER, .host_network = true, .runs = true,
	};
	STR_COPY(d->image, image_of(j, h));
	if (uses_docker(h)) {
		strvec_add(&d->binds, "%s" DESIRED_BALANCER_FILES ":"
		           DESIRED_BALANCER_FILES,
		           config_prefix(&j->session->c));
	} else {
		strvec_add(&d->entrypoint, "/usr/bin/lifeboat-onhost");
		strvec_add(&d->entrypoint, "host");
	}
	strvec_add(&d->entrypoint, "nginx");
	strvec_add(&d->args, "-c");
	strvec_add(&d->args, "%s", uses_docker(h) ? CONF : j->files[0].path);
	strvec_add(&d->args, "-g");
	/* The default PID file may belong to the host's own nginx service. */
	strvec_add(&d->args, "daemon off; error_log stderr;%s", uses_docker(h)
	           ? "" : " pid /run/" DESIRED_BALANCER ".pid;");
}

/* On a reload, nginx starts new workers and lets the old ones finish their
 * connections. */
static int run_nginx(struct balancer *j, struct fleet_host *h, struct err *e)
{
	AUTO(desired_clear) struct desired d = { .count = 1 };

	describe(j, h, &d.list[0]);
	if (deploy_one(h, &j->deploy, &d.list[0], "", e) < 0)
		return -1;
	if (j->deploy.changed > 0 || j->files[1].there)
		return 0;
	return h->services->reload(h, DESIRED_BALANCER, e);
}

/* ---- health check ---- */

static int request(const struct balancer *j, const struct fleet_host *h,
                   struct err *e)
{
	struct tunnel_http_call c = {
		.way = FLEET_API, .path = "/healthz", .host = h->node->address,
		.limit_ms = wait_ms(WAIT_HEALTH),
	};

	return tunnel_http_send(h, &j->session->id, &c, e);
}

static int wait_for_api(const struct balancer *j, struct fleet_host *h,
                        struct err *e)
{
	struct wait w = wait_begin(WAIT_BALANCER);
	char log[SERVICE_LOG_COMMAND];
	struct err why = ERR_INIT;

	h->services->log_command(DESIRED_BALANCER, log);
	while (request(j, h, &why) < 0) {
		if (component_health_check_state(h, DESIRED_BALANCER, e) < 0)
			return -1;
		if (!wait_more_after(&w, &why)) {
			*e = why;
			(void)err_wrap(e, "no API server is reachable through "
			               "the load balancer");
			return err_hint(e, "check that no other program uses "
			                "port %u on that host, and see '%s'",
			                j->b.listen, log);
		}
	}
	return 0;
}

/* ---- rollout ---- */

static int set_up(struct fleet_host *h, void *arg, struct err *e)
{
	struct balancer *j = arg;
	const char *image = image_of(j, h);
	bool sent = false;

	if (agent_bundle_send(h, &j->session->own, e) < 0 ||
	    images_one(h, &j->images, image, &sent, e) < 0 ||
	    write_conf(j, h, image, e) < 0 || run_nginx(j, h, e) < 0)
		return -1;
	if (wait_for_api(j, h, e) < 0 ||
	    (!j->files[1].there &&
	     file_sync_files(h, &j->install, &j->files[1], 1, e) < 0))
		return -1;
	j->changed = sent + j->install.changed + j->deploy.changed;
	return 0;
}

/* Run `step`, which calls set_up().  nginx skips `resting`, if it is set. */
static int deploy(struct balancer *j, fleet_step step,
                  const struct config_node *resting, struct err *e)
{
	const struct session *s = j->session;

	if (connect_host(j, e) < 0 ||
	    images_open(&j->images, &s->c, &s->k, s->file, e) < 0)
		return -1;
	j->images.events = &s->events;
	j->b.resting = resting;
	return fleet_all(&j->at.fleet, CONFIG_BALANCER, step, j, e);
}

int load_balancer_rollout(struct rollout *r, struct err *e)
{
	AUTO(finish) struct balancer j = balancer_of(r->session);

	if (!nginx_conf_wanted(&r->session->c))
		return 0;
	reporter_step(&r->session->events, "load balancer");
	if (deploy(&j, set_up, NULL, e) < 0)
		return -1;
	r->changed += j.changed;
	return 0;
}

static int set_up_again(struct fleet_host *h, void *arg, struct err *e)
{
	bool there = false;

	if (h->services->has(h, DESIRED_BALANCER, &there, e) < 0)
		return -1;
	return there ? set_up(h, arg, e) : 0;
}

void load_balancer_skip(struct session *session,
                        const struct config_node *resting)
{
	struct err e = ERR_INIT;
	AUTO(finish) struct balancer j = balancer_of(session);

	if (nginx_conf_wanted(&session->c) &&
	    deploy(&j, set_up_again, resting, &e) < 0)
		reporter_warn(&session->events, "load balancer", "%s",
		              ERR_TEXT(&e));
}

int load_balancer_host(struct session *session, fleet_step step, void *arg,
                       struct err *e)
{
	AUTO(finish) struct balancer j = balancer_of(session);

	if (!nginx_conf_wanted(&session->c))
		return 0;
	if (connect_host(&j, e) < 0)
		return -1;
	return fleet_all(&j.at.fleet, CONFIG_BALANCER, step, arg, e);
}

int load_balancer_check(struct session *session, struct err *e)
{
	AUTO(finish) struct balancer j = balancer_of(session);

	if (connect_host(&j, e) < 0)
		return -1;
	return request(&j, &j.at.fleet.hosts[0], e);
}
