/* exec_plugin.h - the exec credential plugin of a kubeconfig.
 *
 * The protocol is client.authentication.k8s.io/v1 or v1beta1, as in client-go.
 * The plugin's standard error is ours, because it may ask the user to log in.
 * Its standard output has the credentials, and never appears in a message. */
#pragma once

#include "util/base/buf.h"
#include "util/base/strvec.h"
#include "util/files/memfile.h"
#include "util/formats/yaml.h"

enum exec_plugin_mode {
	EXEC_PLUGIN_NEVER,
	EXEC_PLUGIN_IF_AVAILABLE,
	EXEC_PLUGIN_ALWAYS,
};

struct exec_plugin {
	struct strvec argv;             /* empty if there is no plugin */
	struct strvec env;              /* NAME=VALUE */
	const char *api_version;
	enum exec_plugin_mode interactive;
	char install_hint[400];
	/* For provideClusterInfo, the caller writes spec.cluster as JSON. */
	struct buf cluster;
};

struct exec_plugin_credentials {
	struct buf token;               /* may be empty */
	struct memfile cert, key;       /* PEM; both or neither are open */
	int64_t expires_ns;             /* wall clock; INT64_MAX: never */
};

/* Fill the zeroed `p` from a user's `exec` map, whose command is at `command`.
 * Invalid settings are ERR_USAGE. Call exec_plugin_close() even on failure. */
int exec_plugin_read(struct exec_plugin *p, const struct yaml_node *exec,
                     const char *command, struct err *e) MUST_USE;
void exec_plugin_close(struct exec_plugin *p);

/* Run the plugin, which blocks for up to WAIT_PROGRAM. Fails with ERR_USAGE if
 * it is not installed or lacks a terminal, and with ERR_REFUSED if it returns
 * no valid credentials. Call exec_plugin_forget() even on failure. */
int exec_plugin_run(const struct exec_plugin *p,
                    struct exec_plugin_credentials *out,
                    struct err *e) MUST_USE;
void exec_plugin_forget(struct exec_plugin_credentials *c);
