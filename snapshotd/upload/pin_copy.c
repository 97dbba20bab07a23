/* pin_copy.c - repeat a local pin in a destination, and remove it again. */
#include "snapshotd/upload/pin_copy.h"

/* The marker is the sidecar of "NAME.pin". */
enum { MARKER_SIZE = STORE_NAME_MAX + sizeof(".pin") };

#define MARKER_OF(name) marker_of(name, (char[MARKER_SIZE]){})
static const char *marker_of(const char *name, char out[MARKER_SIZE])
{
	(void)snprintf(out, MARKER_SIZE, "%s.pin", name);
	return out;
}

static int find_marker(struct store *dest, const char *name, struct err *e)
{
	AUTO(buf_close) struct buf text = BUF_INIT(BUF_MAX_LINE);

	return store_get_sidecar(dest, MARKER_OF(name), &text, e);
}

int pin_copy_add(struct store *dest, const char *name, struct err *e)
{
	AUTO(buf_close) struct buf text = BUF_INIT(BUF_MAX_LINE);
	struct store_item copy;

	if (store_stat(dest, name, &copy, e) < 0)
		return -1;
	if (copy.pinned)
		return 0;
	buf_puts(&text, "{\"inherited\": true}\n");
	if (buf_check(&text, e) < 0 ||
	    store_set_sidecar(dest, MARKER_OF(name), &text, e) < 0)
		return -1;
	return store_pin(dest, name, e);
}

int pin_copy_remove(struct store *dest, const char *name, struct err *e)
{
	if (find_marker(dest, name, e) < 0 || store_unpin(dest, name, e) < 0)
		return -1;
	return pin_copy_detach(dest, name, e);
}

/* Look first, because the credentials may not allow deletions. */
int pin_copy_detach(struct store *dest, const char *name, struct err *e)
{
	if (find_marker(dest, name, e) < 0)
		return e->kind == ERR_MISSING ? 0 : -1;
	return store_set_sidecar(dest, MARKER_OF(name), NULL, e);
}
