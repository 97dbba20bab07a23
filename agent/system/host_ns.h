/* host_ns.h - work in the host's mount namespace, with its files and programs.
 * The container must share the host's PID namespace. */
#pragma once

#include "util/base/buf.h"

/* Enter the namespace. The container's own files become inaccessible. */
int host_ns_enter(struct err *e) MUST_USE;
/* Continue in a copy of that namespace, whose mounts the host does not see. */
int host_ns_unshare(struct err *e) MUST_USE;
/* Change the root directory, so that symbolic links resolve as on the host.
 * The container's own files stay reachable through relative paths. */
int host_ns_chroot(const char *root, struct err *e) MUST_USE;

/* Search for a program in root's usual PATH. Return false if it is missing. */
bool host_ns_find(const char *name, char out[PATH_MAX]);
/* Run a program, and kill it after WAIT_PROGRAM. Its output is appended to
 * `output`, which may be NULL. An error message quotes the last line. */
int host_ns_call(const char *const *argv, struct buf *output,
                 struct err *e) MUST_USE;
#define HOST_NS_CALL(output, e, ...) \
	host_ns_call((const char *const[]){ __VA_ARGS__, NULL }, output, e)
/* The same for a program whose failure does not matter. */
#define HOST_NS_TRY(output, ...) \
	((void)!HOST_NS_CALL(output, &(struct err)ERR_INIT, __VA_ARGS__))
/* False only if the path does not exist.  After any other error it is true, so
 * that the caller's next operation on the path reports that error. */
bool host_ns_has(const char *path);
/* Create a directory and its parents. */
int host_ns_make_dir(const char *path, struct err *e) MUST_USE;
/* Write a file atomically, with the mode and owner of `want`.  Unless `replace`
 * is set, an existing file is refused (ERR_REFUSED). */
int host_ns_write(const char *path, const struct stat *want,
                  const struct buf *text, bool replace, struct err *e) MUST_USE;
/* Durably rename a file, or remove it if `to` is NULL. A missing file is not an
 * error. */
int host_ns_move(const char *from, const char *to, struct err *e) MUST_USE;
/* Durably replace `to` with a copy of a text file, which may be on another file
 * system.  If `from` does not exist, remove `to`. */
int host_ns_copy(const char *from, const char *to, struct err *e) MUST_USE;
/* Remove a file or a directory tree, if it exists. Links are not followed. */
int host_ns_remove_tree(const char *path, struct err *e) MUST_USE;

/* argv: a host program and its arguments. It replaces this process. With
 * --input=FILE before it, it reads that file of the container. */
int host_ns_run(int argc, char **argv, struct err *e) MUST_USE;

/* Label a unit's RootDirectory so that systemd may run its programs.  Does
 * nothing if SELinux is disabled.  A failure to label is ERR_REFUSED if SELinux
 * is enforcing, and is otherwise ignored.  Requires host_ns_enter(). */
int host_ns_label_root(const char *root, struct err *e) MUST_USE;
