/* recovery_rescue_run.h - the state shared with recovery_loss.c. */
#pragma once

#include "backup/rescue/rescue.h"
#include "restore/cluster/member_copy.h"
#include "restore/cluster/recovery_rescue.h"
#include "util/files/temp_dir.h"

struct member_files {
	struct member_copy copy;
	bool unread;                    /* the copy is incomplete */
	bool unusable;                  /* the rescue of its history failed */
};

/* The hosts whose files do not contradict each other. */
struct history {
	bool *has_host;                 /* indexed by host number */
	size_t host_count;
	uint64_t cluster_id;            /* 0: no WAL names one */
	uint64_t revision;              /* 0: unknown */
	bool began_empty;
	char description[200];
};

/* The rescue of one history. */
struct attempt {
	struct history *history;
	bool with_backups;
	struct rescue *rescue;
};

struct recovery_rescue {
	struct recovery *r;
	struct temp_dir links;          /* has the directories of the copies */
	struct progress bar;
	struct member_copy backups;
	struct strvec backup_paths;
	/* These are 0 if unknown. */
	uint64_t backup_revision;       /* the highest in the backups */
	uint64_t newest_cluster_id;     /* of the newest snapshot */
	uint64_t backup_cluster_id;     /* of `backups` */
	struct history *histories;
	size_t history_count;
	struct history *chosen;         /* by the user; or NULL */
	bool backups_differ;            /* they have another history */
	struct attempt best;            /* empty if all have failed */
	size_t count;
	struct member_files of[];       /* indexed by host number */
};

static inline const char *address_of(const struct recovery_rescue *x,
                                     size_t host)
{
	return x->r->session.c.nodes[host].address;
}

static inline const struct rescue_report *
result_of(const struct recovery_rescue *x)
{
	return x->best.rescue != NULL ? rescue_result(x->best.rescue) : NULL;
}

/* The files of a host without an etcd may be left over from any cluster, unless
 * the backups have the same cluster ID. */
static inline bool is_candidate(const struct recovery_rescue *x, size_t host)
{
	const struct member_copy *c = &x->of[host].copy;

	return c->has_data &&
	       (x->r->of[host].etcd.has_container ||
	        (c->cluster_id != 0 && c->cluster_id == x->newest_cluster_id));
}

static inline bool has_unusable(const struct recovery_rescue *x)
{
	for (size_t i = 0; i < x->count; i++)
		if (x->of[i].unusable)
			return true;
	return false;
}

/* Report up to `max` lines, as warnings if there is a `subject`. */
void recovery_loss_lines(const struct recovery_rescue *x, const char *subject,
                         const struct buf *lines, size_t max);
