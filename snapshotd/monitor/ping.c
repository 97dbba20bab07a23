/* ping.c - build the URL of a ping, and send it. */
#include "snapshotd/monitor/ping.h"

#include "snapshotd/conf/destinations.h"
#include "snapshotd/monitor/metrics_update.h"
#include "util/base/clock.h"
#include "util/base/str.h"
#include "util/base/wait.h"
#include "util/files/file.h"
#include "util/files/lock.h"

#define NODE "{node}"
#define BOM "\xef\xbb\xbf"

enum { TRIES = 3, PAUSE_MS = 1000, RESPONSE_MAX = 32 };

bool ping_is_enabled(const struct settings *s)
{
	return s->ping_url != NULL || s->ping_url_file != NULL;
}

static int check_url(const char *url, struct err *e)
{
	if (!str_has_prefix(url, "https://") && !str_has_prefix(url, "http://"))
		return err_set(e, ERR_USAGE, "the ping URL must start with "
		               "https:// or http://");
	if (strcspn(strstr(url, "://") + 3, "/?#") == 0)
		return err_set(e, ERR_USAGE, "the ping URL has no host");
	for (const char *c = url; *c != '\0'; c++)
		if ((unsigned char)*c <= ' ' || (unsigned char)*c > '~')
			return err_set(e, ERR_USAGE, "the ping URL contains a "
			               "space, a line break or a non-ASCII "
			               "character");
	return 0;
}

/* Append the node name in the form that healthchecks.io accepts in the name of
 * a check: only a-z, 0-9, '-' and '_'. */
static void append_node(struct buf *out, const char *node)
{
	for (; *node != '\0'; node++) {
		int c = tolower((unsigned char)*node);

		buf_printf(out, "%c", isalnum(c) || c == '_' ? c : '-');
	}
}

static void append_expanded(struct buf *out, const char *text, size_t len,
                            const char *node)
{
	for (const char *end = text + len; text < end;) {
		if (str_has_prefix(text, NODE)) {
			append_node(out, node);
			text += strlen(NODE);
		} else {
			buf_append(out, text++, 1);
		}
	}
}

static int build_url(const char *url, const char *node, bool ok,
                     struct buf *out, struct err *e)
{
	size_t path_len = strcspn(url, "?#");
	const char *query = url + path_len;

	if (check_url(url, e) < 0)
		return -1;
	append_expanded(out, url, path_len, node);
	if (!ok)
		buf_puts(out, query[-1] == '/' ? "fail" : "/fail");
	append_expanded(out, query, strlen(query), node);
	return buf_check(out, e) < 0 ? err_wrap(e, "the ping URL") : 0;
}

int ping_url(const struct settings *s, bool ok, struct buf *out, struct err *e)
{
	AUTO(file_wipe) struct buf text = BUF_INIT(BUF_MAX_LINE);
	const char *url = s->ping_url;

	if (url == NULL) {
		/* Catch a URL given as the file name, because the error for a
		 * missing file would reveal that secret URL. */
		if (strstr(s->ping_url_file, "://") != NULL)
			return err_set(e, ERR_USAGE, "'ping_url_file' must "
			               "name a file; set 'ping_url' to a URL");
		if (file_read_secret(s->ping_url_file, &text, e) < 0)
			return -1;
		url = buf_text(&text);
		url += str_has_prefix(url, BOM) ? strlen(BOM) : 0;
	}
	return build_url(url, SETTINGS_NODE(s), ok, out, e);
}

/* Keep the start of the response.  It is never shown: it may quote the URL. */
static int keep_start(void *arg, const void *data, size_t len, struct err *)
{
	char *text = arg;
	size_t used = strlen(text), room = RESPONSE_MAX - 1 - used;

	(void)memcpy(text + used, data, len < room ? len : room);
	return 0;
}

