/* nginx_conf.c - read the load_balancer settings and render nginx.conf. */
#include "cluster/config/nginx_conf.h"

#include "util/base/units.h"

#define KEY "load_balancer"

bool nginx_conf_wanted(const struct config *c)
{
	return config_find(c, KEY) != NULL;
}

static int read_number(const struct config *c, const char *key, long long max,
                       unsigned *out, struct err *e)
{
	char path[80];
	long long n;

	(void)snprintf(path, sizeof(path), KEY ".%s", key);
	if (config_find(c, path) == NULL)
		return 0;
	n = config_number(c, path);
	if (n < 1 || n > max)
		return err_set(e, ERR_USAGE,
		               "'%s' must be a number from 1 to %lld",
		               key, max);
	*out = (unsigned)n;
	return 0;
}

static int read_duration(const struct config *c, const char *key,
                         unsigned *out_s, struct err *e)
{
	char path[80];
	int64_t ms = 0;

	(void)snprintf(path, sizeof(path), KEY ".%s", key);
	if (config_find(c, path) == NULL)
		return 0;
	if (units_parse_ms(config_text(c, path), &ms, e) < 0)
		return err_wrap(e, "'%s'", key);
	if (ms < 1000 || ms > 86400000)
		return err_set(e, ERR_USAGE,
		               "'%s' must be a duration from 1s to 1d",
		               key);
	*out_s = (unsigned)(ms / 1000);
	return 0;
}

int nginx_conf_read(const struct config *c, struct nginx_conf *out,
                    struct err *e)
{
	return read_number(c, "port", 65535, &out->listen, e) < 0 ||
	       read_number(c, "weight", 65535, &out->weight, e) < 0 ||
	       read_number(c, "max_fails", 1000, &out->max_fails, e) < 0 ||
	       read_duration(c, "fail_timeout", &out->fail_timeout_s, e) < 0 ||
	       read_duration(c, "connect_timeout", &out->connect_timeout_s,
	                     e) < 0 ||
	       read_duration(c, "timeout", &out->timeout_s, e) < 0 ? -1 : 0;
}

void nginx_conf_address(const struct config *c, char out[CONFIG_URL_HOST + 16])
{
	struct nginx_conf b = NGINX_CONF_INIT;
	struct err ignored = ERR_INIT;
	char host[CONFIG_URL_HOST];

	(void)!nginx_conf_read(c, &b, &ignored);
	config_url_host(config_text(c, KEY ".host"), host);
	(void)snprintf(out, CONFIG_URL_HOST + 16, "%s:%u", host, b.listen);
}

static void write_servers(const struct nginx_conf *b, const struct config *c,
                          const char *options, struct buf *out)
{
	char host[CONFIG_URL_HOST];

	for (size_t i = 0; i < c->count; i++) {
		const struct config_node *n = &c->nodes[i];

		config_url_host(n->internal, host);
		if ((n->roles & CONFIG_CONTROL) != 0 && n != b->resting)
			buf_printf(out, "\t\tserver %s:6443 %s;\n", host,
			           options);
	}
}

int nginx_conf_print(const struct nginx_conf *b, const struct config *c,
                     struct buf *out, struct err *e)
{
	char options[80];

	if (config_count(c, CONFIG_CONTROL) == 0)
		return err_set(e, ERR_USAGE, "no node has the controlplane "
		               "role, so the load balancer has no backends");
	/* Debian loads the stream module from this directory. Elsewhere it is
	 * built in, and a pattern without matches is harmless. */
	buf_puts(out, "include /etc/nginx/modules-enabled/*.conf;\n"
	         "worker_processes auto;\n\nevents {\n"
	         "\tworker_connections 1024;\n}\n\nstream {\n"
	         "\tupstream kube_apiserver {\n");
	(void)snprintf(options, sizeof(options),
	               "weight=%u max_fails=%u fail_timeout=%us", b->weight,
	               b->max_fails, b->fail_timeout_s);
	write_servers(b, c, options, out);
	/* Once all servers have failed, even one after another as in a rolling
	 * restart, nginx rejects all clients for fail_timeout. Listing each
	 * server again as a backup prevents that. */
	write_servers(b, c, "max_fails=0 backup", out);
	buf_printf(out, "\t}\n\n\tserver {\n\t\tlisten %u;\n"
	           "\t\tproxy_pass kube_apiserver;\n"
	           "\t\tproxy_connect_timeout %us;\n\t\tproxy_timeout %us;\n"
	           "\t}\n}\n", b->listen, b->connect_timeout_s, b->timeout_s);
	return buf_check(out, e);
}
