/* launch.c - parses command lines, environment files and systemd units. */
#include "db/distro/launch.h"

#include "util/base/str.h"

#define BLANKS " \t\r\n"
#define NAME_CHARS \
	"ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_"

enum { NAME_MAX_LEN = 200 };

/* ---- words ---- */

/* Read one word into `word`, and return the text after it.  A quote ends with
 * its line, so that a stray one in a script does not hide later flags. */
static const char *read_word(const char *at, struct buf *word)
{
	char quote = 0;

	buf_clear(word);
	for (; *at != '\0' && *at != '\n'; at++) {
		if (*at == '\\' && quote != '\'' && at[1] != '\0') {
			if (*++at != '\n')
				buf_append(word, at, 1);
		} else if (*at == quote) {
			quote = 0;
		} else if (quote == 0 && (*at == '"' || *at == '\'')) {
			quote = *at;
		} else if (quote == 0 && strchr(BLANKS, *at) != NULL) {
			break;
		} else {
			buf_append(word, at, 1);
		}
	}
	return at;
}

static void split(const char *at, struct strvec *out)
{
	AUTO(buf_close) struct buf word = BUF_INIT(LAUNCH_TEXT_MAX);

	while (*(at += strspn(at, BLANKS)) != '\0') {
		if (*at == '#') {
			at += strcspn(at, "\n");
			continue;
		}
		at = read_word(at, &word);
		out->failed |= word.failed;
		if (word.len > 0)
			strvec_add(out, "%s", word.data);
	}
}

/* Append the value of the variable at `at`, which follows a '$', and return the
 * text after it. */
static const char *expand(const struct launch *l, const char *at,
                          struct buf *out)
{
	size_t open = *at == '{' || *at == '(';
	size_t len = strspn(at + open, NAME_CHARS);
	char name[NAME_MAX_LEN + 1];
	const char *value;

	if (len == 0 || len > NAME_MAX_LEN ||
	    (open && at[1 + len] != (*at == '{' ? '}' : ')'))) {
		buf_puts(out, "$");
		return at;
	}
	(void)snprintf(name, sizeof(name), "%.*s", (int)len, at + open);
	value = strvec_get(&l->env, name);
	buf_puts(out, value == NULL ? "" : value);
	return at + len + 2 * open;
}

void launch_add_command(struct launch *l, const char *text)
{
	AUTO(buf_close) struct buf line = BUF_INIT(LAUNCH_TEXT_MAX);

	while (*text != '\0' && !line.failed) {
		size_t len = strcspn(text, "$");

		buf_append(&line, text, len);
		text += len;
		if (*text == '$')
			text = expand(l, text + 1, &line);
	}
	l->too_long |= line.failed;
	split(buf_text(&line), &l->args);
}

/* ---- lines ---- */

/* Read the next line that is neither empty nor a comment, together with its
 * continuation lines.  Return false at the end of the text. */
static bool next_line(const char **text, struct buf *line)
{
	const char *at = *text;
	bool more = true;

	buf_clear(line);
	if (str_skip_prefix(at, "\xef\xbb\xbf") != NULL)
		at += 3;
	while (more && *(at += strspn(at, BLANKS)) != '\0') {
		size_t whole = strcspn(at, "\n"), len = whole;

		while (strchr(BLANKS, at[len - 1]) != NULL)
			len--;
		if (*at != '#' && *at != ';') {
			more = at[len - 1] == '\\';
			buf_append(line, at, len - more);
			buf_puts(line, more ? " " : "");
		}
		at += whole;
	}
	*text = at;
	return line->len > 0 || line->failed;
}

/* Copy the NAME of "NAME = VALUE", and return the value or NULL. */
static const char *read_name(const char *text, char name[NAME_MAX_LEN + 1])
{
	size_t len = strspn(text, NAME_CHARS);
	const char *equals = text + len + strspn(text + len, BLANKS);

	if (len == 0 || len > NAME_MAX_LEN || *equals != '=')
		return NULL;
	(void)snprintf(name, NAME_MAX_LEN + 1, "%.*s", (int)len, text);
	return equals + 1 + strspn(equals + 1, BLANKS);
}

void launch_add_variable(struct launch *l, const char *assignment)
{
	char name[NAME_MAX_LEN + 1];
	const char *value = read_name(assignment, name);
	size_t len;

	if (value == NULL)
		return;
	len = strlen(value);
	if (len >= 2 && strchr("\"'", *value) != NULL &&
	    value[len - 1] == *value)
		strvec_set(&l->env, name, "%.*s", (int)len - 2, value + 1);
	else
		strvec_set(&l->env, name, "%s", value);
}

/* Append the text up to the closing quote, and return what follows that. */
static const char *read_quoted(const char *at, struct buf *out)
{
	const char quote = *at++;

	for (; *at != '\0' && *at != quote; at++) {
		const bool is_escape = quote == '"' && at[0] == '\\' &&
			at[1] != '\0' && strchr("\"\\`$\n", at[1]) != NULL;

		at += is_escape;
		if (!is_escape || *at != '\n')
			buf_append(out, at, 1);
	}
	return at + (*at != '\0');
}

/* Read a value as systemd does, and return the end of its last line.  Quotes
 * count only before any unquoted text, and "#" begins no comment. */
static const char *read_env_value(const char *at, struct buf *out)
{
	size_t kept;

	while (*(at += strspn(at, " \t")) == '"' || *at == '\'')
		at = read_quoted(at, out);
	for (kept = out->len; *at != '\0' && strchr("\r\n", *at) == NULL;
	     at++) {
		const bool is_escape = at[0] == '\\' && at[1] != '\0';

		at += is_escape;
		if (is_escape && strchr("\r\n", *at) != NULL)
			continue;
		buf_append(out, at, 1);
		if (is_escape || strchr(" \t", *at) == NULL)
			kept = out->len;
	}
	if (out->data != NULL)
		out->data[out->len = kept] = '\0';
	return at;
}

