/* ini.c - read the sections and values of an AWS configuration file. */
#include "backup/auth/ini.h"

#include "util/base/str.h"
#include "util/files/file.h"

/* Remove leading and trailing whitespace in place. */
static char *trim(char *s)
{
	char *end = s + strlen(s);

	while (end > s && strchr(" \t\r", end[-1]) != NULL)
		*--end = '\0';
	return s + strspn(s, " \t");
}

/* Remove the quotes or the comment that the AWS tools would take literally. */
static char *clean_value(char *value)
{
	char *end = value[0] == '"' || value[0] == '\''
	            ? strchr(value + 1, value[0]) : NULL;

	if (end != NULL && strchr("#;", end[1 + strspn(end + 1, " \t")])) {
		*end = '\0';
		return value + 1;
	}
	for (end = value; *(end += strcspn(end, " \t")) != '\0'; end++)
		if (end[1] == '#' || end[1] == ';') {
			*end = '\0';
			break;
		}
	return trim(value);
}

/* Remove an optional first word, and the whitespace around the rest. */
static char *skip_word(char *text, const char *word)
{
	text = trim(text);
	if (str_has_prefix(text, word) && text[strlen(word)] == ' ')
		return trim(text + strlen(word));
	return text;
}

/* A setting without a value contains those that are indented below it. */
struct parent {
	const char *name;               /* or NULL */
	size_t indent;
};

static void parse_line(char *line, struct parent *p, struct strvec *out)
{
	const size_t indent = strspn(line, " \t");
	const bool nested = p->name != NULL && indent > p->indent;
	char *name = skip_word(strsep(&line, "="), "export"), *value, path[100];

	if (line == NULL || name[0] == '#' || name[0] == ';')
		return;
	for (char *c = name; *c != '\0'; c++)
		*c = (char)tolower((unsigned char)*c);
	value = trim(line);
	if (strcmp(name, "credential_process") != 0)
		value = clean_value(value);
	(void)snprintf(path, sizeof(path), "%.40s%s%.50s",
	               nested ? p->name : "", nested ? "." : "", name);
	if (!nested)
		*p = (struct parent){ value[0] == '\0' ? name : NULL, indent };
	if (value[0] != '\0')
		strvec_set(out, path, "%s", value);
}

int ini_read(const struct buf *text, const char *kind, const char *name,
             struct strvec *out, struct err *e)
{
	AUTO(file_wipe) struct buf copy = BUF_INIT(BUF_MAX_TEXT);
	bool in = strcmp(name, "default") == 0;
	struct parent parent = { .name = NULL };
	char *line;

	if (text->len > 0)
		buf_append(&copy, text->data, text->len);
	for (char *rest = copy.data; (line = strsep(&rest, "\n")) != NULL; ) {
		char *title = line + strspn(line, " \t");

		if (title[0] == '[') {
			title[strcspn(title, "]")] = '\0';
			title = clean_value(skip_word(title + 1, kind));
			in = strcmp(title, name) == 0;
			parent.name = NULL;
		} else if (in) {
			parse_line(line, &parent, out);
		}
	}
	if (buf_check(&copy, e) < 0)
		return -1;
	return strvec_check(out, e);
}

int ini_read_secret(const char *path, struct strvec *out, struct err *e)
{
	AUTO(file_wipe) struct buf text = BUF_INIT(BUF_MAX_TEXT);

	if (file_read_secret(path, &text, e) < 0)
		return -1;
	return ini_read(&text, "profile", "default", out, e);
}

int ini_split(const char *command, struct strvec *out, struct err *e)
{
	for (const char *at = command; *(at += strspn(at, " \t")) != '\0'; ) {
		AUTO(file_wipe) struct buf word = BUF_INIT(BUF_MAX_LINE);
		char quote = '\0';

		buf_puts(&word, "");
		for (; *at != '\0' && (quote || !strchr(" \t", *at)); at++)
			if (*at == quote)
				quote = '\0';
			else if (!quote && strchr("'\"", *at))
				quote = *at;
			else if (*at == '\\' && at[1] && quote != '\'' &&
			         (!quote || strchr("\\\"", at[1])))
				buf_append(&word, ++at, 1);
			else
				buf_append(&word, at, 1);
		if (quote)
			return err_set(e, ERR_USAGE, "a quote is not closed");
		if (buf_check(&word, e) < 0)
			return -1;
		strvec_add(out, "%s", word.data);
	}
	return strvec_check(out, e);
}
