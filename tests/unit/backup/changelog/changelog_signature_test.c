/* changelog_signature_test.c - a writer without the keys can shorten a signed
 * log, but can change neither its rows nor their times, nor extend it. */
#include <fcntl.h>
#include <limits.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

#include "backup/archive/trust.h"
#include "backup/changelog/changelog_reader.h"
#include "backup/changelog/changelog_writer.h"
#include "tests/unit/support/tempdir.h"
#include "util/age/age_signer.h"
#include "util/base/crc32c.h"
#include "util/files/atomic_file.h"
#include "util/files/file.h"
#include "util/files/memfile.h"

#define NOW INT64_C(1798122753250)
#define OK(call) assert_int_equal(call, 0)
enum { SECTIONS = 40, ITEMS = 200, TRIALS = 1500 };

static unsigned long seed = 117;
static struct err e = ERR_INIT;
static char recipient[AGE_KEY_TEXT], name[64];
static struct age_keys own = AGE_KEYS_INIT;
static struct buf genuine = BUF_INIT(1 << 20);

static unsigned draw(unsigned below)
{
	seed = seed * 6364136223846793005 + 1442695040888963407;
	return (unsigned)(seed >> 33) % below;
}

static void make_signing_key(const char *file)
{
	struct buf pem = BUF_INIT(BUF_MAX_LINE);

	OK(age_signer_generate(&pem, &e));
	OK(atomic_file_save(tempdir_path(file), &pem, 0600, false, &e));
	buf_close(&pem);
}

/* Write rows, leases, heartbeats and late markers. */
static void write_log(const char *key, struct buf *out)
{
	char key_file[PATH_MAX];
	const struct changelog_writer_options o = {
		.dir = open(tempdir, O_RDONLY | O_DIRECTORY | O_CLOEXEC),
		.node = "n", .chain = 9, .recipients = recipient,
		.signing_key_file = key != NULL ? key_file : NULL,
	};
	struct revision r = { .main = 7000 };
	struct changelog_writer *c;
	int64_t now = NOW;

	STR_COPY(key_file, tempdir_path(key != NULL ? key : ""));
	OK(changelog_writer_new(&c, &o, r.main, now, &e));
	for (int s = 0; s < SECTIONS; s++) {
		if (draw(5) == 0)
			OK(changelog_writer_late(c, now - draw(900), &e));
		for (unsigned n = draw(3); n > 0; n--) {
			r.main++;
			OK(changelog_writer_row(c, &r, &now, sizeof(now),
			                        now + draw(200), &e));
		}
		if (draw(4) == 0)
			OK(changelog_writer_lease(c, 5, 60, &e));
		OK(changelog_writer_section(c, now += 300, &e));
	}
	STR_COPY(name, changelog_writer_name(c));
	OK(file_read(tempdir_path(name), out, &e));
	OK(unlink(tempdir_path(name)));
	changelog_writer_free(c);
	(void)close(o.dir);
}

static int setup(void **state)
{
	struct buf key = BUF_INIT(BUF_MAX_LINE);

	OK(tempdir_make(state));
	OK(age_key_generate(&key, recipient, &e));
	OK(atomic_file_save(tempdir_path("age"), &key, 0600, false, &e));
	buf_close(&key);
	OK(age_key_read(&own, tempdir_path("age"), &e));
	make_signing_key("ours");
	make_signing_key("theirs");
	trust_set_settings(&(struct trust_settings){
		.signing_key_file = tempdir_path("ours"),
	});
	assert_int_equal(trust_requires(NULL, &e), 1);
	write_log("ours", &genuine);
	return 0;
}

static int teardown(void **state)
{
	age_key_clear(&own);
	buf_close(&genuine);
	return tempdir_remove(state);
}

/* What a reader learns from a file, up to the first error. */
struct view {
	int64_t items[ITEMS][4];
	size_t count;
	bool has_end, has_tail;
	struct changelog_reader_extent end, tail;
};

static void look(const struct buf *file, const char *as, struct view *v)
{
	AUTO(memfile_close) struct memfile m = MEMFILE_INIT;
	struct changelog_reader_input in = { .name = as };
	struct changelog_format_head head;
	struct changelog_reader_item it;
	struct changelog_reader *c;

	(void)memset(v, 0, sizeof(*v));
	OK(memfile_open(&m, file->data, file->len, &e));
	in.fd = m.fd;
	in.needs_signature = true;
	if (changelog_reader_open(&c, in, &own, &e) < 0)
		return;
	head = *changelog_reader_head(c);
	for (; changelog_reader_next(c, &it, &e) == 0 && it.type != 0;
	     v->count++) {
		v->items[v->count][0] = (int64_t)it.revision.main + it.lease;
		v->items[v->count][1] = it.time_ms;
		v->items[v->count][2] = it.earliest_ms;
		v->items[v->count][3] = crc32c_update(0, it.value, it.len);
	}
	changelog_reader_free(c);
	v->has_end = changelog_reader_check(in, &v->end, &e) == 0;
	v->has_tail = changelog_reader_measure_tail(
		&head, file->data + file->len / 2, file->len - file->len / 2,
		file->len, &v->tail);
}

