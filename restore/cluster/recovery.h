/* recovery.h - the state and the steps of a cluster restore.
 *
 *	recovery.c           find each host's progress, and choose the task
 *	recovery_task.c      run the following steps for that task
 *	recovery_source.c    fetch and verify the snapshot
 *	recovery_latest.c    choose between the backups and the members
 *	recovery_rescue.c    rebuild the newest data from the members' files
 *	recovery_loss.c      report and refuse what that data lacks
 *	recovery_survivor.c  query the members that still respond
 *	recovery_changes.c   warn of the changes that the restore discards
 *	recovery_stage.c     build the new data next to the old one
 *	recovery_files.c     stage and swap the node files with the data
 *	recovery_switch.c    stop etcd, swap the data, start and verify; or undo
 *	recovery_restart.c   restart the control plane and the nodes
 *	recovery_snapshot.c  take the first snapshots of the restored cluster
 *	recovery_undo.c      report the command that undoes the restore
 *	recovery_unmanaged.c the steps that differ with --ssh
 *	recovery_nodes.c     match the Node objects to the hosts of --ssh */
#pragma once

#include "backup/datadir/pitr.h"
#include "backup/source/locator.h"
#include "backup/verify/verify.h"
#include "cluster/config/version.h"
#include "cluster/kube/nodes.h"
#include "cluster/members/member.h"
#include "cluster/rebuild/node_history.h"
#include "cluster/rollout/rollout_steps.h"
#include "cluster/session/cluster_flags.h"
#include "cluster/unmanaged/unmanaged.h"
#include "util/base/clock.h"

/* The progress of a restore on one host. */
enum recovery_phase {
	RECOVERY_NONE,                  /* not started, or rolled back */
	RECOVERY_STAGED,                /* the new data is next to the old */
	RECOVERY_MOVED,                 /* the swap has started */
	RECOVERY_ENDED,                 /* the new data is committed */
};

/* The task of this run, which recovery_decide() derives from the hosts'
 * phases. */
enum recovery_task {
	RECOVERY_NEW,                   /* a complete restore */
	RECOVERY_RESUME,                /* the remaining steps of r->id */
	/* Likewise, but all hosts have the new data in place, and may serve
	 * clients. A running etcd or control plane is not restarted. */
	RECOVERY_RESUME_REST,
	/* r->id cannot be resumed if some hosts are not part of it. These two
	 * tasks bring all hosts to a common state, and RECOVERY_NEW follows. */
	RECOVERY_KEEP_FIRST,            /* commit it, as it may be in use */
	RECOVERY_UNDO_FIRST,            /* roll it back */
	RECOVERY_UNDO,                  /* roll back all hosts */
	/* Roll back the remaining hosts while etcd serves the old data on those
	 * that never started or were already rolled back. Running containers
	 * are not restarted. */
	RECOVERY_UNDO_REST,
};

/* The running command. */
enum recovery_command {
	RECOVERY_CLUSTER,               /* on the hosts of an existing
	                                 * cluster */
	RECOVERY_REBUILD,               /* on empty hosts */
	RECOVERY_ADDRESSES,             /* see addresses.h */
	RECOVERY_DRILL,                 /* on one host; the others may be
	                                 * down */
};

/* A restore that has left files in an etcd directory. */
struct recovery_trace {
	char id[160];
	enum recovery_phase phase;
	bool in_place;                  /* all directories have the new data */
	bool committed;                 /* at least one has committed it */
};

struct recovery_host {
	struct member etcd;
	struct recovery_trace *traces;  /* all restores on this host */
	size_t trace_count, trace_capacity;
	enum recovery_phase phase;      /* of the restore r->id */
	bool in_place;                  /* an earlier run completed its swap */
	bool has_files;                 /* its node files are swapped too */
	bool had_kubelet;               /* when this run stopped them all */
	bool half_replaced;             /* a member replacement was interrupted
	                                 * while it moved the old data aside */
	uint64_t revision, hash, keys;  /* of the staged data; 0 if another run
	                                 * staged it */
	uint64_t old_cluster_id;        /* of the replaced data; 0: unknown */
	uint64_t served;                /* revision of a surviving member, or
	                                 * 0 */
};

