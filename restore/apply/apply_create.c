/* apply_create.c - carry out a plan. */
#include "restore/apply/apply_create.h"

#include "restore/apply/apply_finish.h"
#include "restore/apply/apply_order.h"
#include "restore/conf/print_notice.h"
#include "restore/objects/pod_spec.h"
#include "restore/recreate/recreate.h"
#include "util/base/interrupt.h"
#include "util/base/notice.h"
#include "util/base/wait.h"
#include "util/files/file.h"
#include "util/formats/json_edit.h"
#include "util/formats/jsonout.h"

/* One attempt to create an object. */
struct attempt {
	struct live_cluster *cluster;
	struct apply_step *step;
	struct kube_client_call call;   /* the last request */
	struct json *created;           /* the response to it */
	struct buf notes;
	FILE *out;
};

/* ---- requests ---- */

static int post(struct attempt *a, bool dry_run, struct err *e)
{
	const struct json *object = a->step->object;
	char collection[LIVE_CLUSTER_PATH], path[LIVE_CLUSTER_PATH + 64];
	AUTO(file_wipe) struct buf body = BUF_INIT(BUF_MAX_RPC);

	live_cluster_path(json_text_at(object, "apiVersion"), a->step->resource,
	                  json_text_at(object, "metadata.namespace"), "",
	                  collection);
	(void)snprintf(path, sizeof(path), "%s?fieldManager=%s%s", collection,
	               OWN_MANAGER_UNDELETE, dry_run ? "&dryRun=All" : "");
	a->call = (struct kube_client_call){
		.method = "POST", .path = path,
		.warnings = dry_run ? NULL : &a->notes,
		.out = dry_run ? NULL : &a->created,
	};
	/* The API server stores the `data` of a revision as it is sent, and the
	 * controller compares it with its own JSON encoding.  The conversion
	 * from YAML produces that encoding. */
	if (strcmp(a->step->resource, "controllerrevisions") == 0)
		a->call.header = "Content-Type: application/yaml";
	json_print(object, &body, false);
	return live_cluster_send(a->cluster, &a->call, &body, e);
}

/* A rejected write may be the repetition of one whose response was lost, so its
 * target is read.  If that fails, the write counts as having no response. */
static int read_target(struct attempt *a, const char *path, struct json **out,
                       struct err *e)
{
	struct err why = *e;            /* a 404 must not replace `e` */

	if (a->call.status != 0 &&
	    live_cluster_get(a->cluster, path, out, &why) == 0)
		return 0;
	*e = why;
	a->call = (struct kube_client_call){ .status = 0 };
	return err_wrap(e, "the write may have succeeded");
}

/* Does `live` have all values of `sent`, besides those that the server adds? */
static bool has_values(const struct json *live, const struct json *sent)
{
	const struct json *value;
	const char *key;
	void *it = NULL;

	if (!json_edit_is_object(sent))
		return json_edit_is_equal(live, sent);
	while ((key = json_each(sent, &it, &value)) != NULL)
		if (!has_values(json_member(live, key), value))
			return false;
	return true;
}

/* Set `a->created` if Lifeboat has created the object.  An object that has only
 * a name gets no field manager, nor does any before Kubernetes 1.18. */
static int find_created(struct attempt *a, struct err *e)
{
	const struct json *sent = a->step->object;
	char path[LIVE_CLUSTER_PATH];
	struct json *live = NULL;

	live_cluster_path(json_text_at(sent, "apiVersion"), a->step->resource,
	                  json_text_at(sent, "metadata.namespace"),
	                  json_text_at(sent, "metadata.name"), path);
	if (read_target(a, path, &live, e) < 0)
		return -1;
	if (json_find(live, "metadata.managedFields") != NULL
	    ? own_manager_remains(live, OWN_MANAGER_UNDELETE)
	    : has_values(live, sent))
		a->created = live;
	else
		json_free(live);
	return 0;
}

