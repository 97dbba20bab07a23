/* pki_test.c - tests of which certificates are issued and renewed. */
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

#include "cluster/certs/ca_rotate.h"
#include "cluster/certs/pki.h"
#include "tests/unit/support/signature.h"
#include "tests/unit/support/tempdir.h"

enum { NOW = 1800000000 };


static void read_config(struct config *c, const char *more)
{
	FILE *f = fopen(tempdir_path("cluster.yml"), "w");
	struct diag n = DIAG_INIT;
	struct err e = ERR_INIT;

	assert_non_null(f);
	(void)fprintf(f, "nodes:\n"
	              "- {address: 10.0.0.11, user: u, role: [etcd, "
	              "controlplane], hostname_override: Master-1}\n"
	              "- {address: 10.0.0.14, user: u, role: [worker], "
	              "internal_address: 10.1.0.14}\n%s", more);
	(void)fclose(f);
	assert_int_equal(config_read(c, tempdir_path("cluster.yml"), &n, &e),
	                 0);
	assert_int_equal(n.errors, 0);
	diag_clear(&n);
}

/* Format the changes as "name: reason", one per line. */
static void expect(struct state *s, const struct config *c, bool make,
                   const char *want)
{
	struct pki_changes out = PKI_CHANGES_INIT;
	struct buf text = BUF_INIT(BUF_MAX_TEXT);
	struct err e = ERR_INIT;

	if (pki_update(s, c, CERT_ECDSA_P256, NOW, make, &out, &e) < 0)
		fail_msg("%s", e.text);
	for (size_t i = 0; i < out.count; i++)
		buf_printf(&text, "%s: %s\n", out.list[i].name,
		           out.list[i].why);
	assert_string_equal(text.data == NULL ? "" : text.data, want);
	buf_close(&text);
	pki_changes_clear(&out);
}

#define COMMON \
	"kube-ca: it is missing\n" \
	"kube-apiserver-requestheader-ca: it is missing\n" \
	"kube-etcd-ca: it is missing\n" \
	"kube-apiserver: it is missing\n" \
	"kube-apiserver-proxy-client: it is missing\n" \
	"kube-controller-manager: it is missing\n" \
	"kube-scheduler: it is missing\n" \
	"kube-proxy: it is missing\n" \
	"kube-admin: it is missing\n" \
	"kube-service-account-token: it is missing\n" \
	"kube-apiserver-etcd-client: it is missing\n"
#define NODES \
	"kube-node-10-0-0-11: it is missing\n" \
	"kube-kubelet-10-0-0-11: it is missing\n" \
	"kube-node-10-1-0-14: it is missing\n" \
	"kube-kubelet-10-1-0-14: it is missing\n"
#define ALL COMMON "kube-etcd-10-0-0-11: it is missing\n" NODES

/* Kubelets with self-signed serving certificates. */
#define SELF_SIGNED \
	"services:\n  kubelet: {generate_serving_certificate: false}\n"
#define ALL_SELF_SIGNED COMMON \
	"kube-etcd-10-0-0-11: it is missing\n" \
	"kube-node-10-0-0-11: it is missing\n" \
	"kube-node-10-1-0-14: it is missing\n"

static void check_pair(const struct state *s, const char *name, const char *ca,
                       const char *cn, const char *group)
{
	const struct cert_pair *p = state_get(s, name);
	struct cert_info i;
	struct err e = ERR_INIT;

	assert_non_null(p);
	assert_true(cert_matches(p));
	assert_true(is_signed_by(&p->cert, &state_get(s, ca)->cert));
	assert_int_equal(cert_read(p->cert.data, p->cert.len, &i, &e), 0);
	assert_string_equal(i.name, cn);
	assert_string_equal(i.group, group);
	assert_int_equal(i.from, NOW - 3600);
	assert_true(i.until > NOW + INT64_C(3650) * 86400);
}

