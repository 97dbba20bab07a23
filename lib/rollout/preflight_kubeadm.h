/* preflight_kubeadm.h - have the hosts the programs that kubeadm's way needs?
 */
#ifndef ROLLOUT_PREFLIGHT_KUBEADM_H
#define ROLLOUT_PREFLIGHT_KUBEADM_H

#include "hosts/fleet.h"
#include "plan/kube.h"

/* Note what is missing, with the packages that have it; with `room`, full disks
 * too.  The hosts have our image; one that fails is in the fleet with its
 * reason. */
void preflight_kubeadm_check(struct fleet *f, const struct kube *k, _Bool room,
                             struct diag *notes);

struct preflight_kubeadm {
	const char *address;            /* of the host */
	const char *runtime;            /* that its kubelet is to ask */
	const struct json *programs, *look;     /* as kubeadm_host.h has them */
	_Bool room;
};

/* The same for one host, by what it has said. */
void preflight_kubeadm_judge(const struct preflight_kubeadm *p,
                             const struct kube *k, struct diag *notes);

#endif
