/* install_report.c - prints a step as text or as a progress event. */
#include "snapshotd/install/install_report.h"

#include "cluster/hosts/reporter.h"

void install_report(bool json, const char *fmt, ...)
{
	const struct reporter events = { .json = json };
	char line[2 * PATH_MAX];

	STR_FORMAT_ARGS(line, fmt);
	if (json)
		reporter_change(&events, NULL, "daemon", line);
	else
		(void)printf("%s\n", line);
}
