/* undelete_hints.c - the manual steps that follow an undelete. */
#include "restore/recreate/undelete_hints.h"

#include "util/base/shown.h"
#include "util/base/str.h"
#include "util/cli/cli_hint.h"

/* The largest stored object that client-side `kubectl apply` can take. It keeps
 * a JSON copy of the object in an annotation, which is limited to 256 KiB. JSON
 * is larger than the stored form, for Secrets by a third. */
enum { APPLY_MAX = 256 * 1024 * 3 / 4 };

/* Return `name` if it is safe in a shell, as all Kubernetes names are. */
static const char *shell_name(const char *name)
{
	static const char plain[] = "abcdefghijklmnopqrstuvwxyz"
	                            "ABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-.:_";

	return name[0] != '-' && strspn(name, plain) == strlen(name) ? name
	       : "NAME";
}

static void add_object(struct buf *list, const char *command,
                       const struct resource_key *n)
{
	buf_printf(list, "  %s%s/%s", command, shell_name(n->resource),
	           shell_name(n->name));
	if (n->space[0] != '\0')
		buf_printf(list, " -n %s", shell_name(n->space));
}

static bool has_third_party_finalizer(const struct json *j)
{
	const struct json *all = json_find(j, "metadata.finalizers");

	for (size_t i = 0; i < json_count(all); i++) {
		const char *text = json_text_at(json_item(all, i), "");

		if (strstr(text, "kubernetes.io/") == NULL &&
		    strchr(text, '/') != NULL)
			return true;
	}
	return false;
}

void undelete_hints_init(struct undelete_hints *t)
{
	*t = (struct undelete_hints){ .spaces = TALLY_INIT };
	for (size_t i = 0; i < UNDELETE_HINTS_LISTS; i++)
		t->lists[i] = (struct buf)BUF_INIT(BUF_MAX_STATE);
}

void undelete_hints_add(struct undelete_hints *t, const struct document *one)
{
	const struct resource_key *n = &one->names;

	if (str_has_prefix(n->resource, "customresourcedefinitions."))
		t->definitions++;
	else
		t->custom += strchr(n->resource, '.') != NULL;
	t->big += one->at.value_len > APPLY_MAX;
	if (has_third_party_finalizer(one->json)) {
		add_object(&t->lists[UNDELETE_HINTS_FINALIZERS], "", n);
		buf_puts(&t->lists[UNDELETE_HINTS_FINALIZERS], "\n");
	}
}

static void add_policy(struct buf *list, const char *volume, const char *policy)
{
	buf_printf(list, "  kubectl patch pv %s -p '{\"spec\":"
	           "{\"persistentVolumeReclaimPolicy\":\"%s\"}}'\n",
	           shell_name(volume), policy);
}

void undelete_hints_volume(struct undelete_hints *t,
                           enum undelete_hints_list list, const char *volume)
{
	struct buf *out = &t->lists[list];

	if (list == UNDELETE_HINTS_RETENTION)
		add_policy(out, volume, "Retain");
	else if (list == UNDELETE_HINTS_RESET_POLICY)
		add_policy(out, volume, "Delete");
	else if (list == UNDELETE_HINTS_REBIND)
		buf_printf(out, "  kubectl patch pv %s --type=json -p '["
		           "{\"op\":\"remove\",\"path\":\"/spec/claimRef/uid\"}"
		           ",{\"op\":\"remove\",\"path\":"
		           "\"/spec/claimRef/resourceVersion\"}]'\n",
		           shell_name(volume));
	else
		buf_printf(out, "  %s\n", shell_name(volume));
}

void undelete_hints_detach(struct undelete_hints *t,
                           const struct resource_key *n, size_t index,
                           const char *owner_uid)
{
	struct buf *list = &t->lists[UNDELETE_HINTS_DETACH];

	add_object(list, "kubectl patch ", n);
	buf_printf(list, " --type=json -p '[{\"op\":\"test\",\"path\":"
	           "\"/metadata/ownerReferences/%zu/uid\",\"value\":\"%s\"},"
	           "{\"op\":\"remove\",\"path\":"
	           "\"/metadata/ownerReferences/%zu\"}]'\n",
	           index, shell_name(owner_uid), index);
}

void undelete_hints_replace(struct undelete_hints *t,
                            const struct resource_key *claim,
                            const char *new_volume, const char *restore)
{
	struct buf *list = &t->lists[UNDELETE_HINTS_REPLACE];

	if (new_volume[0] != '\0')
		add_policy(list, new_volume, "Retain");
	add_object(list, "kubectl delete ", claim);
	buf_printf(list, "\n  %s --apply\n", restore);
}

void undelete_hints_deleted_disk(struct undelete_hints *t, const char *volume,
                                 const char *space, const char *claim)
{
	buf_printf(&t->lists[UNDELETE_HINTS_DELETED_DISKS],
	           "  claim %s in namespace %s (volume %s)\n",
	           shell_name(claim), shell_name(space), shell_name(volume));
}

void undelete_hints_volume_taken(struct undelete_hints *t, const char *volume,
                                 const char *claim)
{
	buf_printf(&t->lists[UNDELETE_HINTS_TAKEN], "  %s (claim %s)\n",
	           shell_name(volume), SHOWN_NAME(claim));
}

int undelete_hints_wait(struct undelete_hints *t, const struct resource_key *n,
                        enum live_objects_state state, struct err *e)
{
	static const char command[] = "  kubectl wait --for=delete "
	                              "--timeout=10m";
	struct buf *list = &t->lists[UNDELETE_HINTS_WAIT];
	const char *space = n->space;

