/* cli_hint.h - repeats the user's options in the commands that we suggest. */
#pragma once

#include "util/cli/cli.h"

/* Append " --NAME VALUE" for a shell, unless `value` is NULL. */
void cli_hint_option(struct buf *out, const char *name, const char *value);
/* Append the typed options that have one of the `topics`, or one of the
 * space-separated `names`, which may be NULL.  A secret is never repeated. */
void cli_hint_repeat(const struct cli *cli, unsigned topics, const char *names,
                     struct buf *out);

/* Record the location that an argument has named, as the option that selects
 * it.  `option` must be a constant.  Only the first call has an effect. */
void cli_hint_set_location(const char *option, const char *value);
/* Return `text` with the user's source and key options added to each quoted
 * command that reads backups.  The result is in `out`, or is `text` itself if
 * `cli` is NULL or memory is short. */
const char *cli_hint_complete(const struct cli *cli, const char *text,
                              struct buf *out);