struct recovery {
	struct session session;
	struct unmanaged unmanaged;     /* if session.c.unmanaged is set */
	enum recovery_command command;
	enum recovery_task task;
	size_t new_hosts;               /* hosts that lack cluster components */
	struct recovery_host *of;       /* indexed by host number */
	/* The snapshot. */
	const char *identity;           /* age identity file, or NULL */
	struct pitr target;             /* the recovery target */
	char at[CLOCK_TEXT];       /* stores `target.at` as an absolute
	                                 * time */
	bool explicit_target;           /* refuse a plain "latest" while etcd
	                                 * has quorum */
	/* The interrupted run had the same target, such as "10m". */
	bool repeats;
	struct locator locator;
	bool other_cluster;             /* allow a different cluster's
	                                 * snapshot */
	const char *history;            /* the host whose history is kept */
	bool include_doubtful;          /* see rescue_options */
	bool accept_loss;               /* continue if the members' files are
	                                 * damaged or unreadable */
	bool accept_missing_keys;       /* or if Secrets cannot be decrypted */
	bool abandon_old_cluster;       /* see rebuild_guard.h */
	bool with_files;                /* also restore the node files */
	struct version files_version;   /* of the API server in them */
	bool rehearses;                 /* see rebuild.h; it never resumes */
	int64_t data_ms;                /* for `target.out_time_ms` */
	struct backup_ref ref;          /* the command's argument */
	struct snapshot_file from;      /* the snapshot that was opened last */
	int file;                       /* the verified plaintext, or -1 */
	/* After a replay, `file` is a raw database without a digest, and this
	 * is its compressed copy with the cluster state.  Otherwise -1. */
	int archive;
	char path[40];                  /* opens `archive`, or else `file`; not
	                                 * for messages */
	struct verify_report report;    /* of `file` */
	bool own_data;                  /* taken from the members */
	uint64_t own_cluster_id;        /* of those members; 0: unknown */
	bool compared_files;            /* chosen by a copy of their files */
	uint64_t revision, image_bytes;
	uint32_t status_hash;
	char id[160];                   /* TIME-rREVISION-HASH of the current
	                                 * restore, or "" */
	bool committed;                 /* by an earlier run, on any host */
	bool lost_are_replaced;         /* the cluster is complete without the
	                                 * members in --lost */
	struct nodes before;            /* node status in the restored data */
	struct rollout rollout;         /* creates the objects that the snapshot
	                                 * lacks */
};
#define RECOVERY_INIT { \
	.session = SESSION_INIT, .report = VERIFY_REPORT_INIT, \
	.file = -1, .archive = -1, .before = NODES_INIT }

/* ---- recovery.c ---- */

/* Query all hosts for their components and unfinished restores. Sets r->of,
 * r->new_hosts and r->id. */
int recovery_inspect(struct recovery *r, struct err *e) MUST_USE;
/* Record that an etcd directory has the restore `id` in the given dir_swap.h
 * phase. After a kill, the data and WAL directories may be in different
 * phases. */
int recovery_note(struct recovery_host *own, const char *id, const char *phase,
                  struct err *e) MUST_USE;
/* Set r->id to the unfinished restore, if any, and set each host's phase in
 * it. */
void recovery_find_begun(struct recovery *r);
/* Count the etcd hosts in `phase`. */
size_t recovery_count(const struct recovery *r, enum recovery_phase phase);
/* Choose the task; `undo` is set if the user requested a rollback. */
enum recovery_task recovery_decide(const struct recovery *r, bool undo);
/* Is this `restore rebuild --ssh`?  Its hosts have no old data; see
 * rebuild.h. */
bool recovery_rebuilds_unmanaged(const struct recovery *r);
#define RECOVERY_REBUILD_HINT "the rebuild is unfinished: run the command " \
	"again to resume it"
/* After recovery_source_find(): was anything but the newest state requested? */
bool recovery_has_target(const struct recovery *r);
/* Is the task a rollback? */
bool recovery_undoes(const struct recovery *r);
/* Run `lifeboat-onhost swap WHAT ID` on the member's directories. `output` may
 * be NULL. */
int recovery_swap(const struct recovery *r, struct fleet_host *h,
                  const char *what, const char *id, struct buf *output,
                  struct err *e) MUST_USE;
void recovery_clear(struct recovery *r);

