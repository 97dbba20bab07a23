/* store_window.c - a sliding window over a remote file. */
#include "backup/store/store_window.h"

#include "util/base/interrupt.h"

int store_window_new(struct store_window **out, struct store *s, struct err *e)
{
	struct store_window *w = malloc(sizeof(*w));

	if (w == NULL)
		return err_nomem(e);
	*w = (struct store_window){ .store = s, .file = STORE_READER_INIT };
	w->file.block.max = STORE_WINDOW_BYTES;
	*out = w;
	return 0;
}

static uint64_t block_start(const struct store_window *w)
{
	return w->file.at - w->file.block.len;
}

static int download(struct store_window *w, const char *name, uint64_t at,
                    struct err *e)
{
	bool restart = strcmp(w->name, name) != 0 || at < block_start(w);

	if (restart) {
		STR_COPY(w->name, name);
		w->file.at = 0;
	}
	for (; restart || (at >= w->file.at && w->file.at < w->file.size);
	     restart = false)
		if (interrupt_check(e) < 0 ||
		    store_read(w->store, name, &w->file, e) < 0) {
			w->name[0] = '\0';
			return -1;
		}
	return 0;
}

int store_window_seek(struct store_window *w, const char *name, uint64_t at,
                      struct err *e)
{
	struct err why = ERR_INIT;

	if (download(w, name, at, &why) == 0)
		return 0;
	/* An uploader may have replaced the segments with one object. */
	if (why.kind == ERR_MISSING && store_uses_segments(w->store))
		return download(w, name, at, e);
	return err_copy(e, &why);
}

ssize_t store_window_read(struct store_window *w, const char *name, void *to,
                          size_t len, uint64_t at, struct err *e)
{
	size_t done = 0;

	while (done < len) {
		size_t n = len - done;

		if (store_window_seek(w, name, at, e) < 0)
			return -1;
		if (at >= w->file.at)
			break;
		if (n > w->file.at - at)
			n = (size_t)(w->file.at - at);
		(void)memcpy((char *)to + done,
		             w->file.block.data + (at - block_start(w)), n);
		done += n;
		at += n;
	}
	return (ssize_t)done;
}

void store_window_free(struct store_window *w)
{
	if (w != NULL)
		store_reader_close(&w->file);
	free(w);
}
