/* k8s_release_test.c - tests of resolving a version's images and flags. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include <cmocka.h>

#include "cluster/plan/k8s_release.h"
#include "tests/unit/support/tempname.h"

#define NODES "nodes: [{address: 10.0.0.1, user: u, role: [etcd]}]\n"
#define IMAGES "system_images: {etcd: e:v3.5.9, kubernetes: k:v1.40.1, " \
	"kubernetes_services_sidecar: t, pod_infra_container: p}\n"
#define RUNS "[{\"Name\":\"/kube-apiserver\",\"Config\":{\"Image\":" \
	"\"own/kube:v%s\"}},{\"Name\":\"/etcd\",\"Config\":{\"Image\":" \
	"\"own/etcd:v3.5.1\"}},{\"Name\":\"/kubelet\",\"Config\":{\"Image\":" \
	"\"x\",\"Entrypoint\":[\"--pod-infra-container-image=own/pause\"]}}]"

static char path[64];
static struct config c = CONFIG_INIT;

static int set_up(void **)
{
	int fd;

	tempname(path, sizeof(path), "kube");
	fd = mkstemp(path);
	return fd < 0 ? -1 : close(fd);
}

static int tear_down(void **)
{
	config_clear(&c);
	return unlink(path);
}

/* Open the release for a cluster.yml with `more` added. */
static struct k8s_release open_with(const char *more)
{
	struct diag n = DIAG_INIT;
	struct k8s_release k = K8S_RELEASE_INIT;
	struct err e = ERR_INIT;
	FILE *f = fopen(path, "w");

	assert_non_null(f);
	(void)fprintf(f, NODES "%s", more);
	assert_int_equal(fclose(f), 0);
	config_clear(&c);
	if (config_read(&c, path, &n, &e) < 0 ||
	    k8s_release_open(&k, &c, &e) < 0)
		fail_msg("%s", e.text);
	diag_clear(&n);
	return k;
}

static void expect_doubt(const struct k8s_release *k, const char *want)
{
	char is[K8S_RELEASE_UNTESTED];

	assert_int_equal(k8s_release_warning(k, is), want[0] != '\0');
	assert_string_equal(is, want);
}

static void expect_flag(const struct k8s_release *k, const char *component,
                        const char *flag, const char *want)
{
	struct strvec flags = STRVEC_INIT;
	const char *is;

	k8s_release_flags(k, component, &flags);
	is = strvec_get(&flags, flag);
	if (is == NULL || strcmp(is, want) != 0)
		fail_msg("%s: %s has --%s=%s", k->version.text, component,
		         flag, is == NULL ? "(none)" : is);
	strvec_clear(&flags);
}

static void every_version_has_flags(void **)
{
	FILE *f = fopen("share/kubernetes/images.tsv", "r");
	char line[2000], more[100];
	size_t rows = 0;

	assert_non_null(f);
	assert_non_null(fgets(line, sizeof(line), f));  /* the header */
	while (fgets(line, sizeof(line), f) != NULL) {
		struct k8s_release k;

		line[strcspn(line, "\t")] = '\0';
		(void)snprintf(more, sizeof(more),
		               "kubernetes_version: %.60s\n", line);
		k = open_with(more);
		expect_doubt(&k, "");
		expect_flag(&k, "kube-apiserver", "anonymous-auth", "false");
		expect_flag(&k, "kubelet", "anonymous-auth", "false");
		k8s_release_close(&k);
		rows++;
	}
	assert_int_equal(fclose(f), 0);
	assert_true(rows > 300);
}

/* Without its flags, an API server would accept any client. */
static void a_version_without_flags_is_refused(void **)
{
	static const char text[] = "{\"v1.32\": {}, \"v1.33.2-a\": {}}";
	struct json *options = NULL;
	struct err e = ERR_INIT;

	assert_int_equal(json_parse(&options, text, strlen(text), BUF_MAX_TEXT,
	                            &e), 0);
	assert_int_equal(k8s_release_check_tables("columns\nv1.32.1-a\te\n",
	                                          options, &e),
	                 0);
	assert_int_equal(k8s_release_check_tables("columns\nv1.32.1-a\te\n"
	                                          "v1.33.2-a\te\n",
	                                          options, &e),
	                 -1);
	assert_int_equal(e.kind, ERR_CORRUPT);
	assert_string_equal(ERR_TEXT(&e), "the built-in flags for Kubernetes "
	                    "v1.33.2-a are missing\n"
	                    "hint: this version is in "
	                    "share/kubernetes/images.tsv but not in "
	                    "options.json: add it and rebuild");
	json_free(options);
}

