/* apply_report.h - the result of `undelete --apply`. */
#ifndef RESTORE_APPLY_REPORT_H
#define RESTORE_APPLY_REPORT_H

#include "restore/apply/apply_plan.h"

/* Count the restored objects, and name the others.  Fails unless every step is
 * done. */
int apply_report_summary(const struct apply_plan *p, struct err *e) MUST_USE;
/* Print the steps and their states to standard output, on one line. */
int apply_report_json(const struct apply_plan *p, const struct live_cluster *c,
                      _Bool applied, struct err *e) MUST_USE;

#endif
