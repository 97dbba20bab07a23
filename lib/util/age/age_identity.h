/* age_identity.h - reads identity files, which may be pipes.
 *
 * An `identity` is a list of paths, separated by newlines.  The path "-" means
 * standard input.  Such a stream can be read only once, so its text stays in
 * memory until the process exits.  Read it before fork(). */
#pragma once

#include "util/base/buf.h"

/* This path stands for the output of a shell command, which is borrowed.  The
 * command runs once, when the key is first needed, and may prompt the user. */
#define AGE_IDENTITY_COMMAND "<identity_command>"
void age_identity_set_command(const char *command);

/* Copy the first path of `*identity` and advance it.  Returns false if it is
 * NULL, as it is after the last path. */
bool age_identity_next(const char **identity, char path[PATH_MAX]);
bool age_identity_is_stream(const char *path);
/* Append the text of one path.  A regular file must be accessible only by its
 * owner.  Blocks until a stream ends.  Wipe `text` with file_wipe(). */
int age_identity_read(const char *path, struct buf *text,
                      struct err *e) MUST_USE;
