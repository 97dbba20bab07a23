/* images.c - make sure that a host has the images of its containers. */
#include "cluster/rollout/images.h"

#include "cluster/config/kubeadm.h"
#include "cluster/engine/kubeadm_host.h"
#include "cluster/plan/desired.h"
#include "util/base/str.h"
#include "util/files/fd.h"
#include "util/pack/tarball.h"

/* ---- reading archives ---- */

static int pull(void *arg, const void **out_data, size_t *out_len,
                struct err *e)
{
	static thread_local char chunk[64 << 10];
	ssize_t n;

	do
		n = read(*(int *)arg, chunk, sizeof(chunk));
	while (n < 0 && errno == EINTR);
	if (n < 0)
		return err_sys(e, "cannot read the image archive");
	*out_data = chunk;
	*out_len = (size_t)n;
	return 0;
}

/* Read the image names from [{"RepoTags":["name:tag"]}]. */
static int read_names(struct tarball_in *t, struct strvec *names, struct err *e)
{
	AUTO(buf_close) struct buf text = BUF_INIT(BUF_MAX_TEXT);
	const struct json *tags;
	AUTO_JSON struct json *j = NULL;

	if (tarball_in_copy(t, buf_collect, &text, e) < 0 ||
	    json_parse(&j, text.data, text.len, BUF_MAX_TEXT, e) < 0)
		return -1;
	for (size_t i = 0; i < json_count(j); i++) {
		tags = json_member(json_item(j, i), "RepoTags");
		for (size_t k = 0; k < json_count(tags); k++)
			if (json_text(json_item(tags, k)) != NULL)
				strvec_add(names, "%s",
				           json_text(json_item(tags, k)));
	}
	return 0;
}

static int read_archive(struct images_archive *a, struct err *e)
{
	AUTO_FD int fd = open(a->path, O_RDONLY | O_CLOEXEC);
	AUTO_TARBALL struct tarball_in *t = NULL;
	struct tar_entry p;
	bool found = true, known = false;
	int rc;

	if (fd < 0)
		return err_sys(e, "cannot open image archive '%s'", a->path);
	rc = tarball_in_stream(&t, pull, &fd, e);
	while (rc == 0 && !known &&
	       (rc = tarball_in_next(t, &p, &found, e)) == 0 && found) {
		known = strcmp(p.name, "manifest.json") == 0;
		if (known)
			rc = read_names(t, &a->names, e);
	}
	if (rc == 0 && known)
		return strvec_check(&a->names, e);
	if (rc < 0 && e->kind == ERR_SYS)
		return err_wrap(e, "cannot read image archive '%s'", a->path);
	(void)err_set(e, ERR_CORRUPT, "'%s' is not an image archive", a->path);
	return err_hint(e, "create one with 'docker save -o FILE IMAGE...'");
}

int images_open(struct images *im, const struct config *c,
                const struct k8s_release *k, const char *file, struct err *e)
{
	const struct yaml_node *first = config_first(c, "images");
	const char *slash = strrchr(file, '/');
	size_t n = 0;

	*im = (struct images){ .c = c, .k = k };
	for (const struct yaml_node *i = first; i != NULL; i = i->next)
		n++;
	im->list = calloc(n + 1, sizeof(*im->list));
	if (im->list == NULL)
		return err_nomem(e);
	for (const struct yaml_node *i = first; i != NULL; i = i->next) {
		struct images_archive *a = &im->list[im->count++];

		(void)snprintf(a->path, sizeof(a->path), "%.*s%s",
		               i->text[0] == '/' || slash == NULL ? 0
		               : (int)(slash + 1 - file), file, i->text);
		if (read_archive(a, e) < 0)
			return -1;
	}
	return 0;
}

void images_close(struct images *im)
{
	for (size_t i = 0; i < im->count; i++)
		strvec_clear(&im->list[i].names);
	free(im->list);
	*im = (struct images)IMAGES_INIT;
}

/* ---- sending images to a host ---- */

static const struct images_archive *find_archive(const struct images *im,
                                                 const char *image)
{
	for (size_t i = 0; i < im->count; i++)
		if (strvec_has(&im->list[i].names, image))
			return &im->list[i];
	return NULL;
}

static int get(struct fleet_host *h, struct images *im, const char *image,
               struct err *e)
{
	const struct images_archive *a = find_archive(im, image);

	reporter_change(im->events, h->node->address, image,
	                a != NULL ? "sending" : "pulling");
	if ((a != NULL ? h->images->load(h, a->path, e)
	     : h->images->pull(h, im->c, image, e)) == 0)
		return 0;
	if (h->images == &image_store_docker && e->cause == ERR_CAUSE_FULL) {
		(void)err_set(e, ERR_REFUSED, "%s: not enough disk space in "
		              "Docker for '%.200s'", h->node->address, image);
		return err_hint(e, "run 'docker system df' on the host to see "
		                "what uses the space");
	}
	if (a != NULL)
		return -1;
	(void)err_wrap(e, "cannot pull '%.200s'", image);
	return err_hint(e, "if no registry is reachable, list 'docker save' "
	                "archives under 'images:' in cluster.yml");
}

