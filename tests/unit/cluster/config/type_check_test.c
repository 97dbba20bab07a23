/* type_check_test.c - tests that values are typed as RKE types them. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <cmocka.h>

#include "cluster/config/config.h"
#include "cluster/config/type_check.h"
#include "tests/unit/support/tempdir.h"
#include "util/formats/yaml.h"

/* How gopkg.in/yaml.v2, RKE's parser, reads each value into an int, a float64
 * and a bool. "-" and an empty `boolean` mean an error. */
static const struct {
	const char *text, *whole, *fraction, *boolean;
} scalars[] = {
	{ "5", "5", "5", "" }, { "+5", "5", "5", "" }, { "-1", "-1", "-1", "" },
	{ "2.5", "2", "2.5", "" }, { "-2.5", "-2", "-2.5", "" },
	{ "0.5", "0", "0.5", "" }, { ".5", "0", "0.5", "" },
	{ "7.", "7", "7", "" }, { "1e3", "1000", "1000", "" },
	{ "1_000", "1000", "1000", "" }, { "0x10", "16", "16", "" },
	{ "0o20", "16", "16", "" }, { "020", "16", "16", "" },
	{ "0b101", "5", "5", "" }, { "0815", "815", "815", "" },
	{ "1:30", "-", "-", "" }, { "10%", "-", "-", "" },
	{ "--5", "-", "-", "" }, { "5 m", "-", "-", "" },
	{ "\"5\"", "-", "-", "" }, { "'2.5'", "-", "-", "" },
	{ "0x", "-", "-", "" }, { "e5", "-", "-", "" },
	{ "true", "-", "-", "true" }, { "True", "-", "-", "true" },
	{ "TRUE", "-", "-", "true" }, { "tRue", "-", "-", "" },
	{ "yes", "-", "-", "true" }, { "Y", "-", "-", "true" },
	{ "yEs", "-", "-", "" }, { "on", "-", "-", "true" },
	{ "ON", "-", "-", "true" }, { "oN", "-", "-", "" },
	{ "n", "-", "-", "false" }, { "No", "-", "-", "false" },
	{ "Off", "-", "-", "false" }, { "false", "-", "-", "false" },
	{ "\"true\"", "-", "-", "" }, { "1", "1", "1", "" },
};

static void read_text(const char *text, struct yaml **out)
{
	FILE *f = fopen(tempdir_path("v.yml"), "w");
	struct err e = ERR_INIT;

	assert_non_null(f);
	assert_true(fputs(text, f) >= 0);
	assert_int_equal(fclose(f), 0);
	if (yaml_read(out, tempdir_path("v.yml"), &e) < 0)
		fail_msg("%s", e.text);
}

static void scalars_are_read_as_by_rke(void **)
{
	for (size_t i = 0; i < COUNT(scalars); i++) {
		char line[64], whole[32] = "-", fraction[32] = "-";
		const struct yaml_node *n;
		struct yaml *y;
		long long v;
		double d;
		bool b = false;

		(void)snprintf(line, sizeof(line), "v: %s\n", scalars[i].text);
		read_text(line, &y);
		n = yaml_get(yaml_root(y), "v");
		if (type_check_number(n, &v))
			(void)snprintf(whole, sizeof(whole), "%lld", v);
		if (type_check_fraction(n, &d))
			(void)snprintf(fraction, sizeof(fraction), "%g", d);
		if (strcmp(whole, scalars[i].whole) != 0 ||
		    strcmp(fraction, scalars[i].fraction) != 0)
			fail_msg("%s: %s, %s", scalars[i].text, whole,
			         fraction);
		assert_int_equal(type_check_bool(n, &b),
		                 scalars[i].boolean[0] != '\0');
		assert_int_equal(b, scalars[i].boolean[0] == 't');
		yaml_free(y);
	}
}

/* Try each type of value where another type is expected. */
static void fields_accept_what_rke_accepts(void **)
{
	static const struct {
		const char *text;
		const char *error;      /* NULL if valid */
	} t[] = {
		{ "dns: {linear_autoscaler_params: {cores_per_replica: 0.5}}",
		  NULL },
		{ "addon_job_timeout: 1e2", NULL },
		{ "addon_job_timeout: 45.5", NULL },
		{ "addon_job_timeout: '45'", "expected a number, not a quoted "
		  "string: write 45" },
		{ "addon_job_timeout: 45s", "expected a number, not a string" },
		{ "cluster_name: 7", NULL },
		{ "cluster_name: 1.50", NULL },
		{ "cluster_name: true", NULL },
		{ "services: {kubelet: {extra_args: {v: 2, a: 0.5, b: on}}}",
		  NULL },
		{ "ssh_agent_auth: Yes", NULL },
		{ "ssh_agent_auth: yEs", "expected true or false, not a "
		  "string" },
		{ "ssh_agent_auth: NULL", NULL },
	};

	for (size_t i = 0; i < COUNT(t); i++) {
		struct diag notes = DIAG_INIT;
		struct yaml *y;

		read_text(t[i].text, &y);
		type_check_run(yaml_root(y), &notes);
		if (notes.count != (t[i].error != NULL))
			fail_msg("%s: %zu findings", t[i].text, notes.count);
		if (t[i].error != NULL)
			assert_string_equal(notes.items[0].text, t[i].error);
		diag_clear(&notes);
		yaml_free(y);
	}
}

static void zero_is_a_valid_string(void **)
{
	struct config c = CONFIG_INIT;
	struct diag notes = DIAG_INIT;
	struct err e = ERR_INIT;
	struct yaml *y;

	read_text("cluster_name: 0\naddon_job_timeout: 0\n"
	          "services: {etcd: {retention: null, backup_config: "
	          "{retention: 0}}}\n"
	          "nodes: [{address: 0, user: ~}]\n", &y);
	yaml_free(y);
	assert_int_equal(config_read(&c, tempdir_path("v.yml"), &notes, &e), 0);
	assert_string_equal(config_text(&c, "cluster_name"), "0");
	assert_string_equal(config_text(&c, "services.etcd.retention"), "72h");
	assert_null(config_find(&c, "addon_job_timeout"));
	assert_int_equal(config_number(&c, "services.etcd.backup_config."
	                               "retention"), 6);
	assert_string_equal(c.nodes[0].address, "0");
	assert_string_equal(c.nodes[0].user, "");
	diag_clear(&notes);
	config_clear(&c);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(scalars_are_read_as_by_rke),
		cmocka_unit_test(fields_accept_what_rke_accepts),
		cmocka_unit_test(zero_is_a_valid_string),
	};

	return cmocka_run_group_tests(tests, tempdir_make, tempdir_remove);
}
