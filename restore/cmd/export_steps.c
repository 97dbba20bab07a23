/* export_steps.c - the commands that restore an exported snapshot. */
#include "restore/cmd/export_steps.h"

#include "backup/query/cluster_origin.h"
#include "util/base/escape.h"
#include "util/base/shell_quote.h"

struct tool {
	enum cluster_origin origin;
	const char *name, *program, *service;
	void (*write)(const struct tool *t, const struct export_steps *s,
	              struct buf *out);
};

static void write_etcd(const struct tool *t, const struct export_steps *s,
                       struct buf *out)
{
	buf_printf(out, "  # Stop all API servers and etcd members. Then run "
	           "this on each member,\n"
	           "  # with its own NAME and PEER_URL. ALL_MEMBERS is "
	           "NAME=PEER_URL,... and\n"
	           "  # NEW_TOKEN is any new text, both the same everywhere. "
	           "For etcd 3.4, use etcdctl.\n"
	           "  %s snapshot restore ", t->program);
	shell_quote(out, s->file);
	buf_puts(out, " \\\n"
	         "    --data-dir /var/lib/etcd-restored --name \"$NAME\" \\\n"
	         "    --initial-advertise-peer-urls \"$PEER_URL\" \\\n"
	         "    --initial-cluster \"$ALL_MEMBERS\" "
	         "--initial-cluster-token \"$NEW_TOKEN\"\n"
	         "  # Start each member with the new data directory, then the "
	         "API servers.\n");
}

/* The steps put the token into the configuration file, because --cluster-reset
 * ignores --token-file on a new server, and --token would show the token in the
 * process list. */
static void write_k3s(const struct tool *t, const struct export_steps *s,
                      struct buf *out)
{
	char shown[ESCAPE_MAX];

	buf_printf(out, "  # On every server:\n"
	           "  systemctl stop %s\n"
	           "  # On one server. If it is new or its token has changed, "
	           "first set 'token'\n"
	           "  # in /etc/rancher/%s/config.yaml to ", t->service,
	           t->program);
	if (s->token_file != NULL)
		buf_printf(out, "the contents of %s.\n",
		           escape_name(s->token_file, shown));
	else
		buf_puts(out, "the snapshot's server token.\n");
	buf_printf(out, "  %s server --cluster-reset --etcd-s3=false \\\n"
	           "    --cluster-reset-restore-path=", t->program);
	shell_quote(out, s->file);
	buf_printf(out, "\n  systemctl start %s\n"
	           "  # On each of the other servers, and never on that one:\n"
	           "  mv /var/lib/rancher/%s/server/db "
	           "\"/var/lib/rancher/%s/server/db.$(date +%%s)\"\n"
	           "  systemctl start %s\n", t->service, t->program, t->program,
	           t->service);
}

static void write_talos(const struct tool *t, const struct export_steps *s,
                        struct buf *out)
{
	buf_printf(out, "  # For each control plane NODE. This erases its "
	           "/var, so first copy this\n"
	           "  # file and all backups to another machine.\n"
	           "  %s -n \"$NODE\" reset --graceful=false --reboot \\\n"
	           "    --system-labels-to-wipe=EPHEMERAL\n"
	           "  # When etcd is in the state Preparing on all of them, "
	           "for one NODE:\n"
	           "  %s -n \"$NODE\" bootstrap --recover-from=", t->program,
	           t->program);
	shell_quote(out, s->file);
	buf_puts(out, "\n");
}

static const struct tool tools[] = {
	{ CLUSTER_ORIGIN_ETCD, "etcd", "etcdutl", NULL, write_etcd },
	{ CLUSTER_ORIGIN_K3S, "k3s", "k3s", "k3s", write_k3s },
	{ CLUSTER_ORIGIN_RKE2, "RKE2", "rke2", "rke2-server", write_k3s },
	{ CLUSTER_ORIGIN_TALOS, "Talos", "talosctl", NULL, write_talos },
	{ .name = NULL },
};

void export_steps_text(const struct export_steps *s, struct buf *out)
{
	for (const struct tool *t = tools; t->name != NULL; t++) {
		if ((s->origin & t->origin) == 0)
			continue;
		buf_printf(out, "\nTo restore %s:\n", t->name);
		t->write(t, s, out);
	}
}

void export_steps_json(const struct export_steps *s, struct jsonout *out)
{
	jsonout_list(out, "restore");
	for (const struct tool *t = tools; t->name != NULL; t++) {
		struct buf text = BUF_INIT(BUF_MAX_TEXT);

		if ((s->origin & t->origin) == 0)
			continue;
		t->write(t, s, &text);
		jsonout_object(out, NULL);
		jsonout_str(out, "distribution", t->name);
		jsonout_str(out, "steps", text.data);
		jsonout_end(out);
		out->b->failed |= text.failed;
		buf_close(&text);
	}
	jsonout_end(out);
}