/* ---- recovery_task.c ---- */

/* The options of a restore or a rebuild that its steps need. */
struct recovery_flags {
	struct cluster_flags cluster;
	struct cluster_flags_ssh ssh;
	char *snapshot;
	struct pitr target;             /* as typed */
	bool dry_run, abort;
	/* For a rebuild with --ssh. */
	char *workers, *addresses;      /* comma-separated */
	char *endpoint;                 /* of the control plane */
	bool newest_files;              /* even for earlier data */
	bool keep, discard;             /* the copy of a rehearsal */
	bool skip_data_check;           /* before an address change */
};

/* After recovery_inspect(): restore, resume or roll back, or only test that. */
int recovery_task_run(struct recovery *r, const struct recovery_flags *s,
                      struct err *e) MUST_USE;
int recovery_task_dry_run(struct recovery *r, const struct recovery_flags *s,
                          struct err *e) MUST_USE;
/* Check that the interrupted restore r->id has the requested data, and set
 * r->revision. */
int recovery_task_resume(struct recovery *r, const char *snapshot,
                         struct err *e) MUST_USE;
/* Would --abort only start components, without rolling back any data? */
bool recovery_task_only_starts(const struct recovery *r);

/* ---- the snapshot ---- */

/* Set r->file to the verified data of `arg` at r->target.  `arg` is as in
 * locator.h, and by default refers to the cluster's hosts and bucket. */
int recovery_source_fetch(struct recovery *r, const char *arg,
                          struct err *e) MUST_USE;
/* Check that r->file belongs to this cluster, and set r->id and r->revision. */
int recovery_source_check(struct recovery *r, struct err *e) MUST_USE;
/* Fetch the data if necessary, and check it. */
int recovery_source(struct recovery *r, const char *arg,
                    struct err *e) MUST_USE;
/* The steps of a fetch: set r->ref, then open and verify either its data at
 * `target`, or exactly the snapshot r->from. */
int recovery_source_find(struct recovery *r, const char *arg,
                         struct err *e) MUST_USE;
int recovery_source_open(struct recovery *r, struct pitr target,
                         struct err *e) MUST_USE;
int recovery_source_open_file(struct recovery *r, struct err *e) MUST_USE;
/* Has the data been fetched? */
bool recovery_source_is_open(const struct recovery *r);
/* After the last check of r->file: close it unless r->path refers to it. */
void recovery_source_keep_upload(struct recovery *r);
void recovery_source_close(struct recovery *r);
/* Record the damage of one of the cluster's snapshots, or for NULL withdraw the
 * record.  A failure is a warning. */
void recovery_source_mark(const struct recovery *r,
                          const struct snapshot_file *f, const char *damage);
/* After quorum loss, open the newest data of the backups, the members' files
 * or a surviving member.  If r->own_data is then set, it is not verified. */
int recovery_latest(struct recovery *r, struct err *e) MUST_USE;

/* Find the member with the newest data, or NULL if none responds. The second
 * function fetches that data to r->file. */
const struct fleet_host *recovery_survivor(struct recovery *r);
int recovery_survivor_fetch(struct recovery *r, const struct fleet_host *h,
                            struct err *e) MUST_USE;
/* Record the revisions of the members that respond, without starting any.  The
 * second function fails if etcd may have accepted writes since then: it has
 * quorum, or a member has advanced beyond r->revision. */
void recovery_survivor_note(struct recovery *r);
int recovery_survivor_check_idle(struct recovery *r, struct err *e) MUST_USE;

/* ---- recovery_changes.c ---- */

/* If a member responds, report the changes since the snapshot, which the
 * restore discards.  r->file must be open. */
void recovery_changes_report(const struct recovery *r);

/* ---- recovery_keys.c ---- */

/* Fail with ERR_REFUSED if an API server could not decrypt the data in the
 * verified snapshot `fd`. Warn if that cannot be checked. */
struct db_check_summary;
int recovery_keys_check(const struct recovery *r, int fd,
                        const struct db_check_summary *sum,
                        struct err *e) MUST_USE;

/* ---- recovery_files.c ---- */

/* After recovery_source(): list the node files, and get the time of the data.
 * Call node_backups_clear() even on failure. */
