/* unmanaged.c - `lifeboat-onhost unmanaged` on a fake host that runs kubeadm's
 * components. */
#include <string.h>

#include "cluster/config/kubeadm.h"
#include "servers.h"
#include "util/formats/jsonout.h"

static bool is(const char *a, const char *b)
{
	return strcmp(a, b) == 0;
}

/* ---- the transport ---- */

int __real_transport_choice_open(struct fleet_host *h, struct err *e);
int __real_transport_sudo_uninstall(struct fleet_host *h, struct err *e);

/* The fake hosts have no sudo, so --ssh uses their Docker too. */
FAKE(int, transport_choice_open, struct fleet_host *h, struct err *e)
{
	return h->config->unmanaged ? h->transport->open(h, e)
	                            : __real_transport_choice_open(h, e);
}

FAKE(int, transport_sudo_uninstall, struct fleet_host *h, struct err *e)
{
	return h->config->unmanaged ? 0 : __real_transport_sudo_uninstall(h, e);
}

FAKE(int, ssh_forward, const struct ssh *s, const char *dir, size_t i,
     const char *target, struct err *e)
{
	(void)s;
	(void)dir;
	(void)i;
	(void)target;
	(void)e;
	return 0;
}

/* ---- the survey ---- */

static void put_credentials(struct jsonout *o)
{
	jsonout_str(o, "ca", "CA");
	jsonout_str(o, "cert", "certificate");
	jsonout_str(o, "key", "key");
}

static void put_etcd(struct jsonout *o, struct host *h, const struct process *p)
{
	const struct etcd *c = world_etcd_of(h);
	const char *members = "";

	for (int i = 0; c != NULL && i < HOSTS; i++)
		if (c->members[i].id != 0)
			members = world_text("%setcd-node%d=https://192.0.2.%d:"
			                     "2380,", members, i + 1, i + 1);
	jsonout_object(o, "etcd");
	jsonout_str(o, "name", world_flag(p, "--name"));
	jsonout_str(o, "peerUrls",
	            world_flag(p, "--initial-advertise-peer-urls"));
	jsonout_str(o, "clientUrls", world_flag(p, "--advertise-client-urls"));
	jsonout_str(o, "initialCluster", world_flag(p, "--initial-cluster"));
	jsonout_str(o, "members", members);
	jsonout_hex(o, "clusterId", h->data.cluster_id);
	jsonout_bool(o, "forceNewCluster", h->troubles & FORCES_NEW_CLUSTER);
	put_credentials(o);
	jsonout_end(o);
}

static void put_certificates(struct jsonout *o, struct host *h)
{
	const struct file *ca = world_file(h, KUBEADM_PKI "ca.crt");

	jsonout_object(o, "certificates");
	if (ca != NULL)
		jsonout_str(o, ca->path, ca->data);
	jsonout_end(o);
}

static int print_survey(struct program *p)
{
	struct host *h = p->host;
	const struct process *etcd = &world_kubeadm(h, "etcd")->live;
	struct jsonout o = JSONOUT_INIT(&p->output, 0);
	bool stopped = false;

	EACH(k, h->kubeadm)
		stopped |= k->hidden;
	jsonout_object(&o, NULL);
	jsonout_fmt(&o, "hostname", "node%d", world_number(h) + 1);
	jsonout_bool(&o, "kubelet", true);
	jsonout_bool(&o, "stopped", stopped);
	jsonout_bool(&o, "daemon", etcd->name != NULL);
	if (etcd->name != NULL)
		put_etcd(&o, h, etcd);
	if (world_kubeadm(h, "kube-apiserver")->live.name != NULL) {
		jsonout_object(&o, "api");
		jsonout_str(&o, "encryption", h->encryption);
		jsonout_fmt(&o, "address", "192.0.2.%d", world_number(h) + 1);
		jsonout_fmt(&o, "etcdServers", "https://%s:2379",
		            h->troubles & API_USES_REMOTE_ETCD ? "192.0.2.1"
		                                               : "127.0.0.1");
		jsonout_end(&o);
		put_certificates(&o, h);
		jsonout_object(&o, "admin");
		put_credentials(&o);
		jsonout_end(&o);
	}
	jsonout_end(&o);
	return 0;
}

/* ---- components ---- */

/* world_flag() finds the first value of a flag. */
static void join(struct host *h, const char *members)
{
	static const char args[] = "\"args\":[";
	struct kubeadm_component *k = world_kubeadm(h, "etcd");
	const char *own = k->live.config;
	const char *rest = strstr(own, args) + strlen(args);

	if (!k->hidden || k->live.runs)
		world_violate("an etcd that is not stopped is joined");
	k->previous = own;
	k->live.config = world_text(
		"%.*s\"--initial-cluster=%s\",\"--initial-cluster-state="
		"existing\",%s", (int)(rest - own), own, members, rest);
	world_start(h, &k->live);
}

int unmanaged_serve(struct program *p)
{
	const char *verb = p->args[1], *name = p->args[2];
	struct kubeadm_component *k;

	if (is(verb, "survey"))
		return print_survey(p);
	if (is(verb, "look") || is(verb, "why") || is(verb, "pause"))
		return kubeadm_serve(p);
	if (is(verb, "startable") && (p->host->troubles & USES_SWAP)) {
		buf_puts(&p->output, "the host uses swap");
		return err_exit_code(ERR_REFUSED);
	}
	if (is(verb, "joinable") || is(verb, "startable"))
		return 0;
	world_require_lock(verb);
	if (is(verb, "snapshot")) {
		p->host->snapshots_taken++;
		return 0;
	}
	if (is(verb, "join")) {
		join(p->host, name);
		return 0;
	}
	if (!is(verb, "stop") && !is(verb, "start"))
		world_violate("'%s' would change the configuration", verb);
	k = world_kubeadm(p->host, name);
	k->hidden = is(verb, "stop");
	if (is(name, "etcd") && k->previous != NULL) {
		k->live.config = k->previous;
		k->previous = NULL;
	}
	return kubeadm_serve(p);
}
