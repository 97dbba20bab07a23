/* diagnosis.h - why etcd or Kubernetes does not work, and what to do next.
 *
 *	diagnosis_select.c    choose the directories and endpoints to examine
 *	diagnosis_local.c     examine them, and query the members
 *	diagnosis_hosts.c     examine the hosts of a cluster.yml instead
 *	diagnosis_ssh.c       merge the reports of the hosts of --ssh instead
 *	diagnosis_node.c      check this node's files and Kubernetes components
 *	diagnosis_files.c     check one data directory and its database
 *	diagnosis_wal.c       check its WAL and Raft snapshots
 *	diagnosis_log.c       read what its WAL says about the cluster
 *	diagnosis_buckets.c   read the small buckets of its database
 *	diagnosis_peers.c     read the member list from them
 *	diagnosis_backups.c   read what this host's backups know about etcd
 *	diagnosis_owner.c     check that etcd's user can write its files
 *	diagnosis_certs.c     check the validity period of certificates
 *	diagnosis_pod.c       check etcd's listen addresses, image and log
 *	diagnosis_probe.c     ask a running member for more than its status
 *	diagnosis_estimate.c  compute what a rescue would recover
 *	diagnosis_history.c   compare the directories with each other and with
 *	                      the running cluster
 *	diagnosis_members.c   derive findings from the members' responses
 *	diagnosis_advice.c    choose the next steps; see advice.h
 *	diagnosis_print.c     print the result
 *
 * No step changes etcd or its files.  A problem of etcd is a finding, not a
 * failure. */
#pragma once

#include "backup/archive/timeline.h"
#include "backup/rescue/rescue.h"
#include "cluster/members/divergence.h"
#include "cluster/session/cluster_flags.h"
#include "restore/conf/etcd_config.h"
#include "restore/doctor/diagnosis_causes.h"

/* The commands that create control plane nodes on empty hosts. */
#define DIAGNOSIS_REBUILD \
	"lifeboat restore rebuild URL --identity KEY --ssh HOSTS"
#define DIAGNOSIS_REPLACE "lifeboat member replace OLD_MEMBER --ssh SURVIVORS,"

enum {
	DIAGNOSIS_MEMBERS_MAX = 128,
	DIAGNOSIS_FINDINGS_MAX = 512,
	DIAGNOSIS_STEPS_MAX = 8,
	DIAGNOSIS_TEXT = 640,
};

/* The fields of a v2 request and of raftpb.ConfChange. */
enum { DIAGNOSIS_V2_PATH = 3, DIAGNOSIS_V2_VALUE };
enum {
	DIAGNOSIS_CHANGE_TYPE = 2,
	DIAGNOSIS_CHANGE_MEMBER,
	DIAGNOSIS_CHANGE_CONTEXT,
};

/* A write that a database contains.  The revision is 0 if there is none. */
struct diagnosis_write {
	int64_t revision;
	unsigned char key[512];
	size_t key_len;
};

/* A host of --ssh. */
struct diagnosis_node {
	char login[400];                /* as the user has typed it */
	char address[256];
	bool has_port, is_root;
	struct json *report;            /* or NULL */
	char why[DIAGNOSIS_TEXT / 2];   /* why there is none */
	bool is_unreachable;            /* SSH got no response */
	struct diagnosis_member *member;        /* or NULL */
};

struct diagnosis_member {
	const struct diagnosis_node *node;      /* or NULL */
	char name[ETCD_CLIENT_URL_MAX]; /* for `member replace`; "": unknown */
	char url[ETCD_CLIENT_URL_MAX];  /* for clients; "": unknown */
	char peer_url[ETCD_CLIENT_URL_MAX];     /* "": unknown */
	uint64_t id, cluster_id;        /* 0: unknown */
	bool listed, learner;           /* according to the member list */
	bool unstarted;                 /* it was added, but has never run */
	bool removed;                   /* from the cluster */
	const struct diagnosis_member *witness; /* of that, or NULL */
	/* Its files.  A number is 0 if it is unknown. */
	const char *dir, *wal_dir;      /* local paths, or NULL; borrowed */
	bool examined;                  /* they were checked completely */
	bool in_use;                    /* by a running etcd */
	bool copy;                      /* the member has another directory */
	uint64_t revision;              /* of the database */
	uint64_t applied;               /* the database's Raft index */
	uint64_t pending;               /* committed requests after that */
	uint64_t index;                 /* known to be committed */
	uint64_t last_index;            /* of the WAL, committed or not */
	uint64_t bytes;                 /* of the database and the WAL */
	unsigned minor_version;         /* of the etcd 3 that wrote them */
	bool restored;                  /* the WAL may start with a restore */
	struct diagnosis_write newest;
	unsigned etcd_uid;              /* the user that should own them */
	char leftover[NAME_MAX + 1];    /* of a defragmentation */
	bool ahead;                     /* the running cluster lacks its data */
	bool forked;                    /* it continued after its removal */
	/* Its response. */
	bool asked, responds;
	char why[DIAGNOSIS_TEXT / 2];   /* why it does not respond */
	enum err_detail detail;         /* of that error */
	struct etcd_maintenance_status is;
	enum divergence_data data;
	uint64_t quota;                 /* 0: unknown */
};

