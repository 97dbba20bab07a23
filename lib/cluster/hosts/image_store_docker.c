/* image_store_docker.c - keep a host's images in Docker. */
#include "cluster/hosts/transport_docker.h"

#include "cluster/config/config.h"
#include "cluster/cri/cri.h"
#include "cluster/docker/docker_image.h"
#include "cluster/hosts/agent.h"
#include "util/base/base64.h"
#include "util/base/buf.h"
#include "util/files/fd.h"
#include "util/files/file.h"
#include "util/formats/jsonout.h"

static int find(struct fleet_host *h, const char *image,
                char out_id[IMAGE_STORE_ID], struct err *e)
{
	AUTO_JSON struct json *j = NULL;
	int rc = docker_image_find(docker_of(h), image, &j, e);

	(void)snprintf(out_id, IMAGE_STORE_ID, "%s", json_text_at(j, "Id"));
	return rc;
}

/* Credentials from `private_registries` go into the X-Registry-Auth header. */
static int pull(struct fleet_host *h, const struct config *c, const char *image,
                struct err *e)
{
	AUTO(file_wipe) struct buf json = BUF_INIT(BUF_MAX_LINE);
	AUTO(file_wipe) struct buf auth = BUF_INIT(BUF_MAX_LINE);
	struct jsonout j = JSONOUT_INIT(&json, 0);
	struct config_login login;

	config_find_login(c, image, &login);
	if (login.user[0] == '\0')
		return docker_image_pull(docker_of(h), image, NULL, e);
	jsonout_object(&j, NULL);
	jsonout_str(&j, "username", login.user);
	jsonout_str(&j, "password", login.password);
	jsonout_str(&j, "serveraddress", login.registry);
	jsonout_end(&j);
	if (buf_check(&json, e) < 0)
		return -1;
	base64_encode(&auth, json.data, json.len, true);
	if (buf_check(&auth, e) < 0)
		return -1;
	return docker_image_pull(docker_of(h), image, auth.data, e);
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
	AUTO_FD int fd = open(path, O_RDONLY | O_CLOEXEC);
	const struct stream_source tar = { .read = read_file, .arg = &fd };

	if (fd < 0)
		return err_sys(e, "cannot open image archive '%s'", path);
	return docker_image_load(docker_of(h), &tar, e);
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
