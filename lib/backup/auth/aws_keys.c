/* aws_keys.c - resolve settings and credentials as the AWS CLI does. */
#include "backup/auth/aws_role.h"
#include "backup/auth/ini.h"
#include "util/base/env.h"
#include "util/base/str.h"
#include "util/files/file.h"

enum { CREDENTIALS, CONFIG, FILES };    /* the first takes precedence */

struct profile {
	const char *name;
	char path[FILES][PATH_MAX];
	struct strvec in[FILES], services;
	struct err denied;              /* the AWS CLI skips such a file */
};

static void close_profile(struct profile *p)
{
	strvec_wipe(&p->in[CREDENTIALS]);
	strvec_wipe(&p->in[CONFIG]);
	strvec_wipe(&p->services);
}

static const char *either(const char *first, const char *second)
{
	return first != NULL ? first : second;
}

static const char *get(const struct profile *p, const char *name)
{
	return either(strvec_get(&p->in[CREDENTIALS], name),
	              strvec_get(&p->in[CONFIG], name));
}

static int read_profile(struct profile *p, int file, struct err *e)
{
	const char *given = env_get(file == CONFIG ? "AWS_CONFIG_FILE"
	                            : "AWS_SHARED_CREDENTIALS_FILE");
	const char *name = either(given, file == CONFIG ? "~/.aws/config"
	                                                : "~/.aws/credentials");
	const bool in_home = str_has_prefix(name, "~/");
	AUTO(file_wipe) struct buf text = BUF_INIT(BUF_MAX_TEXT);
	struct err why = ERR_INIT;

	(void)snprintf(p->path[file], PATH_MAX, "%s%s",
	               in_home ? either(env_get("HOME"), "") : "",
	               name + in_home);
	if (file_read(p->path[file], &text, &why) < 0) {
		if (why.cause == ERR_CAUSE_DENIED)
			p->denied = why;
		else if (why.kind == ERR_SYS && why.sys != ENOTDIR)
			return err_from(e, ERR_SYS, &why, "AWS profile");
		return 0;
	}
	if (ini_read(&text, "profile", p->name, &p->in[file], e) < 0)
		return -1;
	if (file != CONFIG || get(p, "services") == NULL)
		return 0;
	return ini_read(&text, "services", get(p, "services"), &p->services, e);
}

static void resolve_settings(struct login *l, const struct profile *p)
{
	const char *off = either(env_get("AWS_IGNORE_CONFIGURED_ENDPOINT_URLS"),
	                         get(p, "ignore_configured_endpoint_urls"));
	struct login_options *o = &l->o;

	if (off == NULL || strcasecmp(off, "true") != 0) {
		login_default(l, &o->endpoint, env_get("AWS_ENDPOINT_URL_S3"));
		login_default(l, &o->endpoint, env_get("AWS_ENDPOINT_URL"));
		login_default(l, &o->endpoint,
		              strvec_get(&p->services, "s3.endpoint_url"));
		login_default(l, &o->endpoint, get(p, "endpoint_url"));
	}
	login_default(l, &o->region, env_get("AWS_REGION"));
	login_default(l, &o->region, env_get("AWS_DEFAULT_REGION"));
	login_default(l, &o->region, get(p, "region"));
	login_default(l, &l->addressing, get(p, "s3.addressing_style"));
	if (o->endpoint != NULL && str_has_prefix(o->endpoint, "http://"))
		return;
	login_default(l, &o->ca_file, env_get("AWS_CA_BUNDLE"));
	login_default(l, &o->ca_file, get(p, "ca_bundle"));
}

static bool find_keys(const struct strvec *section, struct s3_keys *out)
{
	*out = (struct s3_keys){
		.access = strvec_get(section, "aws_access_key_id"),
		.secret = strvec_get(section, "aws_secret_access_key"),
		.token = strvec_get(section, "aws_session_token"),
	};
	return out->access != NULL && out->secret != NULL;
}

static int from_file(struct login *l, struct err *e)
{
	AUTO(strvec_wipe) struct strvec section = STRVEC_INIT;
	struct s3_keys keys;

	if (ini_read_secret(l->o.file, &section, e) < 0)
		return -1;
	if (find_keys(&section, &keys))
		return login_set(l, &keys, 0, e);
	return err_set(e, ERR_USAGE, "the file has no aws_access_key_id and "
	               "aws_secret_access_key in the '[default]' section");
}

