/* settings.c - helpers that all cluster management commands share. */
#include "provision/conf/settings.h"

const char *const settings_services[] = {
	"all", "etcd", "kube-apiserver", "kube-controller-manager",
	"kube-scheduler", "kubelet", "kube-proxy", SETTINGS_TOKENS,
	SETTINGS_SECRETS, NULL,
};

int provision_fail(const struct err *e)
{
	return cli_fail(e);
}
