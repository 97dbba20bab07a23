/* keys_etcd.c - connect to the live etcd, read it, and check it. */
#include "restore/keys/keys_etcd.h"

#include "db/etcd/etcd_quota.h"
#include "restore/conf/etcd_config.h"
#include "restore/member/local_etcd.h"
#include "util/base/shown.h"
#include "util/files/file.h"

enum {
	/* etcd builds each page in memory. */
	PAGE_BYTES = 4 << 20, PAGE_KEYS_MAX = 1000, PAGE_KEYS_MIN = 4,
	/* What etcd's quota check adds for each put. */
	PUT_OVERHEAD_BYTES = 256,
};

static int discover(const struct etcd_config *config, struct etcd_flags *f,
                    struct distro_etcd *local, struct err *e)
{
	int found = 0;

	if (!config->has_host_root)
		found = local_etcd_connect(f, local, false, e);
	if (found != 0)
		return found < 0 ? -1 : 0;
	(void)err_set(e, ERR_USAGE, "the address of etcd is unknown");
	return err_hint(e, "give --endpoints, and for TLS also --cacert, "
	                "--cert and --key");
}

int keys_etcd_open(struct keys_etcd *t, const struct query_flags *s,
                   const struct etcd_flags *given, struct err *e)
{
	AUTO(etcd_config_close) struct etcd_config config = {};
	AUTO(file_wipe) struct buf password = BUF_INIT(BUF_MAX_LINE);
	struct etcd_client_options options;
	struct etcd_flags f = *given;
	struct distro_etcd local;

	if (etcd_config_apply(&config, s->backups.config, s->cli, &f, e) < 0 ||
	    (f.endpoints == NULL && discover(&config, &f, &local, e) < 0) ||
	    etcd_flags_password(&f, &password, e) < 0)
		return -1;
	options = etcd_flags_options(&f, password.data);
	t->client = etcd_client_new(&options, e);
	return t->client != NULL ? 0 : -1;
}

void keys_etcd_close(struct keys_etcd *t)
{
	etcd_client_free(t->client);
	t->client = NULL;
}

/* Append the first key that is greater than all keys with the prefix. */
static void put_range_end(const char *prefix, struct buf *out)
{
	size_t len = strlen(prefix);
	unsigned char last = 0;         /* alone, it means "no end" */

	while (len > 0 && last == 0)
		last = (unsigned char)((unsigned char)prefix[--len] + 1);
	buf_append(out, prefix, len);
	buf_append(out, &last, 1);
}

int keys_etcd_read(struct keys_etcd *t, const struct keys_etcd_request *r,
                   struct err *e)
{
	const size_t page = PAGE_BYTES / (r->value_bytes + 1) + PAGE_KEYS_MIN;
	AUTO(buf_close) struct buf end = BUF_INIT(BUF_MAX_TEXT);
	struct etcd_kv_range range = {
		.key = { r->prefix, strlen(r->prefix) },
		.page = page < PAGE_KEYS_MAX ? (unsigned)page : PAGE_KEYS_MAX,
	};
	struct etcd_kv_range_info info;

	if (!r->exact)
		put_range_end(r->prefix, &end);
	range.end.data = end.data;
	range.end.len = end.len;
	if (buf_check(&end, e) < 0 ||
	    etcd_kv_range(t->client, &range, r->take, r->arg, &info, e) < 0)
		return -1;
	t->cluster_id = info.cluster_id;
	t->revision = (uint64_t)info.revision;
	return 0;
}

int keys_etcd_check_identity(const struct keys_etcd *t, uint64_t cluster_id,
                             uint64_t revision, struct err *e)
{
	if (cluster_id == 0)
		(void)err_set(e, ERR_REFUSED, "the backup does not record its "
		              "cluster ID, so it may be of another etcd");
	else if (cluster_id != t->cluster_id)
		(void)err_set(e, ERR_REFUSED, "the backup is of cluster %"
		              PRIx64 ", but the endpoints lead to cluster %"
		              PRIx64, cluster_id, t->cluster_id);
	else if (revision > t->revision)
		(void)err_set(e, ERR_REFUSED, "the backup has revision %" PRIu64
		              ", but etcd has reached only %" PRIu64 ", so it "
		              "is another cluster or was restored", revision,
		              t->revision);
	else
		return 0;
	return err_hint(e, "if this is the intended etcd, add --other-cluster");
}

/* The pages of the database are often only half full.  etcd reuses the free
 * ones, but compares the whole file with the quota. */
static int check_quota(const struct keys_etcd *t, size_t i,
                       const struct etcd_maintenance_status *is, uint64_t cost,
                       struct err *e)
{
	char text[ETCD_QUOTA_TEXT];
	struct err why = ERR_INIT;
	uint64_t quota = 0;

	if (!is->no_space &&
	    etcd_quota_read(t->client, i, is, &quota, &why) < 0)
		notice_send(print_notice, "warning: the free quota is unknown: "
		            "%s", ERR_TEXT(&why));
	if (is->no_space)
		(void)err_set(e, ERR_REFUSED, "etcd has the NOSPACE alarm and "
		              "rejects writes; nothing was changed");
	else if (quota != 0 &&
	         (etcd_maintenance_used_bytes(is) + 2 * cost >= quota ||
	          is->db_size + (cost < PAGE_BYTES ? cost : PAGE_BYTES) >=
	          quota))
		(void)err_set(e, ERR_REFUSED, "writing %s could exceed the "
		              "quota of %s, whose database has %s; nothing was "
		              "changed", SHOWN_BYTES(cost),
		              etcd_client_url(t->client, i),
		              etcd_quota_format(is->db_size, quota, text));
	else
		return 0;
	return err_hint(e, "free space with 'lifeboat defrag', or raise etcd's "
	                "--quota-backend-bytes");
}

int keys_etcd_check_members(const struct keys_etcd *t, size_t puts,
                            uint64_t bytes, struct err *e)
{
	const uint64_t cost = bytes + (uint64_t)puts * PUT_OVERHEAD_BYTES;

	for (size_t i = 0; i < etcd_client_count(t->client); i++) {
		struct etcd_maintenance_status is;
		struct err why = ERR_INIT;

		if (etcd_maintenance_status(t->client, i, &is, &why) < 0)
			notice_send(print_notice, "warning: the free quota is "
			            "unknown: %s", ERR_TEXT(&why));
		else if (is.cluster_id != t->cluster_id)
			return err_set(e, ERR_REFUSED, "the endpoints belong "
			               "to different clusters; nothing was "
			               "changed");
		else if (puts > 0 && check_quota(t, i, &is, cost, e) < 0)
			return -1;
	}
	return 0;
}
