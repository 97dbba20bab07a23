/* export_steps.c - the commands that restore an exported snapshot. */
#include "restore/cmd/export_steps.h"

#include "backup/query/cluster_origin.h"
#include "db/distro/distro.h"
#include "db/distro/rancher_server.h"
#include "restore/cmd/data_dir_steps.h"
#include "util/base/shell_quote.h"
#include "util/base/shown.h"
#include "util/base/str.h"

struct tool {
	enum cluster_origin origin;
	const char *name, *program;
	void (*write)(const char *program, const struct export_steps *s,
	              struct buf *out);
};

static void write_etcd(const char *program, const struct export_steps *s,
                       struct buf *out)
{
	buf_printf(out, "  # Stop all API servers and etcd members. Then run "
	           "this on each member,\n"
	           "  # with its own NAME and PEER_URL. ALL_MEMBERS is "
	           "NAME=PEER_URL,... and\n"
	           "  # NEW_TOKEN is any new text, both the same everywhere. "
	           "For etcd 3.4, use etcdctl.\n"
	           "  %s snapshot restore ", program);
	shell_quote(out, s->file);
	buf_puts(out, " \\\n"
	         "    --data-dir /var/lib/etcd-restored --name \"$NAME\" \\\n"
	         "    --initial-advertise-peer-urls \"$PEER_URL\" \\\n"
	         "    --initial-cluster \"$ALL_MEMBERS\" "
	         "--initial-cluster-token \"${NEW_TOKEN:?}\"\n"
	         "  # Start each member with the new data directory, then the "
	         "API servers.\n"
	         "  # Then restart the kubelet on every node.\n");
}

/* A reset without a label erases the whole disk, and one without a node applies
 * to the default nodes, so the shell must refuse empty variables. */
static void write_talos(const char *program, const struct export_steps *s,
                        struct buf *out)
{
	buf_printf(out, "  # First copy this file and all backups to a machine "
	           "outside the cluster.\n"
	           "  # For each control plane NODE, list the volumes:\n"
	           "  %s -n \"${NODE:?}\" get volumestatus\n"
	           "  # If ETCD is listed as a partition, set LABEL=ETCD. "
	           "Otherwise set\n"
	           "  # LABEL=EPHEMERAL, which erases all of /var, including "
	           "local volumes.\n"
	           "  %s -n \"${NODE:?}\" reset --graceful=false --reboot \\\n"
	           "    --system-labels-to-wipe=\"${LABEL:?}\"\n"
	           "  # When etcd is in the state Preparing on all of them, "
	           "for one NODE:\n"
	           "  %s -n \"${NODE:?}\" bootstrap --recover-from=", program,
	           program, program);
	shell_quote(out, s->file);
	buf_puts(out, "\n");
}

/* The script notices a missing archive only after it has stopped etcd.  The
 * steps around it differ between releases. */
static void write_openshift(const char *program, const struct export_steps *s,
                            struct buf *out)
{
	buf_printf(out, "  # %s also needs static_kuberesources_*.tar.gz, "
	           "which Lifeboat\n"
	           "  # does not save. BACKUP is a directory from "
	           "cluster-backup.sh of the same\n"
	           "  # release, with the same encryption keys. Do not "
	           "continue without one.\n"
	           "  mkdir -m 700 openshift-restore &&\n"
	           "  cp \"${BACKUP:?}\"/static_kuberesources_*.tar.gz "
	           "openshift-restore/ &&\n  cp ", program);
	shell_quote(out, s->file);
	buf_puts(out, " openshift-restore/snapshot_lifeboat.db\n"
	         "  # Use that directory to restore a previous cluster state, "
	         "as the manual of\n  # your OpenShift release describes.\n");
}

/* A k3s or RKE2 server. */
struct server {
	struct rancher_server is;
	bool is_rke2;
	bool is_local;                  /* the settings are this host's */
};

/* ---- this host's settings ---- */

static int read_settings(struct server *v, struct err *e)
{
	struct distro_etcd d;
	int rc = distro_find(NULL, &d, e);

	if (rc != 1 || strcasecmp(d.distribution, v->is.program) != 0)
		return rc < 0 ? -1 : 0;
	rc = rancher_server_read(&v->is, distro_root(NULL), e);
	v->is_local = rc == 1;
	return rc;
}

/* A command in a shell gets none of the service's flags.  Repeat those that
 * hold no secret, and only name the others in `unknown`. */
