/* recreate.c - turn stored objects into objects that an API server accepts. */
#include "restore/recreate/recreate.h"

#include "restore/objects/controller_owned.h"
#include "restore/objects/deleted_objects.h"
#include "restore/objects/helm_record.h"
#include "restore/objects/one_time.h"
#include "restore/objects/pod_spec.h"
#include "restore/objects/rollouts.h"
#include "restore/recreate/export_pipeline.h"
#include "restore/recreate/namespace_copy.h"
#include "restore/recreate/replaced.h"
#include "restore/recreate/token_references.h"
#include "restore/recreate/volume_snapshots.h"
#include "restore/recreate/volumes.h"
#include "util/base/shown.h"
#include "util/base/str.h"
#include "util/formats/json_edit.h"
#include "util/formats/json_lookup.h"

/* ---- fields to omit ---- */

/* Omit the server-set fields, and the annotations that mark a PVC as bound:
 * Kubernetes would treat a recreated PVC that has them as having lost its
 * volume. */
static bool is_old(const char *owner, const char *key)
{
	return object_is_server_field(owner, key) ||
	       (strcmp(owner, "annotations") == 0 &&
	        (strcmp(key, "pv.kubernetes.io/bind-completed") == 0 ||
	         strcmp(key, "pv.kubernetes.io/bound-by-controller") == 0));
}

/* A live claim binds again only if its volume still has its UID. */
static bool is_old_but_claim_uid(const char *owner, const char *key)
{
	return is_old(owner, key) &&
	       (strcmp(owner, "claimRef") != 0 || strcmp(key, "uid") != 0);
}

static bool is_job_uid(const char *owner, const char *key)
{
	return strcmp(owner, "labels") == 0 &&
	       (strcmp(key, "controller-uid") == 0 ||
	        strcmp(key, "batch.kubernetes.io/controller-uid") == 0);
}

typedef bool (*skip)(const char *owner, const char *key);

/* Remove what the cluster assigned to the old object, and assigns again. */
static void drop_assigned(const char *resource, struct json *j,
                          struct buf *notes)
{
	struct json *spec = json_edit_member(j, "spec");

	if (strcmp(resource, "pods") == 0) {
		json_edit_remove(spec, "nodeName");
	} else if (strcmp(resource, "nodes") == 0) {
		json_edit_remove(spec, "podCIDR");
		json_edit_remove(spec, "podCIDRs");
		buf_puts(notes, "it may get another Pod CIDR; restart its "
		         "kubelet and its network plugin afterwards\n");
	} else if (strcmp(resource, "jobs") == 0 &&
	           !json_lookup_flag(spec, "manualSelector")) {
		json_edit_remove(spec, "selector");
		json_edit_prune(j, "", is_job_uid);
	} else if (json_is_text(j, "type",
	                        "kubernetes.io/service-account-token")) {
		json_edit_remove(j, "data");
		json_edit_remove(json_edit_find(j, "metadata.annotations"),
		                 "kubernetes.io/service-account.uid");
		buf_puts(notes, "it gets a new token, and the old one is no "
		         "longer valid\n");
	}
}

/* ---- adapting ---- */

/* Only the top level has server-set fields; the rest is the user's data. */
static int adapt_custom(struct recreate *j, const struct document *one,
                        struct json *object, struct buf *notes, struct err *e)
{
	const bool had_status = json_count(json_member(object, "status")) > 0;

	json_edit_prune(json_edit_member(object, "metadata"), "metadata",
	                object_is_server_field);
	if (strcmp(one->names.resource, "applications.argoproj.io") == 0 &&
	    json_member(object, "operation") != NULL) {
		json_edit_remove(object, "operation");
		json_edit_remove(json_edit_member(object, "status"),
		                 "operationState");
		buf_puts(notes, "its pending sync is omitted, because it could "
		         "prune objects\n");
	}
	if (one->names.space[0] == '\0' && j->m->pick.space != NULL &&
	    json_find(object, "spec.claimRef") != NULL)
		buf_puts(notes, "-n omits what it owned in other namespaces; "
		         "to include that, first restore it without -n\n");
	if (!j->m->compared && j->m->query->undo.to_namespace == NULL &&
	    deleted_objects_is_named(j->m, &one->at))
		buf_puts(notes, "any objects that it owned are not included; "
		         "use --apply, or give a second snapshot\n");
	if (custom_resource_load(&j->definition, j->m, one, e) < 0 ||
	    custom_resource_adapt(&j->definition, object, notes, e) < 0)
		return -1;
	if (had_status && json_member(object, "status") == NULL)
		return tally_add(&j->without_status, one->names.resource, 0, e);
	return 0;
}

