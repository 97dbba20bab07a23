/* changelog_fuzz.c - fuzz the change log reader. Changes must arrive in order
 * or not at all, and the headers alone must give the last revision. The
 * checksums are repaired first, so that the fuzzer can reach the data they
 * protect. */
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "backup/changelog/changelog_reader.h"
#include "util/base/bytes.h"
#include "util/base/crc32c.h"
#include "util/files/tempfile.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void set_checksum(uint8_t *p, size_t len)
{
	bytes_put_le32(p + len - 4, crc32c_update(0, p, len - 4));
}

static void repair_checksums(uint8_t *p, size_t size)
{
	size_t at = CHANGELOG_FORMAT_HEAD;

	if (size < at)
		return;
	set_checksum(p, at);
	while (size - at >= CHANGELOG_FORMAT_SECTION) {
		uint8_t *s = p + at;
		size_t len = bytes_le32(s + 4);

		at += CHANGELOG_FORMAT_SECTION;
		if (len > size - at)
			return;
		bytes_put_le32(s + 8, crc32c_update(0, p + at, len));
		set_checksum(s, CHANGELOG_FORMAT_SECTION);
		at += len;
	}
}

static void read_all(int fd)
{
	struct changelog_reader_extent x;
	struct changelog_reader_item it = { .type = CHANGELOG_FORMAT_ROW };
	struct changelog_reader *c = NULL;
	struct err e = ERR_INIT;
	const struct changelog_reader_input in = { .fd = fd };
	struct changelog_reader_late late = { .last = 0 };
	uint64_t last;
	int rc = 0;

	if (changelog_reader_measure(CHANGELOG_READER_FD(fd), &x, &e) < 0 ||
	    changelog_reader_late(in, x.head.time_ms, &late, &e) < 0 ||
	    changelog_reader_open(&c, CHANGELOG_READER_FD(fd), NULL, &e) < 0)
		return;
	last = x.head.after;
	while (it.type != 0 && (rc = changelog_reader_next(c, &it, &e)) == 0) {
		if (it.type != CHANGELOG_FORMAT_ROW)
			continue;
		if (it.revision.main != last + (it.revision.sub == 0))
			abort();
		last = it.revision.main;
	}
	if (last > x.last || (rc == 0 && last != x.last))
		abort();
	changelog_reader_free(c);
}

static void read_tail(const uint8_t *data, size_t size)
{
	const struct changelog_format_head head = { .after = 1 };
	struct changelog_reader_extent x;

	if (changelog_reader_measure_tail(&head, data, size, size, &x) &&
	    x.last < head.after)
		abort();
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct tempfile t = TEMPFILE_INIT;
	struct err e = ERR_INIT;
	uint8_t *copy = malloc(size + 1);

	if (copy == NULL)
		return 0;
	(void)memcpy(copy, data, size);
	repair_checksums(copy, size);
	read_tail(copy, size);
	if (tempfile_open(&t, NULL, &e) == 0 &&
	    tempfile_write(&t, 0, copy, size, &e) == 0)
		read_all(t.fd);
	tempfile_close(&t);
	free(copy);
	return 0;
}
