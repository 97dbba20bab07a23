/* str.c - matches, copies and splits strings. */
#include "util/base/str.h"

bool str_has_prefix(const char *s, const char *prefix)
{
	return strncmp(s, prefix, strlen(prefix)) == 0;
}

const char *str_skip_prefix(const char *s, const char *prefix)
{
	return str_has_prefix(s, prefix) ? s + strlen(prefix) : NULL;
}

bool str_has_suffix(const char *s, const char *suffix)
{
	size_t n = strlen(s), m = strlen(suffix);

	return n > m && strcmp(s + n - m, suffix) == 0;
}

bool str_equals(const char *s, const char *text, size_t len)
{
	return strlen(s) == len && strncmp(s, text, len) == 0;
}

int str_order(const void *a, const void *b)
{
	return strcmp(a, b);
}

bool str_is_one_of(const char *s, const char *const *list)
{
	while (*list != NULL && strcmp(*list, s) != 0)
		list++;
	return *list != NULL;
}

void str_copy_upto(char *out, size_t size, const void *data, size_t len)
{
	len = len < size ? len : size - 1;
	if (len > 0)
		(void)memcpy(out, data, len);
	out[len] = '\0';
}

static bool is_trimmed(char c)
{
	return c != '\0' && strchr(" \t\r\n\"'", c) != NULL;
}

bool str_list_next(const char **at, const char *separators, const char **item,
                   size_t *len)
{
	while (**at != '\0') {
		const char *from = *at;
		size_t n = strcspn(from, separators);

		*at += n;
		if (**at != '\0')
			(*at)++;
		while (n > 0 && is_trimmed(from[n - 1]))
			n--;
		while (n > 0 && is_trimmed(*from)) {
			from++;
			n--;
		}
		if (n == 0)
			continue;
		*item = from;
		*len = n;
		return true;
	}
	return false;
}

bool str_list_has(const char *list, const char *separators, const char *name)
{
	const char *one;
	size_t len;

	while (str_list_next(&list, separators, &one, &len))
		if (str_equals(name, one, len))
			return true;
	return false;
}
