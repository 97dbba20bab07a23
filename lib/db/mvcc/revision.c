/* revision.c - encodes and decodes mvcc revision keys. */
#include "db/mvcc/revision.h"

#include "util/base/bytes.h"

bool revision_parse(struct revision *r, const void *key, size_t len)
{
	const unsigned char *k = key;

	if (len != REVISION_BYTES && len != REVISION_TOMBSTONE_BYTES)
		return false;
	if (k[8] != '_' || (len == REVISION_TOMBSTONE_BYTES && k[17] != 't'))
		return false;
	r->main = bytes_be64(k);
	r->sub = bytes_be64(k + 9);
	r->tombstone = len == REVISION_TOMBSTONE_BYTES;
	return r->main <= INT64_MAX && r->sub <= INT64_MAX;
}

size_t revision_format(const struct revision *r, void *out)
{
	unsigned char *k = out;

	bytes_put_be64(k, r->main);
	k[8] = '_';
	bytes_put_be64(k + 9, r->sub);
	if (!r->tombstone)
		return REVISION_BYTES;
	k[17] = 't';
	return REVISION_TOMBSTONE_BYTES;
}
