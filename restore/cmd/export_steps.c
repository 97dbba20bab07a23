/* export_steps.c - the commands that restore an exported snapshot. */
#include "restore/cmd/export_steps.h"

#include "backup/query/cluster_origin.h"
#include "restore/cmd/export_k3s.h"
#include "util/base/shell_quote.h"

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

static const struct tool tools[] = {
	{ CLUSTER_ORIGIN_ETCD, "etcd", "etcdutl", write_etcd },
	{ CLUSTER_ORIGIN_K3S, "k3s", "k3s", export_k3s_steps },
	{ CLUSTER_ORIGIN_RKE2, "RKE2", "rke2", export_k3s_steps },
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
		struct buf text = BUF_INIT(BUF_MAX_TEXT);

		if ((s->origin & t->origin) == 0)
			continue;
		t->write(t->program, s, &text);
		jsonout_object(out, NULL);
		jsonout_str(out, "distribution", t->name);
		jsonout_str(out, "steps", text.data);
		jsonout_end(out);
		out->b->failed |= text.failed;
		buf_close(&text);
	}
	jsonout_end(out);
}
