/* diagnosis_local.c - examines data directories, endpoints, or the etcd of this
 * host. */

#include "db/distro/local_member.h"
#include "db/etcd/etcd_peer.h"
#include "restore/doctor/diagnosis.h"
#include "restore/member/member_replace.h"
#include "util/base/clock.h"
#include "util/base/interrupt.h"
#include "util/base/str.h"
#include "util/files/file.h"

/* ---- running members ---- */

/* A member without a readable quota is reported with its size only. */
static void read_quota(struct diagnosis_member *m,
                       const struct etcd_discovery *reach)
{
	struct err ignored = ERR_INIT;
	struct etcd_client *c = etcd_discovery_connect(reach, m->url, &ignored);

	if (c != NULL)
		(void)!local_member_quota(NULL, c, 0, &m->is, &m->quota,
		                          &ignored);
	etcd_client_free(c);
}

static void note_response(struct diagnosis_member *m,
                          const struct member_list_seen *seen,
                          const struct member_list *l)
{
	/* The survey does not query learners. */
	m->asked = !m->learner || m->dir != NULL;
	m->responds = seen->answers || (m->learner && m->in_use);
	m->is = seen->is;
	m->data = seen->data;
	STR_COPY(m->why, seen->why);
	m->detail = seen->detail;
	if (m->cluster_id != 0 && m->cluster_id != l->all->cluster_id)
		m->data = DIVERGENCE_FOREIGN;
	if (!seen->answers)
		return;
	STR_COPY(m->url, seen->url);
	read_quota(m, l->reach);
}

/* The live member list replaces the one from a database. */
static void forget_list(struct diagnosis *d)
{
	size_t kept = 0;

	while (kept < d->member_count && d->members[kept].dir != NULL)
		d->members[kept++].listed = false;
	d->member_count = kept;
	d->voters = 0;
}

static void check_unlisted(struct diagnosis *d, const struct member_list *l)
{
	for (size_t i = 0; i < d->member_count; i++) {
		struct diagnosis_member *m = &d->members[i];

		if (m->listed || m->id == 0 || m->copy)
			continue;
		if (m->cluster_id == l->all->cluster_id)
			m->removed = diagnosis_has_quorum(d);
		else
			diagnosis_add(d, m, CAUSE_UNCHECKED, "the directory is "
			              "from member %" PRIx64 ", which is not "
			              "in the running cluster %" PRIx64, m->id,
			              l->all->cluster_id);
	}
}

/* A directory is a copy if its member responds without using it.  One that has
 * lost its member ID is a copy if every member responds. */
static void mark_copies(struct diagnosis *d, const struct member_list *l)
{
	bool all_respond = true;

	for (size_t i = 0; i < l->all->count; i++)
		all_respond &= l->seen[i].answers;
	for (size_t i = 0; d->distribution == NULL && i < d->member_count;
	     i++) {
		struct diagnosis_member *m = &d->members[i];
		const struct etcd_cluster_member *is =
			etcd_cluster_find(l->all, m->id);

		if (m->in_use || m->copy || diagnosis_files_are_locked(m) ||
		    diagnosis_has(d, m, CAUSE_NO_DATA))
			continue;
		if (is != NULL ? l->seen[is - l->all->members].answers
		               : m->id == 0 && all_respond)
			diagnosis_history_copy(d, m, "no running member uses "
			                       "this directory, so it is a "
			                       "copy");
	}
}

/* The survey does not query learners, although their quota applies too. */
static void query_learner(struct diagnosis_member *m,
                          const struct etcd_cluster_member *is,
                          const struct etcd_discovery *reach)
{
	for (char **url = is->client_urls; *url != NULL; url++) {
		struct err ignored = ERR_INIT;
		AUTO_ETCD_CLIENT struct etcd_client *c =
			etcd_discovery_connect(reach, *url, &ignored);
		struct etcd_maintenance_status status;

		if (c == NULL ||
		    etcd_maintenance_status(c, 0, &status, &ignored) < 0 ||
		    status.member_id != is->id)
			continue;
		m->is = status;
		STR_COPY(m->url, *url);
		read_quota(m, reach);
		return;
	}
}

