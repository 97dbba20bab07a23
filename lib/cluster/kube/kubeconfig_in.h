/* kubeconfig_in.h - reading the server and credentials from a kubeconfig.
 *
 * The rules are those of client-go. Settings that Lifeboat cannot honour, such
 * as auth providers and impersonation, are refused. No program is run. */
#pragma once

#include "cluster/kube/exec_plugin.h"
#include "util/base/buf.h"
#include "util/files/memfile.h"

/* A certificate or key. Embedded data is kept in memory, as base64. */
struct kubeconfig_in_pem {
	char path[PATH_MAX];            /* "" if there is none */
	struct memfile data;
};

struct kubeconfig_in {
	char context[256];
	char server[1024];              /* https URL without a trailing slash */
	struct kubeconfig_in_pem ca, cert, key;
	bool insecure;                  /* insecure-skip-tls-verify */
	char server_name[256];          /* tls-server-name, or "" */
	struct buf proxy;               /* proxy-url; may contain a password */
	struct buf token;
	/* Not set if the user also has a token or a certificate. */
	struct exec_plugin plugin;
	char user_file[PATH_MAX];       /* the file that defines the user */
	char node_file[PATH_MAX];       /* the admin.conf chosen, or "" */
};

/* Read the context `context`, or the current one if that is NULL. If `file` is
 * NULL, use the files in $KUBECONFIG or else ~/.kube/config, as kubectl does.
 * If neither is there, root uses the node's admin.conf below distro_root().
 * Invalid and unsupported files are ERR_USAGE. Call kubeconfig_in_close() even
 * on failure. */
int kubeconfig_in_read(struct kubeconfig_in *k, const char *file,
                       const char *context, struct err *e) MUST_USE;
void kubeconfig_in_close(struct kubeconfig_in *k);
