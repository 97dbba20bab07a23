/* install_config.c - changes the given settings, and keeps all others. */
#include "snapshotd/install/install_config.h"

#include <err.h>

#include "backup/archive/trust.h"
#include "snapshotd/conf/destinations.h"
#include "snapshotd/install/install_input.h"
#include "snapshotd/install/install_report.h"
#include "util/base/embed.h"
#include "util/base/str.h"
#include "util/cli/cli_value.h"
#include "util/files/file.h"
#include "util/net/pem.h"

EMBED_FILE(config_template, "share/debian/snapshotd.yml");

#define FORMER ".previous"
#define SIGNING_KEY "/etc/lifeboat/signing.key"

/* ---- keys and files ---- */

static const struct yaml_node *root_of(const struct install_config *c)
{
	return yaml_root(c->file.doc);
}

static bool is_set(const struct yaml_node *n)
{
	return n != NULL && !yaml_is_null(n);
}

/* A list equals its items, joined with commas.  NULL means unset. */
static bool has_value(const struct yaml_node *n, const char *value)
{
	if (value == NULL || !is_set(n))
		return value == NULL && !is_set(n);
	if (n->kind == YAML_SCALAR)
		return strcmp(n->text, value) == 0;
	for (n = n->first; n != NULL && value != NULL; n = n->next) {
		value = n->text != NULL ? str_skip_prefix(value, n->text)
		                        : NULL;
		if (value != NULL && n->next != NULL)
			value = str_skip_prefix(value, ",");
	}
	return value != NULL && value[0] == '\0';
}

static int set_key(struct install_config *c, const struct yaml_node *map,
                   const char *key, const char *value, struct err *e)
{
	if (has_value(yaml_get(map, key), value))
		return 0;
	return yaml_edit_set(&c->file, map, key, value, e);
}

/* A key such as "a.b" may be written as it is, or as "b" in the map "a".
 * Return the map that it belongs in, and shorten `*key` accordingly. */
static const struct yaml_node *owner_of(const struct yaml_node *map,
                                        const char **key, char outer_key[64])
{
	const size_t len = strcspn(*key, ".");
	const struct yaml_node *outer;

	str_copy_upto(outer_key, 64, *key, len);
	outer = yaml_get(map, outer_key);
	if ((*key)[len] != '.' || is_set(yaml_get(map, *key)) ||
	    !is_set(outer) || outer->kind != YAML_MAP)
		return map;
	*key += len + 1;
	return outer;
}

/* Set an option under the spelling that the file already uses. */
static int set_option(struct install_config *c, const struct yaml_node *map,
                      const struct cli_opt *o, const char *value, struct err *e)
{
	const char *key = o->yaml_alias != NULL ? o->yaml_alias : o->yaml;
	char outer_key[64];
	const struct yaml_node *owner = owner_of(map, &key, outer_key);

	if (is_set(yaml_get(owner, key)))
		return set_key(c, owner, key, value, e);
	key = o->yaml;
	owner = owner_of(map, &key, outer_key);
	if (o->shorthand && owner == map && is_set(yaml_get(map, outer_key)))
		key = outer_key;
	return set_key(c, owner, key, value, e);
}

/* Plan a file, after a copy of what it replaces.  A link stays a link. */
static int replace_file(struct install_plan *p, const char *path, mode_t mode,
                        const struct buf *text, struct err *e)
{
	AUTO(file_wipe) struct buf old = BUF_INIT(BUF_MAX_CONFIG);
	char real[PATH_MAX], former[PATH_MAX + sizeof(FORMER)];

	if (!install_plan_exists(path) || install_plan_has_contents(path, text))
		return install_plan_file(p, path, mode, text, e);
	if (realpath(path, real) == NULL)
		return err_sys(e, "cannot resolve '%s'", path);
	(void)snprintf(former, sizeof(former), "%s" FORMER, path);
	if (file_read(real, &old, e) < 0 ||
	    (old.len > 0 && install_plan_file(p, former, 0600, &old, e) < 0))
		return -1;
	return install_plan_file(p, real, mode, text, e);
}

/* ---- options ---- */

/* Print an option's value for the service, which has no working directory. */
static int print_value(const struct cli_opt *o, const struct settings *s,
                       struct buf *out, struct err *e)
{
	char cwd[PATH_MAX];

