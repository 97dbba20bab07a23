/* sudo_lock.c - the cluster lock and the lease of the sudo transport.
 *
 * Each is a file that an agent keeps locked while this run is connected.  On a
 * host that also has Docker, the run takes the Docker transport's lock as well,
 * because older releases know only that one. */
#include "cluster/hosts/transport_sudo.h"

#include <stdio.h>
#include <string.h>

#include "cluster/hosts/agent_bundle.h"

/* Return the host as the Docker transport sees it, or NULL. */
static struct fleet_host *through_docker(const struct fleet_host *h)
{
	struct sudo_link *l = sudo_link_of(h);

	return l->docker.link != NULL ? &l->docker : NULL;
}

static int hold(struct fleet_host *h, const char *const *args,
                struct ssh_exec *held, struct err *e)
{
	const struct agent o = { .args = args };
	const struct sudo_call c = { .agent = &o, .background = true };

	return transport_sudo_call(h, &c, held, e);
}

int sudo_lock_take(struct fleet_host *h, struct err *e)
{
	struct fleet_host *docker = through_docker(h);
	struct sudo_link *l = sudo_link_of(h);
	char holder[TRANSPORT_HOLDER];
	const char *const args[] = { "lock", h->run_id, holder, NULL };

	if (l->lock.fd >= 0)
		return 0;
	agent_describe_run(holder);
	if (hold(h, args, &l->lock, e) < 0)
		return -1;
	if (docker == NULL ||
	    (docker->transport->install(docker, h->bundle, e) == 0 &&
	     docker->transport->lock(docker, e) == 0))
		return 0;
	/* If the agent is slow to exit, the next attempt waits for it. */
	(void)ssh_exec_close(&l->lock);
	return -1;
}

int sudo_lock_release(struct fleet_host *h, struct err *e)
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

int sudo_lock_read(struct fleet_host *h, struct transport_lock *out,
                   struct err *e)
{
	static const char *const args[] = { "holder", NULL };
	struct fleet_host *docker = through_docker(h);
	struct buf text = BUF_INIT(BUF_MAX_LINE);
	const struct stream_sink sink = { .write = buf_collect, .arg = &text };
	const struct agent o = { .args = args };
	const struct sudo_call c = { .agent = &o, .output = &sink };
	int rc = transport_sudo_call(h, &c, NULL, e);

	*out = (struct transport_lock){
		.exists = text.len > 0, .holder = "another run",
	};
	/* The holder may not have written its name yet. */
	if (rc == 0 && out->exists &&
	    sscanf(text.data, "held %64s %199[^\n]", out->id, out->holder) == 2)
		out->is_this_run = strcmp(out->id, h->run_id) == 0;
	buf_close(&text);
	if (rc == 0 && !out->exists && docker != NULL)
		return docker->transport->read_lock(docker, out, e);
	return rc;
}

/* Only Docker's lock can be abandoned: the kernel releases the other. */
void sudo_lock_break(struct fleet_host *h, const char *id)
{
	struct fleet_host *docker = through_docker(h);

	if (docker != NULL)
		docker->transport->break_lock(docker, id);
}

int sudo_lock_lease(struct fleet_host *h, struct err *e)
{
	const char *const args[] = { "lease", h->run_id, NULL };
	struct sudo_link *l = sudo_link_of(h);

	return l->lease.fd >= 0 ? 0 : hold(h, args, &l->lease, e);
}
