/* rke_state.c - the copy of the cluster state, with all keys, that RKE stores
 * in the cluster. */
#include "cluster/rollout/rke_state.h"

#include "cluster/kube/kube_api.h"

#define NAME "full-cluster-state"

static const char *const paths[] = {
	KUBE_API_SYSTEM "configmaps/" NAME, KUBE_API_SYSTEM "secrets/" NAME,
};
enum { PATHS = COUNT(paths) };

int rke_state_find(const struct session *session, bool *out, struct err *e)
{
	*out = false;
	for (int i = 0; i < PATHS && !*out; i++)
		if (kube_api_has(session, paths[i], out, e) < 0)
			return -1;
	return 0;
}

/* This runs last, when the cluster works with the keys of the saved state. */
int rke_state_remove(struct rollout *r, struct err *e)
{
	for (int i = 0; i < PATHS; i++) {
		bool exists = false;

		if (kube_api_has(r->session, paths[i], &exists, e) < 0)
			return -1;
		if (!exists)
			continue;
		reporter_change(&r->session->events, NULL, NAME,
		                "removing, because it contains all keys");
		if (kube_api_delete(r->session, paths[i], &r->changed, e) < 0)
			return -1;
	}
	return 0;
}
