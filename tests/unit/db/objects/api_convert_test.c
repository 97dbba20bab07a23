/* api_convert_test.c - tests API version conversion. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <cmocka.h>

#include "db/objects/api_convert.h"

/* Check the conversion of `old` for Kubernetes 1.MINOR; "" means unchanged. */
static void check(const char *old, unsigned minor, const char *want)
{
	struct buf text = BUF_INIT(10000);
	struct json *j = NULL, *now = NULL;
	struct err e = ERR_INIT;

	assert_int_equal(json_parse(&j, old, strlen(old), 10000, &e), 0);
	assert_int_equal(api_convert_object(j, minor, &now, &e), 0);
	if (now != NULL)
		json_print(now, &text, false);
	assert_string_equal(now == NULL ? "" : text.data, want);
	json_free(now);
	json_free(j);
	buf_close(&text);
}

static void definitions_become_version_1(void **)
{
	check("{\"apiVersion\":\"apiextensions.k8s.io/v1beta1\","
	      "\"kind\":\"CustomResourceDefinition\",\"metadata\":{},\"spec\":{"
	      "\"group\":\"g\",\"version\":\"v1\","
	      "\"versions\":[{\"name\":\"v1\","
	      "\"served\":true,\"storage\":true}],"
	      "\"preserveUnknownFields\":false,"
	      "\"conversion\":{\"strategy\":\"Webhook\","
	      "\"webhookClientConfig\":"
	      "{\"url\":\"u\"},\"conversionReviewVersions\":[\"v1\"]},"
	      "\"additionalPrinterColumns\":[{\"name\":\"S\","
	      "\"JSONPath\":\".s\"}],"
	      "\"validation\":{\"openAPIV3Schema\":{\"type\":\"object\"}},"
	      "\"subresources\":{\"status\":{}}}}", 0,
	      "{\"apiVersion\":\"apiextensions.k8s.io/v1\","
	      "\"kind\":\"CustomResourceDefinition\",\"metadata\":{},\"spec\":{"
	      "\"group\":\"g\",\"conversion\":{\"strategy\":\"Webhook\","
	      "\"webhook\":{\"clientConfig\":{\"url\":\"u\"},"
	      "\"conversionReviewVersions\":[\"v1\"]}},\"versions\":[{"
	      "\"name\":\"v1\",\"served\":true,\"storage\":true,\"schema\":{"
	      "\"openAPIV3Schema\":{\"type\":\"object\"}},"
	      "\"subresources\":{\"status\":{}},\"additionalPrinterColumns\":"
	      "[{\"name\":\"S\",\"jsonPath\":\".s\"}]}]}}");
	/* Without a schema all fields were kept. */
	check("{\"apiVersion\":\"apiextensions.k8s.io/v1beta1\","
	      "\"kind\":\"CustomResourceDefinition\",\"spec\":{"
	      "\"version\":\"v2\"}}", 16,
	      "{\"apiVersion\":\"apiextensions.k8s.io/v1\","
	      "\"kind\":\"CustomResourceDefinition\",\"spec\":{\"versions\":[{"
	      "\"name\":\"v2\",\"served\":true,\"storage\":true,\"schema\":{"
	      "\"openAPIV3Schema\":{\"type\":\"object\","
	      "\"x-kubernetes-preserve-unknown-fields\":true}}}]}}");
}

static void ingresses_name_their_services(void **)
{
	static const char old[] =
		"{\"apiVersion\":\"extensions/v1beta1\",\"kind\":\"Ingress\","
		"\"spec\":{\"backend\":{\"serviceName\":\"a\","
		"\"servicePort\":80},"
		"\"rules\":[{\"host\":\"h\","
		"\"http\":{\"paths\":[{\"path\":\"/\","
		"\"backend\":{\"serviceName\":\"b\","
		"\"servicePort\":\"web\"}}]}},"
		"{\"host\":\"i\"}]}}";

	check(old, 18, "");
	check(old, 19,
	      "{\"apiVersion\":\"networking.k8s.io/v1\",\"kind\":\"Ingress\","
	      "\"spec\":{\"defaultBackend\":{\"service\":{\"name\":\"a\","
	      "\"port\":{\"number\":80}}},\"rules\":[{\"host\":\"h\",\"http\":{"
	      "\"paths\":[{\"path\":\"/\","
	      "\"pathType\":\"ImplementationSpecific\","
	      "\"backend\":{\"service\":{\"name\":\"b\",\"port\":{"
	      "\"name\":\"web\"}}}}]}},{\"host\":\"i\"}]}}");
}

