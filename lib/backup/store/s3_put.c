/* s3_put.c - upload a file with a single PUT or a multipart upload. */
#include "backup/store/s3_put.h"

#include "backup/store/bucket_protocol.h"
#include "backup/store/s3_get.h"
#include "backup/store/s3_multipart_log.h"
#include "util/base/wait.h"
#include "util/files/file.h"

enum { PARTS_MAX = 10000 };

struct transfer {
	struct bucket_upload up;
	int fd;
	uint64_t size;
	char *buffer;                   /* S3_BODY_MAX */
};

static int read_chunk(const struct transfer *j, uint64_t at, size_t *out_len,
                      struct err *e)
{
	size_t want = j->size - at < S3_BODY_MAX ? (size_t)(j->size - at)
	              : S3_BODY_MAX;
	ssize_t n = file_read_at(j->fd, j->buffer, want, at);

	if (n < 0)
		return err_sys(e, "cannot read '%s'", j->up.key);
	*out_len = (size_t)n;
	return *out_len == want ? 0
	       : err_set(e, ERR_SYS, "'%s' was truncated while being read",
	                 j->up.key);
}

static int digest_file(struct transfer *j, struct err *e)
{
	AUTO(digest_clear) struct digest d = DIGEST_INIT;

	if (digest_init(&d, e) < 0)
		return -1;
	for (uint64_t at = 0; at < j->size; at += S3_BODY_MAX) {
		size_t len = 0;

		if (read_chunk(j, at, &len, e) < 0)
			return -1;
		digest_update(&d, j->buffer, len);
	}
	return digest_final_hex(&d, j->up.sha256, e);
}

static const struct bucket_protocol *protocol(const struct transfer *j)
{
	return s3_protocol_of(j->up.s);
}

/* Return 1 if an identical object exists, 0 if none does, or -1. */
static int check_existing(const struct transfer *j, struct err *e)
{
	struct s3_get_head h;

	if (s3_get_head(j->up.s, j->up.key, &h, e) < 0)
		return e->kind == ERR_MISSING ? 0 : -1;
	if (h.size == j->size && strcmp(h.sha256, j->up.sha256) == 0)
		return 1;
	return err_set(e, ERR_REFUSED, "'%s' already contains a different '%s'",
	               s3_name(j->up.s), j->up.key);
}

static int upload_small(struct transfer *j, struct err *e)
{
	AUTO(strvec_clear) struct strvec h = STRVEC_INIT;
	struct s3_call c = {
		.method = "PUT", .key = j->up.key, .headers = &h,
		.body = j->buffer,
	};
	struct err why = ERR_INIT;

	strvec_add(&h, "%s:%s", protocol(j)->sha256_header, j->up.sha256);
	if (read_chunk(j, 0, &c.body_len, e) < 0)
		return -1;
	/* After a lost response, a locked bucket refuses the repetition. */
	if (s3_call(j->up.s, &c, e) < 0 &&
	    (wait_can_cure(e) || check_existing(j, &why) <= 0))
		return -1;
	return 0;
}

static int upload_part(struct transfer *j, unsigned number, struct err *e)
{
	size_t len = 0;

	if (read_chunk(j, (uint64_t)(number - 1) * S3_BODY_MAX, &len, e) < 0)
		return -1;
	return protocol(j)->put_part(&j->up, number, j->buffer, len, e);
}

/* Abort the upload. Returns true if it no longer exists. */
static bool abort_upload(struct transfer *j, struct err *e)
{
	return protocol(j)->abort == NULL ||
	       protocol(j)->abort(&j->up, e) == 0 || e->kind == ERR_MISSING;
}

/* The response to CompleteMultipartUpload can be lost. A retry then fails or
 * finds no upload, although the object exists. */