	buf_clear(out);
	(void)cli_value_print(o, s, out);
	if (out->len > 0 && install_input_is_relative(o, out->data)) {
		if (getcwd(cwd, sizeof(cwd)) == NULL)
			return err_sys(e, "cannot find the current directory");
		buf_clear(out);
		buf_printf(out, "%s/", cwd);
		(void)cli_value_print(o, s, out);
	}
	buf_puts(out, "");
	return buf_check(out, e);
}

/* A variable may be left over from other work, so it changes no settings. */
static int refuse_variable(const struct cli_opt *o, const char *variable,
                           struct err *e)
{
	(void)err_set(e, ERR_REFUSED, SETTINGS_FILE " already has settings, "
	              "and its '%s' differs from %s", o->yaml, variable);
	return err_hint(e, "unset the variable, or give --%s to change the "
	                "file", o->name);
}

/* The service sees neither the options nor the variables of this command. */
static int edit_options(struct install_config *c, struct err *e)
{
	const struct cli *cli = c->s->cli;
	const struct cli_opt *opts = cli->opts;
	AUTO(buf_close) struct buf value = BUF_INIT(BUF_MAX_CONFIG);

	for (const struct cli_opt *o = opts; o->name != NULL; o++) {
		const struct cli_origin *origin = &cli->origins[o - opts];

		if (install_input_unsets(cli, cli->options, o) &&
		    set_option(c, root_of(c), o, NULL, e) < 0)
			return -1;
		if (o->yaml == NULL || (origin->from != CLI_FROM_LINE &&
		                        origin->from != CLI_FROM_ENV))
			continue;
		if (origin->from == CLI_FROM_ENV && c->had_settings)
			return refuse_variable(o, origin->variable, e);
		if (print_value(o, c->s, &value, e) < 0 ||
		    set_option(c, root_of(c), o, value.data, e) < 0)
			return -1;
	}
	/* The file's other keys for the schedule would override an interval. */
	if (cli_first_typed(cli, "interval interval-hours") == NULL)
		return 0;
	if (cli_typed(cli, "cron") == NULL &&
	    set_key(c, root_of(c), "cron", NULL, e) < 0)
		return -1;
	return cli_typed(cli, "interval-hours") != NULL ? 0
	       : set_key(c, root_of(c), "interval_hours", NULL, e);
}

static int edit_recipients(struct install_config *c, struct err *e)
{
	const struct yaml_node *old = yaml_get(root_of(c), "recipients");
	const char *wanted = c->request->recipients.data;
	const bool encrypts = is_set(old) && !has_value(old, "");

	/* An unset shell variable must not turn encryption off. */
	if (wanted == NULL && encrypts &&
	    cli_typed(c->s->cli, "recipients") != NULL)
		return err_set(e, ERR_REFUSED, "--recipients is empty; to stop "
		               "encrypting, edit " SETTINGS_FILE);
	if (wanted == NULL)
		return 0;
	if (encrypts && c->request->new_key) {
		(void)err_set(e, ERR_REFUSED, "the backups already have an age "
		              "key, but the file of --generate-key is missing");
		return err_hint(e, "omit the option to keep that key; to "
		                "replace it, give --recipients instead");
	}
	if (encrypts && !has_value(old, wanted))
		warnx("warning: the recipients change; keep the former age "
		      "keys until the existing backups have expired");
	free(c->s->recipients);
	c->s->recipients = strdup(wanted);
	if (c->s->recipients == NULL)
		return err_nomem(e);
	return set_key(c, root_of(c), "recipients", wanted, e);
}

/* ---- the destination ---- */

static const char *list_key(const struct install_config *c)
{
	return is_set(yaml_get(root_of(c), DESTINATION_KEY_ALIAS))
	       ? DESTINATION_KEY_ALIAS : DESTINATION_KEY;
}

static struct destination *row_of(const struct install_config *c)
{
	return (struct destination *)c->s->dests.list + c->row;
}

