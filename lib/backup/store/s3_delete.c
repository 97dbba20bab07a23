/* s3_delete.c - delete S3 objects with DeleteObjects, or else one by one. */
#include "backup/store/s3_delete.h"

#include <string.h>

#include "util/net/xml.h"

enum { BATCH = 1000 };                  /* the limit of DeleteObjects */

static void put_key(struct buf *out, const char *key)
{
	buf_puts(out, "<Object><Key>");
	for (; *key != '\0'; key++)
		if ((unsigned char)*key <= ' ' || strchr("<>&", *key) != NULL)
			buf_printf(out, "&#%d;", *key);
		else
			buf_append(out, key, 1);
	buf_puts(out, "</Key></Object>");
}

static void count_deleted(void *arg, const char *path, const char *text)
{
	size_t *count = arg;

	(void)text;
	*count += strcmp(path, "Deleted") == 0;
}

/* Return true if the server confirms every deletion. Some services lack this
 * request. The caller then deletes singly, which reports any real error. */
static _Bool delete_batch(struct s3 *s, char *const *keys, size_t n)
{
	struct buf body = BUF_INIT(S3_BODY_MAX), result = BUF_INIT(BUF_MAX_RPC);
	struct strvec query = STRVEC_INIT;
	struct s3_call c = {
		.method = "POST", .query = &query, .out = &result,
	};
	struct err why = ERR_INIT;
	size_t deleted = 0;

	strvec_add(&query, "delete=");
	buf_puts(&body, "<Delete>");
	for (size_t i = 0; i < n; i++)
		put_key(&body, keys[i]);
	buf_puts(&body, "</Delete>");
	c.body = body.data;
	c.body_len = body.len;
	if (query.failed || body.failed || s3_call(s, &c, &why) < 0 ||
	    xml_read(result.data, result.len, count_deleted, &deleted,
	             &why) < 0)
		deleted = 0;
	strvec_clear(&query);
	buf_close(&body);
	buf_close(&result);
	return deleted == n;
}

static int delete_singly(struct s3 *s, char *const *keys, size_t n,
                         struct err *e)
{
	for (size_t i = 0; i < n; i++) {
		struct s3_call c = { .method = "DELETE", .key = keys[i] };

		if (s3_call(s, &c, e) < 0 && e->kind != ERR_MISSING)
			return -1;
	}
	return 0;
}

int s3_delete(struct s3 *s, const struct strvec *keys, struct err *e)
{
	for (size_t i = 0; i < keys->count; i += BATCH) {
		size_t n = keys->count - i < BATCH ? keys->count - i : BATCH;

		if (n > 1 && delete_batch(s, keys->list + i, n))
			continue;
		if (delete_singly(s, keys->list + i, n, e) < 0)
			return -1;
	}
	return 0;
}
