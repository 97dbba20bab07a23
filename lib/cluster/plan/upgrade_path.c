/* upgrade_path.c - compute the intermediate versions of an upgrade. */
#include "cluster/plan/upgrade_path.h"

#include "cluster/plan/k8s_release.h"

bool upgrade_path_lowers(const struct version *from, const struct version *to)
{
	return to->major < from->major ||
	       (to->major == from->major && to->minor < from->minor);
}

/* The kubelet identifies a container by a hash of its spec. That hash changed
 * in nearly every version up to 1.16, and again in 1.31. */
bool upgrade_path_restart(const struct version *from, const struct version *to)
{
	return to->minor > from->minor &&
	       (from->minor < 16 || (from->minor < 31 && to->minor >= 31));
}

void upgrade_path_list(const struct version *from, const struct version *to,
                       struct strvec *out)
{
	char release[32], newest[64];

	if (to->major != from->major || to->minor <= from->minor)
		return;
	for (unsigned i = from->minor + 1; i < to->minor; i++) {
		(void)snprintf(release, sizeof(release), "v%u.%u", to->major,
		               i);
		k8s_release_newest(release, newest);
		strvec_add(out, "%s", newest);
	}
	strvec_add(out, "%s", to->text);
}
