/* lb.c - `cluster lb`: print an nginx configuration for the API load
 * balancer. */

#include "cluster/config/nginx_conf.h"
#include "cluster/config/validate.h"
#include "cluster/session/cluster_flags.h"

struct lb_flags {
	struct cluster_flags cluster;
	uint64_t listen, weight, max_fails;
	int64_t fail_timeout_ms, connect_timeout_ms, timeout_ms;
};

static const struct cli_opt opts[] = {
	{ CLI_PART(cluster_flags, lb_flags, cluster, file) },
	{ .name = "port", CLI_FIELD(lb_flags, listen), .arg = "PORT", .min = 1,
	  .max = 65535, .help = "port that clients connect to (default 6443)" },
	{ .name = "weight", CLI_FIELD(lb_flags, weight), .arg = "N", .min = 1,
	  .max = 65535, .help = "weight of every API server (default 5)" },
	{ .name = "max-fails", CLI_FIELD(lb_flags, max_fails), .arg = "N",
	  .min = 1, .max = 1000,
	  .help = "failed connections after which an API server is considered "
	  "unavailable (default 3)" },
	{ .name = "fail-timeout", CLI_FIELD(lb_flags, fail_timeout_ms),
	  .arg = "TIME", .min = 1000, .max = 86400000,
	  .help = "how long an API server is considered unavailable (default "
	  "60s)" },
	{ .name = "connect-timeout", CLI_FIELD(lb_flags, connect_timeout_ms),
	  .arg = "TIME", .min = 1000, .max = 3600000,
	  .help = "timeout for connecting to an API server before the next one "
	  "is tried (default 1s)" },
	{ .name = "timeout", CLI_FIELD(lb_flags, timeout_ms), .arg = "TIME",
	  .min = 1000, .max = 86400000,
	  .help = "close a connection that has been idle this long (default "
	  "10m)" },
	{ .name = NULL },
};

/* Command-line options take precedence over cluster.yml. */
static void override(unsigned *to, uint64_t given)
{
	if (given != 0)
		*to = (unsigned)given;
}

static int cmd_lb(struct cli *cli, struct err *e)
{
	const struct lb_flags *s = cli->options;
	struct nginx_conf b = NGINX_CONF_INIT;
	AUTO(config_clear) struct config c = CONFIG_INIT;
	AUTO(buf_close) struct buf text = BUF_INIT(BUF_MAX_TEXT);

	if (validate_read(s->cluster.file, &c, e) < 0 ||
	    nginx_conf_read(&c, &b, e) < 0)
		return -1;
	override(&b.listen, s->listen);
	override(&b.weight, s->weight);
	override(&b.max_fails, s->max_fails);
	override(&b.fail_timeout_s, (uint64_t)s->fail_timeout_ms / 1000);
	override(&b.connect_timeout_s, (uint64_t)s->connect_timeout_ms / 1000);
	override(&b.timeout_s, (uint64_t)s->timeout_ms / 1000);
	if (nginx_conf_print(&b, &c, &text, e) < 0)
		return -1;
	(void)fwrite(text.data, 1, text.len, stdout);
	return 0;
}

const struct cli_cmd provision_cmd_lb = {
	.name = "cluster lb",
	.help = "print an nginx.conf that balances the API servers",
	.example = "lifeboat cluster lb >nginx.conf",
	.text = "The configuration is for a load balancer in front of the "
	"control plane nodes. Values that no option sets come from the "
	"load_balancer key in cluster.yml, with which 'lifeboat cluster up' "
	"can also run the load balancer for you. TLS is passed through, so the "
	"load balancer's name must be in authentication.sans.",
	.opts = opts, .size = sizeof(struct lb_flags), .run = cmd_lb,
};