static void copy_flags(const struct strvec *args, struct buf *command,
                       struct buf *unknown)
{
	static const char unwanted[] = "server s cluster-init token t "
		"token-file data-dir d";
	static const char harmless[] = "config c node-name node-ip i "
		"node-external-ip advertise-address advertise-port "
		"bind-address https-listen-port tls-san cluster-cidr "
		"service-cidr cluster-dns cluster-domain flannel-backend "
		"flannel-iface cni disable profile write-kubeconfig-mode "
		"secrets-encryption secrets-encryption-provider";
	char name[64];

	for (size_t i = 0; i < args->count; i++) {
		const char *word = args->list[i], *value = args->list[i + 1];
		const char *bare = word + strspn(word, "-");
		const bool joined = strchr(word, '=') != NULL;

		if (bare == word)
			continue;
		str_copy_upto(name, sizeof(name), bare, strcspn(bare, "="));
		/* A token may begin with a dash. */
		if (joined || value == NULL || (value[0] == '-' &&
		    !str_list_has("token t agent-token", " ", name) &&
		    !str_has_suffix(name, "-key")))
			value = NULL;
		i += value != NULL;
		if (str_list_has(unwanted, " ", name) ||
		    str_has_prefix(name, "etcd-s3"))
			continue;
		if ((joined || value != NULL) &&
		    !str_list_has(harmless, " ", name)) {
			buf_printf(unknown, " --%s", SHOWN_NAME(name));
			continue;
		}
		buf_puts(command, " \\\n    ");
		shell_quote(command, word);
		if (value != NULL) {
			buf_puts(command, " ");
			shell_quote(command, value);
		}
	}
}

static void name_variables(const struct server *v, struct buf *unknown)
{
	const char *prefix = v->is.env_prefix;
	char name[64];

	for (size_t i = 0; i < v->is.unit.env.count; i++) {
		const char *rest =
			str_skip_prefix(v->is.unit.env.list[i], prefix);

		if (rest == NULL)
			continue;
		str_copy_upto(name, sizeof(name), rest, strcspn(rest, "="));
		if (!str_list_has("URL TOKEN TOKEN_FILE CLUSTER_INIT DATA_DIR "
		                  "CONFIG_FILE", " ", name))
			buf_printf(unknown, " %s%s", prefix, SHOWN_NAME(name));
	}
}

/* ---- the steps ---- */

/* The token goes into the configuration file, because --cluster-reset ignores
 * --token-file on a new server, and --token shows it in the process list. */
static void write_settings(const struct server *v, const struct export_steps *s,
                           struct buf *out)
{
	buf_printf(out, "  # 1. %s\n"
	           "  # On every server, edit %s, and set 'token' to\n",
	           v->is_local ? "This host is the restoring server; the paths "
	                         "and flags are its own."
	                       : "Choose one restoring server. Check the paths "
	                         "below against its own.",
	           SHOWN_NAME(v->is.config));
	if (s->token_file != NULL)
		buf_printf(out, "  # the contents of %s.\n",
		           SHOWN_NAME(s->token_file));
	else
		buf_puts(out, "  # the snapshot's server token.\n");
	buf_printf(out, "  # On the restoring server, remove 'server', or the "
	           "reset is refused.\n"
	           "  # On all others, remove 'cluster-init' and set\n"
	           "  #   server: https://RESTORING-SERVER:%d\n"
	           "  # Without it, a server starts a second, empty cluster. "
	           "Remove other values\n"
	           "  # of these settings from drop-in files and from the "
	           "service (--server, %s).\n", v->is_rke2 ? 9345 : 6443,
	           v->is_rke2 ? "RKE2_URL" : "K3S_URL");
}

static void write_stop(const struct server *v, struct buf *out)
{
	buf_printf(out, "  # 2. On every server:\n  systemctl daemon-reload\n"
	           "  systemctl stop %s\n", v->is.service);
	if (!v->is_rke2)
		return;
	buf_puts(out, "  # etcd and the API server still run. This stops all "
	         "pods on the server:\n  RKE2_DATA_DIR=");
	shell_quote(out, v->is.data_dir);
	buf_puts(out, " rke2-killall.sh\n");
}

static void write_reset(const struct server *v, const char *file,
                        struct buf *out)
{
	AUTO(buf_close) struct buf flags = BUF_INIT(BUF_MAX_TEXT);
	AUTO(buf_close) struct buf unknown = BUF_INIT(BUF_MAX_TEXT);

