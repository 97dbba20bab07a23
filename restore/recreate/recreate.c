/* recreate.c - turn stored objects into objects that an API server accepts. */
#include "restore/recreate/recreate.h"

#include <stdio.h>
#include <string.h>

#include "restore/deletions/dependents.h"
#include "restore/objects/controller_owned.h"
#include "restore/objects/deleted_objects.h"
#include "restore/objects/one_time.h"
#include "restore/objects/rollouts.h"
#include "restore/recreate/export_pipeline.h"
#include "restore/recreate/pod_spec.h"
#include "restore/recreate/replaced.h"
#include "restore/recreate/volume_snapshots.h"
#include "restore/recreate/volumes.h"
#include "util/base/str.h"
#include "util/base/strvec.h"
#include "util/formats/json_edit.h"

/* ---- references to generated token Secrets ---- */

/* Up to Kubernetes 1.23, a controller creates a Secret with a random name for
 * each ServiceAccount. It is not restored, so its name does not come back. */

/* Is `name`, which has the form of one, a generated token Secret in the
 * namespace of `one` that neither exists nor is restored? */
static bool is_lost_token(struct deleted_objects *m,
                          const struct document *one, const char *name)
{
	struct document secret = DOCUMENT_INIT;
	struct err unused = ERR_INIT;
	struct record r;
	char rest[700];
	bool lost;
	size_t at;

	(void)snprintf(rest, sizeof(rest), "secrets/%s/%.300s",
	               one->names.space, name);
	at = deleted_objects_find(m, &one->at, rest);
	if (at == m->d.view.count)
		return false;
	keyspace_get(&m->d.view, at, &r);
	/* A Secret that cannot be decrypted is not restored either. */
	lost = object_export_read(m->reader, &r, &secret, &unused) < 0 ||
	       controller_owned_is_token(&secret.names, secret.json);
	lost = lost && live_objects_is_lost(live_objects_look(&m->now, &r,
	                                                      &secret.names));
	object_export_free(&secret);
	return lost;
}

static void find_references(struct deleted_objects *m,
                            const struct document *one, const struct json *j,
                            struct strvec *found)
{
	const char *text = json_text(j);
	const struct json *value;
	void *it = NULL;

	if (text != NULL) {
		if (controller_owned_is_token_name(text) &&
		    !strvec_has(found, text) && is_lost_token(m, one, text))
			strvec_add(found, "%s", text);
		return;
	}
	for (size_t i = 0; (value = json_item(j, i)) != NULL; i++)
		find_references(m, one, value, found);
	while (json_each(j, &it, &value) != NULL)
		find_references(m, one, value, found);
}

static void drop_from_account(struct json *account, const char *secret,
                              struct buf *notes)
{
	struct json *all = json_edit_find(account, "secrets");

	for (size_t i = json_count(all); i-- > 0;) {
		if (!json_is_text(json_item(all, i), "name", secret))
			continue;
		buf_printf(notes, "the reference to the generated token Secret "
		           "%s is omitted\n", secret);
		json_edit_remove_item(all, i);
	}
	if (json_count(all) == 0)
		json_edit_remove(account, "secrets");
}

/* In `object`, a copy of `one`, remove the references that Kubernetes added.
 * Append a line to `notes` for each, and for each reference that remains. */
static int adapt_token_references(struct deleted_objects *m,
                                  const struct document *one,
                                  struct json *object, struct buf *notes,
                                  struct err *e)
{
	const char *resource = one->names.resource;
	AUTO(strvec_clear) struct strvec found = STRVEC_INIT;
	AUTO(strvec_clear) struct strvec remaining = STRVEC_INIT;

	if (strcmp(resource, "secrets") == 0)
		return 0;
	find_references(m, one, object, &found);
	for (size_t i = 0; i < found.count; i++)
		if (strcmp(resource, "serviceaccounts") == 0)
			drop_from_account(object, found.list[i], notes);
		else if (strcmp(resource, "pods") == 0)
			pod_spec_drop_token(pod_spec_find(object),
			                    found.list[i], notes);
	if (found.count > 0)
		find_references(m, one, object, &remaining);
	for (size_t i = 0; i < remaining.count; i++)
		buf_printf(notes, "it refers to the generated token Secret %s, "
		           "which is not restored; change the reference to a "
		           "new token\n", remaining.list[i]);
	if (strvec_check(&found, e) < 0)
		return -1;
	return strvec_check(&remaining, e);
}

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

