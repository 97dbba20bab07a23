/* diagnosis_local.c - examines data directories, endpoints, or the etcd of this
 * host. */
#include <err.h>
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "db/distro/local_member.h"
#include "db/etcd/etcd_peer.h"
#include "db/etcd/etcd_quota.h"
#include "db/raft/raft_files.h"
#include "restore/cluster/member_copy.h"
#include "restore/doctor/diagnosis.h"
#include "restore/member/member_replace.h"
#include "util/base/env.h"
#include "util/base/escape.h"
#include "util/base/str.h"
#include "util/files/lock.h"
#include "util/files/rooted.h"

/* ---- choosing what to examine ---- */

static char *unless_empty(char *text)
{
	return text[0] != '\0' ? text : NULL;
}

static int add_local_member(struct diagnosis *d, struct distro_etcd *found,
                            struct err *e)
{
	struct diagnosis_member *m;

	d->distribution = found->distribution;
	if (found->data_dir[0] == '\0')
		return 0;
	m = diagnosis_add_member(d, e);
	if (m == NULL)
		return -1;
	str_copy_upto(m->name, sizeof(m->name), found->name,
	              strlen(found->name));
	m->dir = found->data_dir;
	m->wal_dir = unless_empty(found->wal_dir);
	return 0;
}

/* Data that has outlasted its configuration may be newer than any backup. */
static int explain_no_etcd(struct err *e)
{
	const char *root = distro_root(NULL);
	char member[PATH_MAX] = "";

	if (root != NULL)
		rooted_path(root, "/var/lib/etcd/member", member);
	(void)err_set(e, ERR_MISSING, "no etcd was found on this host");
	if (access(member, F_OK) == 0 || errno == EACCES) {
		(void)err_hint(e, "the host may still have etcd's data; run "
		               "'lifeboat doctor /var/lib/etcd' there as root");
	} else {
		(void)err_hint(e, "if all control plane nodes of a kubeadm "
		               "cluster are lost, run '" DIAGNOSIS_REBUILD
		               "'; see rebuild.md in the manual");
		(void)err_hint(e, "if the other members have quorum, run '"
		               DIAGNOSIS_REPLACE "THIS_HOST'");
	}
	return err_hint(e, "to examine another etcd, give a data directory, "
	                "--endpoints, or a cluster.yml with --cluster");
}

static int discover(struct diagnosis *d, struct distro_etcd *found,
                    struct err *e)
{
	const int rc = distro_find(NULL, found, e);

	if (rc == 0)
		return explain_no_etcd(e);
	if (rc < 0 || distro_check_access(found, e) < 0)
		return -1;
	d->etcd.endpoints = found->endpoint;
	d->etcd.cacert = unless_empty(found->cacert);
	d->etcd.cert = unless_empty(found->cert);
	d->etcd.key = unless_empty(found->key);
	return add_local_member(d, found, e);
}

/* A shell profile often exports the variable, so it does not mean that only the
 * endpoints are of interest.  Return 1 if it names the etcd of this host. */
static int discover_named(struct diagnosis *d, struct distro_etcd *found,
                          struct err *e)
{
	const char *variable = env_get("ETCDCTL_ENDPOINTS");
	struct err why = ERR_INIT;
	_Bool named;
	int rc;

	if (variable == NULL || strcmp(variable, d->etcd.endpoints) != 0)
		return 0;
	rc = local_member_find(NULL, variable, found, &named, &why);
	if (named)
		return add_local_member(d, found, e) < 0 ? -1 : 1;
	if (rc != 0)
		warnx("warning: this host's etcd files are not examined: %s",
		      rc < 0 ? why.text : "ETCDCTL_ENDPOINTS names other "
		      "addresses; unset it to examine them");
	return 0;
}

static int add_wal_directory(struct diagnosis *d, const char *dir,
                             struct err *e)
{
	const size_t count = d->member_count;

	if (count == 0 || d->members[count - 1].wal_dir != NULL) {
		(void)err_set(e, ERR_USAGE, "the WAL directory '%.300s' has no "
		              "data directory", dir);
		return err_hint(e, "give each WAL directory directly after its "
		                "data directory");
	}
	d->members[count - 1].wal_dir = dir;
	return 0;
}

static int add_directory(struct diagnosis *d, const struct settings *s,
                         const char *dir, struct err *e)
{
	struct diagnosis_member *m;
	struct stat st;

	if (stat(dir, &st) < 0)
		return errno == ENOENT
		       ? err_set(e, ERR_MISSING, "data directory '%.300s' does "
		                 "not exist", dir)
		       : err_sys(e, "cannot stat '%.300s'", dir);
	if (!S_ISDIR(st.st_mode)) {
		(void)err_set(e, ERR_USAGE, "'%.300s' is not a directory", dir);
		return err_hint(e, "unpack an archive of a data directory "
		                "first; use --cluster for a cluster.yml, and "
		                "'lifeboat snapshot verify' for a snapshot");
	}
	if (raft_files_has_wal(dir))
		return add_wal_directory(d, dir, e);
	m = diagnosis_add_member(d, e);
	if (m == NULL)
		return -1;
	m->dir = dir;
	m->wal_dir = s->wal_dir;
	return 0;
}

