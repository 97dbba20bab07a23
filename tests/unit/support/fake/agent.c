/* agent.c - Lifeboat's programs on a fake host. */
#include <assert.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include "backup/source/location.h"
#include "backup/verify/verify.h"
#include "cluster/backups/host_listing.h"
#include "servers.h"
#include "util/files/file.h"
#include "util/formats/json_edit.h"

#define DATA_DIR "/var/lib/etcd"

static const struct etcd_data no_data;

static bool is(const char *a, const char *b)
{
	return strcmp(a, b) == 0;
}

static int fail(struct program *p, enum err_kind kind, const char *why)
{
	buf_puts(&p->output, why);
	return err_exit_code(kind);
}

const char *agent_uploaded(const struct program *p, const char *path)
{
	for (const struct file *f = p->files; f->path != NULL; f++)
		if (is(f->path, path))
			return f->data;
	return NULL;
}

/* Return the value of the argument that starts with `prefix`, or "". */
static const char *option(const struct program *p, const char *prefix)
{
	for (const char *const *arg = p->args; *arg != NULL; arg++)
		if (strncmp(*arg, prefix, strlen(prefix)) == 0)
			return *arg + strlen(prefix);
	return "";
}

/* ---- files ---- */

static int install(struct program *p)
{
	world_require_lock("install");
	for (const struct file *f = p->files; f->path != NULL; f++) {
		struct file copy = *f;

		copy.path = world_text("%s", f->path + strlen("/stage"));
		if (world_write_file(p->host, copy))
			buf_printf(&p->output, "%s\n", copy.path);
	}
	return 0;
}

/* An etcd that is only enabled would start after a reboot. */
static void require_stopped_etcd(struct host *h)
{
	const struct process *container = world_container(h, "etcd");

	if (world_running(h, "etcd") != NULL ||
	    (container != NULL && container->starts_at_boot))
		world_violate("the data on node%d is moved under a running "
		              "etcd", world_number(h) + 1);
}

static int clean(struct program *p)
{
	world_require_lock("clean");
	for (const char *const *path = p->args + 1; *path != NULL; path++) {
		EACH(f, p->host->files)
			if (f->path != NULL && world_is_below(f->path, *path))
				(void)memset(f, 0, sizeof(*f));
		if (world_is_below(DATA_DIR "/member", *path)) {
			require_stopped_etcd(p->host);
			p->host->data = no_data;
		}
	}
	return 0;
}

static int print_facts(struct program *p)
{
	const char *left = "90000000000";

	if ((p->host->troubles & DISK_FULL) != 0)
		left = "70000000";
	if ((p->host->troubles & LOG_DISK_FULL) != 0 &&
	    is(p->args[2], "/var/log"))
		left = "0";
	buf_printf(&p->output, "{\"memoryBytes\":8000000000,\"etcdData\":%s,"
	           "\"disks\":[{\"folder\":\"/\",\"freeBytes\":%s}]}",
	           p->host->data.cluster_id != 0 ? "true" : "false", left);
	return 0;
}

/* ---- swapping etcd's data, as in dir_swap.h ---- */

static struct swap *find_swap(struct host *h, const char *id)
{
	EACH(s, h->swaps)
		if (s->id != NULL && is(s->id, id))
			return s;
	return NULL;
}

static int list_swaps(struct program *p)
{
	buf_puts(&p->output, "[");
	EACH(s, p->host->swaps)
		if (s->id != NULL)
			buf_printf(&p->output,
			           "%s{\"id\":\"%s\",\"phase\":\"%s\"}",
			           p->output.len > 1 ? "," : "", s->id,
			           dir_swap_phase_word(s->phase));
	buf_puts(&p->output, "]");
	return 0;
}