static void a_second_run_issues_nothing(void **)
{
	static const char *const api[] = {
		"10.0.0.11", "master-1", "lb.example.com", "10.43.0.1",
		"127.0.0.1", "kubernetes.default.svc.cluster.local",
	};
	struct config c;
	struct state s = STATE_INIT, again = STATE_INIT;
	struct err e = ERR_INIT;
	const struct cert_pair *p;
	struct stat st;

	read_config(&c, "authentication: {sans: [lb.example.com]}\n");
	expect(&s, &c, false, ALL);
	assert_int_equal(s.count, 0);
	expect(&s, &c, true, ALL);
	expect(&s, &c, true, "");
	check_pair(&s, "kube-node-10-0-0-11", "kube-ca",
	           "system:node:master-1", "system:nodes");
	check_pair(&s, "kube-admin", "kube-ca", "kube-admin",
	           "system:masters");
	check_pair(&s, "kube-apiserver-proxy-client",
	           "kube-apiserver-requestheader-ca",
	           "kube-apiserver-proxy-client", "");
	check_pair(&s, "kube-etcd-10-0-0-11", "kube-etcd-ca", "kube-etcd", "");
	check_pair(&s, "kube-apiserver-etcd-client", "kube-etcd-ca",
	           "kube-apiserver-etcd-client", "");
	p = state_get(&s, "kube-apiserver");
	for (size_t i = 0; i < COUNT(api); i++)
		assert_true(cert_is_for(p->cert.data, p->cert.len, api[i]));
	assert_false(cert_is_for(p->cert.data, p->cert.len, "10.0.0.14"));

	/* The state survives a round trip, and only its owner can read it. */
	assert_int_equal(state_write(&s, tempdir_path("cluster.lifeboat"), true,
	                             &e), 0);
	assert_int_equal(stat(tempdir_path("cluster.lifeboat"), &st), 0);
	assert_int_equal(st.st_mode & 0777, 0600);
	assert_int_equal(state_read(&again, tempdir_path("cluster.lifeboat"),
	                            &e), 0);
	assert_int_equal(again.count, s.count);
	expect(&again, &c, false, "");
	state_clear(&again);
	config_clear(&c);

	/* A new name changes only the API server's certificate. */
	read_config(&c, "authentication: {sans: [lb.example.com, new]}\n");
	expect(&s, &c, true, "kube-apiserver: it is not valid for new\n");
	expect(&s, &c, true, "");
	config_clear(&c);
	read_config(&c, "load_balancer: {host: lb2}\n");
	expect(&s, &c, true, "kube-apiserver: it is not valid for lb2\n");
	state_clear(&s);
	config_clear(&c);
}

static void a_lost_ca_is_not_recreated(void **)
{
	struct config c;
	struct state s = STATE_INIT;
	struct pki_changes out = PKI_CHANGES_INIT;
	struct err e = ERR_INIT;

	read_config(&c, "");
	assert_non_null(state_add(&s, "kube-admin", &e));
	assert_int_equal(pki_update(&s, &c, CERT_ECDSA_P256, NOW, true, &out,
	                            &e), -1);
	assert_int_equal(e.kind, ERR_REFUSED);
	assert_string_equal(ERR_TEXT(&e),
	                    "the state file has certificates, but "
	                    "their CA 'kube-ca' is missing\n"
	                    "hint: restore the state file from a backup");
	pki_changes_clear(&out);
	state_clear(&s);
	config_clear(&c);
}

/* Issue all certificates at `from`; the tests check them at NOW. */
static void make_old(struct state *s, const struct config *c, int64_t from)
{
	struct pki_changes out = PKI_CHANGES_INIT;
	struct err e = ERR_INIT;

	assert_int_equal(pki_update(s, c, CERT_ECDSA_P256, from, true, &out,
	                            &e), 0);
	pki_changes_clear(&out);
}

/* Replace `name` with an expired certificate for the same key. */
static void let_end(struct state *s, const char *name)
{
	struct cert_pair *to, p = CERT_PAIR_INIT;
	struct err e = ERR_INIT;
	struct cert_spec w = {
		.name = name, .client = true, .from = NOW - 9000,
		.until = NOW - 1,
	};

	to = state_add(s, name, &e);
	w.keep = &to->key;
	assert_int_equal(cert_issue(&w, NULL, &p, &e), 0);
	cert_pair_clear(to);
	*to = p;
}

