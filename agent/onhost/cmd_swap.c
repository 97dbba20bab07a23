/* cmd_swap.c - the "swap" command and its subcommands. */
#include "agent/onhost/commands.h"

#include "db/raft/raft_log.h"
#include "util/files/dir_swap.h"
#include "util/formats/jsonout.h"

static int drop(struct dir_swap *s, struct err *e)
{
	if (dir_swap_drop(s, e) < 0)
		return -1;
	if (s->kept)
		(void)printf("%s" DIR_SWAP_KEPT "\n", s->id);
	return 0;
}

static int clean_one(struct dir_swap *s, void *arg, struct err *e)
{
	const struct dir_swap *except = arg;

	if (s->phase != DIR_SWAP_ENDED || strcmp(s->id, except->id) == 0)
		return 0;
	(void)printf("%s\n", s->id);
	return dir_swap_clean(s, e);
}

/* Remove all committed swaps except `s`. */
static int clean(struct dir_swap *s, struct err *e)
{
	return dir_swap_each(s, clean_one, s, e);
}

static int list_one(struct dir_swap *s, void *arg, struct err *)
{
	struct jsonout *o = arg;

	jsonout_object(o, NULL);
	jsonout_str(o, "id", s->id);
	jsonout_str(o, "folder", s->directory);
	jsonout_str(o, "phase", dir_swap_phase_word(s->phase));
	jsonout_end(o);
	return 0;
}

static int list(int n, char **directories, struct err *e)
{
	AUTO(buf_close) struct buf text = BUF_INIT(BUF_MAX_TEXT);
	struct jsonout o = JSONOUT_INIT(&text, 1);

	jsonout_list(&o, NULL);
	for (int i = 0; i < n; i++) {
		struct dir_swap s;

		if (dir_swap_set(&s, directories[i], "-", e) < 0 ||
		    dir_swap_each(&s, list_one, &o, e) < 0)
			return -1;
	}
	jsonout_end(&o);
	return cmd_print(&text, e);
}

/* A second directory is a separate WAL directory. */
static int identify(const char *id, int n, char **directories, struct err *e)
{
	AUTO(raft_log_close) struct raft_log log = RAFT_LOG_INIT;
	struct err ignored = ERR_INIT;
	char wal[PATH_MAX];
	struct dir_swap s;

	if (dir_swap_set(&s, directories[n - 1], id, e) < 0)
		return -1;
	(void)snprintf(wal, sizeof(wal), "%s/old%s", s.own,
	               n > 1 ? "" : "/member/wal");
	/* The old data is often damaged, which leaves the ID unknown. */
	(void)!raft_log_read(&log, wal, ".wal", &ignored);
	(void)printf("{\"clusterId\":\"%" PRIx64 "\"}\n", log.cluster_id);
	return 0;
}

int cmd_swap_run(int argc, char **argv, struct err *e)
{
	static const struct {
		const char *name;
		int (*run)(struct dir_swap *s, struct err *e);
	} cmds[] = {
		{ "aside", dir_swap_aside },
		{ "begin", dir_swap_begin }, { "forth", dir_swap_apply },
		{ "back", dir_swap_rollback }, { "end", dir_swap_commit },
		{ "drop", drop }, { "clean", clean },
	};
	struct dir_swap s;

	if (argc < 3)
		return err_set(e, ERR_USAGE, "swap requires a subcommand, an "
		               "ID and directories");
	if (strcmp(argv[0], "list") == 0)
		return list(argc - 2, argv + 2, e);
	if (strcmp(argv[0], "identify") == 0)
		return identify(argv[1], argc - 2, argv + 2, e);
	for (size_t i = 0; i < COUNT(cmds); i++) {
		if (strcmp(argv[0], cmds[i].name) != 0)
			continue;
		for (int k = 2; k < argc; k++)
			if (dir_swap_set(&s, argv[k], argv[1], e) < 0 ||
			    cmds[i].run(&s, e) < 0)
				return err_wrap(e, "'%s'", argv[k]);
		return 0;
	}
	return err_set(e, ERR_USAGE, "unknown swap subcommand '%s'", argv[0]);
}
