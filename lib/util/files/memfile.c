/* memfile.c - in-memory files based on memfd_create(2). */
#include "util/files/memfile.h"

#include <sys/mman.h>

#include "util/files/fd.h"
#include "util/files/file.h"

int memfile_open(struct memfile *m, const char *text, size_t len, struct err *e)
{
	*m = (struct memfile)MEMFILE_INIT;
	m->fd = memfd_create("secret", MFD_CLOEXEC);
	if (m->fd < 0 || fchmod(m->fd, 0600) < 0)
		return err_sys(e, "cannot create an in-memory file");
	if (file_write_at(m->fd, text, len, 0) < 0)
		return err_sys(e, "cannot write an in-memory file");
	(void)snprintf(m->path, sizeof(m->path), "/proc/%ld/fd/%d",
	               (long)getpid(), m->fd);
	return 0;
}

void memfile_close(struct memfile *m)
{
	fd_close(&m->fd);
	*m = (struct memfile)MEMFILE_INIT;
}
