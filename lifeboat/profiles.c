/* profiles.c - `lifeboat profile list` and `lifeboat profile use`. */

#include "cluster/unmanaged/profile.h"
#include "lifeboat/commands.h"
#include "util/formats/jsonout.h"

#define TITLES "  NAME             DESTINATION               HOSTS\n"

struct list_flags {
	bool json;
};

static const struct cli_opt list_opts[] = {
	{ CLI_JSON(list_flags) },
	{ .name = NULL },
};

/* `o` is NULL for text. */
static void print_profile(const struct profile *p, bool is_default,
                          struct jsonout *o)
{
	const struct destination *d = profile_destination(p);

	if (o == NULL) {
		(void)printf("%c %-15s  %-24s  %s\n", is_default ? '*' : ' ',
		             p->name, d != NULL ? d->at : "-", p->hosts);
		return;
	}
	jsonout_object(o, NULL);
	jsonout_str(o, "name", p->name);
	jsonout_bool(o, "default", is_default);
	jsonout_str(o, "file", p->path);
	jsonout_str(o, "destination", d != NULL ? d->at : NULL);
	jsonout_str(o, "hosts", p->hosts);
	jsonout_end(o);
}

static int cmd_list(struct cli *cli, struct err *e)
{
	const struct list_flags *f = cli->options;
	AUTO(strvec_clear) struct strvec names = STRVEC_INIT;
	AUTO(buf_close) struct buf text = BUF_INIT(BUF_MAX_TEXT);
	struct jsonout o = JSONOUT_INIT(&text, 1);
	char usual[PROFILE_NAME];
	int code = 0;

	if (profile_list(&names, e) < 0 || profile_default(usual, e) < 0)
		return -1;
	if (!f->json)
		(void)printf(names.count > 0 ? TITLES : "no profiles; "
		             "'lifeboat daemon install --ssh' creates one\n");
	jsonout_list(&o, NULL);
	for (size_t i = 0; i < names.count; i++) {
		AUTO(profile_clear) struct profile p;

		if (profile_read(&p, names.list[i], e) < 0)
			code = cli_fail(e);
		else
			print_profile(&p, strcmp(p.name, usual) == 0,
			              f->json ? &o : NULL);
	}
	jsonout_end(&o);
	return f->json && cli_print(&text, e) < 0 ? -1 : code;
}

const struct cli_cmd profiles_cmd_list = {
	.name = "profile list",
	.help = "list the clusters that this machine remembers",
	.example = "lifeboat profile list",
	.text = "A profile is the file NAME.yml in ~/.config/lifeboat. It "
	"names a cluster's hosts, destination, key and kubeconfig. The default "
	"profile is marked with '*'.",
	.opts = list_opts, .size = sizeof(struct list_flags), .run = cmd_list,
};

static int cmd_use(struct cli *cli, struct err *e)
{
	AUTO(profile_clear) struct profile p;

	if (profile_read(&p, cli->args[0], e) < 0 ||
	    profile_set_default(p.name, e) < 0)
		return -1;
	return cmd_list(cli, e);
}

const struct cli_cmd profiles_cmd_use = {
	.name = "profile use", .args = "NAME", .min_args = 1, .max_args = 1,
	.help = "set the default profile",
	.example = "lifeboat profile use prod",
	.text = "A command uses the default profile if nothing else names a "
	"cluster: no option or variable, no cluster.yml in the current "
	"directory, and no snapshotd.yml, snapshot directory or etcd on this "
	"machine. The command then lists the profiles.",
	.opts = list_opts, .size = sizeof(struct list_flags), .run = cmd_use,
};