/* The files of `witness` record that the member `id` was removed. */
struct diagnosis_removal {
	const struct diagnosis_member *witness;
	uint64_t id;
	uint64_t index;                 /* of the Raft entry; 0: unknown */
};

struct diagnosis_finding {
	enum diagnosis_cause cause;
	const struct diagnosis_member *member;  /* NULL: the whole cluster */
	const struct diagnosis_node *node;      /* that reported it, or NULL */
	char text[DIAGNOSIS_TEXT];
	char subject[ERR_SUBJECT_MAX];  /* for the advice; usually "" */
};

struct diagnosis_step {
	const char *action;             /* its code in JSON */
	bool runs_here;                 /* even with --ssh */
	struct buf text;
	struct buf command;             /* for a shell; empty if there is none
	                                 */
};

struct diagnosis {
	const struct cli *cli;          /* for its options; may be NULL */
	bool is_host_report;            /* for diagnosis_ssh() */
	struct diagnosis_node *nodes;   /* NULL without --ssh */
	size_t node_count;
	const struct diagnosis_node *witness;   /* of the member list */
	bool has_node;                  /* Kubernetes was checked */
	int64_t api_servers, api_servers_ready;
	/* How etcd was found. */
	const char *cluster_yml;        /* or NULL */
	const char *distribution;       /* of a discovered etcd, or NULL */
	bool has_hidden_manifest;       /* see DISTRO_STOPPED */
	struct etcd_flags etcd;         /* borrowed, also from `config` */
	struct etcd_config config;
	struct diagnosis_member members[DIAGNOSIS_MEMBERS_MAX];
	size_t member_count;
	int64_t first_query_ms;         /* 0: the query is being repeated */
	size_t voters;                  /* 0: unknown */
	struct diagnosis_removal *removals;
	size_t removal_count, removal_capacity;
	bool split_undecided;           /* it is unclear which side to keep */
	struct diagnosis_finding findings[DIAGNOSIS_FINDINGS_MAX];
	size_t finding_count;
	/* What a rescue of the local directories would recover. */
	struct rescue *rescue;          /* NULL unless it has a result */
	bool rescue_refused;            /* it does not accept them together */
	struct buf recoverable;         /* one statement per line */
	struct diagnosis_step steps[DIAGNOSIS_STEPS_MAX];
	size_t step_count;
};

/* ---- diagnosis.c ---- */

struct diagnosis *diagnosis_new(struct err *e) MUST_USE;
void diagnosis_free(struct diagnosis *d);
/* Returns NULL if there are too many members. */
struct diagnosis_member *diagnosis_add_member(struct diagnosis *d,
                                              struct err *e) MUST_USE;
/* Add a finding.  `m` may be NULL. */
__attribute__((format(printf, 4, 5)))
void diagnosis_add(struct diagnosis *d, const struct diagnosis_member *m,
                   enum diagnosis_cause cause, const char *fmt, ...);
/* Set the subject of the last finding. */
void diagnosis_about(struct diagnosis *d, const char *subject);
/* Add a finding from the JSON output of another process. */
void diagnosis_import(struct diagnosis *d, const struct diagnosis_member *m,
                      const struct json *finding);
/* Return the first finding with that cause, or NULL.  A NULL node is this
 * host. */
const struct diagnosis_finding *
diagnosis_find_on(const struct diagnosis *d, const struct diagnosis_node *n,
                  enum diagnosis_cause cause);
const struct diagnosis_finding *diagnosis_find(const struct diagnosis *d,
                                               enum diagnosis_cause cause);
bool diagnosis_has(const struct diagnosis *d, const struct diagnosis_member *m,
                   enum diagnosis_cause cause);
/* Return the first member with damage, or NULL.  Copies do not count. */
const struct diagnosis_member *
diagnosis_first_damaged(const struct diagnosis *d);
/* Return the highest severity among the findings of `m`, or among all findings
 * if `m` is NULL. */
enum diagnosis_severity diagnosis_worst(const struct diagnosis *d,
                                        const struct diagnosis_member *m);
