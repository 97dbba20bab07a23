/* member_start_hint.c - instructions for starting a replacement etcd member. */
#include "restore/member/member_start_hint.h"

#include "db/etcd/etcd_membership.h"
#include "util/cli/cli.h"
#include "util/formats/jsonout.h"
#include "util/formats/yamlout.h"

void member_start_hint_flags(const struct member_select *l,
                             const struct etcd_cluster *all, struct strvec *out)
{
	AUTO(strvec_clear) struct strvec members = STRVEC_INIT;
	AUTO(strvec_clear) struct strvec joined = STRVEC_INIT;

	etcd_membership_initial(all, l->id, l->name, &members);
	strvec_set_list(&joined, "--initial-cluster", &members);
	strvec_add(out, "--name=%s", l->name);
	strvec_add(out, "--initial-advertise-peer-urls=%s", l->urls);
	strvec_add(out, "%s", joined.failed ? "" : joined.list[0]);
	strvec_add(out, "--initial-cluster-state=existing");
	out->failed |= joined.failed;
}

/* Format "--initial-cluster=..." as an etcd environment variable. */
static void write_variable(struct buf *b, const char *flag)
{
	size_t n = strcspn(flag, "=");

	buf_puts(b, "ETCD_");
	for (size_t i = 2; i < n; i++) {
		char c = flag[i] == '-' ? '_' : (char)toupper(flag[i]);

		buf_append(b, &c, 1);
	}
	buf_puts(b, flag + n);
}

/* Format "--initial-cluster=..." as a line of etcd's configuration file. */
static void write_setting(struct buf *b, const char *flag)
{
	size_t n = strcspn(flag, "=");

	buf_printf(b, "    %.*s: ", (int)n - 2, flag + 2);
	yamlout_single(b, flag + n + 1);
	buf_puts(b, "\n");
}

static void write_json(const struct member_select *l,
                       const struct strvec *flags, struct buf *b)
{
	struct jsonout o = JSONOUT_INIT(b, 0);

	jsonout_object(&o, NULL);
	jsonout_str(&o, "event", "start");
	jsonout_str(&o, "name", l->name);
	jsonout_hex(&o, "member_id", l->id);
	jsonout_strings(&o, "flags", flags);
	jsonout_end(&o);
}

static void write_text(const struct member_select *l,
                       const struct strvec *flags, struct buf *b)
{
	buf_printf(b, "On the host of %s (%s):\n\n"
	           "1. Stop etcd if it is still running. With kubeadm, the "
	           "kubelet stops it\n"
	           "   within a minute after this command:\n\n"
	           "    mv --backup=numbered "
	           "/etc/kubernetes/manifests/etcd.yaml /root/\n\n"
	           "2. Move the old data in its --data-dir aside. With the "
	           "usual path:\n\n"
	           "    mv /var/lib/etcd/member /var/lib/etcd/member.old\n\n"
	           "3. Start etcd with its previous options, followed by "
	           "these. Without them,\n"
	           "   it would bootstrap a separate cluster.\n\n   ",
	           l->name, l->urls);
	for (size_t i = 0; i < flags->count; i++)
		buf_printf(b, " %s", flags->list[i]);
	buf_puts(b, "\n\n   If etcd is configured by environment variables, "
	         "set these:\n\n");
	for (size_t i = 0; i < flags->count; i++) {
		buf_puts(b, "    ");
		write_variable(b, flags->list[i]);
		buf_puts(b, "\n");
	}
	buf_puts(b, "\n   With --config-file or ETCD_CONFIG_FILE, etcd ignores "
	         "all other flags and\n   variables. Set these in that file "
	         "instead:\n\n");
	for (size_t i = 0; i < flags->count; i++)
		write_setting(b, flags->list[i]);
	buf_puts(b, "\n   With kubeadm, replace the corresponding flags in "
	         "/root/etcd.yaml with\n   these, and move the file back:\n\n");
	for (size_t i = 0; i < flags->count; i++)
		buf_printf(b, "    - %s\n", flags->list[i]);
	buf_puts(b, "\n    mv /root/etcd.yaml /etc/kubernetes/manifests/\n");
}

int member_start_hint_print(const struct member_select *l,
                            const struct strvec *flags, bool json,
                            struct err *e)
{
	struct buf b = BUF_INIT(BUF_MAX_TEXT);

	if (json)
		write_json(l, flags, &b);
	else
		write_text(l, flags, &b);
	return cli_print(&b, e);
}
