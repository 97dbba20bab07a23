/* host_certs.c - compare a host's certificates with the cluster state. */
#include "cluster/session/host_certs.h"

#include <stdio.h>
#include <string.h>

#include "cluster/engine/kubeadm_host.h"

static int compare(const struct node_files_entry *f, const struct buf *wanted,
                   const char *pem, struct host_certs *out, struct err *e)
{
	struct cert_info is;

	if (wanted == NULL || wanted->len == 0 || pem == NULL ||
	    strcmp(wanted->data, pem) == 0)
		return 0;
	if (cert_read(pem, strlen(pem), &is, e) < 0)
		return err_wrap(e, "%s", f->path);
	if (out->replaced++ > 0 && is.until >= out->first_end)
		return 0;
	out->first_end = is.until;
	STR_COPY(out->first_path, f->path);
	return 0;
}

int host_certs_read(struct fleet_host *h, const struct session *session,
                    struct host_certs *out, struct err *e)
{
	AUTO(node_files_clear) struct node_files files = NODE_FILES_INIT;
	AUTO(desired_clear) struct desired d = { .count = 0 };
	const struct json *look, *found;

	*out = (struct host_certs){ .replaced = 0 };
	if (kubeadm_host_look(h, &look, e) < 0)
		return -1;
	found = json_member(look, "certificates");
	if (desired_node(&session->c, &session->k, h->number, &d, e) < 0 ||
	    node_files_list(&session->c, &session->k, h->number, &d, &files,
	                    e) < 0)
		return -1;
	for (size_t i = 0; i < files.count; i++) {
		const struct node_files_entry *f = &files.list[i];

		if (f->kind == NODE_FILES_CERT &&
		    compare(f, file_contents_of(&session->contents, f),
		            json_text(json_member(found, f->path)), out, e) < 0)
			return -1;
	}
	return 0;
}
