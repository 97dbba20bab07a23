/* cli_json.c - prints a result for --json. */
#include "util/cli/cli_json.h"

#include "util/cli/cli.h"

struct jsonout cli_json_begin(struct buf *line)
{
	struct jsonout o = JSONOUT_INIT(line, 0);

	*line = (struct buf)BUF_INIT(BUF_MAX_STATE);
	jsonout_object(&o, NULL);
	return o;
}

int cli_json_print(struct jsonout *o, struct err *e)
{
	jsonout_end(o);
	return cli_print(o->b, e);
}