/* Without a UID, claimRef reserves the volume for a new claim of that name. */
static int release_volume(struct attempt *a, struct err *e)
{
	AUTO(buf_close) struct buf body = BUF_INIT(BUF_MAX_LINE);
	struct jsonout o = JSONOUT_INIT(&body, 0);
	char path[LIVE_CLUSTER_PATH];
	AUTO_JSON struct json *volume = NULL;
	const struct json *ref;

	jsonout_list(&o, NULL);
	jsonout_object(&o, NULL);
	jsonout_str(&o, "op", "test");
	jsonout_str(&o, "path", "/spec/claimRef/uid");
	jsonout_str(&o, "value", a->step->old_claim_uid);
	jsonout_end(&o);
	jsonout_raw(&o, NULL,
	            "{\"op\":\"remove\",\"path\":\"/spec/claimRef/uid\"}");
	jsonout_end(&o);
	apply_plan_volume_path(a->step, path);
	a->call = (struct kube_client_call){
		.method = "PATCH", .path = path,
		.header = "Content-Type: application/json-patch+json",
	};
	if (live_cluster_send(a->cluster, &a->call, &body, e) == 0)
		return 0;
	if (read_target(a, path, &volume, e) < 0)
		return -1;
	/* Is it reserved for the claim's name, but not for the old claim? */
	ref = json_find(volume, "spec.claimRef");
	if (!apply_plan_is_reserved(a->step, ref) ||
	    json_is_text(ref, "uid", a->step->old_claim_uid))
		return -1;
	return 0;
}

/* The volume comes first, so that a run that is interrupted in between still
 * finds the claim missing. A dry run keeps the volume unchanged if the claim
 * would be refused, unless an admission webhook does not allow dry runs. */
static int rebind(struct attempt *a, struct err *e)
{
	char volume[ESCAPE_MAX];

	if (!a->step->only_rebinds && post(a, true, e) < 0 &&
	    e->detail != ERR_DETAIL_NO_DRY_RUN)
		return -1;
	(void)escape_name(json_text_at(a->step->object, "spec.volumeName"),
	                  volume);
	if (release_volume(a, e) < 0)
		return err_wrap(e, "cannot rebind its volume %.200s", volume);
	a->step->old_claim_uid[0] = '\0';
	(void)fprintf(a->out, "rebound persistentvolumes/%s\n", volume);
	return 0;
}

static bool is_account_of_new_namespace(const struct apply_plan *p,
                                        const struct apply_step *s)
{
	if (strcmp(s->resource, "serviceaccounts") != 0 ||
	    !json_is_text(s->object, "metadata.name", "default"))
		return false;
	for (size_t i = 0; i < p->count; i++)
		if (strcmp(p->steps[i].resource, "namespaces") == 0 &&
		    p->steps[i].state != APPLY_EXISTS &&
		    json_is_text(p->steps[i].object, "metadata.name",
		                 json_text_at(s->object, "metadata.namespace")))
			return true;
	return false;
}

/* A controller creates the default ServiceAccount as soon as the namespace
 * exists.  The Pods that follow need its image pull secrets. */
static int adopt_account(struct attempt *a, struct err *e)
{
	AUTO(buf_close) struct buf body = BUF_INIT(BUF_MAX_RPC);
	char path[LIVE_CLUSTER_PATH];
	int rc;

	live_cluster_path("v1", "serviceaccounts",
	                  json_text_at(a->step->object, "metadata.namespace"),
	                  "default", path);
	json_print(a->step->object, &body, false);
	rc = live_cluster_patch(a->cluster, path, &body, &a->created,
	                        &a->call.status, e);
	/* A temporary failure is retried instead of being reported. */
	if (rc < 0 && e->kind == ERR_REMOTE)
		a->call.reason[0] = '\0';
	return rc;
}

