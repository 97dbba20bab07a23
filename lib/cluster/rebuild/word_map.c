/* word_map.c - replace addresses and names in a text. */
#include "cluster/rebuild/word_map.h"

#include "util/files/file.h"

void word_map_add(struct word_map *m, const char *prefix, const char *from,
                  const char *to)
{
	if (from[0] == '\0')
		return;
	strvec_add(&m->words, "%s%s", prefix, from);
	strvec_add(&m->words, "%s%s", prefix, to);
}

void word_map_add_all(struct word_map *m, const struct word_map *more)
{
	strvec_add_all(&m->words, &more->words);
	m->words.failed |= more->words.failed;
}

static bool is_name_character(char c)
{
	return isalnum((unsigned char)c) || c == '-' || c == '_';
}

/* A colon continues an IPv6 address, but precedes the port of any other. */
static bool is_ipv6(const char *word)
{
	return strchr(word, ':') != strrchr(word, ':') &&
	       word[strspn(word, "0123456789abcdefABCDEF:")] == '\0';
}

static bool matches(const struct buf *text, size_t at, const char *word)
{
	const char *start = text->data + at, *end;

	if (*start != *word || strncmp(start, word, strlen(word)) != 0)
		return false;
	end = start + strlen(word);
	if (at > 0 && (is_name_character(start[-1]) || start[-1] == '.' ||
	               (start[-1] == ':' && is_ipv6(word))))
		return false;
	return !is_name_character(end[0]) &&
	       (end[0] != '.' || !is_name_character(end[1])) &&
	       (end[0] != ':' || !is_ipv6(word));
}

static bool is_text(const struct buf *text)
{
	return text->len > 0 && strlen(text->data) == text->len;
}

/* Append the replacement for the text at `at`, and return the old length. */
static size_t replace_at(const struct strvec *words, const struct buf *text,
                         size_t at, struct buf *out)
{
	for (size_t i = 0; i < words->count; i += 2)
		if (matches(text, at, words->list[i])) {
			buf_puts(out, words->list[i + 1]);
			return strlen(words->list[i]);
		}
	buf_append(out, text->data + at, 1);
	return 1;
}

int word_map_apply(const struct word_map *m, struct buf *text, struct err *e)
{
	struct buf out = BUF_INIT(BUF_MAX_CONFIG);
	int changed;

	if (strvec_check(&m->words, e) < 0)
		return -1;
	if (!is_text(text))
		return 0;
	/* Growing the buffer would leave copies of keys in freed memory. */
	(void)buf_reserve(&out, text->len + BUF_MAX_LINE);
	for (size_t at = 0; at < text->len;)
		at += replace_at(&m->words, text, at, &out);
	if (buf_check(&out, e) < 0) {
		file_wipe(&out);
		return -1;
	}
	changed = out.len != text->len ||
	          memcmp(out.data, text->data, out.len) != 0;
	file_wipe(text);
	*text = out;
	return changed;
}

int word_map_replace(struct buf *text, const char *from, const char *to,
                     struct err *e)
{
	AUTO(word_map_clear) struct word_map m = { STRVEC_INIT };

	word_map_add(&m, "", from, to);
	return word_map_apply(&m, text, e);
}

bool word_map_occurs(const struct buf *text, const char *word)
{
	if (!is_text(text))
		return false;
	for (size_t at = 0; at < text->len; at++)
		if (matches(text, at, word))
			return true;
	return false;
}

void word_map_clear(struct word_map *m)
{
	strvec_clear(&m->words);
}
