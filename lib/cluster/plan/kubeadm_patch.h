/* kubeadm_patch.h - settings that kubeadm's configuration cannot express:
 * static pod patches and a drop-in for the kubelet unit.
 *
 * `digest` covers everything that the component runs with. Check `out` for
 * errors with buf_check(). */
#pragma once

#include "cluster/plan/desired.h"

/* In extra_env, "NAME=$(fieldRef:status.podIP)" stands for a variable that the
 * kubelet sets from a field of the pod. */
#define KUBEADM_PATCH_FIELD "$(fieldRef:"

/* Append a strategic merge patch: image, variables, user, and the digest. */
void kubeadm_patch_pod(const struct desired_container *d, const char *digest,
                       struct buf *out);
/* Append a JSON patch for repeated flags, if the configuration version cannot
 * express them. Nothing is appended if there are none. */
void kubeadm_patch_flags(const struct k8s_release *k,
                         const struct desired_container *d, struct buf *out);
void kubeadm_patch_unit(const struct desired_container *d, const char *digest,
                        struct buf *out);

/* Return true if flags are lists in this version's configuration (v1beta4). */
bool kubeadm_patch_has_lists(const struct k8s_release *k);
/* Return true if argument `i` repeats the name of an earlier one. */
bool kubeadm_patch_repeats(const struct desired_container *d, size_t i);

struct kubeadm_patch_volume {
	char name[64], from[1024], to[1024];
	bool read_only;
};

/* Parse a bind, "FROM:TO:ro".  The name is derived from the mount path, and may
 * not be unique. */
void kubeadm_patch_volume(const char *bind, struct kubeadm_patch_volume *out);
/* Parse bind number `n` of a pod, and give it a name that no other mount path
 * has.  A bind of a CA directory that kubeadm mounts by itself gets the name of
 * that volume, and so replaces it. */
void kubeadm_patch_volume_at(const struct strvec *binds, size_t n,
                             struct kubeadm_patch_volume *out);
/* Append those CA directories as binds. */
void kubeadm_patch_trust_binds(struct strvec *out);
