/* image_store_docker.c - keep a host's images in Docker. */
#include "cluster/hosts/transport_docker.h"

#include <errno.h>
#include <fcntl.h>
#include <unistd.h>

#include "cluster/cri/cri.h"
#include "cluster/docker/docker_image.h"
#include "cluster/docker/registry_auth.h"
#include "cluster/hosts/agent.h"
#include "util/files/file.h"

static int find(struct fleet_host *h, const char *image,
                char out_id[IMAGE_STORE_ID], struct err *e)
{
	struct json *j = NULL;
	int rc = docker_image_find(docker_of(h), image, &j, e);

	docker_copy_text(j, "Id", out_id, IMAGE_STORE_ID);
	json_free(j);
	return rc;
}

static int pull(struct fleet_host *h, const struct config *c, const char *image,
                struct err *e)
{
	struct buf auth = BUF_INIT(BUF_MAX_LINE);
	int rc = registry_auth_header(c, image, &auth, e);

	if (rc == 0)
		rc = docker_image_pull(docker_of(h), image, auth.data, e);
	file_wipe(&auth);
	return rc;
}

static int read_file(void *arg, void *to, size_t room, size_t *out_len,
                     struct err *e)
{
	ssize_t n;

	do
		n = read(*(int *)arg, to, room);
	while (n < 0 && errno == EINTR);
	if (n < 0)
		return err_sys(e, "cannot read the image archive");
	*out_len = (size_t)n;
	return 0;
}

static int load(struct fleet_host *h, const char *path, struct err *e)
{
	int fd = open(path, O_RDONLY | O_CLOEXEC), rc;
	const struct stream_source tar = { .read = read_file, .arg = &fd };

	if (fd < 0)
		return err_sys(e, "cannot open image archive '%s'", path);
	rc = docker_image_load(docker_of(h), &tar, e);
	(void)close(fd);
	return rc;
}

static int share(struct fleet_host *h, const char *runtime, const char *image,
                 struct err *e)
{
	const char *const words[] = { runtime, image, NULL };

	if (cri_refuse_crio(runtime, e) < 0)
		return -1;
	return agent_shell(h, "docker save \"$2\" | ctr --address "
	                   "\"${1#unix://}\" --namespace k8s.io images import "
	                   "- >/dev/null", words, e);
}

static int remove_image(struct fleet_host *h, const char *image, struct err *e)
{
	return docker_image_remove(docker_of(h), image, e);
}

const struct image_store image_store_docker = {
	.find = find, .pull = pull, .load = load, .share = share,
	.remove = remove_image,
};
