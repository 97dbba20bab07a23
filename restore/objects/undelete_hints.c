/* undelete_hints.c - the manual steps that follow an undelete. */
#include "restore/objects/undelete_hints.h"

#include <stdio.h>
#include <string.h>

#include "util/base/escape.h"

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

static _Bool is_third_party(const char *finalizer)
{
	return strstr(finalizer, "kubernetes.io/") == NULL &&
	       strchr(finalizer, '/') != NULL;
}

static void add_finalizers(struct undelete_hints *t,
                           const struct resource_key *n, const struct json *j)
{
	const struct json *all = json_find(j, "metadata.finalizers");
	struct buf *list = &t->lists[UNDELETE_HINTS_FINALIZERS];
	_Bool found = 0;

	for (size_t i = 0; i < json_count(all); i++) {
		const char *text = json_text(json_item(all, i));

		found = found || (text != NULL && is_third_party(text));
	}
	if (!found)
		return;
	buf_printf(list, "  kubectl patch %s %s",
	           shell_name(n->resource), shell_name(n->name));
	if (n->space[0] != '\0')
		buf_printf(list, " -n %s", shell_name(n->space));
	buf_puts(list, " --type=merge -p "
	         "'{\"metadata\":{\"finalizers\":null}}'\n");
}

void undelete_hints_init(struct undelete_hints *t)
{
	*t = (struct undelete_hints){ .spaces = TALLY_INIT };
	for (size_t i = 0; i < UNDELETE_HINTS_LISTS; i++)
		t->lists[i] = (struct buf)BUF_INIT(BUF_MAX_STATE);
}

void undelete_hints_add(struct undelete_hints *t, const struct record *r,
                        const struct resource_key *n, const struct json *j)
{
	static const char definition[] = "customresourcedefinitions.";

	if (strncmp(n->resource, definition, strlen(definition)) == 0)
		t->definitions++;
	else
		t->custom += strchr(n->resource, '.') != NULL;
	t->big += r->value_len > APPLY_MAX;
	add_finalizers(t, n, j);
}

void undelete_hints_volume(struct undelete_hints *t, const char *volume)
{
	buf_printf(&t->lists[UNDELETE_HINTS_REBIND],
	           "  kubectl patch pv %s --type=json -p '["
	           "{\"op\":\"remove\",\"path\":\"/spec/claimRef/uid\"},"
	           "{\"op\":\"remove\",\"path\":"
	           "\"/spec/claimRef/resourceVersion\"}]'\n",
	           shell_name(volume));
}

static void add_policy(struct buf *list, const char *volume, const char *policy)
{
	buf_printf(list, "  kubectl patch pv %s -p '{\"spec\":"
	           "{\"persistentVolumeReclaimPolicy\":\"%s\"}}'\n",
	           shell_name(volume), policy);
}

void undelete_hints_retention(struct undelete_hints *t, const char *volume)
{
	add_policy(&t->lists[UNDELETE_HINTS_RETENTION], volume, "Retain");
}

void undelete_hints_reset_policy(struct undelete_hints *t, const char *volume)
{
	add_policy(&t->lists[UNDELETE_HINTS_RESET_POLICY], volume, "Delete");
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
	char shown[ESCAPE_MAX];

	buf_printf(&t->lists[UNDELETE_HINTS_TAKEN], "  %s (claim %s)\n",
	           shell_name(volume), escape_name(claim, shown));
}

void undelete_hints_volume_in_use(struct undelete_hints *t, const char *volume)
{
	buf_printf(&t->lists[UNDELETE_HINTS_IN_USE], "  %s\n",
	           shell_name(volume));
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

static void print(const char *title, const struct buf *list)
{
	if (list->len > 0)
		(void)fprintf(stderr, "%s\n%s", title, list->data);
}

static void print_volume_warnings(const struct undelete_hints *t)
{
	print("warning: the reclaim policy of these volumes deletes the disk "
	      "together with the claim. To keep the disks that still exist, "
	      "run this first:", &t->lists[UNDELETE_HINTS_RETENTION]);
	print("warning: the volumes of these claims no longer exist and had "
	      "the reclaim policy Delete, so their disks were probably "
	      "deleted. Restored claims get new, empty disks:",
	      &t->lists[UNDELETE_HINTS_DELETED_DISKS]);
	if (t->lists[UNDELETE_HINTS_DELETED_DISKS].len > 0)
		(void)fprintf(stderr, "hint: if a disk still exists, first "
		              "restore its claim and volume with 'undelete "
		              "pvc/NAME -n NAMESPACE'\n");
	print("warning: these volumes now belong to other claims, so the "
	      "restored claims will stay Pending:",
	      &t->lists[UNDELETE_HINTS_TAKEN]);
	print("warning: these volumes are Terminating, but stay usable until "
	      "their claims are deleted. To replace one, set its policy to "
	      "Retain, delete the claim, and restore both with 'undelete "
	      "pvc/NAME -n NAMESPACE':",
	      &t->lists[UNDELETE_HINTS_IN_USE]);
}

int undelete_hints_print(const struct undelete_hints *t,
                         const struct deleted_objects *m, struct err *e)
{
	print_volume_warnings(t);
	print("before you apply the manifest, wait until the Terminating "
	      "objects are gone:", &t->lists[UNDELETE_HINTS_WAIT]);
	print(m->compared ? "to bind the new claims to their old volumes, run:"
	      : "to bind the new claims to their old volumes, run this for "
	      "those that 'kubectl get pv' shows as Released:",
	      &t->lists[UNDELETE_HINTS_REBIND]);
	print("these volumes are restored with the reclaim policy Retain. "
	      "Check that their disks exist; once the claims are Bound, you "
	      "can restore the original policy:",
	      &t->lists[UNDELETE_HINTS_RESET_POLICY]);
	if (t->definitions > 0 && t->custom > 0)
		(void)fprintf(stderr, "kubectl can only create custom "
		              "resources once their definitions exist: apply "
		              "the manifest twice\n");
	if (t->big > 0)
		(void)fprintf(stderr, "%zu objects are too large for "
		              "client-side apply; use\n  kubectl apply "
		              "--server-side -f -\n", t->big);
	print("some objects have finalizers; if their controller no longer "
	      "exists, allow their deletion with:",
	      &t->lists[UNDELETE_HINTS_FINALIZERS]);
	for (size_t i = 0; i < UNDELETE_HINTS_LISTS; i++)
		if (buf_check(&t->lists[i], e) < 0)
			return err_wrap(e, "the list of remaining steps is "
			                "incomplete");
	return 0;
}

void undelete_hints_close(struct undelete_hints *t)
{
	for (size_t i = 0; i < UNDELETE_HINTS_LISTS; i++)
		buf_close(&t->lists[i]);
	tally_clear(&t->spaces);
}
