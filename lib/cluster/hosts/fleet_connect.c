/* fleet_connect.c - log in to the hosts of a fleet, a few at a time. */
#include "cluster/hosts/fleet_connect.h"

#include "cluster/hosts/ssh_config.h"
#include "cluster/hosts/transport_choice.h"
#include "util/base/clock.h"
#include "util/base/wait.h"

/* Limits on concurrent logins. The sshd default is MaxStartups 10:30:100, and a
 * jump host has other clients, too. */
enum { AT_ONCE = 32, AT_ONCE_BY_JUMP = 8 };
/* A rejected connection is retried after 0.25 s, 0.5 s, and so on. */
enum { TRIES = 6, FIRST_PAUSE_MS = 250 };

enum phase { QUEUED, LOGGING_IN, DONE };

struct connection {
	struct fleet_host *host;
	enum phase phase;
	unsigned tries;
	int64_t not_before_ms;
	struct ssh_config login;
};

struct queue {
	const struct fleet *f;
	struct connection *all;
	size_t at_once;
	bool progressed;                      /* since the last poll */
};

static void finish(struct queue *q, struct connection *g, bool up)
{
	g->host->up = up;
	g->phase = DONE;
	ssh_config_clear(&g->login);
	q->progressed = true;
}

static void begin(struct queue *q, struct connection *g)
{
	struct fleet_host *h = g->host;

	g->phase = LOGGING_IN;
	g->tries++;
	q->progressed = true;
	if (g->tries == 1 && ssh_config_build(&g->login, q->f->c, h->node,
	                                      h->dir, &h->err) < 0) {
		finish(q, g, false);
		return;
	}
	g->login.options.accept_new = q->f->options.accept_new;
	if (ssh_start(&h->ssh, &g->login.options, &h->err) < 0)
		finish(q, g, false);
}

/* The user's SSH configuration may name a jump host that we cannot see, so use
 * the lower limit from now on. */
static void try_again(struct queue *q, struct connection *g)
{
	q->at_once = AT_ONCE_BY_JUMP;
	ssh_close(&g->host->ssh);
	g->host->err = (struct err)ERR_INIT;
	g->not_before_ms = clock_monotonic_ms() +
	                   ((int64_t)FIRST_PAUSE_MS << (g->tries - 1));
	g->phase = QUEUED;
	q->progressed = true;
}

static void poll_login(struct queue *q, struct connection *g)
{
	struct fleet_host *h = g->host;
	int rc = ssh_poll(&h->ssh, &h->err);

	if (rc < 0 && h->ssh.turned_away && g->tries < TRIES)
		try_again(q, g);
	else if (rc != 0)
		finish(q, g, rc > 0);
}

/* Poll the pending logins and start queued ones in the free slots. Returns
 * false when all are done. */
static bool advance(struct queue *q)
{
	int64_t now_ms = clock_monotonic_ms();
	size_t busy = 0, left = 0;

	for (size_t i = 0; i < q->f->count; i++)
		if (q->all[i].phase == LOGGING_IN) {
			poll_login(q, &q->all[i]);
			busy += q->all[i].phase == LOGGING_IN;
		}
	for (size_t i = 0; i < q->f->count; i++) {
		struct connection *g = &q->all[i];

		if (g->phase == QUEUED && busy < q->at_once &&
		    g->not_before_ms <= now_ms) {
			begin(q, g);
			busy += g->phase == LOGGING_IN;
		}
		left += g->phase != DONE;
	}
	return left > 0;
}

/* Abort the pending logins and, with `all`, the queued ones too. */
static void give_up(struct queue *q, bool all)
{
	for (size_t i = 0; i < q->f->count; i++) {
		struct connection *g = &q->all[i];

		if (g->phase == DONE || (g->phase == QUEUED && !all))
			continue;
		(void)(all ? err_set(&g->host->err, ERR_STOPPED, "stopped")
		       : err_set(&g->host->err, ERR_REMOTE,
		                 "%s: SSH login timed out",
		                 g->host->node->address));
		finish(q, g, false);
	}
}

static void run(struct queue *q)
{
	const volatile sig_atomic_t *stop = q->f->options.stop;
	struct wait w = wait_begin(WAIT_SSH);

	while (advance(q)) {
		if (stop != NULL && *stop != 0) {
			give_up(q, true);
			return;
		}
		if (q->progressed)
			w = wait_begin(WAIT_SSH);
		q->progressed = false;
		if (!wait_more(&w))
			give_up(q, false);
	}
}

int fleet_connect(struct fleet *f, struct err *e)
{
	struct queue q = {
		.f = f, .all = calloc(f->count + 1, sizeof(*q.all)),
		.at_once = config_text(f->c, "bastion_host.address")[0] != '\0'
		           ? AT_ONCE_BY_JUMP : AT_ONCE,
	};

	if (q.all == NULL)
		return err_nomem(e);
	for (size_t i = 0; i < f->count; i++) {
		struct fleet_host *h = &f->hosts[i];

		transport_choice_default(h);
		q.all[i] = (struct connection){
			.host = h, .login = SSH_CONFIG_INIT,
			.phase = f->options.roles == 0 ||
			         (h->node->roles & f->options.roles) != 0
			         ? QUEUED : DONE,
		};
	}
	run(&q);
	free(q.all);
	return 0;
}
