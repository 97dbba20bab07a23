/* init.c - `cluster init`: write a new cluster.yml. */

#include "cluster/config/validate.h"
#include "cluster/plan/k8s_release.h"
#include "cluster/session/cluster_flags.h"
#include "util/base/buf.h"
#include "util/base/str.h"
#include "util/files/atomic_file.h"

struct init_flags {
	struct cluster_flags cluster;
};

static const struct cli_opt opts[] = {
	{ CLI_PART(cluster_flags, init_flags, cluster, file) },
	{ .name = NULL },
};

enum { LINE = 4096 };

struct answers {
	char control[LINE], workers[LINE], user[LINE], version[LINE],
	     balancer[LINE];
};

/* Read a line from the terminal into `out`; an empty line keeps the default. */
static void prompt(const char *question, char out[LINE])
{
	char line[LINE];

	(void)fprintf(stderr, "%s [%s]: ", question, out);
	if (fgets(line, sizeof(line), stdin) == NULL)
		return;
	line[strcspn(line, "\r\n")] = '\0';
	if (line[strspn(line, " \t")] != '\0')
		(void)snprintf(out, LINE, "%s", line);
}

static void append_nodes(struct buf *b, const char *addresses,
                         const char *user, const char *roles)
{
	const char *address;
	size_t len;

	while (str_list_next(&addresses, " \t,", &address, &len))
		buf_printf(b, "  - address: %.*s\n    user: %s\n"
		           "    role: [%s]\n", (int)len, address, user, roles);
}

static void append_file(struct buf *b, const struct answers *a)
{
	bool workers = a->workers[0] != '\0';

	buf_puts(b, "# 'address' is used for SSH. Set 'internal_address' if "
	         "the hosts reach each\n"
	         "# other at a different address.\n"
	         "nodes:\n");
	append_nodes(b, a->control, a->user, workers ? "controlplane, etcd"
	          : "controlplane, etcd, worker");
	append_nodes(b, a->workers, a->user, "worker");
	buf_printf(b, "\nkubernetes_version: %s\n", a->version);
	buf_puts(b, "\nservices:\n  etcd:\n"
	         "    # Stored in /opt/rke/etcd-snapshots on every etcd host.\n"
	         "    snapshot: true\n    creation: 6h\n    retention: 72h\n"
	         "  kubelet:\n    extra_args:\n"
	         "      # Resources reserved for the system and for Kubernetes "
	         "itself.\n"
	         "      system-reserved: cpu=500m,memory=1Gi,"
	         "ephemeral-storage=1Gi\n"
	         "      kube-reserved: cpu=500m,memory=1Gi,"
	         "ephemeral-storage=1Gi\n");
	if (a->balancer[0] != '\0')
		buf_printf(b, "\nauthentication:\n"
		           "  # Extra names for the API server certificate, "
		           "such as the load balancer.\n"
		           "  sans: [%s]\n", a->balancer);
}

/* Write and validate the file. An existing file is never overwritten. */
static int write_new(const char *file, const struct buf *text, struct err *e)
{
	AUTO(config_clear) struct config c = CONFIG_INIT;

	if (atomic_file_save(file, text, 0600, false, e) < 0)
		return err_wrap(e, "write '%s'", file);
	return validate_read(file, &c, e);
}

static int cmd_init(struct cli *cli, struct err *e)
{
	const struct init_flags *s = cli->options;
	struct answers a = {
		.control = "192.168.0.11 192.168.0.12 192.168.0.13",
		.workers = "192.168.0.14", .user = "root",
		.balancer = "",
	};
	const char *file = s->cluster.file;
	AUTO(buf_close) struct buf text = BUF_INIT(BUF_MAX_CONFIG);

	k8s_release_newest("", a.version);
	if (isatty(0)) {
		prompt("control plane nodes (with etcd)", a.control);
		prompt("workers", a.workers);
		prompt("SSH user (needs Docker or sudo)", a.user);
		prompt("Kubernetes version", a.version);
		prompt("load balancer for the API servers, if any", a.balancer);
	}
	append_file(&text, &a);
	if (buf_check(&text, e) < 0 || write_new(file, &text, e) < 0)
		return -1;
	(void)printf("%s\n", file);
	return 0;
}

const struct cli_cmd provision_cmd_init = {
	.name = "cluster init",
	.help = "create a cluster.yml",
	.example = "lifeboat cluster init",
	.text = "On a terminal, the command prompts for the control plane "
	"nodes, workers, SSH user, Kubernetes version and load balancer. "
	"Otherwise it writes an example. An existing file is never "
	"overwritten.",
	.opts = opts, .size = sizeof(struct init_flags), .run = cmd_init,
};
