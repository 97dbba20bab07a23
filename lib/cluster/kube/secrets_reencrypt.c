/* secrets_reencrypt.c - rewrite all Secrets so that they are encrypted with the
 * current primary key. */
#include "cluster/kube/secrets_reencrypt.h"

#include "cluster/kube/kube_api.h"

/* Pages are small because each Secret may be 1 MiB. */
enum { SECRETS_PAGE = 20 };

static int add_path(void *out, const struct json *secret, struct err *e)
{
	const char *namespace =
		json_text(json_find(secret, "metadata.namespace"));
	const char *name = json_text(json_find(secret, "metadata.name"));

	if (namespace != NULL && name != NULL)
		strvec_add(out, "/api/v1/namespaces/%s/secrets/%s", namespace,
		           name);
	return strvec_check(out, e);
}

/* The API server rewrites an object that it decrypted with an old key even if
 * the patch is empty. */
int secrets_reencrypt_rewrite(const struct session *session, struct err *e)
{
	AUTO(strvec_clear) struct strvec all = STRVEC_INIT;
	char what[40];

	/* Collect all names first, because the list expires. */
	if (kube_api_each(session, "/api/v1/secrets", SECRETS_PAGE, add_path,
	                  &all, e) < 0)
		return -1;
	(void)snprintf(what, sizeof(what), "%zu Secrets", all.count);
	reporter_change(&session->events, NULL, what, "re-encrypting");
	for (size_t i = 0; i < all.count; i++)
		/* An empty patch cannot overwrite a concurrent change. */
		if (kube_api_send(session, "PATCH", all.list[i], "{}", e) < 0 &&
		    e->kind != ERR_MISSING)
			return err_wrap(e, "%s", all.list[i]);
	return 0;
}
