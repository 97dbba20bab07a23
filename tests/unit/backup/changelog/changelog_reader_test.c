/* changelog_reader_test.c - the reader returns exactly what was written, up to
 * any truncation or damage. */
#include <fcntl.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

#include "backup/archive/zstd_stream.h"
#include "backup/changelog/changelog_reader.h"
#include "backup/changelog/changelog_writer.h"
#include "backup/store/store_window.h"
#include "tests/unit/support/tempdir.h"
#include "util/base/crc32c.h"
#include "util/files/file.h"

#define NOW INT64_C(1798122753250)
enum { ROWS = 160, SECTIONS = 24, VALUE = 60 };

static int directory = -1;
static unsigned long seed = 49;

static int measure_fd(int fd, struct changelog_reader_extent *x, struct err *e)
{
	return changelog_reader_measure(CHANGELOG_READER_FD(fd), x, e);
}

static int check_fd(int fd, struct changelog_reader_extent *x, struct err *e)
{
	return changelog_reader_check(CHANGELOG_READER_FD(fd), x, e);
}

static unsigned draw(unsigned below)
{
	seed = seed * 6364136223846793005 + 1442695040888963407;
	return (unsigned)(seed >> 33) % below;
}

struct expected {
	struct revision revision;
	int64_t time_ms;
	char value[VALUE + 1];
};
static struct expected rows[ROWS];
static size_t n_rows;
/* The end offset and the cumulative row count of each section. */
static struct { uint64_t size; size_t rows; int64_t ms; } ends[SECTIONS + 1];
static struct buf file = BUF_INIT(1 << 20);

/* Write revisions with one or more rows, in sections with zero or more. */
static void write_some(struct changelog_writer *c)
{
	int64_t now = NOW;
	struct err e = ERR_INIT;
	uint64_t rev = 7000;

	ends[0].size = changelog_writer_size(c);
	ends[0].ms = NOW;
	for (size_t s = 1; s <= SECTIONS; s++) {
		for (unsigned n = draw(4); n > 0; n--) {
			unsigned subs = 1 + draw(3);

			rev++;
			now += draw(300);
			for (unsigned i = 0; i < subs && n_rows < ROWS; i++) {
				struct expected *x = &rows[n_rows++];

				x->revision = (struct revision){
					.main = rev, .sub = i,
					.tombstone = draw(5) == 0,
				};
				x->time_ms = now;
				(void)memset(x->value, 'a' + (int)draw(26),
				             draw(VALUE));
				assert_int_equal(changelog_writer_row(
				        c, &x->revision, x->value,
				        strlen(x->value), now, &e), 0);
			}
		}
		if (draw(3) == 0)
			assert_int_equal(changelog_writer_lease(c, 5, 60, &e),
			                 0);
		now += draw(300);
		assert_int_equal(changelog_writer_section(c, now, &e), 0);
		ends[s].size = changelog_writer_size(c);
		ends[s].rows = n_rows;
		ends[s].ms = now;
	}
}

