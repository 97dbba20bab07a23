/* cli_value.h - converts between an option's text and its field. */
#pragma once

#include "util/base/buf.h"
#include "util/cli/cli.h"

/* The value of the word "auto", which a size accepts if it is the default. */
#define CLI_VALUE_AUTO UINT64_MAX

/* Is the option's field a char *? */
bool cli_value_is_text(const struct cli_opt *o);
/* Set the option's field from `text`, which is "true" or "false" for a flag.
 * If `config` is NULL, the text is only checked.  An error describes the value,
 * but does not name the option. */
int cli_value_set(const struct cli_opt *o, void *config, const char *text,
                  struct err *e) MUST_USE;
/* Append an item to a list option. */
int cli_value_add(const struct cli_opt *o, void *config, const char *text,
                  struct err *e) MUST_USE;
/* Append the field's value in a form that cli_value_set() accepts.  Return
 * false if the field is unset. */
bool cli_value_print(const struct cli_opt *o, const void *config,
                     struct buf *b);
/* Free the memory that the field owns. */
void cli_value_clear(const struct cli_opt *o, void *config);

/* Store the defaults of all options in `config`, which must be zeroed. */
int cli_value_defaults(const struct cli_opt *opts, void *config,
                       struct err *e) MUST_USE;
void cli_value_clear_all(const struct cli_opt *opts, void *config);
/* Return the rows of a table in the program's struct. */
struct cli_rows *cli_value_rows(const struct cli_table *t, void *config);
