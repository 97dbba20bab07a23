/* main.c - selects the command line by the name of the executable. */
#include <string.h>

#include "lifeboat/advice.h"
#include "lifeboat/commands.h"
#include "lifeboat/rke.h"
#include "util/base/executable.h"

/* The Makefile compiles the main() of each agent under these names. */
int agent_onhost_main(int argc, char **argv);
int agent_probe_main(int argc, char **argv);

int main(int argc, char **argv)
{
	const char *name = argc > 0 ? basename(argv[0]) : "";

	executable_restrict_nss();
	if (strcmp(name, "lifeboat-onhost") == 0)
		return agent_onhost_main(argc, argv);
	if (strcmp(name, "lifeboat-probe") == 0)
		return agent_probe_main(argc, argv);
	cli_line_set_advisor(advice_give);
	/* A prefix is enough, so that "lifeboat-restore.new" works as well. */
	for (enum backend b = BACKEND_FIRST; b < BACKEND_END; b++) {
		const char *link = backend_program(b)->name;

		if (strncmp(name, link, strlen(link)) == 0)
			return backend_main(b, argc, argv);
	}
	if (strcmp(name, "rke") == 0)
		return frontend_main(&rke_frontend, argc, argv);
	return frontend_main(&commands_frontend, argc, argv);
}
