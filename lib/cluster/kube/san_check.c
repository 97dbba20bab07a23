/* san_check.c - check that the API server certificates cover the names that
 * clients use. */
#include "cluster/kube/san_check.h"

#include <string.h>

#include "util/base/wait.h"

struct san_check {
	const struct session *session;
	struct strvec names;
};

static int request_as(const struct fleet_host *h, const struct san_check *j,
                      const char *name, struct err *e)
{
	struct buf text = BUF_INIT(BUF_MAX_TEXT);
	struct tunnel_http_call c = {
		.way = FLEET_API, .path = "/healthz/ping", .host = name,
		.text = &text,
	};
	int rc = tunnel_http_send(h, &j->session->id, &c, e);

	buf_close(&text);
	return rc;
}

static int check(struct fleet_host *h, void *arg, struct err *e)
{
	const struct san_check *j = arg;
	struct wait w = wait_begin(WAIT_CERTIFICATE);

	for (size_t i = 0; i < j->names.count; i++)
		while (request_as(h, j, j->names.list[i], e) < 0)
			if (!wait_more_after(&w, e))
				return err_wrap(e, "the API server is not "
					"reachable as '%.100s'",
					j->names.list[i]);
	return 0;
}

int san_check_run(struct session *session, struct err *e)
{
	const struct yaml_node *sans = config_find(&session->c,
	                                           "authentication.sans");
	const char *balancer = config_text(&session->c, "load_balancer.host");
	struct san_check j = { .session = session, .names = STRVEC_INIT };
	int rc;

	for (const struct yaml_node *n = sans == NULL ? NULL : sans->first;
	     n != NULL; n = n->next)
		/* A wildcard such as "*.example.com" cannot be tested. */
		if (n->kind == YAML_SCALAR && config_is_host(n->text) &&
		    n->text[0] != '*')
			strvec_add(&j.names, "%s", n->text);
	if (balancer[0] != '\0')
		strvec_add(&j.names, "%s", balancer);
	rc = strvec_check(&j.names, e);
	if (rc == 0 && j.names.count > 0)
		rc = fleet_all(&session->fleet, CONFIG_CONTROL, check, &j, e);
	strvec_clear(&j.names);
	return rc;
}