static void note_load_balancer(const struct json *service, struct buf *notes)
{
	const struct json *first =
		json_find(service, "status.loadBalancer.ingress[0]");
	const char *ip = json_text_at(first, "ip");

	if (first != NULL && !json_is_text(service, "spec.loadBalancerIP", ip))
		buf_printf(notes, "its load balancer had the address %s, and "
		           "may get another\n", ip[0] != '\0' ? ip
		           : json_text_at(first, "hostname"));
}

/* A class that the backup lacks too is only a name, as with static volumes. */
static void note_classes(struct deleted_objects *m, const struct document *one,
                         struct buf *notes)
{
	for (size_t i = 0; i < DELETED_OBJECTS_CLASSES; i++) {
		const size_t at = deleted_objects_find_class(m, one, i);
		struct resource_key n;
		struct record r;

		if (at < m->d.view.count &&
		    m->ranks[at] >= DELETED_OBJECTS_RANKS &&
		    deleted_objects_get(m, at, &r, &n) &&
		    live_objects_look(&m->now, &r, &n) == LIVE_OBJECTS_NO)
			buf_printf(notes, "it needs %s/%s, which the cluster "
			           "lacks; create or restore that too\n",
			           n.resource, n.name);
	}
}

static int adapt_built_in(struct recreate *j, const struct document *one,
                          skip skipped, struct json *object, struct buf *notes,
                          struct err *e)
{
	const bool is_service = strcmp(one->names.resource, "services") == 0;
	struct json *pod;

	if (is_service)
		note_load_balancer(object, notes);
	/* The controller compares the `data` of a revision byte by byte. */
	if (strcmp(one->names.resource, "controllerrevisions") == 0)
		json_edit_prune(json_edit_member(object, "metadata"),
		                "metadata", skipped);
	else
		json_edit_prune(object, "", skipped);
	pod = pod_spec_find(object);
	pod_spec_drop_ephemeral(pod, notes);
	/* A plain create request accepts duplicates. */
	if (j->sink == NULL)
		pod_spec_drop_duplicates(pod, notes);
	drop_assigned(one->names.resource, object, notes);
	if (j->m->compared)
		note_classes(j->m, one, notes);
	if (!is_service)
		return 0;
	return service_addresses_adapt(&j->addresses, &j->m->now, object, notes,
	                               e);
}

static int adapt(struct recreate *j, const struct document *one,
                 struct json *object, skip skipped, struct err *e)
{
	const bool had_owner =
		json_find(object, "metadata.ownerReferences[0]") != NULL;
	AUTO(buf_close) struct buf notes = BUF_INIT(BUF_MAX_RPC);
	const char *starts = NULL;
	int rc;

	if (j->sink == NULL && j->m->query->undo.to_namespace != NULL)
		starts = namespace_copy_starts(object,
		                               custom_resource_is(&one->names));
	if (starts != NULL)
		buf_printf(&notes, "it starts %s\n", starts);
	rollouts_note(object, j->sink != NULL, &notes);
	if (custom_resource_is(&one->names))
		rc = adapt_custom(j, one, object, &notes, e);
	else
		rc = adapt_built_in(j, one, skipped, object, &notes, e);
	if (rc < 0 || token_references_adapt(j->m, one, object, &notes, e) < 0)
		return -1;
	if (had_owner && j->sink == NULL &&
	    tally_add(&j->ownerless, one->names.resource, 0, e) < 0)
		return -1;
	if (buf_check(&notes, e) < 0)
		return -1;
	recreate_print_notes(&one->at, &notes);
	object_export_report_unknown(j->m->reader, one, skipped);
	return 0;
}

/* ---- printing ---- */

