/* docker_image.c - image operations of the Docker Engine API. */
#include "cluster/docker/docker_image.h"

#include "cluster/docker/docker_call.h"
#include "util/net/url.h"

/* Docker responds with 200 and reports a failure as a line of the progress
 * stream: {"errorDetail":{"message":...}}. Older versions also put
 * {"error":...} in that line. */
static int check_stream(const struct docker *d, const struct buf *text,
                        enum err_kind kind, struct err *e)
{
	const char *at = buf_text(text);
	struct err ignored = ERR_INIT;

	while (*at != '\0') {
		size_t n = strcspn(at, "\n");
		AUTO_JSON struct json *j = NULL;
		const char *why = NULL;

		if (json_parse(&j, at, n, BUF_MAX_TEXT, &ignored) == 0) {
			why = json_text(json_find(j, "errorDetail.message"));
			if (why == NULL)
				why = json_text(json_member(j, "error"));
		}
		if (why != NULL) {
			(void)err_import(e, kind, why);
			return err_wrap(e, "%s: Docker error", d->host);
		}
		at += n + (at[n] == '\n');
	}
	return 0;
}

static int stream(struct docker *d, const struct buf *path,
                  const struct stream_source *tar, const char *auth,
                  enum err_kind kind, struct err *e)
{
	AUTO(buf_close) struct buf text = BUF_INIT(DOCKER_ANSWER_MAX);
	struct docker_call c = {
		.method = "POST", .path = path->data, .tar = tar,
		.auth = auth, .text = &text,
		.lasts = DOCKER_WHILE_BYTES_COME,
	};

	if (buf_check(path, e) < 0 || docker_call(d, &c, e) < 0)
		return -1;
	return check_stream(d, &text, kind, e);
}

int docker_image_find(struct docker *d, const char *image, struct json **out,
                      struct err *e)
{
	struct docker_call c = { .out = out };

	return docker_call_for(d, &c, "/images/", image, "/json", e);
}

int docker_image_remove(struct docker *d, const char *image, struct err *e)
{
	struct docker_call c = { .method = "DELETE" };
	struct err why = ERR_INIT;

	if (docker_call_for(d, &c, "/images/", image, "", &why) == 0 ||
	    why.kind == ERR_MISSING)
		return 0;
	return err_copy(e, &why);
}

int docker_image_load(struct docker *d, const struct stream_source *tar,
                      struct err *e)
{
	AUTO(buf_close) struct buf path = BUF_INIT(BUF_MAX_LINE);

	buf_puts(&path, "/images/load?quiet=1");
	return stream(d, &path, tar, NULL, ERR_CORRUPT, e);
}

/* Append the name and tag of "repo:5000/name:tag" or
 * "repo:5000/name@sha256:...". If the image has both, Docker expects the digest
 * in place of the tag. */
static void append_name(struct buf *path, const char *image,
                        const char *name_key)
{
	const char *slash = strrchr(image, '/');
	const char *base = slash != NULL ? slash : image;
	size_t n = (size_t)(base - image) + strcspn(base, ":@");
	const char *digest = strchr(image + n, '@');
	const char *tag = digest != NULL ? digest : image + n;
	char name[BUF_MAX_LINE / 2];

	(void)snprintf(name, sizeof(name), "%.*s", (int)n, image);
	buf_printf(path, "%s=", name_key);
	url_escape(path, name, "/");
	buf_puts(path, "&tag=");
	url_escape(path, tag[0] != '\0' ? tag + 1 : "latest", "/");
}

int docker_image_import(struct docker *d, const char *image, const char *change,
                        const struct stream_source *tar, struct err *e)
{
	AUTO(buf_close) struct buf path = BUF_INIT(BUF_MAX_LINE);

	buf_puts(&path, "/images/create?fromSrc=-&");
	append_name(&path, image, "repo");
	buf_puts(&path, "&changes=");
	url_escape(&path, change, "/");
	return stream(d, &path, tar, NULL, ERR_REMOTE, e);
}

int docker_image_pull(struct docker *d, const char *image, const char *auth,
                      struct err *e)
{
	AUTO(buf_close) struct buf path = BUF_INIT(BUF_MAX_LINE);

	buf_puts(&path, "/images/create?");
	append_name(&path, image, "fromImage");
	return stream(d, &path, NULL, auth, ERR_REMOTE, e);
}
