/* diagnosis_advice.c - chooses the next steps for the most urgent finding. */
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "cluster/unmanaged/url_list.h"
#include "db/etcd/etcd_endpoints.h"
#include "db/raft/raft_files.h"
#include "restore/doctor/diagnosis.h"
#include "util/base/shell_quote.h"

#define TLS_HINT "; with TLS, add --cacert, --cert and --key"

/* How each distribution does what Lifeboat does with a cluster.yml. */
static const struct platform {
	const char *name;
	const char *start, *renew;      /* commands, or "" */
	_Bool manages_members;          /* it adds etcd members itself */
	_Bool supports_ssh;             /* `restore cluster --ssh` works */
} platforms[] = {
	{ "kubeadm", "systemctl restart kubelet", "kubeadm certs renew all",
	  0, 1 },
	{ "RKE", "docker start etcd", "", 0, 0 },
	{ "kubespray", "systemctl start etcd", "", 0, 1 },
	{ "package", "systemctl start etcd", "", 0, 0 },
	{ "k3s", "systemctl start k3s", "systemctl restart k3s", 1, 0 },
	{ "RKE2", "systemctl start rke2-server",
	  "systemctl restart rke2-server", 1, 0 },
	{ "k0s", "systemctl start k0scontroller",
	  "systemctl restart k0scontroller", 1, 0 },
	{ "OpenShift", "", "", 1, 0 },
	{ NULL, "", "", 0, 0 },
};

static const struct platform *platform_of(const struct diagnosis *d)
{
	const struct platform *p = platforms;

	while (p->name != NULL && (d->distribution == NULL ||
	                           strcmp(p->name, d->distribution) != 0))
		p++;
	return p;
}

/* ---- building steps ---- */

/* Add a step, and return the buffer for its command. */
__attribute__((format(printf, 3, 4)))
static struct buf *add_step(struct diagnosis *d, const char *action,
                            const char *fmt, ...)
{
	struct diagnosis_step *step = &d->steps[d->step_count++];
	char text[BUF_MAX_LINE];
	va_list ap;

	va_start(ap, fmt);
	(void)vsnprintf(text, sizeof(text), fmt, ap);
	va_end(ap);
	step->action = action;
	buf_puts(&step->text, text);
	return &step->command;
}

static void put_word(struct buf *command, const char *word)
{
	buf_puts(command, " ");
	shell_quote(command, word);
}

static void put_option(struct buf *command, const char *name, const char *value)
{
	if (value == NULL)
		return;
	buf_printf(command, " --%s", name);
	put_word(command, value);
}

static void put_credentials(struct buf *command, const struct diagnosis *d)
{
	put_option(command, "cacert", d->etcd.cacert);
	put_option(command, "cert", d->etcd.cert);
	put_option(command, "key", d->etcd.key);
}

/* Select the same cluster.  Members that are wrong or down are left out. */
static void put_target(struct buf *command, const struct diagnosis *d)
{
	struct buf urls = BUF_INIT(BUF_MAX_TEXT);

	if (d->cluster_yml != NULL) {
		if (strcmp(d->cluster_yml, "cluster.yml") != 0)
			put_option(command, "cluster", d->cluster_yml);
		return;
	}
	for (size_t i = 0; i < d->member_count; i++) {
		const struct diagnosis_member *m = &d->members[i];

		if (m->url[0] != '\0' && !m->learner && (d->split_undecided ||
		    (diagnosis_worst(d, m) != DIAGNOSIS_DAMAGE &&
		     (m->responds || diagnosis_responding(d) == 0))))
			buf_printf(&urls, "%s%s", urls.len > 0 ? "," : "",
			           m->url);
	}
	put_option(command, "endpoints", urls.len > 0 ? urls.data
	                                              : d->etcd.endpoints);
	put_credentials(command, d);
	put_option(command, "user", d->etcd.user);
	put_option(command, "password-file", d->etcd.password_file);
	buf_close(&urls);
}

static void put_lifeboat(struct buf *command, const struct diagnosis *d,
                         const char *words)
{
	buf_printf(command, "lifeboat %s", words);
	put_target(command, d);
}

static _Bool has_separate_wal(const struct diagnosis_member *m)
{
	return m->wal_dir != NULL && raft_files_has_wal(m->wal_dir);
}

