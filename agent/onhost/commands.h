/* commands.h - the subcommands of lifeboat-onhost. */
#pragma once

#include "util/base/buf.h"

/* Print a command's result as it is, or fail if it is incomplete. */
static inline int cmd_print(const struct buf *text, struct err *e)
{
	if (buf_check(text, e) < 0)
		return -1;
	if (text->len > 0 &&
	    fwrite(text->data, 1, text->len, stdout) != text->len)
		return err_sys(e, "cannot print the result");
	return 0;
}

/* Print the listing of cluster/backups/host_listing.h.
 * argv: the snapshot directory; by default that of the host's own daemon. */
int cmd_backups_run(int argc, char **argv, struct err *e) MUST_USE;

/* Handle the operator's own files on a control plane node.
 * argv is one of the following.  Both print a JSON list.
 *
 *	scan WORD...    run a request of plan/custom_files_scan.h
 *	create DIRECTORY=MODE:UID:GID...
 *	                create these directories, then the files below /stage
 *	                and /pods, unless they exist; list the new files */
int cmd_custom_files_run(int argc, char **argv, struct err *e) MUST_USE;

/* Report the key count and hash of an etcd server.
 * argv: the etcd URL and a revision. Prints the digest at that revision as
 * JSON. */
int cmd_etcd_digest_run(int argc, char **argv, struct err *e) MUST_USE;

/* Print facts about the host as JSON.
 * argv: the host's root directory, then the directories whose disks are
 * checked, starting with the etcd data directory. */
int cmd_facts_run(int argc, char **argv, struct err *e) MUST_USE;

/* Print a JSON list of the components that do not work, as findings of `doctor`
 * with a code, a subject and a message.  It takes no arguments, and must
 * already be in the host's namespaces. */
int cmd_health_run(int argc, char **argv, struct err *e) MUST_USE;

/* Manage the images of a host without Docker.
 * argv: the CRI endpoint, then one of the following.
 *
 *	find IMAGE      print its ID
 *	pull IMAGE      with the credentials in /stage/user and /stage/password
 *	load            import the archive /stage/file
 *	remove IMAGE */
int cmd_image_run(int argc, char **argv, struct err *e) MUST_USE;

/* Install files on the host.
 * argv: directories that contain the new files under their host paths, then the
 * host's root directory. Each file that differs is replaced atomically, and its
 * path is printed. A missing directory counts as empty. */
int cmd_install_run(int argc, char **argv, struct err *e) MUST_USE;

/* Manage the static pods and the kubelet service that kubeadm installs.
 * argv is one of the following.  Everything in /stage is installed first.
 *
 *	look, programs          print facts about the host as JSON
 *	stage NAME...           have kubeadm generate the components' files
 *	phase WORD...           run `kubeadm init phase` for the cluster
 *	keep NAME               copy its files now, so that `undo` is safe
 *	                        even if `place` or `remove` never runs
 *	place NAME              activate staged files; NAME must be stopped
 *	stop NAME SECONDS       stop it, and keep it stopped after a reboot
 *	pause                   stop the kubelet until the next reboot
 *	start NAME
 *	remove NAME             remove a stopped component
 *	undo NAME               revert `place` or `remove`; NAME must be stopped
 *	why NAME                if it exits at startup, print its log tail
 *	lacks RUNTIME IMAGE...  print the images that are missing
 *	empty RUNTIME           remove all pods */
int cmd_kubeadm_run(int argc, char **argv, struct err *e) MUST_USE;

/* Renew a kubeadm node's certificates.  argv is one of the following.
 *
 *	list             print them with node_certs_put()
 *	renew [DIR/]     have kubeadm renew a copy, and print that; with DIR,
 *	                 keep the old files there, and install the new ones
 *	sign PEM         print a renewed client certificate
 *	kubelet PEM      install it as the kubelet's
 *	startable        fail if the kubelet could not start even with that
 *	await-etcd       wait until the kubelet has started etcd
 *	restart-clients  restart the daemon, and the pods that use admin.conf */
int cmd_certs_run(int argc, char **argv, struct err *e) MUST_USE;

/* Manage the services of a host without Docker; see service_manager.h.
 * argv: the CRI endpoint, then one of the following.
 *
 *	list                    print all services as JSON
 *	read NAME               print its definition and state as JSON
 *	logs NAME LINES all|stdout
 *	create NAME RUN_ID      from the definition in /stage/spec.json
 *	enable|disable|start|reload|remove NAME
 *	stop NAME SECONDS
 *	rename NAME NEW_NAME
 *	sweep                   remove the temporary services of dead runs */
int cmd_service_run(int argc, char **argv, struct err *e) MUST_USE;

/* Keep a container running while its client is connected.
 * Run until standard input is closed. A dot is written periodically, so that a
 * dead connection is detected. */
