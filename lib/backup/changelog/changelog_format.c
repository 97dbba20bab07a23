/* changelog_format.c - encode and decode the headers of a change log. */
#include "backup/changelog/changelog_format.h"

#include "util/base/bytes.h"
#include "util/base/crc32c.h"

#define HEAD_MAGIC "LBCHG1"
#define SECTION_MAGIC "LBs1"

/* Write the CRC that ends a file header or a section header. */
static void put_crc(unsigned char *out, size_t len)
{
	bytes_put_le32(out + len - 4, crc32c_update(0, out, len - 4));
}

static bool has_valid_crc(const unsigned char *in, size_t len)
{
	return bytes_le32(in + len - 4) == crc32c_update(0, in, len - 4);
}

void changelog_format_put_head(const struct changelog_format_head *h,
                               unsigned char out[CHANGELOG_FORMAT_HEAD])
{
	(void)memset(out, 0, CHANGELOG_FORMAT_HEAD);
	(void)memcpy(out, HEAD_MAGIC, 6);
	bytes_put_le16(out + 6, h->flags);
	bytes_put_le64(out + 8, h->cluster_id);
	bytes_put_le64(out + 16, h->chain);
	bytes_put_le64(out + 24, h->after);
	bytes_put_le64(out + 32, (uint64_t)h->time_ms);
	bytes_put_le32(out + 40, h->key_len);
	bytes_put_le32(out + 44, h->after_crc);
	bytes_put_le32(out + 48, h->timeline.series);
	bytes_put_le32(out + 52, h->timeline.number);
	bytes_put_le32(out + 56, h->resumed);
	put_crc(out, CHANGELOG_FORMAT_HEAD);
}

int changelog_format_get_head(struct changelog_format_head *h,
                              const unsigned char in[CHANGELOG_FORMAT_HEAD],
                              struct err *e)
{
	uint16_t flags = bytes_le16(in + 6);

	if (memcmp(in, HEAD_MAGIC, 5) != 0) {
		(void)err_set(e, ERR_FORM, "not a change log");
		return err_because(e, ERR_CAUSE_DAMAGED, NULL);
	}
	if (in[5] != HEAD_MAGIC[5] ||
	    (flags & ~(unsigned)(CHANGELOG_FORMAT_ENCRYPTED |
	                         CHANGELOG_FORMAT_SIGNED)) != 0)
		return err_set(e, ERR_FORM, "the change log was written by a "
		               "newer version of Lifeboat");
	if (!has_valid_crc(in, CHANGELOG_FORMAT_HEAD))
		return err_set(e, ERR_CORRUPT,
		               "the change log header is damaged");
	*h = (struct changelog_format_head){
		.flags = flags,
		.cluster_id = bytes_le64(in + 8),
		.chain = bytes_le64(in + 16),
		.after = bytes_le64(in + 24),
		.time_ms = (int64_t)bytes_le64(in + 32),
		.key_len = bytes_le32(in + 40),
		.after_crc = bytes_le32(in + 44),
		.timeline = { bytes_le32(in + 48), bytes_le32(in + 52) },
		.resumed = bytes_le32(in + 56),
	};
	return 0;
}

void changelog_format_put_section(const struct changelog_format_section *s,
                                  unsigned char out[CHANGELOG_FORMAT_SECTION])
{
	(void)memcpy(out, SECTION_MAGIC, 4);
	bytes_put_le32(out + 4, s->len);
	bytes_put_le32(out + 8, s->crc);
	bytes_put_le32(out + 12, s->revision_crc);
	bytes_put_le64(out + 16, (uint64_t)s->time_ms);
	bytes_put_le64(out + 24, s->first);
	bytes_put_le64(out + 32, s->last);
	bytes_put_le32(out + 40, s->records_len);
	put_crc(out, CHANGELOG_FORMAT_SECTION);
}

