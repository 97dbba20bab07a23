/* node_profile.h - what the node files of a kubeadm control plane node say
 * about that node. */
#pragma once

#include "cluster/certs/cert.h"
#include "cluster/config/kubeadm.h"
#include "cluster/plan/node_inspect.h"
#include "cluster/unmanaged/url_list.h"

#define NODE_PROFILE_KUBELET_DIR NODE_INSPECT_KUBELET_DIR "/"

enum { NODE_PROFILE_NAME = 254, NODE_PROFILE_ADDRESS = 64 };

struct node_profile {
	char name[NODE_PROFILE_NAME];   /* of the Node and the etcd member */
	bool overrides_hostname;
	char address[NODE_PROFILE_ADDRESS], api_port[8];
	struct url_list_item peer, client;      /* etcd's URLs */
	struct url_list_item endpoint;  /* the server in admin.conf */
	char data_dir[PATH_MAX], wal_dir[PATH_MAX];     /* on the host */
	char encryption[PATH_MAX];      /* the keys for Secrets, or "" */
};

/* Fails with ERR_REFUSED unless the files are those of a control plane node
 * that runs etcd as a static pod. */
int node_profile_read(struct node_profile *out, const struct node_tar *files,
                      struct err *e) MUST_USE;
/* Check only that the manifests of such a node exist. */
int node_profile_check_stacked(const struct node_tar *files,
                               struct err *e) MUST_USE;

/* Return the contents of a file, which are empty if it does not exist. */
const struct buf *node_profile_text(const struct node_tar *files,
                                    const char *path);
/* Borrow NAME.crt and NAME.key from kubeadm's directory. */
struct cert_pair node_profile_pair(const struct node_tar *files,
                                   const char *name);
/* Return a file for editing, or NULL. */
struct node_tar_file *node_profile_file(struct node_tar *files,
                                        const char *path);
/* Parse a file, or fail with ERR_REFUSED if it does not exist. */
int node_profile_yaml(struct yaml **out, const struct node_tar *files,
                      const char *path, struct err *e) MUST_USE;
/* Return the file's name if the kubelet reads it as a manifest, or NULL. */
const char *node_profile_manifest_name(const struct node_tar *files,
                                       const struct node_tar_file *f);
/* Return the "cluster" or "user" of a kubeconfig's current context, or NULL. */
const struct yaml_node *node_profile_current(const struct yaml *kubeconfig,
                                             const char *part);
/* Append that user's embedded certificate to `pem`.  Returns its text in the
 * file, "" if there is none, or NULL if it cannot be decoded. */
const char *node_profile_certificate(const struct yaml *kubeconfig,
                                     struct buf *pem);
