/* cmd_node.c - the "node" command and its subcommands. */
#include "agent/onhost/commands.h"

#include "agent/node/node_setup.h"
#include "agent/node/static_pod.h"
#include "agent/node/unmanaged_survey.h"
#include "agent/system/systemd.h"
#include "backup/source/location.h"
#include "cluster/plan/custom_files_scan.h"
#include "cluster/plan/node_collect.h"
#include "cluster/rebuild/node_components.h"
#include "cluster/rebuild/node_host.h"
#include "cluster/rebuild/node_working.h"
#include "cluster/rebuild/word_map.h"
#include "util/base/wait.h"
#include "util/files/atomic_file.h"
#include "util/files/file.h"

struct input {
	const char *verb;
	char **args;
	int n_args;
	struct node_tar files;
	struct buf record;
};

static int check(const struct input *in, struct err *e)
{
	const uint64_t bytes = strtoull(in->args[0], NULL, 10);

	if (bytes == 0 && node_preflight_copy(&in->files, e) < 0)
		return -1;
	return node_preflight_run(&in->files, bytes,
	                          strcmp(in->args[1], "pull") == 0, e);
}

static int collect_named(const struct yaml_node *n, struct node_collect *out,
                         struct err *e)
{
	struct stat st;

	for (const struct yaml_node *i = n->first; i != NULL; i = i->next)
		if (collect_named(i, out, e) < 0)
			return -1;
	if (n->kind != YAML_SCALAR || n->text[0] != '/' ||
	    custom_files_scan_excludes(n->text) || stat(n->text, &st) < 0 ||
	    !S_ISREG(st.st_mode))
		return 0;
	return node_collect_file("", n->text, out, e);
}

/* Add the daemon's configuration, and the files that it names. */
static int collect_daemon(struct node_collect *out, struct err *e)
{
	AUTO_YAML struct yaml *config = NULL;

	if (!host_ns_has(LOCATION_CONFIG))
		return 0;
	if (node_collect_file("", LOCATION_CONFIG, out, e) < 0 ||
	    yaml_read(&config, LOCATION_CONFIG, e) < 0)
		return -1;
	return collect_named(yaml_root(config), out, e);
}

static int collect(struct err *e)
{
	AUTO(node_collect_clear) struct node_collect c = NODE_COLLECT_INIT;
	AUTO(memtar_clear) struct memtar tar = MEMTAR_INIT;

	if (node_collect_run("", &c, e) < 0 || collect_daemon(&c, e) < 0 ||
	    node_tar_write(&c.files, &tar, e) < 0)
		return -1;
	if (c.missing.count > 0)
		return err_set(e, ERR_REFUSED, "cannot copy '%.200s'",
		               c.missing.list[0]);
	for (size_t i = 0; i < c.problems.count; i++)
		(void)printf("not copied: %s\n", c.problems.list[i]);
	(void)putchar('\0');
	return cmd_print(&tar.tar, e);
}

/* Only the server changes.  The kubelet restarts even if an interrupted run has
 * already written the file. */
static int endpoint(const struct input *in, struct err *e)
{
	static const char path[] = KUBEADM_DIR "kubelet.conf";
	AUTO(file_wipe) struct buf text = BUF_INIT(BUF_MAX_TEXT);
	int rc = file_read(path, &text, e);

	if (rc == 0)
		rc = word_map_replace(&text, in->args[0], in->args[1], e);
	if (rc == 1)
		rc = atomic_file_save(path, &text, 0600, true, e);
	if (rc == 0 && !word_map_occurs(&text, in->args[1]))
		(void)printf("%s is unchanged, because its server is not %s\n",
		             path, in->args[0]);
	return rc < 0 ? -1 : SYSTEMCTL(e, "restart", "kubelet");
}

/* A kubelet with unusable files exits at once. */
static int restart(const struct input *in, struct err *e)
{
	if (strcmp(in->args[0], "kubelet") != 0)
		return static_pod_restart(in->args[0], e);
	if (SYSTEMCTL(e, "restart", "kubelet") < 0)
		return -1;
	for (struct wait w = wait_begin_ms(2000); wait_more(&w);)
		;
	if (systemd_is_active("kubelet"))
		return 0;
	(void)err_set(e, ERR_REMOTE, "the kubelet exits right after starting");
	return err_hint(e, "run 'journalctl -u kubelet' on the host");
}

