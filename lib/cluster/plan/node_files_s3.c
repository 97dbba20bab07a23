/* node_files_s3.c - render and open the S3 destination of a cluster.yml. */
#include "cluster/plan/node_files_s3.h"

#include "backup/store/store_url.h"
#include "cluster/config/object_store.h"
#include "util/files/memfile.h"
#include "util/formats/yamlout.h"

enum { ENDPOINT_SIZE = 300 };

/* Like RKE, always use TLS, and ignore a scheme or path in the endpoint. */
static void set_endpoint(const struct object_store *s, char out[ENDPOINT_SIZE])
{
	const char *url = s->endpoint[0] == '\0' ? "s3.amazonaws.com"
	                  : s->endpoint;
	const char *host = strstr(url, "://") == NULL ? url
	                   : strstr(url, "://") + 3;

	(void)snprintf(out, ENDPOINT_SIZE, "https://%.*s",
	               (int)strcspn(host, "/"), host);
}

void node_files_s3_address(const struct config *c,
                           char out[NODE_FILES_S3_ADDRESS])
{
	const struct object_store s = object_store_of(c);

	out[0] = '\0';
	if (s.bucket_name[0] != '\0')
		(void)snprintf(out, NODE_FILES_S3_ADDRESS, "s3://%s/%s",
		               s.bucket_name,
		               s.folder + strspn(s.folder, "/"));
}

void node_files_s3_config(const struct node_files_render *t, struct buf *out)
{
	const struct object_store s = object_store_of(t->c);
	char at[NODE_FILES_S3_ADDRESS], endpoint[ENDPOINT_SIZE];

	node_files_s3_address(t->c, at);
	if (at[0] == '\0')
		return;
	set_endpoint(&s, endpoint);
	yamlout_line(out, "places:\n  - at", at);
	yamlout_line(out, "    endpoint", endpoint);
	if (s.region[0] != '\0')
		yamlout_line(out, "    region", s.region);
	if (s.access_key[0] != '\0')
		buf_puts(out, "    keys: " NODE_FILES_S3_KEYS "\n");
	else if (s.machine_role)
		buf_puts(out, "    machine_role: true\n");
	if (s.custom_ca[0] != '\0')
		buf_puts(out, "    ca: " NODE_FILES_S3_CA "\n");
	if (s.proxy[0] != '\0')
		yamlout_line(out, "    proxy", s.proxy);
	if (s.proxy_password[0] != '\0')
		buf_puts(out,
		         "    proxy_password_file: " NODE_FILES_S3_PROXY "\n");
	if (s.snapshots_only)
		buf_puts(out, "    snapshots_only: true\n");
	/* Every etcd host uploads each snapshot, whereas RKE kept one copy. */
	buf_printf(out, "    retention: {count: %lld}\n",
	           config_number(t->c, "services.etcd.backup_config."
	                         "retention") *
	           config_count(t->c, CONFIG_ETCD));
}

void node_files_s3_keys(const struct node_files_render *t, struct buf *out)
{
	const struct object_store s = object_store_of(t->c);

	buf_printf(out, "[default]\naws_access_key_id = %s\n"
	           "aws_secret_access_key = %s\n", s.access_key, s.secret_key);
}

void node_files_s3_proxy(const struct node_files_render *t, struct buf *out)
{
	buf_printf(out, "%s\n", object_store_of(t->c).proxy_password);
}

void node_files_s3_ca(const struct node_files_render *t, struct buf *out)
{
	buf_printf(out, "%s\n", object_store_of(t->c).custom_ca);
}

int node_files_s3_open(struct store **out, const struct config *c,
                       const volatile sig_atomic_t *stop, struct err *e)
{
	const struct object_store s = object_store_of(c);
	char at[NODE_FILES_S3_ADDRESS], endpoint[ENDPOINT_SIZE];
	const char *ca = s.custom_ca;
	AUTO(memfile_close) struct memfile f = MEMFILE_INIT;
	struct store_url a = {
		.at = at, .hurry = true,
		.login = { .endpoint = endpoint, .region = s.region,
		           .proxy = object_store_proxy(&s) },
	};
	int rc = ca[0] == '\0' ? 0 : memfile_open(&f, ca, strlen(ca), e);

	node_files_s3_address(c, at);
	set_endpoint(&s, endpoint);
	if (s.access_key[0] != '\0')
		a.login.keys = (struct s3_keys){
			.access = s.access_key, .secret = s.secret_key,
		};
	if (ca[0] != '\0')
		a.login.ca_file = f.path;
	return rc < 0 ? -1 : store_url_open(out, &a, stop, e);
}
