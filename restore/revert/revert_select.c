/* revert_select.c - find the selected objects that differ from the backup. */
#include "restore/revert/revert_select.h"

#include "db/objects/label_selector.h"
#include "restore/objects/controller_owned.h"
#include "restore/objects/helm_record.h"
#include "restore/revert/live_list.h"
#include "restore/revert/revert_object.h"
#include "restore/revert/skipped_objects.h"
#include "util/base/crc32c.h"

/* The comparison of one kind. */
struct selection {
	struct revert_plan *p;
	struct revert_source *src;
	const char *resource;
	size_t from, to;                /* its records in the view */
	bool *is_handled;               /* for each record of the view */
	struct strvec listed;           /* the kinds so far */
	size_t matches;
};

static bool is_selected(const struct selection *x, size_t i, struct record *r,
                        struct resource_key *n)
{
	const struct selector *pick = &x->src->m.pick;

	keyspace_get(&x->src->m.d.view, i, r);
	return (selector_has(pick, r, n) ||
	        (pick->word[0] != '\0' &&
	         selector_has_cluster_scoped(pick, n))) &&
	       !deleted_objects_is_foreign(&x->src->m, r, n);
}

/* ---- a live object ---- */

/* Summarize when each field manager last wrote, in any order. */
static uint32_t sum_write_times(const struct json *object)
{
	const struct json *all = json_find(object, "metadata.managedFields");
	uint32_t sum = 0;

	for (size_t i = 0; i < json_count(all); i++) {
		const char *time = json_text_at(json_item(all, i), "time");

		sum += crc32c_update(0, time, strlen(time));
	}
	return sum;
}

/* A restore can make etcd use a revision twice, so the times are compared too.
 * Without its key, a Secret is judged by the revision alone. */
static bool is_same_version(struct selection *x, const struct record *r,
                            const struct json *live)
{
	struct err unused = ERR_INIT;
	AUTO_JSON struct json *old = NULL;

	if ((uint64_t)r->mod_revision != revert_plan_revision(live) ||
	    x->p->flags.other_cluster)
		return false;
	return revert_source_read(x->src, r, &old, &unused) < 0 ||
	       sum_write_times(old) == sum_write_times(live);
}

/* Return the index of the record of an object of this kind, or `x->to`. */
static size_t find_record(const struct selection *x,
                          const struct resource_key *n)
{
	struct resource_key sample;
	char key[2048];
	struct record r;
	size_t len, at;

	if (x->from == x->to)
		return x->to;
	(void)deleted_objects_get(&x->src->m, x->from, &r, &sample);
	len = r.key_len - strlen(sample.name) - strlen(sample.space) -
	      (sample.space[0] != '\0');
	(void)snprintf(key, sizeof(key), "%.*s%s%s%s", (int)len,
	               (const char *)r.key, n->space,
	               n->space[0] != '\0' ? "/" : "", n->name);
	at = keyspace_find(&x->src->m.d.view, key, strlen(key));
	return at >= x->from && at < x->to ? at : x->to;
}

static int add_created(struct selection *x, const struct resource_key *n,
                       const struct json *live, struct err *e)
{
	struct revert_step *s;

	x->matches++;
	if (controller_owned_owner(live) != NULL ||
	    skipped_objects_is_state(n) || helm_record_is(n))
		return tally_add(&x->p->ignored, n->resource, 0, e);
	if (revert_plan_has(x->p, n))
		return 0;
	s = revert_plan_add(x->p, n, e);
	if (s == NULL)
		return -1;
	revert_plan_leave(s, REVERT_CREATED, "it was created since, and revert "
	                  "never deletes an object");
	return 0;
}

static int visit_live(void *arg, const struct json *live, struct err *e)
{
	struct selection *x = arg;
	const char *labels = x->src->q->s.labels;
	const bool has_labels = labels == NULL || label_selector_matches(
		labels, json_find(live, "metadata.labels"));
	struct resource_key n;
	struct record r;
	size_t at;

	STR_COPY(n.resource, x->resource);
	STR_COPY(n.space, json_text_at(live, "metadata.namespace"));
	STR_COPY(n.name, json_text_at(live, "metadata.name"));
	at = find_record(x, &n);
	if (at == x->to) {
		/* -n selects only one of the Namespaces. */
		if (!has_labels ||
		    (x->src->m.pick.space != NULL && n.space[0] == '\0' &&
		     !selector_has_cluster_scoped(&x->src->m.pick, &n)))
			return 0;
		return add_created(x, &n, live, e);
	}
	keyspace_get(&x->src->m.d.view, at, &r);
	x->is_handled[at] = is_same_version(x, &r, live);
	x->matches += x->is_handled[at] && has_labels;
	return 0;
}

/* ---- one kind ---- */

/* The objects in the backup are still compared one by one if this is denied. */
static int list_live(struct selection *x, const char *api_version,
                     const char *space, struct err *e)
{
	struct live_list list = {
		.api_version = api_version, .resource = x->resource,
		.space = space,
		.only_metadata = true, .visit = visit_live, .arg = x,
	};

	strvec_add(&x->listed, "%s", x->resource);
	if (live_list_each(&x->p->cluster, &list, e) == 0 || list.status == 404)
		return 0;
	if (list.status != 403)
		return -1;
	notice_send(print_notice, "warning: this user cannot list %s, so new "
	            "ones are not shown", x->resource);
	return 0;
}