static _Bool is_same_directory(const char *a, const char *b)
{
	struct stat x, y;

	return stat(a, &x) == 0 && stat(b, &y) == 0 && x.st_dev == y.st_dev &&
	       x.st_ino == y.st_ino;
}

/* If a directory without a WAL belongs to this host's etcd, its configuration
 * shows where the WAL is.  If the search fails, the WAL is reported as missing,
 * with a reference to --wal-dir. */
static void find_wal_directory(struct diagnosis_member *m,
                               struct distro_etcd *found)
{
	struct diagnosis_paths paths = { .db = "" };
	struct err ignored = ERR_INIT;
	struct distro_etcd local;

	if (m->wal_dir != NULL ||
	    diagnosis_files_paths(m, &paths, &ignored) < 0 ||
	    raft_files_has_wal(paths.wal) ||
	    distro_find(NULL, &local, &ignored) != 1 ||
	    !is_same_directory(m->dir, local.data_dir))
		return;
	*found = local;
	m->wal_dir = unless_empty(found->wal_dir);
}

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
	(void)snprintf(m->why, sizeof(m->why), "%s", seen->why);
	if (m->cluster_id != 0 && m->cluster_id != l->all->cluster_id)
		m->data = DIVERGENCE_FOREIGN;
	if (!seen->answers)
		return;
	(void)snprintf(m->url, sizeof(m->url), "%s", seen->url);
	read_quota(m, l->reach);
}

/* The live member list replaces the one from a database. */
static void forget_list(struct diagnosis *d)
{
	size_t kept = 0;

	while (kept < d->member_count && d->members[kept].dir != NULL)
		d->members[kept++].listed = 0;
	d->member_count = kept;
	d->voters = 0;
}

static void check_unlisted(struct diagnosis *d, const struct member_list *l)
{
	for (size_t i = 0; i < d->member_count; i++) {
		const struct diagnosis_member *m = &d->members[i];

		if (!m->listed && m->id != 0)
			diagnosis_add(d, m, CAUSE_UNCHECKED, "the directory is "
			              "from member %" PRIx64 ", which is not "
			              "in the running cluster %" PRIx64, m->id,
			              l->all->cluster_id);
	}
}

static int use_survey(void *arg, const struct member_list *l, struct err *e)
{
	struct diagnosis *d = arg;

	forget_list(d);
	for (size_t i = 0; i < l->all->count; i++) {
		const struct etcd_cluster_member *is = &l->all->members[i];
		struct diagnosis_member *m = diagnosis_peers_enter(
			d, is->id, is->name, is->learner, e);

		if (m == NULL)
			return -1;
		if (is->peer_urls[0] != NULL)
			(void)snprintf(m->peer_url, sizeof(m->peer_url), "%s",
			               is->peer_urls[0]);
		note_response(m, &l->seen[i], l);
	}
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
	struct settings s = { .etcd = d->etcd };

	s.etcd.endpoints = endpoints;
	return member_replace_survey(&s, use_survey, d, e);
}

/* The user's endpoints may name only the member that is down.  A client cannot
 * mix http and https, and must not send a password without TLS by surprise. */
static int survey_peers(struct diagnosis *d, struct err *e)
{
	const _Bool tls = str_has_prefix(d->etcd.endpoints, "https:") ||
	                  (d->etcd.cacert != NULL &&
	                   !str_has_prefix(d->etcd.endpoints, "http:"));
	struct buf urls = BUF_INIT(BUF_MAX_TEXT);
	int rc = -1;

	for (size_t i = 0; i < d->member_count; i++) {
		const struct diagnosis_member *m = &d->members[i];

		if (m->dir == NULL && !m->learner &&
		    str_has_prefix(m->url, tls ? "https:" : "http:"))
			buf_printf(&urls, "%s%s", urls.len > 0 ? "," : "",
			           m->url);
	}
	if (urls.len > 0)
		rc = survey(d, urls.data, e);
	buf_close(&urls);
	return rc;
}

