/* advice_ssh.c - the steps whose commands reach the hosts through SSH. */
#include "cluster/unmanaged/url_list.h"
#include "db/distro/distro.h"
#include "db/etcd/etcd_endpoints.h"
#include "restore/doctor/advice.h"
#include "util/formats/json_lookup.h"

/* ---- lists of hosts ---- */

enum host_state { USABLE, EMPTY, SILENT, SURPLUS };

/* `kubeadm reset` and a restore with --lost remove members from the list, but
 * not from the snapshots.  Any other empty host may be a worker. */
static bool was_member(const struct diagnosis *d,
                       const struct diagnosis_node *n)
{
	for (size_t i = 0; i < d->node_count; i++)
		if (json_lookup_item(json_find(d->nodes[i].report, "former"),
		                     "", json_text_at(n->report, "hostname")))
			return true;
	return n->member != NULL || d->member_count == 0;
}

/* For a member whose host is not in --ssh.  A host that is up refuses a
 * connection at once. */
static bool is_silent(const struct diagnosis_member *m)
{
	return m->dir == NULL && !m->responds &&
	       m->detail == ERR_DETAIL_SILENT_HOST;
}

/* A host that refuses the login, or whose member responds, is not lost. */
static enum host_state state_of(const struct diagnosis *d,
                                const struct diagnosis_node *n)
{
	if (n->member != NULL && n->member->responds)
		return USABLE;
	if (diagnosis_find_on(d, n, CAUSE_EMPTY) != NULL)
		return was_member(d, n) ? EMPTY : SURPLUS;
	return n->is_unreachable ? SILENT : USABLE;
}

static void add(struct buf *list, const char *item)
{
	buf_printf(list, "%s%s", list->len > 0 ? "," : "", item);
}

/* Return false if the member's address is unknown. */
static bool add_peer(struct buf *list, const struct diagnosis_member *m)
{
	const char *url = m->peer_url;
	struct url_list_item peer;

	if (!url_list_next(&url, &peer) || etcd_endpoints_is_loopback(peer.url))
		return false;
	add(list, peer.host);
	return true;
}

/* Append --ssh, and --lost if the command needs it.  Return whether a host is
 * in --lost only because it does not respond. */
static bool put_hosts(struct buf *command, const struct diagnosis *d,
                      unsigned needs)
{
	AUTO(buf_close) struct buf up = BUF_INIT(BUF_MAX_TEXT);
	AUTO(buf_close) struct buf lost = BUF_INIT(BUF_MAX_TEXT);
	bool known = d->voters > 0 && d->member_count >= d->voters;
	bool omits = false;

	for (size_t i = 0; i < d->node_count; i++) {
		const struct diagnosis_node *n = &d->nodes[i];
		const enum host_state state = state_of(d, n);

		omits |= state == SILENT;
		if (state == SURPLUS)
			continue;
		if ((state == USABLE && !(needs & ADVICE_NO_OTHERS)) ||
		    (state == EMPTY && (needs & ADVICE_EMPTY)))
			add(&up, n->login);
		else if (n->member == NULL || !add_peer(&lost, n->member))
			add(&lost, n->address);
	}
	for (size_t i = 0; i < d->member_count; i++) {
		const struct diagnosis_member *m = &d->members[i];

		if (m->node == NULL && (needs & ADVICE_NAMES)) {
			add(&up, m->name);
		} else if (m->node == NULL) {
			known &= add_peer(is_silent(m) ? &lost : &up, m);
			omits |= is_silent(m);
		}
	}
	known = (known || d->nodes != NULL) && up.len > 0;
	cli_hint_option(command, "ssh", known ? up.data : ADVICE_UNKNOWN_HOSTS);
	command->failed |= up.failed || lost.failed;
	if (!known || !(needs & ADVICE_LOST))
		return false;
	cli_hint_option(command, "lost", lost.data);
	return omits;
}

/* ---- commands ---- */

static struct buf *last_command(struct diagnosis *d)
{
	d->steps[d->step_count - 1].runs_here = true;
	return &d->steps[d->step_count - 1].command;
}

void advice_ssh_lifeboat(struct diagnosis *d, const char *words,
                         const char *argument, unsigned needs)
{
	struct buf *command = last_command(d);
	struct buf *text = &d->steps[d->step_count - 1].text;

	buf_printf(command, "lifeboat %s", words);
	advice_step_word(command, argument);
	if (put_hosts(command, d, needs))
		buf_puts(text, "; run this only if the members in --lost are "
		         "lost for good");
	if (d->cli == NULL)
		return;
	cli_hint_repeat(d->cli, needs & ADVICE_BACKUPS,
	                "accept-new-hosts profile", command);
	if ((needs & ADVICE_KEY) && cli_typed(d->cli, "identity") == NULL)
		buf_puts(text, "; add --identity FILE if the backups are "
		         "encrypted");
}

void advice_ssh_on(struct diagnosis *d, const struct diagnosis_node *n,
                   const char *line)
{
	advice_ssh_line(last_command(d), n, line);
}

void advice_ssh_line(struct buf *command, const struct diagnosis_node *n,
                     const char *line)
{
	AUTO(buf_close) struct buf remote = BUF_INIT(BUF_MAX_TEXT);
	char host[sizeof(n->login) + 8];

	buf_puts(command, command->len > 0 ? " && " : "");
	if (n == NULL) {
		buf_puts(command, line);
		return;
	}
	(void)snprintf(host, sizeof(host), "%s%s", n->has_port ? "ssh://" : "",
	               n->login);
	buf_puts(command, n->is_root ? "ssh" : "ssh -t");
	advice_step_word(command, host);
	buf_printf(&remote, "%s%s", n->is_root ? "" : "sudo ", line);
	advice_step_word(command, remote.data);
	command->failed |= remote.failed;
}

