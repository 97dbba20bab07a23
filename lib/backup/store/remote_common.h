/* remote_common.h - code shared by the S3 and SFTP stores. */
#pragma once

#include "backup/store/store.h"
#include "util/files/tempfile.h"

/* Implement store_open_ends() with a sparse temporary file. */
int remote_common_open_ends(struct store *s, const struct store_item *i,
                            size_t end, int *out_fd, struct err *e) MUST_USE;
/* List the top directory with `list_segments`, and set `pinned` on each item
 * that has a ".<name>.pin" file. */
int remote_common_list(struct store *s, struct store_list *l,
                       struct err *e) MUST_USE;
/* Implement store_remove() with `stat` and `note`. */
int remote_common_remove(struct store *s, const char *name, struct err *e)
	MUST_USE;
/* Fail with ERR_REFUSED if the file may not be pinned. */
int remote_common_check_pin(struct store *s, const char *name, struct err *e)
	MUST_USE;
