/* systemd.h - control the host's systemd units; requires host_ns_enter(). */
#pragma once

#include "agent/system/host_ns.h"

#define SYSTEMD_UNITS "/etc/systemd/system"
/* Units in this directory disappear at the next boot. */
#define SYSTEMD_RUNTIME_UNITS "/run/systemd/system"

#define SYSTEMCTL(e, ...) HOST_NS_CALL(NULL, e, "systemctl", __VA_ARGS__)
#define SYSTEMCTL_TRY(...) HOST_NS_TRY(NULL, "systemctl", __VA_ARGS__)

static inline bool systemd_is_active(const char *unit)
{
	struct err ignored = ERR_INIT;

	return SYSTEMCTL(&ignored, "is-active", unit) == 0;
}
