/* s3_sse.h - server-side encryption of new S3 objects (SSE-S3 and SSE-KMS). */
#pragma once

#include "util/base/err.h"
#include "util/base/strvec.h"

/* The request header, which the server repeats if it encrypts the object. */
#define S3_SSE_HEADER "x-amz-server-side-encryption"

struct s3_sse {
	const char *algorithm;  /* "AES256" or "aws:kms"; NULL: no headers */
	const char *kms_key_id; /* NULL: the server's default key */
};

/* Fails with ERR_USAGE if the settings are invalid. */
int s3_sse_check(const struct s3_sse *sse, struct err *e) MUST_USE;
/* Add the headers that request the encryption, as "name:value". */
void s3_sse_headers(const struct s3_sse *sse, struct strvec *out);
