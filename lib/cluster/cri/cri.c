/* cri.c - a gRPC client for the Container Runtime Interface. */
#include "cluster/cri/cri.h"

#include "cluster/cri/api.pb-c.h"
#include "util/base/wait.h"
#include "util/net/grpc.h"

enum { CONTAINER_RUNNING = 1, CONTAINER_EXITED = 2, SANDBOX_READY = 0 };
/* A registry password may be a whole service account key. */
enum { REQUEST_MAX = 32 << 10 };

const char *cri_socket(const char *address)
{
	return strncmp(address, "unix://", 7) == 0 ? address + 7 : address;
}

bool cri_is_crio(const char *address)
{
	return strstr(address, "/crio.sock") != NULL;
}

int cri_refuse_crio(const char *address, struct err *e)
{
	if (!cri_is_crio(address))
		return 0;
	return err_set(e, ERR_REFUSED, "the container runtime is CRI-O, but "
	               "importing or copying an image requires containerd");
}

int cri_open(struct cri *c, const char *address, struct err *e)
{
	const struct http_options o = {
		.unix_socket = cri_socket(address), .name = address,
	};

	c->http = http_new(&o, e);
	return c->http == NULL ? -1 : 0;
}

void cri_close(struct cri *c)
{
	http_free(c->http);
	c->http = NULL;
}

/* ---- one call ---- */

/* Send `m`, and append the encoded response to `reply`. */
static int invoke(struct cri *c, const char *name, const ProtobufCMessage *m,
                  unsigned extra_ms, struct buf *reply, struct err *e)
{
	uint8_t request[REQUEST_MAX];
	char method[80];
	struct grpc_call call = {
		.endpoint = "http://localhost", .method = method,
		.request = request, .reply = reply,
		.request_len = protobuf_c_message_get_packed_size(m),
		.total_ms = wait_ms(WAIT_DOCKER) + extra_ms,
	};
	int rc;

	if (call.request_len > sizeof(request))
		return err_set(e, ERR_LIMIT, "the CRI request is too large");
	(void)protobuf_c_message_pack(m, request);
	(void)snprintf(method, sizeof(method), "runtime.v1.%s", name);
	rc = grpc_run(c->http, &call, NULL, e);
	explicit_bzero(request, call.request_len);
	return rc;
}

/* Call a method whose response is not needed. */
static int command(struct cri *c, const char *name, const ProtobufCMessage *m,
                   unsigned extra_ms, struct err *e)
{
	AUTO(buf_close) struct buf reply = BUF_INIT(BUF_MAX_RPC);

	return invoke(c, name, m, extra_ms, &reply, e);
}

/* Return the response of that `type` for free_reply(), or NULL on failure. */
static void *query(struct cri *c, const char *name, const ProtobufCMessage *m,
                   const ProtobufCMessageDescriptor *type, struct err *e)
{
	AUTO(buf_close) struct buf reply = BUF_INIT(BUF_MAX_RPC);
	ProtobufCMessage *response;

	if (invoke(c, name, m, 0, &reply, e) < 0)
		return NULL;
	response = protobuf_c_message_unpack(type, NULL, reply.len,
	                                     (const uint8_t *)reply.data);
	if (response == NULL)
		(void)err_set(e, ERR_FORM, "cannot parse the response to %s",
		              name);
	return response;
}

static void free_reply(void *pointer)
{
	ProtobufCMessage *m;

	(void)memcpy(&m, pointer, sizeof(void *));
	if (m != NULL)
		protobuf_c_message_free_unpacked(m, NULL);
}

static Runtime__Id id_of(const char *id)
{
	Runtime__Id m = RUNTIME__ID__INIT;

	m.id = (char *)(uintptr_t)id;
	return m;
}

static const char *value_of(Runtime__Pair *const *all, size_t n,
                            const char *key)
{
	for (size_t i = 0; i < n; i++)
		if (strcmp(all[i]->key, key) == 0)
			return all[i]->value;
	return NULL;
}

/* `filter` may be NULL.  The result is as for query(). */
static Runtime__ListContainersResponse *list_containers(
	struct cri *c, Runtime__ContainerFilter *filter, struct err *e)
{
	Runtime__ListContainersRequest m =
		RUNTIME__LIST_CONTAINERS_REQUEST__INIT;