void diagnosis_advice_sources(const struct diagnosis *d, struct strvec *out)
{
	for (size_t i = 0; i < d->member_count; i++) {
		const struct diagnosis_member *m = &d->members[i];
		_Bool has_data = m->dir != NULL && m->examined;

		for (size_t k = 0; k < d->finding_count; k++)
			if (d->findings[k].member == m &&
			    d->findings[k].cause == CAUSE_NO_DATA)
				has_data = 0;
		/* A separate WAL can outlast its data directory. */
		if (has_data &&
		    (m->wal_dir == NULL || access(m->dir, F_OK) == 0))
			strvec_add(out, "%s", m->dir);
		if (has_data && has_separate_wal(m))
			strvec_add(out, "%s", m->wal_dir);
	}
}

static void put_directories(struct buf *command,
                            const struct diagnosis_member *m)
{
	if (m->dir != NULL)
		put_word(command, m->dir);
	if (has_separate_wal(m))
		put_word(command, m->wal_dir);
}

/* ---- single steps ---- */

static void advise_replace(struct diagnosis *d,
                           const struct diagnosis_member *m,
                           const char *condition)
{
	const char *name = diagnosis_label(m);
	const char *stop = d->cluster_yml == NULL && (m->responds || m->in_use)
	                   ? "stop its etcd, and " : "";
	struct buf *command;

	if (platform_of(d)->manages_members) {
		(void)add_step(d, "replace-member", "%sreplace the node of %s "
		               "as the %s manual describes", condition, name,
		               d->distribution);
		return;
	}
	command = add_step(d, "replace-member", "%s%sreplace %s, which then "
	                   "receives the data from the other members%s",
	                   condition, stop, name,
	                   diagnosis_is_live(d) ? "" : TLS_HINT);
	buf_puts(command, "lifeboat member replace");
	put_word(command, m->listed ? m->name : "NAME");
	put_target(command, d);
}

static void advise_start(struct diagnosis *d, const char *where)
{
	struct buf *command;

	if (d->cluster_yml != NULL &&
	    diagnosis_worst(d, NULL) == DIAGNOSIS_DAMAGE) {
		(void)add_step(d, "start-etcd", "start etcd only on %s: run "
		               "'docker start etcd' there under RKE, or "
		               "'systemctl restart kubelet' under kubeadm; do "
		               "not run 'lifeboat cluster up', which also "
		               "starts damaged members", where);
		return;
	}
	command = add_step(d, "start-etcd", "start etcd on %s; if it exits, "
	                   "its log shows why", where);
	if (d->cluster_yml != NULL)
		put_lifeboat(command, d, "cluster up");
	else
		buf_puts(command, platform_of(d)->start);
}

/* May the directories of other members have data that the rescue lacks? */
static _Bool needs_other_directories(const struct diagnosis *d)
{
	size_t given = 0;

	for (size_t i = 0; i < d->member_count; i++)
		given += d->members[i].examined && !d->members[i].learner;
	if (d->voters > 0 && given >= d->voters)
		return 0;
	return d->rescue == NULL || rescue_has_loss(rescue_result(d->rescue)) ||
	       !rescue_has_quorum(rescue_result(d->rescue));
}

static void advise_rescue(struct diagnosis *d, const char *condition)
{
	const _Bool partial = needs_other_directories(d);
	const _Bool loses = !partial && d->rescue != NULL &&
	                    rescue_has_loss(rescue_result(d->rescue));
	struct strvec paths = STRVEC_INIT;
	struct buf *command;

	diagnosis_advice_sources(d, &paths);
	command = add_step(d, "rescue", "%s%s, and restore the result on all "
	                   "members", condition, partial
	                   ? "copy the data directories of the other members, "
	                     "which may have newer data, to this machine; "
	                     "rescue the data with them as further arguments"
	                   : loses ? "rescue what is left, with any backups as "
	                             "further arguments"
	                           : "rescue the data");
	buf_puts(command, "lifeboat rescue");
	for (size_t i = 0; i < paths.count; i++)
		put_word(command, paths.list[i]);
	buf_printf(command, " --output rescued.tar.zst%s",
	           loses ? " --accept-loss" : "");
	command->failed |= paths.failed;
	strvec_clear(&paths);
}

