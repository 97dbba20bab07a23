/* kubeconfig.c - render kubeconfig files from the cluster state. */
#include "cluster/certs/kubeconfig.h"

#include "cluster/certs/ca_rotate.h"
#include "cluster/certs/pki.h"
#include "cluster/certs/state_file.h"
#include "cluster/config/nginx_conf.h"
#include "util/base/base64.h"
#include "util/files/atomic_file.h"
#include "util/files/file.h"
#include "util/formats/yamlout.h"

static void write_data(struct buf *out, const char *key, const struct buf *text)
{
	buf_printf(out, "    %s: ", key);
	base64_encode(out, text->data, text->len, false);
	buf_puts(out, "\n");
}

/* Append the URL of the API server. */
static int find_server(const struct config *c, struct buf *out, struct err *e)
{
	char host[CONFIG_URL_HOST], address[CONFIG_URL_HOST + 16];
	size_t i = 0;

	if (nginx_conf_wanted(c)) {
		nginx_conf_address(c, address);
		buf_printf(out, "https://%s", address);
		return buf_check(out, e);
	}
	while (i < c->count && (c->nodes[i].roles & CONFIG_CONTROL) == 0)
		i++;
	if (i == c->count)
		return err_set(e, ERR_USAGE,
		               "no node has the controlplane role");
	config_url_host(c->nodes[i].address, host);
	buf_printf(out, "https://%s:6443", host);
	return buf_check(out, e);
}

static void write_cluster(struct buf *out, const char *name, const char *server,
                          const struct cert_pair *ca)
{
	yamlout_line(out, "- name", name);
	yamlout_line(out, "  cluster:\n    server", server);
	write_data(out, "certificate-authority-data", &ca->cert);
}

int kubeconfig_print(const struct state *s, const struct kubeconfig_target *w,
                     struct buf *out, struct err *e)
{
	const struct cert_pair *ca = state_get(s, PKI_CA);

	if (ca == NULL)
		return err_set(e, ERR_MISSING, "the state file has no "
		               "certificate '" PKI_CA "'");
	buf_puts(out, "apiVersion: v1\nkind: Config\nclusters:\n");
	write_cluster(out, w->cluster, w->server, ca);
	/* kubeadm prefers an unnamed cluster when it prints a join command.
	 * Clients ignore it, because no context refers to it. */
	if (w->join_server != NULL && w->join_server[0] != '\0')
		write_cluster(out, "", w->join_server, ca);
	yamlout_line(out, "users:\n- name", w->user);
	buf_puts(out, "  user:\n");
	write_data(out, "client-certificate-data", &w->pair->cert);
	write_data(out, "client-key-data", &w->pair->key);
	yamlout_line(out, "contexts:\n- name", w->cluster);
	yamlout_line(out, "  context:\n    cluster", w->cluster);
	yamlout_line(out, "    user", w->user);
	yamlout_line(out, "current-context", w->cluster);
	return buf_check(out, e);
}

static int print(const struct config *c, const struct state *s,
                 const char *user, const struct cert_pair *pair,
                 struct buf *out, struct err *e)
{
	AUTO(buf_close) struct buf server = BUF_INIT(BUF_MAX_LINE);
	int rc = find_server(c, &server, e);
	const struct kubeconfig_target w = {
		.cluster = config_text(c, "cluster_name"),
		.server = server.data, .user = user, .pair = pair,
	};

	return rc < 0 ? -1 : kubeconfig_print(s, &w, out, e);
}

int kubeconfig_admin(const struct config *c, const struct state *s,
                     struct buf *out, struct err *e)
{
	const struct cert_pair *admin = state_get(s, "kube-admin");
	AUTO(buf_close) struct buf user = BUF_INIT(BUF_MAX_LINE);

	if (admin == NULL)
		return err_set(e, ERR_MISSING, "the state file has no "
		               "certificate 'kube-admin'");
	buf_printf(&user, "kube-admin-%s", config_text(c, "cluster_name"));
	if (buf_check(&user, e) < 0)
		return -1;
	return print(c, s, user.data, admin, out, e);
}

int kubeconfig_issue(const struct config *c, const struct state *s,
                     const struct kubeconfig_user *p, struct buf *out,
                     struct err *e)
{
	const struct cert_spec w = {
		.name = p->user, .groups = p->groups, .client = true,
		.key = p->key, .from = p->from, .until = p->until,
	};
	const struct cert_pair *ca = state_get(s, PKI_CA);
	AUTO(cert_pair_clear) struct cert_pair pair = CERT_PAIR_INIT;

	if (ca == NULL || ca->key.len == 0)
		return err_set(e, ERR_MISSING,
		               "the state file has no private key for '" PKI_CA
		               "', which signs user certificates");
	if (cert_issue(&w, ca, &pair, e) < 0)
		return -1;
	ca_rotate_add_cross_cert(s, PKI_CA, p->from, &pair.cert);
	return print(c, s, p->user, &pair, out, e);
}

/* This file is generated from the state, and is not the user's own
 * kubeconfig. */
int kubeconfig_admin_write(const char *file, const struct config *c,
                           const struct state *s, struct err *e)
{
	AUTO(file_wipe) struct buf text = BUF_INIT(BUF_MAX_TEXT);
	char path[STATE_FILE_PATH];

	if (state_file_admin_path(file, path, e) < 0 ||
	    kubeconfig_admin(c, s, &text, e) < 0)
		return -1;
	if (file_has_text(path, &text))
		return 0;
	return atomic_file_save(path, &text, 0600, true, e);
}