/* Find the last version in the table whose row contains `word`. */
static void last_version(const char *word, char out[64])
{
	FILE *f = fopen("share/kubernetes/images.tsv", "r");
	char line[2000];

	assert_non_null(f);
	while (fgets(line, sizeof(line), f) != NULL)
		if (strstr(line, word) != NULL)
			(void)snprintf(out, 64, "%.*s",
			               (int)strcspn(line, "\t"), line);
	assert_int_equal(fclose(f), 0);
}

static void unknown_versions_get_newest_flags(void **)
{
	char newest[64], doubt[200];
	struct k8s_release k =
		open_with("kubernetes_version: v1.99.0-rancher1-1\n");
	struct err e = ERR_INIT;

	expect_flag(&k, "kube-apiserver", "anonymous-auth", "false");
	last_version("", newest);
	(void)snprintf(doubt, sizeof(doubt), "Kubernetes v1.99.0-rancher1-1 is "
	               "not a known version: using the flags of %s", newest);
	expect_doubt(&k, doubt);
	/* Never use binaries that are older than the data. */
	assert_non_null(strstr(k.images[K8S_RELEASE_KUBERNETES],
	                       "/hyperkube:v1.99.0-rancher1"));
	assert_int_equal(k8s_release_check(&k, &e), -1);
	assert_int_equal(e.kind, ERR_USAGE);
	assert_ptr_equal(strstr(e.text, "Kubernetes v1.99.0-rancher1-1 is not "
	                        "a known version"), e.text);
	k8s_release_close(&k);

	k = open_with("kubernetes_version: v1.40.1\n" IMAGES);
	expect_flag(&k, "kube-apiserver", "anonymous-auth", "false");
	assert_string_equal(k.images[K8S_RELEASE_KUBERNETES], "k:v1.40.1");
	assert_int_equal(k8s_release_check(&k, &e), 0);
	k8s_release_close(&k);

	/* The flags of 1.30 are known, and the file names the images. */
	k = open_with("kubernetes_version: v1.30.99\n" IMAGES);
	expect_doubt(&k, "");
	k8s_release_close(&k);

	k = open_with("kubernetes_version: v1.8.1\n");
	assert_string_equal(k.like, "v1.13.1-rancher1-1");
	expect_flag(&k, "kube-apiserver", "anonymous-auth", "false");
	k8s_release_close(&k);
}

/* Resolve the release with `version` running and `last` in the state. */
static void take(struct k8s_release *k, const char *version, const char *last)
{
	struct observed runs = OBSERVED_INIT;
	struct err e = ERR_INIT;
	char text[1000];

	(void)snprintf(text, sizeof(text), RUNS, version);
	assert_int_equal(observed_read(&runs, text, strlen(text), &e), 0);
	k8s_release_take_running(k, &c, &runs, last);
	observed_clear(&runs);
}

