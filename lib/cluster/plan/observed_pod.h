/* observed_pod.h - describe a static pod in the JSON of observed_add(). */
#pragma once

#include "util/formats/jsonout.h"
#include "util/formats/yaml.h"

/* Write the first container of the manifest `pod`, under that name. */
void observed_pod_put(struct jsonout *o, const char *name,
                      const struct yaml_node *pod, bool runs);
