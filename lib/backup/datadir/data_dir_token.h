/* data_dir_token.h - the cluster token of a restore that was given none.
 *
 * Members that are restored separately need the same token, and it must differ
 * from the old cluster's.  It is therefore derived from the snapshot's revision
 * and member IDs, and from the revision bump.  Only the bump distinguishes two
 * restores of one snapshot. */
#ifndef DATADIR_DATA_DIR_TOKEN_H
#define DATADIR_DATA_DIR_TOKEN_H

#include "backup/datadir/revision_bump.h"
#include "db/bolt/tree.h"

enum { DATA_DIR_TOKEN_TEXT = 32 };

/* Derive the token from the snapshot's database `t`. */
int data_dir_token_derive(struct tree *t, const struct revision_bump *bump,
                          char out[DATA_DIR_TOKEN_TEXT], struct err *e)
	MUST_USE;
/* Create a token for a single member, which has no peers to agree with. */
int data_dir_token_random(char out[DATA_DIR_TOKEN_TEXT], struct err *e)
	MUST_USE;

#endif
