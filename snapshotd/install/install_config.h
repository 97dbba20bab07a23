/* install_config.h - plans the changes to snapshotd.yml, and to the files of a
 * destination. */
#pragma once

#include "cluster/unmanaged/daemon_request.h"
#include "snapshotd/conf/settings.h"
#include "snapshotd/install/install_plan.h"
#include "util/formats/yaml_edit.h"

struct install_config {
	struct install_plan *plan;
	struct settings *s;
	const struct daemon_request *request;
	struct yaml_edit file;          /* YAML_EDIT_INIT(SETTINGS_FILE) */
	bool had_settings;
	size_t row;                     /* of the request's destination */
};

/* Read the file, and apply the request and the command's options to its text
 * and to the settings.  Close `file` afterwards, even on failure. */
int install_config_edit(struct install_config *c, struct err *e) MUST_USE;
/* After discovery, add the new file and a copy of the old one to the plan. */
int install_config_plan(struct install_config *c, struct err *e) MUST_USE;