static void put_copy_loop(struct buf *command, const char *from,
                          const char *copy, const char *name)
{
	buf_puts(command, " for f in");
	put_word(command, from);
	buf_printf(command, "/*; do ddrescue \"$f\" \"%s/%s/${f##*/}\"; done;",
	           copy, name);
}

/* Return a local member whose unreadable files a rescue needs, or NULL. */
static const struct diagnosis_member *find_unreadable(const struct diagnosis *d)
{
	const struct diagnosis_finding *f = diagnosis_find(d, CAUSE_READ_ERROR);

	if (f == NULL || f->member->dir == NULL ||
	    (d->rescue != NULL && rescue_has_quorum(rescue_result(d->rescue)) &&
	     !rescue_has_loss(rescue_result(d->rescue))))
		return NULL;
	return f->member;
}

/* The copy has zeros for the unreadable blocks, which a rescue can handle. */
static void advise_copy(struct diagnosis *d, const struct diagnosis_member *m,
                        const char *condition)
{
	struct diagnosis_paths paths = { .db = "" };
	struct err ignored = ERR_INIT;
	struct buf *command;
	char copy[32];

	(void)snprintf(copy, sizeof(copy), "etcd-copy-%td", m - d->members + 1);
	command = add_step(d, "copy-files", "%scopy the readable blocks of %s "
	                   "with GNU ddrescue; the current directory must be "
	                   "on another disk", condition, diagnosis_label(m));
	command->failed |= diagnosis_files_paths(m, &paths, &ignored) < 0;
	buf_printf(command, "mkdir -m 700 %s %s/snap %s/wal && {", copy, copy,
	           copy);
	put_copy_loop(command, paths.snap, copy, "snap");
	if (raft_files_has_wal(paths.wal))
		put_copy_loop(command, paths.wal, copy, "wal");
	buf_puts(command, " }");
	command = add_step(d, "check-again", "examine the copy instead");
	buf_puts(command, "lifeboat doctor");
	for (size_t i = 0; i < d->member_count; i++)
		if (&d->members[i] == m)
			put_word(command, copy);
		else
			put_directories(command, &d->members[i]);
}

/* The local files may have stopped receiving writes long ago. */
static _Bool prefers_survivor(const struct diagnosis *d)
{
	const struct rescue_report *r;
	uint64_t newest = 0;

	if (d->rescue == NULL)
		return diagnosis_responding(d) > 0;
	r = rescue_result(d->rescue);
	for (size_t i = 0; i < d->member_count; i++) {
		const struct diagnosis_member *m = &d->members[i];

		if (m->responds && !m->learner &&
		    diagnosis_worst(d, m) != DIAGNOSIS_DAMAGE &&
		    (uint64_t)m->is.revision > newest)
			newest = (uint64_t)m->is.revision;
	}
	return newest > r->revision ||
	       (newest > 0 && newest == r->revision && rescue_has_loss(r));
}

/* Append the members' addresses, or a placeholder unless all are known. */
static void put_ssh_hosts(struct buf *command, const struct diagnosis *d)
{
	struct buf hosts = BUF_INIT(BUF_MAX_TEXT);
	_Bool known = d->voters > 0;

	for (size_t i = 0; known && i < d->member_count; i++) {
		const char *url = d->members[i].peer_url;
		struct url_list_item peer;

		known = url_list_next(&url, &peer) &&
		        !etcd_endpoints_is_loopback(peer.url);
		buf_printf(&hosts, "%s%s", i > 0 ? "," : "", peer.host);
	}
	put_option(command, "ssh", known ? hosts.data : "HOST1,HOST2,HOST3");
	command->failed |= hosts.failed;
	buf_close(&hosts);
}

static void advise_ssh_restore(struct diagnosis *d, const char *condition)
{
	struct buf *command = add_step(
		d, "restore-cluster", "%srestore the cluster from a machine "
		"with SSH access; name all etcd and control plane nodes in "
		"--ssh, but permanently lost ones in --lost; this dry run "
		"shows what will be recovered", condition);

	buf_puts(command, "lifeboat restore cluster");
	put_ssh_hosts(command, d);
	buf_puts(command, " --dry-run");
}

