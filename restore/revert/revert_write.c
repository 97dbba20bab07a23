/* revert_write.c - check and carry out the steps of a revert. */
#include "restore/revert/revert_write.h"

#include "restore/apply/ownership.h"
#include "restore/apply/permissions.h"
#include "restore/revert/field_set.h"
#include "restore/revert/revert_advice.h"
#include "restore/revert/revert_merge.h"
#include "util/base/clock.h"
#include "util/base/interrupt.h"
#include "util/base/wait.h"
#include "util/files/atomic_file.h"
#include "util/files/file.h"
#include "util/formats/json_edit.h"

/* A reconciler that watches the objects reacts within this time. */
enum { RECONCILE_MS = 3000 };

/* ---- the first write ---- */

/* Replace `*live`, unless the object is gone or is another one by now. */
static int read_again(struct revert_plan *p, const struct revert_step *s,
                      struct json **live, struct err *e)
{
	struct json *now;

	if (live_cluster_get(&p->cluster, s->path, &now, e) < 0)
		return -1;
	if (!json_is_text(now, "metadata.uid",
	                  json_text_at(s->live, "metadata.uid")) ||
	    json_find(now, "metadata.deletionTimestamp") != NULL) {
		json_free(now);
		return err_set(e, ERR_MISSING, "it was deleted or replaced in "
		               "the meantime");
	}
	json_free(*live);
	*live = now;
	return 0;
}

/* `s->after` stays, so a change since the plan either survives or conflicts. */
static int merge_again(struct revert_plan *p, struct revert_step *s,
                       struct err *e)
{
	if (read_again(p, s, &s->live, e) < 0) {
		if (e->kind != ERR_MISSING)
			return -1;
		revert_plan_leave(s, REVERT_CONFLICT, "%s", ERR_TEXT(e));
		return 0;
	}
	if (revert_merge_step(s, e) < 0)
		return -1;
	return revert_advice_step(p, s, e);
}

/* On success, the response replaces `s->merged`. */
static int put(struct revert_plan *p, struct revert_step *s, bool dry_run,
               int *out_status, struct err *e)
{
	AUTO(file_wipe) struct buf body = BUF_INIT(BUF_MAX_RPC);
	char path[LIVE_CLUSTER_PATH + 64];
	struct json *stored = NULL;
	struct kube_client_call call = {
		.method = "PUT", .path = path, .out = &stored,
	};
	int rc;

	(void)snprintf(path, sizeof(path), "%s?fieldManager=%s%s", s->path,
	               p->cluster.manager, dry_run ? "&dryRun=All" : "");
	json_print(s->merged, &body, false);
	rc = live_cluster_send(&p->cluster, &call, &body, e);
	*out_status = call.status;
	if (rc == 0) {
		json_free(s->merged);
		s->merged = stored;
	}
	return rc;
}

/* A request may have taken effect although it has no response, or although it
 * conflicts: libcurl resends a request if the connection breaks. */
static bool may_be_written(int status)
{
	return status == 0 || status == 409 || status >= 500;
}

/* All pending objects were read before the first write. */
static uint64_t newest_read(const struct revert_plan *p)
{
	uint64_t newest = 0;

	for (size_t i = 0; i < p->count; i++)
		if (p->steps[i].state == REVERT_PENDING &&
		    revert_plan_revision(p->steps[i].live) > newest)
			newest = revert_plan_revision(p->steps[i].live);
	return newest;
}

/* If the live object shows the write, it replaces `s->merged`.  A write that
 * only removes fields leaves no field manager. */
static int find_write(struct revert_plan *p, struct revert_step *s,
                      bool *out_found, struct err *e)
{
	struct json *now = NULL;
	int rc;

	if (read_again(p, s, &now, e) < 0)
		return e->kind == ERR_MISSING ? 0 : -1;
	rc = revert_merge_has_lasted(s, now, out_found, e);
	*out_found |= own_manager_remains(now, OWN_MANAGER_REVERT) &&
	              !own_manager_remains(s->live, OWN_MANAGER_REVERT);
	if (rc < 0 || !*out_found) {
		json_free(now);
		return rc;
	}
	/* The revision of `now` may be that of a later status update. */
	if (p->first_write == 0)
		p->first_write = newest_read(p) + 1;
	json_free(s->merged);
	s->merged = now;
	return 0;
}

/* Returns 0 if the write succeeded, or if the step is no longer pending. */
static int put_latest(struct revert_plan *p, struct revert_step *s,
                      bool dry_run, int *out_status, struct err *e)
{
	struct wait w = wait_begin(WAIT_API_LEADER);

	while (s->state == REVERT_PENDING &&
	       put(p, s, dry_run, out_status, e) < 0) {
		bool found = false;

		if (!dry_run && may_be_written(*out_status) &&
		    find_write(p, s, &found, e) < 0)
			return -1;
		if (found)
			return 0;
		if ((*out_status != 409 && *out_status != 404) ||
		    !wait_more(&w) || merge_again(p, s, e) < 0)
			return -1;
	}
	return 0;
}

