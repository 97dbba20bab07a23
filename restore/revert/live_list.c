/* live_list.c - list the objects of one kind in the live cluster. */
#include "restore/revert/live_list.h"

/* A page of whole objects has to fit into memory when it is parsed. */
enum { PAGE_OBJECTS = 50, PAGE_METADATA = 200 };

struct request {
	struct kube_client *client;
	struct live_list *list;
};

static int get_page(const void *arg, const char *path, struct json **out,
                    struct err *e)
{
	const struct request *r = arg;
	struct kube_client_call call = { .path = path, .out = out };
	int rc;

	if (r->list->only_metadata)
		call.header = "Accept: application/json;"
			"as=PartialObjectMetadataList;g=meta.k8s.io;v=v1,"
			"application/json";
	rc = kube_client_send(r->client, &call, e);
	r->list->status = call.status;
	if (rc < 0)
		return err_wrap(e, "cannot list %.200s", r->list->resource);
	return 0;
}

int live_list_each(struct live_cluster *c, struct live_list *l, struct err *e)
{
	const struct request r = { .client = &c->client, .list = l };
	char collection[LIVE_CLUSTER_PATH];
	const struct kube_pager p = {
		.collection = collection, .labels = l->labels,
		.limit = l->only_metadata ? PAGE_METADATA : PAGE_OBJECTS,
		.get = get_page, .client = &r,
	};

	live_cluster_path(l->api_version, l->resource, l->space, "",
	                  collection);
	return kube_pager_each(&p, l->visit, l->arg, e);
}