static int begin_swap(struct program *p, const char *id)
{
	struct swap *unused = NULL;

	EACH(s, p->host->swaps) {
		if (s->phase == DIR_SWAP_ASIDE)
			s->phase = DIR_SWAP_ENDED;
		if (s->id == NULL && unused == NULL)
			unused = s;
		if (s->id != NULL && !is(s->id, id) &&
		    s->phase != DIR_SWAP_ENDED)
			return fail(p, ERR_BUSY, "another swap is unfinished");
	}
	assert(unused != NULL);
	if (find_swap(p->host, id) == NULL)
		unused->id = world_text("%s", id);
	return 0;
}

static void move_data(struct host *h, struct etcd_data *from,
                      struct etcd_data *to)
{
	require_stopped_etcd(h);
	*to = *from;
	*from = no_data;
}

/* The next three functions stop halfway if the call fails. */
static int swap_forth(struct program *p, struct swap *s)
{
	if (s->phase == DIR_SWAP_BEGUN && s->new.cluster_id == 0)
		return fail(p, ERR_REFUSED, "there is no new data");
	if (s->phase == DIR_SWAP_REENTERING)
		s->phase = DIR_SWAP_ENTERING;
	if (s->phase == DIR_SWAP_BEGUN) {
		move_data(p->host, &p->host->data, &s->old);
		s->phase = DIR_SWAP_ENTERING;
	}
	if (s->phase == DIR_SWAP_ENTERING && !p->fails) {
		move_data(p->host, &s->new, &p->host->data);
		s->phase = DIR_SWAP_DONE;
		s->used = true;
	}
	return 0;
}

static int swap_back(struct program *p, struct swap *s)
{
	if (s->phase == DIR_SWAP_ENDED)
		return fail(p, ERR_REFUSED, "the swap is already complete");
	if (s->phase == DIR_SWAP_DONE)
		move_data(p->host, &p->host->data, &s->new);
	if (s->phase != DIR_SWAP_BEGUN)
		s->phase = DIR_SWAP_REENTERING;
	if (s->phase == DIR_SWAP_REENTERING && !p->fails) {
		move_data(p->host, &s->old, &p->host->data);
		s->phase = DIR_SWAP_BEGUN;
	}
	return 0;
}

static int swap_aside(struct program *p, const char *id)
{
	int status = begin_swap(p, id);
	struct swap *s = find_swap(p->host, id);

	if (status != 0 || s->phase != DIR_SWAP_BEGUN)
		return status;
	move_data(p->host, &p->host->data, &s->old);
	s->phase = p->fails ? DIR_SWAP_ASIDE : DIR_SWAP_ENDED;
	return 0;
}

static void drop_swap(struct program *p, struct swap *s)
{
	const struct swap was = *s;

	(void)memset(s, 0, sizeof(*s));
	if (!was.used)
		return;
	s->id = world_text("%s" DIR_SWAP_KEPT, was.id);
	s->phase = DIR_SWAP_ENDED;
	s->old = was.new;
	buf_printf(&p->output, "%s\n", s->id);
}

static int clean_swaps(struct program *p, const char *except)
{
	EACH(s, p->host->swaps)
		if (s->phase == DIR_SWAP_ENDED && !is(s->id, except)) {
			buf_printf(&p->output, "%s\n", s->id);
			(void)memset(s, 0, sizeof(*s));
		}
	return 0;
}

