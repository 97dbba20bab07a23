/* snapshots_take.c - take a snapshot on a cluster's etcd hosts. */
#include "cluster/backups/snapshots_take.h"

#include "backup/source/location.h"
#include "cluster/hosts/agent.h"
#include "cluster/plan/node_files_s3.h"

struct request {
	struct session *session;
	const char *name;
	bool local_only, accept_reset;
	size_t first;                   /* earlier hosts are done */
	struct buf *output;               /* indexed by host number */
};

/* Pack the settings of lifeboat-snapshotd and the files that they refer to. */
static int pack(const struct session *session, size_t host, struct memtar *out,
                struct err *e)
{
	AUTO(desired_clear) struct desired d = {
		.list = { { .name = "snapshot" } }, .count = 1,
	};
	AUTO(node_files_clear) struct node_files files = NODE_FILES_INIT;

	strvec_add(&d.list[0].args, DESIRED_SNAPSHOTD);
	if (strvec_check(&d.list[0].args, e) < 0 ||
	    node_files_list(&session->c, &session->k, host, &d, &files, e) < 0)
		return -1;
	for (size_t i = 0; i < files.count; i++) {
		const struct node_files_entry *f = &files.list[i];
		const struct buf *text =
			file_contents_of(&session->contents, f);
		const struct tar_entry p = { .mode = 0600 };

		if (text == NULL)
			return err_set(e, ERR_MISSING,
			               "the cluster state has no '%s'",
			               f->name);
		if (memtar_add(out, f->path + 1, &p, text->data, text->len,
		               e) < 0)
			return -1;
	}
	return memtar_finish(out, e);
}

static int take(struct fleet_host *h, void *arg, struct err *e)
{
	static const char config[] = "--config=" DESIRED_SNAPSHOTD;
	/* Pass --new-cluster: these are the cluster's own hosts, so data that
	 * does not continue their snapshots comes from a restore, and not from
	 * another cluster. */
	const struct request *j = arg;
	char name[300];
	const char *args[9] = { "save", config, "--json", "--new-cluster",
	                        "--allow-lower-revision" };
	size_t n = 5;
	AUTO(memtar_clear) struct memtar files = MEMTAR_INIT;
	const struct agent o = {
		.program = "lifeboat-snapshotd", .args = args,
		.directory = LOCATION_DIR, .files = &files,
	};

	if (h->number < j->first)
		return 0;
	(void)snprintf(name, sizeof(name), "--name=%.280s",
	               j->name == NULL ? "" : j->name);
	if (j->name != NULL)
		args[n++] = name;
	if (j->accept_reset)
		args[n++] = "--accept-reset";
	if (j->local_only)
		args[n++] = "--to=";
	if (agent_bundle_send(h, &j->session->own, e) < 0 ||
	    pack(j->session, h->number, &files, e) < 0)
		return -1;
	return agent_run(h, &o,
	                 j->output == NULL ? NULL : &j->output[h->number], e);
}

static void take_all(struct request j)
{
	struct session *session = j.session;
	char store[NODE_FILES_S3_ADDRESS];

	/* Copies with the same name would overwrite each other, which not every
	 * store handles safely. The hosts therefore run one at a time until one
	 * has uploaded its copy. */
	node_files_s3_address(&session->c, store);
	for (; j.name != NULL && store[0] != '\0' && !j.local_only &&
	       j.first < session->fleet.count; j.first++) {
		const struct fleet_host *h = &session->fleet.hosts[j.first];

		(void)fleet_one(&session->fleet, j.first, CONFIG_ETCD, take,
		                &j);
		j.local_only = (h->node->roles & CONFIG_ETCD) != 0 && h->up &&
		               h->err.kind == ERR_NONE;
	}
	(void)fleet_each(&session->fleet, CONFIG_ETCD, take, &j);
}

void snapshots_take(struct session *session, const char *name, bool local_only,
                    struct buf *output)
{
	take_all((struct request){
		.session = session,
		.name = name,
		.local_only = local_only,
		.output = output,
	});
}

void snapshots_take_one(struct session *session, size_t host)
{
	struct request j = { .session = session, .local_only = true };

	(void)fleet_one(&session->fleet, host, CONFIG_ETCD, take, &j);
}

void snapshots_take_reset(struct session *session, const char *name,
                          struct buf *output)
{
	take_all((struct request){
		.session = session,
		.name = name,
		.accept_reset = true,
		.output = output,
	});
}
