/* trust.c - the known signers, and the refusal of other files. */
#include "backup/archive/trust.h"

#include <pthread.h>

#include "util/age/age_signer.h"
#include "util/base/escape.h"
#include "util/files/file.h"

#define OTHER_KEY "it is signed by an unknown key"

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static struct {
	char *chosen, *identity, *signers, *signing_key_file, *dir;
	bool accepts_unsigned;
	bool lacks_memory;
	/* Loaded on first use, because a key may come from a command. */
	bool is_loaded;
	struct age_keys known;
	struct err error;
} policy;

static void replace(char **field, const char *text)
{
	free(*field);
	*field = NULL;
	if (text != NULL && text[0] != '\0' && (*field = strdup(text)) == NULL)
		policy.lacks_memory = true;
	policy.is_loaded = false;
}

void trust_set_options(const struct trust_options *o)
{
	replace(&policy.chosen, o->chosen);
	replace(&policy.identity, o->identity);
	policy.accepts_unsigned = o->accepts_unsigned;
}

void trust_set_settings(const struct trust_settings *s)
{
	replace(&policy.signers, s->signers);
	replace(&policy.signing_key_file, s->signing_key_file);
	replace(&policy.dir, policy.signing_key_file != NULL ? s->dir : NULL);
}

/* Other users can list the signers, but cannot read the private key. */
static int load(struct age_keys *k, struct err *e)
{
	AUTO(age_signer_clear) struct age_signer own = { .public = {} };

	if (policy.lacks_memory)
		return err_nomem(e);
	if (policy.chosen != NULL)
		return age_signer_add_all(k, policy.chosen, e);
	if (age_signer_add_all(k, policy.signers, e) < 0 ||
	    age_signer_add_named(k, policy.identity, e) < 0)
		return -1;
	if (policy.signing_key_file == NULL)
		return 0;
	if (age_signer_read(&own, policy.signing_key_file, e) < 0)
		return policy.signers != NULL ? 0 : -1;
	return age_key_include(k, own.public, e);
}

static bool is_own(const struct store *s)
{
	return s->is_authentic || (s->path != NULL && policy.dir != NULL &&
	                           file_is_same(s->path, policy.dir));
}

int trust_requires(const struct store *s, struct err *e)
{
	int rc;

	if (policy.accepts_unsigned || (s != NULL && is_own(s)))
		return 0;
	(void)pthread_mutex_lock(&lock);
	if (!policy.is_loaded) {
		age_key_clear(&policy.known);
		policy.is_loaded = load(&policy.known, &policy.error) == 0;
	}
	rc = policy.is_loaded ? policy.known.count > 0 : -1;
	if (rc < 0)
		*e = policy.error;
	(void)pthread_mutex_unlock(&lock);
	return rc;
}

bool trust_expects_encryption(void)
{
	return policy.identity != NULL && !policy.accepts_unsigned;
}

int trust_refuse(struct err *e, const char *reason)
{
	(void)err_set(e, ERR_REFUSED, "%s", reason);
	e->cause = ERR_CAUSE_DAMAGED;
	e->sys = TRUST_UNSIGNED;
	if (strstr(reason, OTHER_KEY) != NULL)
		(void)err_hint(e, "if the cluster has a new signing key, put "
		               "its signer in the profile and the age key "
		               "file, or give --signer");
	return err_hint(e, "anyone with write access to its location could "
	                "have made it; only if you know that this cluster did, "
	                "pass --accept-unsigned");
}

int trust_check_header(const char *head, size_t len, struct err *e)
{
	unsigned char signer[AGE_CRYPT_KEY];
	char reason[80];

	if (age_header_signer(head, len, signer, e) < 0)
		return e->kind != ERR_MISSING ? -1
		       : trust_refuse(e, "it is not signed");
	if (age_key_has(&policy.known, signer))
		return 0;
	/* Show only its start, because a signer must not come from a store. */
	(void)snprintf(reason, sizeof(reason), OTHER_KEY ", %.20s...",
	               SHOWN_SIGNER(signer));
	return trust_refuse(e, reason);
}

bool trust_has_signed(const void *data, size_t len,
                      const unsigned char signature[AGE_CRYPT_SIGNATURE])
{
	for (size_t i = 0; i < policy.known.count; i++)
		if (age_crypt_verify(policy.known.list[i], data, len,
		                     signature))
			return true;
	return false;
}

int trust_check_name(const char *signed_name, const char *name, size_t len,
                     struct err *e)
{
	char shown[ESCAPE_MAX], reason[240];

	if (strlen(signed_name) == len && memcmp(signed_name, name, len) == 0)
		return 0;
	(void)snprintf(reason, sizeof(reason), "it was renamed from '%.200s'",
	               escape_name(signed_name, shown));
	return trust_refuse(e, reason);
}