	m.filter = filter;
	return query(c, "RuntimeService/ListContainers", &m.base,
	             &runtime__list_containers_response__descriptor, e);
}

/* ---- the runtime ---- */

int cri_settings(struct cri *c, struct json **out, struct err *e)
{
	Runtime__StatusRequest m = RUNTIME__STATUS_REQUEST__INIT;
	AUTO(free_reply) Runtime__StatusResponse *r = NULL;
	const char *text;

	m.verbose = 1;
	r = query(c, "RuntimeService/Status", &m.base,
	          &runtime__status_response__descriptor, e);
	if (r == NULL)
		return -1;
	text = value_of(r->info, r->n_info, "config");
	*out = NULL;
	if (text == NULL)
		return 0;
	return json_parse(out, text, strlen(text), BUF_MAX_TEXT, e);
}

/* ---- images ---- */

int cri_image_id(struct cri *c, const char *image, char out[CRI_ID],
                 struct err *e)
{
	Runtime__ImageStatusRequest m = RUNTIME__IMAGE_STATUS_REQUEST__INIT;
	Runtime__Id name = id_of(image);
	AUTO(free_reply) Runtime__ImageStatusResponse *r = NULL;

	m.image = &name;
	r = query(c, "ImageService/ImageStatus", &m.base,
	          &runtime__image_status_response__descriptor, e);
	if (r == NULL)
		return -1;
	(void)snprintf(out, CRI_ID, "%s", r->image == NULL ? "" : r->image->id);
	return 0;
}

int cri_has_image(struct cri *c, const char *image, bool *out, struct err *e)
{
	char id[CRI_ID];

	if (cri_image_id(c, image, id, e) < 0)
		return -1;
	*out = id[0] != '\0';
	return 0;
}

int cri_pull_image(struct cri *c, const char *image, const char *user,
                   const char *password, struct err *e)
{
	Runtime__PullImageRequest m = RUNTIME__PULL_IMAGE_REQUEST__INIT;
	Runtime__AuthConfig auth = RUNTIME__AUTH_CONFIG__INIT;
	Runtime__Id name = id_of(image);

	auth.username = (char *)(uintptr_t)user;
	auth.password = (char *)(uintptr_t)password;
	m.image = &name;
	m.auth = user[0] != '\0' ? &auth : NULL;
	return command(c, "ImageService/PullImage", &m.base,
	               wait_ms(WAIT_HELPER), e);
}

/* The runtime itself would remove an image that is in use. */
static int check_unused(struct cri *c, const char *image, const char *id,
                        struct err *e)
{
	AUTO(free_reply) Runtime__ListContainersResponse *r =
		list_containers(c, NULL, e);

	if (r == NULL)
		return -1;
	for (size_t i = 0; i < r->n_containers; i++)
		if (strcmp(r->containers[i]->image_ref, id) == 0)
			return err_set(e, ERR_REFUSED, "a container uses the "
			               "image '%s'", image);
	return 0;
}

int cri_remove_image(struct cri *c, const char *image, struct err *e)
{
	Runtime__ImageStatusRequest m = RUNTIME__IMAGE_STATUS_REQUEST__INIT;
	Runtime__Id name = id_of(image);
	char id[CRI_ID];

	if (cri_image_id(c, image, id, e) < 0)
		return -1;
	if (id[0] == '\0')
		return 0;
	if (check_unused(c, image, id, e) < 0)
		return -1;
	m.image = &name;
	return command(c, "ImageService/RemoveImage", &m.base, 0, e);
}

/* ---- containers ---- */

static int newest_first(const void *a, const void *b)
{
	int64_t x = (*(Runtime__Container *const *)a)->created_at;
	int64_t y = (*(Runtime__Container *const *)b)->created_at;

	return x > y ? -1 : x < y;
}

/* The UID of a static pod is a hash; those of other pods contain dashes. */
static void add(struct cri_containers *out, const Runtime__Container *item)
{
	const char *uid = value_of(item->labels, item->n_labels,
	                           "io.kubernetes.pod.uid");
	struct cri_container *n;

	if (uid == NULL || strchr(uid, '-') != NULL ||
	    out->count == CRI_CONTAINERS)
		return;
	n = &out->list[out->count++];
	STR_COPY(n->id, item->id);
	STR_COPY(n->pod, item->pod_sandbox_id);
	n->runs = item->state == CONTAINER_RUNNING;
	n->ended = item->state == CONTAINER_EXITED;
	n->made_ns = item->created_at;
}

