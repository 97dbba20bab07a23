/* rebuild.c - find the progress of a rebuild, and run its remaining steps. */
#include "restore/cluster/rebuild.h"

#include "cluster/rebuild/endpoint.h"
#include "cluster/rebuild/node_objects.h"
#include "util/base/str.h"
#include "util/formats/json_lookup.h"

const struct json *rebuild_record(const struct rebuild *b)
{
	const struct json *record = NULL;

	for (size_t i = 0; record == NULL && i < b->count; i++)
		record = node_host_record(b->hosts.facts[i], NODE_HOST_REBUILD);
	return record;
}

bool rebuild_is_from_destination(const struct rebuild *b)
{
	const struct backup_set *set = b->r->ref.set;

	return set != NULL && !set->is_directory && set != b->r->locator.hosts;
}

static const char *or_empty(const char *text)
{
	return text != NULL ? text : "";
}

static int lock_hosts(struct rebuild *b, const struct fleet_options *o,
                      struct err *e)
{
	AUTO(buf_close) struct buf all = BUF_INIT(BUF_MAX_TEXT);
	const struct recovery_flags *s = b->s;
	const char *at = s->ssh.hosts, *item;
	size_t len;

	while (str_list_next(&at, ",", &item, &len))
		b->count++;
	if (b->r->rehearses && b->count != 1)
		return err_set(e, ERR_USAGE, "--rehearse takes one spare host");
	if (b->count == 0 || b->count > NODE_PLAN_MAX)
		return err_set(e, ERR_USAGE, "--ssh must name 1 to %d control "
		               "plane hosts", NODE_PLAN_MAX);
	buf_printf(&all, "%s,%s", s->ssh.hosts, or_empty(s->workers));
	if (buf_check(&all, e) < 0)
		return -1;
	return unmanaged_lock(&b->r->unmanaged, &b->r->session, all.data,
	                      s->ssh.lost, o, e);
}

static int check_empty(const struct json *facts, const char *host,
                       struct err *e)
{
	const char *found = json_text_at(facts, "controlPlane");

	if (node_host_is_empty(facts) ||
	    (node_host_record(facts, NODE_HOST_REBUILD) != NULL &&
	     !json_lookup_flag(facts, "committed")))
		return 0;
	(void)err_set(e, ERR_REFUSED, "%s is not empty: it has %.100s", host,
	              found[0] != '\0' ? found : KUBEADM_DIR "kubelet.conf");
	(void)err_hint(e, "to repair deleted or badly edited files of a "
	               "control plane node, " NODE_INSPECT_RESTORE_HINT);
	if (found[0] == '\0')
		return err_hint(e, "--ssh takes only the new control plane "
		                "hosts; name a worker with --workers");
	return err_hint(e, "a surviving node may have newer data than the "
	                "backups: run 'lifeboat doctor' there; 'lifeboat "
	                "restore cluster --ssh' restores such nodes, and "
	                "'lifeboat member replace --ssh' adds empty hosts");
}

static int check_hosts(const struct rebuild *b, struct err *e)
{
	const struct config *c = &b->r->session.c;

	for (size_t i = 0; !b->resumes && i < b->count; i++)
		if (check_empty(b->hosts.facts[i], c->nodes[i].address, e) < 0)
			return -1;
	for (size_t i = b->count; i < c->count; i++)
		if (!json_lookup_flag(b->hosts.facts[i], "kubelet") ||
		    json_find(b->hosts.facts[i], "controlPlane") != NULL)
			return err_set(e, ERR_REFUSED, "--workers: %s is not a "
			               "worker node", c->nodes[i].address);
	return 0;
}

/* The certificates and kubeconfigs are already in use. */
static int check_same_endpoint(const struct rebuild *b, struct err *e)
{
	const char *used = json_text_at(rebuild_record(b), "endpoint");
	struct url_list_item was, wanted;

	if (b->s->endpoint == NULL || !url_list_next(&used, &was))
		return 0;
	if (endpoint_parse(&wanted, b->s->endpoint, was.port, e) < 0)
		return -1;
	if (strcmp(was.url, wanted.url) == 0)
		return 0;
	(void)err_set(e, ERR_REFUSED, "the unfinished rebuild uses the "
	              "endpoint %.200s", was.url);
	return err_hint(e, "resume it without --control-plane-endpoint; "
	                "another endpoint needs a new rebuild on empty hosts");
}

