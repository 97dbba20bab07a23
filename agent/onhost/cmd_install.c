/* cmd_install.c - the "install" command: copy staged files to the host. */
#include "agent/onhost/commands.h"

#include "agent/system/host_ns.h"
#include "cluster/certs/encryption_rotate.h"
#include "util/base/buf.h"
#include "util/base/digest.h"
#include "util/base/str.h"
#include "util/files/atomic_file.h"
#include "util/files/dir_walk.h"
#include "util/files/file.h"

/* Return true if `path` already has this content, mode and owner. */
static bool is_current(const char *path, const struct stat *want,
                       const struct buf *text)
{
	AUTO(file_wipe) struct buf old = BUF_INIT(BUF_MAX_STATE);
	struct err ignored = ERR_INIT;
	struct stat st;

	return lstat(path, &st) == 0 && S_ISREG(st.st_mode) &&
	       st.st_mode == want->st_mode && st.st_uid == want->st_uid &&
	       st.st_gid == want->st_gid && st.st_size == want->st_size &&
	       file_read(path, &old, &ignored) == 0 &&
	       (text->len == 0 || memcmp(old.data, text->data, text->len) == 0);
}

/* Older snapshots, and the data that a restore moves aside, may need a Secrets
 * key that the new file lacks. */
static int keep_dropped_keys(const char *path, const struct buf *text,
                             struct err *e)
{
	AUTO(file_wipe) struct buf old = BUF_INIT(BUF_MAX_STATE);
	char digest[DIGEST_HEX + 1], copy[4096 + 32];

	if (!str_has_suffix(path, "/encryption.yaml") || !host_ns_has(path))
		return 0;
	if (file_read(path, &old, e) < 0)
		return -1;
	if (!encryption_rotate_drops(&old, text))
		return 0;
	if (digest_of_hex(old.data, old.len, digest, e) < 0)
		return -1;
	/* A copy of this name has the same content. */
	(void)snprintf(copy, sizeof(copy), "%s.replaced-%.16s", path, digest);
	return atomic_file_save(copy, &old, 0600, true, e);
}

/* The replaced files are generated from cluster.yml and the state, and the
 * caller has checked that the host belongs to that cluster. */
static int install(const struct dir_walk_entry *t, void *arg, struct err *e)
{
	const char *directory = arg;
	AUTO(file_wipe) struct buf text = BUF_INIT(BUF_MAX_STATE);
	const char *path = t->path + strlen(directory);

	if (!S_ISREG(t->st->st_mode))
		return 0;
	if (file_read(t->path, &text, e) < 0)
		return -1;
	if (is_current(path, t->st, &text))
		return 0;
	if (keep_dropped_keys(path, &text, e) < 0 ||
	    host_ns_write(path, t->st, &text, true, e) < 0)
		return -1;
	(void)printf("%s\n", path);
	return 0;
}

int cmd_install_run(int argc, char **argv, struct err *e)
{
	if (argc < 2)
		return err_set(e, ERR_USAGE, "install requires source "
		               "directories and the host's root directory");
	if (host_ns_chroot(argv[argc - 1], e) < 0)
		return -1;
	for (int i = 0; i < argc - 1; i++) {
		char *directory = argv[i] + strspn(argv[i], "/");

		if (dir_walk(directory, install, directory, e) < 0)
			return -1;
	}
	return 0;
}
