/* verify_print.h - print a verification report as text or JSON. */
#ifndef VERIFY_VERIFY_PRINT_H
#define VERIFY_VERIFY_PRINT_H

#include "backup/verify/verify.h"
#include "util/base/buf.h"
#include "util/formats/jsonout.h"

/* Run verify_file() with a progress display on standard error. */
int verify_print_progress(int fd, const struct verify_options *o,
                          struct verify_report *out, struct err *e) MUST_USE;
/* Append the report for the file `name` as text. */
void verify_print(struct buf *out, const char *name,
                  const struct verify_report *r);
/* Append the report as an object in a JSON list. */
void verify_print_json(struct jsonout *o, const char *name,
                       const struct verify_report *r);
/* Return the error kind that corresponds to the report, or ERR_NONE. */
enum err_kind verify_print_kind(const struct verify_report *r);

#endif
