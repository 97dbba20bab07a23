/* docker_call.c - a single Docker API request, for use within this
 * directory. */
#include "cluster/docker/docker_call.h"

#include "util/base/wait.h"
#include "util/net/http.h"
#include "util/net/url.h"

/* The HTTP callbacks share one argument. */
struct transfer {
	struct docker_call *c;
	struct buf *response;
	const struct http_call *h;
};

static int on_data(void *arg, const void *data, size_t len, struct err *e)
{
	const struct transfer *b = arg;
	const struct stream_sink *sink = b->c->sink;

	/* The body of an error response must not end up in a file. */
	if (sink != NULL && b->h->status < 300)
		return sink->write(sink->arg, data, len, e);
	return buf_collect(b->response, data, len, e);
}

static int on_body(void *arg, void *to, size_t room, size_t *out_len,
                   struct err *e)
{
	const struct stream_source *tar =
		((const struct transfer *)arg)->c->tar;

	return tar->read(tar->arg, to, room, out_len, e);
}

/* Docker describes an error in {"message": ...}. */
static int status_error(const struct docker *d, const struct docker_call *c,
                        const struct buf *response, struct err *e)
{
	AUTO_JSON struct json *j = NULL;
	struct err ignored = ERR_INIT;
	const char *why = NULL;
	enum err_kind kind = ERR_REMOTE;

	if (c->status == 404)
		kind = ERR_MISSING;
	else if (c->status == 409 || c->status == 400)
		kind = ERR_REFUSED;
	if (response->data != NULL &&
	    json_parse(&j, response->data, response->len, DOCKER_ANSWER_MAX,
	               &ignored) == 0)
		why = json_text(json_member(j, "message"));
	if (why == NULL)
		why = response->data != NULL ? response->data
					     : "empty response";
	(void)err_import(e, kind, why);
	return err_wrap(e, "%s: Docker error", d->host);
}

static bool ignores_stop(const struct docker *d, const struct docker_call *c)
{
	return c->lasts == DOCKER_AFTER_STOP ||
	       (c->whole && d->stop != NULL && *d->stop == 0);
}

static unsigned total_ms(const struct docker_call *c)
{
	switch (c->lasts) {
	case DOCKER_SHORT:
		return wait_ms(WAIT_DOCKER) + c->extra_ms;
	case DOCKER_UNTIL_EXIT:
		return c->extra_ms;
	case DOCKER_AFTER_STOP:
		return wait_ms(WAIT_END);
	case DOCKER_WHILE_BYTES_COME:
		break;
	}
	return 0;
}

int docker_call(struct docker *d, struct docker_call *c, struct err *e)
{
	AUTO(buf_close) struct buf url = BUF_INIT(BUF_MAX_LINE);
	AUTO(buf_close) struct buf own = BUF_INIT(DOCKER_ANSWER_MAX);
	struct transfer b = {
		.c = c, .response = c->text != NULL ? c->text : &own,
	};
	char auth[BUF_MAX_LINE];
	const char *headers[] = {
		c->tar != NULL ? "Content-Type: application/x-tar"
		: "Content-Type: application/json",
		c->auth != NULL ? auth : NULL, NULL,
	};
	struct http_call h = {
		.method = c->method, .headers = headers, .on_data = on_data,
		.arg = &b, .version = HTTP_1,
		.idle_ms = c->lasts == DOCKER_WHILE_BYTES_COME
		           ? wait_ms(WAIT_DOCKER_IDLE) : 0,
		.total_ms = total_ms(c),
	};
	int rc;

	(void)snprintf(auth, sizeof(auth), "X-Registry-Auth: %s",
	               c->auth != NULL ? c->auth : "");
	buf_printf(&url, "http://docker%s%s%s", d->api[0] != '\0' ? "/v" : "",
	           d->api, c->path);
	if (c->json != NULL) {
		h.body = c->json->data;
		h.body_len = c->json->len;
	}
	if (c->tar != NULL) {
		h.on_body = on_body;
		h.body_size = HTTP_SIZE_UNKNOWN;
	}
	b.h = &h;
	if (buf_check(&url, e) < 0)
		return -1;
	h.url = url.data;
	rc = http_run(d->http, &h, ignores_stop(d, c) ? NULL : d->stop, e);
	c->status = h.status;
	if (rc < 0)
		return -1;
	if (c->status >= 400)
		return status_error(d, c, b.response, e);
	if (c->out != NULL && json_parse(c->out, b.response->data,
	                                 b.response->len, DOCKER_ANSWER_MAX,
	                                 e) < 0)
		return docker_bad_response(d, e);
	return 0;
}

int docker_call_for(struct docker *d, struct docker_call *c, const char *before,
                    const char *name, const char *after, struct err *e)
{
	AUTO(buf_close) struct buf path = BUF_INIT(BUF_MAX_LINE);

	buf_puts(&path, before);
	url_escape(&path, name, "/");
	buf_puts(&path, after);
	if (buf_check(&path, e) < 0)
		return -1;
	c->path = path.data;
	return docker_call(d, c, e);
}