static void probe_member(struct diagnosis *d, struct diagnosis_member *m,
                         const struct etcd_discovery *reach, bool compares)
{
	struct err why = ERR_INIT;
	struct etcd_client *c = etcd_discovery_connect(reach, m->url, &why);

	if (c == NULL ||
	    (m->applied == 0 &&
	     diagnosis_probe_index(c, &m->is, &m->applied, &why) < 0))
		diagnosis_probe_failed(d, m, &why);
	for (size_t i = 0; c != NULL && compares && i < d->member_count; i++)
		if (d->members[i].examined)
			diagnosis_probe_write(c, &d->members[i]);
	etcd_client_free(c);
}

static void confirm_leader(struct diagnosis_member *m,
                           const struct etcd_discovery *reach)
{
	struct err ignored = ERR_INIT;
	struct etcd_client *c = etcd_discovery_connect(reach, m->url, &ignored);

	diagnosis_probe_leader(c, &m->is);
	etcd_client_free(c);
}

/* Probe one member, preferably the leader, and those that are ahead of it. */
static void probe(struct diagnosis *d, const struct etcd_discovery *reach)
{
	const struct diagnosis_member *first = NULL;

	for (size_t i = 0; i < d->member_count; i++) {
		const struct diagnosis_member *m = &d->members[i];

		if (diagnosis_is_serving(m) && !m->learner &&
		    (first == NULL || etcd_maintenance_leads(&m->is)))
			first = m;
	}
	for (size_t i = 0; first != NULL && i < d->member_count; i++) {
		struct diagnosis_member *m = &d->members[i];

		if (m == first || (diagnosis_is_serving(m) && !m->learner &&
		                   m->is.revision > first->is.revision))
			probe_member(d, m, reach, m == first);
	}
}

/* A member that times out may only be busy, so it gets a second attempt. */
static bool needs_retry(const struct diagnosis *d)
{
	return d->first_query_ms != 0 && clock_monotonic_ms() >=
	       d->first_query_ms + wait_ms(WAIT_ETCD_TCP);
}

static int use_survey(void *arg, const struct member_list *l, struct err *e)
{
	struct diagnosis *d = arg;

	for (size_t i = 0; needs_retry(d) && i < l->all->count; i++)
		if (!l->seen[i].answers && !l->all->members[i].learner)
			return err_set(e, ERR_REMOTE, "a member has timed out");
	forget_list(d);
	mark_copies(d, l);
	for (size_t i = 0; i < l->all->count; i++) {
		const struct etcd_cluster_member *is = &l->all->members[i];
		struct diagnosis_member *m = diagnosis_peers_enter(
			d, is->id, is->name, is->learner, e);

		if (m == NULL)
			return -1;
		if (is->peer_urls[0] != NULL)
			STR_COPY(m->peer_url, is->peer_urls[0]);
		m->unstarted = is->name[0] == '\0';
		note_response(m, &l->seen[i], l);
		if (!l->has_quorum && l->seen[i].answers)
			confirm_leader(m, l->reach);
		if (is->learner)
			query_learner(m, is, l->reach);
	}
	probe(d, l->reach);
	diagnosis_peers_identify(d);
	check_unlisted(d, l);
	for (size_t i = 0; i < d->member_count; i++) {
		const struct diagnosis_member *m = &d->members[i];
		const struct etcd_cluster_member *is =
			etcd_cluster_find(l->all, m->id);

		if (!m->responds && m->dir == NULL && is != NULL &&
		    etcd_peer_url(is) != NULL)
			diagnosis_add(d, m, CAUSE_PEER_ONLY, "it was not "
			              "checked, because it serves clients only "
			              "on its own host");
	}
	d->split_undecided = l->split->clusters > 1 && l->split->whole == NULL;
	if (d->split_undecided)
		diagnosis_add(d, NULL, CAUSE_SPLIT, "split brain: the members "
		              "form %zu separate clusters", l->split->clusters);
	return 0;
}

static int survey(struct diagnosis *d, char *endpoints, struct err *e)
{
	struct member_replace_flags s = { .etcd = d->etcd };

	s.etcd.endpoints = endpoints;
	return member_replace_survey(&s, use_survey, d, e);
}

/* A client cannot mix http and https, and must not send a password without TLS
 * by surprise. */
static bool can_query(const struct diagnosis *d, const char *url)
{
	const bool tls = str_has_prefix(d->etcd.endpoints, "https:") ||
	                 (d->etcd.cacert != NULL &&
	                  !str_has_prefix(d->etcd.endpoints, "http:"));

	return str_has_prefix(url, tls ? "https:" : "http:");
}