bool changelog_format_get_section(
	struct changelog_format_section *s,
	const unsigned char in[CHANGELOG_FORMAT_SECTION])
{
	if (memcmp(in, SECTION_MAGIC, 4) != 0 ||
	    !has_valid_crc(in, CHANGELOG_FORMAT_SECTION))
		return false;
	*s = (struct changelog_format_section){
		.len = bytes_le32(in + 4),
		.crc = bytes_le32(in + 8),
		.revision_crc = bytes_le32(in + 12),
		.time_ms = (int64_t)bytes_le64(in + 16),
		.first = bytes_le64(in + 24),
		.last = bytes_le64(in + 32),
		.records_len = bytes_le32(in + 40),
	};
	return true;
}

void changelog_format_put_late(struct changelog_format_section *s,
                               int64_t earliest_ms)
{
	int64_t back_ms = s->time_ms - earliest_ms;

	if (back_ms < 0)
		back_ms = 0;
	if (back_ms >= UINT32_MAX)
		back_ms = UINT32_MAX - 1;
	s->revision_crc ^= (uint32_t)back_ms + 1;
}

/* If `s` is a late marker, return the earliest time of the changes in the next
 * section, else 0.  `crc` is the revision CRC before `s`. */
static int64_t get_late(const struct changelog_format_section *s, uint32_t crc)
{
	int64_t back_ms = (int64_t)(s->revision_crc ^ crc) - 1;

	if (s->records_len != 0 || s->last >= s->first || back_ms < 0)
		return 0;
	return s->time_ms > back_ms ? s->time_ms - back_ms : 1;
}

struct changelog_format_position
changelog_format_begin(const struct changelog_format_head *h)
{
	return (struct changelog_format_position){
		.at = (uint64_t)CHANGELOG_FORMAT_HEAD + h->key_len,
		.last = h->after,
		.last_crc = h->after_crc,
		.time_ms = h->time_ms,
	};
}

void changelog_format_advance(struct changelog_format_position *p,
                              const struct changelog_format_section *s)
{
	p->at += CHANGELOG_FORMAT_SECTION + s->len;
	p->last = s->last;
	p->late_before_ms = p->late_after_ms;
	p->late_after_ms = get_late(s, p->last_crc);
	if (p->late_after_ms == 0)
		p->last_crc = s->revision_crc;
	p->time_ms = s->time_ms;
	p->unpacked += s->records_len;
}

void changelog_format_put_record(const struct changelog_format_record *r,
                                 unsigned char out[CHANGELOG_FORMAT_RECORD])
{
	out[0] = (unsigned char)r->type;
	out[1] = r->key_len;
	bytes_put_le16(out + 2, 0);
	bytes_put_le32(out + 4, r->since_ms);
	bytes_put_le32(out + 8, r->value_len);
}

bool changelog_format_get_record(
	struct changelog_format_record *r,
	const unsigned char in[CHANGELOG_FORMAT_RECORD])
{
	*r = (struct changelog_format_record){
		.type = in[0],
		.key_len = in[1],
		.since_ms = bytes_le32(in + 4),
		.value_len = bytes_le32(in + 8),
	};
	if (in[0] == CHANGELOG_FORMAT_ROW)
		return (r->key_len == REVISION_BYTES ||
		        r->key_len == REVISION_TOMBSTONE_BYTES) &&
		       r->value_len <= CHANGELOG_FORMAT_VALUE_MAX;
	return in[0] == CHANGELOG_FORMAT_GRANT &&
	       r->key_len == CHANGELOG_FORMAT_LEASE &&
	       r->value_len == CHANGELOG_FORMAT_LEASE;
}

uint32_t changelog_format_crc(uint32_t crc, const struct revision *r,
                              const void *value, size_t len)
{
	unsigned char key[REVISION_TOMBSTONE_BYTES];

	crc = crc32c_update(crc, key, revision_format(r, key));
	return crc32c_update(crc, value, len);
}
