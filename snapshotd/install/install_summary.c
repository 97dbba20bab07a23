/* install_summary.c - prints the files to keep, and the commands to use. */
#include "snapshotd/install/install_summary.h"

#include "backup/store/store_url.h"
#include "util/age/age_identity.h"
#include "util/base/env.h"
#include "util/base/shell_quote.h"
#include "util/cli/cli_json.h"
#include "util/formats/jsonout.h"

/* Each function below adds to the list, and to the words that locate the
 * backups.  A space precedes each word in the buffers. */
struct summary {
	struct strvec list;
	struct buf variables, arguments;
	struct buf rebuild, drill;
};

static void summary_clear(struct summary *m)
{
	strvec_clear(&m->list);
	buf_close(&m->variables);
	buf_close(&m->arguments);
	buf_close(&m->rebuild);
	buf_close(&m->drill);
}

/* A `prefix` such as "NAME=" sets a variable. */
static void add_word(struct summary *m, const char *prefix, const char *value)
{
	struct buf *words = strchr(prefix, '=') != NULL ? &m->variables
	                                                : &m->arguments;

	if (value == NULL)
		return;
	buf_printf(words, " %s", prefix);
	shell_quote(words, value);
}

/* The command must work in any directory. */
static void add_file(struct summary *m, const char *prefix, const char *what,
                     const char *path)
{
	char real[PATH_MAX];

	if (path == NULL)
		return;
	if (realpath(path, real) != NULL)
		path = real;
	strvec_add(&m->list, "%s: %s", what, path);
	if (prefix != NULL)
		add_word(m, prefix, path);
}

static void add_credentials(struct summary *m, const struct daemon_request *r,
                            bool uses_config)
{
	const char *file = strvec_get(&r->destination, "credentials_file");
	const char *variable = "AWS_SHARED_CREDENTIALS_FILE=";

	if (file != NULL && uses_config) {
		add_file(m, NULL, "the S3 credentials", file);
	} else if (file != NULL) {
		add_file(m, variable, "the S3 credentials", file);
		/* An SSO or role profile would take precedence. */
		add_word(m, "AWS_CONFIG_FILE=", "/dev/null");
		add_word(m, "AWS_PROFILE=", "default");
	} else if (r->credentials.len == 0 ||
	           env_get("AWS_SECRET_ACCESS_KEY") != NULL) {
		strvec_add(&m->list, "S3 credentials, to be set in "
		           "AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY");
	} else {
		file = env_get("AWS_SHARED_CREDENTIALS_FILE");
		if (file == NULL)
			strvec_add(&m->list, "the S3 credentials: ~/.aws");
		add_file(m, variable, "the S3 credentials", file);
		add_word(m, "AWS_CONFIG_FILE=", env_get("AWS_CONFIG_FILE"));
		add_word(m, "AWS_PROFILE=", env_get("AWS_PROFILE"));
		add_word(m, "AWS_DEFAULT_PROFILE=",
		         env_get("AWS_DEFAULT_PROFILE"));
	}
}

static void add_access(struct summary *m, const struct daemon_request *r,
                       const char *url, bool uses_config)
{
	const struct strvec *keys = &r->destination;
	const char *proxy = strvec_get(keys, "proxy");
	const bool azure = store_url_is_azure(url);

	if (!store_url_is_bucket(url)) {
		strvec_add(&m->list, "access to %s", url);
		return;
	}
	/* The operator's file may leave these settings to the environment. */
	add_word(m, azure ? "AZURE_STORAGE_SERVICE_ENDPOINT="
	                  : "AWS_ENDPOINT_URL_S3=",
	         strvec_get(keys, "endpoint"));
	add_word(m, "AWS_REGION=", strvec_get(keys, "region"));
	add_word(m, "AZURE_STORAGE_ACCOUNT=", strvec_get(keys, "account"));
	add_file(m, azure ? "REQUESTS_CA_BUNDLE=" : "AWS_CA_BUNDLE=",
	         azure ? "the CA of the endpoint" : "the CA of the S3 service",
	         strvec_get(keys, "ca"));
	if (!azure)
		add_credentials(m, r, uses_config);
	else if (uses_config)
		add_file(m, NULL, "the Azure credentials",
		         strvec_get(keys, "credentials_file"));
	else
		strvec_add(&m->list, "Azure credentials: 'az login', "
		           "AZURE_STORAGE_SAS_TOKEN or AZURE_STORAGE_KEY");
	if (proxy == NULL || strcmp(proxy, PROXY_OFF) == 0)
		return;
	if (uses_config) {
		add_file(m, NULL, "the proxy password",
		         strvec_get(keys, "proxy_password_file"));
		strvec_add(&m->list, "access to the proxy; without it, remove "
		           "'proxy' and 'proxy_password_file' from the "
		           "configuration");
	} else {
		strvec_add(&m->list, "HTTPS_PROXY, on a machine that cannot "
		           "reach the bucket directly");
	}
}