static int swap(struct program *p)
{
	const char *verb = p->args[1], *id = p->args[2];
	struct swap *s = find_swap(p->host, id);

	if (!is(p->args[3], "/host" DATA_DIR))
		world_violate("'%s' is not etcd's directory", p->args[3]);
	if (is(verb, "list"))
		return list_swaps(p);
	world_require_lock("swap");
	if (is(verb, "aside"))
		return swap_aside(p, id);
	if (s != NULL && is(verb, "forth"))
		return swap_forth(p, s);
	if (s != NULL && is(verb, "back"))
		return swap_back(p, s);
	if (p->fails)
		return 1;
	if (is(verb, "begin"))
		return begin_swap(p, id);
	if (is(verb, "clean"))
		return clean_swaps(p, id);
	if (s == NULL && (is(verb, "back") || is(verb, "drop")))
		return 0;
	if (s == NULL)
		return fail(p, ERR_MISSING, "there is no such swap");
	if (is(verb, "identify"))
		buf_printf(&p->output, "{\"clusterId\":\"%" PRIx64 "\"}",
		           s->old.cluster_id);
	else if (is(verb, "drop") && s->phase == DIR_SWAP_BEGUN)
		drop_swap(p, s);
	else if (is(verb, "end") && (s->phase == DIR_SWAP_DONE ||
	                             s->phase == DIR_SWAP_ENDED))
		s->phase = DIR_SWAP_ENDED;
	else
		return fail(p, ERR_REFUSED, "the swap is in another phase");
	return 0;
}

/* ---- building a data directory ---- */

/* The restored etcd would misbehave without the argument. */
static void require_argument(const struct program *p, const char *wanted)
{
	for (const char *const *arg = p->args; *arg != NULL; arg++)
		if (is(*arg, wanted))
			return;
	world_violate("the data is built without %s", wanted);
}

/* Does the command hold a temporary file with a database without a digest? */
static bool holds_bare_database(void)
{
	struct err e = ERR_INIT;
	enum file_type form;
	struct stat st;

	for (int fd = 0; fd < 256; fd++)
		if (fstat(fd, &st) == 0 && S_ISREG(st.st_mode) &&
		    st.st_nlink == 0 &&
		    file_type_recognise(fd, &form, &e) == 0 &&
		    form == FILE_TYPE_DB_BARE)
			return true;
	return false;
}

static void read_snapshot(const struct program *p, struct etcd_data *out)
{
	const char *data = agent_uploaded(p, "/stage/file");
	const struct verify_options o = { .spill_dir = "/tmp" };
	struct verify_report v = VERIFY_REPORT_INIT;
	int fd = memfd_create("snapshot", MFD_CLOEXEC);
	struct err e = ERR_INIT;

	if (file_write_at(fd, data, world_length(data), 0) < 0 ||
	    verify_file(fd, &o, &v, &e) < 0 || !v.ok)
		world_violate("a damaged snapshot was sent to a host");
	if (v.form == FILE_TYPE_TAR || v.form == FILE_TYPE_DB_BARE)
		world_violate("a replayed database was sent uncompressed");
	if (holds_bare_database())
		world_violate("a replayed database is kept during the upload");
	if (v.checks[VERIFY_DIGEST].result != MANIFEST_OK)
		require_argument(p, "--skip-hash-check");
	if (strtoul(option(p, "--status-hash="), NULL, 10) != v.sum.status_hash)
		world_violate("the status hash of the snapshot is not passed");
	/* A replay is the only input without a digest. */
	if (v.checks[VERIFY_DIGEST].result != MANIFEST_OK &&
	    strcmp(option(p, "--name="), "drill") != 0 &&
	    timeline_fork_parse(option(p, "--fork=")).cluster_id == 0)
		world_violate("the parent of a replay is not passed");
	out->revision = v.sum.revision;
	out->keys = v.sum.rows.served_keys;
	out->hash = v.hash_kv;
	verify_clear(&v);
	(void)close(fd);
}

static int build_data_dir(struct program *p)
{
	const char *at = option(p, "--data-dir=/host" DATA_DIR "/"
	                        DIR_SWAP_AREA "/");
	struct swap *s = find_swap(p->host, world_keep(at, strcspn(at, "/")));
	unsigned troubles = p->host->troubles;

	world_require_lock("data-dir");
	if (s == NULL || s->new.cluster_id != 0)
		return fail(p, ERR_REFUSED, "the directory is not a new swap");
	require_argument(p, "--mark-compacted");
	require_argument(p, "--clear-alarms");
	require_argument(p, "--server-version=3.5");
	s->new = etcd_bootstrap(p->host, option(p, "--initial-cluster="),
	                        option(p, "--initial-cluster-token="));
	read_snapshot(p, &s->new);
	s->new.revision += strtoull(option(p, "--bump-revision="), NULL, 10);
	s->new.hash += (troubles & STAGES_OTHER_DATA) != 0;
	buf_printf(&p->output, "{\"revision\":\"%" PRIu64 "\",\"hash_kv\":%"
	           PRIu64 ",\"keys\":%" PRIu64 "}", s->new.revision,
	           s->new.hash, s->new.keys);
	s->new.hash += (troubles & CORRUPTS_STAGED_DATA) != 0;
	return 0;
}

