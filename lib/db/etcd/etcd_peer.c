/* etcd_peer.c - the HashKV request of etcd's peer protocol. */
#include "db/etcd/etcd_peer.h"

#include "db/etcd/etcd_endpoints.h"
#include "util/base/clock.h"
#include "util/base/wait.h"
#include "util/formats/json.h"
#include "util/net/http.h"

const char *etcd_peer_url(const struct etcd_cluster_member *m)
{
	if (m->client_urls == NULL || m->client_urls[0] == NULL)
		return NULL;
	for (char **u = m->client_urls; *u != NULL; u++)
		if (!etcd_endpoints_is_loopback(*u))
			return NULL;
	for (char **u = m->peer_urls; u != NULL && *u != NULL; u++)
		if (strncmp(*u, "http", 4) == 0 &&
		    !etcd_endpoints_is_loopback(*u))
			return *u;
	return NULL;
}

/* Return the HTTP status, or -1. */
static int request(struct etcd_peer *p, int64_t revision, struct buf *reply,
                   struct err *e)
{
	const struct etcd_client_options *o = p->options;
	const struct http_options identity = {
		.ca_file = o->peer_ca_file != NULL ? o->peer_ca_file
		                                   : o->ca_file,
		.cert_file = o->peer_cert_file, .key_file = o->peer_key_file,
	};
	char url[ETCD_CLIENT_URL_MAX + 20], body[48], cluster[48];
	struct http_call call = {
		.url = url, .version = HTTP_1, .body = body,
		.headers = (const char *const[]){ cluster, NULL },
		.on_data = buf_collect, .arg = reply,
		.connect_ms = o->connect_ms != 0 ? o->connect_ms
		                                 : wait_ms(WAIT_ETCD_TCP),
		.total_ms = o->slow_ms != 0 ? o->slow_ms
		                            : wait_ms(WAIT_ETCD_SLOW),
	};
	int64_t begun_ms = clock_monotonic_ms();
	int rc;

	(void)snprintf(url, sizeof(url), "%.255s/members/hashkv", p->url);
	(void)snprintf(cluster, sizeof(cluster), "X-Etcd-Cluster-ID: %" PRIx64,
	               p->cluster_id);
	call.body_len = (size_t)snprintf(body, sizeof(body),
	                                 "{\"revision\":%" PRId64 "}",
	                                 revision);
	rc = http_once(&identity, &call, o->stop, e);
	p->timed_out = rc < 0 && !call.unsent &&
	               clock_monotonic_ms() - begun_ms > call.total_ms / 2;
	return rc < 0 ? -1 : call.status;
}

/* Go omits fields that are zero. */
static int decode(const struct buf *reply, struct etcd_maintenance_hash *out,
                  struct err *e)
{
	struct etcd_maintenance_hash h = { .hash = 0 };
	AUTO_JSON struct json *j = NULL;
	uint64_t hash = 0;

	if (json_parse(&j, reply->data, reply->len, BUF_MAX_LINE, e) < 0 ||
	    json_get_i64(j, "header.revision", &h.revision, e) < 0 ||
	    json_opt_i64(j, "compact_revision", &h.compact_revision, e) < 0 ||
	    json_opt_u64(j, "hash", &hash, e) < 0)
		return -1;
	h.hash = (uint32_t)hash;
	*out = h;
	return 0;
}

int etcd_peer_hash(struct etcd_peer *p, int64_t revision,
                   struct etcd_maintenance_hash *out, struct err *e)
{
	AUTO(buf_close) struct buf reply = BUF_INIT(BUF_MAX_LINE);
	const char *text;
	int status;

	p->fault = ETCD_ERRORS_NONE;
	p->timed_out = false;
	if (strncmp(p->url, "https:", 6) == 0 &&
	    p->options->peer_cert_file == NULL)
		return err_set(e, ERR_USAGE, "it serves clients only on "
		               "loopback; set 'peer_cert' and 'peer_key' to "
		               "compare it at %s", p->url);
	buf_puts(&reply, "");
	status = request(p, revision, &reply, e);
	if (status < 0)
		return -1;
	if (status == 200 && decode(&reply, out, e) < 0)
		return err_wrap(e, "the response of %s", p->url);
	if (status == 200)
		return 0;
	text = buf_text(&reply);
	p->fault = etcd_errors_of(text);
	return err_set(e, ERR_REMOTE, "%s returned HTTP status %d: %.*s",
	               p->url, status, (int)strcspn(text, "\r\n"), text);
}

int etcd_peer_compactions(struct etcd_peer *p, int64_t from,
                          struct etcd_compaction *out, size_t *out_n,
                          struct err *e)
{
	size_t n = 0;

	for (int64_t at = from; at > 0 && n < ETCD_COMPACTION_KEPT; n++) {
		struct etcd_maintenance_hash h;

		if (etcd_peer_hash(p, at, &h, e) < 0) {
			if (p->fault == ETCD_FAULT_COMPACTED)
				break;
			return -1;
		}
		out[n] = (struct etcd_compaction){
			.revision = at, .before = h.compact_revision,
			.hash = h.hash,
		};
		at = h.compact_revision < at ? h.compact_revision : 0;
	}
	*out_n = n;
	return 0;
}
