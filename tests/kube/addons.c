/* addons.c - apply the addons as `up` does to a new cluster (api_host.h), and
 * print how many objects were changed. */
#include "api_host.h"
#include "cluster/rollout/addons.h"
#include "cluster/rollout/addons_network.h"

static int run(struct session *s, struct err *e)
{
	struct rollout r = { .session = s, .wants_network = true };
	int rc = addons_network_check(s, e);

	if (rc == 0)
		rc = addons_rollout(&r, e);
	(void)printf("%zu changed%s\n", r.changed, r.no_manifest
	             ? ", no manifest" : "");
	return rc;
}

int main(int argc, char **argv)
{
	return api_host_main(argc, argv, run);
}
