/* install_input.c - turns the options into a request, and generates the key. */
#include "snapshotd/install/install_input.h"

#include <errno.h>
#include <string.h>
#include <sys/stat.h>

#include "backup/store/store_url.h"
#include "snapshotd/install/install_report.h"
#include "util/age/age_key.h"
#include "util/files/atomic_file.h"
#include "util/files/file.h"

#define BUCKET_OPTIONS "s3-endpoint s3-endpoint-ca region credentials-file " \
                       "account machine-role proxy proxy-password-file"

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
	return rc;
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

/* Only the command line describes the hosts: this machine's configuration and
 * its ETCDCTL_ variables do not. */
static int pass_options(struct daemon_request *r, const struct cli *cli,
                        struct err *e)
{
	for (int i = 0; i < cli->n_words; i++) {
		const struct cli_opt *o = cli->words[i].opt;
		const char *value = cli->words[i].value;

		if (o->yaml == NULL || (strcmp(o->name, "recipients") == 0 &&
		                        r->recipients.len > 0))
			continue;
		if (o->type == CLI_PATH && value[0] != '/')
			return err_set(e, ERR_USAGE, "with --ssh, --%s must be "
			               "an absolute path on the hosts",
			               o->name);
		strvec_add(&r->options, "--%s=%s", o->name, value);
	}
	return strvec_check(&r->options, e);
}

int install_input_read(struct install_input *in, const struct install_flags *f,
                       struct err *e)
{
	if (read_recipients(in, f, e) < 0)
		return -1;
	if (f->is_request)
		return read_request(&in->request, e);
	if (f->ssh != NULL &&
	    pass_options(&in->request, f->settings.cli, e) < 0)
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
