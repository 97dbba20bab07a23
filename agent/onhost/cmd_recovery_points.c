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

/* Write a change log file's size and header. An unreadable header is left out;
 * the caller then downloads the file and reports the error. */
static void put_head(struct jsonout *o, struct store *s,
                     const struct store_item *item)
{
	unsigned char head[CHANGELOG_FORMAT_HEAD];
	char hex[2 * sizeof(head) + 1];
	struct err unused = ERR_INIT;
	int fd;

	if (store_open(s, item->name, &fd, &unused) < 0)
		return;
	if (file_read_at(fd, head, sizeof(head), 0) == (ssize_t)sizeof(head)) {
		digest_hex(head, sizeof(head), hex);
		jsonout_str(o, "head", hex);
	}
	(void)close(fd);
}

int cmd_recovery_points_heads(int argc, char **argv, struct err *e)
{
	struct buf text = BUF_INIT(BUF_MAX_RPC);
	struct jsonout o = JSONOUT_INIT(&text, 0);
	struct store_list all = STORE_LIST_INIT;
	struct store *s = NULL;
	struct name parsed;

	if (argc != 1)
		return err_set(e, ERR_USAGE, "heads needs a directory");
	if (local_store_open(&s, argv[0], e) < 0 ||
	    store_list(s, &all, e) < 0) {
		store_close(s);
		return -1;
	}
	jsonout_object(&o, NULL);
	for (size_t i = 0; i < all.count; i++) {
		const struct store_item *item = &all.items[i];

		if (item->type != STORE_FILE ||
		    !name_parse_changelog(item->name, &parsed))
			continue;
		jsonout_object(&o, item->name);
		jsonout_u64(&o, "bytes", item->size);
		put_head(&o, s, item);
		jsonout_end(&o);
	}
	jsonout_end(&o);
	store_list_clear(&all);
	store_close(s);
	return cli_print(&text, e);
}