static void token_key_survives_expiry(void **)
{
	struct config c;
	struct state s = STATE_INIT;
	struct buf before = BUF_INIT(BUF_MAX_TEXT);

	read_config(&c, "");
	make_old(&s, &c, NOW);
	let_end(&s, "kube-service-account-token");
	let_end(&s, "kube-admin");
	buf_puts(&before, state_get(
	         &s, "kube-service-account-token")->key.data);
	expect(&s, &c, true, "kube-admin: it has expired\n"
	       "kube-service-account-token: it has expired\n");
	assert_string_equal(before.data, state_get(
	                    &s, "kube-service-account-token")->key.data);
	expect(&s, &c, false, "");
	buf_close(&before);
	state_clear(&s);
	config_clear(&c);
}

static void an_unusable_ca_is_reported(void **)
{
	struct config c;
	struct state s = STATE_INIT;
	struct pki_changes out = PKI_CHANGES_INIT;
	struct err e = ERR_INIT;
	struct cert_pair *ca;

	read_config(&c, "");
	make_old(&s, &c, NOW - INT64_C(11) * 365 * 86400);
	assert_int_equal(pki_update(&s, &c, CERT_ECDSA_P256, NOW, true, &out,
	                            &e), -1);
	assert_int_equal(e.kind, ERR_REFUSED);
	assert_string_equal(ERR_TEXT(&e),
	                    "CA 'kube-ca' expired on 2026-01-17 and "
	                    "cannot issue certificates\n"
	                    "hint: run 'lifeboat cert rotate --rotate-ca' to "
	                    "replace the CA and all certificates");
	ca = state_add(&s, "kube-ca", &e);
	buf_close(&ca->key);
	assert_int_equal(pki_update(&s, &c, CERT_ECDSA_P256, NOW, true, &out,
	                            &e), -1);
	assert_string_equal(ERR_TEXT(&e),
	                    "the state file has no private key for CA "
	                    "'kube-ca'\n"
	                    "hint: supply the CA with --ca-cert and --ca-key");
	pki_changes_clear(&out);
	state_clear(&s);
	config_clear(&c);
}

static void a_ca_is_adopted_once(void **)
{
	const struct cert_spec w = {
		.name = "Acme", .authority = true, .key = CERT_ECDSA_P256,
		.from = NOW - 9, .until = NOW + 86400,
	};
	struct cert_pair acme = CERT_PAIR_INIT, other = CERT_PAIR_INIT;
	struct pki_changes out = PKI_CHANGES_INIT;
	struct state s = STATE_INIT;
	struct err e = ERR_INIT;

	assert_int_equal(cert_issue(&w, NULL, &acme, &e), 0);
	assert_int_equal(cert_issue(&w, NULL, &other, &e), 0);
	assert_int_equal(pki_adopt(&s, &acme, &out, &e), 0);
	assert_int_equal(out.count, 1);
	assert_int_equal(pki_adopt(&s, &acme, &out, &e), 0);
	assert_int_equal(out.count, 1);
	assert_int_equal(pki_adopt(&s, &other, &out, &e), -1);
	assert_int_equal(e.kind, ERR_REFUSED);
	/* A CA key that is stored elsewhere can be supplied later. */
	buf_close(&state_add(&s, "kube-ca", &e)->key);
	assert_int_equal(pki_adopt(&s, &acme, &out, &e), 0);
	assert_int_equal(out.count, 2);
	assert_true(cert_matches(state_get(&s, "kube-ca")));
	cert_pair_clear(&acme);
	cert_pair_clear(&other);
	pki_changes_clear(&out);
	state_clear(&s);
}