/* ---- steps ---- */

bool advice_ssh_join(struct diagnosis *d, const char *condition)
{
	AUTO(buf_close) struct buf names = BUF_INIT(BUF_MAX_TEXT);

	for (size_t i = 0; i < d->node_count; i++)
		if (state_of(d, &d->nodes[i]) == EMPTY)
			add(&names, d->nodes[i].address);
	if (names.len == 0 || !advice_step_supports_ssh(d))
		return false;
	advice_step_add(d, "replace-member", "%sset up the control plane on "
	                "%s, with the files and data of the other nodes",
	                condition, names.data)->failed |= names.failed;
	advice_ssh_lifeboat(d, "member replace", names.data,
	                    ADVICE_EMPTY | ADVICE_LOST);
	return true;
}

/* The other commands cannot repair this etcd through SSH. */
static bool advise_login(struct diagnosis *d)
{
	if (advice_step_supports_ssh(d))
		return false;
	(void)advice_step_add(d, "check-again", "run 'lifeboat doctor' on the "
	                      "host of a failed member, which prints the steps "
	                      "for that etcd");
	return true;
}

void advice_ssh_replace(struct diagnosis *d, const struct diagnosis_member *m,
                        const char *condition)
{
	if (advice_ssh_join(d, condition))
		return;
	if (m->node == NULL || m->node->report == NULL) {
		(void)advice_step_add(d, "check-members", "bring the host of "
		                      "%s back; if it is lost for good, run '"
		                      DIAGNOSIS_REPLACE "EMPTY_HOST'", m->name);
	} else if (!advise_login(d)) {
		(void)advice_step_add(d, "replace-member", "%sreplace %s, "
		                      "which then receives the data from the "
		                      "other members", condition, m->name);
		advice_ssh_lifeboat(d, "member replace", m->name, 0);
	}
}

/* With a destination, the restore would ignore the members' newer data. */
void advice_ssh_restore(struct diagnosis *d, const char *condition,
                        const char *words, const char *argument)
{
	if (advise_login(d))
		return;
	(void)advice_step_add(d, "restore-cluster", "%srestore the cluster; "
	                      "the old data is kept, and --dry-run shows what "
	                      "will be recovered", condition);
	advice_ssh_lifeboat(d, words, argument, ADVICE_KEY | ADVICE_LOST);
	(void)advice_ssh_join(d, "after that restore, ");
}

void advice_ssh_rebuild(struct diagnosis *d)
{
	const bool has_url = d->cli != NULL && cli_typed(d->cli, "destination");

	/* A worker may survive, but no host that could have etcd's data. */
	for (size_t i = 0; i < d->node_count; i++)
		if (d->nodes[i].report == NULL && !d->nodes[i].is_unreachable)
			return;
	if (diagnosis_find(d, CAUSE_EMPTY) == NULL || d->api_servers > 0)
		return;
	(void)advice_step_add(d, "rebuild-cluster", "if no other control plane "
	                      "node has survived, rebuild the cluster from the "
	                      "backups%s; omit any worker from --ssh",
	                      has_url ? "" : " at URL");
	advice_ssh_lifeboat(d, "restore rebuild", has_url ? NULL : "URL",
	                    ADVICE_EMPTY | ADVICE_NO_OTHERS | ADVICE_BACKUPS);
}

static uint64_t revision_of(const struct diagnosis_member *m)
{
	return m->responds ? (uint64_t)m->is.revision : m->revision;
}

/* etcd keeps its database locked until it has exited. */
static void advise_stop(struct diagnosis *d, const struct diagnosis_node *n)
{
	AUTO(buf_close) struct buf wait = BUF_INIT(BUF_MAX_TEXT);

	buf_puts(&wait, "flock -w 120");
	advice_step_word(&wait, json_text_at(n->report, "members[0].dir"));
	buf_puts(&wait, "/member/snap/db true");
	advice_step_add(d, "stop-etcd", "stop the separate cluster on %s, "
	                "which is behind", n->address)->failed |= wait.failed;
	advice_ssh_on(d, n, "mv " DISTRO_MANIFESTS "etcd.yaml " DISTRO_MANIFESTS
	              DISTRO_STOPPED "etcd.yaml");
	advice_ssh_on(d, n, wait.failed ? "" : wait.data);
}

bool advice_ssh_stray(struct diagnosis *d)
{
	const struct diagnosis_member *newest = d->members, *stray = NULL;
	size_t strays = 0, logs = 0;

	for (size_t i = 0; i < d->member_count; i++) {
		const struct diagnosis_member *m = &d->members[i];

		if (revision_of(m) > revision_of(newest))
			newest = m;
		if (m->data == DIVERGENCE_FOREIGN || diagnosis_is_serving(m)) {
			stray = m;
			strays++;
		} else {
			logs += m->in_use || m->last_index > 0;
		}
	}
	/* Without the WALs of a quorum, the backups may be newer. */
	if (strays != 1 || logs <= d->member_count / 2 ||
	    revision_of(stray) == 0 ||
	    revision_of(stray) == revision_of(newest) || stray->node == NULL ||
	    stray->node->report == NULL || newest->node == NULL ||
	    advice_step_platform(d)->hide == NULL)
		return false;
	if (stray->responds)
		advise_stop(d, stray->node);
	advice_ssh_restore(d, "unless you need the writes of the separate "
	                   "cluster, ", "restore cluster --history",
	                   newest->name);
	return true;
}