/* These functions return 1 if `one`, which they edit, is to be printed. */

static int emit(struct recreate *j, struct document *one, unsigned rank,
                skip skipped, struct err *e)
{
	struct json *object = NULL;

	if (object_export_convert(j->m->reader, one, e) < 0)
		return -1;
	if (j->sink == NULL)
		return adapt(j, one, one->json, skipped, e) < 0 ? -1 : 1;
	if (json_edit_copy(one->json, &object, e) < 0 ||
	    adapt(j, one, object, skipped, e) < 0) {
		json_free(object);
		return -1;
	}
	return j->sink(j->arg, one, rank, object, e);
}

static int prepare(struct recreate *j, struct document *one, unsigned rank,
                   struct err *e)
{
	const struct resource_key *n = &one->names;
	struct json *spec = json_edit_member(one->json, "spec");
	struct volumes_plan plan = { .omit = false };
	bool new_disk = false;

	if (strcmp(n->resource, "persistentvolumeclaims") == 0 &&
	    volumes_plan_claim(j->m, one, j->todo, &new_disk, e) < 0)
		return -1;
	if (new_disk)
		json_edit_remove(spec, "volumeName");
	if (strcmp(n->resource, "persistentvolumes") == 0) {
		if (volumes_plan_volume(j->m, one, j->todo, &plan, e) < 0)
			return -1;
		j->has_omitted |= plan.omit;
		if (plan.omit)
			return 0;
		if (plan.retain)
			json_edit_remove(spec, "persistentVolumeReclaimPolicy");
	}
	if (undelete_hints_wait(j->todo, n,
	                        live_objects_look(&j->m->now, &one->at, n),
	                        e) < 0)
		return -1;
	undelete_hints_add(j->todo, one);
	return emit(j, one, rank,
	            plan.keep_claim_uid ? is_old_but_claim_uid : is_old, e);
}

static void list_omitted(const struct recreate *j, const struct record *r,
                         const char *reason)
{
	if (j->lists_omitted)
		(void)fprintf(stderr, "omitted %s: %s\n",
		              SHOWN_OBJECT(r), reason);
}

static void note_omitted(struct recreate *j, const struct record *r,
                         const char *reason)
{
	j->has_omitted = true;
	(void)fprintf(stderr, "note: %s is omitted, because %s\n",
	              SHOWN_OBJECT(r), reason);
}

static void list_unranked(struct recreate *j)
{
	for (size_t i = 0; i < j->m->d.view.count; i++) {
		struct resource_key n;
		struct record r;

		if (j->m->ranks[i] == DELETED_OBJECTS_NOT && !j->lists_omitted)
			continue;
		(void)deleted_objects_get(j->m, i, &r, &n);
		j->has_omitted |= j->m->ranks[i] == DELETED_OBJECTS_EXCLUDED;
		if (j->m->ranks[i] == DELETED_OBJECTS_EXCLUDED &&
		    j->m->marks[i] == DELETED_OBJECTS_MARK_EXCLUDED)
			list_omitted(j, &r, "it is excluded");
		else if (j->m->ranks[i] == DELETED_OBJECTS_MADE &&
		         j->m->compared && strcmp(n.resource, "nodes") == 0)
			note_omitted(j, &r, "a Node is restored only by name");
		else if (j->m->ranks[i] == DELETED_OBJECTS_MADE)
			list_omitted(j, &r, "Kubernetes maintains it");
		else if (j->m->ranks[i] == DELETED_OBJECTS_NOT &&
		         deleted_objects_is_selected(j->m, &r, &n) &&
		         deleted_objects_is_foreign(j->m, &r, &n))
			list_omitted(j, &r, "it is not a Kubernetes object");
	}
}

