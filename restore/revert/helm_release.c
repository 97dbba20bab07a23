/* helm_release.c - objects that belong to a Helm release. */
#include "restore/revert/helm_release.h"

#include "restore/revert/live_list.h"
#include "restore/revert/revert_advice.h"
#include "util/base/str.h"

struct release {
	const char *name, *space;
	/* Helm revisions; 0 if there is none. */
	uint64_t newest_then, deployed_then, newest_now;
	struct record record;           /* of `newest_then` */
};

/* Return the revision in the name of a record of the release, or else 0. */
static uint64_t revision_in(const struct release *r, const char *record)
{
	const char *rest = str_skip_prefix(record, HELM_RECORD_PREFIX);

	if (rest != NULL)
		rest = str_skip_prefix(rest, r->name);
	if (rest != NULL)
		rest = str_skip_prefix(rest, ".v");
	if (rest == NULL || rest[strspn(rest, "0123456789")] != '\0')
		return 0;
	return strtoull(rest, NULL, 10);
}

static bool is_deployed(struct revert_source *src, const struct record *r)
{
	struct err unused = ERR_INIT;   /* the advice is then `helm history` */
	AUTO_JSON struct json *record = NULL;

	return revert_source_read(src, r, &record, &unused) == 0 &&
	       json_is_text(record, "metadata.labels.status", "deployed");
}

static void read_backup(struct release *r, struct revert_source *src)
{
	for (size_t i = src->m.d.view.count; i-- > 0; ) {
		const struct record record = records_at(&src->m.d.view, i);
		struct resource_key n;
		uint64_t revision;

		if (memmem(record.key, record.key_len, HELM_RECORD_PREFIX,
		           strlen(HELM_RECORD_PREFIX)) == NULL ||
		    !resource_key_parse(&n, record.key, record.key_len) ||
		    !helm_record_is(&n) ||
		    strcmp(n.space, r->space) != 0)
			continue;
		revision = revision_in(r, n.name);
		if (revision > r->newest_then) {
			r->newest_then = revision;
			r->record = record;
		}
		if (revision > r->deployed_then && is_deployed(src, &record))
			r->deployed_then = revision;
	}
}

/* Return the newest revision at the end of the period. */
static uint64_t read_end(const struct release *r,
                         const struct revert_source *src)
{
	char key[HELM_RECORD_KEY];
	struct record end;
	uint64_t newest;

	newest = revert_source_find_end(src, &r->record, &end) ? r->newest_then
	        : 0;
	for (uint64_t i = 1; i < HELM_RECORD_SEARCH; i++) {
		const struct record next =
			helm_record_at(&r->record, r->newest_then + i, key);

		if (revert_source_find_end(src, &next, &end) &&
		    end.mod_revision != 0)
			newest = r->newest_then + i;
		else if (newest != 0)
			break;
	}
	return newest;
}

static int note_live_record(void *arg, const struct json *item, struct err *)
{
	struct release *r = arg;
	const uint64_t revision = revision_in(
		r, json_text_at(item, "metadata.name"));

	if (revision > r->newest_now)
		r->newest_now = revision;
	return 0;
}

/* Returns 1, or 0 if the user may not list the records. */
static int read_cluster(struct release *r, struct live_cluster *c,
                        struct err *e)
{
	static const char *const drivers[] = { "secrets", "configmaps" };

	for (size_t i = 0; i < 2 && r->newest_now == 0; i++) {
		struct live_list list = {
			.api_version = "v1", .resource = drivers[i],
			.space = r->space, .labels = "owner=helm",
			.only_metadata = true, .visit = note_live_record,
			.arg = r,
		};

		if (live_list_each(c, &list, e) < 0)
			return list.status == 403 ? 0 : -1;
	}
	return 1;
}

static int advise(struct revert_plan *p, const struct release *r, struct err *e)
{
	char revision[24];

	(void)snprintf(revision, sizeof(revision), "%" PRIu64,
	               r->deployed_then);
	if (r->deployed_then == 0)
		return revert_advice_run(p, "find the Helm revision to roll "
		                         "back to", r->space, (const char *[]){
			"helm", "history", r->name, NULL }, e);
	return revert_advice_run(p, "roll back the Helm release, so that its "
	                         "next upgrade starts from the old values",
	                         r->space, (const char *[]){
		"helm", "rollback", r->name, revision, NULL }, e);
}

int helm_release_check(struct revert_plan *p, struct revert_source *src,
                       struct revert_step *s, struct err *e)
{
	const struct json *all = json_find(s->live, "metadata.annotations");
	struct release r = {
		.name = json_text(json_member(all,
		                              "meta.helm.sh/release-name")),
		.space = json_text(json_member(
			all, "meta.helm.sh/release-namespace")),
	};
	uint64_t newest_at_end;
	int is_known;

	if (r.name == NULL || r.space == NULL)
		return 0;
	is_known = read_cluster(&r, &p->cluster, e);
	if (is_known < 0)
		return -1;
	read_backup(&r, src);
	newest_at_end = r.newest_now;
	if (src->has_end && r.newest_then != 0) {
		newest_at_end = read_end(&r, src);
		is_known = 1;
	}
	if (is_known && newest_at_end == r.newest_then)
		return 0;
	/* A rollback would also undo the revisions after the period. */
	if (r.newest_now == 0 || r.newest_now != newest_at_end)
		r.deployed_then = 0;
	if (!s->is_named)
		revert_plan_leave(s, REVERT_SKIPPED, "its Helm release %.100s "
		                  "%s a new revision; roll that back, or name "
		                  "the object", r.name,
		                  is_known ? "has" : "may have");
	return advise(p, &r, e);
}