int cmd_lock_run(int argc, char **argv, struct err *e);
/* Without Docker: take the cluster lock or a lease, print "ready", and keep it
 * until killed.  A lock that is taken fails with ERR_BUSY.
 * argv: the run ID and, for the lock, a description of the run. */
int cmd_lock_cluster(int argc, char **argv, struct err *e) MUST_USE;
int cmd_lock_lease(int argc, char **argv, struct err *e) MUST_USE;
/* Print "held RUN_ID DESCRIPTION" if the cluster lock is held. */
int cmd_lock_holder(int argc, char **argv, struct err *e) MUST_USE;
/* Remove the files of killed calls, and print the reason if that fails.
 * argv: the run ID, if the run holds the cluster lock.  The programs of earlier
 * holders are then killed first. */
int cmd_lock_orphans(int argc, char **argv, struct err *e) MUST_USE;

/* Set up a kubeadm control plane node; see cluster/rebuild/node_host.h.
 * argv is one of the following.  Lines of output are warnings.
 *
 *	facts               print the facts as JSON
 *	check BYTES pull|-  check the staged files, for a database of that size
 *	isolate apply|-     prepare a spare for a rehearsal, or only check it
 *	discard             remove the rehearsal
 *	install             write the staged record and files
 *	commit, finish      advance the record, and remove it
 *	collect             print a NUL, and then this node's files
 *	restart NAME        restart the kubelet or a static pod
 *	worked              print the snapshot whose files last worked
 *	probe               print the first component that is not healthy
 *	compare with-data|-, replace ID, stage ID, forth ID, back ID,
 *	images pull|-, packages VERSION         see agent/node/node_setup.h
 *	endpoint FROM TO    replace the kubelet's server */
int cmd_node_run(int argc, char **argv, struct err *e) MUST_USE;

/* Test TCP connectivity between hosts.
 * argv: ports. Listens on those that are free, prints "ready", and accepts
 * connections until it is killed or WAIT_PORTS expires. */
int cmd_ports_listen(int argc, char **argv, struct err *e) MUST_USE;
/* argv: "host port" pairs. Connects to all in parallel, and prints a line with
 * the reason for each one that is unreachable. */
int cmd_ports_reach(int argc, char **argv, struct err *e) MUST_USE;
/* argv: the URLs and the CA certificate for old_cluster_find_api(). Prints the
 * URL that it finds, if any. */
int cmd_ports_find_api(int argc, char **argv, struct err *e) MUST_USE;

/* Print the regular files of a host file or directory as a tar archive.
 * argv: its path below AGENT_ROOT.  Names start with its last component. */
int cmd_read_run(int argc, char **argv, struct err *e) MUST_USE;
/* argv: such paths.  Prints the "index" of the first that exists, or -1. */
int cmd_read_find(int argc, char **argv, struct err *e) MUST_USE;

/* Remove directories from the host.
 * argv: an optional "--keep FILE", then host directories. Mounts under a
 * directory are unmounted first, and their contents are kept. A directory whose
 * name ends in "/" is only emptied. Requires the host's PID namespace. */
int cmd_remove_run(int argc, char **argv, struct err *e) MUST_USE;
/* Remove Lifeboat's own files from a host without Docker. */
int cmd_remove_uninstall(int argc, char **argv, struct err *e) MUST_USE;

/* Run one program for the sudo transport; see cluster/hosts/agent_wire.h.
 * argv: the bundle, HOME/bundles/DIGEST.  Scratch files go to HOME/tmp.  This
 * is the only command that starts in the host's own file system. */
int cmd_serve_run(int argc, char **argv, struct err *e) MUST_USE;

/* Swap the directories of an etcd member during a restore.
 * argv: a subcommand, a restore ID and the directories. "aside", "begin",
 * "forth", "back", "end" and "drop" call the functions in dir_swap.h. "drop"
 * prints the ID of the data that it keeps, if any. "clean" deletes the old data
 * of all finished restores except the given one, and prints their IDs. "list"
 * prints all restores as JSON. These two also take the ID "-". "identify"
 * prints the cluster ID of a restore's old data as JSON, or 0 if unknown. */
int cmd_swap_run(int argc, char **argv, struct err *e) MUST_USE;

/* Control the components of a cluster that Lifeboat does not manage, without
 * changing their configuration.  argv is one of the following.
 *
 *	survey              print the JSON that unmanaged_check.h describes
 *	look, why NAME, stop NAME SECONDS, start NAME, pause
 *	                    as for cmd_kubeadm_run()
 *	join MEMBERS        start the stopped etcd as a new member, with this
 *	                    --initial-cluster until the next `stop` or `start`
 *	startable           fail if a component could not start
 *	joinable            fail if `join` is impossible
 *	snapshot            take one with the settings of the host's daemon */
int cmd_unmanaged_run(int argc, char **argv, struct err *e) MUST_USE;