static int worked(struct err *e)
{
	char dir[PATH_MAX] = "";
	AUTO(node_working_clear) struct node_working w = { .dir = dir };

	if (unmanaged_survey_snapshot_dir(dir, e) < 0 ||
	    node_working_open(&w, e) < 0)
		return -1;
	(void)fputs(w.snapshot, stdout);
	return 0;
}

static int probe(struct err *e)
{
	AUTO(node_collect_clear) struct node_collect c = NODE_COLLECT_INIT;
	const char *failing;

	if (node_collect_run("", &c, e) < 0)
		return -1;
	failing = node_components_probe(&c.files, false);
	(void)fputs(failing != NULL ? failing : "", stdout);
	return 0;
}

static int read_staged(struct input *in, struct err *e)
{
	if (!host_ns_has("/" NODE_HOST_FILES))
		return 0;
	if (file_read("/" NODE_HOST_RECORD, &in->record, e) < 0)
		return -1;
	return node_swap_read("/" NODE_HOST_FILES, &in->files, e);
}

static bool is(const struct input *in, const char *verb, int n_args)
{
	return in->n_args == n_args && strcmp(in->verb, verb) == 0;
}

/* The result in `o` is printed on success. */
static int run(const struct input *in, struct jsonout *o, struct err *e)
{
	const struct node_tar *files = &in->files;
	const char *arg = in->n_args > 0 ? in->args[0] : "";

	if (is(in, "facts", 0))
		return node_facts_put(o, e) < 0 ? node_facts_hint_files(e) : 0;
	if (is(in, "check", 2))
		return check(in, e);
	if (is(in, "isolate", 1))
		return node_rehearsal_isolate(files, strcmp(arg, "apply") != 0,
		                              e);
	if (is(in, "discard", 0))
		return node_rehearsal_discard(o->b, e);
	if (is(in, "install", 0))
		return node_install_run(files, &in->record, e);
	if (is(in, "commit", 0))
		return host_ns_move(NODE_SETUP_BEGUN, NODE_SETUP_COMMITTED, e);
	/* The record only describes work that is now done. */
	if (is(in, "finish", 0))
		return host_ns_move(NODE_SETUP_COMMITTED, NULL, e);
	if (is(in, "collect", 0))
		return collect(e);
	if (is(in, "worked", 0))
		return worked(e);
	if (is(in, "probe", 0))
		return probe(e);
	if (is(in, "compare", 1))
		return node_swap_plan(files, arg[0] != '-', o, e);
	if (is(in, "images", 1))
		return node_preflight_images(files, arg[0] != '-', e);
	if (is(in, "packages", 1)) {
		node_preflight_packages(arg);
		return 0;
	}
	if (is(in, "replace", 1))
		return node_swap_replace(files, arg, e);
	if (is(in, "stage", 1))
		return node_swap_stage(files, arg, e);
	if (is(in, "forth", 1))
		return node_swap_run(arg, true, e);
	if (is(in, "back", 1))
		return node_swap_run(arg, false, e);
	if (is(in, "plan-move", 1))
		return node_swap_plan_move(files, arg, &in->record, e);
	if (is(in, "move", 2))
		return node_swap_move(arg, strcmp(in->args[1], "stop") == 0, e);
	if (is(in, "endpoint", 2))
		return endpoint(in, e);
	if (is(in, "restart", 1))
		return restart(in, e);
	return err_set(e, ERR_USAGE,
	               "unknown node subcommand or missing arguments");
}

int cmd_node_run(int argc, char **argv, struct err *e)
{
	struct input in = {
		.verb = argv[0], .args = argv + 1, .n_args = argc - 1,
		.record = BUF_INIT(BUF_MAX_TEXT),
	};
	AUTO(buf_close) struct buf text = BUF_INIT(BUF_MAX_TEXT);
	struct jsonout o = JSONOUT_INIT(&text, 0);
	int rc = -1;

	if (read_staged(&in, e) == 0 && host_ns_enter(e) == 0 &&
	    run(&in, &o, e) == 0)
		rc = cmd_print(&text, e);
	node_tar_clear(&in.files);
	buf_close(&in.record);
	return rc;
}
