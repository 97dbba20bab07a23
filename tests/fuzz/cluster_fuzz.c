/* cluster_fuzz.c - fuzz the validation of a cluster.yml, and the planning for
 * files that are valid. */
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "cluster/config/nginx_conf.h"
#include "cluster/config/reservations.h"
#include "cluster/config/validate.h"
#include "cluster/plan/node_files.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void require(bool fact)
{
	if (!fact)
		abort();
}

static void plan(const struct config *c, const struct k8s_release *k,
                 size_t node)
{
	struct node_files files = NODE_FILES_INIT;
	struct desired d;
	struct err e = ERR_INIT;

	if (desired_node(c, k, node, &d, &e) == 0) {
		require(d.count >= 3 && d.count <= DESIRED_MAX);
		if (node_files_list(c, k, node, &d, &files, &e) == 0)
			require(files.count >= 5);
	}
	node_files_clear(&files);
	desired_clear(&d);
}

static void validate_and_plan(const char *path)
{
	const struct nginx_conf b = { .listen = 6443, .weight = 5 };
	struct reservations_size size = { 32000, INT64_C(64) << 30,
	                                  INT64_C(100) << 30 }, left;
	struct buf text = BUF_INIT(BUF_MAX_TEXT);
	struct config c = CONFIG_INIT;
	struct diag notes = DIAG_INIT;
	struct k8s_release k = K8S_RELEASE_INIT;
	struct err e = ERR_INIT;

	if (config_read(&c, path, &notes, &e) == 0) {
		validate_check(&c, &notes);
		require(diag_finish(&notes, &e) == 0);
		(void)!nginx_conf_print(&b, &c, &text, &e);
		(void)!reservations_allocatable(&c, &size, &left, &e);
		if (notes.errors == 0 && k8s_release_open(&k, &c, &e) == 0)
			for (size_t i = 0; i < c.count && i < 3; i++)
				plan(&c, &k, i);
	}
	k8s_release_close(&k);
	buf_close(&text);
	diag_clear(&notes);
	config_clear(&c);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	int fd = memfd_create("cluster.yml", MFD_CLOEXEC);
	char path[64];

	if (fd < 0 || write(fd, data, size) != (ssize_t)size)
		abort();
	(void)snprintf(path, sizeof(path), "/proc/self/fd/%d", fd);
	validate_and_plan(path);
	return close(fd);
}