int cri_static(struct cri *c, const char *name, struct cri_containers *out,
               struct err *e)
{
	Runtime__Pair own = RUNTIME__PAIR__INIT, space = RUNTIME__PAIR__INIT;
	Runtime__Pair *labels[] = { &own, &space };
	Runtime__ContainerFilter filter = RUNTIME__CONTAINER_FILTER__INIT;
	AUTO(free_reply) Runtime__ListContainersResponse *r = NULL;

	own.key = "io.kubernetes.container.name";
	own.value = (char *)(uintptr_t)name;
	space.key = "io.kubernetes.pod.namespace";
	space.value = "kube-system";
	filter.label_selector = labels;
	filter.n_label_selector = 2;
	r = list_containers(c, &filter, e);
	if (r == NULL)
		return -1;
	if (r->n_containers > 1)
		qsort(r->containers, r->n_containers,
		      sizeof(Runtime__Container *), newest_first);
	out->count = 0;
	for (size_t i = 0; i < r->n_containers; i++)
		add(out, r->containers[i]);
	return 0;
}

int cri_stop(struct cri *c, const char *id, unsigned grace_s, struct err *e)
{
	Runtime__Id m = id_of(id);

	m.timeout = grace_s;
	if (command(c, "RuntimeService/StopContainer", &m.base, grace_s * 1000,
	            e) < 0 && e->kind != ERR_MISSING)
		return -1;
	return 0;
}

int cri_end(struct cri *c, const char *id, struct cri_end *out, struct err *e)
{
	const Runtime__Id m = id_of(id);
	AUTO(free_reply) Runtime__ContainerStatusResponse *r =
		query(c, "RuntimeService/ContainerStatus", &m.base,
		      &runtime__container_status_response__descriptor, e);

	if (r == NULL)
		return -1;
	*out = (struct cri_end){ .at_ns = 0 };
	if (r->status != NULL) {
		out->at_ns = r->status->finished_at;
		STR_COPY(out->why, r->status->message);
		STR_COPY(out->log, r->status->log_path);
	}
	return 0;
}

/* ---- sandboxes ---- */

int cri_pods(struct cri *c, const char *id, struct strvec *out, struct err *e)
{
	Runtime__ListPodSandboxRequest m =
		RUNTIME__LIST_POD_SANDBOX_REQUEST__INIT;
	Runtime__Id filter = id_of(id == NULL ? "" : id);
	AUTO(free_reply) Runtime__ListPodSandboxResponse *r = NULL;

	m.filter = &filter;
	r = query(c, "RuntimeService/ListPodSandbox", &m.base,
	          &runtime__list_pod_sandbox_response__descriptor, e);
	if (r == NULL)
		return -1;
	for (size_t i = 0; i < r->n_items; i++)
		if (id == NULL || r->items[i]->state == SANDBOX_READY)
			strvec_add(out, "%s", r->items[i]->id);
	return strvec_check(out, e);
}

int cri_stop_pod(struct cri *c, const char *id, bool remove, struct err *e)
{
	const Runtime__Id m = id_of(id);
	int rc = command(c, "RuntimeService/StopPodSandbox", &m.base, 0, e);

	if (rc == 0 && remove)
		rc = command(c, "RuntimeService/RemovePodSandbox", &m.base, 0,
		             e);
	return rc == 0 || e->kind == ERR_MISSING ? 0 : -1;
}

int cri_remove_pods(const char *address, struct err *e)
{
	AUTO(strvec_clear) struct strvec all = STRVEC_INIT;
	AUTO(cri_close) struct cri c = CRI_INIT;
	int rc = 0;

	if (cri_open(&c, address, e) < 0 || cri_pods(&c, NULL, &all, e) < 0)
		return -1;
	/* Go in reverse order, so that the pod network is removed last. */
	for (size_t i = all.count; i-- > 0;)
		if (cri_stop_pod(&c, all.list[i], true, e) < 0)
			rc = -1;
	return rc;
}