/* An unreadable object is usually an encrypted Secret. */
static int list_like(struct selection *x, const struct record *r,
                     const struct resource_key *n, struct err *e)
{
	const char *space = x->src->m.pick.space;
	struct err unused = ERR_INIT;
	AUTO_JSON struct json *sample = NULL;
	const char *version = "v1";

	if (revert_source_read(x->src, r, &sample, &unused) == 0)
		version = json_text_at(sample, "apiVersion");
	return list_live(x, version, space != NULL && n->space[0] != '\0'
	                 ? space : "", e);
}

static int compare_kind(struct selection *x, struct err *e)
{
	bool needs_list = x->src->m.pick.name == NULL;

	for (size_t i = x->from; i < x->to; i++) {
		struct resource_key n;
		struct record r;
		int rc = 0;

		if (!is_selected(x, i, &r, &n))
			continue;
		if (x->src->m.pick.name == NULL &&
		    skipped_objects_is_state(&n)) {
			x->matches += x->src->q->s.labels == NULL;
			if (x->src->q->s.labels == NULL &&
			    tally_add(&x->p->ignored, n.resource, 0, e) < 0)
				return -1;
			continue;
		}
		if (needs_list && list_like(x, &r, &n, e) < 0)
			return -1;
		needs_list = false;
		if (x->src->m.marks != NULL &&
		    x->src->m.marks[i] == DELETED_OBJECTS_MARK_EXCLUDED)
			rc = 1;
		else if (!x->is_handled[i])
			rc = revert_object_plan(x->p, x->src, &r, e);
		if (rc < 0)
			return -1;
		x->matches += (size_t)rc;
	}
	return 0;
}

/* The view is sorted by key, so the records of a kind are adjacent. */
static int compare_kinds(struct selection *x, struct err *e)
{
	const struct deleted_objects *m = &x->src->m;
	struct resource_key first, n;
	struct record r;
	int rc = 0;

	for (x->from = 0; rc == 0 && x->from < m->d.view.count;
	     x->from = x->to) {
		(void)deleted_objects_get(m, x->from, &r, &first);
		for (x->to = x->from + 1; x->to < m->d.view.count; x->to++) {
			(void)deleted_objects_get(m, x->to, &r, &n);
			if (strcmp(n.resource, first.resource) != 0)
				break;
		}
		x->resource = first.resource;
		rc = compare_kind(x, e);
	}
	x->resource = NULL;
	return rc;
}

/* ---- kinds of which the backup has no selected object ---- */

static bool wants_kind(const struct selector *pick, const char *resource)
{
	for (size_t i = 0; i < pick->n_kinds; i++)
		if (!pick->kinds[i].custom &&
		    resource_key_matches(pick->kinds[i].word, resource))
			return true;
	return pick->word[0] == '\0';
}

static int find_new_kinds(struct selection *x, struct err *e)
{
	static const char *const common[][2] = {
		{ "v1", "configmaps" }, { "v1", "secrets" },
		{ "v1", "services" }, { "v1", "serviceaccounts" },
		{ "v1", "persistentvolumeclaims" }, { "v1", "limitranges" },
		{ "v1", "resourcequotas" }, { "apps/v1", "deployments" },
		{ "apps/v1", "statefulsets" }, { "apps/v1", "daemonsets" },
		{ "batch/v1", "cronjobs" },
		{ "autoscaling/v1", "horizontalpodautoscalers" },
		{ "policy/v1", "poddisruptionbudgets" },
		{ "networking.k8s.io/v1", "ingresses" },
		{ "networking.k8s.io/v1", "networkpolicies" },
		{ "rbac.authorization.k8s.io/v1", "roles" },
		{ "rbac.authorization.k8s.io/v1", "rolebindings" },
	};
	const struct selector *pick = &x->src->m.pick;

	x->from = x->to = 0;
	for (size_t i = 0; i < COUNT(common); i++) {
		x->resource = common[i][1];
		if (wants_kind(pick, x->resource) &&
		    !strvec_has(&x->listed, x->resource) &&
		    list_live(x, common[i][0],
		              pick->space != NULL ? pick->space : "", e) < 0)
			return -1;
	}
	return strvec_check(&x->listed, e);
}

/* ---- the selection ---- */

static int fail_empty(const struct revert_source *src, struct err *e)
{
	const struct keyspace *view = &src->m.d.view;

	if (src->q->s.labels != NULL)
		return err_set(e, ERR_MISSING, "no selected object has the "
		               "labels '%.200s'", src->q->s.labels);
	(void)!selector_none(&src->m.pick, view, src->q->refs[0].text, e);
	return err_wrap(e, "at revision %" PRIu64, view->revision);
}

int revert_select_run(struct revert_plan *p, struct revert_source *src,
                      struct err *e)
{
	struct selection x = {
		.p = p, .src = src,
		.is_handled = calloc(src->m.d.view.count + 1, sizeof(bool)),
	};
	int rc = x.is_handled != NULL ? compare_kinds(&x, e) : err_nomem(e);

	if (rc == 0 && src->m.pick.name == NULL)
		rc = find_new_kinds(&x, e);
	if (rc == 0 && x.matches == 0)
		rc = fail_empty(src, e);
	free(x.is_handled);
	strvec_clear(&x.listed);
	return rc;
}