/* In a cluster that RKE built, kube-ca signs for etcd, too. */
static void an_etcd_ca_can_be_added_later(void **)
{
	static const char etcd[] = "kube-etcd-10-0-0-11";
	struct state s = STATE_INIT;
	struct err e = ERR_INIT;
	struct config c;

	read_config(&c, "");
	make_old(&s, &c, NOW);
	state_remove(&s, PKI_ETCD_CA);
	state_remove(&s, PKI_ETCD_CLIENT);
	pki_retire(&s, "etcd");
	expect(&s, &c, true, "kube-etcd-10-0-0-11: it is missing\n");
	check_pair(&s, etcd, PKI_CA, "kube-etcd", "");
	assert_false(pki_has_etcd_ca(&s, &c));

	assert_int_equal(ca_rotate_split_etcd(&s, CERT_ECDSA_P256, NOW, &e),
	                 0);
	assert_true(pki_has_etcd_ca(&s, &c));
	expect(&s, &c, true, "kube-apiserver-etcd-client: it is missing\n"
	       "kube-etcd-10-0-0-11: it is missing\n");
	check_pair(&s, etcd, PKI_ETCD_CA, "kube-etcd", "");
	assert_true(ca_rotate_etcd_has_old(&s));
	assert_true(cert_share_key(&state_get(&s, PKI_ETCD_CA)->cert,
	                           &state_get(&s, PKI_CA)->cert));
	ca_rotate_etcd_drop_old(&s);
	assert_false(ca_rotate_etcd_has_old(&s));
	assert_false(cert_share_key(&state_get(&s, PKI_ETCD_CA)->cert,
	                            &state_get(&s, PKI_CA)->cert));
	expect(&s, &c, true, "");
	state_clear(&s);
	config_clear(&c);
}

static void a_truncated_state_is_rejected(void **)
{
	struct config c;
	struct state s = STATE_INIT, cut = STATE_INIT;
	struct pki_changes out = PKI_CHANGES_INIT;
	struct err e = ERR_INIT;
	struct stat st;

	read_config(&c, "");
	assert_int_equal(pki_update(&s, &c, CERT_ECDSA_P256, NOW, true, &out,
	                            &e), 0);
	assert_int_equal(state_write(&s, tempdir_path("s"), true, &e), 0);
	assert_int_equal(stat(tempdir_path("s"), &st), 0);
	for (off_t at = st.st_size - 3; at >= 0; at -= 997) {
		assert_int_equal(truncate(tempdir_path("s"), at), 0);
		assert_int_equal(state_read(&cut, tempdir_path("s"), &e), -1);
		assert_int_equal(e.kind, ERR_CORRUPT);
		assert_null(cut.list);
	}
	assert_int_equal(state_read(&cut, tempdir_path("none"), &e), -1);
	assert_int_equal(e.kind, ERR_MISSING);
	pki_changes_clear(&out);
	state_clear(&s);
	config_clear(&c);
}

static void a_shared_node_cert_is_kept(void **)
{
	struct config c;
	struct state s = STATE_INIT;

	read_config(&c, SELF_SIGNED);
	expect(&s, &c, true, ALL_SELF_SIGNED);
	/* the name in RKE's state */
	(void)snprintf(s.list[s.count - 1]->name, STATE_NAME,
	               "kube-node");
	(void)snprintf(s.list[s.count - 2]->name, STATE_NAME, "old");
	expect(&s, &c, false, "");
	state_clear(&s);
	config_clear(&c);
}

/* The certificate fits any name that the cloud provider assigns. */
static void cloud_named_nodes_share_a_cert(void **)
{
	struct config c;
	struct state s = STATE_INIT;

	read_config(&c, "cloud_provider: {name: aws}\n");
	expect(&s, &c, true, COMMON "kube-node: it is missing\n"
	       "kube-etcd-10-0-0-11: it is missing\n");
	check_pair(&s, "kube-node", "kube-ca", "system:node", "system:nodes");
	assert_null(state_get(&s, "kube-node-10-0-0-11"));
	expect(&s, &c, false, "");
	pki_retire(&s, "kubelet");
	expect(&s, &c, false, "kube-node: it is missing\n");
	state_clear(&s);
	config_clear(&c);
}

