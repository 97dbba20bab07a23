/* revert_advice.c - commands and warnings for what `revert` does not do. */
#include "restore/revert/revert_advice.h"

#include "cluster/certs/cert.h"
#include "restore/deletions/undo_command.h"
#include "restore/revert/live_list.h"
#include "util/base/base64.h"
#include "util/base/shown.h"
#include "util/base/str.h"
#include "util/formats/json_edit.h"
#include "util/formats/json_lookup.h"

/* ---- commands ---- */

/* Add the line to the list, unless it is there already, and free it. */
static int add_line(struct strvec *list, struct buf *line, struct err *e)
{
	const int rc = buf_check(line, e);

	if (rc == 0 && !strvec_has(list, line->data))
		strvec_add(list, "%s", line->data);
	buf_close(line);
	return rc == 0 ? strvec_check(list, e) : -1;
}

int revert_advice_run(struct revert_plan *p, const char *reason,
                      const char *space, const char *const *words,
                      struct err *e)
{
	const bool is_helm = strcmp(words[0], "helm") == 0;
	const char *file = p->flags.kubeconfig != NULL
	                   ? p->flags.kubeconfig : p->cluster.client.node_file;
	struct buf line = BUF_INIT(BUF_MAX_TEXT);

	buf_printf(&line, "%s\n%s", reason, words[0]);
	while (*++words != NULL)
		undo_command_word(&line, "", *words);
	undo_command_word(&line, " -n", space);
	undo_command_word(&line, " --kubeconfig", file);
	undo_command_word(&line, is_helm ? " --kube-context" : " --context",
	                  p->flags.context);
	return add_line(&p->advice, &line, e);
}

/* Without a snapshot, undelete finds the last version before the deletion. */
int revert_advice_undelete(struct revert_plan *p,
                           const struct revert_source *src,
                           const struct revert_step *s, struct err *e)
{
	const struct query_args *q = src->q;
	struct buf line = BUF_INIT(BUF_MAX_TEXT);
	char object[1024];

	(void)snprintf(object, sizeof(object), "%s/%s", s->resource, s->name);
	buf_puts(&line, "restore the deleted objects\nlifeboat undelete");
	if (q->given > 0)
		undo_command_word(&line, "", q->backups[0]);
	undo_command_word(&line, "", object);
	undo_command_word(&line, " -n", s->space);
	if (q->given > 0 && !q->refs[0].is_location &&
	    query_flags_has_pitr(&q->s)) {
		buf_printf(&line, " --revision %" PRIu64,
		           src->m.d.view.revision);
		undo_command_word(&line, " --timeline", q->s.target.timeline);
	}
	undo_command_options(q->s.cli, &line);
	buf_puts(&line, " --apply");
	return add_line(&p->advice, &line, e);
}

/* The change log may not lead from a named snapshot to the present, so name its
 * location instead.  A bare name was found through the options. */
int revert_advice_prepare_undo(struct revert_plan *p,
                               const struct revert_source *src, struct err *e)
{
	const struct query_args *q = src->q;
	const char *text = q->given > 0 ? q->backups[0] : "";
	struct buf *line = &p->undo_start;
	char location[PATH_MAX];
	size_t len = strlen(text);

	if (line->len > 0)
		return 0;
	while (q->refs[0].kind != BACKUP_NEWEST && len > 0 &&
	       strchr("/:", text[len - 1]) == NULL)
		len--;
	str_copy_upto(location, sizeof(location), text, len);
	if (q->given > 0 && len == 0 && q->refs[0].kind == BACKUP_FILE)
		STR_COPY(location, "./");
	*line = (struct buf)BUF_INIT(BUF_MAX_TEXT);
	buf_puts(line, "lifeboat revert");
	undo_command_word(line, "", location);
	return buf_check(line, e);
}

/* Add a command for the written objects from `first` on that share its
 * namespace and fit on one line, and mark them in `is_listed`. */
static int add_undo(struct revert_plan *p, size_t first, bool *is_listed,
                    struct err *e)
{
	enum { LINE_MAX_BYTES = 400 };
	const char *space = p->steps[first].space;
	struct buf line = BUF_INIT(BUF_MAX_TEXT);
	char object[1024];

	buf_puts(&line, p->undo_start.data);
	for (size_t i = first; i < p->count &&
	     (i == first || line.len < LINE_MAX_BYTES); i++) {
		const struct revert_step *s = &p->steps[i];

		if (!s->is_written || strcmp(s->space, space) != 0)
			continue;
		(void)snprintf(object, sizeof(object), "%s/%s", s->resource,
		               s->name);
		undo_command_word(&line, "", object);
		is_listed[i] = true;
	}
	undo_command_word(&line, " -n", space);
	undo_command_options(p->s.cli, &line);
	return add_line(&p->undo, &line, e);
}

/* The selection itself would include what other clients wrote meanwhile. */
int revert_advice_undo(struct revert_plan *p, struct err *e)
{
	AUTO_FREE bool *is_listed = calloc(p->count + 1, sizeof(*is_listed));
	int rc = is_listed != NULL ? 0 : err_nomem(e);

	for (size_t i = 0; rc == 0 && p->undo_start.len > 0 && i < p->count;
	     i++)
		if (p->steps[i].is_written && !is_listed[i])
			rc = add_undo(p, i, is_listed, e);
	return rc;
}

/* ---- one step ---- */

static bool has_mark(const struct json *object, const char *name)
{
	return json_member(json_find(object, "metadata.labels"),
	                   name) != NULL ||
	       json_member(json_find(object, "metadata.annotations"),
	                   name) != NULL ||
	       json_lookup_item(json_find(object, "metadata.managedFields"),
	                        "manager", name) != NULL;
}