static int open_hosts(struct rebuild *b, const struct fleet_options *o,
                      struct err *e)
{
	(void)snprintf(b->request, sizeof(b->request), "%s|%s|%llu|%s",
	               or_empty(b->s->snapshot), or_empty(b->s->target.at),
	               (unsigned long long)b->s->target.revision,
	               or_empty(b->s->target.timeline));
	if (lock_hosts(b, o, e) < 0 || node_host_inspect(&b->hosts, e) < 0 ||
	    node_host_check_others(&b->hosts, NODE_HOST_REBUILD, e) < 0)
		return -1;
	for (size_t i = 0; i < b->count; i++) {
		const struct json *facts = b->hosts.facts[i];

		if (node_host_record(facts, NODE_HOST_REBUILD) == NULL)
			continue;
		b->resumes |= json_lookup_flag(facts, "hasData");
		b->committed |= json_lookup_flag(facts, "committed");
	}
	if (check_hosts(b, e) < 0)
		return -1;
	if (!b->resumes)
		return 0;
	if (b->s->dry_run)
		return err_set(e, ERR_BUSY, "the rebuild '%.160s' is "
		               "unfinished: run the command without --dry-run "
		               "to resume it",
		               json_text_at(rebuild_record(b), "id"));
	if (check_same_endpoint(b, e) < 0)
		return -1;
	b->r->repeats = json_is_text(rebuild_record(b), "request", b->request);
	return recovery_source_find(b->r, b->s->snapshot, e);
}

/* Any task but a resume would replace data that clients may have changed. */
static int check_resumable(struct rebuild *b, struct err *e)
{
	const char *id = json_text_at(rebuild_record(b), "id");
	struct recovery *r = b->r;

	r->task = recovery_decide(r, false);
	if (r->id[0] == '\0') {
		b->committed = true;
		STR_COPY(r->id, id);
	} else if (b->committed) {
		return err_set(e, ERR_BUSY, "the restore '%s' is unfinished: "
		               "run 'lifeboat restore cluster' again", r->id);
	} else if (r->task != RECOVERY_RESUME &&
	           r->task != RECOVERY_RESUME_REST) {
		return err_set(e, ERR_REFUSED, "some hosts of --ssh are not "
		               "part of the unfinished rebuild '%s'", r->id);
	}
	reporter_change(&r->session.events, NULL, id, "resuming this rebuild");
	return 0;
}

static int discover(struct rebuild *b, struct err *e)
{
	struct recovery *r = b->r;

	r->id[0] = '\0';
	if ((!b->resumes && node_host_inspect(&b->hosts, e) < 0) ||
	    unmanaged_discover(&r->unmanaged, NULL, e) < 0 ||
	    unmanaged_probe_lost(&r->unmanaged, e) < 0 ||
	    recovery_inspect(r, e) < 0)
		return -1;
	return b->resumes ? check_resumable(b, e) : 0;
}

static int run(struct rebuild *b, const struct fleet_options *o, struct err *e)
{
	if (open_hosts(b, o, e) < 0 || (!b->resumes && rebuild_plan(b, e) < 0))
		return -1;
	if (b->s->dry_run)
		return 0;
	if (discover(b, e) < 0 ||
	    (b->committed ? recovery_task_resume(b->r, b->s->snapshot, e)
	                  : recovery_task_run(b->r, b->s, e)) < 0)
		return -1;
	return rebuild_finish(b, e);
}

static int rehearse(struct rebuild *b, const struct fleet_options *o,
                    struct err *e)
{
	struct session *s = &b->r->session;

	if (lock_hosts(b, o, e) < 0 || node_host_inspect(&b->hosts, e) < 0)
		return -1;
	if (b->s->discard)
		return rebuild_rehearsal_discard(b, e);
	if (rebuild_rehearsal_open(b, e) < 0 || rebuild_plan(b, e) < 0)
		return rebuild_rehearsal_fail(b, e);
	if (!b->s->dry_run &&
	    (discover(b, e) < 0 || recovery_task_run(b->r, b->s, e) < 0 ||
	     node_objects_check_api(s, &s->fleet.hosts[0], e) < 0))
		return rebuild_rehearsal_fail(b, e);
	return rebuild_rehearsal_pass(b, e);
}

int rebuild_run(struct recovery *r, const struct recovery_flags *s,
                const struct fleet_options *o, struct err *e)
{
	struct rebuild b = { .r = r, .s = s, .hosts.session = &r->session };
	const int rc = r->rehearses ? rehearse(&b, o, e) : run(&b, o, e);

	node_host_clear(&b.hosts);
	return rc;
}
