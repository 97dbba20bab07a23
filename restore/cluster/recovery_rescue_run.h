/* recovery_rescue_run.h - the state of a rescue of the members' files. */
#ifndef RESTORE_RECOVERY_RESCUE_RUN_H
#define RESTORE_RECOVERY_RESCUE_RUN_H

#include "backup/rescue/rescue.h"
#include "restore/cluster/member_copy.h"
#include "restore/cluster/recovery_rescue.h"
#include "util/files/socket_dir.h"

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
	struct strvec paths;
	struct rescue_options options;
	struct rescue *rescue;
};

struct recovery_rescue {
	struct recovery *r;
	struct socket_dir links;        /* has the directories of the copies */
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
	struct attempt *best;           /* NULL if all have failed */
	size_t count;
	struct member_files of[];       /* indexed by host number */
};

static inline const char *address_of(const struct recovery_rescue *x,
                                     size_t host)
{
	return x->r->session.c.nodes[host].address;
}

/* ---- recovery_histories.c ---- */

/* Check whether the files of a host certainly belong to an etcd member. */
bool recovery_histories_is_candidate(const struct recovery_rescue *x,
                                     size_t host);
/* Begin with one history of all usable hosts, or with none. */
int recovery_histories_open(struct recovery_rescue *x, struct err *e) MUST_USE;
/* Replace that history with those that its rescue has found. */
int recovery_histories_split(struct recovery_rescue *x,
                             const struct rescue_report *found, struct err *e)
	MUST_USE;
/* Set x->chosen from --history. */
int recovery_histories_choose(struct recovery_rescue *x, struct err *e)
	MUST_USE;
/* Fail with ERR_REFUSED if the user has to choose a history. */
int recovery_histories_check(const struct recovery_rescue *x, struct err *e)
	MUST_USE;
void recovery_histories_close(struct recovery_rescue *x);

#endif
