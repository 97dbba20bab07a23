/* main.c - selects the command line by the name of the executable. */

#include "lifeboat/commands.h"
#include "lifeboat/legacy.h"
#include "lifeboat/target.h"
#include "util/base/executable.h"
#include "util/base/str.h"

/* The Makefile compiles the main() of each agent under these names. */
int agent_onhost_main(int argc, char **argv);
int agent_probe_main(int argc, char **argv);

int main(int argc, char **argv)
{
	static const struct cli_program *const links[] = {
		&legacy_snapshotd, &legacy_restore, &legacy_provision, NULL,
	};
	const char *name = argc > 0 ? basename(argv[0]) : "";

	executable_restrict_nss();
	if (strcmp(name, "lifeboat-onhost") == 0)
		return agent_onhost_main(argc, argv);
	if (strcmp(name, "lifeboat-probe") == 0)
		return agent_probe_main(argc, argv);
	/* A prefix is enough, so that "lifeboat-restore.new" works as well. */
	for (size_t i = 0; links[i] != NULL; i++)
		if (str_has_prefix(name, links[i]->name))
			return cli_main(links[i], argc, argv);
	if (strcmp(name, "rke") == 0)
		return cli_main(&legacy_rke, argc, argv);
	cli_extension_set(&target_extension);
	return cli_main(&commands_program, argc, argv);
}
