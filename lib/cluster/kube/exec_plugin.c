/* exec_plugin.c - the exec credential plugin of a kubeconfig. */
#include "cluster/kube/exec_plugin.h"

#include "cluster/config/config.h"
#include "util/base/shown.h"
#include "util/base/str.h"
#include "util/base/wait.h"
#include "util/files/file.h"
#include "util/formats/json.h"
#include "util/formats/jsonout.h"
#include "util/net/url.h"
#include "util/process/foreground.h"

#define V1 "client.authentication.k8s.io/v1"
#define V1BETA1 V1 "beta1"

/* ---- settings ---- */

static int read_version(struct exec_plugin *p, const struct yaml_node *exec,
                        struct err *e)
{
	static const char *const modes[] = {
		[EXEC_PLUGIN_NEVER] = "Never",
		[EXEC_PLUGIN_IF_AVAILABLE] = "IfAvailable",
		[EXEC_PLUGIN_ALWAYS] = "Always",
	};
	const char *version = config_text_in(exec, "apiVersion", ""), *mode;
	const bool beta = strcmp(version, V1BETA1) == 0;

	if (!beta && strcmp(version, V1) != 0)
		return err_set(e, ERR_USAGE, "'apiVersion' must be " V1 " or "
		               V1BETA1);
	p->api_version = beta ? V1BETA1 : V1;
	mode = config_text_in(exec, "interactiveMode",
	                      beta ? modes[EXEC_PLUGIN_IF_AVAILABLE] : "");
	for (size_t i = 0; i < COUNT(modes); i++)
		if (strcmp(mode, modes[i]) == 0) {
			p->interactive = (enum exec_plugin_mode)i;
			return 0;
		}
	return err_set(e, ERR_USAGE, "'interactiveMode' must be Never, "
	               "IfAvailable or Always");
}

static bool is_list_of(const struct yaml_node *list, enum yaml_kind kind)
{
	if (list == NULL || yaml_is_null(list))
		return true;
	for (const struct yaml_node *n = list->first; n != NULL; n = n->next)
		if (n->kind != kind)
			return false;
	return list->kind == YAML_LIST;
}

int exec_plugin_read(struct exec_plugin *p, const struct yaml_node *exec,
                     const char *command, struct err *e)
{
	const char *hint = config_text_in(exec, "installHint", "");
	const struct yaml_node *n;

	p->cluster = (struct buf)BUF_INIT(BUF_MAX_TEXT);
	if (command[0] == '\0')
		return err_set(e, ERR_USAGE, "'command' is required");
	if (read_version(p, exec, e) < 0)
		return -1;
	if (!is_list_of(yaml_get(exec, "args"), YAML_SCALAR))
		return err_set(e, ERR_USAGE, "'args' must be a list of "
		               "strings");
	if (!is_list_of(yaml_get(exec, "env"), YAML_MAP))
		return err_set(e, ERR_USAGE, "'env' must be a list of maps, "
		               "such as {name: A, value: b}");
	strvec_add(&p->argv, "%s", command);
	for (n = yaml_first(exec, "args"); n != NULL; n = n->next)
		strvec_add(&p->argv, "%s", yaml_is_null(n) ? "" : n->text);
	for (n = yaml_first(exec, "env"); n != NULL; n = n->next) {
		const char *name = config_text_in(n, "name", "");

		if (name[0] == '\0')
			return err_set(e, ERR_USAGE, "each entry of 'env' "
			               "needs a 'name'");
		strvec_set(&p->env, name, "%s", config_text_in(n, "value", ""));
	}
	str_copy_upto(p->install_hint, sizeof(p->install_hint), hint,
	              strlen(hint));
	if (strvec_check(&p->argv, e) < 0)
		return -1;
	return strvec_check(&p->env, e);
}

void exec_plugin_close(struct exec_plugin *p)
{
	strvec_clear(&p->argv);
	strvec_clear(&p->env);
	buf_close(&p->cluster);
}

/* ---- the request ---- */

/* Add a NAME=VALUE entry unless `env` already has that name. */
static void add_default(struct strvec *env, const char *entry)
{
	const size_t len = strcspn(entry, "=") + 1;

	for (size_t i = 0; i < env->count; i++)
		if (strncmp(env->list[i], entry, len) == 0)
			return;
	strvec_add(env, "%s", entry);
}

static int build_environment(const struct exec_plugin *p, bool interactive,
                             struct strvec *env, struct err *e)
{
	AUTO(buf_close) struct buf info = BUF_INIT(BUF_MAX_RPC);
	struct jsonout o = JSONOUT_INIT(&info, 0);

	jsonout_object(&o, NULL);
	jsonout_str(&o, "kind", "ExecCredential");
	jsonout_str(&o, "apiVersion", p->api_version);
	jsonout_object(&o, "spec");
	if (p->cluster.len > 0)
		jsonout_raw(&o, "cluster", p->cluster.data);
	jsonout_bool(&o, "interactive", interactive);
	jsonout_end(&o);
	jsonout_end(&o);
	if (buf_check(&info, e) < 0)
		return -1;
	strvec_add(env, "KUBERNETES_EXEC_INFO=%s", info.data);
	for (size_t i = 0; i < p->env.count; i++)
		add_default(env, p->env.list[i]);
	for (char **entry = environ; *entry != NULL; entry++)
		add_default(env, *entry);
	return strvec_check(env, e);
}

