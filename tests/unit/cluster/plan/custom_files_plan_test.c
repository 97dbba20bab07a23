/* custom_files_plan_test.c - tests of scanning and saving custom files. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include <cmocka.h>

#include "cluster/certs/encryption_rotate.h"
#include "cluster/certs/pki.h"
#include "cluster/plan/custom_files_plan.h"
#include "cluster/plan/node_files.h"
#include "tests/unit/support/tempdir.h"
#include "util/files/file.h"

#define KEYS "/srv/enc/keys.yaml"
#define PODS "/etc/kubernetes/manifests/"
#define ENCRYPTED "extra_args: {encryption-provider-config: /enc/keys.yaml}, " \
	"extra_binds: ['/srv/enc:/enc:ro']"
#define ADOPTED "engine: kubeadm\nkubernetes_version: v1.34.3\n" \
	"kubeadm: {defaults: kubeadm}\n"

enum { M1, M2, M3, WORKER, NODES };

static struct config c;
static struct k8s_release k;
static struct state s;
static struct custom_files_scan found;
static struct strvec lines;
static struct err e;

static int set_up(void **state)
{
	c = (struct config)CONFIG_INIT;
	k = (struct k8s_release)K8S_RELEASE_INIT;
	s = (struct state)STATE_INIT;
	return tempdir_make(state);
}

static int tear_down(void **state)
{
	strvec_clear(&lines);
	custom_files_scan_clear(&found);
	state_clear(&s);
	k8s_release_close(&k);
	config_clear(&c);
	return tempdir_remove(state);
}

static void put(const char *path, const char *text)
{
	char name[256];
	FILE *f;

	(void)snprintf(name, sizeof(name), "%s%s", tempdir, path);
	for (char *at = name; (at = strchr(at + 1, '/')) != NULL; *at = '/') {
		*at = '\0';
		(void)mkdir(name, 0700);
	}
	f = fopen(name, "w");
	assert_non_null(f);
	(void)fputs(text, f);
	assert_int_equal(fclose(f), 0);
}

static void configure(const char *engine, const char *api)
{
	struct diag notes = DIAG_INIT;
	char text[2000];

	(void)snprintf(text, sizeof(text), "%snodes:\n"
	               "- {address: 10.0.0.1, role: [etcd, controlplane]}\n"
	               "- {address: 10.0.0.2, role: [etcd, controlplane]}\n"
	               "- {address: 10.0.0.3, role: [etcd, controlplane]}\n"
	               "- {address: 10.0.0.4, role: [worker]}\n"
	               "services: {kube-api: {%s}}\n", engine, api);
	put("/cluster.yml", text);
	k8s_release_close(&k);
	config_clear(&c);
	if (config_read(&c, tempdir_path("cluster.yml"), &notes, &e) < 0 ||
	    k8s_release_open(&k, &c, &e) < 0)
		fail_msg("%s", e.text);
	assert_int_equal(notes.errors, 0);
	diag_clear(&notes);
}

/* Scan the temporary directory, and pass the result through JSON as a host
 * does. */
static void scan(void)
{
	struct custom_files_plan_request r = CUSTOM_FILES_PLAN_REQUEST_INIT;
	struct buf text = BUF_INIT(BUF_MAX_TEXT);
	struct jsonout o = JSONOUT_INIT(&text, 0);
	struct json *j = NULL;

	custom_files_scan_clear(&found);
	assert_int_equal(custom_files_plan_request(&c, &k, M1, &r, &e), 0);
	assert_int_equal(custom_files_scan_run(tempdir, (const char *const *)
	                                       r.words.list, &found, &e), 0);
	custom_files_scan_print(&found, &o);
	assert_null(strstr(text.data, "hush"));
	custom_files_scan_clear(&found);
	assert_int_equal(json_parse(&j, text.data, text.len, text.max, &e), 0);
	assert_int_equal(custom_files_scan_read(&found, j, &e), 0);
	json_free(j);
	buf_close(&text);
	strvec_clear(&r.words);
}

static int read_local(void *, const char *target, struct buf *out,
                      struct err *why)
{
	return file_read(target, out, why);
}

/* Do what `up` does when only this node is reachable.  `lines` gets the
 * differences. */