static int create(struct attempt *a, struct err *e)
{
	struct apply_step *s = a->step;

	if (s->only_rebinds)
		return rebind(a, e);
	if (s->old_claim_uid[0] != '\0' && rebind(a, e) < 0)
		return -1;
	/* Each repetition removes an address, so the loop ends. */
	while (post(a, false, e) < 0) {
		if (find_created(a, e) < 0)
			return -1;
		if (a->created != NULL)
			return 0;
		if (strcmp(s->resource, "services") != 0 ||
		    !service_addresses_drop_rejected(s->object,
		                                     a->call.explanation,
		                                     &a->notes))
			return -1;
	}
	return 0;
}

/* ---- one step ---- */

/* Is the error likely to go away once controllers have caught up, or once the
 * server of an existing admission webhook runs again? */
static bool is_temporary(const struct apply_plan *p, const struct attempt *a,
                         const struct err *why)
{
	static const char *const forbidden[] = {
		"error looking up service account", "status unknown for quota",
		"because it is being terminated",
	};

	/* The kind is not served until its new definition is established. */
	for (size_t i = 0; a->call.status == 404 && i < p->count; i++)
		if (apply_order_is_definition(a->step, &p->steps[i]))
			return true;
	for (size_t i = 0; i < COUNT(forbidden); i++)
		if (a->call.status == 403 &&
		    strstr(a->call.explanation, forbidden[i]) != NULL)
			return true;
	return wait_can_cure(why) || why->kind == ERR_STOPPED ||
	       strcmp(a->call.reason, "Conflict") == 0;
}

/* The API server names the webhook's URL, https://SERVICE.NAMESPACE.svc. */
static void check_webhook(const struct attempt *a, struct err *why)
{
	struct apply_step *s = a->step;
	const char *space = json_text_at(s->object, "metadata.namespace");
	char host[300];

	(void)snprintf(host, sizeof(host), ".%s.svc", space[0] != '\0' ? space
	               : json_text_at(s->object, "metadata.name"));
	s->needs_own_webhook = strstr(a->call.explanation, host) != NULL &&
		strstr(a->call.explanation, "failed calling webhook") != NULL;
	if (!s->needs_own_webhook)
		return;
	why->kind = ERR_REFUSED;
	(void)err_hint(why, "the webhook's server runs in this namespace; if "
	               "it cannot start, set the webhook's failurePolicy to "
	               "Ignore until the namespace is restored");
}

/* Returns false if the API server did not respond. */
static bool run_step(const struct apply_plan *p, struct live_cluster *c,
                     struct apply_finish *f, struct apply_step *s)
{
	struct attempt a = {
		.cluster = c, .step = s, .notes = BUF_INIT(BUF_MAX_TEXT),
		.out = p->out,
	};
	struct err why = ERR_INIT;
	const char *title = SHOWN_OBJECT(&s->at);

	if (create(&a, &why) == 0 ||
	    (strcmp(a.call.reason, "AlreadyExists") == 0 &&
	     is_account_of_new_namespace(p, s) &&
	     adopt_account(&a, &why) == 0)) {
		s->state = s->only_rebinds ? APPLY_CREATED : APPLY_UNFINISHED;
		if (!s->only_rebinds)
			(void)fprintf(p->out, "created %s\n", title);
	} else if (strcmp(a.call.reason, "AlreadyExists") == 0) {
		s->state = APPLY_EXISTS;
	} else if (!is_temporary(p, &a, &why)) {
		s->state = APPLY_FAILED;
	} else {
		check_webhook(&a, &why);
		if (s->why.kind != why.kind && why.kind != ERR_STOPPED)
			notice_send(print_notice, "retrying %s: %s", title,
			            ERR_TEXT(&why));
	}
	s->why = err_record_of(&why);
	if (s->state == APPLY_UNFINISHED)
		s->why = (struct err_record)ERR_INIT;
	(void)fflush(p->out);
	recreate_print_notes(&s->at, &a.notes);
	if (s->state == APPLY_UNFINISHED)
		apply_finish_early(f, s, c, a.created);
	else
		json_free(a.created);
	buf_close(&a.notes);
	return a.call.status != 0 || s->state != APPLY_PENDING;
}

