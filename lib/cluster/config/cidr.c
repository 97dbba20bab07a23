/* cidr.c - parse and compare CIDR ranges. */
#include "cluster/config/cidr.h"

#include <arpa/inet.h>

enum { BYTES = 16 };

struct range {
	int family;
	unsigned char address[BYTES];
	unsigned bits;
};

static int parse_address(const char *text, struct range *r)
{
	if (inet_pton(AF_INET, text, r->address) == 1)
		r->family = AF_INET;
	else if (inet_pton(AF_INET6, text, r->address) == 1)
		r->family = AF_INET6;
	else
		return 0;
	r->bits = r->family == AF_INET ? 32 : 128;
	return 1;
}

/* Parse the range at *at, and advance past it and its comma. */
static bool next_range(const char **at, struct range *r)
{
	char text[64], *slash, *end;
	size_t len = strcspn(*at, ",");
	unsigned long bits;

	if (len == 0 || len >= sizeof(text))
		return false;
	(void)memcpy(text, *at, len);
	text[len] = '\0';
	if ((*at)[len] == ',' && (*at)[len + 1] == '\0')
		return false;
	*at += len + ((*at)[len] == ',');
	slash = strchr(text, '/');
	if (slash == NULL)
		return false;
	*slash = '\0';
	bits = strtoul(slash + 1, &end, 10);
	if (slash[1] < '0' || slash[1] > '9' || *end != '\0' ||
	    !parse_address(text, r) || bits > r->bits)
		return false;
	r->bits = (unsigned)bits;
	return true;
}

bool cidr_is_valid(const char *ranges)
{
	struct range r;

	do
		if (!next_range(&ranges, &r))
			return false;
	while (*ranges != '\0');
	return true;
}

static bool same_prefix(const struct range *a, const struct range *b,
                        unsigned bits)
{
	unsigned whole = bits / 8, rest = bits % 8;
	unsigned mask = 0xffU << (8 - rest) & 0xffU;

	if (a->family != b->family ||
	    memcmp(a->address, b->address, whole) != 0)
		return false;
	return rest == 0 ||
	       ((a->address[whole] ^ b->address[whole]) & mask) == 0;
}

bool cidr_contains(const char *ranges, const char *address)
{
	struct range r, a;

	if (!parse_address(address, &a))
		return false;
	while (next_range(&ranges, &r))
		if (same_prefix(&r, &a, r.bits))
			return true;
	return false;
}

bool cidr_overlap(const char *a, const char *b)
{
	struct range x, y;

	while (next_range(&a, &x))
		for (const char *at = b; next_range(&at, &y); )
			if (same_prefix(&x, &y,
			                x.bits < y.bits ? x.bits : y.bits))
				return true;
	return false;
}

bool cidr_has_both(const char *ranges)
{
	bool v4 = false, v6 = false;
	struct range r;

	while (next_range(&ranges, &r)) {
		v4 |= r.family == AF_INET;
		v6 |= r.family == AF_INET6;
	}
	return v4 && v6;
}

bool cidr_address(const char *ranges, unsigned n, char out[64])
{
	struct range r;
	int last;

	if (!next_range(&ranges, &r))
		return false;
	last = r.family == AF_INET ? 3 : 15;
	for (unsigned i = r.bits; i < 8U * ((unsigned)last + 1); i++)
		r.address[i / 8] &= (unsigned char)~(0x80U >> i % 8);
	for (int i = last; i >= 0 && n > 0; i--) {
		n += r.address[i];
		r.address[i] = (unsigned char)n;
		n >>= 8;
	}
	return inet_ntop(r.family, r.address, out, 64) != NULL;
}
