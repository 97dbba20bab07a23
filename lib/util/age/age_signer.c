/* age_signer.c - parses and generates signing keys and signers. */
#include "util/age/age_signer.h"

#include "util/age/age_identity.h"
#include "util/base/base64.h"
#include "util/base/digest.h"
#include "util/base/str.h"
#include "util/files/atomic_file.h"
#include "util/files/file.h"

#define PREFIX "ed25519:"
#define BEGIN "-----BEGIN PRIVATE KEY-----"
#define SPACE " \t\r\n"

/* RFC 8410: the DER encoding of a private key is this, and the key. */
static const unsigned char der_start[] = {
	0x30, 0x2e, 0x02, 0x01, 0x00, 0x30, 0x05, 0x06,
	0x03, 0x2b, 0x65, 0x70, 0x04, 0x22, 0x04, 0x20,
};
enum { DER = sizeof(der_start) + AGE_CRYPT_KEY };

int age_signer_generate(struct buf *pem, struct err *e)
{
	unsigned char der[DER];

	(void)memcpy(der, der_start, sizeof(der_start));
	if (digest_random(der + sizeof(der_start), AGE_CRYPT_KEY, e) < 0)
		return -1;
	buf_puts(pem, BEGIN "\n");
	base64_encode(pem, der, sizeof(der), false);
	buf_puts(pem, "\n-----END PRIVATE KEY-----\n");
	explicit_bzero(der, sizeof(der));
	return buf_check(pem, e);
}

int age_signer_parse(struct age_signer *out, const struct buf *pem,
                     struct err *e)
{
	const char *at = pem->len > 0 ? strstr(pem->data, BEGIN) : NULL;
	unsigned char der[DER];
	size_t len = 0;

	if (at != NULL)
		at += strlen(BEGIN) + strspn(at + strlen(BEGIN), SPACE);
	if (at == NULL ||
	    !base64_decode(at, strcspn(at, SPACE), der, sizeof(der), &len) ||
	    len != sizeof(der) ||
	    memcmp(der, der_start, sizeof(der_start)) != 0) {
		(void)err_set(e, ERR_USAGE, "not an Ed25519 private key in PEM "
		              "format");
		return err_hint(e, "'lifeboat key create' creates one");
	}
	(void)memcpy(out->secret, der + sizeof(der_start), AGE_CRYPT_KEY);
	explicit_bzero(der, sizeof(der));
	return age_crypt_signer(out->secret, out->public, e);
}

int age_signer_read(struct age_signer *out, const char *path, struct err *e)
{
	AUTO(file_wipe) struct buf pem = BUF_INIT(BUF_MAX_TEXT);

	if (file_read_secret(path, &pem, e) < 0) {
		if (e->kind == ERR_MISSING)
			(void)err_hint(e, "copy it from another node, or "
			               "create one with 'lifeboat key create' "
			               "and then update every copy of the age "
			               "key file");
		return err_wrap(e, "the signing key");
	}
	return age_signer_parse(out, &pem, e) < 0 ? err_wrap(e, "'%s'", path)
	                                          : 0;
}

void age_signer_clear(struct age_signer *s)
{
	explicit_bzero(s, sizeof(*s));
}

const char *age_signer_format(const unsigned char key[AGE_CRYPT_KEY],
                              char out[AGE_KEY_TEXT])
{
	digest_hex(key, AGE_CRYPT_KEY, stpcpy(out, PREFIX));
	return out;
}

bool age_signer_scan(const char *text, size_t len,
                     unsigned char out[AGE_CRYPT_KEY])
{
	char copy[AGE_KEY_TEXT];

	str_copy_upto(copy, sizeof(copy), text, len);
	return str_has_prefix(copy, PREFIX) && strlen(copy) == len &&
	       digest_unhex(copy + strlen(PREFIX), out, AGE_CRYPT_KEY);
}

int age_signer_add_all(struct age_keys *k, const char *list, struct err *e)
{
	unsigned char key[AGE_CRYPT_KEY];

	while (list != NULL && *(list += strspn(list, "," SPACE)) != '\0') {
		const size_t len = strcspn(list, "," SPACE);

		/* Show only a prefix, because the text may be a secret key. */
		if (!age_signer_scan(list, len, key))
			return err_set(e, ERR_USAGE, "signer '%.*s...' is not "
			               "\"" PREFIX "\" and 64 hex digits",
			               len < 12 ? (int)len : 12, list);
		if (age_key_include(k, key, e) < 0)
			return -1;
		list += len;
	}
	return 0;
}

/* Return the text after the comment if the line names a signer, or NULL. */
static const char *named_in(const char *line)
{
	return str_skip_prefix(line + strspn(line, " \t"), AGE_SIGNER_COMMENT);
}

int age_signer_add_named(struct age_keys *k, const char *identity,
                         struct err *e)
{
	char path[PATH_MAX];

	while (age_identity_next(&identity, path)) {
		AUTO(file_wipe) struct buf text = BUF_INIT(BUF_MAX_TEXT);
		const char *line;

		if (age_identity_read(path, &text, e) < 0)
			return -1;
		for (char *rest = text.data; (line = strsep(&rest, "\n")); )
			if (age_signer_add_all(k, named_in(line), e) < 0)
				return err_wrap(e, "'%s'", path);
	}
	return 0;
}

void age_signer_print_all(const struct age_keys *k, struct buf *out)
{
	buf_puts(out, "");
	for (size_t i = 0; i < k->count; i++)
		buf_printf(out, "%s%s", i > 0 ? "," : "",
		           SHOWN_SIGNER(k->list[i]));
}

int age_signer_record(const char *path, const struct age_keys *k, struct err *e)
{
	AUTO(file_wipe) struct buf old = BUF_INIT(BUF_MAX_TEXT);
	AUTO(file_wipe) struct buf new = BUF_INIT(BUF_MAX_TEXT);
	char text[AGE_KEY_TEXT], real[PATH_MAX];

	if (realpath(path, real) == NULL)
		return err_sys(e, "cannot find '%s'", path);
	/* Restore the last newline, so that another key can be appended. */
	if (file_read_secret(path, &old, e) < 0 ||
	    buf_collect(&old, "\n", 1, e) < 0 ||
	    buf_collect(&new, "", 0, e) < 0)
		return -1;
	for (size_t i = 0; i < k->count; i++)
		buf_printf(&new, AGE_SIGNER_COMMENT "%s\n",
		           age_signer_format(k->list[i], text));
	for (const char *line = old.data; *line != '\0'; ) {
		size_t len = strcspn(line, "\n");

		len += line[len] == '\n';
		if (named_in(line) == NULL)
			buf_append(&new, line, len);
		line += len;
	}
	if (buf_check(&new, e) < 0)
		return -1;
	if (strcmp(old.data, new.data) == 0)
		return 0;
	return atomic_file_save(real, &new, 0600, true, e) < 0 ? -1 : 1;
}
