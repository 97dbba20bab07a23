/* kubelet_rbac.c - RBAC rules between the API server and the kubelets. */
#include "cluster/kube/kubelet_rbac.h"

#include "cluster/kube/kube_api.h"

#define GROUP "rbac.authorization.k8s.io"
#define PATH "/apis/" GROUP "/v1/"
#define ROLE "proxy-clusterrole-kubeapiserver"
#define BINDING "proxy-role-binding-kubernetes-master"
#define NODES "lifeboat-kubelets"

static const struct {
	const char *path, *name, *body;
} objects[] = {
	{ PATH "clusterroles", ROLE,
	  "{\"apiVersion\":\"" GROUP "/v1\",\"kind\":\"ClusterRole\","
	  "\"metadata\":{\"name\":\"" ROLE "\"},\"rules\":[{"
	  "\"apiGroups\":[\"\"],\"resources\":[\"nodes/metrics\","
	  "\"nodes/proxy\",\"nodes/stats\",\"nodes/log\",\"nodes/spec\"],"
	  "\"verbs\":[\"*\"]}]}" },
	{ PATH "clusterrolebindings", BINDING,
	  "{\"apiVersion\":\"" GROUP "/v1\",\"kind\":\"ClusterRoleBinding\","
	  "\"metadata\":{\"name\":\"" BINDING "\"},\"roleRef\":{"
	  "\"apiGroup\":\"" GROUP "\",\"kind\":\"ClusterRole\","
	  "\"name\":\"" ROLE "\"},\"subjects\":[{\"apiGroup\":\"" GROUP "\","
	  "\"kind\":\"User\",\"name\":\"kube-apiserver\"}]}" },
	/* Kubelets that share a certificate need this binding, because the Node
	 * authorizer grants permissions only by node name. */
	{ PATH "clusterrolebindings", NODES,
	  "{\"apiVersion\":\"" GROUP "/v1\",\"kind\":\"ClusterRoleBinding\","
	  "\"metadata\":{\"name\":\"" NODES "\"},\"roleRef\":{"
	  "\"apiGroup\":\"" GROUP "\",\"kind\":\"ClusterRole\","
	  "\"name\":\"system:node\"},\"subjects\":[{\"apiGroup\":\"" GROUP "\","
	  "\"kind\":\"Group\",\"name\":\"system:nodes\"}]}" },
};

int kubelet_rbac_put(const struct session *session, size_t *out_changed,
                     struct err *e)
{
	size_t n = COUNT(objects);

	n -= !config_cloud_names(&session->c);
	for (size_t i = 0; i < n; i++)
		if (kube_api_put(session, objects[i].path, objects[i].name,
		                 objects[i].body, out_changed, e) < 0)
			return -1;
	return 0;
}