static void serving_certs_are_optional(void **)
{
	struct config c;
	struct state s = STATE_INIT;
	const struct cert_pair *p;

	read_config(&c, SELF_SIGNED);
	expect(&s, &c, true, ALL_SELF_SIGNED);
	config_clear(&c);
	read_config(&c, "services:\n  kubelet: "
	            "{generate_serving_certificate: true}\n");
	expect(&s, &c, true, "kube-kubelet-10-0-0-11: it is missing\n"
	       "kube-kubelet-10-1-0-14: it is missing\n");
	p = state_get(&s, "kube-kubelet-10-1-0-14");
	assert_true(cert_is_for(p->cert.data, p->cert.len, "10.0.0.14"));
	assert_true(cert_is_for(p->cert.data, p->cert.len, "10.1.0.14"));
	state_clear(&s);
	config_clear(&c);
}

static void valid_certs_can_be_rotated(void **)
{
	static const char tokens[] = "kube-service-account-token";
	struct config c;
	struct state s = STATE_INIT;
	struct buf key = BUF_INIT(BUF_MAX_TEXT);

	read_config(&c, "");
	expect(&s, &c, true, ALL);
	buf_puts(&key, state_get(&s, tokens)->key.data);
	pki_retire(&s, "etcd");
	expect(&s, &c, true, "kube-etcd-10-0-0-11: it is missing\n");
	pki_retire(&s, "kubelet");
	expect(&s, &c, true, NODES);
	pki_retire(&s, NULL);
	expect(&s, &c, true, "kube-apiserver: it is missing\n"
	       "kube-apiserver-proxy-client: it is missing\n"
	       "kube-controller-manager: it is missing\n"
	       "kube-scheduler: it is missing\n"
	       "kube-proxy: it is missing\n"
	       "kube-admin: it is missing\n"
	       "kube-service-account-token: it has expired\n"
	       "kube-apiserver-etcd-client: it is missing\n"
	       "kube-etcd-10-0-0-11: it is missing\n" NODES);
	assert_string_equal(key.data, state_get(&s, tokens)->key.data);
	expect(&s, &c, true, "");
	buf_close(&key);
	state_clear(&s);
	config_clear(&c);
}

static void a_renamed_host_gets_a_new_kubelet_certificate(void **)
{
	struct state s = STATE_INIT;
	struct config c;
	char *name;

	read_config(&c, SELF_SIGNED);
	expect(&s, &c, true, ALL_SELF_SIGNED);
	name = c.nodes[1].name;
	(void)strcpy(name, "n1");
	expect(&s, &c, true, "kube-node-10-1-0-14: its subject is not "
	       "CN=system:node:n1, O=system:nodes\n");
	check_pair(&s, "kube-node-10-1-0-14", PKI_CA, "system:node:n1",
	           "system:nodes");
	/* Long names are compared in full, and renewed only once. */
	for (int last = 'a'; last <= 'b'; last++) {
		struct pki_changes out = PKI_CHANGES_INIT;
		struct err e = ERR_INIT;

		(void)sprintf(name, "%0200d%c", 0, last);
		assert_int_equal(pki_update(&s, &c, CERT_ECDSA_P256, NOW, true,
		                            &out, &e), 0);
		assert_int_equal(out.count, 1);
		pki_changes_clear(&out);
		expect(&s, &c, false, "");
	}
	state_clear(&s);
	config_clear(&c);
}

static void reissue(struct state *s, const char *name, const char *cn,
                    const char *groups)
{
	struct cert_spec w = {
		.name = cn, .groups = groups, .client = true,
		.key = CERT_ECDSA_P256,
	};
	struct err e = ERR_INIT;
	struct cert_pair *p = state_add(s, name, &e);

	cert_pair_clear(p);
	pki_set_validity(&w, NOW);
	assert_int_equal(cert_issue(&w, state_get(s, PKI_CA), p, &e), 0);
}

static void only_subjects_that_grant_rights_must_match(void **)
{
	struct state s = STATE_INIT;
	struct config c;

	read_config(&c, "");
	expect(&s, &c, true, ALL);
	reissue(&s, "kube-apiserver-proxy-client", "front-proxy-client", NULL);
	reissue(&s, PKI_TOKENS, "kube-apiserver", NULL);
	reissue(&s, "kube-admin", "admin", "system:masters");
	reissue(&s, "kube-proxy", "system:kube-proxy", "system:node-proxier");
	expect(&s, &c, false, "");
	reissue(&s, "kube-node-10-0-0-11", "system:node:master-1", "other");
	expect(&s, &c, false, "kube-node-10-0-0-11: its subject is not "
	       "CN=system:node:master-1, O=system:nodes\n");
	state_clear(&s);
	config_clear(&c);
}

