/* store_check.c - test a store with the operations that backups use. */
#include "backup/store/store_check.h"

#include "backup/store/s3.h"
#include "util/files/tempfile.h"

/* Gateways to object stores refuse to write into an existing file, or empty it
 * first.  The test file has `size` bytes, and ends in "a". */
static int check_append(struct store *s, const char *name, uint64_t size,
                        struct err *e)
{
	const struct store_bytes next = { .at = size, .data = "b", .len = 1 };
	AUTO(buf_close) struct buf end = BUF_INIT(BUF_MAX_LINE);

	if (store_append(s, name, &next, e) == 0 &&
	    s->ops->range(s, name, size - 1, size + 1, &end, e) == 0) {
		if (memcmp(end.data, "ab", 2) == 0)
			return 0;
		(void)err_set(e, ERR_REFUSED, "the test file was damaged");
	}
	if (e->cause == ERR_CAUSE_UNAVAILABLE || e->kind == ERR_STOPPED)
		return -1;
	(void)err_set(e, ERR_REFUSED, "cannot append to a file: %s",
	              ERR_BRIEF(e));
	return err_hint(e, "the change log needs a server that can append; "
	                "with 'snapshots_only: true', only snapshots are "
	                "copied");
}

static int check_with_file(struct store *s, struct store_check *c,
                           struct err *e)
{
	AUTO(store_list_clear) struct store_list all = STORE_LIST_INIT;
	AUTO(tempfile_close) struct tempfile t = TEMPFILE_INIT;
	struct err why = ERR_INIT;
	char name[40];
	uint32_t nonce;
	int rc;

	if (store_list(s, &all, e) < 0 || tempfile_open(&t, NULL, e) < 0 ||
	    tempfile_write(&t, c->bytes - 1, "a", 1, e) < 0 ||
	    digest_random(&nonce, sizeof(nonce), e) < 0)
		return -1;
	/* Pruning removes a file with this suffix if the test is killed. */
	(void)snprintf(name, sizeof(name),
	               STORE_CHECK_NAME ".%08" PRIx32 ".part", nonce);
	if (store_put(s, name, t.fd, e) < 0)
		return -1;
	rc = c->appends ? check_append(s, name, c->bytes, e) : 0;
	if (s->ops->note(s, name, NULL, &why) == 0 || rc < 0)
		return rc;
	(void)err_wrap(&why, "cannot delete the test file");
	*(c->deletes ? e : &c->warning) = why;
	return c->deletes ? -1 : 0;
}

int store_check_run(struct store *s, struct store_check *c, struct err *e)
{
	if (c->bytes > S3_BODY_MAX)
		c->bytes = S3_BODY_MAX;
	return s->ops->check != NULL ? s->ops->check(s, c, e)
	                             : check_with_file(s, c, e);
}
