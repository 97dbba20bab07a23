/* commit.h - the git commit that this executable was built from. */
#pragma once

/* Twelve hex digits, followed by "-dirty" if the program's source was edited.
 * Returns "unknown" if the build could not find out, and in the unit tests. */
const char *commit_id(void);

/* The version with the commit as SemVer build metadata, which comparisons
 * ignore: "0.1.0+e9846c01a1b2". */
const char *commit_version(void);