/* Query the comma-separated `urls` of `members` concurrently.  Record each
 * member's own error, and return the number of responses, or -1. */
static int query_each(const struct diagnosis *d, const char *urls,
                      struct diagnosis_member **members, struct err *e)
{
	struct etcd_maintenance_status_result of[ETCD_CLIENT_ENDPOINTS_MAX];
	AUTO(file_wipe) struct buf password = BUF_INIT(BUF_MAX_LINE);
	struct etcd_client_options options;
	AUTO_ETCD_CLIENT struct etcd_client *c = NULL;
	int responses = 0;

	if (etcd_flags_password(&d->etcd, &password, e) < 0)
		return -1;
	options = etcd_flags_options(&d->etcd, password.data);
	options.endpoints = urls;
	options.stop = interrupt_flag();
	c = etcd_client_new(&options, e);
	if (c == NULL)
		return -1;
	etcd_maintenance_status_all(c, of);
	for (size_t i = 0; i < etcd_client_count(c); i++)
		if (of[i].rc == 0) {
			responses++;
		} else {
			(void)err_brief(&of[i].err, members[i]->why,
			                sizeof(members[i]->why));
			members[i]->detail = of[i].err.detail;
		}
	return responses;
}

/* The user's endpoints may name only the member that is down.  Return 0 if
 * another member responds.  A failure leaves e->kind unset if each member has
 * its own error. */
static int survey_peers(struct diagnosis *d, struct err *e)
{
	struct diagnosis_member *peers[ETCD_CLIENT_ENDPOINTS_MAX];
	AUTO(buf_close) struct buf urls = BUF_INIT(BUF_MAX_TEXT);
	size_t count = 0;

	for (size_t i = 0; i < d->member_count; i++) {
		struct diagnosis_member *m = &d->members[i];

		/* Discovery has chosen the URL of this host's member. */
		if (count == ETCD_CLIENT_ENDPOINTS_MAX || m->learner ||
		    m->copy || !can_query(d, m->url) ||
		    (m->dir != NULL && d->distribution != NULL) ||
		    strcmp(m->url, d->etcd.endpoints) == 0 ||
		    (count > 0 && str_list_has(urls.data, ",", m->url)))
			continue;
		buf_printf(&urls, "%s%s", count > 0 ? "," : "", m->url);
		if (buf_check(&urls, e) < 0)
			return -1;
		peers[count++] = m;
	}
	if (count == 0 || query_each(d, urls.data, peers, e) <= 0)
		return -1;
	return survey(d, urls.data, e);
}

/* The files of this host's member may have lost the member list, or the client
 * URLs, which some releases keep only in the WAL. */
static bool lacks_addresses(const struct diagnosis *d)
{
	if (d->distribution == NULL || d->member_count == 0 ||
	    d->members[0].dir == NULL || d->voters == 1)
		return false;
	for (size_t i = 1; i < d->member_count; i++)
		if (d->members[i].url[0] == '\0')
			return true;
	return d->member_count == 1;
}

/* Return 0 if a member that a snapshot names responds.  The snapshot may be out
 * of date, so addresses that do not respond are not reported. */
static int survey_recorded(struct diagnosis *d)
{
	AUTO(buf_close) struct buf urls = BUF_INIT(BUF_MAX_TEXT);
	AUTO(strvec_clear) struct strvec all = STRVEC_INIT;
	struct err why = ERR_INIT;

	if (!lacks_addresses(d))
		return -1;
	diagnosis_backups_members(d, false, &all);
	for (size_t i = 0; i < all.count; i++)
		if (can_query(d, all.list[i]))
			buf_printf(&urls, "%s%s", urls.len > 0 ? "," : "",
			           all.list[i]);
	return urls.len > 0 ? survey(d, urls.data, &why) : -1;
}

