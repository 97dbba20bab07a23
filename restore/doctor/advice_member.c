/* advice_member.c - the steps that start, replace or remove one member. */

#include "db/distro/distro.h"
#include "restore/doctor/advice.h"

/* The data directory itself may contain files that are not etcd's. */
static void put_chown(struct buf *command, const struct diagnosis_member *m)
{
	struct diagnosis_paths paths = { .db = "" };
	struct err ignored = ERR_INIT;

	command->failed |= diagnosis_files_paths(m, &paths, &ignored) < 0;
	buf_printf(command, "%schown %u", command->len > 0 ? " && " : "",
	           m->etcd_uid);
	advice_step_word(command, m->dir);
	buf_printf(command, " && chown -HR %u", m->etcd_uid);
	advice_step_word(command, paths.member);
	advice_step_word(command, m->wal_dir);
}

static void advise_repairs(struct diagnosis *d,
                           const struct diagnosis_member *const *members,
                           size_t count)
{
	struct buf *command = NULL;

	for (size_t i = 0; i < count; i++) {
		const struct diagnosis_member *m = members[i];

		if (diagnosis_has(d, m, CAUSE_DOWNGRADE))
			(void)advice_step_add(
				d, "change-version", "set the image in etcd's "
				"manifest back to etcd 3.%u; do not change the "
				"data", m->minor_version);
		if (!diagnosis_has(d, m, CAUSE_OWNER))
			continue;
		if (command == NULL)
			command = advice_step_add(
				d, "change-owner", "make the user that etcd "
				"runs as the owner of its files");
		if (m->dir != NULL)
			put_chown(command, m);
	}
}

void advice_member_start(struct diagnosis *d,
                         const struct diagnosis_member *const *members,
                         size_t count, const char *condition)
{
	AUTO(buf_close) struct buf names = BUF_INIT(BUF_MAX_LINE / 2);
	char release[64] = "";
	unsigned minor = 0;
	struct buf *command;
	const char *where, *start = advice_step_platform(d)->start;

	advise_repairs(d, members, count);
	if (advice_node_start(d, condition))
		return;
	for (size_t i = 0; i < count; i++) {
		buf_printf(&names, "%s%s", i > 0 ? ", " : "",
		           diagnosis_label(members[i]));
		if (members[i]->minor_version > minor)
			minor = members[i]->minor_version;
	}
	where = names.len > 0 ? names.data : "them";
	if (minor > 0)
		(void)snprintf(release, sizeof(release), ", with no release "
		               "older than 3.%u", minor);
	if (d->cluster_yml != NULL &&
	    (diagnosis_worst(d, NULL) == DIAGNOSIS_DAMAGE ||
	     diagnosis_find(d, CAUSE_REMOVED) != NULL)) {
		command = advice_step_add(
			d, "start-etcd", "%sstart etcd only on %s: run 'docker "
			"start etcd' there under RKE, or 'systemctl restart "
			"kubelet' under kubeadm; do not run 'lifeboat cluster "
			"up', which also starts damaged members", condition,
			where);
	} else if (d->has_hidden_manifest || diagnosis_find(d, CAUSE_HIDDEN)) {
		command = advice_step_add(
			d, "start-etcd", "%sstart etcd on %s by renaming "
			DISTRO_MANIFESTS DISTRO_STOPPED "etcd.yaml to "
			"etcd.yaml, unless you stopped it because of a split "
			"brain; if a Lifeboat command was interrupted, repeat "
			"that instead", condition, where);
	} else {
		command = advice_step_add(
			d, "start-etcd", "%sstart etcd on %s%s; if it exits, "
			"its log shows why", condition, where, release);
		if (d->cluster_yml != NULL)
			advice_step_lifeboat(command, d, "cluster up");
		for (size_t i = 0; start != NULL && i < count; i++)
			advice_ssh_on(d, members[i]->node, start);
	}
	command->failed |= names.failed;
}