	/* Elsewhere, a guessed directory would override the configured one. */
	if (v->is_local) {
		buf_puts(&flags, " \\\n    --data-dir ");
		shell_quote(&flags, v->is.data_dir);
		/* The first --config counts. */
		if (v->is.is_config_from_env) {
			buf_puts(&flags, " \\\n    --config ");
			shell_quote(&flags, v->is.config);
		}
		copy_flags(&v->is.unit.args, &flags, &unknown);
		name_variables(v, &unknown);
	} else {
		buf_puts(&unknown, " all flags and variables, such as "
		         "--data-dir");
	}
	buf_puts(out, "  # 3. On the restoring server:\n");
	if (unknown.len > 0)
		buf_printf(out, "  # First copy these from 'systemctl cat %s' "
		           "to the configuration file:\n  #  %s\n",
		           v->is.service, unknown.data);
	buf_printf(out, "  %s server --cluster-reset --etcd-s3=false%s \\\n"
	           "    --cluster-reset-restore-path=", v->is.program,
	           flags.len > 0 ? flags.data : "");
	shell_quote(out, file);
	buf_printf(out, "\n  # Continue only if it reports that the membership "
	           "has been reset.\n  systemctl start %s\n",
	           v->is.service);
	out->failed |= flags.failed || unknown.failed;
}

/* The test protects the data of the restoring server, and keeps any other from
 * starting without a cluster to join. */
static void write_join(const struct server *v, struct buf *out)
{
	char db[PATH_MAX + sizeof("/server/db")];

	(void)snprintf(db, sizeof(db), "%s/server/db", v->is.data_dir);
	buf_puts(out, "  # 4. On the other servers, one at a time. Without "
	         "'server', this does nothing.\n"
	         "  grep -E '^\"?server\"?: +.?https://' ");
	shell_quote(out, v->is.config);
	buf_puts(out, " &&\n  ");
	data_dir_steps_move_aside(db, out);
	buf_printf(out, " &&\n  systemctl start %s\n"
	           "  # 5. On every agent:\n  systemctl restart %s-agent\n",
	           v->is.service, v->is.program);
}

/* Append the steps for `program`, which is "k3s" or "rke2".  If this host is
 * such a server, they use its data directory and the flags of its service. */
static void write_k3s(const char *program, const struct export_steps *s,
                      struct buf *out)
{
	struct server v = { .is_rke2 = strcmp(program, "rke2") == 0 };
	struct err why = ERR_INIT;

	rancher_server_init(&v.is, program);
	if (read_settings(&v, &why) < 0) {
		v.is_local = false;
		err_join_hints(&why);
		buf_printf(out, "  # This host's settings are unknown: %s\n",
		           SHOWN_NAME(why.text));
	}
	write_settings(&v, s, out);
	write_stop(&v, out);
	write_reset(&v, s->file, out);
	write_join(&v, out);
	launch_clear(&v.is.unit);
}

static const struct tool tools[] = {
	{ CLUSTER_ORIGIN_ETCD, "etcd", "etcdutl", write_etcd },
	{ CLUSTER_ORIGIN_K3S, "k3s", "k3s", write_k3s },
	{ CLUSTER_ORIGIN_RKE2, "RKE2", "rke2", write_k3s },
	{ CLUSTER_ORIGIN_TALOS, "Talos", "talosctl", write_talos },
	{ CLUSTER_ORIGIN_OPENSHIFT, "OpenShift", "cluster-restore.sh",
	  write_openshift },
	{ .name = NULL },
};

void export_steps_text(const struct export_steps *s, struct buf *out)
{
	if ((s->origin & (s->origin - 1)) != 0)
		buf_puts(out, "\nThe data does not show which distribution "
		         "wrote it. Follow only the steps for yours.\n");
	for (const struct tool *t = tools; t->name != NULL; t++) {
		if ((s->origin & t->origin) == 0)
			continue;
		buf_printf(out, "\nTo restore %s:\n", t->name);
		t->write(t->program, s, out);
	}
}

void export_steps_json(const struct export_steps *s, struct jsonout *out)
{
	jsonout_list(out, "restore");
	for (const struct tool *t = tools; t->name != NULL; t++) {
		AUTO(buf_close) struct buf text = BUF_INIT(BUF_MAX_TEXT);

		if ((s->origin & t->origin) == 0)
			continue;
		t->write(t->program, s, &text);
		jsonout_object(out, NULL);
		jsonout_str(out, "distribution", t->name);
		jsonout_str(out, "steps", text.data);
		jsonout_end(out);
		out->b->failed |= text.failed;
	}
	jsonout_end(out);
}