static int add_row(struct install_config *c, const char *url, struct err *e)
{
	struct cli_rows *rows = &c->s->dests;
	void *list = reallocarray(rows->list, rows->count + 1,
	                          sizeof(struct destination));

	if (list == NULL)
		return err_nomem(e);
	rows->list = list;
	c->row = rows->count++;
	*row_of(c) = (struct destination){ .at = NULL };
	if (cli_value_defaults(destination_options, row_of(c), e) < 0)
		return -1;
	return yaml_edit_add_row(&c->file, list_key(c), "url", url, e);
}

/* Select the destination with the request's name or URL, or add one. */
static int choose_row(struct install_config *c, const char *url, struct err *e)
{
	const char *name = strvec_get(&c->request->destination, "name");
	size_t same_url = 0;

	if (name != NULL && name[0] == '\0')
		name = NULL;
	for (size_t i = 0; i < c->s->dests.count; i++) {
		const struct destination *p = destinations_at(c->s, i);

		if (name != NULL && strcmp(destination_name(p), name) == 0) {
			c->row = i;
			return 0;
		}
		if (destination_compare_urls(p->at, url) == 0 &&
		    (name == NULL || p->name == NULL)) {
			c->row = i;
			same_url++;
		}
	}
	if (same_url > 1)
		return destination_refuse_shared_url(url, e);
	return same_url == 1 ? 0 : add_row(c, url, e);
}

static int set_column(struct install_config *c, const struct cli_opt *o,
                      const char *value, struct err *e)
{
	const struct yaml_node *n = yaml_first(root_of(c), list_key(c));

	for (size_t i = 0; n != NULL && i < c->row; i++)
		n = n->next;
	if (n == NULL || n->kind != YAML_MAP)
		return err_set(e, ERR_BUSY, SETTINGS_FILE " has changed since "
		               "the command started");
	if (value != NULL && value[0] == '\0')
		value = NULL;
	if (value == NULL ? install_input_reset(o, row_of(c), e) < 0
	                  : cli_value_set(o, row_of(c), value, e) < 0)
		return -1;
	return set_option(c, n, o, value, e);
}

/* Does the file that the destination names have the same CA or credentials? */
static bool is_current(const struct destination *p, bool is_ca,
                       const struct buf *wanted)
{
	const char *path = is_ca ? p->ca : p->keys;
	const struct login_options o = destination_login(p);
	AUTO(file_wipe) struct buf text = BUF_INIT(BUF_MAX_TEXT);
	AUTO(login_close) struct login l = LOGIN_INIT;
	struct err ignored = ERR_INIT;  /* an unusable file is superseded */
	bool same = path != NULL;

	if (same && is_ca)
		same = pem_read_certs(path, "CA", &text, &ignored) == 0;
	else if (same)
		same = login_get(&l, &o, &ignored) == 0 &&
		       login_print(&l, &text, &ignored) == 0;
	return same && strcmp(text.data, wanted->data) == 0;
}

/* The user's own file may have other readers, so it is never replaced. */
static int add_file(struct install_config *c, const struct cli_opt *o,
                    const char *suffix, const struct buf *text, struct err *e)
{
	const mode_t mode = text == &c->request->ca ? 0644 : 0600;
	const char *name = destination_name(row_of(c));
	char id[DIGEST_HEX + 1], path[80];

	if (text->len == 0)
		return set_column(c, o, NULL, e);
	if (digest_of_hex(name, strlen(name), id, e) < 0)
		return -1;
	(void)snprintf(path, sizeof(path), "/etc/lifeboat/s3-%.8s%s", id,
	               suffix);
	if (replace_file(c->plan, path, mode, text, e) < 0)
		return -1;
	return set_column(c, o, path, e);
}

static int set_file(struct install_config *c, const struct cli_opt *o,
                    struct err *e)
{
	const bool is_ca = strcmp(o->yaml, "ca") == 0;
	const struct buf *text = is_ca ? &c->request->ca
	                               : &c->request->credentials;
	const struct destination *p = row_of(c);

	if (text->len > 0 && is_current(p, is_ca, text))
		return 0;
	return add_file(c, o, is_ca ? "-ca.pem" : ".keys", text, e);
}

/* The connection is replaced as a whole, so that the daemon writes to the
 * bucket that the operator reads from. */
