/* member_replace.c - list the members of any etcd cluster, or replace one. */
#include "restore/member/member_replace.h"

#include "cluster/hosts/reporter.h"
#include "db/etcd/etcd_discovery.h"
#include "db/etcd/etcd_membership.h"
#include "restore/member/member_select.h"
#include "restore/member/member_start_hint.h"
#include "restore/member/split_brain.h"
#include "util/base/clock.h"
#include "util/base/doc_hint.h"
#include "util/base/interrupt.h"
#include "util/base/proc.h"
#include "util/base/wait.h"
#include "util/files/file.h"

enum { PAUSE_MS = 100 };

struct members {
	const struct member_replace_flags *s;
	struct reporter events;
	struct etcd_client_options options;
	struct buf password;
	struct etcd_client *c;          /* the user's endpoints at first, then
	                                 * the healthy voters */
	struct etcd_cluster all;
	struct member_select lost;
	/* The state of the other members. */
	size_t voters, running, healthy;
	bool answers;                   /* the lost member responds */
	struct buf urls;                /* of the healthy members */
	char unreachable[256];               /* another member that does not
	                                 * respond */
	struct member_list_seen *seen;  /* one per member when listing, or
	                                 * NULL */
	struct etcd_discovery *reach;   /* the last round of queries */
	struct split_brain *split;      /* all responses of that round */
};

static void report(const struct members *j, const char *what)
{
	reporter_change(&j->events, j->lost.name, "etcd", what);
}

static int check_signal(void *, struct err *e)
{
	return interrupt_check(e);
}

/* ---- querying the members ---- */

static int visit(void *arg, struct etcd_discovery_member *m,
                 struct etcd_client *c, size_t k,
                 const struct etcd_maintenance_status *is, struct err *)
{
	struct members *j = arg;
	const char *url = etcd_client_url(c, k);

	m->done = true;
	split_brain_add(j->split, url, is);
	if (j->seen != NULL) {
		struct member_list_seen *s = &j->seen[m->is - j->all.members];

		*s = (struct member_list_seen){ .answers = true, .is = *is };
		STR_COPY(s->url, url);
	}
	if (m->is->id == j->lost.id) {
		j->answers = true;
		return 0;
	}
	j->running++;
	if (is->leader_id != 0 && !is->no_leader) {
		j->healthy++;
		/* A client cannot mix http and https endpoints. */
		if (strncmp(url, etcd_client_url(j->c, 0), 5) == 0)
			buf_printf(&j->urls, "%s%s", j->urls.len > 0 ? "," : "",
			           url);
	}
	return 0;
}

static int ask_endpoints(struct members *j, struct etcd_discovery *r,
                         struct err *e)
{
	AUTO_FREE struct etcd_maintenance_status_result *of =
		calloc(etcd_client_count(j->c), sizeof(*of));
	const size_t n = etcd_client_count(j->c);
	int rc = -1;

	if (of == NULL)
		return err_nomem(e);
	etcd_maintenance_status_all(j->c, of);
	for (size_t k = n; k-- > 0; ) {
		if (of[k].rc != 0) {
			if (rc < 0)
				*e = of[k].err;
			continue;
		}
		r->member_at[k] = of[k].status.member_id;
		r->endpoint = k;
		rc = 0;
	}
	for (size_t k = 0; k < n; k++)
		if (of[k].rc == 0)
			split_brain_add(j->split, etcd_client_url(j->c, k),
			                &of[k].status);
	return rc;
}

static void note_unreachable(struct members *j,
                             const struct etcd_discovery_member *m)
{
	struct member_list_seen *s;

	STR_COPY(j->unreachable, MEMBER_LABEL(m->is->name, m->is->id));
	/* The rest is only for `member list`. A replacement ignores a server
	 * that merely has a member's address, which may have been given to
	 * another cluster. */
	if (j->seen == NULL)
		return;
	s = &j->seen[m->is - j->all.members];
	(void)strcpy(s->why, m->why);
	s->detail = m->detail;
	if (m->unknown_server.member_id != 0) {
		(void)strcpy(s->url, m->stranger_url);
		split_brain_add(j->split, s->url, &m->unknown_server);
	}
}

