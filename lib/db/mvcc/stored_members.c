/* stored_members.c - reads the member list in an etcd database. */
#include "db/mvcc/stored_members.h"

#include "db/bolt/tree.h"
#include "util/formats/json.h"

static int add_member(const struct page_item *item, struct buf *out,
                      struct err *e)
{
	AUTO_JSON struct json *member = NULL;

	/* The member's ID may exceed the range of a signed integer. */
	if (json_parse_stored(&member, (const char *)item->value,
	                      item->value_len, BUF_MAX_TEXT, e) < 0)
		return err_wrap(e, "bucket 'members'");
	buf_printf(out, "%s%s=%s", out->len > 0 ? "," : "",
	           json_text_at(member, "name"),
	           json_text_at(member, "peerURLs[0]"));
	return buf_check(out, e);
}

int stored_members_read(int fd, struct buf *out, struct err *e)
{
	AUTO(tree_close) struct tree t = TREE_INIT;
	struct tree_bucket members;
	struct tree_cursor cursor;
	struct page_item item;
	bool found = false;
	int rc;

	if (tree_open(&t, fd, e) < 0 ||
	    tree_bucket(&t, "members", &members, e) < 0 ||
	    tree_first(&cursor, &t, &members, e) < 0)
		return -1;
	while ((rc = tree_next(&cursor, &item, &found, e)) == 0 && found)
		if (add_member(&item, out, e) < 0)
			return -1;
	return rc;
}
