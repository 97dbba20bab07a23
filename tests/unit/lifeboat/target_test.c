/* target_test.c - tests for the choice of a profile, and its options. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include <cmocka.h>

#include "backup/source/location.h"
#include "cluster/unmanaged/profile.h"
#include "lifeboat/commands.h"
#include "lifeboat/target.h"
#include "tests/unit/support/tempdir.h"
#include "util/cli/cli_hint.h"

#define SHOWN "profile ssh destination identity signer"
#define PROD " profile=prod identity=/prod.key"
#define HOSTS " ssh=p1,ann@p2:22"

static void write_file(const char *path, const char *text)
{
	FILE *f = fopen(path, "w");

	assert_non_null(f);
	assert_true(fputs(text, f) >= 0);
	assert_int_equal(fclose(f), 0);
}

static int set_up(void **state)
{
	if (tempdir_make(state) < 0 || chdir(tempdir) < 0 ||
	    mkdir("lifeboat", 0700) < 0 || clearenv() != 0 ||
	    setenv("XDG_CONFIG_HOME", tempdir, 1) < 0 ||
	    setenv("LIFEBOAT_HOST_ROOT", "off", 1) < 0 ||
	    freopen("/dev/null", "r", stdin) == NULL)
		return -1;
	write_file("lifeboat/default", "prod\n");
	write_file("lifeboat/prod.yml", "hosts: [p1, 'ann@p2:22']\n"
	           "identity: /prod.key\ndestinations: [{url: 's3://b/p'}]\n");
	write_file("lifeboat/test.yml", "hosts: t1\nsigners: [a, b]\n");
	cli_extension_set(&target_extension);
	return 0;
}

static int parse(struct cli *cli, const char *line, struct err *e)
{
	static char text[256];
	char *argv[16], *rest = text;
	int argc = 0;

	if (access(LOCATION_DIR, F_OK) == 0 || !access(LOCATION_CONFIG, F_OK))
		skip();
	(void)snprintf(text, sizeof(text), "lifeboat %s", line);
	while (rest != NULL)
		argv[argc++] = strsep(&rest, " ");
	return cli_parse(cli, &commands_program, argc, argv, e);
}

static void expect(const char *line, const char *options)
{
	AUTO(buf_close) struct buf got = BUF_INIT(BUF_MAX_LINE);
	AUTO(cli_clear) struct cli cli = { .n_words = 0 };
	struct err e = ERR_INIT;

	if (parse(&cli, line, &e) < 0)
		fail_msg("%s: %s", line, e.text);
	buf_puts(&got, "");
	for (const struct cli_word *w = cli.words; w->opt != NULL; w++)
		if (cli_has_word(SHOWN, w->opt->name))
			buf_printf(&got, " %s=%s", w->opt->name, w->value);
	if (strcmp(got.data, options) != 0)
		fail_msg("%s: '%s' instead of '%s'", line, got.data, options);
}

static void the_default_applies_if_nothing_names_a_target(void **)
{
	expect("status", PROD HOSTS);
	expect("snapshot list", PROD HOSTS);
	expect("undelete -n shop --apply", PROD HOSTS);
	expect("get secrets/db", PROD HOSTS);
	expect("ls /no-such-prefix/", PROD HOSTS);
	expect("restore cluster before", PROD HOSTS);
	expect("restore cluster --lost p2", PROD " ssh=p1");
	expect("member replace p1", " profile=prod" HOSTS);
	expect("cert list", " profile=prod" HOSTS);
	expect("snapshot save", " profile=prod" HOSTS);
	expect("ls -i k", " identity=k profile=prod" HOSTS);
	/* A directory does not hide the resource type of that name. */
	assert_int_equal(mkdir("secrets", 0700), 0);
	expect("get secrets/db", PROD HOSTS);
}

static void some_commands_read_only_the_destination(void **)
{
	expect("restore rebuild --ssh n1", " ssh=n1 profile=prod "
	       "destination=s3://b/p identity=/prod.key");
	expect("snapshot drill", " profile=prod destination=s3://b/p "
	       "identity=/prod.key");
	expect("ls --destination offsite", " destination=offsite" PROD);
	expect("ls --versions-at 1h", " profile=prod destination=s3://b/p "
	       "identity=/prod.key");
	expect("doctor", " profile=prod destination=s3://b/p "
	       "identity=/prod.key" HOSTS);
}

static void other_targets_outrank_the_default(void **)
{
	write_file("file.db", "");
	expect("ls file.db", "");
	expect("ls ./missing", "");
	expect("ls s3://other/latest", "");
	expect("ls --dir d", "");
	expect("ls --ssh o1", " ssh=o1");
	expect("status --destination s3://other", " destination=s3://other");
	expect("restore rebuild s3://other --ssh n1", " ssh=n1");
	expect("member list --endpoints e", "");
	expect("daemon install", "");
	expect("daemon uninstall", "");
	expect("status --profile off", " profile=off");
	assert_false(profile_choice.is_enabled);
	assert_int_equal(setenv("LIFEBOAT_CONFIG", "c.yml", 1), 0);
	expect("ls", "");
	assert_int_equal(unsetenv("LIFEBOAT_CONFIG"), 0);
	write_file("cluster.yml", "nodes: []\n");
	expect("status", "");
	write_file("cluster.yml", "- import_playbook: kubespray\n");
	expect("status", PROD HOSTS);
}

static void a_named_profile_completes_the_options(void **)
{
	AUTO(cli_clear) struct cli cli = { .n_words = 0 };
	struct err e = ERR_INIT;

	write_file("cluster.yml", "nodes: []\n");
	assert_int_equal(setenv(PROFILE_ENV, "prod", 1), 0);
	expect("status", PROD HOSTS);
	expect("status --profile test", " profile=test signer=a,b ssh=t1");
	expect("ls --ssh p3", " ssh=p3" PROD);
	expect("snapshot list ./", PROD);
	expect("restore cluster ./file", PROD HOSTS);
	expect("ls --cluster cluster.yml", "");
	expect("daemon uninstall", "");
	expect("daemon install --profile prod", " profile=prod" HOSTS);
	expect("daemon install --profile new --ssh n1", " profile=new ssh=n1");
	assert_int_equal(parse(&cli, "ls --profile prod --cluster c", &e), -1);
	assert_int_equal(e.kind, ERR_USAGE);
}

static void hints_name_the_profile_in_place_of_its_options(void **)
{
	AUTO(buf_close) struct buf out = BUF_INIT(BUF_MAX_LINE);
	AUTO(cli_clear) struct cli cli = { .n_words = 0 };
	struct err e = ERR_INIT;

	assert_int_equal(parse(&cli, "ls --region r", &e), 0);
	cli_hint_repeat(&cli, CLI_SOURCE | CLI_KEYS, NULL, &out);
	assert_string_equal(out.data, " --region r --profile prod");
}

#define TEST(f) cmocka_unit_test_setup_teardown(f, set_up, tempdir_remove)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(the_default_applies_if_nothing_names_a_target),
		TEST(some_commands_read_only_the_destination),
		TEST(other_targets_outrank_the_default),
		TEST(a_named_profile_completes_the_options),
		TEST(hints_name_the_profile_in_place_of_its_options),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
