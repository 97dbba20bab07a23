/* preflight_ports.c - check that hosts can reach the ports they need on each
 * other, and no others. */
#include "cluster/preflight/preflight_ports.h"

#include <pthread.h>

#include "cluster/hosts/agent.h"
#include "util/base/strvec.h"

/* Hosts with the role `from` must reach those with the role `to`. Rows with the
 * same port must be adjacent. */
static const struct {
	unsigned from, to;
	const char *port, *what;
} needs[] = {
	{ CONFIG_ETCD, CONFIG_ETCD, "2379", "etcd" },
	{ CONFIG_CONTROL, CONFIG_ETCD, "2379", "etcd" },
	{ CONFIG_ETCD, CONFIG_ETCD, "2380", "etcd peers" },
	{ CONFIG_CONTROL, ~0U, "10250", "the kubelet" },
	{ ~0U, CONFIG_CONTROL, "6443", "the API server" },
};

enum { NEEDS = COUNT(needs) };

struct port_check {
	struct fleet *f;
	struct diag *notes;
	bool exposure;
	size_t exposed;               /* workers that can reach etcd */
	const char *example;           /* one of them */
	pthread_mutex_t lock;           /* guards the notes, `exposed` and
	                                 * `example` */
};

static int start_listeners(struct fleet_host *h, void *, struct err *e)
{
	/* The ports of `needs`. */
	const struct agent o =
		AGENT_CALL("listen", "2379", "2380", "6443", "10250");

	return h->transport->start(h, &o, e);
}

static int stop_listeners(struct fleet_host *h, void *, struct err *e)
{
	return h->transport->stop(h, e);
}

static const char *port_name(const char *port)
{
	for (int i = 0; i < NEEDS; i++)
		if (strcmp(needs[i].port, port) == 0)
			return needs[i].what;
	return "unknown";
}

/* Check whether the host needs no access to etcd. */
static bool is_outsider(const struct fleet_host *h)
{
	return (h->node->roles & (CONFIG_ETCD | CONFIG_CONTROL)) == 0;
}

/* `line` has the form "ADDRESS PORT REASON". etcd ports that are correctly
 * blocked are only counted. */
static void report_unreached(struct port_check *j,
                             const struct fleet_host *h, char *line,
                             size_t *closed)
{
	char *port = strchr(line, ' ');
	char *why = port == NULL ? NULL : strchr(port + 1, ' ');

	if (why == NULL)
		return;
	*port++ = '\0';
	*why++ = '\0';
	if (is_outsider(h) && strncmp(port, "23", 2) == 0) {
		(*closed)++;
		return;
	}
	diag_add(j->notes, DIAG_ERROR, 0, 0, h->node->address,
	         "cannot reach port %s (%s) on %s: %s; check the firewalls",
	         port,
	         port_name(port), line, why);
}

/* Append the addresses and ports that `h` must reach, each pair once. */
static void add_pairs(const struct port_check *j,
                      const struct fleet_host *h, struct strvec *args)
{
	for (size_t i = 0; i < j->f->count; i++) {
		const struct fleet_host *to = &j->f->hosts[i];
		const char *done = "";  /* the last port */

		if (to == h || !to->up)
			continue;
		for (int n = 0; n < NEEDS; n++) {
			if ((h->node->roles & needs[n].from) == 0 ||
			    (to->node->roles & needs[n].to) == 0 ||
			    strcmp(needs[n].port, done) == 0)
				continue;
			done = needs[n].port;
			strvec_add(args, "%s", to->node->internal);
			strvec_add(args, "%s", needs[n].port);
		}
	}
}

/* Append the etcd ports that `h` should not reach, and count them. */
static size_t add_etcd_ports(const struct port_check *j,
                             const struct fleet_host *h, struct strvec *args)
{
	const struct fleet_host *to = NULL;
	size_t n = 0;

	if (!j->exposure || !is_outsider(h))
		return 0;
	while ((to = fleet_next(j->f, CONFIG_ETCD, to)) != NULL)
		for (unsigned port = 2379; port <= 2380; port++, n++) {
			strvec_add(args, "%s", to->node->internal);
			strvec_add(args, "%u", port);
		}
	return n;
}

static int reach(struct fleet_host *h, void *arg, struct err *e)
{
	struct port_check *j = arg;
	AUTO(strvec_clear) struct strvec args = STRVEC_INIT;
	struct agent o = AGENT_CALL("reach");
	AUTO(buf_close) struct buf output = BUF_INIT(BUF_MAX_TEXT);
	size_t exposure, closed = 0;
	char *next, *line;

	add_pairs(j, h, &args);
	exposure = add_etcd_ports(j, h, &args);
	o.more = (const char *const *)args.list;
	if (strvec_check(&args, e) < 0 || agent_run(h, &o, &output, e) < 0)
		return -1;
	next = output.data;
	(void)pthread_mutex_lock(&j->lock);
	while ((line = strsep(&next, "\n")) != NULL)
		report_unreached(j, h, line, &closed);
	if (closed < exposure && j->exposed++ == 0)
		j->example = h->node->address;
	(void)pthread_mutex_unlock(&j->lock);
	return 0;
}

/* All hosts listen on the ports that they will need while they try to connect
 * to each other, which also reveals firewalls between them. */
void preflight_ports_check(struct fleet *f, bool exposure, struct diag *notes)
{
	struct port_check j = {
		.f = f, .notes = notes, .exposure = exposure,
		.lock = PTHREAD_MUTEX_INITIALIZER,
	};

	(void)fleet_each(f, ~0U, start_listeners, &j);
	(void)fleet_each(f, ~0U, reach, &j);
	(void)fleet_each(f, ~0U, stop_listeners, &j);
	(void)pthread_mutex_destroy(&j.lock);
	if (j.exposed > 0)
		diag_add(notes, DIAG_WARNING, 0, 0, j.example,
		         "this worker can reach etcd (%zu worker%s in total); "
		         "use a firewall to restrict ports 2379 and 2380 to "
		         "etcd and control plane nodes",
		         j.exposed, j.exposed == 1 ? "" : "s");
}

void preflight_ports_free(struct fleet *f)
{
	(void)fleet_each(f, ~0U, stop_listeners, NULL);
}