/* ---- before any write ---- */

static int check_permissions(struct revert_plan *p, struct err *e)
{
	struct permissions all = { .cluster = &p->cluster };
	int rc = 0;

	for (size_t i = 0; rc == 0 && i < p->count; i++) {
		const struct revert_step *s = &p->steps[i];
		struct permission one = {
			"update", json_text_at(s->live, "apiVersion"),
			s->resource, s->space,
		};

		if (s->state == REVERT_PENDING)
			rc = permissions_require(&all, &one, e);
		one.verb = "patch";
		if (rc == 0 && (s->state == REVERT_PENDING ||
		                s->state == REVERT_UNFINISHED))
			rc = permissions_require(&all, &one, e);
	}
	return permissions_finish(&all, rc, e);
}

/* The API server's defaults can cancel a difference from the stored object. */
static int try_step(struct revert_plan *p, struct revert_step *s, struct err *e)
{
	bool is_same = false;
	int status = 0;

	if (put_latest(p, s, true, &status, e) == 0) {
		if (s->state == REVERT_PENDING &&
		    revert_merge_is_same(s->merged, s->live, &is_same, e) < 0)
			return -1;
		if (is_same)
			s->state = own_manager_remains(s->live,
			                               OWN_MANAGER_REVERT)
			           ? REVERT_UNFINISHED : REVERT_UNCHANGED;
	} else if (e->detail == ERR_DETAIL_NO_DRY_RUN) {
		strvec_add(&s->notes, "an admission webhook does not allow a "
		           "dry run, so the write may still be rejected");
	} else if (e->kind == ERR_REFUSED && status != 401) {
		revert_plan_leave(s, REVERT_REJECTED, "%s", ERR_TEXT(e));
	} else {
		return err_wrap(e, "the dry run for %.200s failed, so nothing "
		                "was changed", SHOWN_STEP(s));
	}
	return strvec_check(&s->notes, e);
}

int revert_write_check(struct revert_plan *p, struct err *e)
{
	if (check_permissions(p, e) < 0)
		return -1;
	for (size_t i = 0; i < p->count; i++)
		if (p->steps[i].state == REVERT_PENDING &&
		    try_step(p, &p->steps[i], e) < 0)
			return -1;
	return 0;
}

int revert_write_refresh(struct revert_plan *p, struct err *e)
{
	for (size_t i = 0; i < p->count; i++)
		if (p->steps[i].state == REVERT_PENDING &&
		    merge_again(p, &p->steps[i], e) < 0)
			return -1;
	return 0;
}

/* Without a resourceVersion, `kubectl replace` accepts the file later. */
static int save_step(struct revert_step *s, struct err *e)
{
	AUTO(file_wipe) struct buf text = BUF_INIT(BUF_MAX_STATE);
	char name[ATOMIC_FILE_NAME_MAX + 1];
	AUTO_JSON struct json *copy = NULL;

	if (json_edit_copy(s->live, &copy, e) < 0)
		return -1;
	(void)snprintf(name, sizeof(name),
	               "lifeboat-revert-%.40s-%.63s%s%.80s-r%" PRIu64
	               "-%.8s.json", s->resource, s->space,
	               s->space[0] != '\0' ? "-" : "", s->name,
	               revert_plan_revision(s->live),
	               json_text_at(s->live, "metadata.uid"));
	json_edit_remove(json_edit_find(copy, "metadata"), "resourceVersion");
	json_print(copy, &text, true);
	buf_puts(&text, "\n");
	/* An earlier run may have saved the same version under this name. */
	if (buf_check(&text, e) < 0 ||
	    atomic_file_save(name, &text, 0600, true, e) < 0)
		return -1;
	s->saved_as = strdup(name);
	return s->saved_as != NULL ? 0 : err_nomem(e);
}

int revert_write_save(struct revert_plan *p, struct err *e)
{
	for (size_t i = 0; i < p->count; i++) {
		struct revert_step *s = &p->steps[i];

		if (s->state != REVERT_PENDING || s->is_backed_up ||
		    save_step(s, e) == 0)
			continue;
		(void)err_wrap(e, "cannot save a live version that no backup "
		               "has, so nothing was changed");
		return err_hint(e, "run the command in a writable directory");
	}
	return 0;
}

/* ---- the second write ---- */

/* The creator of a replacement owns even the fields that did not differ. */
static int compute_managers(const struct revert_plan *p,
                            const struct revert_step *s,
                            const struct json *live, struct json **out,
                            struct err *e)
{
	const struct json *now = json_find(live, "metadata.managedFields");
	const struct json *old = json_find(s->before, "metadata.managedFields");
	const struct field_set_versions all = { s->before, s->after, live };
	bool is_unchanged_since = false;

