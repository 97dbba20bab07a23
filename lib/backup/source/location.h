/* location.h - open a directory, a URL or a destination with the settings that
 * snapshotd.yml has for it, if that file exists. */
#pragma once

#include "backup/store/store.h"

/* The default configuration file, and the variable that overrides it. */
#define LOCATION_CONFIG "/etc/lifeboat/snapshotd.yml"
#define LOCATION_CONFIG_ENV "LIFEBOAT_CONFIG"
/* The snapshot directory, unless the configuration file sets another. */
#define LOCATION_DIR "/opt/rke/etcd-snapshots"

struct destination;
struct yaml;
struct yaml_node;

struct location_options {
	const char *config;                     /* NULL: the default */
	const volatile sig_atomic_t *stop;      /* or NULL */
	int64_t versions_at_ms;                 /* see store_url.h */
};

/* Get the configuration file that the environment names, or NULL.  It is an
 * error if the variable and its former name disagree. */
int location_config_from_env(const char **out, struct err *e) MUST_USE;
/* Parse the configuration file.  *out is NULL if it does not exist; free it
 * with yaml_free(). */
int location_read_config(const struct location_options *o, struct yaml **out,
                         struct err *e) MUST_USE;
/* Return the text of a setting, or "" if it is missing or null. */
const char *location_setting(const struct yaml_node *root, const char *key);
/* Append the setting `signers`, separated by commas. */
void location_read_signers(const struct yaml_node *root, struct buf *out);
/* Get the path of the snapshot directory. */
int location_dir(const struct location_options *o, char out[PATH_MAX],
                 struct err *e) MUST_USE;
/* Return false only if the snapshot directory certainly does not exist. */
bool location_has_dir(const struct location_options *o);
/* Return 1 if a destination has that name, and 0 if none does. */
int location_is_destination(const struct location_options *o, const char *name,
                            struct err *e) MUST_USE;
/* Open a destination by its name, path or URL.  A URL gets the settings of the
 * destination that contains it. */
int location_open(struct store **out, const struct location_options *o,
                  const char *text, struct err *e) MUST_USE;
/* Get those settings instead.  Return 1 if they are from the file, or else 0.
 * Call destination_clear() afterwards, even on failure. */
int location_describe(struct destination *out, const struct location_options *o,
                      const char *text, struct err *e) MUST_USE;