/* "export" is for the init scripts that source the same files. */
void launch_add_env_file(struct launch *l, const char *text)
{
	AUTO(buf_close) struct buf value = BUF_INIT(LAUNCH_TEXT_MAX);
	char name[NAME_MAX_LEN + 1];

	if (str_has_prefix(text, "\xef\xbb\xbf"))
		text += 3;
	while (*(text += strspn(text, BLANKS)) != '\0') {
		if (str_has_prefix(text, "export "))
			text += strlen("export ");
		buf_clear(&value);
		if (read_name(text, name) != NULL) {
			text = read_env_value(strchr(text, '=') + 1, &value);
			l->too_long |= value.failed;
			strvec_set(&l->env, name, "%s", buf_text(&value));
		}
		text += strcspn(text, "\n");
	}
}

/* ---- units ---- */

static void expand_specifiers(const char *at, const char *name,
                              const char *host, struct buf *out)
{
	buf_clear(out);
	for (; *at != '\0'; at++) {
		if (*at != '%' || at[1] == '\0' || !strchr("HpN%", at[1]))
			buf_append(out, at, 1);
		else if (*++at == '%')
			buf_puts(out, "%");
		else
			buf_puts(out, *at == 'H' ? host : name);
	}
}

/* An empty value resets the list. */
static void add_to_list(struct strvec *list, const char *value)
{
	if (value[0] == '\0')
		strvec_clear(list);
	else
		strvec_add(list, "%s", value);
}

static void add_environment(struct launch *l, const char *value)
{
	AUTO(strvec_clear) struct strvec words = STRVEC_INIT;

	if (value[0] == '\0')
		strvec_clear(&l->env);
	split(value, &words);
	for (size_t i = 0; i < words.count; i++)
		launch_add_variable(l, words.list[i]);
	l->env.failed |= words.failed;
}

void launch_add_unit(struct launch *l, const char *text, const char *name,
                     const char *host)
{
	AUTO(buf_close) struct buf line = BUF_INIT(LAUNCH_TEXT_MAX);
	AUTO(buf_close) struct buf value = BUF_INIT(LAUNCH_TEXT_MAX);
	char key[NAME_MAX_LEN + 1];

	while (next_line(&text, &line)) {
		const char *raw = read_name(buf_text(&line), key);

		l->too_long |= line.failed;
		if (raw == NULL)
			continue;
		expand_specifiers(raw, name, host, &value);
		l->too_long |= value.failed;
		if (strcmp(key, "Environment") == 0)
			add_environment(l, buf_text(&value));
		else if (strcmp(key, "EnvironmentFile") == 0)
			add_to_list(&l->env_files, buf_text(&value));
		else if (strcmp(key, "ExecStart") == 0)
			add_to_list(&l->commands, buf_text(&value));
	}
}

/* ---- lookups ---- */

const char *launch_flag(const struct launch *l, const char *name)
{
	for (size_t i = l->args.count; i-- > 0; ) {
		const char *word = l->args.list[i];
		size_t dashes = strspn(word, "-");
		const char *rest = str_skip_prefix(word + dashes, name);

		if (dashes == 0 || rest == NULL)
			continue;
		if (*rest == '=')
			return rest + 1;
		if (*rest == '\0' && i + 1 < l->args.count)
			return l->args.list[i + 1];
	}
	return NULL;
}

const char *launch_setting(const struct launch *l, const char *name)
{
	const char *value = launch_flag(l, name);
	char variable[NAME_MAX_LEN + 1];

	if (value != NULL)
		return value;
	(void)snprintf(variable, sizeof(variable), "ETCD_%s", name);
	for (char *c = variable; *c != '\0'; c++)
		*c = (char)(*c == '-' ? '_' : toupper((unsigned char)*c));
	/* A script may export the variable just before it starts etcd. */
	for (size_t i = l->args.count; i-- > 0; ) {
		value = str_skip_prefix(l->args.list[i], variable);
		if (value != NULL && *value == '=')
			return value + 1;
	}
	value = strvec_get(&l->env, variable);
	return value == NULL ? "" : value;
}

bool launch_host_path(const struct launch *l, const char *path,
                      char out[PATH_MAX])
{
	const char *host = l->mounts.count == 0 ? "" : NULL;
	size_t best = 0;

	for (size_t i = 0; i < l->mounts.count; i++) {
		const char *mount = l->mounts.list[i];
		size_t whole = strcspn(mount, "="), len = whole;

		while (len > 0 && mount[len - 1] == '/')
			len--;
		if (len < best || strncmp(path, mount, len) != 0 ||
		    (path[len] != '/' && path[len] != '\0'))
			continue;
		best = len;
		host = mount + whole + 1;
	}
	return path[0] == '/' && host != NULL &&
	       snprintf(out, PATH_MAX, "%s%s", host, path + best) < PATH_MAX;
}

int launch_check(const struct launch *l, struct err *e)
{
	if (l->too_long)
		return err_set(e, ERR_LIMIT, "a line is longer than %d bytes",
		               LAUNCH_TEXT_MAX);
	if (l->args.failed || l->env.failed || l->mounts.failed ||
	    l->env_files.failed || l->commands.failed)
		return err_nomem(e);
	return 0;
}

void launch_clear(struct launch *l)
{
	strvec_clear(&l->args);
	strvec_clear(&l->env);
	strvec_clear(&l->mounts);
	strvec_clear(&l->env_files);
	strvec_clear(&l->commands);
	l->too_long = false;
}
