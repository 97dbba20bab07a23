/* xml.h - reads the short XML responses of object stores. */
#pragma once

#include "util/base/err.h"

/* Call `on_end` at the end of each element, with its text and its path, such as
 * "Item/Key". The path omits the root element, whose name differs between
 * object stores. Attributes and comments are ignored. Fails with ERR_FORM if
 * the input is not XML, or is unreasonably deep or long. */
int xml_read(const char *text, size_t len,
             void (*on_end)(void *arg, const char *path, const char *text),
             void *arg, struct err *e) MUST_USE;

/* An element whose text is to be copied into a string. */
struct xml_field {
	const char *path;               /* NULL ends a list */
	char *to;
	size_t size;
};

/* Like xml_read(), but copy the text of the listed elements, as far as it
 * fits.  The string of an absent element is left unchanged. */
int xml_read_fields(const char *text, size_t len, struct xml_field *fields,
                    struct err *e) MUST_USE;
