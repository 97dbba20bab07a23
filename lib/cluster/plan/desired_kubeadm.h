/* desired_kubeadm.h - derive a kubeadm component from the container that RKE
 * would run. */
#pragma once

#include "cluster/plan/desired_builder.h"

/* Call desired_kubeadm_begin() before adding the user's flags, binds and
 * environment, and the other function afterwards. */
void desired_kubeadm_begin(const struct desired_builder *p,
                           struct desired_container *d, struct strvec *flags);
void desired_kubeadm_end(struct desired_container *d);
/* Return true if kubeadm sets this "--flag=value" by itself. */
bool desired_kubeadm_is_usual(const char *component, const char *flag);
/* Return true if kubeadm may add a flag of this name that the plan lacks. */
bool desired_kubeadm_adds(const char *component, const char *flag);