	if (revert_merge_is_recreated(s) && json_count(old) > 0 &&
	    revert_merge_is_same(s->after, s->live, &is_unchanged_since, e) < 0)
		return -1;
	if (is_unchanged_since)
		return field_set_hand_back_all(now, old, out, e);
	if (field_set_hand_back(now, old, p->cluster.manager, out, e) < 0)
		return -1;
	return field_set_undo_claims(*out, &all, e);
}

static int patch_managers(struct revert_plan *p, const struct revert_step *s,
                          struct ownership_patch *patch, struct err *e)
{
	const struct json *now = json_find(patch->live,
	                                   "metadata.managedFields");
	AUTO_JSON struct json *managers = NULL;

	patch->status = 0;
	if (compute_managers(p, s, patch->live, &managers, e) < 0)
		return -1;
	if (json_count(managers) + json_count(now) == 0 ||
	    json_edit_is_equal(managers, now))
		return 0;
	return ownership_set_managers(&p->cluster, patch, managers, e);
}

/* A controller often updates the status between the two writes.  If the patch
 * itself has changed the object, the next attempt finds nothing to do. */
static int finish(struct revert_plan *p, struct revert_step *s, struct err *e)
{
	struct ownership_patch patch = { .path = s->path, .live = s->merged };
	struct wait w = wait_begin(WAIT_API_LEADER);
	uint64_t revision = revert_plan_revision(s->merged);
	AUTO_JSON struct json *now = NULL;
	int rc;

	while ((rc = patch_managers(p, s, &patch, e)) < 0 &&
	       may_be_written(patch.status) && wait_more(&w) &&
	       read_again(p, s, &now, e) == 0 &&
	       revert_plan_revision(now) != revision) {
		revision = revert_plan_revision(now);
		patch.live = now;
	}
	if (rc == 0)
		s->state = REVERT_DONE;
	return rc;
}

/* ---- all steps ---- */

static void record_write(struct revert_plan *p, struct revert_step *s)
{
	s->state = REVERT_UNFINISHED;
	s->is_written = true;
	p->last_write = revert_plan_revision(s->merged);
	if (p->first_write == 0)
		p->first_write = p->last_write;
	if (p->s.json)
		return;
	(void)printf("reverted %s at revision %" PRIu64 "\n",
	             SHOWN_STEP(s), p->last_write);
	(void)fflush(stdout);
}

static void write_step(struct revert_plan *p, struct revert_step *s)
{
	struct err why = ERR_INIT;
	int status = 0;

	if (put_latest(p, s, false, &status, &why) < 0) {
		if (may_be_written(status))
			(void)err_wrap(&why, "the write may have succeeded, "
			               "but no undo command covers it");
		s->state = REVERT_FAILED;
		s->why = err_record_of(&why);
		return;
	}
	/* Another client has made the same change in the meantime. */
	if (s->state == REVERT_UNCHANGED)
		s->state = REVERT_DONE;
	if (s->state == REVERT_PENDING)
		record_write(p, s);
	if (s->state == REVERT_UNFINISHED && finish(p, s, &why) < 0) {
		(void)err_wrap(&why, "its content is reverted, but not its "
		               "field managers");
		s->state = REVERT_FAILED;
		s->why = err_record_of(&why);
	}
}

static void check_lasted(struct revert_plan *p, struct revert_step *s)
{
	const char *reconciler = revert_advice_reconciler(s->live);
	struct err why = ERR_INIT;
	AUTO_JSON struct json *now = NULL;
	bool lasted = false;

	if (read_again(p, s, &now, &why) < 0 ||
	    revert_merge_has_lasted(s, now, &lasted, &why) < 0) {
		(void)err_wrap(&why, "it was reverted, but cannot be checked");
		s->state = REVERT_FAILED;
		s->why = err_record_of(&why);
	} else if (!lasted) {
		revert_plan_leave(s, REVERT_FAILED, "it was reverted, but then "
		                  "overwritten; suspend %s first",
		                  reconciler != NULL
		                  ? reconciler : "the client that manages it");
	}
}

void revert_write_all(struct revert_plan *p)
{
	bool has_reconciler = false;

	for (size_t i = 0; i < p->count && *interrupt_flag() == 0; i++) {
		struct revert_step *s = &p->steps[i];

		if (s->state != REVERT_PENDING && s->state != REVERT_UNFINISHED)
			continue;
		write_step(p, s);
		has_reconciler |= revert_advice_reconciler(s->live) != NULL;
	}
	if (has_reconciler && *interrupt_flag() == 0)
		clock_pause(RECONCILE_MS);
	for (size_t i = 0; i < p->count && *interrupt_flag() == 0; i++)
		if (p->steps[i].state == REVERT_DONE)
			check_lasted(p, &p->steps[i]);
}
