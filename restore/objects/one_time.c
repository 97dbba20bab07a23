/* one_time.c - recognise objects that requested a single operation. */
#include "restore/objects/one_time.h"

#include "restore/objects/custom_resource.h"
#include "util/base/str.h"
#include "util/formats/json_lookup.h"

/* The last word of a kind, as in PerconaXtraDBClusterRestore or PipelineRun. */
static const char *const restores[] = {
	"Restore", "RestoreJob", "RestoreSession", "RestoreAction", NULL,
};
static const char *const copies[] = { "Backup", "Snapshot", NULL };
static const char *const operations[] = {
	"Job", "Run", "Task", "Workflow", "Build", "Migration", "Upgrade",
	"Recovery", "Clone", "Action", "ActionSet", "Operation", "Ops",
	"OpsRequest", "BackupRequest", "BackupSession", "SparkApplication",
	NULL,
};

/* Values of a state, or types of a condition. */
static const char *const outcomes[] = {
	"Succeeded", "Succeed", "Success", "Successful", "Complete",
	"Completed", "Finished", "Done", "Failed", "PartiallyFailed",
	"FailedValidation", "Error", "Rejected", "Aborted", "Cancelled",
	"Canceled", NULL,
};
static const char *const ready[] = { "Ready", NULL };

static const char *const state_fields[] = {
	"status.phase", "status.state", "status.status", "status.stage",
	"status.jobStatus", "status.applicationState.state", NULL,
};
static const char *const end_time_fields[] = {
	"status.completionTime", "status.completionTimestamp",
	"status.completed", "status.completedAt", "status.finishedAt",
	"status.finishTime", NULL,
};
static const char *const schedule_fields[] = {
	"spec.schedule", "spec.schedules", "spec.cron", NULL,
};

static bool is_one_of(const char *word, const char *const *list)
{
	while (*list != NULL && strcasecmp(word, *list) != 0)
		list++;
	return *list != NULL;
}

static bool kind_ends_in(const struct json *j, const char *const *list)
{
	const char *kind = json_text_at(j, "kind");

	while (*list != NULL && strcmp(kind, *list) != 0 &&
	       !str_has_suffix(kind, *list))
		list++;
	return *list != NULL;
}

static bool has_any(const struct json *j, const char *const *fields)
{
	for (; *fields != NULL; fields++)
		if (json_text_at(j, *fields)[0] != '\0' ||
		    json_count(json_find(j, *fields)) > 0)
			return true;
	return false;
}

static bool has_condition(const struct json *j, const char *const *types)
{
	const struct json *all = json_find(j, "status.conditions");

	for (size_t i = 0; i < json_count(all); i++)
		if (is_one_of(json_text_at(json_item(all, i), "type"), types) &&
		    json_is_text(json_item(all, i), "status", "True"))
			return true;
	return false;
}

static bool reports(const struct json *j, const char *const *words)
{
	for (size_t i = 0; state_fields[i] != NULL; i++)
		if (is_one_of(json_text_at(j, state_fields[i]), words))
			return true;
	return has_condition(j, words);
}

/* A schedule reports the outcome of its last run.  Crossplane's resources and
 * imported VolumeSnapshots stand for something that exists elsewhere. */
static bool is_long_lived(const struct json *j)
{
	const char *kind = json_text_at(j, "kind");

	return has_any(j, schedule_fields) ||
	       strstr(kind, "Schedule") != NULL ||
	       strstr(kind, "Cron") != NULL ||
	       json_find(j, "spec.forProvider") != NULL ||
	       json_find(j, "spec.source.volumeSnapshotContentName") != NULL;
}

static bool custom_has_run(const struct json *j)
{
	const bool has_outcome = reports(j, outcomes);
	const bool has_end_time = has_any(j, end_time_fields);

	if (json_count(json_member(j, "status")) == 0 || is_long_lived(j))
		return false;
	/* A restore overwrites data, and may have finished after the backup, so
	 * it is enough that its operator has seen it. */
	if (kind_ends_in(j, restores))
		return true;
	if (kind_ends_in(j, copies))
		return has_outcome || has_end_time || reports(j, ready) ||
		       json_lookup_flag(j, "status.readyToUse");
	if (kind_ends_in(j, operations))
		return has_outcome || has_end_time;
	/* Databases and releases also report Succeeded or Failed. */
	return has_outcome && has_end_time && !reports(j, ready);
}

bool one_time_has_run(const struct resource_key *n, const struct json *object)
{
	static const char *const job_ends[] = { "Complete", "Failed", NULL };

	if (strcmp(n->resource, "pods") == 0)
		return json_is_text(object, "status.phase", "Succeeded") ||
		       json_is_text(object, "status.phase", "Failed");
	if (strcmp(n->resource, "jobs") == 0)
		return has_condition(object, job_ends);
	return custom_resource_is(n) && custom_has_run(object);
}
