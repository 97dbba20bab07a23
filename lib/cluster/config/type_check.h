/* type_check.h - check that each value in a cluster.yml has the right type.
 *
 * The rules are RKE's. An unknown key is ignored, with a warning that suggests
 * the likely spelling or parent. A value of the wrong type is an error. Empty
 * values count as unset. */
#pragma once

#include "cluster/config/diag.h"
#include "util/formats/yaml.h"

void type_check_run(const struct yaml_node *root, struct diag *notes);
/* Null, "", [] and {} are missing. Those values and the number 0 are empty. */
bool type_check_is_missing(const struct yaml_node *n);
bool type_check_is_empty(const struct yaml_node *n);
/* Parse a YAML scalar; return false if it has another type. Like RKE,
 * type_check_number() truncates a fraction where an integer is expected. */
bool type_check_whole(const struct yaml_node *n, long long *out);
bool type_check_fraction(const struct yaml_node *n, double *out);
bool type_check_number(const struct yaml_node *n, long long *out);
bool type_check_bool(const struct yaml_node *n, bool *out);