/* Get the data out of a cluster that will not regain quorum. */
static void advise_restore(struct diagnosis *d, const char *condition)
{
	/* --ssh requires an etcd with client certificates. */
	if (platform_of(d)->supports_ssh && d->etcd.cert != NULL) {
		advise_ssh_restore(d, condition);
		condition = "to restore it without SSH instead, ";
	}
	if (d->cluster_yml != NULL)
		put_lifeboat(add_step(d, "restore-cluster", "%sremove any lost "
		                      "hosts from cluster.yml, and restore the "
		                      "cluster; this dry run shows what will "
		                      "be recovered", condition), d,
		             "restore cluster latest --dry-run");
	else if (prefers_survivor(d))
		put_lifeboat(add_step(d, "save-snapshot", "%stake a snapshot "
		                      "of a surviving member, and restore it "
		                      "on all members", condition), d,
		             "snapshot save --without-leader");
	else if (find_unreadable(d) != NULL)
		advise_copy(d, find_unreadable(d), condition);
	else if (d->rescue != NULL ||
	         diagnosis_find(d, CAUSE_NO_ESTIMATE) != NULL)
		advise_rescue(d, condition);
	else
		buf_puts(add_step(d, "restore-backup", "%srescue the data "
		                  "directories of other members, or restore a "
		                  "backup", condition),
		         "lifeboat snapshot list");
}

/* ---- causes that come first ---- */

/* Certificates that are issued under a wrong clock are invalid elsewhere. */
static void advise_clock(struct diagnosis *d)
{
	buf_puts(add_step(d, "check-clock", "correct the clocks of this "
	                  "machine and the etcd hosts; do not renew "
	                  "certificates while a clock is wrong"), "date -u");
}

static void advise_ca(struct diagnosis *d)
{
	if (d->cluster_yml != NULL)
		put_lifeboat(add_step(d, "rotate-ca", "replace the CA and the "
		                      "certificates that it signed"), d,
		             "cert rotate --rotate-ca");
	else
		(void)add_step(d, "rotate-ca", "if this machine's clock is "
		               "right, replace the CA as your distribution's "
		               "manual describes; renewing the certificates "
		               "does not renew their CA");
}

static void advise_certificates(struct diagnosis *d)
{
	const char *renew = platform_of(d)->renew;

	if (d->cluster_yml != NULL)
		put_lifeboat(add_step(d, "renew-certificates", "renew the "
		                      "certificates"), d, "cert rotate");
	else if (renew[0] != '\0')
		buf_puts(add_step(d, "renew-certificates", "renew the "
		                  "certificates on each control plane node, "
		                  "and make sure that etcd and the API server "
		                  "restart"), renew);
	else
		(void)add_step(d, "renew-certificates", "renew the "
		               "certificates with the tool that issued them, "
		               "such as 'kubeadm certs renew all', or "
		               "'lifeboat cert rotate' with a cluster.yml");
}

static void advise_space(struct diagnosis *d, const struct diagnosis_member *m)
{
	struct buf *command = add_step(d, "free-space", "free space on the "
	                               "disk of %s, but delete nothing in "
	                               "etcd's directories",
	                               diagnosis_label(m));

	if (m->dir == NULL)
		return;
	buf_puts(command, "df -h");
	put_word(command, m->dir);
	if (m->wal_dir != NULL)
		put_word(command, m->wal_dir);
}

static void advise_address(struct diagnosis *d)
{
	buf_puts(add_step(d, "check-address", "if this host's address has "
	                  "changed, restore the old one; if the configuration "
	                  "is another node's, do not start etcd with it"),
	         "ip -brief address");
	if (strcmp(d->distribution, "kubeadm") != 0)
		return;
	if (diagnosis_has_quorum(d))
		buf_puts(add_step(d, "replace-member", "to use a new address, "
		                  "replace the failed member with an empty "
		                  "host"), DIAGNOSIS_REPLACE "EMPTY_HOST");
	else if (diagnosis_responding(d) == 0)
		buf_puts(add_step(d, "rebuild-cluster", "if all control plane "
		                  "nodes are lost, rebuild them on empty "
		                  "hosts; keep this data directory, which may "
		                  "be newer than the backups"),
		         DIAGNOSIS_REBUILD);
}