static void collect(size_t node)
{
	struct state_fileset saved = STATE_FILESET_INIT, sets[NODES] = {};
	const struct config_node *n = &c.nodes[node];

	scan();
	strvec_clear(&lines);
	assert_int_equal(state_custom_files_select(&s.files, n, false, &saved,
	                                           &e), 0);
	custom_files_plan_compare(&saved, true, &found, &lines);
	assert_int_equal(custom_files_plan_merge(&saved, &found, read_local,
	                                         NULL, &sets[node], &e),
	                 0);
	(void)strcpy(sets[node].name, n->name);
	(void)strcpy(sets[node].address, n->address);
	sets[node].control = true;
	assert_int_equal(state_custom_files_update(&s.files, &c, sets, &e), 0);
	state_custom_files_clear_set(&saved);
}

/* Check the files that a new host gets, as "PATH " or "PATH=CONTENTS ". */
static void expect(size_t node, const char *want)
{
	struct state_fileset set = STATE_FILESET_INIT;
	struct buf text = BUF_INIT(BUF_MAX_TEXT);

	assert_int_equal(state_custom_files_select(&s.files, &c.nodes[node],
	                                           true, &set, &e), 0);
	buf_puts(&text, "");
	for (size_t i = 0; i < set.count; i++) {
		buf_puts(&text, set.list[i].path);
		if (strchr(want, '=') != NULL)
			buf_printf(&text, "=%s", set.list[i].data.data);
		buf_puts(&text, " ");
	}
	assert_string_equal(text.data, want);
	buf_close(&text);
	state_custom_files_clear_set(&set);
}

static int problems(void)
{
	const struct state_fileset none = STATE_FILESET_INIT;

	scan();
	strvec_clear(&lines);
	return custom_files_plan_problems(
		s.files.count > 0 ? s.files.list : &none, &found, &lines, &e);
}

static void files_that_flags_name_are_followed(void **)
{
	configure(ADOPTED, "audit_log: {enabled: false}, extra_args: {"
	          "admission-control-config-file: /conf/admit.yaml, "
	          "audit-log-path: /conf/audit.log, "
	          "oidc-ca-file: /etc/ssl/certs/dex.pem, "
	          "tls-sni-cert-key: '/conf/a.crt,/conf/a.key:example.com'}, "
	          "extra_binds: ['/srv/conf:/conf', '/srv/conf/audit.log:/x']");
	put("/srv/conf/admit.yaml", "plugins:\n- path: sub/../hook.yaml\n");
	put("/srv/conf/hook.yaml", "kubeConfigFile: /conf/sub/hook.conf\n"
	    "path: /conf/admit.yaml\n");
	put("/srv/conf/sub/hook.conf", "users:\n- user: {client-key: hook.key,"
	    " token: /conf/hush}\n");
	put("/srv/real.key", "hush");
	assert_int_equal(symlink("../../real.key",
	                         tempdir_path("srv/conf/sub/hook.key")), 0);
	put("/srv/conf/audit.log", "");
	put("/srv/conf/a.crt", "");
	put("/srv/conf/a.key", "hush");
	put("/etc/ssl/certs/dex.pem", "");
	put("/etc/kubernetes/pki/ca.crt", "");
	collect(M1);
	expect(M1, "/srv/conf/admit.yaml /srv/conf/hook.yaml "
	       "/srv/conf/sub/hook.conf /srv/conf/sub/hook.key "
	       "/etc/ssl/certs/dex.pem /srv/conf/a.crt /srv/conf/a.key ");
	assert_string_equal(s.files.list[0].list[3].data.data, "hush");
	assert_int_equal(s.files.list[0].list[3].directory.mode, 0700);
	assert_int_equal(s.files.list[0].list[3].access.mode & 07, 0);
	assert_int_equal(problems(), 0);
	assert_int_equal(lines.count, 0);
	expect(WORKER, "");
}

static void static_pods_come_with_their_configuration(void **)
{
	configure(ADOPTED, "");
	put(PODS "etcd.yaml", "metadata: {name: etcd}");
	put(PODS "etcd.yaml.bak", "metadata: {name: etcd}");
	put(PODS ".swap", "");
	put(PODS "vip.yaml", "spec:\n  volumes:\n"
	    "  - {name: a, hostPath: {path: /etc/kubernetes/admin.conf}}\n"
	    "  - {name: b, hostPath: {path: /etc/vip/}}\n"
	    "  - {name: c, hostPath: {path: /var/lib/vip}}\n"
	    "  - {name: d, hostPath: {path: /etc/kubernetes}}\n"
	    "  containers:\n  - args: [--config=/d/vip.conf, --db=/c/db]\n"
	    "    volumeMounts: [{name: a, mountPath: /a}, "
	    "{name: b, mountPath: /b}, {name: c, mountPath: /c}, "
	    "{name: d, mountPath: /d}]\n");
	put("/etc/kubernetes/admin.conf", "");
	put("/etc/kubernetes/vip.conf", "");
	put("/etc/kubernetes/unrelated", "");
	put("/etc/vip/scripts/check", "");
	put("/var/lib/vip/db", "");
	collect(M1);
	expect(M1, PODS "vip.yaml /etc/kubernetes/vip.conf "
	       "/etc/vip/scripts/check ");
	assert_int_equal(problems(), 0);
	assert_int_equal(lines.count, 1);
	assert_non_null(strstr(lines.list[0], "etcd.yaml.bak"));
	/* A pod that the operator has removed does not come back. */
	assert_int_equal(unlink(tempdir_path(PODS "vip.yaml")), 0);
	collect(M1);
	assert_int_equal(lines.count, 3);
	expect(M1, "");
}

