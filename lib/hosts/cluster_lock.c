#include "hosts/cluster_lock.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/wait.h"
#include "hosts/container.h"
#include "hosts/docker_attach.h"
#include "plan/desired.h"

#define NAME "lifeboat-lock"
#define HOLDER "lifeboat.holder"

/* After so many tries, which take a second or two, the user is told for whom
 * we wait: another run may be just ending. */
enum { QUIET_TRIES = 10, HOLDER_MAX = 200 };

/* ---- who ---- */

static void name_holder(char out[HOLDER_MAX])
{
	char host[65] = "", now[CLOCK_TEXT];

	(void)gethostname(host, sizeof(host) - 1);
	clock_format_utc(clock_wall_ns(), now);
	(void)snprintf(out, HOLDER_MAX, "'%.80s' on %s since %s",
	               program_invocation_short_name, host, now);
}

/* The label of who made the container goes to `out`.  *runs becomes false for
 * one that was made and not started: its maker may have been killed in
 * between. */
static int read_holder(struct docker *d, char out[HOLDER_MAX], _Bool *runs,
                       struct err *e)
{
	struct json *j = NULL;
	const char *who, *state;
	int rc = docker_inspect(d, NAME, &j, e);

	if (rc < 0)
		return -1;
	who = json_text(json_member(json_member(json_member(
		j, "Config"), "Labels"), HOLDER));
	state = json_text(json_member(json_member(j, "State"), "Status"));
	(void)snprintf(out, HOLDER_MAX, "%s", who == NULL ? "somebody" : who);
	*runs = state == NULL || strcmp(state, "running") == 0;
	json_free(j);
	return 0;
}

/* ---- taking it ---- */

static int create(struct docker *d, struct err *e)
{
	static const char *const program[] = {
		"/usr/bin/lifeboat-onhost", "hold", NULL,
	};
	char holder[HOLDER_MAX];
	const struct container_spec spec = {
		.image = DESIRED_OWN_IMAGE, .entrypoint = program,
		.network = "none", .log_driver = "none", .has_stdin = 1,
		.removes_itself = 1, .labels = { { HOLDER, holder } },
	};

	name_holder(holder);
	return docker_create(d, NAME, &spec, e);
}

/* ERR_REFUSED when somebody else has it. */
static int make(struct fleet_host *h, struct err *e)
{
	char socket[108];

	if (create(&h->docker, e) < 0)
		return -1;
	ssh_socket(h->dir, FLEET_DOCKER, socket);
	if (docker_attach(&h->docker, socket, NAME, &h->claim, e) == 0) {
		if (docker_start(&h->docker, NAME, e) == 0)
			return 0;
		(void)close(h->claim);
		h->claim = -1;
	}
	/* Another run took ours for a leftover, and has the name now. */
	if (e->kind == ERR_MISSING)
		e->kind = ERR_REFUSED;
	else
		docker_tidy(&h->docker, NAME);
	return -1;
}

struct attempt {
	struct wait all;
	struct wait start;              /* of a container that was only made */
	unsigned tries;
};

/* Somebody has it.  Returns 0 when it is worth another try. */
static int wait_for_holder(const struct session *on, struct fleet_host *h,
                           struct attempt *a, struct err *e)
{
	char who[HOLDER_MAX] = "somebody";
	_Bool runs = 1;

	if (read_holder(&h->docker, who, &runs, e) < 0 &&
	    e->kind != ERR_MISSING)
		return -1;
	if (runs)
		a->start = wait_begin(WAIT_LOCK_START);
	/* Docker may be removing it just then, and refuses that. */
	else if (!wait_more(&a->start))
		docker_tidy(&h->docker, NAME);
	if (++a->tries == QUIET_TRIES)
		events_warn(&on->events, h->node->address, "waiting for %s",
		            who);
	if (wait_more(&a->all))
		return 0;
	(void)err_set(e, ERR_BUSY, "%s: %s changes this cluster",
	              h->node->address, who);
	return err_hint(e, "try again when it has ended");
}

/* A host that fails here fails the steps that need it as well, and they report
 * it: only somebody who has the lock ends the run now. */
static int acquire(const struct session *on, struct fleet_host *h,
                   struct err *e)
{
	const volatile sig_atomic_t *stop = on->fleet.options.stop;
	struct attempt a = {
		.all = wait_begin(WAIT_CLUSTER_LOCK),
		.start = wait_begin(WAIT_LOCK_START),
	};

	if (own_image_send(h, (void *)(uintptr_t)&on->own, e) < 0)
		return 0;
	while (make(h, e) < 0) {
		if (e->kind != ERR_REFUSED)
			return e->kind == ERR_STOPPED ? -1 : 0;
		if (wait_for_holder(on, h, &a, e) < 0)
			return -1;
		if (stop != NULL && *stop != 0)
			return err_set(e, ERR_STOPPED, "stopped by a signal");
	}
	return 0;
}

int cluster_lock_take(struct session *on, struct err *e)
{
	for (size_t i = 0; i < on->fleet.count; i++) {
		struct fleet_host *h = &on->fleet.hosts[i];

		if (h->up && (h->node->roles & CONFIG_ETCD) != 0)
			return acquire(on, h, e);
	}
	return 0;
}

int cluster_lock_drop(struct fleet_host *h, struct err *e)
{
	if (h->claim < 0)
		return 0;
	if (docker_remove(&h->docker, NAME, e) < 0)
		return -1;
	(void)close(h->claim);
	h->claim = -1;
	return 0;
}
