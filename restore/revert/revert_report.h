/* revert_report.h - print the plan and the result of a revert to standard
 * output.  The values of Secrets are hidden without --show-secrets. */
#pragma once

#include "restore/revert/revert_plan.h"

int revert_report_plan(const struct revert_plan *p, struct err *e) MUST_USE;
/* Print the steps that have a conflict or were rejected. */
void revert_report_blockers(const struct revert_plan *p);
/* Print the files in which live versions were saved. */
void revert_report_saved(const struct revert_plan *p);
/* After the writes: print the failures, the next steps and the undo command. */
void revert_report_result(const struct revert_plan *p);
/* Print everything as one JSON object. */
int revert_report_json(const struct revert_plan *p, bool applied,
                       struct err *e) MUST_USE;
