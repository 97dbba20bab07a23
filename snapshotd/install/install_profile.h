/* install_profile.h - remembers the cluster of `daemon install --ssh`. */
#pragma once

#include "snapshotd/install/install_input.h"

/* Create or update the profile of the cluster, whose CA has `ca_hash`, or "".
 * Only the first profile becomes the default.  A failure is only a warning. */
void install_profile_save(const struct install_input *in,
                          const struct install_flags *f, const char *ca_hash);
