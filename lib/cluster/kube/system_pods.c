/* system_pods.c - check the readiness of system pods such as DNS, the metrics
 * server and the pod network. */
#include "cluster/kube/system_pods.h"

#include "cluster/kube/kube_api.h"
#include "util/base/wait.h"
#include "util/formats/json_lookup.h"

/* The API omits fields that are 0. */
static int64_t number(const struct json *j, const char *path)
{
	return json_lookup_number(j, path, 0);
}

void system_pods_compare(const struct json *list, const char *kind,
                         struct strvec *out)
{
	const struct json *items = json_member(list, "items");

	for (size_t i = 0; i < json_count(items); i++) {
		const struct json *one = json_item(items, i);
		const char *name = json_text(json_find(one, "metadata.name"));
		/* The first field is a Deployment's, the second a
		 * DaemonSet's. */
		int64_t desired = number(one, "spec.replicas") +
		                number(one, "status.desiredNumberScheduled");
		int64_t ready = number(one, "status.readyReplicas") +
		                number(one, "status.numberReady");

		if (name != NULL && ready < desired)
			strvec_add(out, "%s %s in kube-system: %lld of %lld "
			           "pods are ready", kind, name,
			           (long long)ready, (long long)desired);
	}
}

int system_pods_missing(const struct session *session, struct strvec *out,
                        struct err *e)
{
	static const struct {
		const char *kind, *path;
	} all[] = {
#define PREFIX "/apis/apps/v1/namespaces/kube-system/"
		{ "Deployment", PREFIX "deployments" },
		{ "DaemonSet", PREFIX "daemonsets" },
#undef PREFIX
	};

	for (size_t i = 0; i < COUNT(all); i++) {
		AUTO_JSON struct json *response = NULL;
		struct tunnel_http_call c = {.path = all[i].path,
		                             .out = &response};

		if (kube_api_call(session, &c, e) < 0)
			return -1;
		system_pods_compare(response, all[i].kind, out);
	}
	return strvec_check(out, e);
}

/* Count the pods that are both current and ready.  The status describes the
 * previous template until the controller has seen the new one. */
static int64_t count_rolled_out(const struct json *set)
{
	int64_t updated = number(set, "status.updatedNumberScheduled");
	int64_t ready = number(set, "status.numberReady");

	if (number(set, "status.observedGeneration") <
	    number(set, "metadata.generation"))
		return -1;
	return updated < ready ? updated : ready;
}

int system_pods_wait_rollout(const struct session *session, const char *path,
                             bool *out_done, struct err *e)
{
	struct wait w = wait_begin(WAIT_COMPONENT);
	int64_t most = -1;

	do {
		AUTO_JSON struct json *set = NULL;
		int64_t count;

		if (kube_api_get(session, path, &set, e) < 0)
			return -1;
		count = count_rolled_out(set);
		*out_done =
			count >= number(set, "status.desiredNumberScheduled");
		if (count > most) {
			most = count;
			wait_renew(&w, WAIT_COMPONENT);
		}
	} while (!*out_done && wait_more(&w));
	return 0;
}
