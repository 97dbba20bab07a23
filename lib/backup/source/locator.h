/* locator.h - finds the snapshot that a command-line argument names.
 *
 * The argument is a path, a URL such as "s3://bucket/prefix/NAME",
 * "DESTINATION:NAME" for a destination in snapshotd.yml, or a name in the
 * snapshot directory.  Except in a path, a name may be abbreviated (see
 * catalog_choose()).  In every location, "latest" is the newest verified
 * snapshot.  A URL gets the settings of the destination that contains it. */
#ifndef SOURCE_LOCATOR_H
#define SOURCE_LOCATOR_H

#include <signal.h>

#include "backup/store/store.h"

/* The default configuration file, and the variable that overrides it. */
#define LOCATOR_CONFIG "/etc/lifeboat/snapshotd.yml"
#define LOCATOR_CONFIG_ENV "LIFEBOAT_CONFIG"
/* The snapshot directory, unless the configuration file sets another. */
#define LOCATOR_DIR "/opt/rke/etcd-snapshots"

/* Override the configuration file and the snapshot directory for this process.
 * The strings are borrowed; NULL selects the default. */
void locator_configure(const char *config, const char *dir);
/* Get the configuration file that the environment names, or NULL.  It is an
 * error if the variable and its former name disagree. */
int locator_config_from_env(const char **out, struct err *e) MUST_USE;

/* Return false only if the snapshot directory certainly does not exist. */
_Bool locator_has_directory(void);
/* Is `text` a URL, "DESTINATION:NAME" or the label of a download (see
 * locator_download.h), as opposed to a local file? */
_Bool locator_is_elsewhere(const char *text);
/* Open the store that contains the snapshot, and get its file name.  `stop` may
 * be NULL. */
int locator_open(struct store **out, const char *text,
                 char name[STORE_NAME_MAX + 1],
                 const volatile sig_atomic_t *stop, struct err *e) MUST_USE;
/* Like locator_open(), but a name in a destination or URL is neither completed
 * nor required to exist. */
int locator_open_store(struct store **out, const char *text,
                       char name[STORE_NAME_MAX + 1],
                       const volatile sig_atomic_t *stop,
                       struct err *e) MUST_USE;
/* Open the snapshot for reading.  A remote one is first downloaded to an
 * unnamed file in $TMPDIR or /var/tmp.  ERR_MISSING if it does not exist. */
int locator_read(const char *text, const volatile sig_atomic_t *stop,
                 int *out_fd, struct err *e) MUST_USE;

#endif