/* An end must be one that the genuine log has when it is cut there. */
static void assert_genuine(const struct changelog_reader_extent *x)
{
	AUTO(memfile_close) struct memfile m = MEMFILE_INIT;
	struct changelog_reader_extent real;

	assert_true(x->size <= genuine.len);
	OK(memfile_open(&m, genuine.data, x->size, &e));
	OK(changelog_reader_check(CHANGELOG_READER_FD(m.fd), &real, &e));
	assert_int_equal(x->last, real.last);
	assert_int_equal(x->last_crc, real.last_crc);
	assert_int_equal(x->end_ms, real.end_ms);
	assert_int_equal(x->complete_ms, real.complete_ms);
}

/* Change the sections from a random one on, and correct all checksums. */
static void forge(struct buf *file)
{
	const unsigned first = draw(SECTIONS), kind = draw(5);
	const unsigned by = 1 + draw(99), last = draw(2) ? first : UINT_MAX;
	unsigned char *at = (unsigned char *)file->data;
	struct changelog_format_section s;
	struct changelog_format_head head;

	OK(changelog_format_get_head(&head, at, &e));
	at += changelog_format_begin(&head).at;
	for (unsigned i = 0; at < (unsigned char *)file->data + file->len;
	     i++, at += CHANGELOG_FORMAT_SECTION + s.len) {
		assert_true(changelog_format_get_section(&s, at));
		if (i < first || i > last)
			continue;
		s.time_ms += kind == 0 ? by : kind == 1 ? -(int64_t)by : 0;
		s.revision_crc ^= kind == 2 ? by : 0;
		s.first += kind == 3 && i > first;
		s.last += kind == 3;
		at[CHANGELOG_FORMAT_SECTION + by % s.len] ^= kind == 4;
		s.crc = crc32c_update(0, at + CHANGELOG_FORMAT_SECTION, s.len);
		changelog_format_put_section(&s, at);
	}
}

static void changed_sections_give_no_other_rows_times_or_ends(void **)
{
	static struct view real, v;
	unsigned refused = 0;

	look(&genuine, name, &real);
	assert_true(real.count > SECTIONS / 2 && real.has_end && real.has_tail);
	assert_int_equal(real.tail.size, genuine.len);
	for (int i = 0; i < TRIALS; i++) {
		AUTO(buf_close) struct buf file = BUF_INIT(genuine.max);

		buf_append(&file, genuine.data, genuine.len);
		forge(&file);
		look(&file, name, &v);
		assert_memory_equal(v.items, real.items,
		                    v.count * sizeof(*v.items));
		if (v.has_end)
			assert_genuine(&v.end);
		if (v.has_tail)
			assert_genuine(&v.tail);
		refused += !v.has_end;
	}
	assert_true(refused > TRIALS / 4);
}

static void an_added_heartbeat_does_not_extend_the_log(void **)
{
	AUTO(buf_close) struct buf file = BUF_INIT(genuine.max);
	const char *signature =
		genuine.data + genuine.len - AGE_CRYPT_SIGNATURE;
	unsigned char header[CHANGELOG_FORMAT_SECTION];
	static struct view v;

	look(&genuine, name, &v);
	changelog_format_put_section(&(struct changelog_format_section){
		.len = AGE_CRYPT_SIGNATURE, .time_ms = v.end.end_ms + 5000,
		.crc = crc32c_update(0, signature, AGE_CRYPT_SIGNATURE),
		.revision_crc = v.end.last_crc,
		.first = v.end.last + 1, .last = v.end.last,
	}, header);
	buf_append(&file, genuine.data, genuine.len);
	buf_append(&file, header, sizeof(header));
	buf_append(&file, signature, AGE_CRYPT_SIGNATURE);
	look(&file, name, &v);
	assert_false(v.has_end || v.has_tail);
	assert_non_null(strstr(e.text, "does not match its signature"));
}

static void assert_refused(const struct buf *file, const char *as,
                           const char *reason)
{
	static struct view v;

	look(file, as, &v);
	assert_int_equal(v.count, 0);
	assert_non_null(strstr(e.text, reason));
}

static void other_writers_names_and_headers_are_refused(void **)
{
	AUTO(buf_close) struct buf file = BUF_INIT(genuine.max);
	struct changelog_format_head head;

	assert_refused(&genuine, "other.changes", "was renamed from");
	write_log(NULL, &file);
	assert_refused(&file, name, "is not signed");
	buf_clear(&file);
	write_log("theirs", &file);
	assert_refused(&file, name, "unknown key");
	buf_clear(&file);
	buf_append(&file, genuine.data, genuine.len);
	OK(changelog_format_get_head(&head, (unsigned char *)file.data, &e));
	head.time_ms--;
	changelog_format_put_head(&head, (unsigned char *)file.data);
	assert_refused(&file, name, "header does not match its signature");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(
			changed_sections_give_no_other_rows_times_or_ends),
		cmocka_unit_test(an_added_heartbeat_does_not_extend_the_log),
		cmocka_unit_test(other_writers_names_and_headers_are_refused),
	};

	return cmocka_run_group_tests(tests, setup, teardown);
}