int recovery_files_open(const struct recovery *r, struct node_backups *out,
                        struct node_history_target *target,
                        struct err *e) MUST_USE;
/* Stage them for --with-files, or else warn if the versions differ. */
int recovery_files_stage(struct recovery *r, struct err *e) MUST_USE;
/* Swap a stopped host's files in or, for a rollback, out.  The host must be at
 * RECOVERY_MOVED, so that the next run repeats an interrupted swap. */
int recovery_files_swap(struct fleet_host *h, void *arg,
                        struct err *e) MUST_USE;
bool recovery_files_are_swapped(const struct recovery *r);
/* If they are, name the packages to downgrade. */
void recovery_files_advise(struct recovery *r);

/* ---- the hosts ---- */

/* Install the cluster's images and files on empty hosts. */
int recovery_stage_new_hosts(struct recovery *r, struct err *e) MUST_USE;
/* Begin the command that checks the upload of r->path and restores it. */
void recovery_stage_command(const struct recovery *r, struct strvec *out);
/* Build the new data next to the old on every etcd host. */
int recovery_stage(struct recovery *r, struct err *e) MUST_USE;
/* Remove staged data, or keep it until `restore cleanup` if it was ever swapped
 * in. As in all these steps, a failing host does not stop the others, and its
 * error is kept in the fleet. */
void recovery_stage_drop(struct recovery *r);
/* Stop the kubelets, the control plane and etcd, swap in the new data, and
 * start etcd. Every member must become healthy and serve the staged data. A
 * member that already runs on the new data is not stopped. */
int recovery_switch(struct recovery *r, struct err *e) MUST_USE;
/* Only stop the API servers, the controller managers and the schedulers. */
int recovery_switch_stop_control(struct recovery *r, struct err *e) MUST_USE;
/* Roll back to the old data, or commit the new data, on every host. */
void recovery_switch_back(struct recovery *r);
int recovery_switch_keep(struct recovery *r, struct err *e) MUST_USE;
/* Start the control plane and the kubelets, after a restore or a rollback. */
int recovery_restart(struct recovery *r, struct err *e) MUST_USE;
/* Only stop the kubelets.  A failure is a warning. */
void recovery_restart_stop_kubelets(struct recovery *r);
/* Start all components other than etcd on new hosts. */
int recovery_restart_new_hosts(struct recovery *r, struct err *e) MUST_USE;
/* Wait for the nodes, and run the remaining steps of `lifeboat cluster up`. */
int recovery_restart_nodes(struct recovery *r, struct err *e) MUST_USE;
/* Take the first snapshots of the restored cluster. */
int recovery_snapshot(struct recovery *r, struct err *e) MUST_USE;

/* Report the command that restores the last backup of the replaced data, with
 * the options of `s` that it needs, or warn that there is none. */
void recovery_undo_report(struct recovery *r, const struct recovery_flags *s);

/* ---- clusters without a cluster.yml ---- */

struct manifest;

/* Check the members of the snapshot `fd` against the hosts.  `m` is its
 * manifest, which may be empty. */
int recovery_unmanaged_check(struct recovery *r, const char *name, int fd,
                             const struct manifest *m, struct err *e) MUST_USE;
/* Start all components that a run has stopped, without waiting for them. */
int recovery_unmanaged_release(struct recovery *r, struct err *e) MUST_USE;
/* Roll back, and start all components even if the old data has no quorum. */
int recovery_unmanaged_roll_back(struct recovery *r, struct err *e) MUST_USE;
/* Wait for the controllers, and report the hosts that need manual steps. */
int recovery_unmanaged_finish(struct recovery *r, struct err *e) MUST_USE;
/* Label the control plane nodes that the restored data lacks, and name the
 * nodes whose kubelets need a restart.  If other members have replaced those in
 * --lost, delete their Nodes. */
int recovery_nodes_update(const struct recovery *r, struct err *e) MUST_USE;
/* Before a restore of an earlier state, warn if --ssh names no worker. */
void recovery_nodes_advise_workers(const struct recovery *r);
/* After it, continue the advice to restart the kubelets that kept running. */
void recovery_nodes_warn_of_pods(const struct recovery *r);
/* Take a snapshot on each host that has the backup daemon. */
void recovery_unmanaged_snapshots(struct recovery *r);