static void running_version_is_the_default(void **)
{
	struct k8s_release k = open_with("");
	struct err e = ERR_INIT;

	assert_true(k8s_release_is_unknown(&k));
	/* A new cluster gets the newest. */
	assert_int_equal(k8s_release_check(&k, &e), 0);
	take(&k, "1.30.3-rancher1", "v1.30.3-rancher1-1");
	assert_string_equal(k.version.text, "v1.30.3-rancher1-1");
	assert_string_equal(k.images[K8S_RELEASE_KUBERNETES],
	                    "own/kube:v1.30.3-rancher1");
	assert_string_equal(k.images[K8S_RELEASE_ETCD], "own/etcd:v3.5.1");
	assert_string_equal(k.images[K8S_RELEASE_PAUSE], "own/pause");
	assert_int_equal(k8s_release_check(&k, &e), 0);
	expect_doubt(&k, "");
	k8s_release_close(&k);

	/* The state is older than the running version. */
	k = open_with("");
	take(&k, "1.31.2", "v1.30.3-rancher1-1");
	assert_string_equal(k.version.text, "v1.31.2");
	k8s_release_close(&k);

	/* Otherwise `up` would upgrade the cluster to the newest version. */
	k = open_with("");
	take(&k, "latest", "");
	assert_int_equal(k8s_release_check(&k, &e), -1);
	assert_string_equal(ERR_TEXT(&e),
	                    "no Kubernetes version is set, and the "
	                    "cluster's images do not show it\n"
	                    "hint: set 'kubernetes_version' to the running "
	                    "version");
	k8s_release_close(&k);

	k = open_with("");
	k8s_release_take_running(&k, &c, &(struct observed)OBSERVED_INIT,
	                         "v1.30.3-rancher1-1");
	assert_string_equal(k.images[K8S_RELEASE_KUBERNETES],
	                    "rancher/hyperkube:v1.30.3-rancher1");
	expect_doubt(&k, "");
	assert_int_equal(k8s_release_check(&k, &e), 0);
	k8s_release_close(&k);
}

static void running_version_beats_unknown_one(void **)
{
	struct k8s_release k = open_with("kubernetes_version: v1.99.0\n");
	struct err e = ERR_INIT;

	take(&k, "1.30.3-rancher1", "");
	assert_string_equal(k.version.text, "v1.30.3-rancher1");
	expect_doubt(&k, "Kubernetes v1.99.0 is not a known version: using the "
	             "cluster's version v1.30.3-rancher1");
	assert_int_equal(k8s_release_check(&k, &e), -1);
	k8s_release_close(&k);

	/* The configured version is the running one. */
	k = open_with("kubernetes_version: v1.99.0\n");
	take(&k, "1.99.0", "");
	assert_string_equal(k.images[K8S_RELEASE_KUBERNETES],
	                    "own/kube:v1.99.0");
	assert_int_equal(k8s_release_check(&k, &e), 0);
	k8s_release_close(&k);

	/* A known configured version takes precedence. */
	k = open_with("kubernetes_version: v1.32.4-rancher1-1\n");
	take(&k, "1.30.3-rancher1", "");
	assert_string_equal(k.version.text, "v1.32.4-rancher1-1");
	k8s_release_close(&k);
}

static void an_invalid_version_is_reported(void **)
{
	struct k8s_release k = open_with("kubernetes_version: latest\n");
	struct err e = ERR_INIT;
	char newest[64], doubt[200];

	last_version("\trancher/hyperkube:", newest);
	(void)snprintf(doubt, sizeof(doubt), "Kubernetes latest is not a known "
	               "version: assuming %s",
	               newest);
	expect_doubt(&k, doubt);
	assert_int_equal(k8s_release_check(&k, &e), -1);
	k8s_release_close(&k);
}

static void images_come_from_the_users_registry(void **)
{
	struct k8s_release k =
		open_with("kubernetes_version: v1.13.1-rancher1-1\n"
	                  "private_registries: [{url: 'r:5000', "
	                  "is_default: true}]\n");

	assert_string_equal(k.images[K8S_RELEASE_ETCD],
	                    "r:5000/rancher/coreos-etcd:v3.2.24");
	assert_string_equal(k.images[K8S_RELEASE_COREDNS], "");
	k8s_release_close(&k);
}

static void expect_coredns(const char *yaml, const char *image)
{
	struct k8s_release k = open_with(yaml);

	assert_string_equal(k.images[K8S_RELEASE_COREDNS], image);
	k8s_release_close(&k);
}

static void new_versions_get_the_coredns_of_kubeadm(void **)
{
	expect_coredns("kubernetes_version: v1.34.3\n",
	               "registry.k8s.io/coredns/coredns:v1.12.1");
	expect_coredns("kubernetes_version: v1.33.4\n"
	               "kubeadm: {image_repository: 'r:5000/k8s'}\n",
	               "r:5000/k8s/coredns:v1.12.0");
	expect_coredns("kubernetes_version: v1.34.3\n"
	               "system_images: {coredns: c}\n", "c");
	expect_coredns("kubernetes_version: v1.32.4-rancher1-1\n"
	               "engine: kubeadm\n",
	               "rancher/mirrored-coredns-coredns:1.11.3");
}

