/* burst_command.h - format the command that undoes a burst of deletions. */
#ifndef RESTORE_BURST_COMMAND_H
#define RESTORE_BURST_COMMAND_H

#include "restore/deletions/burst.h"
#include "restore/objects/query_args.h"

/* Append an `undelete --apply` command for the burst, or for its part in the
 * namespace `space` unless that is NULL.  It repeats the options of `q` that
 * select the backups, the keys and the cluster, but never --yes. */
void burst_command_format(const struct query_args *q, const struct burst *b,
                          const char *space, struct buf *out);
/* Append only those options, each after a space. */
void burst_command_options(const struct cli *cli, struct buf *out);
/* Append "lifeboat VERB", with the arguments that select the object `n` at
 * `revision` in the backups of `q`, and those options. */
void burst_command_object(const struct query_args *q, const char *verb,
                          const struct resource_key *n, uint64_t revision,
                          struct buf *out);

#endif