/* Query the status of every member. */
static int ask_members(struct members *j, struct err *e)
{
	struct etcd_discovery *r = j->reach;
	int rc;

	*r = (struct etcd_discovery){ .options = &j->options, .client = j->c };
	split_brain_clear(j->split);
	rc = ask_endpoints(j, r, e);
	j->running = j->healthy = 0;
	j->answers = false;
	j->unreachable[0] = '\0';
	buf_clear(&j->urls);
	etcd_discovery_enter(r, &j->all, false);
	j->voters = r->count;
	if (rc < 0 || etcd_discovery_all(r, visit, j, e) < 0)
		return -1;
	for (size_t i = 0; i < r->count; i++)
		if (!r->members[i].done && r->members[i].is->id != j->lost.id)
			note_unreachable(j, &r->members[i]);
	if (split_brain_find(j->split, r, e) < 0)
		return -1;
	return buf_check(&j->urls, e);
}

static int open_client(struct members *j, const char *endpoints, struct err *e)
{
	struct etcd_client *c;

	j->options.endpoints = endpoints;
	c = etcd_client_new(&j->options, e);
	if (c == NULL)
		return -1;
	etcd_client_free(j->c);
	j->c = c;
	return 0;
}

static int list(struct members *j, struct err *e)
{
	return etcd_cluster_list(j->c, ETCD_CLIENT_ANY, false, &j->all, e);
}

/* ---- safety checks ---- */

static int check_one_cluster(struct members *j, struct err *e)
{
	if (ask_members(j, e) < 0)
		return -1;
	return j->split->clusters > 1 ? split_brain_refuse(j->split, e) : 0;
}

static int check_quorum(struct members *j, struct err *e)
{
	struct wait w = wait_begin(WAIT_LEADER);

	do {
		if (check_one_cluster(j, e) < 0)
			return -1;
		/* Enough members are running; an election may be in
		 * progress. */
	} while (j->healthy <= j->voters / 2 && j->running > j->voters / 2 &&
	         wait_more(&w));
	if (j->healthy > j->voters / 2)
		return 0;
	(void)err_set(e, ERR_REFUSED, "cannot confirm that etcd has quorum: "
	              "only %zu of the %zu members could be reached and follow "
	              "a leader, not counting '%s'", j->healthy, j->voters,
	              j->lost.name);
	e->cause = ERR_CAUSE_UNAVAILABLE;
	return err_hint(e, "repeat the command with the endpoints of all "
	                "running members; if etcd is down, run 'lifeboat "
	                "doctor'");
}

/* Refuse if the old member still runs, or if etcd would remove it and then
 * reject the new one. */
static int check_removal(const struct members *j, struct err *e)
{
	if (j->answers) {
		(void)err_set(e, ERR_REFUSED, "'%s' is still running",
		              j->lost.name);
		return err_hint(e, "to replace it anyway, stop its etcd first");
	}
	for (size_t i = 0; i < j->all.count; i++) {
		const struct etcd_cluster_member *m = &j->all.members[i];

		if (!m->learner || m->id == j->lost.id)
			continue;
		(void)err_set(e, ERR_REFUSED,
		              "another new member, at %s, is still a learner, "
		              "and etcd allows only one learner",
		              m->peer_urls[0]);
		return err_hint(e, "resume the replacement of that member, or "
		                "remove it: etcdctl member remove %" PRIx64,
		                m->id);
	}
	if (j->unreachable[0] == '\0')
		return 0;
	(void)err_set(e, ERR_REFUSED, "'%s' does not respond either, and etcd "
	              "rejects new members while another member is down",
	              j->unreachable);
	return err_hint(e, "if it is also lost, remove it first with 'etcdctl "
	                "member remove ID', and add it back afterwards as "
	                "NAME=https://ADDRESS:2380");
}

/* ---- changing the membership ---- */

static int remove_and_add(struct members *j, struct err *e)
{
	const struct etcd_cluster_member *old = etcd_cluster_find(&j->all,
	                                                          j->lost.id);

	if (old != NULL && (old->learner || old->name[0] == '\0'))
		return 0;               /* already the new member */
	if (member_select_note(&j->lost, j->all.cluster_id, e) < 0)
		return -1;
	if (old != NULL) {
		report(j, "removing the old member");
		/* It is down, the others have quorum, and its files stay. */
		if (etcd_membership_remove(j->c, old->id, e) < 0)
			return -1;
	}
	report(j, "joining");
	if (etcd_membership_add(j->c, j->lost.urls, check_signal, NULL,
	                        &j->lost.id, e) < 0 ||
	    list(j, e) < 0)
		return -1;
	return member_select_find(&j->lost, &j->all, j->lost.urls, e);
}

/* ---- starting the new member ---- */

