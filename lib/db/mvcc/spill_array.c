/* spill_array.c - a large array backed by a mapped temporary file. */
#include "db/mvcc/spill_array.h"

#include <sys/mman.h>

enum { STEP = 8 << 20 };

static void *map_memory(void *at, size_t len)
{
	return mmap(at, len, PROT_READ | PROT_WRITE,
	            MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE |
	            (at != NULL ? MAP_FIXED : 0), -1, 0);
}

/* Fall back to anonymous memory if no file can be created or mapped. */
static void *map(struct spill_array *b, size_t head)
{
	struct err ignored = ERR_INIT;
	void *p = MAP_FAILED;

	b->len = head - head % (size_t)sysconf(_SC_PAGESIZE);
	if (head < b->max &&
	    tempfile_open(&b->file, tempfile_dir(), &ignored) == 0 &&
	    ftruncate(b->file.fd, (off_t)b->max) == 0)
		p = mmap(NULL, b->max, PROT_READ | PROT_WRITE, MAP_SHARED,
		         b->file.fd, 0);
	if (p != MAP_FAILED && (b->len == 0 || map_memory(p, b->len) == p))
		return p;
	if (p != MAP_FAILED)
		(void)munmap(p, b->max);
	tempfile_close(&b->file);
	b->len = b->max;
	return map_memory(NULL, b->max);
}

int spill_array_open(struct spill_array *b, size_t max, struct err *e)
{
	return spill_array_open_head(b, max, SPILL_ARRAY_HEAD, e);
}

int spill_array_open_head(struct spill_array *b, size_t max, size_t head,
                          struct err *e)
{
	*b = (struct spill_array)SPILL_ARRAY_INIT;
	b->max = max;
	if (max > SPILL_ARRAY_IN_MEMORY) {
		b->at = map(b, head);
		if (b->at != MAP_FAILED)
			return 0;
		b->at = NULL;
		return err_sys(e, "cannot map %zu bytes", max);
	}
	b->at = calloc(1, max + 1);
	b->len = max;
	return b->at == NULL ? err_nomem(e) : 0;
}

/* Allocate disk space first, because writing to the mapping on a full disk
 * would kill the process. */
int spill_array_grow(struct spill_array *b, size_t len, struct err *e)
{
	size_t more;

	if (len <= b->len)
		return 0;
	if (len > b->max)
		return err_nomem(e);
	more = (len - b->len + STEP - 1) / STEP * STEP;
	more = more < b->max - b->len ? more : b->max - b->len;
	errno = posix_fallocate(b->file.fd, (off_t)b->len, (off_t)more);
	if (errno != 0)
		return err_sys(e, "cannot write to '%s'", tempfile_dir());
	b->len += more;
	return 0;
}

void spill_array_close(struct spill_array *b)
{
	if (b->max > SPILL_ARRAY_IN_MEMORY && b->at != NULL)
		(void)munmap(b->at, b->max);
	else
		free(b->at);
	tempfile_close(&b->file);
	*b = (struct spill_array)SPILL_ARRAY_INIT;
}
