/* install_input.c - turns the options into a request, and generates the key. */
#include "snapshotd/install/install_input.h"

#include "backup/store/store_url.h"
#include "snapshotd/install/install_report.h"
#include "util/age/age_key.h"
#include "util/base/str.h"
#include "util/cli/cli_value.h"
#include "util/files/atomic_file.h"
#include "util/files/file.h"

#define BUCKET_OPTIONS "s3-endpoint s3-endpoint-ca region credentials-file " \
                       "account machine-role proxy proxy-password-file"

/* ---- --unset ---- */

/* Is the option's key `key`, or nested below it? */
static bool has_key(const struct cli_opt *o, const char *key, size_t len)
{
	return o->yaml != NULL && strncmp(o->yaml, key, len) == 0 &&
	       (o->yaml[len] == '\0' || o->yaml[len] == '.');
}

bool install_input_unsets(const struct cli *cli, const struct install_flags *f,
                          const struct cli_opt *o)
{
	const char *at = f->unset != NULL ? f->unset : "", *key;
	size_t len;

	while (str_list_next(&at, ",", &key, &len))
		if (has_key(o, key, len))
			return cli_typed(cli, o->name) == NULL;
	return false;
}

int install_input_reset(const struct cli_opt *o, void *values, struct err *e)
{
	cli_value_clear(o, values);
	if (o->dflt != NULL)
		return cli_value_set(o, values, o->dflt, e);
	if (cli_value_is_text(o))
		return 0;
	return cli_value_set(o, values, o->type == CLI_FLAG ? "false" : "0", e);
}

static int unset_keys(struct cli *cli, struct install_flags *f, struct err *e)
{
	const char *at = f->unset, *key;
	const struct cli_opt *o;
	size_t len;

	if (str_list_has(at, ",", "signing_key_file") ||
	    str_list_has(at, ",", "signers"))
		return err_set(e, ERR_USAGE, "to stop signing, give '--sign "
		               "off'");
	if (str_list_has(at, ",", "recipients"))
		return err_set(e, ERR_USAGE, "to stop encrypting, edit "
		               SETTINGS_FILE);
	while (str_list_next(&at, ",", &key, &len)) {
		for (o = cli->opts; o->name != NULL && !has_key(o, key, len);)
			o++;
		if (o->name == NULL)
			return err_set(e, ERR_USAGE, "'%.*s' is not a setting "
			               "of snapshotd.yml, such as pitr_window "
			               "or retention.daily", (int)len, key);
	}
	for (o = cli->opts; o->name != NULL; o++) {
		if (!install_input_unsets(cli, f, o))
			continue;
		cli->origins[o - cli->opts].from = CLI_FROM_DEFAULT;
		if (install_input_reset(o, f, e) < 0)
			return -1;
	}
	return 0;
}

static void finish_unset(struct cli *cli, void *values)
{
	struct install_flags *f = values;
	struct err e = ERR_INIT;

	if (f->unset == NULL || unset_keys(cli, f, &e) == 0)
		return;
	(void)err_wrap(&e, "--unset");
	cli_refuse(cli, "unset", &e);
}

static const struct cli_opt unset_opts[] = {
	{ .name = "unset", CLI_LIST_FIELD(install_flags, unset),
	  .similar = "reset default", .arg = "KEY,...",
	  .help = "give these keys of snapshotd.yml their defaults again, such "
	  "as cron, retention.daily or all of retention" },
	{ .name = NULL },
};

const struct cli_group install_input_unset_group = { unset_opts, finish_unset };

/* ---- the request ---- */

static int read_request(struct daemon_request *r, struct err *e)
{
	AUTO(file_wipe) struct buf text = BUF_INIT(BUF_MAX_CONFIG);

	if (file_read("/dev/stdin", &text, e) < 0)
		return -1;
	return daemon_request_parse(r, &text, e);
}

/* The result borrows from both arguments. */
static struct destination override(struct destination p,
                                   const struct destination *given)
{
	if (given->endpoint != NULL)
		p.endpoint = given->endpoint;
	if (given->region != NULL)
		p.region = given->region;
	if (given->account != NULL)
		p.account = given->account;
	if (given->ca != NULL)
		p.ca = given->ca;
	if (given->keys != NULL || given->machine_role) {
		p.uses_profile = p.keys == NULL && !p.machine_role;
		p.config = NULL;
		p.keys = given->keys;
		p.machine_role = given->machine_role;
	}
	if (given->proxy != NULL)
		p.proxy = given->proxy;
	if (given->proxy != NULL || given->proxy_password_file != NULL)
		p.proxy_password_file = given->proxy_password_file;
	return p;
}

/* The keys of the connection have options, which also send their files. */
static int refuse_connection_key(const struct cli *cli, const struct cli_opt *o,
                                 struct err *e)
{
	const size_t offset = offsetof(struct install_flags, destination) +
	                      o->offset;

	for (const struct cli_opt *own = cli->opts; own->name != NULL; own++)
		if (own->offset == offset)
			return err_set(e, ERR_USAGE, "use --%s", own->name);
	return 0;
}

static int add_setting(struct daemon_request *r, const struct cli *cli,
                       char *value, struct err *e)
{
	const char *key = strsep(&value, "=");
	const struct cli_opt *o = destination_options;

	while (o->name != NULL && strcmp(o->yaml, key) != 0)
		o++;
	if (o->name == NULL || value == NULL)
		return err_set(e, ERR_USAGE, "expected KEY=VALUE with a key of "
		               "a destination, such as retention.age=30d");
	if (refuse_connection_key(cli, o, e) < 0 ||
	    (value[0] != '\0' && cli_value_set(o, NULL, value, e) < 0))
		return -1;
	strvec_set(&r->destination, key, "%s", value);
	return strvec_check(&r->destination, e);
}