static void advise_split(struct diagnosis *d)
{
	struct buf *command = add_step(d, "choose-cluster", "decide which "
	                               "cluster to keep, and stop etcd on the "
	                               "hosts of the others");

	if (diagnosis_is_live(d))
		put_lifeboat(command, d, "member list");
}

/* ---- with quorum ---- */

static const struct diagnosis_member *first_with(
	const struct diagnosis *d, enum diagnosis_severity severity)
{
	for (size_t i = 0; i < d->member_count; i++)
		if (diagnosis_worst(d, &d->members[i]) == severity)
			return &d->members[i];
	return NULL;
}

static void advise_alarm(struct diagnosis *d)
{
	_Bool agree = 1;
	struct buf *command;

	for (size_t i = 0; i < d->member_count; i++)
		if (d->members[i].responds && !d->members[i].learner &&
		    d->voters > 1)
			agree &= d->members[i].data == DIVERGENCE_SAME;
	command = agree ? add_step(d, "disarm-alarm", "the members have the "
	                           "same data now, so disarm the alarm%s",
	                           d->cluster_yml != NULL ? " on an etcd host"
	                                                  : "")
	                : add_step(d, "find-diverged", "the data could not be "
	                           "compared; find the member that the alarm "
	                           "names, and replace it");
	buf_printf(command, "etcdctl alarm %s", agree ? "disarm" : "list");
	if (d->cluster_yml != NULL)
		return;
	put_option(command, "endpoints", d->etcd.endpoints);
	put_credentials(command, d);
	put_option(command, "user", d->etcd.user);
}

static void advise_defrag(struct diagnosis *d)
{
	struct buf *command = add_step(d, "defrag", "compact and defragment "
	                               "the database");

	buf_puts(command, "lifeboat defrag");
	if (d->distribution == NULL)
		put_target(command, d);
}

static void advise_network(struct diagnosis *d)
{
	put_lifeboat(add_step(d, "check-network", "if this lasts longer than "
	                      "an election, check the network between the "
	                      "members' peer URLs, and their peer "
	                      "certificates"), d, "member list");
}

static void advise_with_quorum(struct diagnosis *d)
{
	const struct diagnosis_member *damaged =
		first_with(d, DIAGNOSIS_DAMAGE);
	const struct diagnosis_finding *down = diagnosis_find(d, CAUSE_DOWN);

	buf_clear(&d->recoverable);
	if (damaged != NULL || down != NULL)
		buf_puts(&d->recoverable, "everything, from the members that "
		         "have quorum\n");
	if (diagnosis_find(d, CAUSE_SPLIT) != NULL)
		buf_puts(&d->recoverable, "except writes that only the "
		         "separate cluster accepted; take a snapshot of it if "
		         "you need them\n");
	if (damaged != NULL) {
		advise_replace(d, damaged, "");
	} else if (down != NULL && down->member->examined) {
		advise_start(d, diagnosis_label(down->member));
		advise_replace(d, down->member, "if it keeps failing, ");
	} else if (down != NULL) {
		advise_replace(d, down->member, "if it cannot be brought "
		               "back, ");
	} else if (diagnosis_find(d, CAUSE_NO_LEADER) != NULL) {
		advise_network(d);
	} else if (diagnosis_find(d, CAUSE_CORRUPT) != NULL) {
		advise_alarm(d);
	} else if (diagnosis_find(d, CAUSE_NOSPACE) != NULL ||
	           diagnosis_find(d, CAUSE_NEARLY_FULL) != NULL) {
		advise_defrag(d);
	}
}

/* ---- without quorum ---- */

struct census {
	size_t running, startable, damaged;
	struct buf stopped;             /* the names of the startable members */
};

static void count_members(const struct diagnosis *d, struct census *c)
{
	for (size_t i = 0; i < d->member_count; i++) {
		const struct diagnosis_member *m = &d->members[i];

		if (m->learner)
			continue;
		if (diagnosis_worst(d, m) == DIAGNOSIS_DAMAGE)
			c->damaged++;
		else if (m->responds || m->in_use)
			c->running++;
		else if (m->examined)
			buf_printf(&c->stopped, "%s%s",
			           c->startable++ > 0 ? ", " : "",
			           diagnosis_label(m));
	}
}