/* The disk is gone, so the claim must get a new volume. */
static bool is_old_claim(const char *owner, const char *key)
{
	return is_old(owner, key) || (strcmp(owner, "spec") == 0 &&
	                              strcmp(key, "volumeName") == 0);
}

/* See struct volumes_plan. */
static bool is_old_volume(const char *owner, const char *key)
{
	return is_old(owner, key) ||
	       strcmp(key, "persistentVolumeReclaimPolicy") == 0;
}

static bool is_claim_uid(const char *owner, const char *key)
{
	return strcmp(owner, "claimRef") == 0 && strcmp(key, "uid") == 0;
}

static bool is_old_but_claim_uid(const char *owner, const char *key)
{
	return is_old(owner, key) && !is_claim_uid(owner, key);
}

static bool is_old_volume_but_claim_uid(const char *owner, const char *key)
{
	return is_old_volume(owner, key) && !is_claim_uid(owner, key);
}

/* The node may be gone; let the scheduler choose one. */
static bool is_old_pod(const char *owner, const char *key)
{
	return is_old(owner, key) || (strcmp(owner, "spec") == 0 &&
	                              strcmp(key, "nodeName") == 0);
}

/* A controller fills in the new token. */
static bool is_old_token(const char *owner, const char *key)
{
	return is_old(owner, key) ||
	       (owner[0] == '\0' && strcmp(key, "data") == 0) ||
	       strcmp(key, "kubernetes.io/service-account.uid") == 0;
}

/* The API server generates a selector from the new UID and rejects the old
 * one. */
static bool is_old_job(const char *owner, const char *key)
{
	return is_old(owner, key) ||
	       (strcmp(owner, "spec") == 0 && strcmp(key, "selector") == 0) ||
	       (strcmp(owner, "labels") == 0 &&
	        (strcmp(key, "controller-uid") == 0 ||
	         strcmp(key, "batch.kubernetes.io/controller-uid") == 0));
}

typedef bool (*skip)(const char *owner, const char *key);

static skip skip_of(const struct resource_key *n, const struct json *j,
                    bool gone)
{
	const char *type = json_text(json_member(j, "type"));
	struct err ignored = ERR_INIT;
	bool manual = false;

	if (strcmp(n->resource, "pods") == 0)
		return is_old_pod;
	if (strcmp(n->resource, "persistentvolumeclaims") == 0 && gone)
		return is_old_claim;
	if (strcmp(n->resource, "secrets") == 0 && type != NULL &&
	    strcmp(type, "kubernetes.io/service-account-token") == 0)
		return is_old_token;
	if (strcmp(n->resource, "jobs") == 0 &&
	    json_opt_bool(j, "spec.manualSelector", &manual, &ignored) == 0 &&
	    !manual)
		return is_old_job;
	return is_old;
}

static skip skip_of_volume(const struct volumes_plan *p)
{
	if (p->retain)
		return p->keep_claim_uid ? is_old_volume_but_claim_uid
		       : is_old_volume;
	return p->keep_claim_uid ? is_old_but_claim_uid : is_old;
}

/* ---- adapting ---- */

/* Only the top level has server-set fields; the rest is the user's data. */
static int adapt_custom(struct recreate *j, const struct document *one,
                        struct json *object, struct buf *notes, struct err *e)
{
	const bool had_status = json_count(json_member(object, "status")) > 0;

	json_edit_prune(json_edit_member(object, "metadata"), "metadata",
	                object_is_server_field);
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
	if (skipped == is_old_token)
		buf_puts(notes, "it gets a new token, and the old one is no "
		         "longer valid\n");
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
	int rc;

	rollouts_note(object, j->sink != NULL, &notes);
	if (custom_resource_is(&one->names))
		rc = adapt_custom(j, one, object, &notes, e);
	else
		rc = adapt_built_in(j, one, skipped, object, &notes, e);
	if (rc < 0 || adapt_token_references(j->m, one, object, &notes, e) < 0)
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

