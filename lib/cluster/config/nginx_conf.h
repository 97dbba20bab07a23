/* nginx_conf.h - the nginx.conf of the API server load balancer. */
#pragma once

#include "cluster/config/config.h"
#include "util/base/buf.h"

struct nginx_conf {
	unsigned listen;                /* port */
	unsigned weight, max_fails;
	unsigned fail_timeout_s;        /* how long a failed server is
	                                 * skipped */
	unsigned connect_timeout_s;
	/* The idle timeout. It is long because a watch may see few changes. */
	unsigned timeout_s;
	const struct config_node *resting;      /* gets no new connections */
};
#define NGINX_CONF_INIT { .listen = 6443, .weight = 5, .max_fails = 3, \
	.fail_timeout_s = 60, .connect_timeout_s = 1, .timeout_s = 600 }

/* nginx_conf_wanted() tests whether cluster.yml has `load_balancer`.
 * nginx_conf_read() copies the values that are set there and leaves the rest of
 * `out` unchanged. It fails with ERR_USAGE for an invalid value. */
bool nginx_conf_wanted(const struct config *c);
int nginx_conf_read(const struct config *c, struct nginx_conf *out,
                    struct err *e) MUST_USE;
/* Format the address of the load balancer: "10.0.0.5:6443". */
void nginx_conf_address(const struct config *c, char out[CONFIG_URL_HOST + 16]);

/* Append the whole file. Fails with ERR_USAGE without control plane nodes. */
int nginx_conf_print(const struct nginx_conf *b, const struct config *c,
                     struct buf *out, struct err *e) MUST_USE;
