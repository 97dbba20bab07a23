/* cli_hint.h - makes the commands in a hint read the same backups as the
 * command that has failed. */
#ifndef CLI_CLI_HINT_H
#define CLI_CLI_HINT_H

#include "util/cli/cli.h"

/* Record the location that an argument has named, as the option that selects
 * it.  `option` must be a constant.  Only the first call has an effect. */
void cli_hint_set_location(const char *option, const char *value);
/* Return `text` with the user's source and key options added to each quoted
 * command that reads backups.  The result is in `out`, or is `text` itself if
 * `cli` is NULL or memory is short. */
const char *cli_hint_complete(const struct cli *cli, const char *text,
                              struct buf *out);

#endif