/* Other members may still have quorum, and a restore would then split it. */
static void advise_check_others(struct diagnosis *d)
{
	const _Bool can_ask = !diagnosis_is_live(d) && d->voters > 0;
	struct buf *command = add_step(
		d, "check-members", can_ask
		? "check whether the other members have quorum" TLS_HINT
		: "bring the other members back, if there are any; to see why "
		  "one is down, run 'lifeboat doctor' on its host");

	if (!can_ask)
		return;
	buf_puts(command, "lifeboat doctor");
	for (size_t i = 0; i < d->member_count; i++)
		put_directories(command, &d->members[i]);
	put_target(command, d);
}

static void advise_without_quorum(struct diagnosis *d, const struct census *c)
{
	const size_t quorum = d->voters / 2 + 1;
	const _Bool known = d->voters > 0;

	if (!diagnosis_is_live(d) && c->running > 0) {
		put_lifeboat(add_step(d, "check-members", "query the running "
		                      "etcd" TLS_HINT), d, "doctor");
	} else if (c->startable > 0 && (c->damaged == 0 || (known &&
	           c->running + c->startable >= quorum))) {
		advise_start(d, c->stopped.len > 0 ? c->stopped.data : "them");
		if (c->damaged > 0)
			advise_replace(d, first_with(d, DIAGNOSIS_DAMAGE),
			               "once etcd has quorum, ");
		else if (diagnosis_is_live(d) &&
		         c->running + c->startable < quorum)
			advise_restore(d, "if the other members are lost for "
			               "good, ");
	} else if (known && c->running >= quorum) {
		advise_network(d);
		(void)add_step(d, "check-again", "if the network works, stop "
		               "etcd, and run 'lifeboat doctor' again to check "
		               "its files");
	} else if (!known || c->damaged + quorum <= d->voters) {
		advise_check_others(d);
		advise_restore(d, "if quorum is lost for good, ");
	} else {
		advise_restore(d, "");
	}
}

/* Replaying a WAL shows which member is right, even without a majority. */
static void advise_undecided(struct diagnosis *d)
{
	if (d->rescue != NULL)
		advise_rescue(d, "");
	else
		(void)add_step(d, "compare-files", "stop etcd on all members, "
		               "copy their data directories to one machine, "
		               "and run 'lifeboat doctor DIR...' to compare "
		               "them with their WALs");
}

/* The cluster may be healthy if TLS fails, and directories that could not be
 * compared may not belong together. */
static _Bool blocks_advice(const struct diagnosis_finding *unchecked,
                           const struct census *c)
{
	return diagnosis_is_tls_error(unchecked->text) ||
	       (unchecked->member == NULL && c->damaged == 0);
}

void diagnosis_advice(struct diagnosis *d)
{
	const struct diagnosis_finding *full = diagnosis_find(d,
	                                                      CAUSE_DISK_FULL);
	const struct diagnosis_finding *diverged =
		diagnosis_find(d, CAUSE_DIVERGED);
	const struct diagnosis_finding *unchecked =
		diagnosis_find(d, CAUSE_UNCHECKED);
	struct census c = { .stopped = BUF_INIT(BUF_MAX_LINE / 2) };

	count_members(d, &c);
	if (diagnosis_find(d, CAUSE_CLOCK) != NULL)
		advise_clock(d);
	else if (diagnosis_find(d, CAUSE_CA_EXPIRED) != NULL)
		advise_ca(d);
	else if (diagnosis_find(d, CAUSE_CERTIFICATE) != NULL)
		advise_certificates(d);
	else if (d->split_undecided)
		advise_split(d);
	else if (diagnosis_find(d, CAUSE_ADDRESS) != NULL)
		advise_address(d);
	else if (full != NULL)
		advise_space(d, full->member);
	else if (diverged != NULL && diverged->member == NULL)
		advise_undecided(d);
	else if (diagnosis_has_quorum(d))
		advise_with_quorum(d);
	else if (unchecked == NULL || !blocks_advice(unchecked, &c))
		advise_without_quorum(d, &c);
	if (d->step_count == 0 && unchecked != NULL)
		(void)add_step(d, "check-again", "fix what prevented the "
		               "check, and run 'lifeboat doctor' again");
	buf_close(&c.stopped);
}