static void others_get_their_version(void **)
{
	check("{\"apiVersion\":\"policy/v1beta1\","
	      "\"kind\":\"PodDisruptionBudget\","
	      "\"spec\":{\"selector\":{},\"maxUnavailable\":1}}", 0,
	      "{\"apiVersion\":\"policy/v1\",\"kind\":\"PodDisruptionBudget\","
	      "\"spec\":{\"maxUnavailable\":1}}");
	check("{\"apiVersion\":\"batch/v1beta1\",\"kind\":\"CronJob\"}", 20,
	      "");
	check("{\"apiVersion\":\"batch/v1beta1\",\"kind\":\"CronJob\"}", 21,
	      "{\"apiVersion\":\"batch/v1\",\"kind\":\"CronJob\"}");
	check("{\"apiVersion\":\"storage.k8s.io/v1beta1\","
	      "\"kind\":\"CSIDriver\"}",
	      20, "{\"apiVersion\":\"storage.k8s.io/v1\","
	      "\"kind\":\"CSIDriver\"}");
	check("{\"apiVersion\":\"apps/v1\",\"kind\":\"Deployment\"}", 0, "");
	check("{\"apiVersion\":\"example.org/v1beta1\",\"kind\":\"Ingress\"}",
	      0, "");
	check("[]", 0, "");
}

static void devices_and_priorities_are_rewritten(void **)
{
	check("{\"apiVersion\":\"resource.k8s.io/v1beta1\","
	      "\"kind\":\"ResourceClaimTemplate\",\"spec\":{\"spec\":{"
	      "\"devices\":{\"requests\":[{\"name\":\"a\","
	      "\"deviceClassName\":\"gpu\",\"count\":2},{\"name\":\"b\","
	      "\"firstAvailable\":[{\"name\":\"c\"}]}]}}}}", 0,
	      "{\"apiVersion\":\"resource.k8s.io/v1\","
	      "\"kind\":\"ResourceClaimTemplate\",\"spec\":{\"spec\":{"
	      "\"devices\":{\"requests\":[{\"name\":\"a\",\"exactly\":{"
	      "\"deviceClassName\":\"gpu\",\"count\":2}},{\"name\":\"b\","
	      "\"firstAvailable\":[{\"name\":\"c\"}]}]}}}}");
	check("{\"apiVersion\":\"resource.k8s.io/v1beta1\","
	      "\"kind\":\"ResourceSlice\",\"spec\":{\"driver\":\"d\","
	      "\"devices\":[{\"name\":\"a\",\"basic\":{\"capacity\":{}}}]}}",
	      34, "{\"apiVersion\":\"resource.k8s.io/v1\","
	      "\"kind\":\"ResourceSlice\",\"spec\":{\"driver\":\"d\","
	      "\"devices\":[{\"name\":\"a\",\"capacity\":{}}]}}");
	check("{\"apiVersion\":\"resource.k8s.io/v1beta1\","
	      "\"kind\":\"DeviceClass\"}", 33, "");
}

#define LEVEL(version, shares) \
	"{\"apiVersion\":\"flowcontrol.apiserver.k8s.io/" version "\"," \
	"\"kind\":\"PriorityLevelConfiguration\",\"spec\":{" \
	"\"type\":\"Limited\",\"limited\":{\"" shares "\":5}}}"

/* These kinds have had a different version in each server release. */
static void picks_the_newest_served_version(void **)
{
	static const char old[] = LEVEL("v1beta1", "assuredConcurrencyShares");

	check(old, 22, "");
	check(old, 25, LEVEL("v1beta2", "assuredConcurrencyShares"));
	check(old, 26, LEVEL("v1beta3", "nominalConcurrencyShares"));
	check(old, 0, LEVEL("v1", "nominalConcurrencyShares"));
	check("{\"apiVersion\":\"flowcontrol.apiserver.k8s.io/v1beta3\","
	      "\"kind\":\"FlowSchema\"}", 29,
	      "{\"apiVersion\":\"flowcontrol.apiserver.k8s.io/v1\","
	      "\"kind\":\"FlowSchema\"}");
}

static void new_kinds_wait_for_their_own_version(void **)
{
#define POLICY(version) "{\"apiVersion\":\"admissionregistration.k8s.io/" \
	version "\",\"kind\":\"MutatingAdmissionPolicy\"}"
	check(POLICY("v1alpha1"), 33, "");
	check(POLICY("v1alpha1"), 34, POLICY("v1beta1"));
	check(POLICY("v1beta1"), 35, "");
	check(POLICY("v1beta1"), 36, POLICY("v1"));
	check("{\"apiVersion\":\"resource.k8s.io/v1beta2\","
	      "\"kind\":\"DeviceTaintRule\"}", 36, "");
}

/* Single quotes stand for double quotes in the following texts. */
static void print_converted(const char *old, struct buf *out)
{
	struct buf text = BUF_INIT(10000);
	struct json *j = NULL, *now = NULL;
	struct err e = ERR_INIT;

	for (; *old != '\0'; old++)
		buf_append(&text, *old == '\'' ? "\"" : old, 1);
	assert_int_equal(json_parse_buf(&j, &text, &e), 0);
	assert_int_equal(api_convert_object(j, 0, &now, &e), 0);
	assert_non_null(now);
	json_print(now, out, false);
	for (char *at = out->data; (at = strchr(at, '"')) != NULL;)
		*at = '\'';
	json_free(now);
	json_free(j);
	buf_close(&text);
}

