/* settings_test.c - reading and validating snapshotd.yml. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include <cmocka.h>

#include "lifeboat/legacy.h"
#include "snapshotd/conf/settings.h"
#include "tests/unit/support/tempname.h"
#include "util/base/wait.h"
#include "util/cli/cli_yaml.h"

/* The result of parsing a configuration file for `run`. */
struct read {
	struct cli cli;
	struct settings *s;             /* the start of the options */
	struct err e;
	int rc;
	char path[64];
};

static void put(const char *path, const char *text)
{
	FILE *f = fopen(path, "w");

	assert_non_null(f);
	assert_true(fputs(text, f) >= 0);
	assert_int_equal(fclose(f), 0);
}

/* `more` is an additional option, or NULL. */
static void read_with(struct read *r, const char *text, char *more)
{
	char run[] = "run", config[] = "--config", name[] = "x";
	char *argv[] = { name, run, config, r->path, more, NULL };
	int fd;

	tempname(r->path, sizeof(r->path), "settings");
	fd = mkstemp(r->path);
	assert_true(fd >= 0);
	(void)close(fd);
	put(r->path, text);
	r->e = (struct err)ERR_INIT;
	r->rc = cli_parse(&r->cli, &legacy_snapshotd, more == NULL ? 4 : 5,
	                  argv, &r->e);
	r->s = calloc(1, r->cli.target->size);
	assert_non_null(r->s);
	if (r->rc == 0)
		r->rc = cli_load(&r->cli, r->s, &r->e);
	(void)unlink(r->path);
}

static void read_text(struct read *r, const char *text)
{
	read_with(r, text, NULL);
}

static void done(struct read *r)
{
	cli_unload(&r->cli, r->s);
	cli_clear(&r->cli);
	free(r->s);
}

static void endpoints_are_a_string_or_a_list(void **)
{
	static const char *const cases[][2] = {
		{ "endpoints: a:1,b:2\n", "a:1,b:2" },
		{ "endpoints: a:1,\n  b:2\n", "a:1, b:2" },
		{ "endpoints: [a:1, 'b:2']\n", "a:1,b:2" },
		{ "endpoints:\n- https://a:1\n- https://b:2\n",
		  "https://a:1,https://b:2" },
		{ "endpoints:\r\n  - a:1\r\n", "a:1" },
	};

	for (size_t i = 0; i < COUNT(cases); i++) {
		struct read r;

		read_text(&r, cases[i][0]);
		assert_int_equal(r.rc, 0);
		assert_string_equal(r.s->etcd.endpoints, cases[i][1]);
		done(&r);
	}
}

/* A list of any length is printed as an equivalent string. */
static void a_long_list_is_printed_whole(void **)
{
	struct buf text = BUF_INIT(BUF_MAX_TEXT), out = BUF_INIT(BUF_MAX_TEXT);
	struct read r, again;

	buf_puts(&text, "endpoints:\n");
	for (int i = 0; i < 64; i++)
		buf_printf(&text, "- https://etcd-%0100d.example.com:2379\n",
		           i);
	read_text(&r, text.data);
	assert_int_equal(r.rc, 0);
	cli_yaml_print(&settings_file, r.s, CLI_YAML_CURRENT, &out);
	read_text(&again, out.data);
	assert_int_equal(again.rc, 0);
	assert_true(strlen(r.s->etcd.endpoints) > 8192);
	assert_string_equal(again.s->etcd.endpoints, r.s->etcd.endpoints);
	buf_close(&text);
	buf_close(&out);
	done(&r);
	done(&again);
}

/* Assert all error messages, each as "line:column: text". */
static void assert_wrong(const char *text, char *more, const char *want)
{
	struct buf all = BUF_INIT(BUF_MAX_TEXT), got = BUF_INIT(BUF_MAX_TEXT);
	char dest[80];
	struct read r;

	read_with(&r, text, more);
	assert_int_equal(r.rc, -1);
	assert_int_equal(r.e.kind, ERR_USAGE);
	(void)snprintf(dest, sizeof(dest), "'%s':", r.path);
	buf_printf(&all, "%s\n%s", ERR_TEXT(&r.e),
	           r.cli.more.len > 0 ? r.cli.more.data : "");
	for (const char *p = all.data, *at; p != NULL; p = at) {
		at = strstr(p, dest);
		buf_printf(&got, "%.*s", at == NULL ? (int)strlen(p)
		                         : (int)(at - p), p);
		at = at == NULL ? NULL : at + strlen(dest);
	}
	assert_string_equal(got.data, want);
	buf_close(&all);
	buf_close(&got);
	done(&r);
}

#define P "lifeboat-snapshotd: "

static void reports_all_invalid_values(void **)
{
	assert_wrong("cron: 0 2 * *\ntimezone: Europe/Berln\n"
	             "endpoints: htp://a\nlisten: nonsense\nkey: k\n", NULL,
	             "3:1: endpoint 'htp://a' is neither http nor https\nhint: "
	             "use https://a, or http if the members do not use TLS\n"
	             P "5:1: a private key requires a client certificate\n" P
	             "1:1: cron expression '0 2 * *': the day of week field is "
	             "missing: found 4 of 5 fields\n" P "2:1: unknown time "
	             "zone 'Europe/Berln'\nhint: use UTC, or a name in "
	             "/usr/share/zoneinfo/ such as Europe/Berlin\n" P "4:1: "
	             "invalid listen address 'nonsense'\nhint: use a form such "
	             "as 127.0.0.1:9420 or [::1]:9420\n");
}

