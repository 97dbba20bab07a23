/* s3_sse.c - validate the encryption settings, and turn them into headers. */
#include "backup/store/s3_sse.h"

#include <string.h>

enum { KEY_ID_MAX = 2048 };             /* the limit of AWS KMS */

static bool is_key_id(const char *id)
{
	size_t len = 0;

	while (id[len] > ' ' && id[len] <= '~')
		len++;
	return id[len] == '\0' && len > 0 && len <= KEY_ID_MAX;
}

int s3_sse_check(const struct s3_sse *sse, struct err *e)
{
	const char *name = sse->algorithm;
	bool kms = name != NULL && strcmp(name, "aws:kms") == 0;

	if (name != NULL && !kms && strcmp(name, "AES256") != 0)
		return err_set(e, ERR_USAGE, "'sse' must be AES256 or aws:kms");
	if (sse->kms_key_id == NULL)
		return 0;
	if (!kms)
		return err_set(e, ERR_USAGE, "'sse_kms_key_id' requires "
		               "'sse: aws:kms'");
	if (!is_key_id(sse->kms_key_id))
		return err_set(e, ERR_USAGE, "'sse_kms_key_id' must be the ID, "
		               "alias or ARN of a key, without spaces");
	return 0;
}

void s3_sse_headers(const struct s3_sse *sse, struct strvec *out)
{
	if (sse->algorithm != NULL)
		strvec_add(out, S3_SSE_HEADER ":%s", sse->algorithm);
	if (sse->kms_key_id != NULL)
		strvec_add(out, S3_SSE_HEADER "-aws-kms-key-id:%s",
		           sse->kms_key_id);
}
