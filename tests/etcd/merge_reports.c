/* merge_reports.c - `doctor --ssh --json` without SSH.
 *
 *	merge_reports HOST...
 *
 * HOST.json is the output of `doctor --host-report`.  A host without that file
 * is unreachable. */
#include "restore/doctor/diagnosis.h"
#include "util/files/file.h"

static int read_node(struct diagnosis_node *n, const char *host, struct err *e)
{
	AUTO(buf_close) struct buf text = BUF_INIT(BUF_MAX_TEXT);
	char path[PATH_MAX];

	STR_COPY(n->address, host);
	STR_COPY(n->login, host);
	(void)snprintf(path, sizeof(path), "%s.json", host);
	n->is_unreachable = file_read(path, &text, e) < 0;
	return n->is_unreachable ? 0 : json_parse_buf(&n->report, &text, e);
}

static int run(struct diagnosis *d, int argc, char **argv, struct err *e)
{
	d->nodes = calloc((size_t)argc, sizeof(*d->nodes));
	if (d->nodes == NULL)
		return err_nomem(e);
	for (int i = 1; i < argc; i++)
		if (read_node(&d->nodes[d->node_count++], argv[i], e) < 0)
			return -1;
	if (diagnosis_ssh_merge(d, e) < 0)
		return -1;
	diagnosis_members(d);
	diagnosis_advice(d);
	return diagnosis_print(d, true, e);
}

int main(int argc, char **argv)
{
	struct err e = ERR_INIT;
	struct diagnosis *d = diagnosis_new(&e);
	const int rc = d != NULL ? run(d, argc, argv, &e) : -1;

	diagnosis_free(d);
	return rc < 0 ? cli_fail(&e) : rc;
}