/* ---- snapshots ---- */

static int list_backups(struct program *p)
{
	const char *dir = p->host->snapshot_dir;
	struct err e = ERR_INIT;
	struct json *j = NULL;

	if (host_listing_print(dir != NULL ? dir : "", &p->output, &e) < 0 ||
	    json_parse_buf(&j, &p->output, &e) < 0 ||
	    json_edit_set_text(j, "directory", LOCATION_DIR, &e) < 0)
		return fail(p, e.kind, ERR_TEXT(&e));
	buf_clear(&p->output);
	json_print(j, &p->output, false);
	json_free(j);
	return 0;
}

static int run_snapshotd(struct program *p)
{
	struct host *h = p->host;

	if (is(p->args[0], "verify")) {
		h->snapshots_verified++;
	} else if ((h->troubles & SNAPSHOT_FAILS) != 0 ||
	           !world_is_healthy(h, "etcd")) {
		return fail(p, ERR_REMOTE, "cannot take a snapshot");
	} else {
		h->snapshots_taken++;
	}
	return 0;
}

static int swap_files(struct program *p, bool forth)
{
	struct host *h = p->host;

	if (!h->stages_files)
		return 0;
	if (h->has_restored_files != forth &&
	    world_kubeadm(h, "etcd")->live.runs)
		world_violate("the files of a running etcd are swapped");
	h->has_restored_files = forth;
	buf_puts(&p->output, "old.tar");
	return 0;
}

int agent_serve(struct program *p)
{
	const char *command = p->args[0];

	if (is(command, "swap"))
		return swap(p);
	if (p->fails)
		return 1;
	if (is(p->name, "lifeboat-snapshotd"))
		return run_snapshotd(p);
	if (is(command, "data-dir"))
		return build_data_dir(p);
	if (is(command, "kubeadm"))
		return kubeadm_serve(p);
	if (is(command, "unmanaged"))
		return unmanaged_serve(p);
	/* A command with --lost probes the address of each lost member. */
	for (size_t i = 1; is(command, "reach") && p->args[i] != NULL; i += 2)
		if (world_host_at(p->args[i]) != NULL &&
		    (world_host_at(p->args[i])->troubles & UNREACHABLE) != 0)
			buf_printf(&p->output, "%s %s no answer\n", p->args[i],
			           p->args[i + 1]);
	if (is(command, "node") && is(p->args[1], "facts")) {
		buf_puts(&p->output, "{\"kubelet\": true}");
		return 0;
	}
	if (is(command, "node") &&
	    (is(p->args[1], "forth") || is(p->args[1], "back")))
		return swap_files(p, is(p->args[1], "forth"));
	if (is(command, "node") && is(p->args[1], "packages"))
		return 0;
	if (is(command, "install"))
		return install(p);
	if (is(command, "clean"))
		return clean(p);
	if (is(command, "look"))
		return print_facts(p);
	if (is(command, "backups"))
		return list_backups(p);
	/* The host has no custom files, firewall or network to clean up. */
	if (is(command, "custom"))
		buf_puts(&p->output, "[]");
	else if (!is(command, "reach") && !is(command, "host") &&
	         !is(p->name, "sh") && !is(p->name, "nginx"))
		world_violate("unknown program %s %s", p->name, command);
	return 0;
}
