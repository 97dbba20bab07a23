/* kubeadm_facts.h - the state of kubeadm's components on a host, as JSON. */
#ifndef AGENT_KUBEADM_FACTS_H
#define AGENT_KUBEADM_FACTS_H

#include "util/base/err.h"

/* Print the "components" for observed_add(), the CA that they trust
 * ("authority"), the "containerd" settings, and whether systemd-resolved is in
 * use ("resolved"). */
int kubeadm_facts_run(int argc, char **argv, struct err *e) MUST_USE;
/* Print the versions of "kubeadm" and "kubelet", and which other tools are
 * installed. This is slower. */
int kubeadm_facts_programs(int argc, char **argv, struct err *e) MUST_USE;

#endif
