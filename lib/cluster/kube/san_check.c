/* san_check.c - check that the API server certificates cover the names that
 * clients use. */
#include "cluster/kube/san_check.h"

#include "util/base/wait.h"

static int check_name(const struct session *session, const struct fleet_host *h,
                      const char *name, struct wait *w, struct err *e)
{
	struct tunnel_http_call c = {
		.way = FLEET_API, .path = "/healthz/ping", .host = name,
	};

	while (tunnel_http_send(h, &session->id, &c, e) < 0)
		if (!wait_more_after(w, e))
			return err_wrap(e, "the API server is not reachable as "
			                "'%.100s'", name);
	return 0;
}

static int check(struct fleet_host *h, void *arg, struct err *e)
{
	const struct session *session = arg;
	const struct yaml_node *sans = config_find(&session->c,
	                                           "authentication.sans");
	const char *balancer = config_text(&session->c, "load_balancer.host");
	struct wait w = wait_begin(WAIT_CERTIFICATE);

	for (const struct yaml_node *n = sans == NULL ? NULL : sans->first;
	     n != NULL; n = n->next)
		/* A wildcard such as "*.example.com" cannot be tested. */
		if (n->kind == YAML_SCALAR && config_is_host(n->text) &&
		    n->text[0] != '*' &&
		    check_name(session, h, n->text, &w, e) < 0)
			return -1;
	if (balancer[0] == '\0')
		return 0;
	return check_name(session, h, balancer, &w, e);
}

int san_check_run(struct session *session, struct err *e)
{
	return fleet_all(&session->fleet, CONFIG_CONTROL, check, session, e);
}
