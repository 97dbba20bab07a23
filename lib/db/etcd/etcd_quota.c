/* etcd_quota.c - reads a member's backend quota and compares sizes with it. */
#include "db/etcd/etcd_quota.h"

#include "util/base/shown.h"

#define QUOTA_LINE "\netcd_server_quota_backend_bytes "
#define DEFAULT_BYTES (UINT64_C(2) << 30)

/* A negative value disables the quota. */
static uint64_t to_bytes(double value)
{
	return value >= 1 && value < 0x1p63 ? (uint64_t)value : 0;
}

uint64_t etcd_quota_parse(const char *metrics)
{
	const char *line = strstr(metrics, QUOTA_LINE);
	char *end;
	double bytes;

	if (line == NULL)
		return 0;
	bytes = strtod(line + strlen(QUOTA_LINE), &end);
	return *end == '\n' ? to_bytes(bytes) : 0;
}

/* A generated YAML file may have the number in exponential notation. */
uint64_t etcd_quota_of_setting(const char *value)
{
	char *end;
	const double bytes = strtod(value, &end);

	if (*end != '\0')
		return 0;
	return bytes == 0 ? DEFAULT_BYTES : to_bytes(bytes);
}

int etcd_quota_read(struct etcd_client *c, size_t endpoint,
                    const struct etcd_maintenance_status *is,
                    uint64_t *out_bytes, struct err *e)
{
	AUTO(buf_close) struct buf metrics = BUF_INIT(BUF_MAX_RPC);
	uint64_t bytes = is->db_quota;

	if (bytes == 0 &&
	    etcd_client_get(c, endpoint, "/metrics", &metrics, e) < 0)
		return -1;
	if (metrics.data != NULL)
		bytes = etcd_quota_parse(metrics.data);
	if (bytes == 0)
		return err_set(e, ERR_MISSING, "%s reports no quota",
		               etcd_client_url(c, endpoint));
	*out_bytes = bytes;
	return 0;
}

static double percent(uint64_t size, uint64_t quota)
{
	return 100 * (double)size / (double)quota;
}

bool etcd_quota_is_near(uint64_t size, uint64_t quota)
{
	return quota > 0 && percent(size, quota) >= ETCD_QUOTA_WARN_PERCENT;
}

bool etcd_quota_is_fuller(uint64_t size, uint64_t quota, uint64_t other_size,
                          uint64_t other_quota)
{
	if (quota == 0 || other_quota == 0)
		return size > other_size;
	return percent(size, quota) > percent(other_size, other_quota);
}

const char *etcd_quota_format(uint64_t size, uint64_t quota,
                              char out[ETCD_QUOTA_TEXT])
{
	if (quota == 0)
		(void)snprintf(out, ETCD_QUOTA_TEXT, "%s, quota unknown",
		               SHOWN_BYTES(size));
	else
		(void)snprintf(out, ETCD_QUOTA_TEXT, "%s, %.0f%% of the %s "
		               "quota", SHOWN_BYTES(size), percent(size, quota),
		               SHOWN_BYTES(quota));
	return out;
}