	if (object_export_convert_in_place(j->m->reader, one, e) < 0)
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
	struct volumes_plan plan;
	bool new_disk = false;
	skip skipped;

	if (strcmp(n->resource, "persistentvolumeclaims") == 0 &&
	    volumes_plan_claim(j->m, one, j->todo, &new_disk, e) < 0)
		return -1;
	skipped = skip_of(n, one->json, new_disk);
	if (strcmp(n->resource, "persistentvolumes") == 0) {
		if (volumes_plan_volume(j->m, one, j->todo, &plan, e) < 0)
			return -1;
		j->omitted_volume |= plan.omit;
		if (plan.omit)
			return 0;
		skipped = skip_of_volume(&plan);
	}
	if (undelete_hints_wait(j->todo, n,
	                        live_objects_look(&j->m->now, &one->at, n),
	                        e) < 0)
		return -1;
	undelete_hints_add(j->todo, &one->at, n, one->json);
	return emit(j, one, rank, skipped, e);
}

static void list_omitted(const struct recreate *j, const struct record *r,
                         const char *reason)
{
	char title[ESCAPE_MAX];

	if (j->lists_omitted)
		(void)fprintf(stderr, "omitted %s: %s\n",
		              object_export_title(r, title), reason);
}

static void list_unranked(const struct recreate *j)
{
	for (size_t i = 0; j->lists_omitted && i < j->m->d.view.count; i++) {
		struct resource_key n;
		struct record r;

		keyspace_get(&j->m->d.view, i, &r);
		if (j->m->ranks[i] == DELETED_OBJECTS_MADE)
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
	char title[ESCAPE_MAX];

	if (controller_owned_look(j->m, &one->at, &one->names, one->json,
	                          &remade, e) < 0)
		return -1;
	if (remade == CONTROLLER_OWNED_ENDED)
		(void)fprintf(stderr, "note: %s is omitted, because it could "
		              "run again\n",
		              object_export_title(&one->at, title));
	else if (j->m->pick.name != NULL &&
	         one_time_has_run(&one->names, one->json))
		(void)fprintf(stderr, "warning: %s has already run, and can "
		              "run again when it is created\n",
		              object_export_title(&one->at, title));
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
	struct buf notes = BUF_INIT(BUF_MAX_TEXT);
	enum volume_snapshots_action action;
	struct recreate *j = arg;
	const int rc = volume_snapshots_adapt(j->m, one, &action, &notes, e);

	recreate_print_notes(&one->at, &notes);
	j->omitted_volume |= notes.len > 0;
	buf_close(&notes);
	if (rc < 0 || action == VOLUME_SNAPSHOTS_OMIT)
		return rc;
	if (action == VOLUME_SNAPSHOTS_IMPORT)
		return prepare(j, one, rank, e);
	return take_unless_owned(j, one, rank, e);
}

void recreate_all(struct recreate *j)
{
	dependents_add(j->m);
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
	char title[ESCAPE_MAX], line[ESCAPE_MAX], shown[ESCAPE_MAX];
	size_t n;

	for (size_t at = 0; at < notes->len; at += n + 1) {
		n = strcspn(notes->data + at, "\n");
		str_copy_upto(line, sizeof(line), notes->data + at, n);
		(void)fprintf(stderr, "note: %s: %s\n",
		              object_export_title(r, title),
		              escape_name(line, shown));
	}
}

void recreate_print_totals(const char *title, struct tally *t)
{
	char shown[ESCAPE_MAX];

	if (t->count == 0)
		return;
	tally_sort(t);
	(void)fprintf(stderr, "%s:", title);
	for (size_t i = 0; i < t->count; i++)
		(void)fprintf(stderr, "%s %zu %s", i > 0 ? "," : "",
		              (size_t)t->list[i].count,
		              escape_name(t->list[i].name, shown));
	(void)fprintf(stderr, "\n");
}

void recreate_report(struct recreate *j)
{
	recreate_print_totals("omitted, because controllers recreate them",
	                      &j->remade);
	recreate_print_totals("omitted, because they had finished", &j->ended);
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
	j->omitted_volume = false;
	tally_clear(&j->ownerless);
	tally_clear(&j->without_status);
	tally_clear(&j->remade);
	tally_clear(&j->ended);
}