static int upload_parts(struct transfer *j, const char *notes, struct err *e)
{
	uint64_t parts = (j->size + S3_BODY_MAX - 1) / S3_BODY_MAX;
	struct atomic_file marker = ATOMIC_FILE_INIT;
	struct err why = ERR_INIT;
	AUTO(strvec_clear) struct strvec tags = STRVEC_INIT;
	int rc = 0;

	if (parts > PARTS_MAX)
		return err_set(e, ERR_LIMIT, "'%s' is too large for an object "
		               "store", j->up.key);
	if (protocol(j)->begin(&j->up, e) < 0)
		return -1;
	s3_multipart_log_open(&marker, notes, &(struct s3_multipart_log){
		.store = s3_name(j->up.s), .key = j->up.key,
		.upload = j->up.id });
	for (unsigned i = 1; rc == 0 && i <= parts; i++) {
		rc = upload_part(j, i, e);
		strvec_add(&tags, "%s", j->up.tag);
	}
	if (rc == 0 && protocol(j)->finish(&j->up, &tags, e) < 0 &&
	    e->kind != ERR_MISSING && check_existing(j, &why) <= 0)
		rc = -1;
	s3_multipart_log_close(&marker, rc == 0 || abort_upload(j, &why));
	return rc;
}

int s3_put_file(struct s3 *s, const char *key, int fd, const char *notes,
                struct err *e)
{
	AUTO_FREE char *buffer = malloc(S3_BODY_MAX);
	struct transfer j = {
		.up = { .s = s, .key = key }, .fd = fd, .buffer = buffer,
	};
	struct stat st;
	int exists;

	if (buffer == NULL)
		return err_nomem(e);
	if (fstat(fd, &st) < 0)
		return err_sys(e, "cannot read '%s'", key);
	j.size = (uint64_t)st.st_size;
	if (digest_file(&j, e) < 0 || (exists = check_existing(&j, e)) < 0)
		return -1;
	if (exists)
		return 0;
	if ((j.size <= S3_BODY_MAX ? upload_small(&j, e)
	                           : upload_parts(&j, notes, e)) < 0 ||
	    (exists = check_existing(&j, e)) < 0)
		return -1;
	if (exists)
		return 0;
	return err_set(e, ERR_REMOTE, "'%s' accepted the upload of '%s', but "
	               "the object does not exist", s3_name(s), key);
}

/* Starting the upload is not enough: quotas, size limits and some permissions
 * apply only to a part, and MinIO confirms encryption only for a part. */
int s3_put_check(struct s3 *s, const char *key, size_t bytes,
                 struct err *warning, struct err *e)
{
	AUTO_FREE char *zeros = calloc(1, bytes);
	struct transfer j = { .up = { .s = s, .key = key } };
	struct err why = ERR_INIT;
	int rc;

	if (zeros == NULL)
		return err_nomem(e);
	if (digest_of_hex("", 0, j.up.sha256, e) < 0 ||
	    protocol(&j)->begin(&j.up, e) < 0)
		return -1;
	/* A part that cannot be discarded replaces that of the last test. */
	if (protocol(&j)->abort == NULL)
		(void)memset(j.up.id, '0', strlen(j.up.id));
	rc = protocol(&j)->put_part(&j.up, 1, zeros, bytes, e);
	if (!abort_upload(&j, &why))
		(void)err_from(warning, why.kind, &why, "cannot abort the test "
		               "upload '%s'", key);
	if (rc == 0 && s3_requests_sse(s) && !j.up.encrypted)
		(void)err_set(warning, ERR_REMOTE, "'%s' did not confirm the "
		              "server-side encryption, and may ignore 'sse'",
		              s3_name(s));
	return rc;
}

static bool abort_stale(void *arg, const struct s3_multipart_log *b)
{
	struct transfer j = { .up = { .s = arg, .key = b->key } };
	struct err ignored = ERR_INIT;

	STR_COPY(j.up.id, b->upload);
	return abort_upload(&j, &ignored);
}

void s3_put_clean(struct s3 *s, const char *notes)
{
	s3_multipart_log_end(notes, s3_name(s), abort_stale, s);
}
