/* node_files_kubeadm.h - map kubeadm's certificate and kubeconfig paths to
 * entries of the cluster state. */
#pragma once

#include "cluster/plan/node_files.h"
#include "cluster/plan/node_files_render.h"

bool node_files_kubeadm_has(const char *path);
/* Describe the contents of f->path, which must be one of these paths. */
void node_files_kubeadm_describe(const struct node_files_render *t,
                                 struct node_files_entry *f);
/* Append all of these paths. */
void node_files_kubeadm_list(struct strvec *out);
