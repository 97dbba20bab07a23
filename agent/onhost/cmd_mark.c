/* cmd_mark.c - the "remark" command: update a verification record. */
#include "agent/onhost/commands.h"

#include "backup/catalog/sidecar.h"
#include "backup/store/local_store.h"
#include "util/files/lock.h"

int cmd_mark_run(int argc, char **argv, struct err *e)
{
	struct lock lock = LOCK_INIT;
	struct store *s = NULL;
	int rc;

	if (argc != 2)
		return err_set(e, ERR_USAGE, "remark requires a directory and "
		               "a name");
	rc = sidecar_lock(&lock, argv[0], NULL, e);
	if (rc == 0)
		rc = local_store_open(&s, argv[0], e);
	if (rc == 0)
		rc = sidecar_clear_damage(s, argv[1], e);
	store_close(s);
	lock_drop(&lock);
	return rc;
}
