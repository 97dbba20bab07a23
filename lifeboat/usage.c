/* usage.c - checks of lifeboat's command line. */
#include "lifeboat/usage.h"

#include <string.h>

#include "backup/source/backup_ref.h"
#include "util/base/str.h"
#include "util/formats/yaml.h"

/* lifeboat-restore and RKE take the cluster.yml as --config.  Ignoring such a
 * file would run the command on the cluster in the current directory. */
static int check_config(const char *path, struct err *e)
{
	struct yaml *file = NULL;
	bool has_nodes;

	if (yaml_read(&file, path, e) < 0)
		return -1;
	has_nodes = yaml_get(yaml_root(file), "nodes") != NULL;
	yaml_free(file);
	if (!has_nodes)
		return 0;
	(void)err_set(e, ERR_USAGE, "--config expects a snapshotd.yml, but "
	              "'%.300s' is a cluster.yml", path);
	return err_hint(e, "use --cluster for a cluster.yml");
}

int usage_config(const struct cli *cli, struct err *e)
{
	const char *config = cli_typed(cli, "config");

	if (cli->print_config && (cli->handler->schema->find_file == NULL ||
	                          cli_typed(cli, "cluster") != NULL))
		return err_set(e, ERR_USAGE, "--print-config applies only to "
		               "commands that are configured by snapshotd.yml");
	return config != NULL ? check_config(config, e) : 0;
}

static bool is_file_name(const char *text)
{
	static const char *const suffixes[] = {
		".db", ".snap", ".snapshot", ".bak", ".zip", ".tar", ".gz",
		".tgz", ".zst",
	};

	for (size_t i = 0; i < COUNT(suffixes); i++)
		if (str_has_suffix(text, suffixes[i]))
			return true;
	return strchr(text, '/') != NULL;
}

/* Explain how to get what 'etcdctl snapshot save FILE' does. */
static int refuse_file(const char *path, struct err *e)
{
	const char *slash = strrchr(path, '/');
	const char *name = slash != NULL ? slash + 1 : path;
	const char *dir = slash != NULL ? path : ".";
	int dir_len = slash != NULL && slash > path ? (int)(slash - path) : 1;
	int name_len = (int)strcspn(name, ".");

	(void)err_set(e, ERR_USAGE, "'snapshot save' takes a snapshot name, "
	              "not a file name");
	(void)err_hint(e, "'lifeboat snapshot save %.*s --dir %.*s' saves an "
	               "archive in that directory", name_len, name, dir_len,
	               dir);
	return err_hint(e, "'lifeboat snapshot extract' gets the plain etcd "
	                "database from an archive");
}

int usage_save(const struct cli *cli, struct err *e)
{
	const char *arg = cli->args[0], *name = cli_typed(cli, "name");

	if (arg != NULL && name != NULL)
		return err_set(e, ERR_USAGE, "give the name either as an "
		               "argument or with --name");
	if (arg != NULL && is_file_name(arg))
		return refuse_file(arg, e);
	if (arg != NULL)
		name = arg;
	if (name != NULL && backup_ref_name(name) == NULL)
		return err_set(e, ERR_USAGE, "the name '%s' is reserved for "
		               "the newest state; choose another name", name);
	return 0;
}

int usage_list(const struct cli *cli, struct err *e)
{
	const char *other = cli_first_typed(cli, "dir destination cluster ssh");

	if (cli->n_args == 0 || other == NULL)
		return 0;
	return err_set(e, ERR_USAGE, "'%.300s' cannot be combined with --%s",
	               cli->args[0], other);
}