/* Return the member's name, or else its directory; not escaped. */
const char *diagnosis_label(const struct diagnosis_member *m);
/* Does the member respond, belong to the cluster, and follow a leader? */
bool diagnosis_is_serving(const struct diagnosis_member *m);
bool diagnosis_has_quorum(const struct diagnosis *d);
/* Count the members that respond. */
size_t diagnosis_responding(const struct diagnosis *d);
/* Is the number of voting members known, and was each of them queried? */
bool diagnosis_asked_all(const struct diagnosis *d);
/* Was any member queried? */
bool diagnosis_is_live(const struct diagnosis *d);

const char *diagnosis_code(enum diagnosis_cause cause);
const char *diagnosis_effect(enum diagnosis_cause cause);
enum diagnosis_severity diagnosis_severity(enum diagnosis_cause cause);

/* ---- the steps ---- */

/* What to examine. */
struct diagnosis_flags {
	struct cluster_flags cluster;
	struct etcd_flags etcd;
	char *wal_dir, *ssh;
	bool skip_rescue;
};

/* Examine the `count` data directories and s->etcd.endpoints.  If neither is
 * given, it examines this host's etcd.  `found` may receive the settings of
 * that etcd, and must outlive `d`. */
struct distro_etcd;
int diagnosis_local(struct diagnosis *d, const struct diagnosis_flags *s,
                    char *const *dirs, size_t count, struct distro_etcd *found,
                    struct err *e) MUST_USE;
int diagnosis_hosts(struct diagnosis *d, const struct diagnosis_flags *s,
                    struct err *e) MUST_USE;
/* Take the position and the recoverable data of `m` from its host's report. */
void diagnosis_hosts_import(struct diagnosis *d, struct diagnosis_member *m,
                            const struct json *report);
int diagnosis_ssh(struct diagnosis *d, const struct diagnosis_flags *s,
                  struct err *e) MUST_USE;
/* Complete a host's report, and merge the reports in d->nodes. */
void diagnosis_ssh_put(const struct diagnosis *d, struct jsonout *j);
int diagnosis_ssh_merge(struct diagnosis *d, struct err *e) MUST_USE;
/* Set d->has_node if this host, whose etcd is from `distribution`, was
 * checked. */
int diagnosis_node(struct diagnosis *d, const char *distribution,
                   struct err *e) MUST_USE;
/* Add the members and settings that diagnosis_local() examines.  Return 1 if
 * they are those of this host's etcd, `found`, and otherwise 0 or -1. */
int diagnosis_select(struct diagnosis *d, const struct diagnosis_flags *s,
                     char *const *dirs, size_t count, struct distro_etcd *found,
                     struct err *e) MUST_USE;

/* The paths in a member's data directory. */
struct diagnosis_paths {
	char member[PATH_MAX], snap[PATH_MAX], db[PATH_MAX], wal[PATH_MAX];
};
int diagnosis_files_paths(const struct diagnosis_member *m,
                          struct diagnosis_paths *out, struct err *e) MUST_USE;
/* Check whether a running etcd has locked the database of `m`. */
bool diagnosis_files_are_locked(const struct diagnosis_member *m);
/* Check m->dir, and set the IDs and the state of the files in `m`. */
int diagnosis_files(struct diagnosis *d, struct diagnosis_member *m,
                    struct err *e) MUST_USE;

/* What etcd finds in the WAL and the Raft snapshots when it starts. */
struct diagnosis_wal {
	size_t segments;
	bool damaged;                   /* the fields below are unreliable */
	bool torn;                      /* the last record is incomplete */
	bool restored;                  /* it lacks the cluster's first data */
	uint64_t last_index, commit_index;
	uint64_t start_index;           /* of the Raft snapshot it would load */
};
int diagnosis_wal(struct diagnosis *d, struct diagnosis_member *m,
                  const struct diagnosis_paths *paths,
                  struct diagnosis_wal *out, struct err *e) MUST_USE;
/* Set the IDs of `m`, whose etcd is running, if its WAL has them. */
int diagnosis_wal_identify(struct diagnosis_member *m, const char *wal_dir,
                           struct err *e) MUST_USE;

/* Set the position and the version of `m`, and record the removals, from every
 * intact part of its WAL.  m->applied must be set. */
int diagnosis_log(struct diagnosis *d, struct diagnosis_member *m,
                  const char *wal_dir, struct err *e) MUST_USE;
/* Return the ID of the member that the entry removes, or 0. */
struct raft_log_entry;
uint64_t diagnosis_log_removed(const struct raft_log_entry *entry);
/* Return the minor number of an etcd version such as "3.5.0", or 0. */
unsigned diagnosis_log_minor(const void *version, size_t len);

/* Visit a bucket of the database at `path`, which may be damaged or in use.
 * Return 1, 0 if the bucket or the file is not found, or -1. */
struct salvage_visitor;
int diagnosis_buckets_visit(const char *path, const char *bucket,
                            const struct salvage_visitor *v,
                            struct err *e) MUST_USE;