static int note_silence(struct diagnosis *d, const struct err *own,
                        const struct err *peers, struct err *e)
{
	if (d->member_count == 0) {
		if (diagnosis_add_member(d, e) == NULL)
			return -1;
		(void)snprintf(d->members[0].name, sizeof(d->members[0].name),
		               "%s", d->etcd.endpoints);
	}
	diagnosis_peers_identify(d);
	for (size_t i = 0; i < d->member_count; i++) {
		struct diagnosis_member *m = &d->members[i];
		const struct err *why =
			m->dir == NULL && peers->kind != ERR_NONE ? peers : own;

		if (m->listed && m->dir == NULL && m->url[0] == '\0') {
			diagnosis_add(d, m, CAUSE_PEER_ONLY, "it was not "
			              "checked, because its client URL is "
			              "unknown; add it to --endpoints");
			continue;
		}
		m->asked = 1;
		str_copy_upto(m->why, sizeof(m->why), why->text,
		              strlen(why->text));
	}
	return 0;
}

static int query_members(struct diagnosis *d, struct err *e)
{
	struct err own = ERR_INIT, peers = ERR_INIT;

	if (survey(d, d->etcd.endpoints, &own) == 0)
		return 0;
	if (own.kind != ERR_REMOTE && !diagnosis_is_tls_error(own.text)) {
		*e = own;
		return -1;
	}
	if (survey_peers(d, &peers) == 0)
		return 0;
	if (peers.kind == ERR_STOPPED) {
		*e = peers;
		return -1;
	}
	return note_silence(d, &own, &peers, e);
}

/* ---- what can be recovered ---- */

static _Bool lists_database(const struct buf *lines,
                            const struct diagnosis_member *m)
{
	const char *at = lines->len > 0 ? lines->data : "", *end, *rest;
	char dir[ESCAPE_MAX];

	(void)escape_name(m->dir, dir);
	for (; (end = strchr(at, '\n')) != NULL; at = end + 1) {
		rest = str_skip_prefix(at, dir);
		if (rest != NULL && rest[0] == '/')
			rest++;
		if (rest != NULL && rest[-1] == '/' &&
		    (str_has_prefix(rest, "member/snap/db\n") ||
		     str_has_prefix(rest, "snap/db\n")))
			return 1;
	}
	return 0;
}

/* A flipped bit or a lost write can leave a valid file, so that only the rescue
 * reveals it. */
static void check_votes(struct diagnosis *d, const struct rescue_report *r)
{
	for (size_t i = 0; i < d->member_count; i++) {
		const struct diagnosis_member *m = &d->members[i];

		if (!m->examined || diagnosis_worst(d, m) == DIAGNOSIS_DAMAGE)
			continue;
		if (lists_database(&r->incomplete, m))
			diagnosis_add(d, m, CAUSE_DB_STALE, "the database "
			              "lacks revisions that were not "
			              "compacted, so a page is stale");
		else if (lists_database(&r->outvoted, m))
			diagnosis_add(d, m, CAUSE_DIVERGED, "its data is "
			              "wrong; the WAL or the other members "
			              "have the right data");
	}
	if (r->has_dispute && diagnosis_worst(d, NULL) != DIAGNOSIS_DAMAGE)
		diagnosis_add(d, NULL, CAUSE_DIVERGED, "the directories have "
		              "different data, and no majority of them agrees");
}

static void describe_rescue(struct diagnosis *d, const struct rescue_report *r)
{
	buf_printf(&d->recoverable, "%" PRIu64 " key%s at revision %" PRIu64
	           " (%s: %s)\n", r->keys, r->keys == 1 ? "" : "s",
	           r->revision, rescue_verdict_word(r->verdict),
	           rescue_verdict_text(r->verdict));
	if (!rescue_has_quorum(r))
		buf_puts(&d->recoverable, "later acknowledged writes may be "
		         "missing, because no quorum of intact WALs was "
		         "read\n");
}

/* This host may still run other components, which need its disk. */
static _Bool has_room(struct diagnosis *d)
{
	struct err why = ERR_INIT;
	uint64_t most = 0;

	if (diagnosis_find(d, CAUSE_DISK_FULL) != NULL)
		return 0;
	for (size_t i = 0; i < d->member_count; i++)
		if (d->members[i].examined && d->members[i].bytes > most)
			most = d->members[i].bytes;
	if (most == 0 || member_copy_check_space(most, &why) == 0)
		return 1;
	diagnosis_add(d, NULL, CAUSE_NO_ESTIMATE, "the recoverable data was "
	              "not determined (TMPDIR selects the directory for "
	              "temporary files): %s", why.text);
	return 0;
}

/* The rescue does not keep etcd from starting, and etcd then changes the files
 * that it reads. */
static _Bool has_started(const struct diagnosis *d)
{
	struct diagnosis_paths paths = { .db = "" };
	struct err ignored = ERR_INIT;

	for (size_t i = 0; i < d->member_count; i++)
		if (d->members[i].examined &&
		    diagnosis_files_paths(&d->members[i], &paths,
		                          &ignored) == 0 &&
		    lock_is_held(paths.db))
			return 1;
	return 0;
}

