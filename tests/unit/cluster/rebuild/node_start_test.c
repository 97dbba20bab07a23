/* node_start_test.c - the checks on a host whose "/" is a temporary
 * directory. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <cmocka.h>

#include "cluster/rebuild/node_start.h"
#include "db/distro/distro.h"

#define CONFIG NODE_INSPECT_KUBELET_CONFIG
#define UNIT "etc/systemd/system/kubelet.service"
#define KUBE_VIP(name) "spec: {containers: [{name: kube-vip, env: " \
	"[{name: vip_interface, value: '" name "'}]}]}"
#define MOUNTS(path) "spec: {volumes: [hostPath: {path: " path "}]}"
#define KMS(path) "resources: [providers: [kms: {endpoint: 'unix://" path "'}]]"

static char root[64];
static struct node_tar files;

static void put(const char *path, const char *text)
{
	struct err e = ERR_INIT;

	assert_int_equal(node_tar_put(&files, path, 0600, text, strlen(text),
	                              &e), 0);
}

static void shell(const char *script)
{
	char line[BUF_MAX_LINE];

	(void)snprintf(line, sizeof(line), "set -e; cd %s; %s", root, script);
	assert_int_equal(system(line), 0);
}

/* Expect a refusal with this text, or none for NULL. */
static void finds(const char *text)
{
	const node_start_check *check = node_start_checks;
	struct err e = ERR_INIT;

	while (*check != NULL && (*check)(root, &files, &e) == 0)
		check++;
	assert_int_equal(*check != NULL, text != NULL);
	if (text == NULL)
		return;
	assert_int_equal(e.kind, ERR_REFUSED);
	assert_non_null(strstr(e.text, text));
}

static int set_up(void **)
{
	STR_COPY(root, "/tmp/node_start_test.XXXXXX");
	return mkdtemp(root) != NULL ? 0 : -1;
}

static int tear_down(void **)
{
	node_tar_clear(&files);
	shell("rm -rf etc sys proc kms kubelet");
	return rmdir(root);
}

static void the_kubelet_needs_its_unit_file_and_cgroups(void **)
{
	finds(NULL);
	put(KUBEADM_DIR "kubelet.conf", "{}");
	finds("not installed");
	shell("mkdir -p etc/systemd/system sys/fs/cgroup/memory; "
	      "printf '[Service]\\nExecStart=/kubelet --fail-swap-on=false "
	      "--config=" CONFIG "' >" UNIT "; "
	      "printf '#!/bin/sh\\necho v1.35.0' >kubelet; chmod +x kubelet");
	finds(CONFIG);
	put(CONFIG, "a: [");
	finds("cannot start");
	put(CONFIG, "a: b");
	finds(NULL);
	shell("touch sys/fs/cgroup/memory/tasks");
	finds("cgroup v1");
	put(CONFIG, "failCgroupV1: false");
	finds(NULL);
	put(CONFIG, "a: b");
	shell("sed -i s/35/34/ kubelet");
	finds(NULL);
	shell("mkdir proc; printf 'Filename\\n/swap\\n' >proc/swaps");
	finds(NULL);
	shell("sed -i s/=false/=true/ " UNIT);
	finds("uses swap");
	shell("sed -i 2d proc/swaps");
	finds(NULL);
}

static void a_kms_plugin_listens_or_is_a_static_pod(void **)
{
	const int fd = socket(AF_UNIX, SOCK_STREAM, 0);
	struct sockaddr_un at = { .sun_family = AF_UNIX };

	put(DISTRO_MANIFESTS "kube-apiserver.yaml", "spec: {containers: "
	    "[command: [--encryption-provider-config=/keys]]} # /kms");
	put("/keys", KMS("/@abstract"));
	finds(NULL);
	put("/keys", KMS("/kms/socket"));
	finds("'/kms/socket'");
	shell("mkdir kms");
	(void)snprintf(at.sun_path, sizeof(at.sun_path), "%s/kms/socket", root);
	assert_int_equal(bind(fd, (struct sockaddr *)&at, sizeof(at)), 0);
	assert_int_equal(listen(fd, 1), 0);
	finds(NULL);
	(void)close(fd);
	finds("KMS plugin");
	put(DISTRO_MANIFESTS "plugin.yaml", MOUNTS("/kms"));
	finds(NULL);
	put(DISTRO_MANIFESTS "plugin.yaml", "");
	put(DISTRO_MANIFESTS "kube-apiserver.yaml", "spec: {containers: "
	    "[command: [--encryption-provider-config=/keys], name: plugin]}");
	finds(NULL);
}

static void a_virtual_ip_needs_its_interface(void **)
{
	put("/etc/keepalived/keepalived.conf",
	    "# interface old0\n interface lo\n\tinterface absent1 # a\n");
	put(DISTRO_MANIFESTS ".disabled", KUBE_VIP("absent0"));
	put(DISTRO_MANIFESTS "automatic", KUBE_VIP(""));
	put(DISTRO_MANIFESTS "vip", KUBE_VIP("lo"));
	finds(NULL);
	put(DISTRO_MANIFESTS "vip", KUBE_VIP("absent0"));
	finds("'absent0'");
	put(DISTRO_MANIFESTS "vip", MOUNTS("/etc/keepalived/keepalived.conf"));
	finds("'absent1'");
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(the_kubelet_needs_its_unit_file_and_cgroups),
		TEST(a_kms_plugin_listens_or_is_a_static_pod),
		TEST(a_virtual_ip_needs_its_interface),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
