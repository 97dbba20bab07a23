/* memtar.c - builds and reads back an in-memory tar archive. */
#include "util/pack/memtar.h"

#include "util/files/file.h"
#include "util/pack/tarball.h"

int memtar_add(struct memtar *p, const char *name, const struct tar_entry *part,
               const void *data, size_t len, struct err *e)
{
	static const char zeros[TARBALL_BLOCK];
	struct tar_entry own = *part;

	own.size = len;
	if (tarball_header(&p->tar, name, &own, e) < 0)
		return -1;
	buf_append(&p->tar, data, len);
	buf_append(&p->tar, zeros, (TARBALL_BLOCK - len % TARBALL_BLOCK) %
	           TARBALL_BLOCK);
	return buf_check(&p->tar, e);
}

int memtar_finish(struct memtar *p, struct err *e)
{
	static const char zeros[TARBALL_END];

	return buf_collect(&p->tar, zeros, sizeof(zeros), e);
}

void memtar_clear(struct memtar *p)
{
	file_wipe(&p->tar);
}

int memtar_read(void *arg, void *to, size_t cap, size_t *out_len, struct err *)
{
	struct memtar_reader *r = arg;
	size_t left = r->p->tar.len - r->at;

	*out_len = left < cap ? left : cap;
	(void)memcpy(to, r->p->tar.data + r->at, *out_len);
	r->at += *out_len;
	return 0;
}

int memtar_pull(void *arg, const void **out_data, size_t *out_len, struct err *)
{
	struct memtar_block *rest = arg;

	*out_data = rest->data;
	*out_len = rest->len;
	rest->len = 0;
	return 0;
}

int memtar_each(const void *tar, size_t len, memtar_entry_fn take, void *arg,
                struct err *e)
{
	struct memtar_block rest = { tar, len };
	AUTO_TARBALL struct tarball_in *t = NULL;
	struct tar_entry entry;
	const char *target;
	bool found;
	int rc = tarball_in_stream(&t, memtar_pull, &rest, e);

	while (rc == 0 &&
	       (rc = tarball_in_next_any(t, &entry, &target, &found, e)) == 0 &&
	       found) {
		AUTO(file_wipe) struct buf text = BUF_INIT(len);

		if (target != NULL)
			rc = buf_collect(&text, target, strlen(target), e);
		else if (S_ISREG(entry.mode))
			rc = tarball_in_copy(t, buf_collect, &text, e);
		if (rc == 0)
			rc = take(arg, &entry, &text, e);
	}
	return rc;
}
