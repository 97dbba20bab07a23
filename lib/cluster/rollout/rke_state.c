/* rke_state.c - the copy of the cluster state, with all keys, that RKE stores
 * in the cluster. */
#include "cluster/rollout/rke_state.h"

#include "cluster/kube/kube_api.h"

#define NAME "full-cluster-state"

static const char *const paths[] = {
	KUBE_API_SYSTEM "configmaps/" NAME, KUBE_API_SYSTEM "secrets/" NAME,
};
enum { PATHS = COUNT(paths) };

static int request(const struct session *session, const char *method,
                   const char *path, bool *out, struct err *e)
{
	struct json *response = NULL;
	struct tunnel_http_call c = {
		.method = method, .path = path, .out = &response};
	int rc = kube_api_call(session, &c, e);

	json_free(response);
	*out = rc == 0;
	return rc == 0 || e->kind == ERR_MISSING ? 0 : -1;
}

int rke_state_find(const struct session *session, bool *out, struct err *e)
{
	*out = false;
	for (int i = 0; i < PATHS && !*out; i++)
		if (request(session, NULL, paths[i], out, e) < 0)
			return -1;
	return 0;
}

/* This runs last, when the cluster works with the keys of the saved state. */
int rke_state_remove(struct rollout *r, struct err *e)
{
	for (int i = 0; i < PATHS; i++) {
		bool exists = false;

		if (request(r->session, NULL, paths[i], &exists, e) < 0)
			return -1;
		if (!exists)
			continue;
		reporter_change(&r->session->events, NULL, NAME,
		                "removing, because it contains all keys");
		if (request(r->session, "DELETE", paths[i], &exists, e) < 0)
			return -1;
		r->changed++;
	}
	return 0;
}
