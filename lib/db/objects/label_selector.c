/* label_selector.c - evaluates Kubernetes label selectors. */
#include "db/objects/label_selector.h"

#include "util/base/str.h"

#define WORD_CHARS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ" \
                   "0123456789-_./"

enum { WORD_MAX = 253 + 1 + 63 };       /* a prefix, a slash and a name */

static bool take(const char **at, const char *token)
{
	const char *rest;

	*at += strspn(*at, " \t");
	rest = str_skip_prefix(*at, token);
	if (rest != NULL)
		*at = rest;
	return rest != NULL;
}

/* The word may be empty.  Returns false if it is too long. */
static bool take_word(const char **at, char out[WORD_MAX + 1])
{
	size_t len;

	*at += strspn(*at, " \t");
	len = strspn(*at, WORD_CHARS);
	str_copy_upto(out, WORD_MAX + 1, *at, len);
	*at += len;
	return len <= WORD_MAX;
}

/* Read one value or a list, and find out whether it has `value`. */
static bool take_values(const char **at, bool is_list, const char *value,
                        bool *out_has)
{
	char word[WORD_MAX + 1];

	*out_has = false;
	if (is_list && !take(at, "("))
		return false;
	do {
		if (!take_word(at, word))
			return false;
		*out_has |= value != NULL && strcmp(word, value) == 0;
	} while (is_list && take(at, ","));
	return !is_list || take(at, ")");
}

static bool take_requirement(const char **at, const struct json *labels,
                             bool *out_holds)
{
	const bool is_absent = take(at, "!");
	char key[WORD_MAX + 1];
	const char *value;
	bool negated, is_list, valid;

	if (!take_word(at, key) || key[0] == '\0')
		return false;
	value = json_text(json_member(labels, key));
	*out_holds = (value == NULL) == is_absent;
	if (is_absent)
		return true;
	is_list = take(at, "in");
	negated = !is_list && take(at, "notin");
	is_list |= negated;
	if (!is_list) {
		negated = take(at, "!=");
		if (!negated && !take(at, "==") && !take(at, "="))
			return true;
	}
	valid = take_values(at, is_list, value, out_holds);
	*out_holds ^= negated;
	return valid;
}

/* Return where `text` stops being valid, or NULL. */
static const char *evaluate(const char *text, const struct json *labels,
                            bool *out_matches)
{
	*out_matches = true;
	do {
		bool holds = false;

		if (!take_requirement(&text, labels, &holds))
			return text;
		*out_matches &= holds;
	} while (take(&text, ","));
	return *text == '\0' ? NULL : text;
}

int label_selector_check(const char *text, struct err *e)
{
	bool unused;
	const char *stop = evaluate(text, NULL, &unused);

	if (stop == NULL)
		return 0;
	(void)err_set(e, ERR_USAGE, "the label selector '%.200s' is invalid at "
	              "character %td", text, stop - text + 1);
	return err_hint(e, "write it as for kubectl, such as 'app=web,tier in "
	                "(a,b)'");
}

bool label_selector_matches(const char *text, const struct json *labels)
{
	bool matches;

	return evaluate(text, labels, &matches) == NULL && matches;
}
