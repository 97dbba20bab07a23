/* fleet.c - connect to the hosts of a cluster.yml and run steps on them in
 * parallel. */
#include "cluster/hosts/fleet.h"

#include "cluster/hosts/fleet_connect.h"
#include "cluster/hosts/transport_choice.h"
#include "util/base/parallel.h"
#include "util/base/wait.h"

static int make_dirs(struct fleet *f, struct err *e)
{
	const char *run_id;

	if (temp_dir_open(&f->dir, e) < 0)
		return -1;
	run_id = strrchr(f->dir.path, '.') + 1;
	for (size_t i = 0; i < f->count; i++) {
		struct fleet_host *h = &f->hosts[i];

		(void)snprintf(h->dir, sizeof(h->dir), "%s/%zu", f->dir.path,
		               i);
		STR_COPY(h->run_id, run_id);
		if (mkdir(h->dir, 0700) < 0)
			return err_sys(e, "cannot create directory '%s'",
			               h->dir);
	}
	return 0;
}

static int open_transport(struct fleet_host *h, void *, struct err *e)
{
	h->up = transport_choice_open(h, e) == 0;
	return h->up ? 0 : -1;
}

int fleet_open(struct fleet *f, const struct config *c,
               const struct fleet_options *o, struct err *e)
{
	*f = (struct fleet){
		.c = c, .options = *o, .count = c->count,
		.dir = TEMP_DIR_INIT,
	};
	wait_set_default_factor((unsigned)config_number(c, "patience"));
	f->hosts = calloc(c->count + 1, sizeof(*f->hosts));
	if (f->hosts == NULL)
		return err_nomem(e);
	for (size_t i = 0; i < f->count; i++)
		f->hosts[i] = (struct fleet_host){
			.config = c, .node = &c->nodes[i], .number = i,
			.ssh = SSH_INIT, .stop = o->stop,
			.exclusive = o->changes, .bundle = o->bundle,
			.engine = c->nodes[i].roles == CONFIG_BALANCER
			          ? ENGINE_RKE : o->engine,
		};
	if (make_dirs(f, e) < 0 || fleet_connect(f, e) < 0)
		return -1;
	(void)fleet_each(f, ~0U, open_transport, NULL);
	return 0;
}

void fleet_forget_look(struct fleet_host *h)
{
	json_free(h->look);
	h->look = NULL;
	h->look_is_stale = false;
}

void fleet_close(struct fleet *f)
{
	for (size_t i = 0; f->hosts != NULL && i < f->count; i++) {
		if (f->hosts[i].transport != NULL)
			f->hosts[i].transport->close(&f->hosts[i]);
		json_free(f->hosts[i].look);
		proc_dismiss(&f->hosts[i].ssh.proc);
	}
	for (size_t i = 0; f->hosts != NULL && i < f->count; i++)
		ssh_close(&f->hosts[i].ssh);
	free(f->hosts);
	temp_dir_close(&f->dir);
	*f = (struct fleet)FLEET_INIT;
}

struct step_queue {
	struct fleet *f;
	unsigned roles;
	fleet_step step;
	void *arg;
	size_t next, failed;            /* accessed atomically */
};

static void *run_steps(void *arg)
{
	struct step_queue *c = arg;
	size_t i;

	while ((i = __atomic_fetch_add(&c->next, 1, __ATOMIC_RELAXED)) <
	       c->f->count)
		if (fleet_one(c->f, i, c->roles, c->step, c->arg) > 0)
			(void)__atomic_add_fetch(&c->failed, 1,
			                         __ATOMIC_RELAXED);
	return NULL;
}

size_t fleet_each(struct fleet *f, unsigned roles, fleet_step step, void *arg)
{
	struct step_queue c = {
		.f = f, .roles = roles, .step = step, .arg = arg,
	};

	parallel_run(run_steps, &c, f->count);
	return c.failed;
}

int fleet_all(struct fleet *f, unsigned roles, fleet_step step, void *arg,
              struct err *e)
{
	return fleet_each(f, roles, step, arg) == 0 ? 0
	       : fleet_failure(f, roles, e);
}

size_t fleet_one(struct fleet *f, size_t i, unsigned roles, fleet_step step,
                 void *arg)
{
	struct fleet_host *h = &f->hosts[i];
	struct err why = ERR_INIT;

	if (!h->up || h->err.kind != ERR_NONE ||
	    (h->node->roles & roles) == 0 || step(h, arg, &why) == 0)
		return 0;
	h->err = why;
	return 1;
}

void fleet_clear_errors(struct fleet *f)
{
	for (size_t i = 0; i < f->count; i++)
		if (f->hosts[i].up)
			f->hosts[i].err = (struct err)ERR_INIT;
}

struct fleet_host *fleet_next(const struct fleet *f, unsigned roles,
                              const struct fleet_host *last)
{
	size_t i = last == NULL ? 0 : (size_t)(last - f->hosts) + 1;

	for (; i < f->count; i++)
		if (f->hosts[i].up && (f->hosts[i].node->roles & roles) != 0)
			return &f->hosts[i];
	return NULL;
}

unsigned fleet_count(const struct fleet *f, unsigned roles)
{
	unsigned n = 0;

	for (size_t i = 0; i < f->count; i++)
		n += f->hosts[i].up && (f->hosts[i].node->roles & roles) != 0;
	return n;
}

/* A failed step explains more than a failed login, and that explains more than
 * an unreachable host. */
static int progress_of(const struct fleet_host *h)
{
	return h->up + !h->ssh.unreachable;
}

static const struct fleet_host *find_failed(const struct fleet *f,
                                            unsigned roles)
{
	const struct fleet_host *found = NULL;

	for (size_t i = 0; i < f->count; i++) {
		const struct fleet_host *h = &f->hosts[i];

		if (h->err.kind != ERR_NONE && (h->node->roles & roles) != 0 &&
		    (found == NULL || progress_of(h) > progress_of(found)))
			found = h;
	}
	return found;
}

int fleet_failure(const struct fleet *f, unsigned roles, struct err *e)
{
	const struct fleet_host *h = find_failed(f, roles);

	if (h == NULL)
		return 0;
	return err_copy(e, &h->err);
}

int fleet_hint_lost(const struct fleet *f, unsigned roles, const char *hint,
                    struct err *e)
{
	const struct fleet_host *h = find_failed(f, roles);

	if (h != NULL && h->ssh.unreachable)
		return err_hint(e, "%s", hint);
	if (e->kind != ERR_REMOTE || err_has_hint(e))
		return -1;
	return err_hint(e, "the host may still be running and have the newest "
	                "data; restore access to it, and try again");
}
