/* undo_command.h - format the suggested `undelete` and `revert` commands. */
#pragma once

#include "restore/objects/query_args.h"

/* Append "lifeboat undelete", with -n unless `space` is NULL.  It repeats the
 * options of `q` that select the backups, the keys and the cluster, but never
 * --yes. */
void undo_command_undelete(const struct query_args *q, const char *space,
                           struct buf *out);
/* Append only those options, each after a space. */
void undo_command_options(const struct cli *cli, struct buf *out);
/* Append "lifeboat VERB", with the arguments that select the object `n` at
 * `revision` in the backups of `q`, and those options. */
void undo_command_object(const struct query_args *q, const char *verb,
                         const struct resource_key *n, uint64_t revision,
                         struct buf *out);
/* Append `option`, such as " -n" or "", and the quoted `word`, unless that is
 * NULL or empty. */
void undo_command_word(struct buf *out, const char *option, const char *word);