void advice_member_first_start(struct diagnosis *d,
                               const struct diagnosis_member *m)
{
	AUTO(buf_close) struct buf all = BUF_INIT(BUF_MAX_LINE / 2);
	struct buf *command;

	for (size_t i = 0; i < d->member_count; i++) {
		const struct diagnosis_member *other = &d->members[i];

		if (other->listed)
			buf_printf(&all, "%s%s=%s", all.len > 0 ? "," : "",
			           other == m ? "NAME" : other->name,
			           other->peer_url);
	}
	command = advice_step_add(
		d, "start-new-member", "start the new member at %s with any "
		"NAME, an empty data directory, and these options: --name=NAME "
		"--initial-cluster-state=existing --initial-cluster=%s",
		m->peer_url, all.len > 0 ? all.data : "");
	command->failed |= all.failed;
}

static const char *tls_hint(const struct diagnosis *d)
{
	return diagnosis_is_live(d) ? "" : ADVICE_TLS_HINT;
}

static bool advise_distribution(struct diagnosis *d,
                                const struct diagnosis_member *m,
                                const char *condition)
{
	if (!advice_step_platform(d)->manages_members)
		return false;
	(void)advice_step_add(d, "replace-member", "%sreplace the node of %s "
	                      "as the %s manual describes", condition,
	                      diagnosis_label(m), d->distribution);
	return true;
}

void advice_member_remove(struct diagnosis *d, const struct diagnosis_member *m,
                          const char *condition)
{
	char words[64];

	(void)snprintf(words, sizeof(words), "member remove %" PRIx64, m->id);
	advice_step_etcdctl(
		advice_step_add(d, "remove-member", "%sremove %s%s from the "
		                "cluster%s", condition,
		                m->learner ? "the learner " : "",
		                diagnosis_label(m),
		                advice_step_etcdctl_host(d)), d, words);
}

/* etcd has forgotten a removed member, so the command gives its peer URL. */
void advice_member_rejoin(struct diagnosis *d, const struct diagnosis_member *m,
                          const char *condition)
{
	char word[2 * ETCD_CLIENT_URL_MAX];
	struct buf *command;

	if (advise_distribution(d, m, condition))
		return;
	if (d->nodes != NULL) {
		advice_ssh_replace(d, m, condition);
		return;
	}
	command = advice_step_add(
		d, "replace-member", "%sadd %s as a new voting member, which "
		"receives the data from the other members%s", condition,
		diagnosis_label(m), tls_hint(d));
	(void)snprintf(word, sizeof(word), "%s=%s",
	               m->name[0] != '\0' ? m->name : "NAME",
	               m->peer_url[0] != '\0' ? m->peer_url : "PEER_URL");
	buf_puts(command, "lifeboat member replace");
	advice_step_word(command, d->cluster_yml != NULL ? m->name : word);
	advice_step_target(command, d);
}

void advice_member_replace(struct diagnosis *d,
                           const struct diagnosis_member *m,
                           const char *condition)
{
	const char *stop = d->cluster_yml == NULL && (m->responds || m->in_use)
	                   ? "stop its etcd, and " : "";
	const char *by_ssh = advice_step_supports_ssh(d)
		? "; with --ssh HOSTS instead of the connection options, the "
		  "command also does the steps on that host" : tls_hint(d);
	struct buf *command;

	if (advise_distribution(d, m, condition))
		return;
	if (m->removed || d->nodes != NULL) {
		advice_member_rejoin(d, m, condition);
		return;
	}
	/* `member replace` would only try to promote the learner. */
	if (m->learner && m->id != 0) {
		advice_member_remove(d, m, condition);
		advice_member_rejoin(d, m, "if you still need it, ");
		return;
	}
	command = advice_step_add(
		d, "replace-member", "%s%sreplace %s, which then receives the "
		"data from the other members%s", condition, stop,
		diagnosis_label(m), by_ssh);
	buf_puts(command, "lifeboat member replace");
	advice_step_word(command, m->listed ? m->name : "NAME");
	advice_step_target(command, d);
}
