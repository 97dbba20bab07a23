/* raw_db_in.c - read a raw database file, using mmap where possible. */
#include "backup/archive/raw_db_in.h"

#include <stdlib.h>
#include <sys/mman.h>

#include "util/files/file.h"

enum { BLOCK = 256 << 10 };

/* Return the next bytes from the mapping, or NULL to fall back to read(). The
 * pages are populated first, because an I/O error on access would kill the
 * process. */
static const void *map_block(struct raw_db_in *p, size_t want)
{
	if (p->map == NULL) {
		void *map = mmap(NULL, (size_t)p->size, PROT_READ, MAP_PRIVATE,
		                 p->fd, 0);

		if (map == MAP_FAILED)
			return NULL;
		p->map = map;
	}
	return madvise(p->map + p->at, want, MADV_POPULATE_READ) == 0
	       ? p->map + p->at : NULL;
}

static int read_block(struct raw_db_in *p, size_t want, struct err *e)
{
	ssize_t n;

	if (p->data == NULL && (p->data = malloc(BLOCK)) == NULL)
		return err_nomem(e);
	n = file_read_at(p->fd, p->data, want, p->at);
	if (n < 0)
		return err_sys(e, "cannot read the database");
	return (size_t)n == want ? 0
	       : err_set(e, ERR_CORRUPT,
	                 "the file was truncated while being read");
}

int raw_db_in_read(struct raw_db_in *p, const void **out_data, size_t *out_len,
                   struct err *e)
{
	uint64_t left = p->size - p->at;
	size_t want = left < BLOCK ? (size_t)left : BLOCK;
	const void *mapped = want == 0 ? NULL : map_block(p, want);

	if (mapped == NULL && want > 0 && read_block(p, want, e) < 0)
		return -1;
	p->at += want;
	*out_data = mapped == NULL ? p->data : mapped;
	*out_len = want;
	return 0;
}

bool raw_db_in_stays(const struct raw_db_in *p, const void *data)
{
	const unsigned char *at = data;

	return p->map != NULL && at >= p->map && at < p->map + p->size;
}

void raw_db_in_close(struct raw_db_in *p)
{
	if (p->map != NULL)
		(void)munmap(p->map, (size_t)p->size);
	free(p->data);
	p->map = NULL;
	p->data = NULL;
}