const char *revert_advice_reconciler(const struct json *object)
{
	/* Field managers, labels and annotations. */
	static const char *const marks[][2] = {
		{ "argocd-controller", "Argo CD" },
		{ "argocd-application-controller", "Argo CD" },
		{ "argocd.argoproj.io/tracking-id", "Argo CD" },
		{ "argocd.argoproj.io/instance", "Argo CD" },
		{ "kustomize-controller", "Flux" },
		{ "helm-controller", "Flux" },
		{ "kustomize.toolkit.fluxcd.io/name", "Flux" },
		{ "helm.toolkit.fluxcd.io/name", "Flux" },
	};

	for (size_t i = 0; i < COUNT(marks); i++)
		if (has_mark(object, marks[i][0]))
			return marks[i][1];
	return NULL;
}

/* Check one restored field, which holds base64.  A value that is not a
 * certificate cannot have expired. */
static int check_certificate(struct revert_step *s, const char *parent,
                             const char *key, struct err *e)
{
	const char *old = json_text(json_member(json_find(s->merged, parent),
	                                        key));
	struct err unused = ERR_INIT;
	AUTO_FREE char *pem = NULL;
	struct cert_info info;
	size_t len, pem_len;

	if (old == NULL ||
	    json_is_text(json_member(json_find(s->live, parent), key), "", old))
		return 0;
	len = strcspn(old, "=");
	pem = calloc(1, len + 1);
	if (pem == NULL)
		return err_nomem(e);
	if (base64_decode(old, len, (unsigned char *)pem, len, &pem_len) &&
	    cert_read(pem, pem_len, &info, &unused) == 0 &&
	    info.until < clock_wall_ns() / CLOCK_NS)
		strvec_add(&s->notes, "the restored certificate in %s expired "
		           "at %s", key, SHOWN_TIME(info.until * CLOCK_NS));
	return 0;
}

static int check_certificates(struct revert_step *s, struct err *e)
{
	const size_t hooks = json_count(json_find(s->merged, "webhooks"));
	char parent[64];

	for (size_t i = 0; i < hooks; i++) {
		(void)snprintf(parent, sizeof(parent),
		               "webhooks[%zu].clientConfig", i);
		if (check_certificate(s, parent, "caBundle", e) < 0)
			return -1;
	}
	if (check_certificate(s, "data", "tls.crt", e) < 0 ||
	    check_certificate(s, "data", "ca.crt", e) < 0)
		return -1;
	return check_certificate(s, "spec", "caBundle", e);
}

bool revert_advice_deletes_claims(const struct json *object)
{
	return json_is_text(object, "spec.persistentVolumeClaimRetentionPolicy."
	                    "whenScaled", "Delete");
}

static int advise_scaling(struct revert_plan *p, const struct revert_step *s,
                          struct err *e)
{
	static const char reason[] = "scale down, and keep the volumes of the "
		"removed Pods";
	static const char retain[] = "{\"spec\":{\"persistentVolumeClaim"
		"RetentionPolicy\":{\"whenScaled\":\"Retain\"}}}";
	char replicas[40];

	if (revert_advice_deletes_claims(s->live) &&
	    revert_advice_run(p, reason, s->space, (const char *[]){
		    "kubectl", "patch", "statefulset", s->name, "-p", retain,
		    NULL }, e) < 0)
		return -1;
	(void)snprintf(replicas, sizeof(replicas), "--replicas=%" PRId64,
	               json_lookup_number(s->before, "spec.replicas", 1));
	return revert_advice_run(p, reason, s->space, (const char *[]){
		"kubectl", "scale", "statefulset", s->name, replicas, NULL,
	}, e);
}

/* Controllers set and remove the taints of Kubernetes' own node conditions. */
static int advise_taints(struct revert_plan *p, const struct revert_step *s,
                         struct err *e)
{
	const struct json *all = json_find(s->before, "spec.taints"), *one;

	for (size_t i = 0; (one = json_item(all, i)) != NULL; i++) {
		const char *key = json_text_at(one, "key");
		char taint[500];

		if (str_has_prefix(key, "node.kubernetes.io/") ||
		    str_has_prefix(key, "node.cloudprovider.") ||
		    json_lookup_item(json_find(s->live, "spec.taints"), "key",
		                     key) != NULL)
			continue;
		(void)snprintf(taint, sizeof(taint), "%s=%s:%s", key,
		               json_text_at(one, "value"),
		               json_text_at(one, "effect"));
		if (revert_advice_run(p, "restore the lost taints; NoExecute "
		                      "evicts Pods", "", (const char *[]){
			"kubectl", "taint", "node", s->name, taint, NULL },
		                      e) < 0)
			return -1;
	}
	return 0;
}

int revert_advice_step(struct revert_plan *p, struct revert_step *s,
                       struct err *e)
{
	const char *reconciler = revert_advice_reconciler(s->live);

	if ((s->lowers_replicas && advise_scaling(p, s, e) < 0) ||
	    (revert_plan_is(s, "nodes") && advise_taints(p, s, e) < 0))
		return -1;
	if (s->state != REVERT_PENDING)
		return 0;
	if (reconciler != NULL)
		strvec_add(&s->notes, "%s manages it, and will overwrite the "
		           "revert; suspend its reconciliation first, and "
		           "correct the source in Git", reconciler);
	if (check_certificates(s, e) < 0)
		return -1;
	return strvec_check(&s->notes, e);
}

/* ---- Pods that do not pick up a revert by themselves ---- */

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

void revert_advice_pods(struct revert_plan *p)
{
	for (size_t i = 0; i < p->count; i++) {
		const struct revert_step *s = &p->steps[i];

		if (changes_configuration(s))
			find_users(p, i);
		if (revert_plan_is(s, "statefulsets") && changes_template(s))
			find_unready(p, s);
	}
}