/* ---- all steps ---- */

static bool is_missing(const struct apply_step *s)
{
	return s->state == APPLY_PENDING || s->state == APPLY_FAILED;
}

/* Does step `i` need a missing one? All steps before `from` exist. */
static bool is_blocked(struct apply_plan *p, size_t from, size_t i)
{
	struct apply_step *s = &p->steps[i];

	for (size_t n = from; n < i; n++) {
		const struct apply_step *earlier = &p->steps[n];

		if (!is_missing(earlier) || !apply_order_needs(s, earlier))
			continue;
		s->why.kind = ERR_REFUSED;
		(void)snprintf(s->why.text, sizeof(s->why.text),
		               "it needs %.400s", SHOWN_OBJECT(&earlier->at));
		if (earlier->state == APPLY_FAILED)
			s->state = APPLY_FAILED;
		return true;
	}
	return false;
}

/* Try each pending step in [from, to) once. */
static void run_pass(struct apply_plan *p, struct live_cluster *c, size_t from,
                     size_t to)
{
	size_t first_missing = 0;
	struct apply_finish f;

	apply_finish_open(&f, c);
	for (size_t i = from; i < to && *interrupt_flag() == 0; i++) {
		while (first_missing < i &&
		       !is_missing(&p->steps[first_missing]))
			first_missing++;
		if (p->steps[i].state == APPLY_PENDING &&
		    !is_blocked(p, first_missing, i) &&
		    !run_step(p, c, &f, &p->steps[i]))
			break;
	}
	apply_finish_close(&f);
}

/* Does a webhook refuse its own Namespace, or every workload that could be its
 * server?  Waiting cannot resolve that. */
static bool is_deadlocked(const struct apply_plan *p)
{
	bool found = false;

	for (size_t i = 0; i < p->count; i++) {
		const struct apply_step *s = &p->steps[i];
		const bool is_workload = pod_spec_find(s->object) != NULL;

		if (is_workload && !is_missing(s))
			return false;
		found |= s->needs_own_webhook && is_missing(s) &&
		        (is_workload || strcmp(s->resource, "namespaces") == 0);
	}
	return found;
}

/* A step that is retried must not delay the later ones: they may include the
 * server of the admission webhook that it waits for. */
static void run_range(struct apply_plan *p, struct live_cluster *c, size_t from,
                      size_t to)
{
	struct wait w = wait_begin(WAIT_ADMISSION);
	size_t pending = to - from, before;

	do {
		before = pending;
		run_pass(p, c, from, to);
		pending = 0;
		for (size_t i = from; i < to; i++)
			pending += p->steps[i].state == APPLY_PENDING;
		if (pending < before)
			w = wait_begin(WAIT_ADMISSION);
		else if (is_deadlocked(p))
			return;
	} while (pending > 0 && *interrupt_flag() == 0 && wait_more(&w));
}

void apply_create_all(struct apply_plan *p, struct live_cluster *c)
{
	size_t webhooks = 0;

	while (webhooks < p->count && !p->steps[webhooks].last)
		webhooks++;
	run_range(p, c, 0, webhooks);
	if (*interrupt_flag() != 0)
		return;
	/* Give up on the rest, so that the webhooks do not wait for them. */
	for (size_t i = 0; i < webhooks; i++)
		if (p->steps[i].state == APPLY_PENDING)
			p->steps[i].state = APPLY_FAILED;
	/* A restored webhook may refuse patches until its server runs. */
	apply_finish_range(p, c, 0, p->count);
	run_range(p, c, webhooks, p->count);
	apply_finish_range(p, c, webhooks, p->count);
}