/* ---- the response ---- */

static int read_expiry(const struct json *status, int64_t *out_ns,
                       struct err *e)
{
	const char *text = json_text_at(status, "expirationTimestamp");

	/* Go's zero time means "never", and so does a year that nanoseconds
	 * cannot express. */
	if (json_find(status, "expirationTimestamp") == NULL ||
	    str_has_prefix(text, "0001-") || strtol(text, NULL, 10) >= 2262)
		return 0;
	if (clock_parse(text, out_ns, e) == 0)
		return 0;
	return err_set(e, ERR_REFUSED, "returned an invalid "
	               "expirationTimestamp");
}

static int read_status(const struct json *status,
                       struct exec_plugin_credentials *out, struct err *e)
{
	const char *token = json_text_at(status, "token");
	const char *cert = json_text_at(status, "clientCertificateData");
	const char *key = json_text_at(status, "clientKeyData");

	if ((cert[0] == '\0') != (key[0] == '\0'))
		return err_set(e, ERR_REFUSED, "returned only one of "
		               "clientCertificateData and clientKeyData");
	if (token[0] == '\0' && cert[0] == '\0')
		return err_set(e, ERR_REFUSED, "returned neither a token nor a "
		               "client certificate");
	/* The token becomes part of an HTTP header. */
	if (!url_is_one_word(token))
		return err_set(e, ERR_REFUSED, "returned an invalid token");
	buf_puts(&out->token, token);
	if (cert[0] != '\0' &&
	    (memfile_open(&out->cert, cert, strlen(cert), e) < 0 ||
	     memfile_open(&out->key, key, strlen(key), e) < 0))
		return -1;
	if (read_expiry(status, &out->expires_ns, e) < 0)
		return -1;
	return buf_check(&out->token, e);
}

static int read_response(const struct exec_plugin *p, const struct buf *text,
                         struct exec_plugin_credentials *out, struct err *e)
{
	AUTO_JSON struct json *j = NULL;

	if (text->len == 0)
		return err_set(e, ERR_REFUSED, "printed no credentials");
	if (json_parse_buf(&j, text, e) < 0)
		return err_set(e, ERR_REFUSED, "did not print valid JSON");
	if (json_is_text(j, "apiVersion", p->api_version) &&
	    (json_find(j, "kind") == NULL ||
	     json_is_text(j, "kind", "ExecCredential")))
		return read_status(json_member(j, "status"), out, e);
	return err_set(e, ERR_REFUSED, "did not return an ExecCredential of "
	               "%s, which the kubeconfig specifies", p->api_version);
}

/* ---- running ---- */

static int explain(const struct exec_plugin *p, struct err *e)
{
	const struct err cause = *e;
	const bool missing = cause.kind == ERR_MISSING;

	if (cause.kind == ERR_STOPPED)
		return -1;
	/* Callers take ERR_MISSING for an object that does not exist. */
	(void)err_set(e, missing ? ERR_USAGE : cause.kind,
	              "exec credential plugin '%.200s' %.200s",
	              SHOWN_NAME(p->argv.list[0]), cause.text);
	if (missing && p->install_hint[0] != '\0')
		return err_hint(e, "%s", SHOWN_LINES(p->install_hint));
	return err_hint(e, "%s, or pass another --kubeconfig",
	                missing ? "install it"
	                : "check the login with 'kubectl version'");
}

int exec_plugin_run(const struct exec_plugin *p,
                    struct exec_plugin_credentials *out, struct err *e)
{
	AUTO(strvec_clear) struct strvec env = STRVEC_INIT;
	AUTO(file_wipe) struct buf text = BUF_INIT(BUF_MAX_TEXT);
	const struct foreground f = {
		.argv = &p->argv, .env = &env,
		.shares_input = p->interactive != EXEC_PLUGIN_NEVER &&
		                isatty(STDIN_FILENO),
		.timeout_ms = wait_ms(WAIT_PROGRAM),
	};

	*out = (struct exec_plugin_credentials){
		.token = BUF_INIT(BUF_MAX_TEXT), .expires_ns = INT64_MAX,
		.cert = MEMFILE_INIT, .key = MEMFILE_INIT,
	};
	if (p->interactive == EXEC_PLUGIN_ALWAYS && !f.shares_input)
		return err_set(e, ERR_USAGE, "the exec credential plugin has "
		               "'interactiveMode: Always', but standard input "
		               "is not a terminal");
	if (build_environment(p, f.shares_input, &env, e) < 0)
		return -1;
	if (foreground_run(&f, &text, e) < 0 ||
	    read_response(p, &text, out, e) < 0)
		return explain(p, e);
	return 0;
}

void exec_plugin_forget(struct exec_plugin_credentials *c)
{
	file_wipe(&c->token);
	memfile_close(&c->cert);
	memfile_close(&c->key);
}
