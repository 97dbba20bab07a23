/* cert_list.c - `cert list`. */

#include "cluster/unmanaged/unmanaged.h"
#include "provision/cmd/cert_renewal.h"
#include "util/age/age_signer.h"
#include "util/base/shown.h"
#include "util/base/str.h"

enum { DAY_S = 86400, PATH_WIDTH = 48 };

struct cert_list_flags {
	struct cluster_flags cluster;
	char *hosts;
	bool json;
};

static const struct cli_opt list_opts[] = {
	{ .name = "ssh", CLI_LIST_FIELD(cert_list_flags, hosts),
	  .arg = "HOST,...", .excludes = "cluster",
	  .help = "list the certificates on these kubeadm nodes instead, each "
	  "as [USER@]HOST[:PORT]" },
	{ CLI_GROUP(cluster_flags, cert_list_flags, cluster) },
	{ CLI_JSON(cert_list_flags) },
	{ .name = NULL },
};

/* Describe a certificate by the first prefix that matches its name. */
static const char *purpose(const char *name)
{
	static const struct {
		const char *name, *text;
	} all[] = {
		{ "kube-ca-proof", "for clients of the old kube-ca" },
		{ "kube-ca", "cluster CA" },
		{ "kube-apiserver-requestheader-ca-proof",
		  "for clients of the old CA" },
		{ "kube-apiserver-requestheader-ca",
		  "front proxy CA" },
		{ "kube-apiserver-proxy-client", "API server to extensions" },
		{ "kube-apiserver-etcd-client", "API server to etcd" },
		{ "kube-apiserver", "API server" },
		{ "kube-controller-manager", "controller manager" },
		{ "kube-scheduler", "scheduler" },
		{ "kube-proxy", "kube-proxy of all nodes" },
		{ "kube-admin", "kubectl, as administrator" },
		{ "kube-service-account-token", "service account tokens" },
		{ "kube-etcd-client", "API server to external etcd" },
		{ "kube-etcd-ca", "etcd CA" },
		{ "kube-etcd-", "etcd member" },
		{ "kube-kubelet-", "kubelet, as server" },
		{ "kube-node-", "kubelet of one node" },
		{ "kube-node", "kubelets of all nodes" },
	};

	for (size_t i = 0; i < COUNT(all); i++)
		if (str_has_prefix(name, all[i].name))
			return all[i].text;
	return "";
}

struct line {
	const char *name, *purpose;
	struct cert_info cert;
	int64_t days;                   /* whole days until it expires */
	const char *state;              /* "ok", "ends soon", "ended" */
};

static void set_state(struct line *l, int64_t now, bool is_due)
{
	l->days = (l->cert.until - now) / DAY_S;
	if (l->cert.until <= now)
		l->state = "ended";
	else
		l->state = is_due ? "ends soon" : "ok";
}

/* The table uses the standard terms; the JSON values must stay as they are. */
static const char *state_text(const struct line *l)
{
	if (strcmp(l->state, "ok") == 0)
		return "";
	return strcmp(l->state, "ended") == 0 ? "expired" : "expiring";
}

static void print_titles(const char *first, int width)
{
	(void)printf("%-*s  %-31s  %-11s  %-10s  %6s  %-9s  %s\n", width, first,
	             "PURPOSE", "KEY", "EXPIRES", "DAYS", "", "SIGNED BY");
}

/* Append the line to `o`, or print it if that is NULL. */
static void put_line(const struct line *l, int width, struct jsonout *o)
{
	char day[CLOCK_TEXT];

	clock_format_utc(l->cert.until * CLOCK_NS, day);
	if (o == NULL) {
		(void)printf("%-*s  %-31s  %-11s  %.10s  %6" PRId64 "  %-9s  "
		             "%s\n", width, SHOWN_NAME(l->name), l->purpose,
		             l->cert.kind, day, l->days, state_text(l),
		             SHOWN_NAME(l->cert.signer));
		return;
	}
	jsonout_object(o, NULL);
	jsonout_str(o, "name", l->name);
	jsonout_str(o, "purpose", l->purpose);
	jsonout_str(o, "subject", l->cert.name);
	jsonout_str(o, "signer", l->cert.signer);
	jsonout_str(o, "key", l->cert.kind);
	jsonout_str(o, "until", day);
	jsonout_i64(o, "daysLeft", l->days);
	jsonout_str(o, "state", l->state);
	jsonout_end(o);
}

