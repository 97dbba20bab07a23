/* data_dir_report.h - format the result of `restore data-dir`. */
#pragma once

#include "backup/datadir/data_dir.h"
#include "util/formats/jsonout.h"

/* The result and the next step. */
void data_dir_report_brief(const struct data_dir_options *o,
                           const struct data_dir_report *r, struct buf *b);
/* All details, and the steps that undo the restore. */
void data_dir_report_text(const struct data_dir_options *o,
                          const struct data_dir_report *r, struct buf *b);
void data_dir_report_json(const struct data_dir_options *o,
                          const struct data_dir_report *r, struct buf *b);
/* Print each line of `warnings` to standard error as a warning. */
void data_dir_report_warnings(const struct buf *warnings);
/* Write the same lines as the list "warnings". */
void data_dir_report_warnings_json(struct jsonout *j,
                                   const struct buf *warnings);
