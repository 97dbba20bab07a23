/* manifest_database.h - the manifest fields that describe the database. */
#pragma once

#include "backup/archive/manifest.h"
#include "db/mvcc/db_check.h"

/* Copy the results of a finished check into `m`. */
void manifest_database_fill(struct manifest *m, const struct db_check *check);
