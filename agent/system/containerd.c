/* containerd.c - import and copy images with the host's `ctr`. */
#include "agent/system/containerd.h"

#include "agent/system/host_ns.h"
#include "cluster/cri/cri.h"
#include "util/formats/json_lookup.h"

#define CTR_IMAGES(runtime, output, e, ...) \
	HOST_NS_CALL(output, e, "ctr", "--address", \
	             cri_socket(runtime), "--namespace", "k8s.io", \
	             "images", __VA_ARGS__)

enum { SNAPSHOTTER_FLAG = 80 };

/* Check that `ctr` can be used, and get its flag for the snapshotter of the
 * pods, if containerd reports it. */
static int prepare_ctr(const char *runtime, char out[SNAPSHOTTER_FLAG],
                       struct err *e)
{
	AUTO_JSON struct json *settings = NULL;
	AUTO(cri_close) struct cri c = CRI_INIT;
	char path[PATH_MAX];

	if (cri_refuse_crio(runtime, e) < 0)
		return -1;
	/* A missing program must not be mistaken for a missing image. */
	if (!host_ns_find("ctr", path)) {
		(void)err_set(e, ERR_REFUSED, "containerd's client 'ctr' is "
		              "not installed");
		return err_hint(e, "install the package that provides it");
	}
	if (cri_open(&c, runtime, e) < 0 || cri_settings(&c, &settings, e) < 0)
		return -1;
	(void)snprintf(out, SNAPSHOTTER_FLAG, "--snapshotter=%.60s",
	               json_text_at(settings, "containerd.snapshotter"));
	return 0;
}

int containerd_import(const char *runtime, const char *archive, struct err *e)
{
	static const char *const invalid[] = {
		"archive/tar", "unrecognized image format", "unexpected EOF",
		"invalid character",
	};
	AUTO(buf_close) struct buf output = BUF_INIT(BUF_MAX_TEXT);
	char snapshotter[SNAPSHOTTER_FLAG];

	if (prepare_ctr(runtime, snapshotter, e) < 0)
		return -1;
	if (CTR_IMAGES(runtime, &output, e, "import", snapshotter,
	               archive) == 0)
		return 0;
	for (size_t i = 0; i < COUNT(invalid); i++)
		if (output.len > 0 && strstr(output.data, invalid[i]) != NULL)
			(void)err_reclassify(e, ERR_CORRUPT);
	return err_wrap(e, "cannot import the image archive");
}

int containerd_copy(const char *runtime, const char *image, const char *path,
                    const char *to, const char *scratch, struct err *e)
{
	char snapshotter[SNAPSHOTTER_FLAG], from[PATH_MAX];
	struct err why = ERR_INIT;
	int rc;

	if (prepare_ctr(runtime, snapshotter, e) < 0 ||
	    host_ns_make_dir(scratch, e) < 0 || host_ns_unshare(e) < 0 ||
	    CTR_IMAGES(runtime, NULL, e, "mount", snapshotter, image,
	               scratch) < 0)
		return err_wrap(e, "cannot mount the image");
	(void)snprintf(from, sizeof(from), "%s%s/.", scratch, path);
	rc = HOST_NS_CALL(NULL, e, "cp", "-a", from, to);
	if (CTR_IMAGES(runtime, NULL, &why, "unmount", "--rm", snapshotter,
	               scratch) < 0) {
		if (rc == 0)
			*e = why;
		return -1;
	}
	if (rmdir(scratch) < 0 && rc == 0)
		return err_sys(e, "cannot remove '%s'", scratch);
	return rc;
}

/* An error is harmless: containerd releases the image after 24 hours. */
void containerd_release(const char *runtime, const char *scratch)
{
	struct err ignored = ERR_INIT;

	if (host_ns_has(scratch))
		(void)!CTR_IMAGES(runtime, NULL, &ignored, "unmount", "--rm",
		                  scratch);
}

bool containerd_uses_systemd(const struct json *settings)
{
	const struct json *all = json_find(settings, "containerd.runtimes");
	const char *name = json_text(json_find(settings, "containerd."
	                                       "defaultRuntimeName"));

	return json_lookup_flag(json_member(all, name != NULL ? name : "runc"),
	                        "options.SystemdCgroup");
}
