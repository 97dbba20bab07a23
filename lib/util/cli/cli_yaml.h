/* cli_yaml.h - reads options from a YAML file, and prints them as one. */
#pragma once

#include "util/base/buf.h"
#include "util/cli/cli.h"

/* Read `path` into `config`.  A key whose option was given on the command line
 * is validated but not stored.  Unknown keys and invalid values are recorded in
 * `cli` with their positions, and reading continues.  The call fails only if
 * the file cannot be read at all. */
int cli_yaml_read(struct cli *cli, const char *path, void *config,
                  struct err *e) MUST_USE;

/* Selects the rows in which `compare` returns 0 for `column` and `value`. */
struct cli_yaml_match {
	const struct cli_opt *column;
	const char *value;
	int (*compare)(const char *a, const char *b);
};
/* Read the first matching row of table `t` in `path` into the zeroed `row`, and
 * return the number of matching rows.  The rest of the file is not validated.
 * Call cli_value_clear_all() afterwards, even on failure. */
int cli_yaml_find_row(const struct cli_table *t, const char *path,
                      const struct cli_yaml_match *m, void *row,
                      struct err *e) MUST_USE;

/* Print every option that has a key, as a file that reads back the same. */
enum cli_yaml_keys { CLI_YAML_CURRENT, CLI_YAML_FORMER };
void cli_yaml_print(const struct cli_file *s, const void *config,
                    enum cli_yaml_keys keys, struct buf *b);
