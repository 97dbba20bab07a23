/* recovery_files.c - return the node files to the time of the restored data. */

#include "backup/archive/snapshot_parts.h"
#include "cluster/engine/kubeadm_host.h"
#include "cluster/rebuild/node_components.h"
#include "cluster/rebuild/node_host.h"
#include "restore/cluster/recovery.h"
#include "util/formats/json_lookup.h"

int recovery_files_open(const struct recovery *r, struct node_backups *out,
                        struct node_history_target *target, struct err *e)
{
	struct recovery_points_request asked;
	const struct catalog_entry *base;

	*out = (struct node_backups){
		.events = &r->session.events, .set = r->ref.set,
		.base = &r->from, .identity = r->identity,
	};
	if (pitr_request(&r->target, &asked, e) < 0 ||
	    node_backups_list(out, e) < 0)
		return -1;
	base = out->set != NULL ? backup_set_entry(out->set, &r->from) : NULL;
	*target = (struct node_history_target){ .until_ms = asked.at_ms };
	if (base != NULL && r->ref.kind != BACKUP_NEWEST &&
	    !pitr_is_asked(&r->target))
		target->until_ms = base->taken * 1000;
	if (target->until_ms != 0 || asked.revision != 0)
		target->revision = r->revision;
	return 0;
}

static int compare_versions(const struct recovery *r, struct fleet_host *h,
                            const struct node_tar *files, struct err *e)
{
	const struct json *look;

	if (kubeadm_host_look_cached(h, &look, e) < 0)
		return -1;
	for (size_t i = 0; i < NODE_COMPONENTS_STATEFUL; i++) {
		const char *pod = node_inspect_pods[i];
		const struct json *own = json_lookup_item(
			json_member(look, "components"), "name", pod);
		struct version is, was = node_components_version(files, pod);

		if (version_of_image(json_text_at(own, "image"), &is) &&
		    was.minor != 0 && strcmp(is.text, was.text) != 0)
			reporter_warn(&r->session.events, h->node->address,
			              "it keeps running %s %s, but the backup "
			              "is from %s; to restore that version "
			              "too, add --with-files", pod, is.text,
			              was.text);
	}
	return 0;
}

/* The data can be restored without the files. */
static int warn_of_versions(struct recovery *r, struct err *e)
{
	AUTO(node_tar_clear) struct node_tar files = NODE_TAR_INIT;
	struct fleet *f = &r->session.fleet;
	struct err why = ERR_INIT;

	if (snapshot_parts_node_files(&r->from, r->identity, &files,
	                              &why) < 0 && why.kind != ERR_MISSING)
		reporter_warn(&r->session.events, "versions", "they were not "
		              "compared: %s", ERR_BRIEF(&why));
	for (size_t i = 0; files.count > 0 && i < f->count; i++)
		if (compare_versions(r, &f->hosts[i], &files, e) < 0)
			return -1;
	return 0;
}

static int check_packages(struct fleet_host *h, void *arg, struct err *e)
{
	const struct recovery *r = arg;

	return node_host_send(&r->session, h, "packages", r->files_version.text,
	                      NULL, e);
}

static int stage_host(struct recovery *r, struct fleet_host *h,
                      struct node_backups *b,
                      const struct node_history_target *target, struct err *e)
{
	const struct json *survey = r->unmanaged.check.surveys[h->number];
	struct node_plan n = {
		.host = json_text_at(survey, "api.address"), .facts = survey,
	};
	const struct version other = r->files_version;
	AUTO_JSON struct json *changes = NULL;

	if (node_history_find(b, target, &n, e) < 0)
		return -1;
	n.files = n.from->files;        /* borrowed */
	r->files_version = node_components_version(&n.files, "kube-apiserver");
	if (other.minor != 0 && strcmp(other.text, r->files_version.text) != 0)
		reporter_warn(b->events, h->node->address, "its files of that "
		              "time are for %s, but another node's are for %s",
		              r->files_version.text, other.text);
	/* The etcd that wrote the data will read it. */
	r->of[h->number].etcd.version[0] = '\0';
	if (node_host_compare(&r->session, h, &n, true, &changes, e) < 0)
		return -1;
	if (r->session.dry_run)
		return 0;
	return node_host_send(&r->session, h, "stage", r->id, &n, e);
}

int recovery_files_stage(struct recovery *r, struct err *e)
{
	AUTO(node_backups_clear) struct node_backups b = { .count = 0 };
	struct fleet *f = &r->session.fleet;
	struct node_history_target target;

	if (!r->session.c.unmanaged || r->command != RECOVERY_CLUSTER)
		return 0;
	if (!r->with_files)
		return r->own_data ? 0 : warn_of_versions(r, e);
	if (!recovery_has_target(r))
		return err_set(e, ERR_USAGE, "--with-files needs a snapshot, "
		               "--at, --revision or --timeline");
	reporter_step(&r->session.events, "node files");
	if (recovery_files_open(r, &b, &target, e) < 0)
		return -1;
	for (struct fleet_host *h = f->hosts; h < f->hosts + f->count; h++)
		if ((h->node->roles & CONFIG_CONTROL) != 0 &&
		    stage_host(r, h, &b, &target, e) < 0)
			return -1;
	return fleet_all(f, ~0U, check_packages, r, e);
}

/* The host knows whether the restore has files, whatever this run's options. */
int recovery_files_swap(struct fleet_host *h, void *arg, struct err *e)
{
	AUTO(buf_close) struct buf kept = BUF_INIT(BUF_MAX_LINE);
	struct recovery *r = arg;
	const bool forth = !recovery_undoes(r) &&
	        r->task != RECOVERY_UNDO_FIRST;

	if (!r->session.c.unmanaged || r->command != RECOVERY_CLUSTER ||
	    (h->node->roles & CONFIG_CONTROL) == 0)
		return 0;
	if (node_host_ask(h, forth ? "forth" : "back", r->id, &kept, e) < 0)
		return -1;
	if (kept.len == 0 && forth && r->with_files)
		return err_set(e, ERR_REFUSED, "the unfinished restore began "
		               "without --with-files; omit that option");
	if (kept.len == 0)
		return 0;
	r->of[h->number].has_files = forth;
	fleet_forget_look(h);
	reporter_change(&r->session.events, h->node->address, kept.data,
	                forth ? "has the replaced node files" : "is put back");
	return 0;
}

bool recovery_files_are_swapped(const struct recovery *r)
{
	for (size_t i = 0; i < r->session.c.count; i++)
		if (r->of[i].has_files)
			return true;
	return false;
}

/* A resumed run has not read the backups, so the hosts provide the version. */
void recovery_files_advise(struct recovery *r)
{
	struct fleet *f = &r->session.fleet;

	if (!recovery_files_are_swapped(r))
		return;
	for (size_t i = 0; i < f->count; i++) {
		struct err why = ERR_INIT;      /* another host may respond */
		const struct json *look, *api;

		if (kubeadm_host_look_cached(&f->hosts[i], &look, &why) < 0)
			continue;
		api = json_lookup_item(json_find(look, "components"), "name",
		                       "kube-apiserver");
		if (version_of_image(json_text_at(api, "image"),
		                     &r->files_version))
			break;
	}
	(void)fleet_each(f, ~0U, check_packages, r);
	reporter_warn(&r->session.events, "workers", "their files are not "
	              "restored: on any that you have upgraded, install the "
	              "packages for %s, and run 'kubeadm upgrade node'",
	              r->files_version.text);
}
