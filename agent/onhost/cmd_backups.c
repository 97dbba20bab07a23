/* cmd_backups.c - the "backups" command: describe the snapshot directory. */
#include "agent/onhost/commands.h"

#include "agent/node/unmanaged_survey.h"
#include "agent/system/host_ns.h"
#include "cluster/backups/host_listing.h"
#include "util/cli/cli.h"

int cmd_backups_run(int argc, char **argv, struct err *e)
{
	AUTO(buf_close) struct buf text = BUF_INIT(HOST_LISTING_MAX);
	char found[PATH_MAX];

	if (argc == 0 && (host_ns_enter(e) < 0 ||
	                  unmanaged_survey_snapshot_dir(found, e) < 0))
		return -1;
	if (host_listing_print(argc > 0 ? argv[0] : found, &text, e) < 0)
		return -1;
	return cli_print(&text, e);
}
