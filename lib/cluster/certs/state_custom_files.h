/* state_custom_files.h - the copies of custom files in the cluster state.
 *
 * Custom files are the operator's own files that a control plane node needs:
 * those that flags name, and additional static pods.  They can differ between
 * nodes, so each node has its own set.  Their contents are secret. */
#pragma once

#include "cluster/config/config.h"
#include "util/base/digest.h"
#include "util/formats/json.h"
#include "util/formats/jsonout.h"

enum { STATE_CUSTOM_FILES_PATH = 200, STATE_CUSTOM_FILES_BYTES = BUF_MAX_TEXT };

enum state_file_kind {
	STATE_FILE_OTHER,
	STATE_FILE_ENCRYPTION,          /* an EncryptionConfiguration */
	STATE_FILE_MANIFEST,            /* of a static pod */
};

struct state_file_access {
	unsigned mode, uid, gid;
};

struct state_file {
	char path[STATE_CUSTOM_FILES_PATH]; /* on the host */
	char source[STATE_CUSTOM_FILES_PATH]; /* the flag or file that names it
	                                       */
	enum state_file_kind kind;
	struct state_file_access access, directory;
	char digest[DIGEST_HEX + 1];    /* SHA-256 of the contents */
	uint64_t generation;            /* higher: collected later */
	struct buf data;
};

struct state_fileset {
	char name[254], address[254];   /* of the node it was collected from */
	bool control;                   /* false: the node only runs etcd */
	struct state_file *list;
	size_t count, room;
};
#define STATE_FILESET_INIT { .list = NULL }

struct state_custom_files {
	struct state_fileset *list;
	size_t count, room;
};
#define STATE_CUSTOM_FILES_INIT { .list = NULL }

/* Read the list of the state file, which may be NULL.  Fails with ERR_CORRUPT
 * if a path is unsafe or a file does not match its digest. */
int state_custom_files_read(struct state_custom_files *s,
                            const struct json *list, struct err *e) MUST_USE;
void state_custom_files_print(const struct state_custom_files *s,
                              struct jsonout *o);
/* Read or print the members that describe a file, without its contents. */
int state_custom_files_read_header(struct state_file *f, const struct json *j,
                                   struct err *e) MUST_USE;
void state_custom_files_print_header(const struct state_file *f,
                                     struct jsonout *o);

/* Return the node's own set, found by name or else by address, or NULL. */
const struct state_fileset *
state_custom_files_own(const struct state_custom_files *s,
                       const struct config_node *n);
/* Return the node's own set, or else the most recently changed set of a node of
 * the same kind, or NULL. */
const struct state_fileset *
state_custom_files_source(const struct state_custom_files *s,
                          const struct config_node *n);
/* Copy the files that a node should have into the empty set `out`.  From
 * another node's set, only static pods that every node runs are taken.  A
 * `fresh` host gets the newest encryption configuration of any node, because
 * keys may have been rotated while it was down. */
int state_custom_files_select(const struct state_custom_files *s,
                              const struct config_node *n, bool fresh,
                              struct state_fileset *out,
                              struct err *e) MUST_USE;
/* Store newly collected sets.  `sets` has one slot for each node of `c`; a slot
 * without a name keeps the node's old set.  The files are moved, and sets of
 * nodes that have left are dropped. */
int state_custom_files_update(struct state_custom_files *s,
                              const struct config *c,
                              struct state_fileset *sets,
                              struct err *e) MUST_USE;
/* Return the newest encryption configuration of any node, or NULL. */
const struct state_file *
state_custom_files_encryption(const struct state_custom_files *s);

/* Return the file of that path, or NULL; `set` may be NULL. */
const struct state_file *
state_custom_files_find(const struct state_fileset *set, const char *path);
/* Append a file with the header of `f` and a copy of `data`. */
int state_custom_files_add(struct state_fileset *set,
                           const struct state_file *f, const struct buf *data,
                           struct err *e) MUST_USE;
void state_custom_files_clear_set(struct state_fileset *set);
void state_custom_files_clear(struct state_custom_files *s);
