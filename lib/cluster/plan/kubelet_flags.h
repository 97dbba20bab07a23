/* kubelet_flags.h - adapt kubeadm-flags.env to a newer kubelet. */
#pragma once

#include "util/base/buf.h"

/* Remove --pod-infra-container-image from the contents of the file. Return
 * false if the flag is not there. */
bool kubelet_flags_drop_pause_image(struct buf *text);
/* Return true if the kubelet no longer has that flag. `version` is the output
 * of `kubelet --version`, or NULL. */
bool kubelet_flags_rejects_pause_image(const char *version);
