/* data_dir_token.c - derive or create the token of a restored cluster. */
#include "backup/datadir/data_dir_token.h"

#include <inttypes.h>
#include <stdio.h>

#include "db/mvcc/buckets.h"
#include "util/base/bytes.h"
#include "util/base/digest.h"

static void format(const unsigned char bytes[8], char out[DATA_DIR_TOKEN_TEXT])
{
	(void)snprintf(out, DATA_DIR_TOKEN_TEXT, "lifeboat-%016" PRIx64,
	               bytes_be64(bytes));
}

/* Members may be restored by different releases, so the input of the digest
 * must never change.  The member IDs distinguish the snapshot of a restored
 * cluster from the one that it was restored from. */
int data_dir_token_derive(struct tree *t, const struct revision_bump *bump,
                          char out[DATA_DIR_TOKEN_TEXT], struct err *e)
{
	struct mem_bucket meta = MEM_BUCKET_INIT, members = MEM_BUCKET_INIT;
	struct buf text = BUF_INIT(BUF_MAX_TEXT);
	unsigned char sum[DIGEST_LEN];
	uint64_t revision;
	int rc = -1;

	if (buckets_copy(t, "meta", &meta, e) < 0 ||
	    buckets_copy(t, "members", &members, e) < 0 ||
	    buckets_revision(t, &meta, &revision, e) < 0)
		goto out;
	buf_printf(&text, "%" PRIu64 " %" PRIu64 " %" PRIu64, revision,
	           bump->fixed, bump->time_s);
	for (size_t i = 0; i < members.n; i++) {
		buf_puts(&text, " ");
		buf_append(&text, members.items[i].key,
		           members.items[i].key_len);
	}
	if (buf_check(&text, e) < 0 ||
	    digest_of(text.data, text.len, sum, e) < 0)
		goto out;
	format(sum, out);
	rc = 0;
out:
	buf_close(&text);
	mem_bucket_close(&members);
	mem_bucket_close(&meta);
	return rc;
}

int data_dir_token_random(char out[DATA_DIR_TOKEN_TEXT], struct err *e)
{
	unsigned char bytes[8];

	if (digest_random(bytes, sizeof(bytes), e) < 0)
		return -1;
	format(bytes, out);
	return 0;
}
