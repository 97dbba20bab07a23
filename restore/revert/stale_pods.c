/* stale_pods.c - find the Pods that do not pick up a revert by themselves. */
#include "restore/revert/stale_pods.h"

#include <stdio.h>
#include <string.h>

#include "restore/revert/live_list.h"
#include "restore/revert/revert_advice.h"
#include "util/base/str.h"
#include "util/formats/json_edit.h"
#include "util/formats/json_lookup.h"

struct search {
	struct revert_plan *p;
	const struct revert_step *s;
	const char *resource;           /* of the listed objects */
};

static bool changes(const struct revert_step *s, const char *path)
{
	return s->state == REVERT_PENDING &&
	       !json_edit_is_equal(json_find(s->merged, path),
	                           json_find(s->live, path));
}

static bool changes_template(const struct revert_step *s)
{
	return changes(s, "spec.template.spec") ||
	       changes(s, "spec.template.metadata.annotations");
}

static bool changes_configuration(const struct revert_step *s)
{
	return (revert_plan_is(s, "configmaps") ||
	        revert_plan_is(s, "secrets")) &&
	       (changes(s, "data") || changes(s, "binaryData"));
}

static void list(struct search *search, const char *api_version,
                 const char *labels,
                 int (*visit)(void *, const struct json *, struct err *))
{
	struct live_list l = {
		.api_version = api_version, .resource = search->resource,
		.space = search->s->space, .labels = labels, .visit = visit,
		.arg = search,
	};
	struct err why = ERR_INIT;

	if (live_list_each(&search->p->cluster, &l, &why) < 0)
		notice_send(print_notice, "warning: Pods may need a restart "
		            "that is not shown: %s", ERR_TEXT(&why));
}

/* ---- users of configuration ---- */

/* Search a Pod specification for a reference to the step's object. */
static bool refers_to(const struct json *j, const struct revert_step *s)
{
	static const char *const secrets[] = {
		"secret", "secretRef", "secretKeyRef", NULL,
	}, *const config_maps[] = {
		"configMap", "configMapRef", "configMapKeyRef", NULL,
	};
	const struct json *value;
	const char *key;
	void *it = NULL;

	for (size_t i = 0; json_item(j, i) != NULL; i++)
		if (refers_to(json_item(j, i), s))
			return true;
	while ((key = json_each(j, &it, &value)) != NULL) {
		if (str_is_one_of(key, revert_plan_is(s, "secrets")
		                  ? secrets : config_maps) &&
		    (json_is_text(value, "name", s->name) ||
		     json_is_text(value, "secretName", s->name)))
			return true;
		if (refers_to(value, s))
			return true;
	}
	return false;
}

/* A workload whose template is reverted replaces its Pods anyway. */
static int advise_restart(void *arg, const struct json *workload, struct err *e)
{
	const char *name = json_text_at(workload, "metadata.name");
	const struct search *search = arg;
	bool is_user = false;

	for (size_t i = 0; i < search->p->count; i++) {
		const struct revert_step *s = &search->p->steps[i];

		if (strcmp(s->space, search->s->space) != 0)
			continue;
		if (revert_plan_is(s, search->resource) &&
		    strcmp(s->name, name) == 0 && changes_template(s))
			return 0;
		is_user = is_user || (changes_configuration(s) && refers_to(
			json_find(workload, "spec.template.spec"), s));
	}
	if (!is_user)
		return 0;
	return revert_advice_run(search->p, "restart the Pods that use the "
	                         "reverted configuration", search->s->space,
	                         (const char *[]){
		"kubectl", "rollout", "restart", search->resource, name, NULL,
	}, e);
}

static void find_users(struct revert_plan *p, size_t at)
{
	static const char *const workloads[] = {
		"deployments", "statefulsets", "daemonsets",
	};
	struct search search = { .p = p, .s = &p->steps[at] };

	/* One search covers all steps in the namespace. */
	for (size_t i = 0; i < at; i++)
		if (strcmp(p->steps[i].space, search.s->space) == 0 &&
		    changes_configuration(&p->steps[i]))
			return;
	for (size_t i = 0; i < COUNT(workloads); i++) {
		search.resource = workloads[i];
		list(&search, "apps/v1", NULL, advise_restart);
	}
}

/* ---- StatefulSets ---- */

static int advise_deletion(void *arg, const struct json *pod, struct err *e)
{
	const struct search *search = arg;
	const struct json *ready = json_lookup_item(
		json_find(pod, "status.conditions"), "type", "Ready");

	if (json_is_text(ready, "status", "True"))
		return 0;
	return revert_advice_run(search->p, "delete the unready Pods, which "
	                         "their StatefulSet does not replace",
	                         search->s->space, (const char *[]){
		"kubectl", "delete", "pod", json_text_at(pod, "metadata.name"),
		NULL,
	}, e);
}

static void find_unready(struct revert_plan *p, const struct revert_step *s)
{
	const char *revision = json_text_at(s->live, "status.updateRevision");
	struct search search = { .p = p, .s = s, .resource = "pods" };
	char labels[400];

	(void)snprintf(labels, sizeof(labels), "controller-revision-hash=%s",
	               revision);
	if (revision[0] != '\0')
		list(&search, "v1", labels, advise_deletion);
}

void stale_pods_advise(struct revert_plan *p)
{
	for (size_t i = 0; i < p->count; i++) {
		const struct revert_step *s = &p->steps[i];

		if (changes_configuration(s))
			find_users(p, i);
		if (revert_plan_is(s, "statefulsets") && changes_template(s))
			find_unready(p, s);
	}
}
