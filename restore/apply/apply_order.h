/* apply_order.h - the dependencies between the steps of a plan.
 *
 * The plan is already in creation order. These rules apply when a step is
 * delayed or fails, and cover the cases in which continuing would do harm. */
#pragma once

#include "restore/apply/apply_plan.h"

/* Move each custom resource behind those that it owns, which its operator would
 * otherwise create anew. */
void apply_order_owners_last(struct apply_plan *p);
/* Must `step` wait until `earlier` has been created? */
bool apply_order_needs(const struct apply_step *step,
                       const struct apply_step *earlier);
/* Is `earlier` the definition of the custom resource `step`? */
bool apply_order_is_definition(const struct apply_step *step,
                               const struct apply_step *earlier);
