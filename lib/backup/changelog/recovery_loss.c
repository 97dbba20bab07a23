/* recovery_loss.c - the recovery windows that depend on certain snapshots. */
#include "backup/changelog/recovery_loss.h"

/* Add the parts of `one` that `kept` does not cover. */
static void add_uncovered(struct recovery_points_span one,
                          const struct recovery_points_spans *kept,
                          struct recovery_points_spans *out)
{
	for (size_t i = 0; i < kept->count; i++) {
		const struct recovery_points_span *k = &kept->list[i];

		if (k->until_ms < one.from_ms || k->from_ms > one.until_ms)
			continue;
		if (k->from_ms > one.from_ms)
			recovery_points_add(out, (struct recovery_points_span){
				one.from_ms, k->from_ms });
		if (k->until_ms >= one.until_ms)
			return;
		one.from_ms = k->until_ms;
	}
	recovery_points_add(out, one);
}

void recovery_loss_find(const struct recovery_points *m, const _Bool *removed,
                        struct recovery_points_spans *out)
{
	const struct changelog_index *l = &m->changes;

	*out = (struct recovery_points_spans){ .count = 0 };
	for (size_t i = 0; i < l->count; i++) {
		struct recovery_points_spans had = { .count = 0 }, kept = had;

		recovery_points_add_chain(m, &l->chains[i], NULL, &had);
		/* Another node's change log may cover the same period. */
		for (size_t k = 0; had.count > 0 && k < l->count; k++)
			if (recovery_points_timeline(m, &l->chains[k]) ==
			    recovery_points_timeline(m, &l->chains[i]))
				recovery_points_add_chain(m, &l->chains[k],
				                          removed, &kept);
		if (had.count > 0)
			add_uncovered(had.list[0], &kept, out);
	}
}
