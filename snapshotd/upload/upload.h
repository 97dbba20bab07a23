/* upload.h - copies of snapshots in one destination. */
#pragma once

#include "snapshotd/conf/destinations.h"
#include "snapshotd/repository/repository.h"

struct upload_result {
	bool ok;
	struct err err;                 /* the error, unless `ok` */
	bool withheld;                  /* see node_backup_is_withheld() */
	uint64_t copied, removed;
	uint64_t bytes;                 /* copied */
	/* The time of the newest verified copy; 0 if none. */
	int64_t verified;
	/* The node and revision of the snapshot that the destination has under
	 * the same name instead; `twin_node` is "" if there is none. */
	char twin_node[64];
	uint64_t twin_revision;
	/* The destination was listed; it shows that etcd has lost its data. */
	bool listed, data_lost;
	/* Copies that were uploaded again, that stay damaged, and that are
	 * missing while repairs are postponed. */
	uint64_t repaired, damaged, postponed;
	bool tried_repair, read_back;
	bool has_extra;                 /* so older extra ones may expire */
	/* See changelog_retention_own_end(). */
	int64_t logs_needed_from;
};

/* Copy one snapshot from the snapshot directory. */
void upload_one(const struct settings *s, const struct destination *p,
                const char *name, struct upload_result *out);
