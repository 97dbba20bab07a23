/* cmd_kubeadm.h - manage the components that kubeadm installs on a host: the
 * static pods and the kubelet service.
 *
 * kubeadm writes their files to CMD_KUBEADM_NEW, where they have no effect
 * until `place` activates them.  Replaced files are kept in CMD_KUBEADM_OLD. */
#ifndef AGENT_CMD_KUBEADM_H
#define AGENT_CMD_KUBEADM_H

#include "cluster/config/kubeadm.h"

#define CMD_KUBEADM_MANIFESTS KUBEADM_DIR "manifests"
#define CMD_KUBEADM_NEW KUBEADM_OWN "/new"
#define CMD_KUBEADM_OLD KUBEADM_OWN "/old"
#define CMD_KUBEADM_STOPPED KUBEADM_OWN "/stopped"

/* argv is one of the following.  Everything in /stage is installed first.
 *
 *	look, programs          print facts about the host as JSON
 *	stage NAME...           have kubeadm generate the components' files
 *	phase WORD...           run `kubeadm init phase` for the cluster
 *	keep NAME               copy its files now, so that `undo` is safe
 *	                        even if `place` or `remove` never runs
 *	place NAME              activate staged files; NAME must be stopped
 *	stop NAME SECONDS       stop it, and keep it stopped after a reboot
 *	pause                   stop the kubelet until the next reboot
 *	start NAME
 *	remove NAME             remove a stopped component
 *	undo NAME               revert `place` or `remove`; NAME must be stopped
 *	why NAME                if it exits at startup, print its log tail
 *	lacks RUNTIME IMAGE...  print the images that are missing
 *	empty RUNTIME           remove all pods */
int cmd_kubeadm_run(int argc, char **argv, struct err *e) MUST_USE;

#endif