static void no_key_is_used_twice(void **)
{
	struct state s = STATE_INIT;
	struct config c = CONFIG_INIT;

	read_config(&c, "");
	expect(&s, &c, true, ALL);
	for (size_t i = 0; i < s.count; i++) {
		assert_true(cert_matches(&s.list[i]->pair));
		for (size_t k = 0; k < i; k++)
			assert_string_not_equal(s.list[i]->pair.key.data,
			                        s.list[k]->pair.key.data);
	}
	state_clear(&s);
	config_clear(&c);
}

#define ENCRYPTED(more) "services: {etcd: {recipients: [age1x]" more "}}\n"

/* Run `up` with another cluster.yml, and read the state that it has written. */
static void reconfigure(struct state *s, const char *more, const char *want)
{
	AUTO(config_clear) struct config c = CONFIG_INIT;
	struct err e = ERR_INIT;

	read_config(&c, more);
	expect(s, &c, false, want);
	expect(s, &c, true, want);
	assert_int_equal(state_write(s, tempdir_path("state"), true, &e), 0);
	state_clear(s);
	assert_int_equal(state_read(s, tempdir_path("state"), &e), 0);
	pki_configure(s, &c);
	assert_int_equal(c.hardening.signs_backups, s->signer[0] != '\0');
}

static void an_existing_cluster_signs_only_on_request(void **)
{
	AUTO(state_clear) struct state s = STATE_INIT;
	char first[sizeof(s.signer)];

	reconfigure(&s, "", ALL);
	reconfigure(&s, ENCRYPTED(""), "");
	assert_string_equal(s.signer, "");
	reconfigure(&s, ENCRYPTED(", sign: true"),
	            PKI_SIGNING ": it is missing\n");
	STR_COPY(first, s.signer);
	assert_non_null(strstr(first, "ed25519:"));
	reconfigure(&s, ENCRYPTED(""), "");
	assert_string_equal(s.signer, first);
	reconfigure(&s, ENCRYPTED(", sign: false"),
	            PKI_SIGNING ": it is not used\n");
	reconfigure(&s, ENCRYPTED(", sign: true"),
	            PKI_SIGNING ": it is missing\n");
	assert_string_not_equal(s.signer, first);
	reconfigure(&s, "", PKI_SIGNING ": it is not used\n");
	assert_int_equal(s.signing_key.len, 0);
}

static void a_new_encrypted_cluster_signs(void **)
{
	AUTO(state_clear) struct state s = STATE_INIT;

	reconfigure(&s, ENCRYPTED(""), COMMON PKI_SIGNING ": it is missing\n"
	            "kube-etcd-10-0-0-11: it is missing\n" NODES);
	assert_non_null(strstr(s.signer, "ed25519:"));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_second_run_issues_nothing),
		cmocka_unit_test(a_renamed_host_gets_a_new_kubelet_certificate),
		cmocka_unit_test(only_subjects_that_grant_rights_must_match),
		cmocka_unit_test(no_key_is_used_twice),
		cmocka_unit_test(an_existing_cluster_signs_only_on_request),
		cmocka_unit_test(a_new_encrypted_cluster_signs),
		cmocka_unit_test(a_lost_ca_is_not_recreated),
		cmocka_unit_test(
			token_key_survives_expiry),
		cmocka_unit_test(an_unusable_ca_is_reported),
		cmocka_unit_test(a_ca_is_adopted_once),
		cmocka_unit_test(an_etcd_ca_can_be_added_later),
		cmocka_unit_test(a_truncated_state_is_rejected),
		cmocka_unit_test(a_shared_node_cert_is_kept),
		cmocka_unit_test(cloud_named_nodes_share_a_cert),
		cmocka_unit_test(
			serving_certs_are_optional),
		cmocka_unit_test(valid_certs_can_be_rotated),
	};

	return cmocka_run_group_tests(tests, tempdir_make, tempdir_remove);
}