static int note_silence(struct diagnosis *d, const struct err *own,
                        const struct err *peers, struct err *e)
{
	if (d->member_count == 0) {
		if (diagnosis_add_member(d, e) == NULL)
			return -1;
		STR_COPY(d->members[0].name, d->etcd.endpoints);
	}
	diagnosis_peers_identify(d);
	for (size_t i = 0; i < d->member_count; i++) {
		struct diagnosis_member *m = &d->members[i];
		const struct err *why =
			m->dir == NULL && peers->kind != ERR_NONE ? peers : own;

		if (m->listed && m->dir == NULL && m->url[0] == '\0' &&
		    (m->learner || !m->unstarted)) {
			diagnosis_add(d, m, CAUSE_PEER_ONLY, "it was not "
			              "checked, because its client URL is "
			              "unknown; add it to --endpoints");
			continue;
		}
		m->asked = true;
		if (m->why[0] != '\0')
			continue;
		(void)snprintf(m->why, sizeof(m->why), "%s%.290s",
		               strchr(d->etcd.endpoints, ',') != NULL
		               ? "all endpoints fail, such as " : "",
		               ERR_TEXT(why));
		m->detail = why->detail;
	}
	return 0;
}

static int query_members(struct diagnosis *d, struct err *e)
{
	struct err own = ERR_INIT, peers = ERR_INIT;

	if (survey(d, d->etcd.endpoints, &own) == 0)
		return interrupt_check(e);
	if (own.kind != ERR_REMOTE && !err_is_tls(own.detail) &&
	    diagnosis_find(d, CAUSE_FILES) == NULL)
		return err_copy(e, &own);
	if (!needs_retry(d) &&
	    (survey_peers(d, &peers) == 0 || survey_recorded(d) == 0))
		return interrupt_check(e);
	if (needs_retry(d)) {
		d->first_query_ms = 0;
		wait_set_default_factor(2);
		return query_members(d, e);
	}
	if (note_silence(d, &own, &peers, e) < 0)
		return -1;
	return interrupt_check(e);
}

/* ---- all steps ---- */

/* The newest intact member list is used. */
static int read_member_lists(struct diagnosis *d, struct err *e)
{
	bool done[DIAGNOSIS_MEMBERS_MAX] = {};
	const size_t count = d->member_count;

	for (size_t n = 0; n < count; n++) {
		struct diagnosis_member *m = d->members;

		for (size_t i = 1; i < count; i++)
			if (done[m - d->members] ||
			    (!done[i] && d->members[i].index > m->index))
				m = &d->members[i];
		done[m - d->members] = true;
		/* After a read error, mapping the file would kill the
		 * process. */
		if ((m->examined || m->in_use) && diagnosis_peers(d, m, e) < 0)
			return -1;
	}
	return 0;
}

/* Find the causes outside a stopped member's data that keep it from starting.
 * `found` is NULL unless the member is the etcd of this host. */
static int check_start(struct diagnosis *d, struct diagnosis_member *m,
                       const struct distro_etcd *found, struct err *e)
{
	if (m->dir == NULL || (m->in_use && !d->has_node))
		return 0;
	if (found != NULL && diagnosis_pod(d, m, found, e) < 0)
		return -1;
	return m->examined && !m->copy ? diagnosis_owner(d, m, found, e) : 0;
}

int diagnosis_local(struct diagnosis *d, const struct diagnosis_flags *s,
                    char *const *dirs, size_t count, struct distro_etcd *found,
                    struct err *e)
{
	const int discovered = diagnosis_select(d, s, dirs, count, found, e);
	const struct distro_etcd *local = discovered == 1 ? found : NULL;

	if (discovered < 0)
		return -1;
	for (size_t i = 0; i < d->member_count; i++)
		if (diagnosis_files(d, &d->members[i], e) < 0)
			return -1;
	diagnosis_history_clusters(d);
	diagnosis_history_duplicates(d);
	if (read_member_lists(d, e) < 0)
		return -1;
	for (size_t i = 0; i < d->member_count; i++)
		if (check_start(d, &d->members[i], local, e) < 0)
			return -1;
	if (d->etcd.endpoints == NULL) {
		diagnosis_peers_identify(d);
	} else {
		diagnosis_certs_files(d, local);
		d->first_query_ms = clock_monotonic_ms();
		if (query_members(d, e) < 0)
			return -1;
	}
	if (local != NULL && d->member_count > 0 && d->members[0].dir != NULL &&
	    diagnosis_is_serving(&d->members[0]))
		diagnosis_backups_check_loss(d, 1);
	else if (local == NULL && count == 0 && diagnosis_has_quorum(d))
		diagnosis_backups_check_loss(d, d->member_count);
	if (s->skip_rescue || diagnosis_has_quorum(d) || d->split_undecided ||
	    diagnosis_find(d, CAUSE_FILES) != NULL)
		return 0;
	return diagnosis_estimate(d, e);
}
