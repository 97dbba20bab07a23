/* endpoint.h - change the control plane endpoint of a kubeadm cluster. */
#pragma once

#include "cluster/session/session.h"
#include "cluster/unmanaged/url_list.h"

/* Parse HOST[:PORT], or fail with ERR_USAGE.  `port` is the default. */
int endpoint_parse(struct url_list_item *out, const char *text,
                   const char *port, struct err *e) MUST_USE;
/* Replace the URL `from` with `to` in the ConfigMaps that kubeadm maintains,
 * and restart kube-proxy.  This can be repeated. */
int endpoint_update(const struct session *s, const char *from, const char *to,
                    struct err *e) MUST_USE;
