/* large.c - write a large etcd database directly, in seconds.
 *
 * Usage: large FILE OBJECTS [NAMESPACE]
 *
 * The objects are ConfigMaps of 2 KB in the namespaces team-0 to team-39. Those
 * in NAMESPACE are omitted. */
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "db/bolt/bulk_load.h"
#include "db/mvcc/buckets.h"
#include "db/mvcc/revision.h"
#include "util/formats/protobuf.h"

enum { NAMESPACES = 40, TEXT = 1700, RING = 8 };

/* The key must stay valid until the end, because branch pages refer to it. The
 * row is needed only until its page is written. */
static int put(struct bulk_load *d, uint64_t i, const char *space, char *at,
               struct buf *row, struct err *e)
{
	const struct revision r = { .main = 2 + i };
	const uint64_t id = i * UINT64_C(0x9e3779b97f4a7c15);
	char key[96], value[TEXT + 256];
	int len = snprintf(value, sizeof(value), "{\"kind\":\"ConfigMap\","
	                   "\"apiVersion\":\"v1\",\"metadata\":{\"name\":\"c%"
	                   PRIx64 "\",\"namespace\":\"%s\"},\"data\":{"
	                   "\"text\":\"x%0*d\"}}", id, space, TEXT, 0);

	(void)snprintf(key, sizeof(key), "/registry/configmaps/%s/c%" PRIx64,
	               space, id);
	row->max = BUF_MAX_TEXT;
	buf_clear(row);
	protobuf_put_bytes(row, 1, key, strlen(key));
	protobuf_put_u64(row, 2, r.main);
	protobuf_put_u64(row, 3, r.main);
	protobuf_put_u64(row, 4, 1);
	protobuf_put_bytes(row, 5, value, (size_t)len);
	return bulk_load_put(d, at, revision_format(&r, at), row->data,
	                     row->len, e);
}

static int put_all(struct bulk_load *d, uint64_t n, const char *without,
                   struct err *e)
{
	static struct buf rows[RING];
	char space[16], *keys = calloc(n + 1, REVISION_BYTES);
	int rc = keys == NULL ? err_nomem(e)
	                      : bulk_load_bucket(d, "key", 3, 0, e);

	for (uint64_t i = 0; rc == 0 && i < n; i++) {
		(void)snprintf(space, sizeof(space), "team-%d",
		               (int)(i % NAMESPACES));
		if (strcmp(space, without) != 0)
			rc = put(d, i, space, keys + i * REVISION_BYTES,
			         &rows[i % RING], e);
	}
	if (rc == 0)
		rc = bulk_load_bucket_end(d, e);
	free(keys);
	return rc;
}

/* Omitted objects leave gaps between the revisions, which count as damage
 * unless they are compacted. */
static int put_meta(struct bulk_load *d, uint64_t n, struct err *e)
{
	static char last[REVISION_BYTES];
	const size_t len = revision_format(&(struct revision){ .main = 1 + n },
	                                   last);

	if (bulk_load_bucket(d, "meta", 4, 0, e) < 0 ||
	    bulk_load_put(d, BUCKETS_INDEX, strlen(BUCKETS_INDEX),
	                  "\0\0\0\0\0\0\0\1", 8, e) < 0 ||
	    bulk_load_put(d, BUCKETS_COMPACTED, strlen(BUCKETS_COMPACTED), last,
	                  len, e) < 0 ||
	    bulk_load_put(d, BUCKETS_COMPACTING, strlen(BUCKETS_COMPACTING),
	                  last, len, e) < 0)
		return -1;
	return bulk_load_bucket_end(d, e);
}

int main(int argc, char **argv)
{
	struct outfile out = OUTFILE_INIT;
	struct bulk_load d = BULK_LOAD_INIT;
	struct err e = ERR_INIT;
	struct meta m;
	uint64_t objects;
	int fd, failed;

	if (argc < 3)
		return 2;
	objects = strtoull(argv[2], NULL, 10);
	fd = open(argv[1], O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
	failed = (fd < 0 ? err_sys(&e, "%s", argv[1])
	          : outfile_open(&out, fd, 0, argv[1], &e)) < 0 ||
	         bulk_load_open(&d, &out, 4096, 100, 2, &e) < 0 ||
	         put_all(&d, objects, argc > 3 ? argv[3] : "", &e) < 0 ||
	         put_meta(&d, objects, &e) < 0 ||
	         bulk_load_finish(&d, 1, 0, &m, &e) < 0 ||
	         outfile_flush(&out, &e) < 0;
	if (failed)
		(void)fprintf(stderr, "large: %s\n", ERR_TEXT(&e));
	bulk_load_close(&d);
	outfile_close(&out);
	return failed;
}