int images_one(struct fleet_host *h, struct images *im, const char *image,
               bool *out_sent, struct err *e)
{
	char id[IMAGE_STORE_ID];
	int rc;

	if (strcmp(image, DESIRED_OWN_IMAGE) == 0)
		return 0;                       /* agent_bundle sends it */
	rc = h->images->find(h, image, id, e);
	if (rc == 0 || e->kind != ERR_MISSING)
		return rc;
	*out_sent = true;
	return get(h, im, image, e);
}

int images_for_pods(struct fleet_host *h, struct images *im,
                    const char *runtime, const struct strvec *all,
                    const char *pause, bool *out_sent, struct err *e)
{
	AUTO(buf_close) struct buf missing = BUF_INIT(BUF_MAX_TEXT);
	bool docker = kubeadm_is_docker(runtime);
	int rc = strvec_check(all, e);

	if (rc == 0 && !docker && all->count > 0)
		rc = kubeadm_host_lacks(h, runtime, all, pause, &missing, e);
	if (rc == 0 && pause != NULL && missing.data != NULL &&
	    str_list_has(missing.data, "\n", pause))
		reporter_warn(im->events, h->node->address,
		              "no pod starts until containerd has pulled "
		              "'%.200s'; if that registry is unreachable, add "
		              "the image to an archive in 'images', or name "
		              "your copy in /etc/containerd/config.toml",
		              pause);
	for (size_t i = 0; rc == 0 && i < all->count; i++) {
		const char *image = all->list[i];

		if (!docker && (missing.data == NULL ||
		                !str_list_has(missing.data, "\n", image)))
			continue;
		rc = images_one(h, im, image, out_sent, e);
		if (rc < 0 || docker || h->images->share == NULL)
			continue;
		*out_sent = true;
		reporter_change(im->events, h->node->address, image,
		                "importing into containerd");
		rc = h->images->share(h, runtime, image, e);
	}
	return rc;
}

/* ---- the pause image under kubeadm ---- */

/* The runtime chooses this image, and not every runtime reports its choice. */
static void add_pause_images(const struct images *im, struct strvec *out)
{
	for (size_t i = 0; i < im->count; i++)
		for (size_t k = 0; k < im->list[i].names.count; k++) {
			const char *name = im->list[i].names.list[k];

			if (strstr(name, "pause:") != NULL)
				strvec_add(out, "%s", name);
		}
}

/* Archives or a default registry suggest that the host cannot reach public
 * registries. */
static int find_pause_image(struct fleet_host *h, const struct images *im,
                            const char **out, struct err *e)
{
	const struct json *look;
	const char *image;
	char registry[128];

	k8s_release_registry(im->c, registry);
	if (im->count == 0 && registry[0] == '\0')
		return 0;
	if (kubeadm_host_look(h, &look, e) < 0)
		return -1;
	image = json_text(json_find(look, "containerd.pause"));
	if (image != NULL && find_archive(im, image) == NULL &&
	    (registry[0] == '\0' || !str_has_prefix(image, registry)))
		*out = image;
	return 0;
}

static int send_kubeadm_images(struct fleet_host *h, struct images *im,
                               struct strvec *pod_images, bool *out_sent,
                               struct err *e)
{
	const char *runtime = kubeadm_runtime(im->c, h->node), *pause = NULL;

	if (pod_images->count > 0) {
		add_pause_images(im, pod_images);
		if (!kubeadm_is_docker(runtime) &&
		    find_pause_image(h, im, &pause, e) < 0)
			return -1;
	}
	return images_for_pods(h, im, runtime, pod_images, pause, out_sent, e);
}

/* ---- all images of a host ---- */

int images_host(struct fleet_host *h, void *arg, struct err *e)
{
	struct images *im = arg;
	AUTO(desired_clear) struct desired d = { .count = 0 };
	AUTO(strvec_clear) struct strvec pod_images = STRVEC_INIT;
	bool sent = false;
	int rc = desired_node(im->c, im->k, h->number, &d, e);

	for (size_t i = 0; rc == 0 && i < d.count; i++) {
		const struct desired_container *one = &d.list[i];

		if (one->kind == DESIRED_POD || one->kind == DESIRED_DAEMON_SET)
			strvec_add(&pod_images, "%s", one->image);
		/* Drills take etcd from the host's image store. */
		if (one->kind == DESIRED_CONTAINER ||
		    strcmp(one->name, "etcd") == 0)
			rc = images_one(h, im, one->image, &sent, e);
	}
	/* RKE's kubelets need their own pause image to start pods. */
	if (rc == 0 && engine_traits(im->k->engine)->has_static_pods)
		rc = send_kubeadm_images(h, im, &pod_images, &sent, e);
	else if (rc == 0)
		rc = images_one(h, im, im->k->images[K8S_RELEASE_PAUSE], &sent,
		                e);
	if (sent)
		(void)__atomic_add_fetch(&im->sent, 1, __ATOMIC_RELAXED);
	return rc;
}