/* Run the --start command, without a time limit. */
static int run(const struct members *j, const struct strvec *flags,
               struct err *e)
{
	const char *const argv[] = { "/bin/sh", "-c", j->s->start, NULL };
	AUTO(buf_close) struct buf output = BUF_INIT(300);
	AUTO(buf_close) struct buf all = BUF_INIT(BUF_MAX_TEXT);
	const int64_t since_ms = clock_monotonic_ms();
	AUTO(proc_stop) struct proc p = PROC_INIT;

	for (size_t i = 0; i < flags->count; i++)
		buf_printf(&all, "%s%s", i > 0 ? " " : "", flags->list[i]);
	if (buf_check(&all, e) < 0)
		return -1;
	if (setenv("FLAGS", all.data, 1) < 0)
		return err_sys(e, "cannot set FLAGS");
	if (proc_start(&p, argv, e) < 0)
		return -1;
	while (!proc_exited(&p)) {
		wait_report("the --start command", since_ms);
		clock_pause(PAUSE_MS);
		if (interrupt_check(e) < 0)
			return -1;
	}
	if (p.status == 0)
		return 0;
	proc_output(&p, &output);
	return err_set(e, ERR_SYS, "the --start command failed: %s",
	               output.data == NULL ? "no output" : output.data);
}

static int start(struct members *j, struct err *e)
{
	const struct etcd_cluster_member *m = etcd_cluster_find(&j->all,
	                                                        j->lost.id);
	AUTO(strvec_clear) struct strvec flags = STRVEC_INIT;
	int rc;

	if (m != NULL && m->name[0] != '\0')
		return 0;               /* already started */
	member_start_hint_flags(&j->lost, &j->all, &flags);
	rc = strvec_check(&flags, e);
	if (rc == 0)
		rc = j->s->start != NULL ? run(j, &flags, e)
		     : member_start_hint_print(&j->lost, &flags, j->s->json, e);
	(void)fflush(stdout);
	return rc;
}

/* Promote the learner. There is no time limit while etcd reports that it is not
 * in sync: the operator may have to start it, and a large database takes a long
 * time to transfer. */
static int promote(struct members *j, struct err *e)
{
	report(j, "waiting for the learner to start and catch up");
	if (etcd_membership_promote(&j->c, j->lost.id, check_signal, NULL,
	                            e) < 0)
		return err_wrap(e, "'%s' is still a learner", j->lost.name);
	return list(j, e);
}

/* ---- replacing ---- */

static void report_alarm(const void *arg)
{
	report(arg, "disarming the old member's alarm");
}

static int replace(struct members *j, const char *which, struct err *e)
{
	const struct etcd_cluster_member *m;

	if (list(j, e) < 0 || check_one_cluster(j, e) < 0 ||
	    member_select_find(&j->lost, &j->all, which, e) < 0)
		return -1;
	m = etcd_cluster_find(&j->all, j->lost.id);
	if (m != NULL && !m->learner && j->voters == 1) {
		(void)err_set(e, ERR_REFUSED, "cannot replace '%s': it is the "
		              "only voting member", j->lost.name);
		return err_hint(e, "keep its data, which has no other copy in "
		                "etcd; if it fails, run 'lifeboat doctor'");
	}
	/* A learner was added by an earlier run, and does not count for
	 * quorum. */
	if (check_quorum(j, e) < 0 ||
	    ((m == NULL || !m->learner) && check_removal(j, e) < 0))
		return -1;
	if (open_client(j, j->urls.data, e) < 0 || remove_and_add(j, e) < 0 ||
	    start(j, e) < 0 || promote(j, e) < 0 ||
	    etcd_membership_disarm_stale(j->c, &j->all, report_alarm, j, e) < 0)
		return err_hint(e, "run the command again to resume");
	member_select_forget(j->all.cluster_id);
	return 0;
}

/* ---- listing ---- */

static int survey(struct members *j, struct err *e)
{
	free(j->seen);
	j->seen = calloc(j->all.count + 1, sizeof(*j->seen));
	if (j->seen == NULL)
		return err_nomem(e);
	return ask_members(j, e);
}

/* After a split brain, list the original cluster, from which the other
 * endpoints split off, regardless of the order of the endpoints. */
static int survey_original(struct members *j, struct err *e)
{
	struct etcd_client *c =
		etcd_discovery_connect(j->reach, j->split->original->url, e);
	int rc = c == NULL ? -1 : etcd_cluster_list(c, 0, false, &j->all, e);

	etcd_client_free(c);
	return rc == 0 ? survey(j, e) : -1;
}

/* A member that responds as part of another cluster is lost to the listed
 * one. */
