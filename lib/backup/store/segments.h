/* segments.h - a change log that is stored as a series of objects.
 *
 *	.NAME.first            the first segment, listed with the other files
 *	.pieces/NAME/OFFSET    later segments, which listings do not include
 *
 * Segments are written only to S3, which cannot append to objects. They are
 * read from every store, because a directory may be a copy of a bucket. The
 * finished file NAME takes precedence over its segments.
 *
 * Segments may overlap. The reported size ends at a missing segment, so that a
 * writer resumes there. A reader gets zeros for the gap and then the later
 * segments, so that it sees damage instead of a shorter file.
 *
 * The functions that read fail with ERR_MISSING if the file has no segments, or
 * if they have been merged. */
#pragma once

#include "backup/store/store.h"

#define SEGMENTS_DIR ".pieces"

enum { SEGMENTS_PATH = STORE_NAME_MAX + 32 };

/* Return true if a file with this name can have segments in `s`. */
bool segments_are_possible(const struct store *s, const char *name);
/* Build the path of the segment at offset `at`, relative to the store. */
void segments_path(const char *name, uint64_t at, char out[SEGMENTS_PATH]);
/* Rename each first segment in the list to the name of its file, or drop it if
 * the complete file is listed too. */
void segments_name(const struct store *s, struct store_list *l);

/* The store remembers the segments that were found, until segments_forget(). */
bool segments_are_known(const struct store *s, const char *name);
void segments_forget(struct store *s);

/* These correspond to the functions of store.h. */
int segments_stat(struct store *s, const char *name, struct store_item *out,
                  struct err *e) MUST_USE;
int segments_open(struct store *s, const char *name, int *out_fd,
                  struct err *e) MUST_USE;
int segments_read(struct store *s, const char *name, struct store_reader *r,
                  struct err *e) MUST_USE;
int segments_read_tail(struct store *s, const char *name,
                       struct store_reader *r, struct err *e) MUST_USE;
/* Delete all segments. Returns 1, or 0 if there are none, or -1. */
int segments_remove(struct store *s, const char *name, struct err *e) MUST_USE;

/* An orphan is a file of which only later segments exist.  Find those that the
 * listing `files` lacks.  Call store_list_clear() even on failure. */
int segments_find_orphans(struct store *s, const struct store_list *files,
                          struct store_list *out, struct err *e) MUST_USE;
/* Open the last segment of an orphan. */
int segments_open_last(struct store *s, const char *name, int *out_fd,
                       struct err *e) MUST_USE;