static void system_images_take_precedence(void **)
{
	struct k8s_release k =
		open_with("kubernetes_version: v1.32.4-rancher1-1\n"
	                  "system_images: {etcd: e, kubernetes: k, "
	                  "kubernetes_services_sidecar: s, "
	                  "pod_infra_container: p, coredns: c, "
	                  "metrics_server: m, ingress: i, flannel: f, "
	                  "flannel_cni: n}\n");
	static const char want[K8S_RELEASE_IMAGES][2] = {
		[K8S_RELEASE_ETCD] = "e",        [K8S_RELEASE_KUBERNETES] = "k",
		[K8S_RELEASE_TOOLS] = "s",       [K8S_RELEASE_PAUSE] = "p",
		[K8S_RELEASE_COREDNS] = "c",     [K8S_RELEASE_METRICS] = "m",
		[K8S_RELEASE_INGRESS] = "i",     [K8S_RELEASE_FLANNEL] = "f",
		[K8S_RELEASE_FLANNEL_CNI] = "n",
	};

	for (int i = 0; i < K8S_RELEASE_IMAGES; i++)
		assert_string_equal(k.images[i], want[i]);
	k8s_release_close(&k);
}

static void image_tag_gives_the_version(void **)
{
	static const struct {
		const char *image, *version;
	} t[] = {
		{ "rancher/hyperkube:v1.30.3-rancher1", "v1.30.3-rancher1" },
		{ "a:5000/kube:v1.30.3@sha256:0123", "v1.30.3" },
		{ "a:5000/kube", "" }, { "kube@sha256:0123", "" },
		{ "kube:latest", "" }, { "", "" },
	};

	for (size_t i = 0; i < COUNT(t); i++) {
		struct version v = { .text = "" };

		assert_int_equal(version_of_image(t[i].image, &v),
		                 t[i].version[0] != '\0');
		assert_string_equal(v.text, t[i].version);
	}
}

static void new_versions_get_kubeadm_and_its_etcd(void **)
{
	static const char *const cases[][2] = {
		{ "v1.34.3", "rancher/mirrored-coreos-etcd:v3.5.16" },
		{ "v1.35.0", "registry.k8s.io/etcd:3.6.6-0" },
		{ "v1.36.2", "registry.k8s.io/etcd:3.6.8-0" },
		{ "v1.37.1\nkubeadm: {image_repository: own}",
		  "own/etcd:3.7.0-0" },
	};
	struct k8s_release k;
	char text[100];

	for (size_t i = 0; i < COUNT(cases); i++) {
		(void)snprintf(text, sizeof(text), "kubernetes_version: %s\n",
		               cases[i][0]);
		k = open_with(text);
		assert_int_equal(k.engine, ENGINE_KUBEADM);
		assert_string_equal(k.images[K8S_RELEASE_ETCD], cases[i][1]);
		expect_doubt(&k, "");
		k8s_release_close(&k);
	}
	k = open_with("kubernetes_version: v1.36.2\n");
	k8s_release_keep_etcd(&k, &c, "v1.36.0", "3.6.1-0");
	assert_string_equal(k.etcd_tag, "3.6.1-0");
	k8s_release_close(&k);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(new_versions_get_kubeadm_and_its_etcd),
		cmocka_unit_test(every_version_has_flags),
		cmocka_unit_test(a_version_without_flags_is_refused),
		cmocka_unit_test(unknown_versions_get_newest_flags),
		cmocka_unit_test(running_version_is_the_default),
		cmocka_unit_test(running_version_beats_unknown_one),
		cmocka_unit_test(an_invalid_version_is_reported),
		cmocka_unit_test(images_come_from_the_users_registry),
		cmocka_unit_test(new_versions_get_the_coredns_of_kubeadm),
		cmocka_unit_test(system_images_take_precedence),
		cmocka_unit_test(image_tag_gives_the_version),
	};

	return cmocka_run_group_tests(tests, set_up, tear_down);
}
