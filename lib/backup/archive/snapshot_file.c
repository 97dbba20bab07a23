/* snapshot_file.c - open a local or remote snapshot and decrypt it. */
#include "backup/archive/snapshot_file.h"

#include "backup/archive/encrypted.h"
#include "backup/archive/file_type.h"
#include "backup/archive/trust.h"
#include "util/base/interrupt.h"
#include "util/files/atomic_file.h"
#include "util/files/fd.h"
#include "util/files/file.h"
#include "util/files/tempfile.h"

int snapshot_file_needs_signature(const struct snapshot_file *f, struct err *e)
{
	return f->is_own ? 0 : trust_requires(f->store, e);
}

/* Users rename the files that they download. */
static const char *signed_name(const struct snapshot_file *f)
{
	return f->path != NULL ? NULL : f->name;
}

int snapshot_file_authenticate(const struct snapshot_file *f, int fd,
                               struct err *e)
{
	AUTO(manifest_clear) struct manifest m = MANIFEST_INIT;
	const int rc = snapshot_file_needs_signature(f, e);

	if (rc <= 0 || encrypted_authenticate(fd, signed_name(f), &m, e) == 0)
		return rc < 0 ? -1 : 0;
	(void)err_about(e, f->label);
	return err_wrap(e, "'%s'", f->label);
}

int snapshot_file_keys(const struct snapshot_file *f, const char *identity,
                       struct age_keys *out, struct err *e)
{
	const int rc = snapshot_file_needs_signature(f, e);

	if (rc > 0) {
		out->admit = encrypted_admit;
		out->admit_arg = signed_name(f);
	}
	return rc < 0 ? -1 : age_key_read(out, identity, e);
}

/* The file may change after its signature was checked, so the content does not
 * decide whether a signed one is decrypted. */
static int decrypt(const struct snapshot_file *f, int *fd, const char *identity,
                   struct err *e)
{
	AUTO(age_key_clear) struct age_keys own = AGE_KEYS_INIT;
	struct err ignored = ERR_INIT;
	enum file_type form;
	int plain = -1;

	if (identity == NULL ||
	    (snapshot_file_needs_signature(f, e) == 0 &&
	     (file_type_recognise(*fd, &form, &ignored) < 0 ||
	      form != FILE_TYPE_ENCRYPTED)))
		return 0;
	if (snapshot_file_keys(f, identity, &own, e) < 0 ||
	    encrypted_open(*fd, &own, tempfile_dir(), &plain, e) < 0)
		return -1;
	(void)close(*fd);
	*fd = plain;
	return 0;
}

int snapshot_file_decrypt(int *fd, const char *identity, struct err *e)
{
	return decrypt(&(struct snapshot_file){ .is_own = true }, fd, identity,
	               e);
}

/* Unlike store_open(), this follows a link that the user has named. */
static int open_stored(const struct snapshot_file *f, int *out_fd,
                       struct err *e)
{
	char path[PATH_MAX];

	if (f->path != NULL)
		return file_open(f->path, out_fd, e);
	if (f->store->path == NULL)
		return store_open(f->store, f->name, out_fd, e);
	(void)snprintf(path, sizeof(path), "%s/%s", f->store->path, f->name);
	return file_open(path, out_fd, e);
}

int snapshot_file_open(const struct snapshot_file *f, const char *identity,
                       int *out_fd, struct err *e)
{
	AUTO_FD int fd = -1;

	if (open_stored(f, &fd, e) < 0 ||
	    snapshot_file_authenticate(f, fd, e) < 0)
		return -1;
	if (decrypt(f, &fd, identity, e) < 0) {
		(void)err_about(e, f->label);
		return err_wrap(e, "'%s'", f->label);
	}
	*out_fd = fd;
	fd = -1;
	return 0;
}

int snapshot_file_copy(int fd, struct atomic_file *to, struct err *e)
{
	char block[1 << 16];
	ssize_t n;

	for (uint64_t at = 0; interrupt_check(e) == 0; at += (uint64_t)n) {
		n = file_read_at(fd, block, sizeof(block), at);
		if (n < 0)
			return err_sys(e, "cannot read the snapshot");
		if (n == 0)
			return atomic_file_sync(to, e);
		if (atomic_file_write(to, block, (size_t)n, e) < 0)
			break;
	}
	return -1;
}