static void report_unrecoverable(struct diagnosis *d, const char *why)
{
	buf_puts(&d->recoverable, "nothing from these files alone\n");
	for (size_t i = 0; i < d->member_count; i++) {
		const struct diagnosis_member *m = &d->members[i];

		if (m->examined && diagnosis_worst(d, m) != DIAGNOSIS_DAMAGE)
			diagnosis_add(d, m, CAUSE_UNRECOVERABLE, "%s", why);
	}
}

static int estimate(struct diagnosis *d, struct err *e)
{
	struct strvec paths = STRVEC_INIT;
	struct rescue_options o = { .identity = NULL };
	struct rescue *r = NULL;
	int rc;

	diagnosis_advice_sources(d, &paths);
	o.paths = paths.list;
	o.path_count = paths.count;
	rc = strvec_check(&paths, e);
	if (rc == 0 && paths.count > 0)
		rc = rescue_new(&r, &o, e);
	strvec_clear(&paths);
	if (r != NULL && (rc == 0 || e->kind != ERR_STOPPED) && has_started(d))
		rc = err_set(e, ERR_BUSY, "etcd has started during the check");
	if (rc == 0 && r != NULL) {
		d->rescue = r;
		check_votes(d, rescue_result(r));
		describe_rescue(d, rescue_result(r));
		if (d->voters == 0)
			d->voters = rescue_result(r)->voters;
		return 0;
	}
	rescue_free(r);
	if (rc < 0 && e->kind == ERR_STOPPED)
		return -1;
	if (rc == 0 ? diagnosis_find(d, CAUSE_NO_DATA) != NULL
	            : e->kind == ERR_CORRUPT)
		report_unrecoverable(d, rc < 0 ? e->text : "data is missing");
	else if (rc < 0)
		diagnosis_add(d, NULL, CAUSE_UNCHECKED, "cannot determine what "
		              "is recoverable: %s", e->text);
	return 0;
}

static void check_one_cluster(struct diagnosis *d)
{
	const struct diagnosis_member *first = NULL;

	for (size_t i = 0; i < d->member_count && !d->split_undecided; i++) {
		const struct diagnosis_member *m = &d->members[i];

		if (m->cluster_id == 0)
			continue;
		if (first == NULL)
			first = m;
		d->split_undecided = m->cluster_id != first->cluster_id;
		if (d->split_undecided)
			diagnosis_add(d, NULL, CAUSE_SPLIT, "%.200s belongs to "
			              "cluster %" PRIx64 ", but %.200s to "
			              "cluster %" PRIx64, first->dir,
			              first->cluster_id, m->dir, m->cluster_id);
	}
}

/* ---- all steps ---- */

static int examine_directories(struct diagnosis *d, struct err *e)
{
	const size_t count = d->member_count;

	for (size_t i = 0; i < count; i++)
		if (diagnosis_files(d, &d->members[i], e) < 0)
			return -1;
	check_one_cluster(d);
	/* After a read error, mapping the file would kill the process. */
	for (size_t i = 0; i < count && d->voters == 0; i++)
		if ((d->members[i].examined || d->members[i].in_use) &&
		    diagnosis_peers(d, &d->members[i], e) < 0)
			return -1;
	return 0;
}

int diagnosis_local(struct diagnosis *d, const struct settings *s,
                    char *const *dirs, size_t count, struct distro_etcd *found,
                    struct err *e)
{
	int discovers = count == 0 && s->etcd.endpoints == NULL;

	d->etcd = s->etcd;
	if (s->wal_dir != NULL && count != 1) {
		(void)err_set(e, ERR_USAGE, "--wal-dir needs exactly one data "
		              "directory");
		return err_hint(e, "for several members, give each WAL "
		                "directory directly after its data directory");
	}
	if (discovers && discover(d, found, e) < 0)
		return -1;
	if (!discovers && count == 0)
		discovers = discover_named(d, found, e);
	if (discovers < 0)
		return -1;
	for (size_t i = 0; i < count; i++)
		if (add_directory(d, s, dirs[i], e) < 0)
			return -1;
	for (size_t i = 0; !discovers && i < d->member_count; i++)
		find_wal_directory(&d->members[i], found);
	if (examine_directories(d, e) < 0)
		return -1;
	if (discovers && d->member_count > 0 && !d->members[0].in_use &&
	    diagnosis_listen(d, &d->members[0], e) < 0)
		return -1;
	if (d->etcd.endpoints == NULL) {
		diagnosis_peers_identify(d);
	} else {
		diagnosis_certs_files(d, discovers ? found : NULL);
		if (query_members(d, e) < 0)
			return -1;
	}
	if (!s->skip_rescue && !diagnosis_has_quorum(d) &&
	    !d->split_undecided && has_room(d) && estimate(d, e) < 0)
		return -1;
	return 0;
}
