/* migration_checks.c - prepare the checks of a migration to kubeadm, or of a
 * rollback if the cluster.yml has the other engine (api_host.h).  Then run the
 * check that follows the replacement of an API server. */
#include "api_host.h"
#include "cluster/migrate/postcheck.h"

static int run(struct session *s, struct err *e)
{
	struct postcheck p = POSTCHECK_INIT;
	struct deploy_check check;
	int rc = postcheck_open(&p, s, s->k.engine == ENGINE_RKE, &check, e);

	if (rc == 0)
		rc = check.run(s->fleet.hosts, "kube-apiserver", check.arg, e);
	postcheck_clear(&p);
	return rc;
}

int main(int argc, char **argv)
{
	return api_host_main(argc, argv, run);
}
