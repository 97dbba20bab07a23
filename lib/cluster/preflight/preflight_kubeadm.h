/* preflight_kubeadm.h - check that hosts have the programs that the kubeadm
 * engine requires. */
#pragma once

#include "cluster/hosts/fleet.h"
#include "cluster/plan/k8s_release.h"

/* The first minor version whose kubelet refuses cgroup v1. */
enum { PREFLIGHT_KUBEADM_CGROUP2 = 35 };

/* Report missing programs with the packages that provide them and, with
 * `check_space`, full disks. The hosts must have Lifeboat's image. A host that
 * fails keeps its error in the fleet. */
void preflight_kubeadm_check(struct fleet *f, const struct k8s_release *k,
                             bool check_space, struct diag *notes);
