/* one_time_test.c - which custom resources must not run again. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <cmocka.h>

#include "restore/objects/one_time.h"

#define IS(type) "'conditions':[{'type':'" type "','status':'True'}]"
#define IS_NOT(type) "'conditions':[{'type':'" type "','status':'False'}]"
#define ENDED ",'completionTime':'2026-01-02T03:04:05Z'"

static bool has_run(const char *kind, const char *spec, const char *status)
{
	const struct resource_key n = { .resource = "things.example.org" };
	struct err e = ERR_INIT;
	struct json *j;
	char text[400], *quote;
	bool result;

	(void)snprintf(text, sizeof(text), "{'kind':'%s','spec':{%s},"
	               "'status':{%s}}", kind, spec, status);
	while ((quote = strchr(text, '\'')) != NULL)
		*quote = '"';
	assert_int_equal(json_parse(&j, text, strlen(text), sizeof(text), &e),
	                 0);
	result = one_time_has_run(&n, j);
	json_free(j);
	return result;
}

static void finished_operations_are_recognised(void **)
{
	assert_true(has_run("PerconaPGRestore", "", "'state':'Running'"));
	assert_true(has_run("PerconaServerMongoDBBackup", "",
	                    "'state':'ready'"));
	assert_true(has_run("Backup", "", "'phase':'PartiallyFailed'"));
	assert_true(has_run("Backup", "'schedule':''", "'phase':'completed'"));
	assert_true(has_run("SqlJob", "", IS("Complete")));
	assert_true(has_run("PipelineRun", "", IS_NOT("Succeeded") ENDED));
	assert_true(has_run("Workflow", "", "'phase':'Error'"));
	assert_true(has_run("OpsRequest", "", "'phase':'Succeed'"));
	assert_true(has_run("VolumeSnapshot", "", "'readyToUse':true"));
	assert_true(has_run("DataDownload", "", "'phase':'Completed'" ENDED));
}

static void pending_and_long_lived_objects_are_kept(void **)
{
	assert_false(has_run("Restore", "", ""));
	assert_false(has_run("Workflow", "", IS_NOT("Completed")));
	assert_false(has_run("Backup", "'schedule':{'cron':'0 * * * *'}",
	                     IS("Complete")));
	assert_false(has_run("CronWorkflow", "", "'phase':'Failed'"));
	assert_false(has_run("ScaledJob", "", IS("Ready")));
	assert_false(has_run("PerconaXtraDBCluster", "", "'state':'error'"));
	assert_false(has_run("DataVolume", "", "'phase':'Succeeded'"));
	assert_false(has_run("BackupRepository", "", "'phase':'Ready'"));
	assert_false(has_run("Release", "",
	                     IS("Ready") ",'phase':'Done'" ENDED));
	assert_false(has_run("Snapshot", "'forProvider':{}", IS("Ready")));
	assert_false(has_run("VolumeSnapshot",
	                     "'source':{'volumeSnapshotContentName':'c'}",
	                     "'readyToUse':true"));
	assert_false(has_run("Backup", "", "'phase':7,'conditions':{'a':1}"));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(finished_operations_are_recognised),
		cmocka_unit_test(pending_and_long_lived_objects_are_kept),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
