/* launch_fuzz.c - fuzz the parsers for units, environment files and command
 * lines. They must terminate and stay within their limits. */
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "db/distro/launch.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	char *text = strndup((const char *)data, size), path[PATH_MAX];
	struct launch l = LAUNCH_INIT;

	if (text == NULL)
		return 0;
	launch_add_unit(&l, text, "etcd", "host");
	launch_add_env_file(&l, text);
	launch_add_command(&l, text);
	for (size_t i = 0; i < l.args.count; i++)
		if (l.args.list[i][0] == '\0' ||
		    strlen(l.args.list[i]) > LAUNCH_TEXT_MAX)
			abort();
	if (launch_host_path(&l, launch_setting(&l, "data-dir"), path) &&
	    path[0] != '/')
		abort();
	launch_clear(&l);
	free(text);
	return 0;
}