static void check_contains(const char *old, const char *part)
{
	struct buf now = BUF_INIT(10000);

	print_converted(old, &now);
	if (strstr(now.data, part) == NULL)
		fail_msg("%s\nbecame\n%s\nwithout %s", old, now.data, part);
	buf_close(&now);
}

#define OBJECT(version, kind, spec) \
	"{'apiVersion':'" version "','kind':'" kind "','spec':{" spec "}}"
#define CRD(spec) OBJECT("apiextensions.k8s.io/v1beta1", \
                         "CustomResourceDefinition", spec)
#define DEVICES(kind, spec) OBJECT("resource.k8s.io/v1beta1", kind, spec)
#define SCHEMA "{'openAPIV3Schema':{'type':'object','properties':{'a':{" \
	"'type':'array','items':{'type':'object'}}}}}"
#define PER_VERSION "'subresources':{'status':{'a':1}}," \
	"'selectableFields':[{'jsonPath':'.a'}]," \
	"'additionalPrinterColumns':[{'JSONPath':'.a'}]"
#define REQUESTS "'devices':{'requests':[{'name':'a','deviceClassName':'c'}," \
	"{'name':'b','deviceClassName':'','firstAvailable':[{'name':'c'}]}]}"

/* Add a field to each object of each sample in turn. */
static void unknown_fields_are_copied_at_every_level(void **)
{
	static const char *const samples[] = {
		CRD("'version':'v1','validation':" SCHEMA "," PER_VERSION ","
		    "'conversion':{'strategy':'Webhook',"
		    "'webhookClientConfig':{'url':'u'}}"),
		CRD("'preserveUnknownFields':false,'versions':[{'name':'v1',"
		    "'schema':" SCHEMA "," PER_VERSION "}]"),
		OBJECT("extensions/v1beta1", "Ingress",
		       "'backend':{'resource':{'name':'r'}},'rules':[{'http':{"
		       "'paths':[{'backend':{'serviceName':'s',"
		       "'servicePort':1}}]}}]"),
		DEVICES("ResourceClaim", REQUESTS),
		DEVICES("ResourceClaimTemplate", "'spec':{" REQUESTS "}"),
		DEVICES("ResourceSlice", "'devices':[{'basic':{'a':1}}]"),
		OBJECT("flowcontrol.apiserver.k8s.io/v1beta1",
		       "PriorityLevelConfiguration",
		       "'limited':{'assuredConcurrencyShares':1}"),
		OBJECT("policy/v1beta1", "PodDisruptionBudget",
		       "'selector':{'matchLabels':{'a':'b'}}"),
		OBJECT("batch/v1beta1", "CronJob", "'suspend':true"),
	};
	char old[1000];

	for (size_t i = 0; i < COUNT(samples); i++)
		for (const char *at = samples[i];
		     (at = strchr(at, '{')) != NULL;) {
			at++;
			(void)snprintf(old, sizeof(old), "%.*s'future':7,%s",
			               (int)(at - samples[i]), samples[i], at);
			check_contains(old, "'future':7");
		}
}

static void selectable_fields_move_into_each_version(void **)
{
	check_contains(CRD("'selectableFields':[1],'validation':{},"
	                   "'preserveUnknownFields':false,"
	                   "'versions':[{'name':'a'},{'name':'b'}]"),
	               "'spec':{'versions':["
	               "{'name':'a','schema':{},'selectableFields':[1]},"
	               "{'name':'b','schema':{},'selectableFields':[1]}]}");
}

static void old_definitions_preserve_nested_fields(void **)
{
#define KEEP "'x-kubernetes-preserve-unknown-fields':true"
	check_contains(CRD("'version':'v1','validation':{'openAPIV3Schema':{"
	                   "'properties':{'metadata':{'type':'object'},"
	                   "'a':{'type':'array','items':{'type':'object'}},"
	                   "'b':{'additionalProperties':true},"
	                   "'c':{'type':'string'}}}}"),
	               "{'properties':{'metadata':{'type':'object'},"
	               "'a':{'type':'array','items':{'type':'object'," KEEP
	               "}},'b':{'additionalProperties':true," KEEP "},"
	               "'c':{'type':'string'}},'type':'object'," KEEP "}");
}

static void a_request_with_alternatives_is_not_exact(void **)
{
	check_contains(DEVICES("ResourceClaim", REQUESTS),
	               "{'name':'b','firstAvailable':[{'name':'c'}]}");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(new_kinds_wait_for_their_own_version),
		cmocka_unit_test(definitions_become_version_1),
		cmocka_unit_test(unknown_fields_are_copied_at_every_level),
		cmocka_unit_test(selectable_fields_move_into_each_version),
		cmocka_unit_test(old_definitions_preserve_nested_fields),
		cmocka_unit_test(a_request_with_alternatives_is_not_exact),
		cmocka_unit_test(ingresses_name_their_services),
		cmocka_unit_test(others_get_their_version),
		cmocka_unit_test(devices_and_priorities_are_rewritten),
		cmocka_unit_test(picks_the_newest_served_version),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