static void the_state_follows_the_host(void **)
{
	configure(ADOPTED, ENCRYPTED);
	put(KEYS, "one");
	collect(M1);
	assert_string_equal(lines.list[0], KEYS " is not saved in the cluster "
	                    "state");
	collect(M1);
	assert_int_equal(lines.count, 0);
	put(KEYS, "path: more");
	put("/srv/enc/more", "x");
	collect(M1);
	assert_string_equal(lines.list[0], KEYS " differs from its copy in the "
	                    "cluster state");
	/* A lost file must not take the last copy with it. */
	assert_int_equal(unlink(tempdir_path(KEYS)), 0);
	collect(M1);
	assert_int_equal(lines.count, 1);
	assert_string_equal(lines.list[0], KEYS " is missing on the host");
	expect(M1, KEYS "=path: more /srv/enc/more=x ");
	assert_int_equal(problems(), 0);
}

static void a_missing_encryption_configuration_is_an_error(void **)
{
	configure(ADOPTED, ENCRYPTED);
	assert_int_equal(problems(), -1);
	assert_int_equal(e.kind, ERR_REFUSED);
	assert_non_null(strstr(ERR_TEXT(&e), KEYS " does not exist"));
	put(KEYS, "");
	assert_int_equal(truncate(tempdir_path(KEYS), 2 << 20), 0);
	assert_int_equal(problems(), -1);
	assert_non_null(strstr(ERR_TEXT(&e), "larger than 1 MiB"));
	configure(ADOPTED, "extra_args: {token-auth-file: /etc/kubernetes/t}");
	assert_int_equal(problems(), 0);
	assert_int_equal(lines.count, 1);
	assert_non_null(strstr(lines.list[0], "--token-auth-file"));
}

static void a_file_that_changes_while_it_is_read_is_refused(void **)
{
	struct state_fileset none = STATE_FILESET_INIT, out = none;

	configure(ADOPTED, ENCRYPTED);
	put(KEYS, "one");
	scan();
	put(KEYS, "o");
	assert_int_equal(custom_files_plan_merge(&none, &found, read_local,
	                                         NULL, &out, &e),
	                 -1);
	assert_int_equal(e.kind, ERR_BUSY);
}

static void new_hosts_get_the_newest_keys_and_their_own_pods(void **)
{
	configure(ADOPTED, ENCRYPTED);
	put(KEYS, "old");
	put(PODS "vip", "m1");
	collect(M1);
	put(KEYS, "new");
	put(PODS "vip", "m2");
	put(PODS "single", "m2");
	collect(M2);
	expect(M1, KEYS "=new " PODS "vip=m1 ");
	expect(M3, KEYS "=new " PODS "vip=m2 ");
	/* Rescanning a node with old keys does not make them the newest. */
	put(KEYS, "old");
	assert_int_equal(unlink(tempdir_path(PODS "single")), 0);
	collect(M1);
	assert_string_equal(state_encryption(&s)->data, "new");
	(void)strcpy(c.nodes[M2].name, "renamed");
	expect(M2, KEYS "=new " PODS "single=m2 " PODS "vip=m2 ");
}

static void a_snapshot_with_a_retired_key_is_detected(void **)
{
#define WITH(keys) "resources: [providers: [aescbc: {keys: [" keys "]}]]"
#define OLD "{name: key1, secret: MDEyMzQ1Njc4OWFiY2RlZg==}"
#define NEW "{name: key1, secret: ZmVkY2JhOTg3NjU0MzIxMA==}"
	struct state snapshot;

	configure(ADOPTED, ENCRYPTED);
	put(KEYS, WITH(OLD));
	collect(M1);
	snapshot = s;
	s = (struct state)STATE_INIT;
	put(KEYS, WITH(NEW));
	collect(M1);
	assert_true(encryption_rotate_drops(
		state_encryption(&snapshot), state_encryption(&s)));
	put(KEYS, WITH(NEW "," OLD));
	collect(M1);
	assert_false(encryption_rotate_drops(
		state_encryption(&snapshot), state_encryption(&s)));
	state_clear(&snapshot);
}

