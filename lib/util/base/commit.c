/* commit.c - the git commit that this executable was built from.
 *
 * The library's copy of this file has no commit, so a new commit does not
 * relink the tests.  The Makefile links a second copy into the programs. */
#include "util/base/commit.h"

#include "util/base/version.h"

#ifndef LIFEBOAT_COMMIT
#define LIFEBOAT_COMMIT "unknown"
#endif

const char *commit_id(void)
{
	return LIFEBOAT_COMMIT;
}

const char *commit_version(void)
{
	return LIFEBOAT_VERSION "+" LIFEBOAT_COMMIT;
}
