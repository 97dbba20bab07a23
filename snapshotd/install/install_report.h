/* install_report.h - the progress of `daemon install` and `uninstall`. */
#pragma once

#include "util/base/macro.h"

/* Print one line on standard output, or with `json` a progress event. */
__attribute__((format(printf, 2, 3)))
void install_report(bool json, const char *fmt, ...);