static int take_unless_owned(struct recreate *j, struct document *one,
                             unsigned rank, struct err *e)
{
	enum controller_owned remade;

	if (!deleted_objects_is_named(j->m, &one->at) &&
	    helm_record_is_obsolete(j->m, one)) {
		note_omitted(j, &one->at, "its release has been reinstalled");
		return 0;
	}
	if (controller_owned_look(j->m, one, &remade, e) < 0)
		return -1;
	if (remade == CONTROLLER_OWNED_ENDED)
		note_omitted(j, &one->at, "it could run again");
	else if (deleted_objects_is_named(j->m, &one->at) &&
	         one_time_has_run(&one->names, one->json))
		(void)fprintf(stderr, "warning: %s has already run, and can "
		              "run again when it is created\n",
		              SHOWN_OBJECT(&one->at));
	if (remade == CONTROLLER_OWNED_NOT)
		return prepare(j, one, rank, e);
	if (remade == CONTROLLER_OWNED_BY_CLUSTER)
		list_omitted(j, &one->at, "its controller recreates it");
	return tally_add(remade == CONTROLLER_OWNED_ENDED ? &j->ended
	                                                  : &j->remade,
	                 one->names.resource, 0, e);
}

static int take_object(void *arg, struct document *one, unsigned rank,
                       struct err *e)
{
	AUTO(buf_close) struct buf notes = BUF_INIT(BUF_MAX_TEXT);
	enum volume_snapshots_action action;
	struct recreate *j = arg;
	const int rc = volume_snapshots_adapt(j->m, one, &action, &notes, e);

	recreate_print_notes(&one->at, &notes);
	j->has_omitted |= notes.len > 0;
	if (rc < 0 || action == VOLUME_SNAPSHOTS_OMIT)
		return rc;
	if (action == VOLUME_SNAPSHOTS_IMPORT)
		return prepare(j, one, rank, e);
	return take_unless_owned(j, one, rank, e);
}

void recreate_all(struct recreate *j)
{
	rollouts_add(j->m);
	volume_snapshots_add(j->m);
	list_unranked(j);
	j->replaced = replaced_report(j->m, j->todo);
	/* A sink prints nothing, and a signal must interrupt its requests. */
	export_pipeline_run(&(struct export_pipeline){
		.m = j->m, .adapt = take_object, .arg = j,
		.single_thread = j->sink != NULL,
	});
}

/* ---- the report ---- */

void recreate_print_notes(const struct record *r, const struct buf *notes)
{
	char line[ESCAPE_MAX];
	size_t n;

	for (size_t at = 0; at < notes->len; at += n + 1) {
		n = strcspn(notes->data + at, "\n");
		str_copy_upto(line, sizeof(line), notes->data + at, n);
		(void)fprintf(stderr, "note: %s: %s\n",
		              SHOWN_OBJECT(r), SHOWN_NAME(line));
	}
}

void recreate_print_totals(const char *title, struct tally *t)
{
	if (t->count == 0)
		return;
	tally_sort(t);
	(void)fprintf(stderr, "%s:", title);
	for (size_t i = 0; i < t->count; i++)
		(void)fprintf(stderr, "%s %zu %s", i > 0 ? "," : "",
		              (size_t)t->list[i].count,
		              SHOWN_NAME(t->list[i].name));
	(void)fprintf(stderr, "\n");
}

void recreate_report(struct recreate *j)
{
	recreate_print_totals("omitted, because controllers recreate them",
	                      &j->remade);
	recreate_print_totals("omitted, because they had finished", &j->ended);
	recreate_print_totals("warning: assumed to exist, because this user "
	                      "cannot read them", &j->m->unchecked);
	if (j->m->foreign > 0)
		(void)fprintf(stderr, "omitted, because they are not "
		              "Kubernetes objects: %zu keys\n", j->m->foreign);
	if (j->remade.count + j->m->foreign > 0 && !j->lists_omitted)
		(void)fprintf(stderr, "hint: --show-omitted names them\n");
	if (j->ended.count > 0)
		(void)fprintf(stderr, "hint: to restore one of them anyway, "
		              "select it as TYPE/NAME\n");
	recreate_print_totals("note: restored without their owner references",
	                      &j->ownerless);
	recreate_print_totals("note: restored without their status, which "
	                      "their operators maintain", &j->without_status);
}

void recreate_clear(struct recreate *j)
{
	custom_resource_clear(&j->definition);
	service_addresses_clear(&j->addresses);
	tally_clear(&j->ownerless);
	tally_clear(&j->without_status);
	tally_clear(&j->remade);
	tally_clear(&j->ended);
}
