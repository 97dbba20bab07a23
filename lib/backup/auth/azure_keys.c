/* azure_keys.c - get a SAS, a shared key or an access token for Azure Blob. */
#include "backup/auth/ini.h"
#include "backup/auth/login.h"
#include "util/base/clock.h"
#include "util/base/env.h"
#include "util/base/str.h"
#include "util/files/file.h"
#include "util/net/url.h"

#define RESOURCE "https://storage.azure.com/"

/* The parameter may lack the seconds or the time of day. */
static int64_t expiry_of(const char *sas)
{
	const char *at = str_has_prefix(sas, "se=") ? sas : strstr(sas, "&se=");
	char text[CLOCK_TEXT], full[] = "0000-00-00T00:00:00Z";
	struct err unknown = ERR_INIT;  /* a stored access policy may have it */
	int64_t ns;

	if (at == NULL)
		return 0;
	at = strchr(at, '=') + 1;
	str_copy_upto(text, sizeof(text), at, strlen(at));
	(void)url_unescape(text);
	text[strlen(full) - 1] = '\0';
	(void)memcpy(full, text, strcspn(text, "Z&"));
	return clock_parse(full, &ns, &unknown) < 0 ? 0 : ns / CLOCK_NS;
}

static int set_secret(struct login *l, const char *sas, const char *key,
                      struct err *e)
{
	struct s3_keys keys = { .access = l->o.account, .secret = key };

	if (sas == NULL && key == NULL)
		return err_set(e, ERR_USAGE, "neither " AZURE_KEYS_SAS " nor "
		               AZURE_KEYS_KEY " is set");
	if (sas == NULL)
		return login_set(l, &keys, 0, e);
	keys.sas = strchr(sas, '?') != NULL ? strchr(sas, '?') + 1 : sas;
	if (!url_is_one_word(sas) || strpbrk(sas, "#'\"") != NULL ||
	    strstr(keys.sas, "sig=") == NULL)
		return err_set(e, ERR_USAGE, "invalid SAS: expected a query "
		               "string with the parameter 'sig'");
	return login_set(l, &keys, expiry_of(keys.sas), e);
}

static int from_file(struct login *l, struct err *e)
{
	AUTO(strvec_wipe) struct strvec all = STRVEC_INIT;

	if (ini_read_secret(l->o.file, &all, e) < 0)
		return -1;
	return set_secret(l, strvec_get(&all, "azure_storage_sas_token"),
	                  strvec_get(&all, "azure_storage_key"), e);
}

static int from_environment(struct login *l, struct err *e)
{
	return set_secret(l, env_get(AZURE_KEYS_SAS), env_get(AZURE_KEYS_KEY),
	                  e);
}

static int set_token(struct login *l, const struct json *j, const char *name,
                     struct err *e)
{
	const struct s3_keys keys = { .token = json_text_at(j, name) };
	/* Before version 2.54, the CLI only promises five minutes. */
	int64_t expires = clock_wall_ns() / CLOCK_NS + 300;

	if (keys.token[0] == '\0' ||
	    json_opt_i64(j, "expires_on", &expires, e) < 0 || expires <= 0)
		return err_set(e, ERR_USAGE, "the response has no valid token");
	if (str_has_prefix(l->o.endpoint, "http://"))
		return err_set(e, ERR_USAGE, "an access token requires an "
		               "endpoint with TLS");
	return login_set(l, &keys, expires, e);
}

static int from_machine(struct login *l, struct err *e)
{
	const char *host = env_get("AZURE_POD_IDENTITY_AUTHORITY_HOST");
	const char *id = env_get("AZURE_CLIENT_ID");
	AUTO(file_wipe) struct buf text = BUF_INIT(BUF_MAX_TEXT);
	AUTO_JSON struct json *j = NULL;
	char url[600];
	int status;

	(void)snprintf(url, sizeof(url), "%.300s/metadata/identity/oauth2/token"
	               "?api-version=2018-02-01&resource=" RESOURCE "%s%.40s",
	               host != NULL ? host : LOGIN_METADATA,
	               id != NULL ? "&client_id=" : "", id != NULL ? id : "");
	status = login_ask_metadata(l, "GET", url, "Metadata: true", &text, e);
	if (status < 0)
		return -1;
	if (json_parse_buf(&j, &text, e) == 0 && status == 200)
		return set_token(l, j, "access_token", e);
	return err_set(e, status == 400 ? ERR_USAGE : ERR_REMOTE,
	               "no token for a managed identity: HTTP %d %.300s",
	               status, json_text_at(j, "error_description"));
}

static int from_cli(struct login *l, struct err *e)
{
	AUTO_JSON struct json *j = NULL;

	if (login_run(l, &j, e) == 0)
		return set_token(l, j, "accessToken", e);
	return err_hint(e, "run 'az login', or set " AZURE_KEYS_SAS " or "
	                AZURE_KEYS_KEY);
}

int azure_keys_choose(struct login *l, struct err *e)
{
	const char *account = env_get("AZURE_STORAGE_ACCOUNT");
	const char *variable = env_get(AZURE_KEYS_SAS) != NULL ? AZURE_KEYS_SAS
	                                                       : AZURE_KEYS_KEY;
	struct login_options *o = &l->o;
	char host[64];

	login_default(l, &o->account, account);
	if (o->account == NULL || strlen(o->account) > 24 ||
	    o->account[strspn(o->account, "abcdefghijklmnopqrstuvwxyz"
	                      "0123456789")] != '\0')
		return err_set(e, ERR_USAGE, "set AZURE_STORAGE_ACCOUNT or the "
		               "destination's 'account' to the name of the "
		               "storage account");
	/* An endpoint belongs to one account. */
	if (account == NULL || strcmp(account, o->account) == 0)
		login_default(l, &o->endpoint,
		              env_get("AZURE_STORAGE_SERVICE_ENDPOINT"));
	(void)snprintf(host, sizeof(host), "%.24s.blob.core.windows.net",
	               o->account);
	login_default(l, &o->endpoint, host);
	login_default(l, &o->ca_file, env_get("REQUESTS_CA_BUNDLE"));
	if (o->file != NULL || o->machine) {
		l->fetch = o->file != NULL ? from_file : from_machine;
		return 0;
	}
	if (env_get(variable) != NULL) {
		STR_COPY(l->source, variable);
		l->fetch = from_environment;
		return 0;
	}
	STR_COPY(l->source, "the Azure CLI");
	l->fetch = from_cli;
	return ini_split("az account get-access-token --output json --resource "
	                 RESOURCE, &l->command, e);
}
