/* age_armor.h - removes the ASCII armor of `age --armor` from a stream. */
#pragma once

#include "util/age/age_header.h"

#define AGE_ARMOR_BEGIN "-----BEGIN AGE ENCRYPTED FILE-----"

enum { AGE_ARMOR_COLUMNS = 64, AGE_ARMOR_BUFFER = 4096 };

/* Set `read` and `arg`, and leave the rest zero. */
struct age_armor {
	age_header_input read;
	void *arg;
	enum {
		AGE_ARMOR_START, AGE_ARMOR_BINARY, AGE_ARMOR_BODY, AGE_ARMOR_END
	} state;
	char text[AGE_ARMOR_BUFFER];
	size_t at, len;                 /* the unread part of `text` */
	unsigned char decoded[AGE_ARMOR_COLUMNS / 4 * 3];
	const void *pending;            /* output that was not yet returned */
	size_t pending_len;
};

/* Read up to `size` bytes of the binary file, or 0 at its end.  Input without
 * armor is returned unchanged.  Invalid armor causes ERR_CORRUPT. */
int age_armor_read(void *armor, void *to, size_t size, size_t *out_len,
                   struct err *e) MUST_USE;
