/* revert.c - `revert`: undo changes in a running cluster. */
#include "restore/cmd/commands.h"

#include "restore/keys/keys.h"
#include "restore/objects/query_args.h"
#include "restore/objects/query_each.h"

static int run(struct query_args *q, struct err *e)
{
	struct selector pick;

	if (query_args_select(q, &pick, e) < 0)
		return -1;
	if (q->argc == 0 && pick.space == NULL && q->s.labels == NULL)
		return err_set(e, ERR_USAGE, "'revert' needs KIND/NAME, "
		               "-n NAMESPACE or -l LABELS");
	if (pick.prefix != NULL)
		return err_set(e, ERR_USAGE, "select Kubernetes objects as "
		               "KIND/NAME, not by their etcd key");
	return query_args_locate(q, e);
}

static int revert_one(const struct settings *s, int argc, char **argv)
{
	struct err e = ERR_INIT;
	struct query_args q;

	query_args_split(&q, s, 1, argc, argv);
	return query_args_finish(&q, run(&q, &e), &e);
}

int restore_cmd_revert(void *config, int argc, char **argv)
{
	int code;

	if (keys_handle(KEYS_REVERT, config, argc, argv, &code))
		return code;
	return query_each_run(config, argc, argv, revert_one);
}
