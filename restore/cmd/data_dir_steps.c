/* data_dir_steps.c - the printed commands that replace a data directory. */
#include "restore/cmd/data_dir_steps.h"

#include "util/base/shell_quote.h"

#define TIME_NOTE \
	"  # RESTORE_TIME is the output of a new 'date +%s', the same on " \
	"all members.\n"
#define TIME_OPTIONS \
	" \\\n    --safe-revision \"${RESTORE_TIME:?}\" --clear-alarms\n"

/* The directory itself stays, because it may be a mount point or belong to
 * etcd's user.  The target is new, so nothing is overwritten. */
void data_dir_steps_move_aside(const char *dir, struct buf *out)
{
	buf_puts(out, "find ");
	shell_quote(out, dir);
	buf_puts(out, "/ -mindepth 1 -maxdepth 1 ! -name lost+found \\\n"
	         "    -exec mv -t \"$(mktemp -d ");
	shell_quote(out, dir);
	buf_puts(out, ".old.XXXXXX)\" {} +");
}

void data_dir_steps_restore(const char *file, struct buf *out)
{
	buf_puts(out, "  # Stop all members. Run this on each, with its NAME, "
	         "its PEER_URL and an\n"
	         "  # empty DATA_DIR. ALL_MEMBERS is NAME=PEER_URL,...\n"
	         TIME_NOTE "  lifeboat restore data-dir ");
	shell_quote(out, file);
	buf_puts(out, " --data-dir \"$DATA_DIR\" \\\n"
	         "    --name \"$NAME\" --initial-advertise-peer-urls "
	         "\"$PEER_URL\" \\\n"
	         "    --initial-cluster \"$ALL_MEMBERS\"" TIME_OPTIONS);
}

static void put_option(struct buf *out, const char *name, const char *value)
{
	if (value == NULL)
		return;
	buf_printf(out, " \\\n    --%s ", name);
	shell_quote(out, value);
}

void data_dir_steps_undo(const struct data_dir_options *o, struct buf *out)
{
	buf_puts(out, "  # Do not move the old data back: that can lower the "
	         "revision. Convert the\n"
	         "  # newest member's old data, and copy undo.db to all "
	         "members:\n"
	         "  lifeboat rescue \"$OLD_DATA_DIR\"");
	if (o->wal_dir != NULL)
		buf_puts(out, " \"$OLD_WAL_DIR\"");
	buf_puts(out, " --output undo.db\n"
	         "  # Stop all members, move their data aside, and restore "
	         "each.\n" TIME_NOTE "  lifeboat restore data-dir ./undo.db");
	put_option(out, "data-dir", o->data_dir);
	put_option(out, "wal-dir", o->wal_dir);
	if (o->has_owner)
		buf_printf(out, " --owner %u:%u", o->uid, o->gid);
	put_option(out, "name", o->name);
	put_option(out, "initial-advertise-peer-urls", o->peer_urls);
	put_option(out, "initial-cluster", o->initial_cluster);
	buf_puts(out, TIME_OPTIONS);
}