	if (state == LIVE_OBJECTS_TERMINATING &&
	    strcmp(n->resource, "namespaces") == 0) {
		space = n->name;
	} else if (state != LIVE_OBJECTS_SPACE_TERMINATING) {
		if (state == LIVE_OBJECTS_TERMINATING)
			buf_printf(list, "%s %s/%s%s%s\n", command,
			           shell_name(n->resource), shell_name(n->name),
			           space[0] != '\0' ? " -n " : "",
			           shell_name(space));
		return 0;
	}
	if (tally_find(&t->spaces, space) == NULL)
		buf_printf(list, "%s namespace/%s\n", command,
		           shell_name(space));
	return tally_add(&t->spaces, space, 0, e);
}

static void print(const char *title, const struct buf *list,
                  const char *cluster)
{
	const char *line = list->data;
	size_t len;

	if (list->len == 0)
		return;
	(void)fprintf(stderr, "%s\n", title);
	for (; *line != '\0'; line += len + (line[len] != '\0')) {
		len = strcspn(line, "\n");
		(void)fprintf(stderr, "%.*s%s\n", (int)len, line,
		              str_has_prefix(line, "  kubectl") ? cluster : "");
	}
}

static void print_volume_warnings(const struct undelete_hints *t,
                                  const char *cluster)
{
	print("warning: the reclaim policy of these volumes deletes the disk "
	      "together with the claim. To keep the disks that still exist, "
	      "run this first:", &t->lists[UNDELETE_HINTS_RETENTION], cluster);
	print("warning: these objects, and all that they own, are deleted as "
	      "soon as their Terminating owner is gone. To keep them, run this "
	      "before you remove any finalizer:",
	      &t->lists[UNDELETE_HINTS_DETACH], cluster);
	print("if the recreated claims have your data, leave them alone. To "
	      "return them to the deleted claims' volumes instead, check that "
	      "those disks exist, stop the workloads and any GitOps tool, and "
	      "run:", &t->lists[UNDELETE_HINTS_REPLACE], cluster);
	print("warning: the volumes of these claims no longer exist and had "
	      "the reclaim policy Delete, so their disks were probably "
	      "deleted. Restored claims get new, empty disks:",
	      &t->lists[UNDELETE_HINTS_DELETED_DISKS], cluster);
	if (t->lists[UNDELETE_HINTS_DELETED_DISKS].len > 0)
		(void)fprintf(stderr, "hint: if a disk still exists, first "
		              "restore its claim and volume with 'undelete "
		              "pvc/NAME -n NAMESPACE'\n");
	print("warning: these volumes now belong to other claims, so the "
	      "restored claims will stay Pending:",
	      &t->lists[UNDELETE_HINTS_TAKEN], cluster);
	print("warning: these volumes are excluded, so the restored claims "
	      "stay Pending while the volumes are missing or Released:",
	      &t->lists[UNDELETE_HINTS_EXCLUDED], cluster);
	print("warning: these volumes are Terminating, but stay usable until "
	      "their claims are deleted. To replace one, set its policy to "
	      "Retain, delete the claim, and restore both with 'undelete "
	      "pvc/NAME -n NAMESPACE':",
	      &t->lists[UNDELETE_HINTS_IN_USE], cluster);
}

static void print_steps(const struct undelete_hints *t,
                        const struct deleted_objects *m, const char *cluster)
{
	print("before you apply the manifest, wait until the Terminating "
	      "objects are gone:", &t->lists[UNDELETE_HINTS_WAIT], cluster);
	print(m->compared ? "to bind the new claims to their old volumes, run:"
	      : "to bind the new claims to their old volumes, run this for "
	      "those that 'kubectl get pv' shows as Released:",
	      &t->lists[UNDELETE_HINTS_REBIND], cluster);
	print("these volumes are restored with the reclaim policy Retain. "
	      "Check that their disks exist; once the claims are Bound, you "
	      "can restore the original policy:",
	      &t->lists[UNDELETE_HINTS_RESET_POLICY], cluster);
	if (t->definitions > 0 && t->custom > 0)
		(void)fprintf(stderr, "kubectl can only create custom "
		              "resources once their definitions exist: apply "
		              "the manifest twice\n");
	if (t->big > 0)
		(void)fprintf(stderr, "%zu objects are too large for "
		              "client-side apply; use\n  kubectl apply "
		              "--server-side -f -\n", t->big);
	print("note: these objects have finalizers, so their deletion needs "
	      "their controller. Removing the finalizers of a Terminating "
	      "object deletes all that it owns, including disks:",
	      &t->lists[UNDELETE_HINTS_FINALIZERS], cluster);
}

int undelete_hints_print(const struct undelete_hints *t,
                         const struct deleted_objects *m, struct err *e)
{
	AUTO(buf_close) struct buf cluster = BUF_INIT(BUF_MAX_TEXT);
	const char *options;

	for (size_t i = 0; i < UNDELETE_HINTS_LISTS; i++)
		if (buf_check(&t->lists[i], e) < 0)
			return err_wrap(e, "the list of remaining steps is "
			                "incomplete");
	cli_hint_option(&cluster, "kubeconfig", m->query->undo.kubeconfig);
	cli_hint_option(&cluster, "context", m->query->undo.context);
	if (buf_check(&cluster, e) < 0)
		return -1;
	options = cluster.len > 0 ? cluster.data : "";
	print_volume_warnings(t, options);
	print_steps(t, m, options);
	return 0;
}

void undelete_hints_close(struct undelete_hints *t)
{
	for (size_t i = 0; i < UNDELETE_HINTS_LISTS; i++)
		buf_close(&t->lists[i]);
	tally_clear(&t->spaces);
}
