/* replay.c - measure how many revisions are replayed per CPU second.
 *
 * Usage: replay [REVISIONS]
 *
 * Writes a change log with that many Kubernetes-like updates to 5000 objects of
 * about 1 KB, replays it, and prints the rate of both steps. */
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "backup/changelog/changelog_writer.h"
#include "backup/changelog/replay.h"
#include "db/bolt/bulk_load.h"
#include "util/files/tempfile.h"
#include "util/formats/protobuf.h"

enum { KEYS = 5000, VALUE = 1100, SECTION = 50 };

static double cpu_seconds(void)
{
	struct timespec t;

	(void)clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &t);
	return (double)t.tv_sec + (double)t.tv_nsec / 1e9;
}

/* Create an empty database. */
static int make_base(struct tempfile *t, struct err *e)
{
	static const char *const buckets[] = { "key", "lease", "meta" };
	struct outfile out = OUTFILE_INIT;
	struct bulk_load d = BULK_LOAD_INIT;
	struct meta m;
	int rc = tempfile_open(t, NULL, e);

	if (rc == 0)
		rc = outfile_open(&out, t->fd, 0, "base", e);
	if (rc == 0)
		rc = bulk_load_open(&d, &out, 4096, 100, 2, e);
	for (size_t i = 0; rc == 0 && i < 3; i++) {
		rc = bulk_load_bucket(&d, buckets[i], strlen(buckets[i]), 0, e);
		if (rc == 0)
			rc = bulk_load_bucket_end(&d, e);
	}
	if (rc == 0)
		rc = bulk_load_finish(&d, 1, 0, &m, e);
	if (rc == 0)
		rc = outfile_flush(&out, e);
	bulk_load_close(&d);
	outfile_close(&out);
	return rc;
}

/* An object changes a little from one version to the next. */
static int write_one(struct changelog_writer *c, uint64_t i, char *value,
                     struct buf *b, struct err *e)
{
	const struct revision r = { .main = 2 + i };
	char key[64];
	size_t at = (size_t)(i * 31 % (VALUE - 24));

	(void)snprintf(key, sizeof(key), "/registry/pods/shop/web-%" PRIu64,
	               i * 7919 % KEYS);
	(void)snprintf(value + at, 24, "%016" PRIx64, i * 0x9e3779b97f4a7c15);
	value[at + 16] = '"';
	buf_clear(b);
	protobuf_put_bytes(b, 1, key, strlen(key));
	protobuf_put_u64(b, 2, 2);
	protobuf_put_u64(b, 3, r.main);
	protobuf_put_u64(b, 4, 1 + i / KEYS);
	protobuf_put_bytes(b, 5, value, VALUE);
	if (changelog_writer_row(c, &r, b->data, b->len, (int64_t)i, e) < 0)
		return -1;
	return i % SECTION == 0 ? changelog_writer_section(c, (int64_t)i, e)
	                        : 0;
}

static int write_all(const char *dir, uint64_t n, int *out_fd, struct err *e)
{
	const struct changelog_writer_options o = {
		.dir = open(dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC),
		.node = "bench",
	};
	struct changelog_writer *c = NULL;
	struct buf b = BUF_INIT(BUF_MAX_TEXT);
	char value[VALUE + 24];
	int rc;

	for (size_t i = 0; i < sizeof(value); i++)
		value[i] = (char)('a' + i * i % 26);
	rc = changelog_writer_new(&c, &o, 1, 0, e);
	for (uint64_t i = 0; rc == 0 && i < n; i++)
		rc = write_one(c, i, value, &b, e);
	if (rc == 0)
		rc = changelog_writer_section(c, (int64_t)n, e);
	if (rc == 0) {
		*out_fd = openat(o.dir, changelog_writer_name(c),
		                 O_RDONLY | O_CLOEXEC);
		(void)unlinkat(o.dir, changelog_writer_name(c), 0);
		printf("%" PRIu64 " revisions in %" PRIu64 " bytes\n", n,
		       changelog_writer_size(c));
	}
	changelog_writer_free(c);
	buf_close(&b);
	(void)close(o.dir);
	return rc;
}

int main(int argc, char **argv)
{
	uint64_t n = argc > 1 ? strtoull(argv[1], NULL, 10) : 400000;
	struct tempfile from = TEMPFILE_INIT, to = TEMPFILE_INIT;
	struct tree base = TREE_INIT;
	struct outfile out = OUTFILE_INIT;
	struct err e = ERR_INIT;
	double begin, written, end;
	int fd = -1, rc;

	begin = cpu_seconds();
	rc = write_all(tempfile_dir(), n, &fd, &e);
	written = cpu_seconds();
	if (rc == 0 && make_base(&from, &e) == 0 &&
	    tree_open(&base, from.fd, &e) == 0 &&
	    tempfile_open(&to, tempfile_dir(), &e) == 0 &&
	    outfile_open(&out, to.fd, 0, "database", &e) == 0)
		rc = replay_write(&(struct replay_options){
			.base = &base, .n_files = 1,
			.files = &(struct changelog_reader_input){ .fd = fd },
			.revision = n + 1 }, &out, &e);
	else
		rc = -1;
	end = cpu_seconds();
	if (rc == 0)
		printf("written: %.0f per CPU second\n"
		       "replayed: %.0f per CPU second\n",
		       (double)n / (written - begin),
		       (double)n / (end - written));
	else
		(void)fprintf(stderr, "%s\n", ERR_TEXT(&e));
	outfile_close(&out);
	tree_close(&base);
	tempfile_close(&from);
	tempfile_close(&to);
	return rc == 0 ? 0 : 1;
}
