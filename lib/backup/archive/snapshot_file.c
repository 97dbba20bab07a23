/* snapshot_file.c - open a local or remote snapshot and decrypt it. */
#include "backup/archive/snapshot_file.h"

#include <unistd.h>

#include "backup/archive/encrypted.h"
#include "backup/archive/file_type.h"
#include "backup/source/locator.h"
#include "util/files/tempfile.h"

int snapshot_file_decrypt(int *fd, const char *identity, struct err *e)
{
	struct age_keys own = AGE_KEYS_INIT;
	struct err ignored = ERR_INIT;
	enum file_type form;
	int plain = -1, rc;

	if (identity == NULL || file_type_recognise(*fd, &form, &ignored) < 0 ||
	    form != FILE_TYPE_ENCRYPTED)
		return 0;
	rc = age_key_read(&own, identity, e);
	if (rc == 0)
		rc = encrypted_open(*fd, &own, tempfile_dir(), &plain, e);
	age_key_clear(&own);
	if (rc < 0)
		return -1;
	(void)close(*fd);
	*fd = plain;
	return 0;
}

int snapshot_file_open(const char *path, const char *identity,
                       const volatile sig_atomic_t *stop, int *out_fd,
                       struct err *e)
{
	int fd;

	if (locator_read(path, stop, &fd, e) < 0)
		return -1;
	if (snapshot_file_decrypt(&fd, identity, e) < 0) {
		(void)close(fd);
		return err_wrap(e, "'%s'", path);
	}
	*out_fd = fd;
	return 0;
}
