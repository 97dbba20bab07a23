/* etcd_cluster.c - the RPCs of etcd's Cluster service. */
#include "db/etcd/etcd_cluster.h"

#include "db/etcd/rpc.pb-c.h"
#include "util/base/str.h"
#include "util/base/strvec.h"

static void free_strings(char **list)
{
	for (size_t i = 0; list != NULL && list[i] != NULL; i++)
		free(list[i]);
	free(list);
}

void etcd_cluster_clear(struct etcd_cluster *list)
{
	for (size_t i = 0; i < list->count; i++) {
		free(list->members[i].name);
		free_strings(list->members[i].peer_urls);
		free_strings(list->members[i].client_urls);
	}
	free(list->members);
	*list = (struct etcd_cluster)ETCD_CLUSTER_INIT;
}

const struct etcd_cluster_member *
etcd_cluster_find(const struct etcd_cluster *list, uint64_t id)
{
	for (size_t i = 0; i < list->count; i++)
		if (list->members[i].id == id)
			return &list->members[i];
	return NULL;
}

static char **copy_strings(char *const *from, size_t n)
{
	char **list = calloc(n + 1, sizeof(*list));

	for (size_t i = 0; list != NULL && i < n; i++) {
		list[i] = strdup(from[i]);
		if (list[i] == NULL) {
			free_strings(list);
			return NULL;
		}
	}
	return list;
}

static int copy_member(struct etcd_cluster_member *m, const Etcd__Member *from,
                       struct err *e)
{
	m->id = from->id;
	m->learner = from->is_learner;
	m->name = strdup(from->name);
	m->peer_urls = copy_strings(from->peer_urls, from->n_peer_urls);
	m->client_urls = copy_strings(from->client_urls, from->n_client_urls);
	if (m->name == NULL || m->peer_urls == NULL || m->client_urls == NULL)
		return err_nomem(e);
	return 0;
}

static int copy_members(struct etcd_cluster *list, const Etcd__Members *from,
                        struct err *e)
{
	/* etcd's gRPC proxy sends no header. */
	if (from->header != NULL)
		list->cluster_id = from->header->cluster_id;
	list->members = calloc(from->n_members + 1, sizeof(*list->members));
	if (list->members == NULL)
		return err_nomem(e);
	list->count = from->n_members;
	for (size_t i = 0; i < list->count; i++)
		if (copy_member(&list->members[i], from->members[i], e) < 0)
			return -1;
	return 0;
}

const char *etcd_cluster_label(const char *name, uint64_t id,
                               char out[ETCD_CLUSTER_LABEL])
{
	if (name != NULL && name[0] != '\0')
		return name;
	(void)snprintf(out, ETCD_CLUSTER_LABEL, "%" PRIx64, id);
	return out;
}

int etcd_cluster_list(struct etcd_client *c, size_t endpoint,
                      bool linearizable, struct etcd_cluster *out,
                      struct err *e)
{
	Etcd__MemberListRequest m = ETCD__MEMBER_LIST_REQUEST__INIT;
	struct etcd_client_rpc rpc = { .method = "Cluster/MemberList",
		.request = &m.base, .idempotent = true };
	struct etcd_cluster list = ETCD_CLUSTER_INIT;
	AUTO_MESSAGE Etcd__Members *r = NULL;

	m.linearizable = linearizable;
	r = etcd_client_ask(c, endpoint, &rpc, &etcd__members__descriptor, e);
	if (r == NULL || copy_members(&list, r, e) < 0) {
		etcd_cluster_clear(&list);
		return -1;
	}
	etcd_cluster_clear(out);
	*out = list;
	return 0;
}

int etcd_cluster_add(struct etcd_client *c, const char *peer_urls,
                     bool learner, uint64_t *out_id, struct err *e)
{
	Etcd__MemberAddRequest m = ETCD__MEMBER_ADD_REQUEST__INIT;
	struct etcd_client_rpc rpc = { .method = "Cluster/MemberAdd",
		.request = &m.base };
	AUTO_MESSAGE Etcd__MemberAddResponse *r = NULL;
	AUTO(strvec_clear) struct strvec urls = STRVEC_INIT;
	const char *url;
	size_t len;

	while (str_list_next(&peer_urls, ",", &url, &len))
		strvec_add(&urls, "%.*s", (int)len, url);
	m.n_peer_urls = urls.count;
	m.peer_urls = urls.list;
	m.is_learner = learner;
	if (strvec_check(&urls, e) == 0)
		r = etcd_client_ask(c, ETCD_CLIENT_ANY, &rpc,
		                    &etcd__member_add_response__descriptor, e);
	if (r == NULL)
		return -1;
	if (r->member == NULL)
		return etcd_client_undecodable("MemberAdd", e);
	*out_id = r->member->id;
	return 0;
}

static int change_member(struct etcd_client *c, const char *method, uint64_t id,
                         struct err *e)
{
	Etcd__MemberId m = ETCD__MEMBER_ID__INIT;
	struct etcd_client_rpc rpc = { .method = method, .request = &m.base };

	m.id = id;
	return etcd_client_call(c, ETCD_CLIENT_ANY, &rpc, NULL, e);
}

int etcd_cluster_remove(struct etcd_client *c, uint64_t id, struct err *e)
{
	return change_member(c, "Cluster/MemberRemove", id, e);
}

int etcd_cluster_promote(struct etcd_client *c, uint64_t id, struct err *e)
{
	return change_member(c, "Cluster/MemberPromote", id, e);
}