static void mark_foreign(struct members *j)
{
	const struct split_brain_endpoint *own = j->split->original;

	for (size_t i = 0; own == NULL && i < j->split->count; i++)
		if (j->split->list[i].is.cluster_id == j->all.cluster_id)
			own = &j->split->list[i];
	for (size_t i = 0; own != NULL && i < j->all.count; i++) {
		struct member_list_seen *s = &j->seen[i];

		if (!split_brain_is_apart(j->split, s->url, own))
			continue;
		s->data = DIVERGENCE_FOREIGN;
		if (s->answers && s->is.leader_id != 0 && !s->is.no_leader)
			j->healthy--;
	}
}

static struct etcd_client *connect_to(void *arg, size_t i, struct err *e)
{
	const struct members *j = arg;

	return etcd_discovery_connect(j->reach, j->seen[i].url, e);
}

static int compare_data(struct members *j, struct err *e)
{
	AUTO_FREE struct divergence_one *of =
		calloc(j->all.count + 1, sizeof(*of));

	if (of == NULL)
		return err_nomem(e);
	for (size_t i = 0; i < j->all.count; i++) {
		of[i].answers = j->seen[i].answers;
		of[i].is = j->seen[i].is;
		of[i].data = j->seen[i].data;
	}
	divergence_compare_data(of, j->all.count, connect_to, j);
	for (size_t i = 0; i < j->all.count; i++)
		j->seen[i].data = of[i].data;
	return interrupt_check(e);
}

static int list_members(struct members *j, member_replace_use use, void *arg,
                        struct err *e)
{
	struct member_list l = {
		.all = &j->all, .split = j->split, .reach = j->reach,
	};

	if (list(j, e) < 0) {
		/* A TLS error is a wrong option, not an outage. */
		if (e->kind != ERR_REMOTE || err_is_tls(e->detail))
			return -1;
		return doc_hint_add(e);
	}
	if (survey(j, e) < 0)
		return -1;
	if (j->split->original != NULL && survey_original(j, e) < 0)
		return -1;
	mark_foreign(j);
	if (compare_data(j, e) < 0)
		return -1;
	l.seen = j->seen;
	l.has_quorum = j->healthy > j->voters / 2;
	return use(arg, &l, e);
}

/* Connect to the endpoints given in the options. */
static int begin(struct members *j, struct err *e)
{
	j->reach = calloc(1, sizeof(*j->reach));
	j->split = calloc(1, sizeof(*j->split));
	if (j->reach == NULL || j->split == NULL)
		return err_nomem(e);
	if (etcd_flags_password(&j->s->etcd, &j->password, e) < 0)
		return -1;
	j->options = etcd_flags_options(&j->s->etcd, j->password.data);
	j->options.stop = interrupt_by_signal();
	return open_client(j, j->s->etcd.endpoints, e);
}

static void end(struct members *j)
{
	etcd_client_free(j->c);
	etcd_cluster_clear(&j->all);
	file_wipe(&j->password);
	buf_close(&j->urls);
	free(j->seen);
	free(j->reach);
	if (j->split != NULL)
		split_brain_clear(j->split);
	free(j->split);
}

#define MEMBERS_INIT(settings) { \
	.s = (settings), .events = { .json = (settings)->json }, \
	.password = BUF_INIT(BUF_MAX_LINE), .all = ETCD_CLUSTER_INIT, \
	.urls = BUF_INIT(BUF_MAX_TEXT) }

int member_replace_survey(const struct member_replace_flags *s,
                          member_replace_use use, void *arg, struct err *e)
{
	AUTO(end) struct members j = MEMBERS_INIT(s);

	return begin(&j, e) < 0 ? -1 : list_members(&j, use, arg, e);
}

static int print_list(void *json, const struct member_list *l, struct err *e)
{
	return member_list_print(l, *(const bool *)json, e);
}

int member_replace_list(const struct member_replace_flags *s, struct err *e)
{
	bool json = s->json;

	return member_replace_survey(s, print_list, &json, e);
}

int member_replace(const struct member_replace_flags *s, const char *which,
                   struct err *e)
{
	AUTO(end) struct members j = MEMBERS_INIT(s);
	const int rc = begin(&j, e) < 0 ? -1 : replace(&j, which, e);

	if (rc == 0 && s->json)
		reporter_end(&j.events, NULL, "done");
	else if (rc == 0)
		(void)printf("'%s' has rejoined the cluster as a voting member "
		             "and is in sync\n", j.lost.name);
	return rc;
}
