/* lb.c - `cluster lb`: print an nginx configuration for the API load
 * balancer. */
#include "provision/cmd/commands.h"

#include <stdio.h>

#include "cluster/config/nginx_conf.h"
#include "cluster/config/validate.h"
#include "provision/conf/settings.h"

/* Command-line options take precedence over cluster.yml. */
static void override(unsigned *to, uint64_t given)
{
	if (given != 0)
		*to = (unsigned)given;
}

int provision_cmd_lb(void *config, int argc, char **argv)
{
	const struct settings *s = config;
	struct nginx_conf b = NGINX_CONF_INIT;
	struct config c = CONFIG_INIT;
	struct buf text = BUF_INIT(BUF_MAX_TEXT);
	struct err e = ERR_INIT;
	int rc = validate_read(s->cluster_yml, &c, &e);

	(void)argc;
	(void)argv;
	if (rc == 0)
		rc = nginx_conf_read(&c, &b, &e);
	override(&b.listen, s->listen);
	override(&b.weight, s->weight);
	override(&b.max_fails, s->max_fails);
	override(&b.fail_timeout_s, (uint64_t)s->fail_timeout_ms / 1000);
	override(&b.connect_timeout_s, (uint64_t)s->connect_timeout_ms / 1000);
	override(&b.timeout_s, (uint64_t)s->timeout_ms / 1000);
	if (rc == 0)
		rc = nginx_conf_print(&b, &c, &text, &e);
	if (rc == 0)
		(void)fwrite(text.data, 1, text.len, stdout);
	buf_close(&text);
	config_clear(&c);
	return rc == 0 ? 0 : provision_fail(&e);
}