/* Set the database's Raft index and version in `m`, if they are readable. */
int diagnosis_buckets_position(struct diagnosis_member *m, const char *path,
                               struct err *e) MUST_USE;

/* Read the member list in the database of `m`.  Its members are added unless an
 * earlier list was intact.  A damaged database may give none. */
int diagnosis_peers(struct diagnosis *d, struct diagnosis_member *m,
                    struct err *e) MUST_USE;
/* Record an entry of the member list, and return its member, or NULL on
 * failure. */
struct diagnosis_member *diagnosis_peers_enter(struct diagnosis *d, uint64_t id,
                                               const char *name, bool learner,
                                               struct err *e) MUST_USE;
/* Match a data directory that has lost its member ID with the only listed
 * member that it can belong to. */
void diagnosis_peers_identify(struct diagnosis *d);

/* These two only warn if the snapshot directory cannot be read. */
/* Add the endpoints of the other members, as of the newest snapshot that this
 * host has taken of its member and that has any.  With `former`, add their
 * names instead, as of the last time that there were more members than now. */
void diagnosis_backups_members(const struct diagnosis *d, bool former,
                               struct strvec *out);
/* Add a finding if the daemon has seen one of the first `count` members restart
 * empty. */
void diagnosis_backups_check_loss(struct diagnosis *d, size_t count);

/* Check the PEM text `pem`, and return whether a finding was added.  A CA
 * bundle is valid as long as one of its certificates is. */
bool diagnosis_certs_check(struct diagnosis *d, const char *name,
                           const struct buf *pem, bool is_bundle);
/* Check the certificates and kubeconfigs of this node.  A finding has a subject
 * if `cert rotate --ssh` cannot renew its certificate. */
void diagnosis_certs_node(struct diagnosis *d);
/* Check the certificate files in d->etcd and, unless it is NULL, in `found`. */
void diagnosis_certs_files(struct diagnosis *d,
                           const struct distro_etcd *found);

/* Find what keeps this host's etcd, which is the member `m`, from starting. */
int diagnosis_pod(struct diagnosis *d, struct diagnosis_member *m,
                  const struct distro_etcd *found, struct err *e) MUST_USE;
/* Check the owner of the files of `m`.  Unless `found` shows which user etcd
 * runs as, that is taken to be the owner of the data directory. */
int diagnosis_owner(struct diagnosis *d, struct diagnosis_member *m,
                    const struct distro_etcd *found, struct err *e) MUST_USE;

/* The probes only read. */
/* A member names its leader for an election timeout after quorum is lost.
 * Clear the leader in `is` in that case, which blocks for that time.  `c` may
 * be NULL. */
void diagnosis_probe_leader(struct etcd_client *c,
                            struct etcd_maintenance_status *is);

/* Set `*out` to the Raft index of the database that `c` serves if it is ahead
 * of the member's own.  `is` is the member's status. */
int diagnosis_probe_index(struct etcd_client *c,
                          const struct etcd_maintenance_status *is,
                          uint64_t *out, struct err *e) MUST_USE;
/* Add a note that diagnosis_probe_index() has failed. */
void diagnosis_probe_failed(struct diagnosis *d,
                            const struct diagnosis_member *m,
                            const struct err *why);
/* Set m->ahead if the cluster of `c` has another write at the revision of
 * m->newest. */
void diagnosis_probe_write(struct etcd_client *c, struct diagnosis_member *m);

/* Set d->rescue and d->recoverable, or add a finding that says why not. */
int diagnosis_estimate(struct diagnosis *d, struct err *e) MUST_USE;
/* Add the local paths of `m` that a rescue would read. */
void diagnosis_estimate_sources(const struct diagnosis *d,
                                const struct diagnosis_member *m,
                                struct strvec *out);

int diagnosis_history_add_removal(struct diagnosis *d,
                                  struct diagnosis_removal removal,
                                  struct err *e) MUST_USE;
/* Do the files of `witness` record the removal of the member `id`? */
bool diagnosis_history_records(const struct diagnosis *d,
                               const struct diagnosis_member *witness,
                               uint64_t id);
/* Treat a directory as a copy, which does not count as a member. */
void diagnosis_history_copy(struct diagnosis *d, struct diagnosis_member *m,
                            const char *reason);
/* Report directories that belong to different clusters. */
void diagnosis_history_clusters(struct diagnosis *d);
/* Of several directories of one member, treat all but one as copies. */
void diagnosis_history_duplicates(struct diagnosis *d);
/* Find the removed members, and the directories that are ahead of the running
 * cluster. */
void diagnosis_history(struct diagnosis *d);

void diagnosis_members(struct diagnosis *d);
void diagnosis_advice(struct diagnosis *d);
/* Print the diagnosis, and return the exit code or -1. */
int diagnosis_print(const struct diagnosis *d, bool json, struct err *e);