static int add_settings(struct daemon_request *r, const struct install_flags *f,
                        struct err *e)
{
	char *all = f->destination_settings, *one;

	if (all != NULL && r->destination.count == 0)
		return err_set(e, ERR_USAGE, "--destination-setting requires "
		               "--destination");
	while ((one = strsep(&all, "\n")) != NULL)
		if (add_setting(r, f->settings.cli, one, e) < 0)
			return err_wrap(e, "--destination-setting %s", one);
	return 0;
}

static int read_destination(struct install_input *in,
                            const struct install_flags *f, struct err *e)
{
	const struct location_options options = {
		.config = f->settings.config_read,
	};
	const struct destination *given = &f->destination;
	const char *option = cli_first_typed(f->settings.cli, BUCKET_OPTIONS);
	struct destination found = { .at = NULL }, all;
	int rc = 0;

	if (given->at != NULL)
		rc = location_describe(&found, &options, given->at, e);
	in->is_configured = rc == 1 && option == NULL && found.keys != NULL;
	if (rc >= 0 && option != NULL &&
	    (found.at == NULL || !store_url_is_bucket(found.at)))
		rc = err_set(e, ERR_USAGE, "--%s requires --destination "
		             "s3://BUCKET/PREFIX or azure://CONTAINER/PREFIX",
		             option);
	all = override(found, given);
	if (rc >= 0 && found.at != NULL)
		rc = daemon_request_set_destination(&in->request, &all, e);
	destination_clear(&found);
	return rc < 0 ? -1 : add_settings(&in->request, f, e);
}

static int read_or_generate(struct install_input *in, const char *path,
                            struct err *e)
{
	char recipient[AGE_KEY_TEXT];
	struct stat st;

	if (path[0] == '\0' || strcmp(path, "-") == 0)
		return err_set(e, ERR_USAGE, "--generate-key requires a file");
	if (lstat(path, &st) == 0 || errno != ENOENT)
		return daemon_request_add_identity(&in->request, path, e);
	in->request.new_key = true;
	if (age_key_generate(&in->key, recipient, e) < 0)
		return -1;
	return daemon_request_add_recipients(&in->request, recipient, e);
}

static int read_recipients(struct install_input *in,
                           const struct install_flags *f, struct err *e)
{
	const struct settings *s = &f->settings;
	struct daemon_request *r = &in->request;

	if (cli_typed(s->cli, "recipients") != NULL &&
	    s->recipients[0] != '\0' &&
	    daemon_request_add_recipients(r, s->recipients, e) < 0)
		return -1;
	if (daemon_request_add_identity(r, f->identity, e) < 0)
		return -1;
	if (f->key_file == NULL)
		return 0;
	return read_or_generate(in, f->key_file, e);
}

bool install_input_is_relative(const struct cli_opt *o, const char *value)
{
	return o->type == CLI_PATH && value[0] != '/' &&
	       (strcmp(o->name, "host-root") != 0 || strcmp(value, "off") != 0);
}

static int pass_option(struct daemon_request *r, const struct install_flags *f,
                       const struct cli_word *w, struct err *e)
{
	const struct cli_opt *o = w->opt;
	const bool is_file = cli_has_word(o->arg, "FILE");

	if (is_file && f->copy_files)
		return daemon_request_add_file(r, o->name, w->value, e);
	if (install_input_is_relative(o, w->value))
		return err_set(e, ERR_USAGE, "with --ssh, --%s must be an "
		               "absolute path on the hosts%s", o->name,
		               is_file ? ", or needs --copy-files" : "");
	strvec_add(&r->options, "--%s=%s", o->name, w->value);
	return 0;
}

/* Only the command line describes the hosts: this machine's configuration and
 * its ETCDCTL_ variables do not. */
static int pass_options(struct daemon_request *r, const struct install_flags *f,
                        struct err *e)
{
	const struct cli *cli = f->settings.cli;

	if (cli_typed(cli, "node") != NULL && strchr(f->ssh, ',') != NULL)
		return err_set(e, ERR_USAGE, "--node would give all hosts the "
		               "same name; set it on one host at a time");
	for (int i = 0; i < cli->n_words; i++) {
		const struct cli_opt *o = cli->words[i].opt;

		if (o->yaml == NULL || (strcmp(o->name, "recipients") == 0 &&
		                        r->recipients.len > 0))
			continue;
		if (pass_option(r, f, &cli->words[i], e) < 0)
			return -1;
	}
	if (f->unset != NULL)
		strvec_add(&r->options, "--unset=%s", f->unset);
	return strvec_check(&r->options, e);
}

int install_input_read(struct install_input *in, const struct install_flags *f,
                       struct err *e)
{
	if (read_recipients(in, f, e) < 0)
		return -1;
	if (f->is_request)
		return read_request(&in->request, e);
	if (f->ssh == NULL && f->copy_files)
		return err_set(e, ERR_USAGE, "--copy-files requires --ssh");
	if (f->ssh != NULL && pass_options(&in->request, f, e) < 0)
		return -1;
	return read_destination(in, f, e);
}

int install_input_save_key(struct install_input *in,
                           const struct install_flags *f, struct err *e)
{
	const char *path = f->key_file;

	if (in->key.len == 0)
		return 0;
	if (!f->dry_run && atomic_file_save(path, &in->key, 0600, false, e) < 0)
		return err_wrap(e, "cannot create the age key");
	install_report(f->json, "%s the age key %s",
	               f->dry_run ? "would create" : "created", path);
	file_wipe(&in->key);
	return 0;
}

void install_input_clear(struct install_input *in)
{
	daemon_request_clear(&in->request);
	file_wipe(&in->key);
}