static int reread_with(const char *from, const char *to)
{
	struct buf text = BUF_INIT(BUF_MAX_STATE);
	int rc;

	assert_int_equal(file_read(tempdir_path("state"), &text, &e), 0);
	assert_non_null(strstr(text.data, from));
	(void)memcpy(strstr(text.data, from), to, strlen(from));
	state_clear(&s);
	rc = state_parse(&s, &text, &e);
	buf_close(&text);
	return rc;
}

static void the_state_file_keeps_them_and_detects_damage(void **)
{
	struct pki_changes made = PKI_CHANGES_INIT;

	configure(ADOPTED, ENCRYPTED);
	assert_int_equal(pki_update(&s, &c, CERT_ECDSA_P256, 1800000000, true,
	                            &made, &e), 0);
	pki_changes_clear(&made);
	put(KEYS, "\xff\xfe");
	put(PODS "empty", "");
	collect(M1);
	assert_int_equal(state_write(&s, tempdir_path("state"), true, &e), 0);
	assert_int_equal(reread_with("\"//4=", "\"//4="), 0);
	expect(M1, KEYS "=\xff\xfe " PODS "empty= ");
	collect(M1);
	assert_int_equal(lines.count, 0);
	assert_int_equal(reread_with("\"//4=", "\"A/4="), -1);
	assert_non_null(strstr(ERR_TEXT(&e), "checksum mismatch"));
	assert_int_equal(reread_with("/srv/enc/", "/../enc//"), -1);
	assert_non_null(strstr(ERR_TEXT(&e), "invalid path"));
}

static bool generates(const char *path)
{
	struct desired d = { .count = 0 };
	struct node_files f = NODE_FILES_INIT;
	bool yes;

	assert_int_equal(desired_node(&c, &k, M1, &d, &e), 0);
	assert_int_equal(node_files_list(&c, &k, M1, &d, &f, &e), 0);
	yes = node_files_have(&f, path);
	node_files_clear(&f);
	desired_clear(&d);
	return yes;
}

static void an_adopted_audit_policy_is_not_replaced(void **)
{
#define POLICY "/etc/kubernetes/audit-policy.yaml"
#define FLAG "extra_args: {audit-policy-file: " POLICY "}"
	configure(ADOPTED, "audit_log: {enabled: false}, " FLAG);
	assert_false(generates(POLICY));
	put(POLICY, "mine");
	collect(M1);
	expect(M1, POLICY "=mine ");
	configure(ADOPTED, "audit_log: {enabled: true}, " FLAG);
	assert_true(generates(POLICY));
}

static void an_rke_cluster_is_scanned_only_if_flags_name_files(void **)
{
#define RKE "kubernetes_version: v1.30.3-rancher1-1\nprefix_path: /opt\n"
	struct custom_files_plan_request r = CUSTOM_FILES_PLAN_REQUEST_INIT;

	configure(RKE, "secrets_encryption_config: {enabled: true}");
	assert_int_equal(custom_files_plan_request(&c, &k, M1, &r, &e), 0);
	assert_int_equal(r.words.count, 0);
	configure(RKE, "extra_args: {oidc-ca-file: /etc/kubernetes/dex.pem}");
	put("/opt/etc/kubernetes/dex.pem", "");
	collect(M1);
	expect(M1, "/opt/etc/kubernetes/dex.pem ");
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)
	const struct CMUnitTest tests[] = {
		TEST(files_that_flags_name_are_followed),
		TEST(static_pods_come_with_their_configuration),
		TEST(the_state_follows_the_host),
		TEST(a_missing_encryption_configuration_is_an_error),
		TEST(a_file_that_changes_while_it_is_read_is_refused),
		TEST(new_hosts_get_the_newest_keys_and_their_own_pods),
		TEST(a_snapshot_with_a_retired_key_is_detected),
		TEST(the_state_file_keeps_them_and_detects_damage),
		TEST(an_adopted_audit_policy_is_not_replaced),
		TEST(an_rke_cluster_is_scanned_only_if_flags_name_files),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
