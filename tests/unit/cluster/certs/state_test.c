/* state_test.c - tests of reading and writing state files. */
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

#include "cluster/certs/state.h"
#include "cluster/certs/state_file.h"
#include "tests/unit/support/tempname.h"
#include "util/formats/jsonout.h"

static char dir[64], path[96];
static struct cert_pair pair = CERT_PAIR_INIT, other = CERT_PAIR_INIT;

static int set_up(void **)
{
	const struct cert_spec w = {
		.name = "kube-ca", .authority = true, .key = CERT_ECDSA_P256,
		.from = 1700000000, .until = 1800000000,
	};
	struct err e = ERR_INIT;

	tempname(dir, sizeof(dir), "state");
	if (mkdtemp(dir) == NULL)
		return -1;
	(void)snprintf(path, sizeof(path), "%s/cluster.lifeboat", dir);
	return cert_issue(&w, NULL, &pair, &e) < 0 ? -1
	       : cert_issue(&w, NULL, &other, &e);
}

static int tear_down(void **)
{
	(void)unlink(path);
	cert_pair_clear(&pair);
	cert_pair_clear(&other);
	return rmdir(dir);
}

/* An RKE state file with one certificate. */
static void print_rke(struct buf *b, const char *which, const char *key,
                      const char *encryption)
{
	struct jsonout o = JSONOUT_INIT(b, 0);

	buf_clear(b);
	jsonout_object(&o, NULL);
	jsonout_object(&o, which);
	jsonout_object(&o, "certificatesBundle");
	jsonout_object(&o, "kube-ca");
	jsonout_str(&o, "certificatePEM", pair.cert.data);
	jsonout_str(&o, "keyPEM", key);
	jsonout_end(&o);
	jsonout_end(&o);
	if (encryption != NULL)
		jsonout_str(&o, "encryptionConfig", encryption);
	jsonout_end(&o);
	jsonout_end(&o);
}

static void expect_refused(const char *text, enum err_kind kind,
                           const char *why)
{
	struct buf b = BUF_INIT(BUF_MAX_STATE);
	struct state s = STATE_INIT;
	struct err e = ERR_INIT;

	buf_puts(&b, text);
	assert_int_equal(state_parse(&s, &b, &e), -1);
	assert_int_equal(e.kind, kind);
	assert_string_equal(ERR_TEXT(&e), why);
	assert_int_equal(s.count, 0);
	buf_close(&b);
}

static void state_survives_a_round_trip(void **)
{
	struct state s = STATE_INIT, again = STATE_INIT;
	struct cert_pair *p;
	struct err e = ERR_INIT;
	struct stat st;

	p = state_add(&s, "kube-ca", &e);
	assert_non_null(p);
	buf_puts(&p->cert, pair.cert.data);
	buf_puts(&p->key, pair.key.data);
	buf_puts(&s.encryption, "kind: \"x\"\n- y");
	(void)strcpy(s.kubernetes, "v1.30.3-rancher1-1");
	assert_int_equal(state_write(&s, path, false, &e), 0);
	assert_int_equal(stat(path, &st), 0);
	assert_int_equal(st.st_mode & 0777, 0600);
	assert_int_equal(state_read(&again, path, &e), 0);
	assert_int_equal(again.count, 1);
	assert_string_equal(state_get(&again, "kube-ca")->key.data,
	                    pair.key.data);
	assert_string_equal(again.encryption.data, "kind: \"x\"\n- y");
	assert_string_equal(again.kubernetes, "v1.30.3-rancher1-1");
	assert_null(state_get(&again, "kube"));
	assert_int_equal(state_write(&s, path, false, &e), -1);
	assert_int_equal(e.kind, ERR_REFUSED);
	assert_int_equal(again.engine, ENGINE_RKE);
	state_clear(&again);
	s.engine = ENGINE_KUBEADM;
	(void)strcpy(s.rke, "v1.30.3");
	assert_int_equal(state_write(&s, path, true, &e), 0);
	assert_int_equal(state_read(&again, path, &e), 0);
	assert_int_equal(again.engine, ENGINE_KUBEADM);
	assert_string_equal(again.rke, "v1.30.3");
	state_clear(&s);
	state_clear(&again);
	assert_null(again.encryption.data);
}

static void an_rke_state_is_read(void **)
{
	static const char *const which[] = { "desiredState", "currentState" };
	struct buf b = BUF_INIT(BUF_MAX_STATE);
	struct err e = ERR_INIT;

	for (int i = 0; i < 2; i++) {
		struct state s = STATE_INIT;

		print_rke(&b, which[i], pair.key.data, i == 0 ? "file" : NULL);
		assert_int_equal(state_parse(&s, &b, &e), 0);
		assert_int_equal(s.count, 1);
		assert_true(cert_matches(state_get(&s, "kube-ca")));
		assert_int_equal(s.encryption.len, i == 0 ? 4 : 0);
		state_clear(&s);
	}
	buf_close(&b);
}

static void an_invalid_state_is_rejected(void **)
{
	struct buf b = BUF_INIT(BUF_MAX_STATE);

	expect_refused("{\"desiredState\":{}}", ERR_CORRUPT,
	               "it contains no certificates");
	expect_refused("{\"schema\":4}", ERR_REFUSED,
	               "it was written by a newer version of Lifeboat");
	expect_refused("{\"schema\":1,\"certificates\":{\"a\":"
	               "{\"cert\":\"x\"}}}", ERR_CORRUPT,
	               "'a': not a valid certificate");
	print_rke(&b, "desiredState", other.key.data, NULL);
	expect_refused(b.data, ERR_CORRUPT, "'kube-ca': the key does not match "
	               "the certificate");
	buf_close(&b);
}

static void expect_missing(const char *file, const char *message)
{
	struct state s = STATE_INIT;
	struct err e = ERR_INIT;
	char found[STATE_FILE_PATH];

	assert_int_equal(state_file_read(file, &s, found, &e), -1);
	assert_int_equal(e.kind, ERR_MISSING);
	if (strstr(ERR_TEXT(&e), message) == NULL)
		fail_msg("%s", e.text);
}

static void the_missing_file_is_named(void **)
{
	char file[96];
	FILE *f;

	expect_missing("absent.yml",
	               "absent.yml not found in the current directory\n");
	(void)snprintf(file, sizeof(file), "%s/new.yml", dir);
	expect_missing(file, "/new.yml not found\n");
	f = fopen(file, "w");
	assert_non_null(f);
	assert_int_equal(fclose(f), 0);
	expect_missing(file, "no state file (*.lifeboat or *.rkestate) found");
	assert_int_equal(unlink(file), 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(state_survives_a_round_trip),
		cmocka_unit_test(an_rke_state_is_read),
		cmocka_unit_test(an_invalid_state_is_rejected),
		cmocka_unit_test(the_missing_file_is_named),
	};

	return cmocka_run_group_tests(tests, set_up, tear_down);
}