static int from_process(struct login *l, struct err *e)
{
	AUTO_JSON struct json *j = NULL;
	int64_t version = 0;

	if (login_run(l, &j, e) < 0 ||
	    json_get_i64(j, "Version", &version, e) < 0)
		return -1;
	if (version != 1)
		return err_set(e, ERR_USAGE, "'Version' must be 1");
	return aws_role_read(l, j, "SessionToken", e);
}

static int from_cli(struct login *l, struct err *e)
{
	if (from_process(l, e) == 0)
		return 0;
	return err_hint(e, "SSO and role profiles need version 2.9 or later of "
	                "the AWS CLI, which uses HTTPS_PROXY instead of the "
	                "'proxy' setting; if the SSO session has expired, run "
	                "'aws sso login'");
}

static int from_profile(struct login *l, const struct profile *p, struct err *e)
{
	const char *process = get(p, "credential_process");
	struct s3_keys keys;
	const bool has_keys = find_keys(&p->in[CREDENTIALS], &keys);
	const bool needs_cli = get(p, "role_arn") != NULL ||
	                       get(p, "sso_account_id") != NULL ||
	                       (!has_keys && get(p, "login_session") != NULL);
	const bool in_config = p->in[CONFIG].count > 0 &&
	                       (needs_cli || !has_keys);

	(void)snprintf(l->source, sizeof(l->source), "profile '%.80s' in "
	               "'%.280s'", p->name,
	               p->path[in_config ? CONFIG : CREDENTIALS]);
	if (needs_cli)
		process = "aws configure export-credentials --format process";
	if (needs_cli || (!has_keys && process != NULL)) {
		l->fetch = needs_cli ? from_cli : from_process;
		if (ini_split(process, &l->command, e) < 0)
			return err_wrap(e, "credential_process of %s",
			                l->source);
		if (needs_cli)
			strvec_add(&l->command, "--profile=%s", p->name);
		return 0;
	}
	if (has_keys || find_keys(&p->in[CONFIG], &keys))
		return login_set(l, &keys, 0, e);
	if (p->denied.kind != ERR_NONE)
		return err_from(e, p->denied.kind, &p->denied, "AWS profile");
	(void)err_set(e, ERR_USAGE, "no S3 credentials found in "
	              "AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or in %s",
	              l->source);
	return err_hint(e, "select a profile with AWS_PROFILE; to use the "
	                "instance's IAM role, set 'machine_role: true'");
}

static int from_user(struct login *l, const struct profile *p, struct err *e)
{
	const struct s3_keys keys = {
		.access = env_get("AWS_ACCESS_KEY_ID"),
		.secret = env_get("AWS_SECRET_ACCESS_KEY"),
		.token = env_get("AWS_SESSION_TOKEN"),
	};

	if (keys.access != NULL && keys.secret != NULL) {
		STR_COPY(l->source, "AWS_ACCESS_KEY_ID");
		return login_set(l, &keys, 0, e);
	}
	if (env_get("AWS_WEB_IDENTITY_TOKEN_FILE") == NULL ||
	    env_get("AWS_ROLE_ARN") == NULL ||
	    (get(p, "role_arn") != NULL &&
	     get(p, "web_identity_token_file") == NULL))
		return from_profile(l, p, e);
	STR_COPY(l->source, "AWS_WEB_IDENTITY_TOKEN_FILE");
	l->fetch = aws_role_for_token;
	return 0;
}

int aws_keys_choose(struct login *l, struct err *e)
{
	const struct login_options *o = &l->o;
	const bool has_own = o->keys.access != NULL || o->file != NULL ||
	                     o->machine;
	AUTO(close_profile) struct profile p = {
		.name = either(env_get("AWS_PROFILE"),
		               either(env_get("AWS_DEFAULT_PROFILE"),
		                      "default")),
	};

	/* A profile that root adds later must not redirect a daemon. */
	for (int i = 0; i < FILES && (!has_own || o->uses_profile); i++)
		if (read_profile(&p, i, e) < 0)
			return -1;
	resolve_settings(l, &p);
	if (!has_own)
		return from_user(l, &p, e);
	if (o->keys.access != NULL) {
		STR_COPY(l->source, "s3backupconfig or --access-key");
		return login_set(l, &o->keys, 0, e);
	}
	l->fetch = o->file != NULL ? from_file : aws_role_of_machine;
	return 0;
}