/* Return the exit code, or -1. */
static int list_state(const struct cert_list_flags *s, struct err *e)
{
	AUTO(state_clear) struct state state = STATE_INIT;
	AUTO(buf_close) struct buf text = BUF_INIT(BUF_MAX_RPC);
	struct jsonout o = JSONOUT_INIT(&text, 1);
	const int64_t now = clock_wall_ns() / CLOCK_NS;
	char path[STATE_FILE_PATH];
	int width = 4, code = 0;

	if (state_file_read(s->cluster.file, &state, path, e) < 0)
		return -1;
	for (size_t i = 0; i < state.count; i++)
		if ((int)strlen(state.list[i]->name) > width)
			width = (int)strlen(state.list[i]->name);
	if (!s->json)
		print_titles("NAME", width);
	jsonout_object(&o, NULL);
	jsonout_str(&o, "state", path);
	jsonout_str(&o, "backupSigner", state.signer[0] ? state.signer : NULL);
	jsonout_list(&o, "certificates");
	for (size_t i = 0; i < state.count; i++) {
		const struct state_entry *n = state.list[i];
		struct line l = { .name = n->name,
		                  .purpose = purpose(n->name) };

		if (cert_read(n->pair.cert.data, n->pair.cert.len, &l.cert,
		              e) < 0)
			return err_wrap(e, "'%s'", n->name);
		set_state(&l, now, l.cert.until - now < NODE_CERTS_WARN_S);
		if (l.cert.until <= now)
			code = err_exit_code(ERR_CORRUPT);
		put_line(&l, width, s->json ? &o : NULL);
	}
	if (!s->json && state.signer[0] != '\0')
		(void)printf("\nThe backups are signed. The age key file "
		             "should have this line:\n"
		             AGE_SIGNER_COMMENT "%s\n", state.signer);
	jsonout_end(&o);
	jsonout_end(&o);
	return s->json && cli_print(&text, e) < 0 ? -1 : code;
}

/* ---- the hosts of --ssh ---- */

/* Return the exit code for this host. */
static int print_host(const struct fleet_host *h, const struct node_certs *all,
                      struct jsonout *o)
{
	static const char *const purposes[] = {
		[NODE_CERT_KUBEADM] = "control plane", [NODE_CERT_CA] = "CA",
		[NODE_CERT_KUBELET] = "kubelet",
		[NODE_CERT_EXTERNAL] = "issued by an external CA",
	};
	const int64_t now = clock_wall_ns() / CLOCK_NS;
	int code = h->err.kind != ERR_NONE;

	for (size_t i = 0; i < all->count; i++) {
		const struct node_cert *c = &all->list[i];
		struct line l = { .name = c->path, .cert = c->is,
		                  .purpose = purposes[c->kind] };

		set_state(&l, now, node_certs_is_due(c, now));
		if (c->is.until <= now)         /* or is unknown */
			code = err_exit_code(ERR_CORRUPT);
		if (c->error[0] != '\0')
			(void)fprintf(stderr, "%s: %s\n", h->node->address,
			              SHOWN_NAME(NODE_CERTS_TEXT(c, now)));
		else
			put_line(&l, PATH_WIDTH, o);
	}
	return code;
}

static int list_hosts(const struct cert_list_flags *s, struct err *e)
{
	const struct fleet_options options =
		cluster_flags_fleet(&s->cluster, false);
	AUTO(session_close) struct session session = SESSION_INIT;
	AUTO(buf_close) struct buf text = BUF_INIT(BUF_MAX_RPC);
	AUTO_FREE struct node_certs *all = NULL;
	struct jsonout o = JSONOUT_INIT(&text, 1);
	int code = 0;

	if (unmanaged_connect(&session, s->hosts, &options, e) < 0)
		return -1;
	all = calloc(session.fleet.count, sizeof(*all));
	if (all == NULL)
		return err_nomem(e);
	(void)fleet_each(&session.fleet, ~0U, cert_renewal_list, all);
	jsonout_object(&o, NULL);
	jsonout_list(&o, "hosts");
	for (size_t i = 0; i < session.fleet.count; i++) {
		const struct fleet_host *h = &session.fleet.hosts[i];
		const bool failed = h->err.kind != ERR_NONE;

		jsonout_object(&o, NULL);
		jsonout_str(&o, "host", h->node->address);
		jsonout_str(&o, "error", failed ? FLEET_REASON(h) : NULL);
		jsonout_list(&o, "certificates");
		if (!s->json && failed)
			(void)printf("%s: not checked: %s\n", h->node->address,
			             FLEET_REASON(h));
		else if (!s->json)
			print_titles(h->node->address, PATH_WIDTH);
		code |= print_host(h, &all[i], s->json ? &o : NULL);
		jsonout_end(&o);
		jsonout_end(&o);
		node_certs_clear(&all[i]);
	}
	jsonout_end(&o);
	jsonout_end(&o);
	return s->json && cli_print(&text, e) < 0 ? -1 : code;
}

static int cmd_cert_list(struct cli *cli, struct err *e)
{
	const struct cert_list_flags *s = cli->options;

	return s->hosts != NULL ? list_hosts(s, e) : list_state(s, e);
}

const struct cli_cmd provision_cmd_cert_list = {
	.name = "cert list",
	.help = "list certificates and their expiry dates",
	.example = "lifeboat cert list\nlifeboat cert list --ssh m1,m2,m3,w1",
	.text = "The certificates and keys are stored in the cluster state "
	"next to cluster.yml: cluster.lifeboat, or else RKE's "
	"cluster.rkestate. No host is contacted without --ssh. The exit code "
	"is 3 if a certificate has expired or is unreadable, or else 1 if a "
	"host was not checked.",
	.opts = list_opts, .size = sizeof(struct cert_list_flags),
	.run = cmd_cert_list,
};