/* A missing key is not reported, because it may just be misspelt. */
static void unknown_keys_do_not_hide_errors(void **)
{
	assert_wrong("cron: 0 2 * *\ncretion: 5h\nkey: k\ncrt: c\n", NULL,
	             "2:1: unknown key 'cretion', did you mean 'creation'?\n"
	             P "4:1: unknown key 'crt', did you mean 'cert'?\n"
	             P "1:1: cron expression '0 2 * *': the day of week field "
	             "is missing: found 4 of 5 fields\n");
}

static void validates_destinations(void **)
{
	char check[] = "--check", path[64], text[300];
	struct read r;
	int fd;

	assert_wrong("places:\n- at: s3://b/../x\n", NULL, "destinations[0]: "
	             "'s3://b/../x': a prefix must not contain '.' or '..' "
	             "components\n");
	assert_wrong("places: [{at: 's3:///x'}]\n", NULL, "destinations[0]: "
	             "'s3:///x' has no bucket; expected s3://BUCKET/PREFIX\n");
	assert_wrong("places: [{at: ftp://a/b}]\n", NULL, "destinations[0]: "
	             "'ftp://a/b' is neither a directory nor a URL that starts "
	             "with s3://, azure:// or ssh://\n");
	tempname(path, sizeof(path), "keys");
	fd = mkstemp(path);
	assert_true(fd >= 0);
	put(path, "[default]\naws_access_key_id = a\n"
	    "aws_secret_access_key = b\n");
	(void)snprintf(text, sizeof(text), "dir: /tmp\nplaces:\n- at: s3://b\n"
	               "  keys: %s\n", path);
	read_with(&r, text, check);
	assert_int_equal(r.rc, 0);
	done(&r);
	assert_int_equal(fchmod(fd, 0644), 0);
	read_with(&r, text, check);
	assert_int_equal(r.rc, -1);
	assert_non_null(strstr(ERR_TEXT(&r.e), path));
	done(&r);
	(void)close(fd);
	(void)unlink(path);
}

static void check_validates_files(void **)
{
	static const char good[] = "dir: /tmp\ncron: 0/15 * * * *\n";
	static const char bad[] = "dir: /nowhere\ncacert: /dev/null\n"
	                          "cert: /nowhere/c\nkey: /nowhere/k\n"
	                          "user: root\npassword_file: /nowhere/p\n"
	                          "cluster_config: /nowhere/y\n";
	char check[] = "--check", json[] = "--json";
	struct read r;

	read_with(&r, good, check);
	assert_string_equal(ERR_TEXT(&r.e), "");
	assert_int_equal(r.rc, 0);
	done(&r);
	read_text(&r, bad);             /* the files may appear later */
	assert_int_equal(r.rc, 0);
	done(&r);
	assert_wrong(bad, check, "1:1: snapshot directory '/nowhere' does not "
	             "exist\nhint: create it, or choose another one with "
	             "--dir\n"
	             P "2:1: the CA '/dev/null' is neither PEM nor DER\n"
	             P "3:1: cannot read the certificate '/nowhere/c': No such "
	             "file or directory\n"
	             P "4:1: cannot read the key '/nowhere/k': No such file or "
	             "directory\n"
	             P "6:1: cannot open '/nowhere/p': No such file or "
	             "directory\n"
	             P "7:1: cannot read '/nowhere/y': No such file or "
	             "directory\n");
	read_with(&r, good, json);
	assert_string_equal(ERR_TEXT(&r.e),
	                    "the daemon has no result to print as "
	                    "JSON\nhint: for JSON logs, use --log-format json");
	done(&r);
}

static void the_environment_comes_last(void **)
{
	struct read r;

	assert_int_equal(setenv("ETCDCTL_ENDPOINTS", "\"a:1, b:2\"", 1), 0);
	read_text(&r, "dir: /tmp\n");
	assert_int_equal(r.rc, 0);
	assert_string_equal(r.s->etcd.endpoints, "\"a:1, b:2\"");
	done(&r);
	read_text(&r, "endpoints: c:3\n");
	assert_string_equal(r.s->etcd.endpoints, "c:3");
	done(&r);
	assert_int_equal(setenv("ETCDCTL_ENDPOINTS", "htp://a", 1), 0);
	assert_wrong("dir: /tmp\n", NULL, "ETCDCTL_ENDPOINTS: endpoint "
	             "'htp://a' is neither http nor https\nhint: use "
	             "https://a, or http if the members do not use TLS\n");
	assert_int_equal(setenv("ETCDCTL_ENDPOINTS", "", 1), 0);
	read_text(&r, "dir: /tmp\n");
	assert_string_equal(r.s->etcd.endpoints, "127.0.0.1:2379");
	done(&r);
	assert_int_equal(unsetenv("ETCDCTL_ENDPOINTS"), 0);
}

static void etcd_timeouts_match_other_programs(void **)
{
	struct read r;

	read_text(&r, "dir: /tmp\n");
	assert_int_equal(r.s->connect_timeout_ms, wait_ms(WAIT_ETCD_TCP));
	assert_int_equal(r.s->call_timeout_ms, wait_ms(WAIT_ETCD_CALL));
	assert_int_equal(r.s->slow_timeout_ms, wait_ms(WAIT_ETCD_SLOW));
	assert_int_equal(r.s->idle_timeout_ms, wait_ms(WAIT_ETCD_IDLE));
	done(&r);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(endpoints_are_a_string_or_a_list),
		cmocka_unit_test(a_long_list_is_printed_whole),
		cmocka_unit_test(reports_all_invalid_values),
		cmocka_unit_test(unknown_keys_do_not_hide_errors),
		cmocka_unit_test(validates_destinations),
		cmocka_unit_test(check_validates_files),
		cmocka_unit_test(the_environment_comes_last),
		cmocka_unit_test(etcd_timeouts_match_other_programs),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
