/* remote_common.c - code shared by the S3 and SFTP stores. */
#include "backup/store/remote_common.h"

#include "backup/store/local_store.h"
#include "util/files/atomic_file.h"

/* Download bytes `from` to `to` of a file to the same offsets in `out`. */
static int copy_range(struct store *s, const char *name, uint64_t from,
                      uint64_t to, const struct tempfile *out, struct err *e)
{
	AUTO(buf_close) struct buf data = BUF_INIT(STORE_READ_MAX);

	for (; from < to; from += data.len) {
		uint64_t end = to - from < data.max ? to : from + data.max;

		if (s->ops->range(s, name, from, end, &data, e) < 0 ||
		    tempfile_write(out, from, data.data, data.len, e) < 0)
			return -1;
	}
	return 0;
}

int remote_common_open_ends(struct store *s, const struct store_item *i,
                            size_t end, int *out_fd, struct err *e)
{
	uint64_t head = i->size < end ? i->size : end;
	uint64_t tail = i->size - head < end ? head : i->size - end;
	AUTO(tempfile_close) struct tempfile t = TEMPFILE_INIT;

	if (tempfile_open(&t, NULL, e) < 0)
		return -1;
	if (ftruncate(t.fd, (off_t)i->size) < 0)
		return err_sys(e, "cannot create a temporary file");
	if (copy_range(s, i->name, 0, head, &t, e) < 0 ||
	    copy_range(s, i->name, tail, i->size, &t, e) < 0)
		return -1;
	return tempfile_keep(&t, 0, out_fd, e);
}

int remote_common_list(struct store *s, struct store_list *l, struct err *e)
{
	char pin[STORE_NAME_MAX + 8];

	if (s->ops->list_segments(s, "", l, e) < 0)
		return -1;
	for (size_t p = 0; p < l->count; p++)
		for (size_t i = 0; local_store_is_pin(l->items[p].name) &&
		     i < l->count; i++) {
			(void)snprintf(pin, sizeof(pin), ".%s.pin",
			               l->items[i].name);
			if (strcmp(pin, l->items[p].name) == 0)
				l->items[i].pinned = true;
		}
	return 0;
}

int remote_common_remove(struct store *s, const char *name, struct err *e)
{
	struct store_item i;

	if (name[0] == '.' && !atomic_file_is_leftover(name))
		return err_set(e, ERR_REFUSED,
		               "cannot remove '%s': not a snapshot", name);
	if (s->ops->stat(s, name, &i, e) < 0)
		return -1;
	if (i.pinned)
		return err_set(e, ERR_REFUSED, "'%s' is pinned", name);
	return s->ops->note(s, name, NULL, e);
}

int remote_common_check_pin(struct store *s, const char *name, struct err *e)
{
	struct store_item i;

	if (store_stat(s, name, &i, e) < 0)
		return -1;
	return name[0] != '.' ? 0
	       : err_set(e, ERR_REFUSED, "'%s' is not a snapshot", name);
}
