/* cmd_recovery_points.c - "way" and "heads": find the files for a PITR. */
#include "agent/onhost/commands.h"

#include <stdlib.h>
#include <unistd.h>

#include "backup/changelog/recovery_points.h"
#include "backup/store/local_store.h"
#include "util/base/digest.h"
#include "util/cli/cli.h"
#include "util/files/file.h"

int cmd_recovery_points_run(int argc, char **argv, struct err *e)
{
	struct buf text = BUF_INIT(BUF_MAX_RPC);
	struct catalog list = CATALOG_INIT;
	struct recovery_points_request w;
	struct store *s = NULL;
	int rc = -1;

	if (argc != 6)
		return err_set(e, ERR_USAGE, "way needs a directory, four "
		               "numbers and a timeline");
	w = (struct recovery_points_request){
		.at_ms = strtoll(argv[1], NULL, 10),
		.revision = strtoull(argv[2], NULL, 10),
		.from = strtoull(argv[3], NULL, 10),
		.cluster_id = strtoull(argv[4], NULL, 10),
		.timeline = argv[5][0] != '\0' ? argv[5] : NULL,
	};
	if (local_store_open(&s, argv[0], e) == 0 &&
	    catalog_read(&list, s, e) == 0 &&
	    recovery_points_print_path(s, &list, &w, &text, e) == 0)
		rc = cli_print(&text, e);
	buf_close(&text);
	catalog_clear(&list);
	store_close(s);
	return rc;
}
