/* safety_test.c - the objects and fields that `revert` leaves alone. */
#include <stdio.h>
#include <string.h>

#include "parse.h"
#include "restore/revert/revert_merge.h"
#include "restore/revert/skipped_objects.h"

enum { NAMED = 1, KIND_NAMED = 2, AUTOSCALED = 4 };

static struct revert_plan plan;
static struct resource_key names;

/* The versions differ in one change, which lasts until now. */
static struct revert_step *add_step(const char *key, unsigned flags,
                                    const char *before, const char *live)
{
	struct err e = ERR_INIT;
	struct revert_step *s;
	char path[200];

	(void)snprintf(path, sizeof(path), "/registry/%s", key);
	assert_true(resource_key_parse(&names, (const unsigned char *)path,
	                               strlen(path)));
	s = revert_plan_add(&plan, &names, &e);
	assert_non_null(s);
	s->is_named = (flags & NAMED) != 0;
	s->is_kind_named = (flags & (NAMED | KIND_NAMED)) != 0;
	s->keeps_replicas = (flags & AUTOSCALED) != 0 ? "autoscaled" : NULL;
	s->before = parse(before);
	s->after = parse(live);
	s->live = parse(live);
	return s;
}

/* ---- fields ---- */

#define WITH(uid, fields) "{'metadata': {'uid': '" uid "'}, " fields "}"
#define OLD(fields) WITH("old", fields)
#define NEW(fields) WITH("new", fields)
#define SPEC(fields) OLD("'spec': {" fields "}")
#define REPLICAS(n) SPEC("'replicas': " #n)
#define POLICY(when, action) SPEC("'persistentVolumeClaimRetentionPolicy': " \
	"{'" when "': '" action "'}")
#define START(n) SPEC("'ordinals': {'start': " #n "}")
#define HOOK(ca) OLD("'webhooks': [{'name': 'h', 'clientConfig': " \
	"{'caBundle': '" ca "'}}]")
#define PORT(n) "'spec': {'ports': [{'port': 80, 'nodePort': " #n "}]}"
#define META(kind, value) \
	"{'metadata': {'uid': 'old', '" kind "': {'a': '" value "'}}}"
#define SET "statefulsets/shop/db"
#define WEB "deployments/shop/web"
#define SERVICE "services/specs/shop/web"
#define HOOKS "validatingwebhookconfigurations/h"
#define API "apiregistration.k8s.io/apiservices/v1.example.org"

static const struct {
	enum { REVERTED, KEPT } result;
	unsigned flags;
	const char *key, *before, *live;
} fields[] = {
	{ KEPT, NAMED, SET, REPLICAS(1), REPLICAS(3) },
	{ KEPT, NAMED | AUTOSCALED, SET, REPLICAS(0), REPLICAS(3) },
	{ REVERTED, 0, SET, REPLICAS(3), REPLICAS(1) },
	{ REVERTED, AUTOSCALED, SET, REPLICAS(3), REPLICAS(0) },
	{ KEPT, NAMED, SET, POLICY("whenScaled", "Delete"),
	  POLICY("whenScaled", "Retain") },
	{ KEPT, NAMED, SET, POLICY("whenDeleted", "Delete"),
	  POLICY("whenDeleted", "Retain") },
	{ REVERTED, 0, SET, POLICY("whenScaled", "Retain"),
	  POLICY("whenScaled", "Delete") },
	{ KEPT, NAMED, SET, START(0), START(2) },

	{ REVERTED, 0, WEB, REPLICAS(1), REPLICAS(3) },
	{ KEPT, NAMED | AUTOSCALED, WEB, REPLICAS(3), REPLICAS(1) },
	{ REVERTED, AUTOSCALED, WEB, REPLICAS(3), REPLICAS(0) },
	{ KEPT, AUTOSCALED, WEB, REPLICAS(0), REPLICAS(3) },
	{ REVERTED, NAMED | AUTOSCALED, WEB, REPLICAS(0), REPLICAS(3) },

	{ KEPT, 0, SERVICE, SPEC("'clusterIP': 'a'"),
	  NEW("'spec': {'clusterIP': 'b'}") },
	{ KEPT, 0, SERVICE, OLD(PORT(1)), NEW(PORT(2)) },
	{ REVERTED, 0, SERVICE, OLD(PORT(1)), OLD(PORT(2)) },
	{ KEPT, 0, "serviceaccounts/shop/a", OLD("'secrets': ['a']"),
	  NEW("'secrets': ['b']") },

	{ KEPT, KIND_NAMED, HOOKS, HOOK("a"), HOOK("b") },
	{ REVERTED, NAMED, HOOKS, HOOK("a"), HOOK("b") },
	{ KEPT, 0, API, SPEC("'caBundle': 'a'"), SPEC("'caBundle': 'b'") },

	{ KEPT, NAMED, "minions/n", SPEC(""), SPEC("'unschedulable': true") },
	{ KEPT, NAMED, "minions/n", META("annotations", "1"),
	  META("annotations", "2") },
	{ REVERTED, NAMED, "minions/n", META("labels", "1"),
	  META("labels", "2") },
	{ KEPT, 0, "clusterroles/r", OLD("'aggregationRule': {}, 'rules': [1]"),
	  OLD("'aggregationRule': {}, 'rules': [2]") },
	{ REVERTED, 0, "clusterroles/r", OLD("'rules': [1]"),
	  OLD("'rules': [2]") },
};

