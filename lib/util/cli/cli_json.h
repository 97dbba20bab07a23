/* cli_json.h - prints a result for --json. */
#pragma once

#include "util/formats/jsonout.h"

/* Start an object in `line`, which this initialises. */
struct jsonout cli_json_begin(struct buf *line);
/* Print the object on one line, and close its buffer. */
int cli_json_print(struct jsonout *o, struct err *e) MUST_USE;
