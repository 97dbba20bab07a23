/* advice.h - the parts of diagnosis_advice(), which chooses the next steps.
 *
 *	advice_step.c     build steps and their commands
 *	advice_host.c     repair a host: clock, certificates, address and disk
 *	advice_node.c     repair a node's files and components
 *	advice_ssh.c      build the commands that use SSH
 *	advice_member.c   start, replace or remove one member
 *	advice_quorum.c   choose the steps while etcd has quorum
 *	advice_outage.c   choose the steps without quorum
 *	advice_restore.c  get the data out of a cluster, and restore it
 *
 * A `condition` is a prefix for the text of a step, such as "if it fails, ", or
 * is empty. */
#pragma once

#include "restore/doctor/diagnosis.h"
#include "util/cli/cli_hint.h"

#define ADVICE_TLS_HINT "; with TLS, add --cacert, --cert and --key"
#define ADVICE_UNKNOWN_HOSTS "HOST1,HOST2,HOST3"

/* ---- advice_step.c ---- */

/* How a distribution does what Lifeboat does with a cluster.yml. */
struct advice_platform {
	const char *name;
	const char *start, *stop, *renew;       /* commands, or NULL */
	const char *stop_note;          /* continues the text, or is NULL */
	/* How to stop etcd so that the commands with --ssh still find it, if
	 * that is not obvious. */
	const char *hide;
	bool manages_members;           /* it adds etcd members itself */
	bool supports_ssh;              /* `restore cluster --ssh` works */
	bool needs_export;              /* it restores with its own tool */
};
const struct advice_platform *advice_step_platform(const struct diagnosis *d);
/* Do the commands with --ssh work on this etcd? */
bool advice_step_supports_ssh(const struct diagnosis *d);

/* Add a step, and return the buffer for its command. */
__attribute__((format(printf, 3, 4)))
struct buf *advice_step_add(struct diagnosis *d, const char *action,
                            const char *fmt, ...);

/* These append to a command.  They append nothing for a NULL value. */
void advice_step_word(struct buf *command, const char *word);
void advice_step_directories(struct buf *command,
                             const struct diagnosis_member *m);
/* Append the options that select the same cluster.  Members that are wrong or
 * down are left out. */
void advice_step_target(struct buf *command, const struct diagnosis *d);
/* Append "lifeboat WORDS" or "etcdctl WORDS", with those options. */
void advice_step_lifeboat(struct buf *command, const struct diagnosis *d,
                          const char *words);
void advice_step_etcdctl(struct buf *command, const struct diagnosis *d,
                         const char *words);
/* Return where to run etcdctl, as a suffix for the text of a step. */
const char *advice_step_etcdctl_host(const struct diagnosis *d);

/* ---- advice_host.c ---- */

void advice_host_clock(struct diagnosis *d);
void advice_host_ca(struct diagnosis *d);
void advice_host_certificates(struct diagnosis *d,
                              const struct diagnosis_finding *f);
void advice_host_address(struct diagnosis *d);
void advice_host_space(struct diagnosis *d, const struct diagnosis_member *m);
/* Advise deleting the file that a defragmentation has left in the directory of
 * `m`, and return whether a step was added. */
bool advice_host_leftover(struct diagnosis *d,
                          const struct diagnosis_member *m);

/* ---- advice_node.c ---- */

void advice_node_files(struct diagnosis *d);
/* Find a change of node files that explains a failure, and undo it. */
const struct diagnosis_finding *advice_node_change(const struct diagnosis *d);
void advice_node_undo(struct diagnosis *d, const struct diagnosis_finding *f);
/* Start the stopped services, or repair any component.  Both return whether a
 * step was added. */
bool advice_node_start(struct diagnosis *d, const char *condition);
bool advice_node(struct diagnosis *d);

/* ---- advice_ssh.c ---- */

/* What a command needs besides the usable hosts. */
enum {
	ADVICE_KEY = CLI_KEYS,
	ADVICE_BACKUPS = CLI_KEYS | CLI_SOURCE,
	ADVICE_EMPTY = 1 << 8,          /* the empty hosts in --ssh */
	ADVICE_LOST = 1 << 9,           /* all others in --lost */
	ADVICE_NO_OTHERS = 1 << 10,     /* not even the usable hosts */
	ADVICE_NAMES = 1 << 11,         /* in place of the members' addresses */
};
/* These two add a command to the last step.  `argument` may be NULL, and a NULL
 * node is this host. */
void advice_ssh_lifeboat(struct diagnosis *d, const char *words,
                         const char *argument, unsigned needs);
void advice_ssh_on(struct diagnosis *d, const struct diagnosis_node *n,
                   const char *line);
/* Append the command that runs `line` as root on the node. */
void advice_ssh_line(struct buf *command, const struct diagnosis_node *n,
                     const char *line);
/* The rest is only for `doctor --ssh`. */
void advice_ssh_replace(struct diagnosis *d, const struct diagnosis_member *m,
                        const char *condition);
void advice_ssh_restore(struct diagnosis *d, const char *condition,
                        const char *words, const char *argument);
void advice_ssh_rebuild(struct diagnosis *d);
/* Set up the empty hosts, or discard a single member's separate cluster that is
 * behind.  Both return whether they apply. */
bool advice_ssh_join(struct diagnosis *d, const char *condition);
bool advice_ssh_stray(struct diagnosis *d);

/* ---- advice_member.c ---- */

/* Start the `count` members, after fixing what keeps them from starting. */
void advice_member_start(struct diagnosis *d,
                         const struct diagnosis_member *const *members,
                         size_t count, const char *condition);
/* Start a member that was added, but has never run. */
void advice_member_first_start(struct diagnosis *d,
                               const struct diagnosis_member *m);
void advice_member_replace(struct diagnosis *d,
                           const struct diagnosis_member *m,
                           const char *condition);
void advice_member_remove(struct diagnosis *d, const struct diagnosis_member *m,
                          const char *condition);
/* Add a removed member again. */
void advice_member_rejoin(struct diagnosis *d, const struct diagnosis_member *m,
                          const char *condition);

/* ---- the choices ---- */

void advice_quorum(struct diagnosis *d);
/* Advise checking the connections between the members. */
void advice_quorum_network(struct diagnosis *d);
void advice_outage(struct diagnosis *d);

/* ---- advice_restore.c ---- */

/* Get the data out of a cluster that will not regain quorum. */
void advice_restore(struct diagnosis *d, const char *condition);
/* Restore the cluster from a snapshot of a member that responds. */
void advice_restore_snapshot(struct diagnosis *d, const char *condition);
/* Return to the data from before etcd restarted empty. */
void advice_restore_timeline(struct diagnosis *d);
/* Find out which of the members that differ has the right data. */
void advice_restore_compare(struct diagnosis *d);
/* Choose one of several clusters, without discarding the data of another. */
void advice_restore_choose(struct diagnosis *d);
