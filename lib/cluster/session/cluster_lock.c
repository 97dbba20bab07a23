/* cluster_lock.c - a lock that lets only one run at a time change a cluster,
 * whichever machine it is started on. */
#include "cluster/session/cluster_lock.h"

#include "util/base/wait.h"

/* The holder is reported only after this many tries, which take a second or
 * two: the lock of a run that has just exited is still being removed. */
enum { QUIET_TRIES = 10 };

struct lock_attempt {
	struct session *session;
	unsigned role;                  /* of the hosts that carry the lock */
	struct wait deadline;
	unsigned tries;
	char idle_id[TRANSPORT_LOCK_ID];        /* a lock that is not held */
	struct wait idle;               /* until that counts as abandoned */
};

/* A run that is killed while it takes the lock can leave it behind.  If the
 * removal fails, the wait for the holder times out. */
static void remove_if_abandoned(struct lock_attempt *a, struct fleet_host *h,
                                const struct transport_lock *lock)
{
	if (!lock->idle)
		return;
	if (strcmp(a->idle_id, lock->id) != 0) {
		(void)strcpy(a->idle_id, lock->id);
		a->idle = wait_begin_ms(wait_ms(WAIT_LOCK_START));
	} else if (wait_left(&a->idle) == 0) {
		h->transport->break_lock(h, lock->id);
		a->idle_id[0] = '\0';
	}
}

/* Pause before the next attempt, or fail on a timeout or a signal. */
static int wait_for(struct lock_attempt *a, struct fleet_host *h,
                    const struct transport_lock *lock, struct err *e)
{
	const volatile sig_atomic_t *stop = a->session->fleet.options.stop;

	remove_if_abandoned(a, h, lock);
	if (++a->tries == QUIET_TRIES)
		reporter_warn(&a->session->events, h->node->address,
		              "waiting for %s", lock->holder);
	if (!wait_more(&a->deadline)) {
		(void)err_set(e, ERR_BUSY, "%s: the cluster is locked by %s",
		              h->node->address, lock->holder);
		return err_hint(e, "try again when that command has finished");
	}
	if (stop != NULL && *stop != 0)
		return err_set(e, ERR_STOPPED, "stopped by a signal");
	return 0;
}

static int wait_until_free(struct lock_attempt *a, struct fleet_host *h,
                           struct err *e)
{
	struct transport_lock lock;

	while (h->transport->read_lock(h, &lock, e) == 0) {
		if (!lock.exists)
			return 0;
		if (wait_for(a, h, &lock, e) < 0)
			return -1;
	}
	return -1;
}

static int lock_host(struct lock_attempt *a, struct fleet_host *h,
                     struct err *e)
{
	struct transport_lock lock;

	while (h->transport->lock(h, e) < 0) {
		if (e->kind != ERR_BUSY ||
		    h->transport->read_lock(h, &lock, e) < 0)
			return -1;
		/* The cluster.yml lists this host under two addresses. */
		if (lock.is_this_run)
			return 0;
		if (wait_for(a, h, &lock, e) < 0)
			return -1;
	}
	return 0;
}

/* The reachable host that follows `last`, or the first one for NULL.  Hosts are
 * ordered by address, so that runs whose files list them in different orders do
 * not deadlock. */
static struct fleet_host *next_host(const struct lock_attempt *a,
                                    const struct fleet_host *last)
{
	struct fleet_host *next = NULL, *h = NULL;

	while ((h = fleet_next(&a->session->fleet, a->role, h)) != NULL) {
		if (last != NULL &&
		    strcmp(h->node->address, last->node->address) <= 0)
			continue;
		if (next == NULL ||
		    strcmp(h->node->address, next->node->address) < 0)
			next = h;
	}
	return next;
}

static int lock_all(struct lock_attempt *a, struct err *e)
{
	struct fleet_host *h;

	/* The lock needs the agent bundle.  Sending it would replace the one
	 * that the holder is using, so wait for the holder first. */
	for (h = next_host(a, NULL); h != NULL; h = next_host(a, h))
		if (wait_until_free(a, h, e) < 0)
			return -1;
	if (fleet_all(&a->session->fleet, a->role, agent_bundle_send,
	              &a->session->own, e) < 0)
		return -1;
	wait_renew(&a->deadline, WAIT_CLUSTER_LOCK);
	for (h = next_host(a, NULL); h != NULL; h = next_host(a, h))
		if (lock_host(a, h, e) < 0)
			return -1;
	return 0;
}

static unsigned count_listed(const struct fleet *f, unsigned role)
{
	unsigned n = 0;

	for (size_t i = 0; i < f->count; i++)
		n += (f->hosts[i].node->roles & role) != 0;
	return n;
}

static int check_quorum(const struct session *session, unsigned role,
                        struct err *e)
{
	const struct fleet *f = &session->fleet;
	unsigned listed = count_listed(f, role), up = fleet_count(f, role);

	if (up > listed / 2)
		return 0;
	/* `cluster remove` continues without a majority, because workers must
	 * be cleaned even if the whole control plane is lost. */
	if (f->options.removes) {
		reporter_warn(&session->events, "cluster lock",
		              "only %u of %u hosts can be locked, so "
		              "concurrent changes by another operator are not "
		              "prevented",
		              up, listed);
		return 0;
	}
	if (fleet_failure(f, role, e) == 0)
		(void)err_set(e, ERR_REMOTE, "no host is connected");
	(void)err_wrap(e, "cannot lock the cluster: %u of %u %s hosts are "
	               "reachable, %u needed", up, listed,
	               role == CONFIG_ETCD ? "etcd" : "control plane",
	               listed / 2 + 1);
	if (err_has_hint(e))
		return -1;
	if (session->state.count == 0)
		return err_hint(e,
		                "all hosts of a new cluster must be reachable");
	return fleet_hint_lost(f, role, CLUSTER_LOCK_LOST_HOST_HINT, e);
}

int cluster_lock_take(struct session *session, struct err *e)
{
	struct lock_attempt a = {
		.session = session, .role = CONFIG_ETCD,
		.deadline = wait_begin(WAIT_CLUSTER_LOCK),
	};

	if (count_listed(&session->fleet, CONFIG_ETCD) == 0)
		a.role = CONFIG_CONTROL;
	if (check_quorum(session, a.role, e) < 0)
		return -1;
	if (lock_all(&a, e) == 0)
		return 0;
	if (e->kind == ERR_BUSY || e->kind == ERR_STOPPED)
		return -1;
	return err_wrap(e, "cannot lock the cluster");
}
