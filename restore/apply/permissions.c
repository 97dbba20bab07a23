/* permissions.c - check the user's RBAC permissions before any write. */
#include "restore/apply/permissions.h"

#include "util/base/shown.h"
#include "util/formats/jsonout.h"

/* Ask the API server, as `kubectl auth can-i` does. */
static int ask(struct live_cluster *c, const struct permission *p,
               bool *out_allowed, struct err *e)
{
	AUTO(buf_close) struct buf body = BUF_INIT(BUF_MAX_TEXT);
	const char *slash = strchr(p->api_version, '/');
	struct jsonout o = JSONOUT_INIT(&body, 0);
	AUTO_JSON struct json *result = NULL;
	struct kube_client_call call = {
		.method = "POST", .out = &result,
		.path = "/apis/authorization.k8s.io/v1/"
		"selfsubjectaccessreviews",
	};

	jsonout_object(&o, NULL);
	jsonout_str(&o, "apiVersion", "authorization.k8s.io/v1");
	jsonout_str(&o, "kind", "SelfSubjectAccessReview");
	jsonout_object(&o, "spec");
	jsonout_object(&o, "resourceAttributes");
	jsonout_str(&o, "verb", p->verb);
	jsonout_text(&o, "group", p->api_version,
	             slash != NULL ? (size_t)(slash - p->api_version) : 0);
	jsonout_text(&o, "resource", p->resource, strcspn(p->resource, "."));
	jsonout_str(&o, "namespace", p->space);
	jsonout_end(&o);
	jsonout_end(&o);
	jsonout_end(&o);
	if (live_cluster_send(c, &call, &body, e) < 0 ||
	    json_get_bool(result, "status.allowed", out_allowed, e) < 0)
		return err_wrap(e, "cannot check the RBAC permissions");
	return 0;
}

void permissions_deny(struct permissions *r, const char *permission)
{
	r->denied++;
	(void)fprintf(stderr, "missing permission: %s\n",
	              SHOWN_NAME(permission));
}

int permissions_require(struct permissions *r, const struct permission *p,
                        struct err *e)
{
	bool allowed = false;
	char text[600];

	(void)snprintf(text, sizeof(text), "%s %s%s%s", p->verb, p->resource,
	               p->space[0] != '\0' ? " in namespace " : "", p->space);
	if (tally_find(&r->asked, text) != NULL)
		return 0;
	if (ask(r->cluster, p, &allowed, e) < 0)
		return -1;
	if (!allowed)
		permissions_deny(r, text);
	return tally_add(&r->asked, text, 0, e);
}

int permissions_finish(struct permissions *r, int rc, struct err *e)
{
	tally_clear(&r->asked);
	if (rc < 0 || r->denied == 0)
		return rc;
	(void)err_set(e, ERR_REFUSED, "the user of the kubeconfig lacks the "
	              "RBAC permissions above; nothing was changed");
	(void)err_hint(e, "use an administrator's kubeconfig, or leave those "
	               "kinds out with --exclude");
	return err_hint(e, LIVE_CLUSTER_RBAC_HINT);
}
