/* rescue_summary.h - format the report of a rescue as text. */
#pragma once

#include "backup/rescue/rescue.h"

/* Append the sources, the verdict and the losses, but not the warnings. */
void rescue_summary_format(const struct rescue_report *r, struct buf *b);
/* After rescue_new() has failed with `e`, show on standard error which sources
 * were unusable, and why.  Returns -1. */
int rescue_summary_fail(const struct rescue *r, const struct err *e);
