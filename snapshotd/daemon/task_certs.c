/* task_certs.c - find the certificate of this node that expires first. */
#include "snapshotd/daemon/daemon.h"

#include "cluster/kube/node_certs.h"
#include "util/base/clock.h"

enum { POLL_MS = 60000 };

/* An unprivileged daemon reports on the files that it can read. */
static void run(const struct task *t, union task_result *out)
{
	AUTO(node_certs_clear) struct node_certs all = { .count = 0 };
	const struct settings *s = t->daemon->settings;
	const int64_t now = clock_wall_ns() / CLOCK_NS;
	const char *root = distro_root(s->host_root);
	struct metrics_certificate *m = &out->certs.first;
	const struct node_cert *c;

	if (root != NULL)
		node_certs_read(&all, root);
	node_certs_add(&all, s->etcd.cacert);
	node_certs_add(&all, s->etcd.cert);
	c = node_certs_first(&all, now);
	out->certs.ok = true;
	if (c == NULL)
		return;
	m->until = c->is.until;
	if (node_certs_is_due(c, now))
		(void)snprintf(m->warning, sizeof(m->warning), "%.330s%s",
		               NODE_CERTS_TEXT(c, now),
		               c->kind <= NODE_CERT_KUBELET ? "; run 'lifeboat "
		               "cert rotate', with --ssh HOSTS unless you have "
		               "a cluster.yml" : "");
}

static void finish(struct task *t, union task_result *r)
{
	t->due_ms = clock_monotonic_ms() + POLL_MS;
	if (r->certs.ok)
		t->daemon->metrics.certificate = r->certs.first;
	else if (task_note_error(t, &r->certs.err))
		task_log_error(t, LOG_WARN_LINE, "warning", &r->certs.err);
}

const struct task_type task_certs = {
	.resets = true, .wait_ms = task_until_due, .run = run,
	.finish = finish,
};