static void add_keys(struct summary *m, const struct daemon_request *r,
                     const struct install_flags *f)
{
	const size_t before = m->arguments.len;
	const char *identity = f->identity;
	char path[PATH_MAX];

	add_file(m, "--identity ", "the age key", f->key_file);
	while (age_identity_next(&identity, path))
		if (!age_identity_is_stream(path))
			add_file(m, "--identity ", "the age key", path);
	if (m->arguments.len > before ||
	    (r->recipients.len == 0 && settings_node_files(&f->settings) ==
	     SETTINGS_NODE_FILES_PLAINTEXT))
		return;
	strvec_add(&m->list, "KEY_FILE, the age key for %s",
	           r->recipients.len > 0 ? r->recipients.data
	                                 : "the configured recipients");
	add_word(m, "--identity ", "KEY_FILE");
}

static void compose(const struct summary *m, const char *command,
                    struct buf *out)
{
	buf_append(out, m->variables.data, m->variables.len);
	buf_printf(out, " lifeboat %s", command);
	buf_append(out, m->arguments.data, m->arguments.len);
}

static void add_commands(struct summary *m, const struct install_input *in,
                         const struct install_flags *f, const char *url)
{
	const char *hosts = f->ssh;
	const bool uses_config = in->is_configured && hosts != NULL;

	add_access(m, &in->request, url, uses_config);
	add_word(m, "", url);
	if (uses_config)
		add_file(m, "--config ", "the configuration",
		         f->settings.config_read);
	add_keys(m, &in->request, f);
	if (in->request.signers.len > 0)
		add_word(m, "--signer ", in->request.signers.data);
	compose(m, "snapshot drill --destination", &m->drill);
	add_word(m, "--ssh ", hosts != NULL ? hosts : "HOSTS");
	if (settings_node_files(&f->settings) != SETTINGS_NODE_FILES_OFF)
		compose(m, "restore rebuild", &m->rebuild);
	if (hosts == NULL)
		strvec_add(&m->list, "HOSTS, the control plane nodes, "
		           "separated by commas");
}

static int print_text(const struct summary *m, struct err *e)
{
	struct buf text = BUF_INIT(BUF_MAX_TEXT);

	buf_puts(&text, "\nKeep these off the cluster; a recovery needs "
	         "them:\n");
	for (size_t i = 0; i < m->list.count; i++)
		buf_printf(&text, "  - %s\n", m->list.list[i]);
	if (m->rebuild.len > 0)
		buf_printf(&text, "\nIf all control plane nodes of a kubeadm "
		           "cluster are lost, run:\n %s\n", m->rebuild.data);
	if (m->drill.len > 0)
		buf_printf(&text, "\nTo test the backups, put the cluster's "
		           "etcd in PATH, and run:\n %s\n", m->drill.data);
	return cli_print(&text, e);
}

static int print_json(const struct summary *m, struct err *e)
{
	struct buf line;
	struct jsonout o = cli_json_begin(&line);

	jsonout_str(&o, "event", "recovery");
	jsonout_strings(&o, "keep", &m->list);
	if (m->rebuild.len > 0)
		jsonout_str(&o, "rebuild", m->rebuild.data + 1);
	if (m->drill.len > 0)
		jsonout_str(&o, "drill", m->drill.data + 1);
	return cli_json_print(&o, e);
}

int install_summary_print(const struct install_input *in,
                          const struct install_flags *f, struct err *e)
{
	const char *url = strvec_get(&in->request.destination, "url");
	AUTO(summary_clear) struct summary m = {
		.list = STRVEC_INIT,
		.variables = BUF_INIT(BUF_MAX_TEXT),
		.arguments = BUF_INIT(BUF_MAX_TEXT),
		.rebuild = BUF_INIT(BUF_MAX_TEXT),
		.drill = BUF_INIT(BUF_MAX_TEXT),
	};

	if (url == NULL && in->request.recipients.len == 0)
		return 0;
	if (url != NULL)
		add_commands(&m, in, f, url);
	else
		add_keys(&m, &in->request, f);
	if (settings_node_files(&f->settings) == SETTINGS_NODE_FILES_OFF)
		strvec_add(&m.list, "your own copy of /etc/kubernetes, "
		           "because node files are not saved");
	if (buf_check(&m.variables, e) < 0 || buf_check(&m.arguments, e) < 0 ||
	    buf_check(&m.rebuild, e) < 0 || buf_check(&m.drill, e) < 0 ||
	    strvec_check(&m.list, e) < 0)
		return -1;
	return f->json ? print_json(&m, e) : print_text(&m, e);
}
