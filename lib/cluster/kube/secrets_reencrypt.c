/* secrets_reencrypt.c - rewrite all Secrets so that they are encrypted with the
 * current primary key. */
#include "cluster/kube/secrets_reencrypt.h"

#include <stdio.h>

#include "cluster/kube/kube_api.h"
#include "util/net/url.h"

/* Pages are small because each Secret may be 1 MiB. */
#define FIRST_PAGE "/api/v1/secrets?limit=20"

static void add_path(const struct json *secret, struct strvec *out)
{
	const char *namespace =
		json_text(json_find(secret, "metadata.namespace"));
	const char *name = json_text(json_find(secret, "metadata.name"));

	if (namespace != NULL && name != NULL)
		strvec_add(out, "/api/v1/namespaces/%s/secrets/%s", namespace,
		           name);
}

/* Collect all names first, because a paginated list expires at etcd's next
 * compaction. */
static int list(const struct session *session, struct strvec *out,
                struct err *e)
{
	struct buf path = BUF_INIT(BUF_MAX_TEXT);
	int rc = 0;

	buf_puts(&path, FIRST_PAGE);
	while (rc == 0 && (rc = buf_check(&path, e)) == 0 && path.len > 0) {
		struct json *page = NULL;
		struct tunnel_http_call c = { .path = path.data, .out = &page };
		const struct json *items;
		const char *next;

		rc = kube_api_call(session, &c, e);
		items = json_member(page, "items");
		for (size_t i = 0; i < json_count(items); i++)
			add_path(json_item(items, i), out);
		next = json_text(json_find(page, "metadata.continue"));
		buf_clear(&path);
		if (next != NULL && next[0] != '\0') {
			buf_puts(&path, FIRST_PAGE "&continue=");
			url_escape(&path, next, "");
		}
		json_free(page);
	}
	buf_close(&path);
	return rc < 0 ? -1 : strvec_check(out, e);
}

/* The API server rewrites an object that it decrypted with an old key even if
 * the patch is empty. */
int secrets_reencrypt_rewrite(const struct session *session, struct err *e)
{
	struct strvec all = STRVEC_INIT;
	char what[40];
	int rc = list(session, &all, e);

	(void)snprintf(what, sizeof(what), "%zu Secrets", all.count);
	if (rc == 0)
		reporter_change(&session->events, NULL, what,
		                "re-encrypting");
	for (size_t i = 0; rc == 0 && i < all.count; i++)
		/* An empty patch cannot overwrite a concurrent change. */
		if (kube_api_send(session, "PATCH", all.list[i], "{}", e) < 0 &&
		    e->kind != ERR_MISSING)
			rc = err_wrap(e, "%s", all.list[i]);
	strvec_clear(&all);
	return rc;
}
