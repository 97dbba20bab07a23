/* image_store_cri.c - keep a host's images in its kubelet's containerd, through
 * `lifeboat-onhost image`. */
#include "cluster/hosts/image_store.h"

#include "cluster/config/kubeadm.h"
#include "cluster/hosts/agent.h"
#include "cluster/hosts/transport_sudo.h"
#include "util/base/str.h"

/* `o` has the files to send. */
static int call(struct fleet_host *h, const char *verb, const char *image,
                struct agent o, struct buf *output, struct err *e)
{
	const char *const args[] = {
		"image", kubeadm_runtime(h->config, h->node), verb, image, NULL,
	};

	o.args = args;
	o.host_pid = true;
	return agent_run(h, &o, output, e);
}

static int find(struct fleet_host *h, const char *image,
                char out_id[IMAGE_STORE_ID], struct err *e)
{
	AUTO(buf_close) struct buf id = BUF_INIT(BUF_MAX_LINE);
	int rc = call(h, "find", image, (struct agent){}, &id, e);

	str_copy_upto(out_id, IMAGE_STORE_ID, id.len > 0 ? id.data : "",
	              rc == 0 ? id.len : 0);
	return rc;
}

static int add_secret(struct memtar *files, const char *name, const char *text,
                      struct err *e)
{
	const struct tar_entry entry = { .mode = 0600 };

	return memtar_add(files, name, &entry, text, strlen(text), e);
}

static int pull(struct fleet_host *h, const struct config *c, const char *image,
                struct err *e)
{
	AUTO(memtar_clear) struct memtar files = MEMTAR_INIT;
	struct config_login login;

	config_find_login(c, image, &login);
	if (add_secret(&files, "stage/user", login.user, e) < 0 ||
	    add_secret(&files, "stage/password", login.password, e) < 0 ||
	    memtar_finish(&files, e) < 0)
		return -1;
	return call(h, "pull", image, (struct agent){ .files = &files }, NULL,
	            e);
}

static int load(struct fleet_host *h, const char *path, struct err *e)
{
	return call(h, "load", NULL, (struct agent){ .file = path }, NULL, e);
}

static int remove_image(struct fleet_host *h, const char *image, struct err *e)
{
	if (strcmp(image, DESIRED_OWN_IMAGE) == 0)
		return transport_sudo_uninstall(h, e);
	return call(h, "remove", image, (struct agent){}, NULL, e);
}

const struct image_store image_store_cri = {
	.find = find, .pull = pull, .load = load, .remove = remove_image,
};
