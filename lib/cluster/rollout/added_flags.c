/* added_flags.c - keep or report the flags that were added to a static pod. */
#include "cluster/rollout/added_flags.h"

#include "cluster/config/kubeadm.h"
#include "cluster/engine/component.h"
#include "cluster/plan/custom_files_scan.h"
#include "cluster/plan/drift.h"
#include "cluster/plan/kubeadm_patch.h"
#include "util/base/str.h"

/* Return true for the paths that kubeadm mounts by itself, and that a pod must
 * not mount twice. */
static bool is_kubeadms(const struct observed_container *r, const char *bind)
{
	const char *data = observed_flag(r, "--data-dir");
	struct kubeadm_patch_volume v;

	kubeadm_patch_volume(bind, &v);
	return (data != NULL && strcmp(v.to, data) == 0) ||
	       str_has_suffix(v.to, "/volume/exec") ||
	       str_list_has(KUBEADM_DIR "pki " KUBEADM_PKI "etcd "
	                    KUBEADM_DIR "controller-manager.conf "
	                    KUBEADM_DIR "scheduler.conf", " ", v.to);
}

/* Add the mount of the running pod that provides `value`, if it is a path. The
 * mount is writable, because hosts do not report its mode. */
static void keep_bind(const struct observed_container *r, const char *value,
                      struct strvec *binds)
{
	char path[PATH_MAX];

	if (value[0] != '/')
		return;
	for (size_t i = 0; i < r->binds.count; i++) {
		const struct strvec one = {
			.list = &r->binds.list[i], .count = 1,
		};

		if (custom_files_scan_to_host(&one, value, path) &&
		    !is_kubeadms(r, r->binds.list[i]) &&
		    !custom_files_scan_to_host(binds, value, path))
			strvec_add(binds, "%s", r->binds.list[i]);
	}
}

/* Another version may reject the flags, so they are kept only with the same
 * image. Values are not printed, because they may be secret. */
static void merge(const struct session *session, const struct fleet_host *h,
                  const struct desired_container *want,
                  const struct observed_container *r,
                  struct desired_container *out)
{
	bool keep = !session->removes_flags &&
	            strcmp(r->image, want->image) == 0;

	for (size_t i = 1; i < r->args.count; i++) {
		const char *flag = r->args.list[i];
		size_t n = strcspn(flag, "=");
		bool has_value = flag[n] == '=';
		bool split = !has_value && i + 1 < r->args.count &&
		             !str_has_prefix(r->args.list[i + 1], "--");
		const char *value = has_value ? flag + n + 1
		                    : split ? r->args.list[i + 1] : "true";

		if (!str_has_prefix(flag, "--") ||
		    !drift_is_added_flag(want, r, flag))
			continue;
		if (keep) {
			strvec_add(&out->args, "%.*s=%s", (int)n, flag, value);
			keep_bind(r, value, &out->binds);
			continue;
		}
		reporter_warn(&session->events, h->node->address,
		              "removing %.*s from %s, because '%s' does not "
		              "set it; to keep a flag, add it to extra_args",
		              (int)n, flag, want->name, session->file);
	}
}

int added_flags_merge(const struct session *session, struct fleet_host *h,
                      const struct desired_container *want,
                      struct desired_container *out, struct err *e)
{
	AUTO(observed_clear) struct observed running = OBSERVED_INIT;
	int rc = component_read(h, want->name, &running, e);

	*out = *want;
	out->args = out->binds = (struct strvec)STRVEC_INIT;
	strvec_add_all(&out->args, &want->args);
	strvec_add_all(&out->binds, &want->binds);
	if (rc == 0)
		merge(session, h, want, &running.list[0], out);
	return rc < 0 || strvec_check(&out->args, e) < 0 ? -1
	       : strvec_check(&out->binds, e);
}

void added_flags_clear(struct desired_container *merged)
{
	strvec_clear(&merged->args);
	strvec_clear(&merged->binds);
}
