/* database_status.h - how close etcd's database is to its quota. */
#pragma once

#include "backup/query/db_usage.h"
#include "backup/store/store.h"

enum { DATABASE_STATUS_TEXT = 1000, DATABASE_STATUS_WHY = 160 };

/* A member cannot tell the loss of the others from its own isolation. */
#define DATABASE_STATUS_NO_QUORUM \
	"etcd has lost quorum, or this node is cut off from it"

/* What fills the database, according to a local snapshot. */
struct database_status_parts {
	char snapshot[STORE_NAME_MAX + 1];      /* "": none has been read */
	struct db_usage usage;
	char why[DATABASE_STATUS_WHY];  /* why none could be read, or "" */
};

struct database_status {
	bool known;                     /* the next four fields are valid */
	bool no_space;                  /* the NOSPACE alarm is raised */
	uint64_t size, in_use, quota;   /* bytes; in_use, quota 0: unknown */
	bool no_quorum;                 /* members respond, without a leader */
	char why[DATABASE_STATUS_WHY];  /* why the size is unknown */
	struct database_status_parts parts;
};

/* Is the database full, or nearly so? */
bool database_status_warns(const struct database_status *s);
/* Are `s->parts` to be shown?  They are kept after a warning has ended. */
bool database_status_has_parts(const struct database_status *s);
/* Describe the status in one line, with the remedy, and return `out`. */
const char *database_status_format(const struct database_status *s,
                                   char out[DATABASE_STATUS_TEXT]);
