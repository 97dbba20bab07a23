/* service_unit.h - the systemd unit of a service, and its state. */
#pragma once

#include "cluster/hosts/service_manager.h"
#include "cluster/hosts/service_spec.h"

/* The argument of `systemctl show` for service_unit_parse_state(). */
extern const char service_unit_properties[];

struct service_unit_state {
	struct service_state is;
	bool enabled;
	long pid;                       /* of the main process, or 0 */
};

/* Append the unit file.  Fails with ERR_REFUSED if a mounted path contains a
 * character that systemd versions interpret differently. */
int service_unit_print(const struct service_spec *s, struct buf *out,
                       struct err *e) MUST_USE;
/* Fails with ERR_FORM if `text` does not report a state. */
int service_unit_parse_state(const char *text, struct service_unit_state *out,
                             struct err *e) MUST_USE;
