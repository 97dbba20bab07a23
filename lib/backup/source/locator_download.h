/* locator_download.h - makes a downloaded, unnamed file known to the locator.
 *
 * Commands then open it by a label, which also appears in their messages. */
#ifndef SOURCE_LOCATOR_DOWNLOAD_H
#define SOURCE_LOCATOR_DOWNLOAD_H

#include "backup/store/store.h"

/* Register `fd`, which is borrowed for the rest of the command, and return its
 * label.  At most two files are registered; a third replaces the second. */
const char *locator_download_add(const char *name, int fd);
/* Return a read-only store that contains only the file `label`, or NULL if no
 * file has that label. */
struct store *locator_download_find(const char *label);

#endif
