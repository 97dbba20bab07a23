/* member_select.h - resolve the argument that identifies an etcd member.
 *
 * etcd forgets a member once it is removed. So that an interrupted replacement
 * can resume, the member is first recorded in a file in $TMPDIR or /var/tmp. */
#pragma once

#include "db/etcd/etcd_cluster.h"

struct member_select {
	uint64_t id;                    /* 0 if it has been removed */
	uint64_t old_id;                /* the ID before the replacement */
	char name[256];
	char urls[1024];                /* comma-separated peer URLs */
};

/* `word` is a name, an ID, a peer URL or its host. Use "NAME=URL" for a member
 * that etcd does not know or that moves to a new address. ERR_MISSING lists the
 * known members. */
int member_select_find(struct member_select *out,
                       const struct etcd_cluster *all, const char *word,
                       struct err *e) MUST_USE;
/* Write a note about the lost member for the next run, and remove it once the
 * member is replaced. */
int member_select_note(const struct member_select *l, uint64_t cluster_id,
                       struct err *e) MUST_USE;
void member_select_forget(uint64_t cluster_id);