static void unsafe_fields_are_kept_and_counted(void **)
{
	for (size_t i = 0; i < COUNT(fields); i++) {
		const bool kept = fields[i].result == KEPT;
		struct revert_step *s = add_step(fields[i].key, fields[i].flags,
		                                 fields[i].before,
		                                 fields[i].live);
		struct err e = ERR_INIT;

		assert_int_equal(revert_merge_step(s, &e), 0);
		assert_json(s->merged,
		            kept ? fields[i].live : fields[i].before);
		assert_int_equal(s->withheld, kept);
	}
}

static void an_autoscaler_may_take_over_after_the_revert(void **)
{
	static const struct {
		bool has_lasted;
		unsigned flags;
		const char *now;
	} all[] = {
		{ true, AUTOSCALED, REPLICAS(5) },
		{ false, AUTOSCALED, REPLICAS(0) },
		{ false, 0, REPLICAS(5) },
	};

	for (size_t i = 0; i < COUNT(all); i++) {
		struct revert_step *s = add_step(WEB, all[i].flags, REPLICAS(3),
		                                 REPLICAS(0));
		struct json *now = parse(all[i].now);
		struct err e = ERR_INIT;
		bool got = false;

		assert_int_equal(revert_merge_step(s, &e), 0);
		assert_int_equal(revert_merge_has_lasted(s, now, &got, &e), 0);
		assert_int_equal(got, all[i].has_lasted);
		json_free(now);
	}
}

/* ---- objects ---- */

#define OWNED "{'metadata': {'ownerReferences': [{'apiVersion': 'apps/v1', " \
	"'kind': 'Deployment', 'name': 'w', 'uid': '1', 'controller': true}]}}"
#define TLS "{'type': 'kubernetes.io/tls'}"

static const struct {
	const char *reason;             /* a part of it; NULL: not skipped */
	unsigned flags;
	const char *key, *live;
} objects[] = {
	{ NULL, 0, WEB, "{}" },
	{ "maintains", NAMED, "pods/shop/p", "{}" },
	{ "maintains", NAMED, "jobs/shop/j", "{}" },
	{ "maintains", NAMED, "leases/shop/l", "{}" },
	{ "volume", NAMED, "persistentvolumes/v", "{}" },
	{ "volume", NAMED, "persistentvolumeclaims/shop/c", "{}" },
	{ "drop fields", NAMED,
	  "apiextensions.k8s.io/customresourcedefinitions/a.b.org", "{}" },
	{ "name the kind", 0, "minions/n", "{}" },
	{ NULL, KIND_NAMED, "minions/n", "{}" },
	{ "operator", 0, "example.org/stores/shop/s", "{}" },
	{ NULL, KIND_NAMED, "example.org/stores/shop/s", "{}" },
	{ "deleted", NAMED, WEB, "{'metadata': {'deletionTimestamp': 'x'}}" },
	{ "owner", NAMED, "replicasets/shop/r", OWNED },
	{ "Helm", NAMED, "secrets/shop/sh.helm.release.v1.web.v1", "{}" },
	{ NULL, 0, "secrets/shop/s", "{}" },
	{ "rotated", KIND_NAMED, "secrets/shop/s", TLS },
	{ "rotated", 0, "secrets/shop/s", "{'data': {'tls.crt': ''}}" },
	{ "rotated", 0, "secrets/shop/s", OWNED },
	{ NULL, NAMED, "secrets/shop/s", TLS },
};

static void unsafe_objects_are_skipped(void **)
{
	for (size_t i = 0; i < COUNT(objects); i++) {
		const struct revert_step *s = add_step(
			objects[i].key, objects[i].flags, "{}",
			objects[i].live);
		const char *got = skipped_objects_reason(s, &names);
		const char *want = objects[i].reason;

		if (got == NULL || want == NULL ? got != want
		                                : strstr(got, want) == NULL)
			fail_msg("row %zu, %s: %s", i, objects[i].key,
			         got != NULL ? got : "not skipped");
	}
}

static int clear_plan(void **)
{
	revert_plan_clear(&plan);
	return 0;
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(unsafe_fields_are_kept_and_counted),
		cmocka_unit_test(an_autoscaler_may_take_over_after_the_revert),
		cmocka_unit_test(unsafe_objects_are_skipped),
	};

	return cmocka_run_group_tests(tests, NULL, clear_plan);
}
