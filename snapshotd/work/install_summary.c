/* install_summary.c - prints the files to keep, and the commands to use. */
#include "snapshotd/work/install_summary.h"

#include <stdlib.h>
#include <string.h>

#include "backup/store/store_url.h"
#include "util/age/age_identity.h"
#include "util/base/env.h"
#include "util/base/shell_quote.h"

/* Each function below adds to the list, and to the command. */
struct summary {
	struct buf list, command;
	/* The lengths of the command's variables, and of all but --ssh. */
	size_t variables_len, source_len;
};

#define REBUILD " lifeboat restore rebuild"

static void add_word(struct summary *m, const char *prefix, const char *value)
{
	if (value == NULL)
		return;
	buf_printf(&m->command, " %s", prefix);
	shell_quote(&m->command, value);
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
	buf_printf(&m->list, "  - %s: %s\n", what, path);
	if (prefix != NULL)
		add_word(m, prefix, path);
}

static void add_credentials(struct summary *m, const struct daemon_request *r,
                            _Bool uses_config)
{
	const char *file = strvec_get(&r->destination, "credentials_file");
	const char *variable = "AWS_SHARED_CREDENTIALS_FILE=";

	if (file != NULL) {
		add_file(m, uses_config ? NULL : variable, "the S3 credentials",
		         file);
	} else if (r->credentials.len == 0 ||
	           env_get("AWS_SECRET_ACCESS_KEY") != NULL) {
		buf_puts(&m->list, "  - S3 credentials, to be set in "
		         "AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY\n");
	} else {
		file = env_get("AWS_SHARED_CREDENTIALS_FILE");
		if (file == NULL)
			buf_puts(&m->list, "  - the S3 credentials: ~/.aws\n");
		add_file(m, variable, "the S3 credentials", file);
		add_word(m, "AWS_CONFIG_FILE=", env_get("AWS_CONFIG_FILE"));
		add_word(m, "AWS_PROFILE=", env_get("AWS_PROFILE"));
		add_word(m, "AWS_DEFAULT_PROFILE=",
		         env_get("AWS_DEFAULT_PROFILE"));
	}
}

static void add_access(struct summary *m, const struct daemon_request *r,
                       const char *url, _Bool uses_config)
{
	const struct strvec *keys = &r->destination;

	if (!store_url_is_bucket(url)) {
		buf_printf(&m->list, "  - access to %s\n", url);
		return;
	}
	/* The operator's file may leave these three to the environment. */
	add_word(m, "AWS_ENDPOINT_URL_S3=", strvec_get(keys, "endpoint"));
	add_word(m, "AWS_REGION=", strvec_get(keys, "region"));
	add_file(m, "AWS_CA_BUNDLE=", "the CA of the S3 service",
	         strvec_get(keys, "ca"));
	add_credentials(m, r, uses_config);
}

static void add_keys(struct summary *m, const struct daemon_request *r,
                     const struct settings *s)
{
	const size_t before = m->command.len;
	const char *identity = s->identity;
	char path[PATH_MAX];

	add_file(m, "--identity ", "the age key", s->install.key_file);
	while (age_identity_next(&identity, path))
		if (!age_identity_is_stream(path))
			add_file(m, "--identity ", "the age key", path);
	if (m->command.len > before ||
	    (r->recipients.len == 0 &&
	     settings_node_files(s) == SETTINGS_NODE_FILES_PLAINTEXT))
		return;
	buf_printf(&m->list, "  - KEY_FILE, the age key for %s\n",
	           r->recipients.len > 0 ? r->recipients.data
	                                 : "the configured recipients");
	add_word(m, "--identity ", "KEY_FILE");
}

static void add_command(struct summary *m, const struct install_input *in,
                        const struct settings *s, const char *url)
{
	const char *hosts = s->install.ssh;
	const _Bool uses_config = in->is_configured && hosts != NULL;

	add_access(m, &in->request, url, uses_config);
	m->variables_len = m->command.len;
	buf_puts(&m->command, REBUILD);
	add_word(m, "", url);
	if (uses_config)
		add_file(m, "--config ", "the configuration", s->config_read);
	add_keys(m, &in->request, s);
	m->source_len = m->command.len;
	add_word(m, "--ssh ", hosts != NULL ? hosts : "HOSTS");
	if (hosts == NULL)
		buf_puts(&m->list, "  - HOSTS, the control plane nodes, "
		         "separated by commas\n");
}

/* A drill reads the same source as a rebuild. */
static void add_drill(struct summary *m)
{
	const size_t source = m->variables_len + strlen(REBUILD);

	buf_printf(&m->list, "\nTo test the backups, put the cluster's etcd in "
	           "PATH, and run:\n %.*s lifeboat snapshot drill "
	           "--destination%.*s\n", (int)m->variables_len,
	           m->command.data, (int)(m->source_len - source),
	           m->command.data + source);
}

int install_summary_print(const struct install_input *in,
                          const struct settings *s, struct err *e)
{
	const char *url = strvec_get(&in->request.destination, "url");
	struct summary m = {
		.list = BUF_INIT(BUF_MAX_TEXT),
		.command = BUF_INIT(BUF_MAX_TEXT),
	};

	if (url == NULL && in->request.recipients.len == 0)
		return 0;
	buf_puts(&m.list, "\nKeep these off the cluster; a recovery needs "
	         "them:\n");
	if (url != NULL)
		add_command(&m, in, s, url);
	else
		add_keys(&m, &in->request, s);
	if (settings_node_files(s) == SETTINGS_NODE_FILES_OFF)
		buf_puts(&m.list, "  - your own copy of /etc/kubernetes, "
		         "because node files are not saved\n");
	else if (url != NULL && !m.command.failed)
		buf_printf(&m.list, "\nIf all control plane nodes of a kubeadm "
		           "cluster are lost, run:\n %s\n", m.command.data);
	if (url != NULL && !m.command.failed)
		add_drill(&m);
	m.list.failed |= m.command.failed;
	buf_close(&m.command);
	return cli_print(&m.list, e);
}
