/* cert_cache.c - remember the results of the certificate checks, which would
 * otherwise take most of the time of each command. */
#include <string.h>

#include "cluster/certs/cert.h"
#include "servers.h"
#include "tests/unit/support/signature.h"

/* Return the cached result of `call`, which `key` identifies. */
#define CACHED(call, ...) \
	const char **result = world_note(world_text(__VA_ARGS__)); \
	if (*result == NULL) \
		*result = (call) ? "y" : "n"; \
	return **result == 'y'

static const void *id_of(const struct buf *b)
{
	return world_keep(b->data, b->len);
}

typeof(cert_matches) __real_cert_matches;
typeof(cert_share_key) __real_cert_share_key;
typeof(cert_is_for) __real_cert_is_for;
typeof(cert_has_subject) __real_cert_has_subject;
typeof(cert_read) __real_cert_read;

FAKE(bool, cert_matches, const struct cert_pair *p)
{
	CACHED(__real_cert_matches(p), "matches %p %p", id_of(&p->cert),
	       id_of(&p->key));
}

FAKE(bool, cert_share_key, const struct buf *a, const struct buf *b)
{
	CACHED(__real_cert_share_key(a, b), "share %p %p", id_of(a), id_of(b));
}

FAKE(bool, cert_is_for, const char *pem, size_t len, const char *host)
{
	CACHED(__real_cert_is_for(pem, len, host), "for %p %s",
	       (const void *)world_keep(pem, len), host);
}

FAKE(bool, cert_has_subject, const struct buf *cert, const char *name,
     const char *group)
{
	CACHED(__real_cert_has_subject(cert, name, group), "subject %p %s %s",
	       id_of(cert), name, group != NULL ? group : "-");
}

FAKE(int, cert_read, const char *pem, size_t len, struct cert_info *out,
     struct err *e)
{
	const char **result = world_note(world_keep(pem, len));

	if (*result == NULL) {
		if (__real_cert_read(pem, len, out, e) < 0)
			return -1;
		*result = world_keep(out, sizeof(*out));
	}
	(void)memcpy(out, *result, sizeof(*out));
	return 0;
}