static int setup(void **state)
{
	const struct changelog_writer_options o = { .node = "n", .chain = 9 };
	struct changelog_writer_options in = o;
	struct changelog_writer *c = NULL;
	struct err e = ERR_INIT;

	if (tempdir_make(state) < 0)
		return -1;
	directory = open(tempdir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	in.dir = directory;
	if (changelog_writer_new(&c, &in, 7000, NOW, &e) < 0)
		return -1;
	write_some(c);
	if (file_read(tempdir_path(changelog_writer_name(c)), &file, &e) < 0)
		return -1;
	changelog_writer_free(c);
	return 0;
}

static int teardown(void **state)
{
	buf_close(&file);
	(void)close(directory);
	return tempdir_remove(state);
}

/* Return a descriptor with this content; the caller closes it. */
static int put(const void *data, size_t len)
{
	int fd = openat(directory, "x", O_RDWR | O_CREAT | O_TRUNC | O_CLOEXEC,
	                0600);

	assert_true(fd >= 0);
	assert_int_equal(file_write_at(fd, data, len, 0), 0);
	return fd;
}

/* Read all rows, check that they are a prefix of those written, and return
 * their number. Returns -1 on an error, after *good rows. */
static int read_all(int fd, size_t *good, struct err *e)
{
	struct changelog_reader *c = NULL;
	struct changelog_reader_item it;
	int rc;

	*good = 0;
	if (changelog_reader_open(&c, CHANGELOG_READER_FD(fd), NULL, e) < 0)
		return -1;
	while ((rc = changelog_reader_next(c, &it, e)) == 0 && it.type != 0) {
		const struct expected *x = &rows[*good];

		if (it.type == CHANGELOG_FORMAT_GRANT) {
			assert_true(it.lease == 5 && it.ttl_s == 60);
			continue;
		}
		assert_true(*good < n_rows);
		assert_memory_equal(&it.revision, &x->revision,
		                    sizeof(x->revision));
		assert_int_equal(it.time_ms, x->time_ms);
		assert_int_equal(it.len, strlen(x->value));
		assert_memory_equal(it.value, x->value, it.len);
		(*good)++;
	}
	changelog_reader_free(c);
	return rc;
}

static void cut_at_every_byte(void **)
{
	size_t s = 0, good;

	assert_int_equal(ends[SECTIONS].size, file.len);
	for (size_t len = 0; len <= file.len; len++) {
		struct changelog_reader_extent x;
		struct err e = ERR_INIT;
		int fd = put(file.data, len);

		while (s < SECTIONS && ends[s + 1].size <= len)
			s++;
		if (len < CHANGELOG_FORMAT_HEAD) {
			assert_int_equal(read_all(fd, &good, &e), -1);
			assert_int_equal(e.kind, ERR_CORRUPT);
			assert_int_equal(measure_fd(fd, &x, &e), -1);
		} else {
			assert_int_equal(read_all(fd, &good, &e), 0);
			assert_int_equal(good, ends[s].rows);
			assert_int_equal(measure_fd(fd, &x, &e), 0);
			assert_int_equal(x.size, ends[s].size);
			assert_int_equal(x.rest, len - ends[s].size);
			assert_false(x.damaged);
			assert_int_equal(x.end_ms, ends[s].ms);
			assert_int_equal(x.last, good == 0 ? 7000 :
			                 rows[good - 1].revision.main);
		}
		(void)close(fd);
	}
}

static void damaged_at_every_byte(void **)
{
	size_t s = 0, good;

	for (size_t at = 0; at < file.len; at++) {
		struct err e = ERR_INIT;
		char was = file.data[at];
		int fd, rc;

		while (s < SECTIONS && ends[s + 1].size <= at)
			s++;
		file.data[at] = (char)(was ^ (int)(1 + draw(255)));
		fd = put(file.data, file.len);
		rc = read_all(fd, &good, &e);
		/* Only the rows before the damaged section are read. */
		assert_int_equal(rc, at < CHANGELOG_FORMAT_HEAD ? -1 : 0);
		assert_int_equal(good, rc < 0 ? 0 : ends[s].rows);
		/* A changed byte is never mistaken for an interrupted write. */
		if (rc == 0) {
			struct changelog_reader_extent x;

			assert_int_equal(check_fd(fd, &x, &e), 0);
			assert_true(x.damaged);
		}
		(void)close(fd);
		file.data[at] = was;
	}
}

/* After a power cut the file can have its new length without the new bytes. */
static void a_zeroed_end_is_no_damage(void **)
{
	static const char zeros[4096];
	const uint64_t last = ends[SECTIONS - 1].size;
	struct changelog_reader_extent x;
	struct err e = ERR_INIT;
	int fd = put(file.data, file.len);

	assert_int_equal(file_write_at(fd, zeros, file.len - last, last), 0);
	assert_int_equal(measure_fd(fd, &x, &e), 0);
	assert_true(x.size == last && !x.damaged);
	(void)close(fd);

	/* Zeros with intact sections after them are damage. */
	fd = put(file.data, file.len);
	assert_int_equal(file_write_at(fd, zeros, CHANGELOG_FORMAT_SECTION,
	                               ends[3].size), 0);
	assert_int_equal(measure_fd(fd, &x, &e), 0);
	assert_true(x.size == ends[3].size && x.damaged);
	(void)close(fd);
}

/* The sections on both sides of a missing one are intact, but the revisions in
 * between are lost. */
static void stops_at_a_missing_section(void **)
{
	for (size_t s = 1; s < SECTIONS; s++) {
		const uint64_t start = ends[s - 1].size, end = ends[s].size;
		struct changelog_reader_extent x;
		struct err e = ERR_INIT;
		size_t good;
		int fd;

		if (ends[s].rows == ends[s - 1].rows)
			continue;
		fd = put(file.data, start);
		assert_int_equal(file_write_at(fd, file.data + end,
		                               file.len - end, start), 0);
		assert_int_equal(measure_fd(fd, &x, &e), 0);
		assert_true(x.size == start && x.damaged);
		assert_int_equal(check_fd(fd, &x, &e), 0);
		assert_true(x.size == start && x.damaged);
		assert_int_equal(read_all(fd, &good, &e), 0);
		assert_int_equal(good, ends[s - 1].rows);
		(void)close(fd);
	}
}

/* Write changes, heartbeats and late markers in random order. */
static void write_with_markers(struct buf *out)
{
	const struct changelog_writer_options o = {
		.node = "late", .dir = directory,
	};
	struct changelog_writer *c = NULL;
	struct revision r = { .main = 7 };
	struct err e = ERR_INIT;
	int64_t now = NOW;

	assert_int_equal(changelog_writer_new(&c, &o, r.main, now, &e), 0);
	for (int i = 0; i < 40; i++, now += draw(2)) {
		if (draw(3) == 0)
			assert_int_equal(changelog_writer_late(c, now - 9, &e),
			                 0);
		if (draw(2) == 0) {
			r.main++;
			assert_int_equal(changelog_writer_row(
				c, &r, "v", 1, now, &e), 0);
		}
		assert_int_equal(changelog_writer_section(c, now, &e), 0);
	}
	assert_int_equal(
		file_read(tempdir_path(changelog_writer_name(c)), out, &e), 0);
	changelog_writer_free(c);
}

static void the_tail_gives_the_same_end_or_none(void **)
{
	struct buf all = BUF_INIT(1 << 20);
	struct changelog_reader_extent x, y;
	struct err e = ERR_INIT;
	size_t measured = 0;
	int fd;

	write_with_markers(&all);
	fd = put(all.data, all.len);
	for (size_t size = all.len; size >= CHANGELOG_FORMAT_HEAD; size--) {
		assert_int_equal(ftruncate(fd, (off_t)size), 0);
		assert_int_equal(measure_fd(fd, &x, &e), 0);
		for (size_t n = 0; n < size && n < 400; n += 23) {
			if (!changelog_reader_measure_tail(
				&x.head, all.data + size - n, n, size, &y))
				continue;
			assert_true(x.size == y.size && x.last == y.last &&
			            x.last_crc == y.last_crc &&
			            x.end_ms == y.end_ms &&
			            x.complete_ms == y.complete_ms);
			measured++;
		}
	}
	assert_true(measured > 300);
	(void)close(fd);
	buf_close(&all);
}

/* A store that serves `len` bytes of `file` in blocks of random size. */
struct remote {
	struct store store;
	size_t len;
	unsigned calls, failing_call;
};

static int read_remote(struct store *s, const char *,
                       struct store_reader *r, struct err *e)
{
	struct remote *remote = (struct remote *)s;
	size_t n = 1 + draw(200);

	if (++remote->calls == remote->failing_call)
		return err_set(e, ERR_REMOTE, "connection lost");
	r->size = remote->len;
	n = n < r->size - r->at ? n : r->size - r->at;
	buf_append(&r->block, file.data + r->at, n);
	r->at += n;
	return 0;
}

static const struct store_ops remote_ops = { .read = read_remote };

static void a_remote_file_has_the_same_extent(void **)
{
	for (size_t at = CHANGELOG_FORMAT_HEAD; at < file.len; at++) {
		const char damage = (char)draw(2);
		struct remote remote = { .store.ops = &remote_ops,
		                         .len = damage ? file.len : at };
		struct changelog_reader_input in = { .name = "log" };
		struct changelog_reader_extent x, y;
		struct err e = ERR_INIT;
		int fd;

		file.data[at] ^= damage;
		fd = put(file.data, remote.len);
		assert_int_equal(
			store_window_new(&in.window, &remote.store, &e), 0);
		assert_int_equal(check_fd(fd, &x, &e), 0);
		assert_int_equal(changelog_reader_check(in, &y, &e), 0);
		assert_true(x.size == y.size && x.rest == y.rest &&
		            x.last == y.last && x.damaged == y.damaged);
		store_window_free(in.window);
		(void)close(fd);
		file.data[at] ^= damage;
	}
}

static void a_failed_download_is_not_the_end(void **)
{
	struct remote remote = { .store.ops = &remote_ops, .len = file.len };
	int rc;

	do {
		struct changelog_reader_input in = { .name = "log" };
		struct changelog_reader_item it;
		struct changelog_reader *c = NULL;
		struct err e = ERR_INIT;
		size_t count = 0;

		remote.calls = 0;
		remote.failing_call++;
		assert_int_equal(
			store_window_new(&in.window, &remote.store, &e), 0);
		rc = changelog_reader_open(&c, in, NULL, &e);
		while (rc == 0 &&
		       (rc = changelog_reader_next(c, &it, &e)) == 0 &&
		       it.type != 0)
			count += it.type == CHANGELOG_FORMAT_ROW;
		assert_true(rc == 0 ? count == n_rows : e.kind == ERR_REMOTE);
		changelog_reader_free(c);
		store_window_free(in.window);
	} while (rc < 0);
}

/* Crafted records in a section with valid checksums. */
struct made {
	int type;
	uint8_t key_len;
	uint64_t main, sub;
	uint32_t value_len;
};

static int read_made(const struct made *m, size_t n, uint64_t last,
                     uint32_t more, struct err *e)
{
	const struct changelog_format_head h = { .after = 10 };
	struct changelog_format_section s = { .first = 11, .last = last };
	struct buf b = BUF_INIT(1 << 20);
	static const char zeros[64];
	unsigned char head[CHANGELOG_FORMAT_HEAD + CHANGELOG_FORMAT_SECTION];
	unsigned char key[REVISION_TOMBSTONE_BYTES];
	struct zstd_stream_out *z = NULL;
	struct changelog_reader *c = NULL;
	struct changelog_reader_item it = { .type = CHANGELOG_FORMAT_ROW };
	int fd, rc;

	assert_int_equal(zstd_stream_out_new(&z, 3, 0, buf_collect, &b, e), 0);
	buf_append(&b, zeros, 0);
	for (size_t i = 0; i < n; i++) {
		const struct changelog_format_record r = {
			.type = (enum changelog_format_type)m[i].type,
			.key_len = m[i].key_len,
			.value_len = m[i].value_len,
		};
		const struct revision rev = {
			.main = m[i].main, .sub = m[i].sub,
			.tombstone = m[i].key_len == REVISION_TOMBSTONE_BYTES,
		};
		uint32_t len = m[i].value_len < 64 ? m[i].value_len : 64;

		changelog_format_put_record(&r, head);
		(void)revision_format(&rev, key);
		assert_int_equal(zstd_stream_out_write(
					 z, head, CHANGELOG_FORMAT_RECORD, e),
		                 0);
		assert_int_equal(zstd_stream_out_write(z, key, m[i].key_len, e),
		                 0);
		assert_int_equal(zstd_stream_out_write(z, zeros, len, e), 0);
		s.records_len += CHANGELOG_FORMAT_RECORD + m[i].key_len + len;
	}
	assert_int_equal(zstd_stream_out_flush(z, e), 0);
	s.records_len += more;
	s.len = (uint32_t)b.len;
	s.crc = crc32c_update(0, b.data, b.len);
	changelog_format_put_head(&h, head);
	changelog_format_put_section(&s, head + CHANGELOG_FORMAT_HEAD);
	fd = put(head, sizeof(head));
	assert_int_equal(file_write_at(fd, b.data, b.len, sizeof(head)), 0);
	assert_int_equal(changelog_reader_open(&c, CHANGELOG_READER_FD(fd),
	                                       NULL, e), 0);
	while ((rc = changelog_reader_next(c, &it, e)) == 0 && it.type != 0)
		;
	changelog_reader_free(c);
	zstd_stream_out_free(z);
	buf_close(&b);
	(void)close(fd);
	return rc;
}

enum { ROW = CHANGELOG_FORMAT_ROW, KEY = REVISION_BYTES };

static void rejects_invalid_records(void **)
{
	static const struct {
		struct made m[2];
		size_t n;
		uint64_t last;
		uint32_t more;
	} bad[] = {
		{ { { ROW, KEY, 12, 0, 1 } }, 1, 12, 0 },       /* a gap */
		{ { { ROW, KEY, 10, 1, 1 } }, 1, 11, 0 },       /* repeated */
		{ { { ROW, KEY, 11, 1, 1 } }, 1, 11, 0 },       /* no sub 0 */
		{ { { ROW, KEY, 11, 0, 1 }, { ROW, KEY, 11, 0, 1 } }, 2, 11,
		  0 },
		{ { { ROW, KEY, 11, 0, 1 }, { ROW, KEY, 13, 0, 1 } }, 2, 13,
		  0 },
		{ { { ROW, KEY, 11, 0, 1 }, { ROW, KEY, 12, 0, 1 } }, 2, 11,
		  0 },                                  /* past the section */
		{ { { ROW, KEY, 11, 0, 1 } }, 1, 12, 0 },       /* too few */
		{ { { 0 } }, 0, 11, 0 },                        /* empty */
		{ { { ROW, KEY, 11, 0, 1 } }, 1, 11, 50 },      /* too short */
		{ { { ROW, KEY, 11, 0, 90 } }, 1, 11, 0 },
		{ { { ROW, KEY, 11, 0, UINT32_MAX } }, 1, 11, 0 },
		{ { { 3, KEY, 11, 0, 1 } }, 1, 11, 0 },
		{ { { ROW, 9, 11, 0, 1 } }, 1, 11, 0 },
		{ { { CHANGELOG_FORMAT_GRANT, 8, 11, 0, 9 } }, 1, 10, 0 },
	};
	static const struct made good = { ROW, KEY, 11, 0, 1 };
	struct err e = ERR_INIT;

	assert_int_equal(read_made(&good, 1, 11, 0, &e), 0);
	for (size_t i = 0; i < COUNT(bad); i++) {
		assert_int_equal(read_made(bad[i].m, bad[i].n, bad[i].last,
		                           bad[i].more, &e), -1);
		assert_int_equal(e.kind, ERR_CORRUPT);
	}
	assert_string_equal(ERR_TEXT(&e),
	                    "the change log is damaged from revision 11");
}

#define PUBLIC "age1xmwwc06ly3ee5rytxm9mflaz2u56jjj36s0mypdrwsvlul" \
	"66mv4q47ryef"
#define SECRET "AGE-SECRET-KEY-1EGTZVFFV20835NWYV6270LXYVK2VKNX2MMDKWYKLMGR4" \
	"8UAWX40Q2P2LM0"

/* Only recipients can read the records; the headers need no key. */
static void decrypts_with_a_key(void **)
{
	const struct changelog_writer_options o = {
		.dir = directory, .node = "secret", .recipients = PUBLIC,
	};
	struct revision r = { .main = 1 };
	struct changelog_reader_extent x;
	struct changelog_reader_item it;
	struct changelog_writer *out = NULL;
	struct changelog_reader *in = NULL;
	struct age_keys own = AGE_KEYS_INIT;
	struct buf all = BUF_INIT(1 << 20);
	struct err e = ERR_INIT;
	int fd;

	assert_int_equal(changelog_writer_new(&out, &o, 0, NOW, &e), 0);
	for (; r.main < 4; r.main++) {
		assert_int_equal(
			changelog_writer_row(out, &r, "readable", 8, NOW, &e),
			0);
		assert_int_equal(changelog_writer_section(out, NOW, &e), 0);
	}
	fd = openat(directory, changelog_writer_name(out),
	            O_RDONLY | O_CLOEXEC);
	assert_int_equal(
		file_read(tempdir_path(changelog_writer_name(out)), &all, &e),
		0);
	changelog_writer_free(out);
	assert_null(memmem(all.data, all.len, "readable", 8));
	buf_close(&all);

	assert_int_equal(measure_fd(fd, &x, &e), 0);
	assert_true(x.last == 3 && x.rest == 0);
	assert_int_equal(changelog_reader_open(&in, CHANGELOG_READER_FD(fd),
	                                       NULL, &e), -1);
	assert_int_equal(e.kind, ERR_REFUSED);
	(void)close(put(SECRET, strlen(SECRET)));
	assert_int_equal(age_key_read(&own, tempdir_path("x"), &e), 0);
	assert_int_equal(changelog_reader_open(&in, CHANGELOG_READER_FD(fd),
	                                       &own, &e), 0);
	for (r.main = 1; r.main < 4; r.main++) {
		assert_int_equal(changelog_reader_next(in, &it, &e), 0);
		assert_int_equal(it.revision.main, r.main);
		assert_memory_equal(it.value, "readable", 8);
	}
	assert_int_equal(changelog_reader_next(in, &it, &e), 0);
	assert_int_equal(it.type, 0);
	changelog_reader_free(in);
	age_key_clear(&own);
	(void)close(fd);
}

static void checks_the_file_header(void **)
{
	struct changelog_reader *c = NULL;
	struct err e = ERR_INIT;
	char text[CHANGELOG_FORMAT_HEAD + 1] = "nodes:";
	int fd = put(text, CHANGELOG_FORMAT_HEAD);

	assert_int_equal(changelog_reader_open(&c, CHANGELOG_READER_FD(fd),
	                                       NULL, &e), -1);
	assert_int_equal(e.kind, ERR_FORM);
	assert_string_equal(ERR_TEXT(&e), "not a change log");
	(void)close(fd);
	(void)memcpy(text, file.data, CHANGELOG_FORMAT_HEAD);
	text[5] = '2';
	fd = put(text, CHANGELOG_FORMAT_HEAD);
	assert_int_equal(changelog_reader_open(&c, CHANGELOG_READER_FD(fd),
	                                       NULL, &e), -1);
	assert_string_equal(ERR_TEXT(&e),
	                    "the change log was written by a newer "
	                    "version of Lifeboat");
	(void)close(fd);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(cut_at_every_byte),
		cmocka_unit_test(damaged_at_every_byte),
		cmocka_unit_test(a_zeroed_end_is_no_damage),
		cmocka_unit_test(stops_at_a_missing_section),
		cmocka_unit_test(a_remote_file_has_the_same_extent),
		cmocka_unit_test(a_failed_download_is_not_the_end),
		cmocka_unit_test(the_tail_gives_the_same_end_or_none),
		cmocka_unit_test(rejects_invalid_records),
		cmocka_unit_test(decrypts_with_a_key),
		cmocka_unit_test(checks_the_file_header),
	};

	return cmocka_run_group_tests(tests, setup, teardown);
}
