/* s3_get.c - download S3 objects with range requests. */
#include "backup/store/s3_get.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "util/net/http_header.h"

/* ---- metadata ---- */

static void on_header(void *arg, const char *name, const char *value)
{
	struct s3_get_head *h = arg;
	unsigned char md[DIGEST_LEN];

	if (strcmp(name, "content-length") == 0)
		h->size = strtoull(value, NULL, 10);
	else if (strcmp(name, "last-modified") == 0)
		h->mtime = http_header_time(value);
	else if (strcmp(name, "x-amz-meta-sha256") == 0 &&
	         digest_unhex(value, md, sizeof(md)))
		digest_hex(md, sizeof(md), h->sha256);
}

int s3_get_head(struct s3 *s, const char *key, struct s3_get_head *out,
                struct err *e)
{
	struct s3_get_head h = { .size = 0 };
	struct s3_call c = {
		.method = "HEAD", .key = key, .on_header = on_header, .arg = &h,
	};

	if (s3_call(s, &c, e) < 0)
		return -1;
	*out = h;
	return 0;
}

/* ---- content ---- */

static int get_chunk(struct s3 *s, const char *key, uint64_t from, uint64_t to,
                     struct buf *out, struct err *e)
{
	struct strvec headers = STRVEC_INIT;
	struct s3_call c = { .key = key, .headers = &headers, .out = out };
	int rc;

	strvec_add(&headers, "range:bytes=%" PRIu64 "-%" PRIu64, from, to - 1);
	rc = strvec_check(&headers, e);
	if (rc == 0)
		rc = s3_call(s, &c, e);
	if (rc == 0 && out->len != to - from)
		rc = err_set(e, ERR_REMOTE, "'%s' sent %zu bytes of '%s' "
		             "instead of the requested %" PRIu64, s3_name(s),
		             out->len, key, to - from);
	strvec_clear(&headers);
	return rc;
}

int s3_get_range(struct s3 *s, const char *key, uint64_t from, uint64_t to,
                 const struct tempfile *out, struct err *e)
{
	struct buf chunk = BUF_INIT(S3_BODY_MAX);
	int rc = 0;

	while (rc == 0 && from < to) {
		uint64_t end = to - from < S3_BODY_MAX ? to
		               : from + S3_BODY_MAX;

		rc = get_chunk(s, key, from, end, &chunk, e);
		if (rc == 0)
			rc = tempfile_write(out, from, chunk.data, chunk.len,
			                    e);
		from = end;
	}
	buf_close(&chunk);
	return rc;
}

static int begin_reading(struct s3 *s, const char *key, struct store_reader *r,
                         struct err *e)
{
	struct s3_get_head h;

	if (s3_get_head(s, key, &h, e) < 0)
		return -1;
	r->size = h.size;
	(void)memcpy(r->sha256, h.sha256, sizeof(r->sha256));
	digest_clear(&r->digest);
	return digest_init(&r->digest, e);
}

static int check_digest(struct s3 *s, const char *key, struct store_reader *r,
                        struct err *e)
{
	char hex[DIGEST_HEX + 1];

	if (digest_final_hex(&r->digest, hex, e) < 0)
		return -1;
	if (r->sha256[0] == '\0' || strcmp(hex, r->sha256) == 0)
		return 0;
	return err_set(e, ERR_CORRUPT, "'%s' in '%s' is damaged: its SHA-256 "
	               "differs from the one recorded at upload", key,
	               s3_name(s));
}

int s3_get_next(struct s3 *s, const char *key, struct store_reader *r,
                struct err *e)
{
	uint64_t end;

	if (r->at == 0 && begin_reading(s, key, r, e) < 0)
		return -1;
	end = r->size - r->at < r->block.max ? r->size : r->at + r->block.max;
	if (end > r->at && get_chunk(s, key, r->at, end, &r->block, e) < 0)
		return -1;
	digest_update(&r->digest, r->block.data, r->block.len);
	r->at = end;
	return end < r->size ? 0 : check_digest(s, key, r, e);
}

int s3_get_all(struct s3 *s, const char *key, const struct tempfile *out,
               struct err *e)
{
	struct store_reader r = STORE_READER_INIT;
	int rc;

	r.block.max = S3_BODY_MAX;
	do {
		rc = s3_get_next(s, key, &r, e);
		if (rc == 0)
			rc = tempfile_write(out, r.at - r.block.len,
			                    r.block.data, r.block.len, e);
	} while (rc == 0 && r.at < r.size);
	store_reader_close(&r);
	return rc;
}
