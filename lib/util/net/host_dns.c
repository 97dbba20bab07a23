/* host_dns.c - copies the host's resolv.conf into this container. */
#include "util/net/host_dns.h"

#include "util/files/fd.h"
#include "util/files/file.h"
#include "util/files/rooted.h"

#define RESOLV_CONF "/etc/resolv.conf"

/* The file may be a mount point, which a rename cannot replace.  It is only a
 * copy, and the next update repairs a partial write. */
static int copy(const char *from, struct err *e)
{
	AUTO(buf_close) struct buf text = BUF_INIT(BUF_MAX_TEXT);
	AUTO_FD int fd = -1;

	if (file_read(from, &text, e) < 0)
		return -1;
	if (file_has_text(RESOLV_CONF, &text))
		return 0;
	fd = open(RESOLV_CONF, O_WRONLY | O_CREAT | O_CLOEXEC, 0644);
	if (fd < 0 || file_write_at(fd, text.data, text.len, 0) < 0 ||
	    ftruncate(fd, (off_t)text.len) < 0)
		return err_sys(e, "cannot update '" RESOLV_CONF "'");
	return 0;
}

int host_dns_update(struct host_dns *h, struct err *e)
{
	struct err ignored = ERR_INIT;
	char path[PATH_MAX];

	if (access(HOST_DNS_ROOT, F_OK) < 0)
		return 0;
	rooted_path(HOST_DNS_ROOT, RESOLV_CONF, path);
	if (copy(path, e) == 0) {
		h->followed = true;
		return 0;
	}
	/* The first error is the one to report. */
	if (!h->followed)
		(void)copy(HOST_DNS_FALLBACK, &ignored);
	(void)err_wrap(e, "cannot follow the host's " RESOLV_CONF);
	return err_hint(e, "restart the daemon when the name servers change");
}