static int check_response(int status, const char *text, struct err *e)
{
	/* healthchecks.io ignores these two kinds of ping with status 200. */
	if (status == 404 || str_has_prefix(text, "OK (not found)"))
		return err_set(e, ERR_MISSING, "the ping service does not know "
		               "this check; compare the ping URL with the one "
		               "that the service shows");
	if (status == 429 || str_has_prefix(text, "OK (rate limited)"))
		return err_set(e, ERR_LIMIT, "the ping service ignored the "
		               "ping because of its rate limit; give each host "
		               "its own check");
	if (status / 100 == 2)
		return 0;
	return err_set(e, status >= 500 ? ERR_REMOTE : ERR_REFUSED,
	               "the ping service returned HTTP status %d", status);
}

static int post(struct http *http, const char *url, const char *body,
                int timeout_ms, struct err *e)
{
	static const char *const headers[] = {
		"Content-Type: text/plain; charset=utf-8",
		"User-Agent: lifeboat", NULL,
	};
	char response[RESPONSE_MAX] = "";
	struct http_call c = {
		.method = "POST", .url = url, .headers = headers,
		.body = body, .body_len = strlen(body),
		.on_data = keep_start, .arg = response,
		.total_ms = (unsigned)timeout_ms, .has_secret_url = true,
	};

	if (http_run(http, &c, &settings_stop, e) == 0)
		return check_response(c.status, response, e);
	/* The hints apply only to etcd connections. */
	e->hints[0] = '\0';
	return -1;
}

static int post_with_retries(struct http *http, const char *url,
                             const char *body, struct err *e)
{
	struct wait w = wait_begin(WAIT_WEB);

	for (int i = 1; post(http, url, body, wait_left(&w) + 1, e) < 0; i++) {
		if (i == TRIES || !wait_can_cure(e) ||
		    wait_left(&w) < 2 * PAUSE_MS)
			return -1;
		clock_pause(PAUSE_MS);
	}
	return 0;
}

/* A host that needs a proxy for a bucket probably needs it for pings too. */
static struct proxy find_proxy(const struct settings *s)
{
	struct proxy p = { .url = NULL };

	for (size_t i = 0; i < s->dests.count; i++)
		if (p.url == NULL || !proxy_is_url(p.url))
			p = destination_proxy(destinations_at(s, i));
	p.is_optional = true;
	return p;
}

int ping_send(const struct settings *s, const struct health *h, struct err *e)
{
	const struct http_options o = { .name = "the ping service" };
	const struct proxy proxy = find_proxy(s);
	AUTO(file_wipe) struct buf url = BUF_INIT(BUF_MAX_LINE);
	struct http *http = NULL;
	char body[sizeof(h->why) + 300];
	int rc = -1;

	(void)snprintf(body, sizeof(body), "%.255s: %s: %s\n",
	               SETTINGS_NODE(s), h->ok ? "ok" : "failing",
	               h->why);
	if (ping_url(s, h->ok, &url, e) == 0)
		http = proxy_new_client(&proxy, url.data, o, e);
	if (http != NULL)
		rc = post_with_retries(http, url.data, body, e);
	http_free(http);
	return rc;
}

static void evaluate_save(const struct settings *s, const struct err *failure,
                          struct health *out)
{
	struct metrics m = { .dir = s->dir };
	struct err warning = ERR_INIT, e = ERR_INIT;
	char node[256];

	/* Like the health check, ignore a warning about an old change log. */
	if (failure == NULL &&
	    metrics_update_read(&m, s, node, &warning, &e) < 0)
		failure = &e;
	if (failure == NULL && m.verified.wall > 0) {
		health_evaluate(&m, out);
		return;
	}
	*out = (struct health){ .ok = false };
	if (failure != NULL)
		(void)err_format(failure, out->why, sizeof(out->why));
	else
		STR_COPY(out->why, "the snapshot is not verified, and neither "
		         "is any earlier one");
}

int ping_after_save(const struct settings *s, const struct err *failure,
                    struct err *e)
{
	struct lock lock = LOCK_INIT;
	struct health h;

	/* Skip the ping only if a daemon holds the lock. Any other error means
	 * that the directory is unusable, which the ping must report. */
	if (lock_take(&lock, s->dir, PING_LOCK, e) < 0 && e->kind == ERR_BUSY)
		return -1;
	lock_drop(&lock);
	evaluate_save(s, failure, &h);
	return ping_send(s, &h, e);
}