static int edit_destination(struct install_config *c, struct err *e)
{
	const struct strvec *keys = &c->request->destination;
	const char *url = strvec_get(keys, "url");
	int rc;

	if (url == NULL)
		return 0;
	rc = choose_row(c, url, e);
	for (const struct cli_opt *o = destination_options;
	     rc == 0 && o->name != NULL; o++) {
		const char *value = strvec_get(keys, o->yaml);

		if (cli_has_word("ca credentials_file", o->yaml))
			rc = set_file(c, o, e);
		else if (strcmp(o->yaml, "proxy_password_file") == 0 &&
		         strvec_get(keys, "proxy") != NULL)
			rc = add_file(c, o, "-proxy.password",
			              &c->request->proxy_password, e);
		else if (value != NULL ||
		         cli_has_word("endpoint region account", o->yaml))
			rc = set_column(c, o, value, e);
	}
	return rc < 0 ? -1 : destinations_check(c->s, e);
}

/* ---- the file ---- */

static int check_encryption(const struct install_config *c, struct err *e)
{
	const struct settings *s = c->s;

	if (c->request->destination.count == 0 || c->request->recovery ||
	    settings_encrypts(s) ||
	    settings_node_files(s) == SETTINGS_NODE_FILES_PLAINTEXT)
		return 0;
	(void)err_set(e, ERR_REFUSED, "the copies contain the cluster's "
	              "Secrets, and would not be encrypted");
	return err_hint(e, "give --recipients or --generate-key; to copy them "
	                "anyway, give '--node-files plaintext'");
}

int install_config_edit(struct install_config *c, struct err *e)
{
	if (!install_plan_exists(SETTINGS_FILE))
		buf_puts(&c->file.text, config_template);
	else if (file_read(SETTINGS_FILE, &c->file.text, e) < 0)
		return -1;
	if (yaml_edit_begin(&c->file, e) < 0)
		return -1;
	c->had_settings = root_of(c)->first != NULL;
	if (edit_recipients(c, e) < 0 || edit_options(c, e) < 0 ||
	    edit_destination(c, e) < 0)
		return -1;
	return check_encryption(c, e);
}

/* Plan the files of --copy-files, which may all be secrets. */
static int plan_copies(struct install_config *c, struct err *e)
{
	AUTO(file_wipe) struct buf text = BUF_INIT(BUF_MAX_TEXT);
	const struct strvec *files = &c->request->files;

	for (const struct cli_word *w = c->s->cli->words; w->opt != NULL; w++) {
		if (strvec_get(files, w->opt->name) == NULL)
			continue;
		file_wipe(&text);
		buf_puts(&text, strvec_get(files, w->opt->name));
		if (buf_check(&text, e) < 0 ||
		    replace_file(c->plan, w->value, 0600, &text, e) < 0)
			return -1;
	}
	return 0;
}

/* A file of the user's that has the same key stays in use. */
static int plan_signing(struct install_config *c, struct err *e)
{
	const struct daemon_request *r = c->request;
	const char *path = c->s->signing_key_file;

	if (r->signing_key.len == 0 && !r->stops_signing)
		return 0;
	if (r->stops_signing) {
		path = NULL;
	} else if (path == NULL ||
	           !install_plan_has_contents(path, &r->signing_key)) {
		path = SIGNING_KEY;
		if (replace_file(c->plan, path, 0600, &r->signing_key, e) < 0)
			return -1;
	}
	/* The new backups are checked as the daemon will check them. */
	trust_set_settings(&(struct trust_settings){
		.signers = r->signers.data, .signing_key_file = path,
		.dir = c->s->dir,
	});
	if (set_key(c, root_of(c), "signing_key_file", path, e) < 0)
		return -1;
	return set_key(c, root_of(c), "signers",
	               path != NULL ? r->signers.data : NULL, e);
}

int install_config_plan(struct install_config *c, struct err *e)
{
	if (plan_copies(c, e) < 0 || plan_signing(c, e) < 0)
		return -1;
	/* In the file, the same connection no longer implies the node files. */
	if (c->s->discovery.named_node &&
	    !cli_is_given(c->s->cli, "node-files") &&
	    set_key(c, root_of(c), "node_files", "on", e) < 0)
		return -1;
	if (install_plan_has_contents(SETTINGS_FILE, &c->file.text))
		install_report(c->plan->json,
		               "keeping the configuration " SETTINGS_FILE);
	return replace_file(c->plan, SETTINGS_FILE, 0644, &c->file.text, e);
}
