/* legacy.h - the command lines of the earlier program names, and of RKE.
 *
 * Scripts, the daemon's containers and the calls to hosts depend on these
 * tables.  They are frozen: each lists its own options, so that nothing that is
 * added to lifeboat appears here. */
#pragma once

#include "lifeboat/advice.h"
#include "lifeboat/commands.h"

extern const struct cli_program legacy_snapshotd, legacy_restore,
                                legacy_provision, legacy_rke;
/* Only the frozen commands run these. */
extern const struct cli_cmd restore_cmd_member, snapshotd_cmd_verify_files;

#define LEGACY(...) (&(const struct cli_cmd){ .name = __VA_ARGS__ })
#define LEGACY_PROGRAM(program, what) \
	.name = program, .purpose = what, .text = program " is a link to " \
	"lifeboat(8) that keeps the command line of earlier builds. " \
	"'lifeboat --help' shows the current commands.", \
	.man_section = 8, .is_legacy = 1, .advise = advice_give
/* The documentation of a command refers to the current one. */
#define LEGACY_FOR(command) \
	.help = "run 'lifeboat " command "'", \
	.text = "See 'lifeboat help " command "'."
/* In lifeboat, -n is a namespace. */
#define LEGACY_NAME(text) \
	{ .name = "name", .same_as = "name", .letter = 'n', .type = CLI_TEXT, \
	  .arg = "NAME", .help = text }
#define LEGACY_HOSTS "accept-new-hosts timeout-factor "
#define LEGACY_S3 "s3 s3-endpoint s3-endpoint-ca bucket-name region folder " \
	"access-key secret-key "
#define LEGACY_RESTORE "at revision timeline accept-missing-keys identity " \
	"json " LEGACY_HOSTS LEGACY_S3
