/* status_daemon.c - ask the daemon on this host for its status. */
#include "snapshotd/cmd/status_daemon.h"

#include <stdio.h>
#include <string.h>

#include "util/net/http.h"
#include "util/net/httpd.h"

int status_daemon_fetch(const struct settings *s, bool json, struct buf *out,
                        bool *out_healthy, struct err *e)
{
	const struct http_options o = { .name = NULL };
	const char *host = s->listen[0] == ':' ? "127.0.0.1" : "";
	char url[HTTPD_ADDRESS_MAX + 40];
	struct http_call c = {
		.url = url, .version = HTTP_1,
		.on_data = buf_collect, .arg = out,
		.connect_ms = 2000, .total_ms = 10000,
	};
	struct http *h;
	int rc = -1;

	if (strcmp(s->listen, "off") == 0)
		return err_set(e, ERR_REMOTE, "'listen' is off in the "
		               "configuration");
	(void)snprintf(url, sizeof(url), "http://%s%s%s", host, s->listen,
	               json ? "/healthz.json" : "/status");
	h = http_new(&o, e);
	if (h != NULL && http_run(h, &c, &settings_stop, e) == 0) {
		rc = c.status == 200 || c.status == 503 ? 0
		     : err_set(e, ERR_REMOTE, "%s returned HTTP status %d",
		               url, c.status);
		*out_healthy = c.status == 200;
	}
	http_free(h);
	return rc;
}
