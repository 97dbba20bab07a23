/* rescue_split.c - checks that each listed history can be rescued on its own.
 *
 * Some conflicts show only once a WAL is replayed, and a rescue replays only
 * one.  Each history therefore gets a rescue of its own, whose conflicts are
 * added to those of the whole. */
#include <stdlib.h>

#include "backup/archive/snapshot_file.h"
#include "backup/rescue/rescue_run.h"

/* The arguments of one history, and its inputs in the order of their reading.
 */
struct part {
	struct rescue_options options;
	char **paths;
	struct snapshot_file *stored;
	const struct rescue_input **inputs;
	size_t input_count;
};

static int open_part(struct part *p, const struct rescue *r,
                     const struct rescue_history *h, struct err *e)
{
	const struct rescue_options *all = r->options;
	struct rescue_options *o = &p->options;

	p->paths = calloc(all->path_count + 1, sizeof(*p->paths));
	p->stored = calloc(all->stored_count + 1, sizeof(*p->stored));
	p->inputs = calloc(r->input_count, sizeof(struct rescue_input *));
	if (p->paths == NULL || p->stored == NULL || p->inputs == NULL)
		return err_nomem(e);
	*o = (struct rescue_options){
		.paths = p->paths, .stored = p->stored,
		.identity = all->identity,
	};
	for (size_t i = 0; i < all->path_count; i++)
		if (h->has_argument[i])
			p->paths[o->path_count++] = all->paths[i];
	for (size_t i = 0; i < all->stored_count; i++)
		if (h->has_argument[all->path_count + i])
			p->stored[o->stored_count++] = all->stored[i];
	for (size_t i = 0; i < r->input_count; i++)
		if (h->has_argument[r->inputs[i].argument])
			p->inputs[p->input_count++] = &r->inputs[i];
	return 0;
}

static void close_part(struct part *p)
{
	free(p->paths);
	free(p->stored);
	free(p->inputs);
}

/* This spares the members of one cluster a second replay. */
static bool may_have_conflict(const struct rescue *r, const struct part *p)
{
	for (size_t a = 0; a < p->input_count; a++)
		for (size_t b = 0; p->inputs[a]->log != NULL &&
		     b < p->input_count; b++)
			if (a != b && rescue_is_open(rescue_relation(
				r, p->inputs[a], p->inputs[b])))
				return true;
	return false;
}

/* Return whether any conflict of `own`, the rescue of `p`, was new to `r`. */
static bool copy_conflicts(const struct rescue *r, const struct part *p,
                           const struct rescue *own)
{
	bool is_new = false;

	for (size_t a = 0; a < p->input_count; a++)
		for (size_t b = 0; b < a; b++) {
			const char *why = rescue_relation(
				own, &own->inputs[a],
				&own->inputs[b])->conflict;
			struct rescue_relation *pair =
				rescue_relation(r, p->inputs[a], p->inputs[b]);

			if (why != NULL && pair->conflict == NULL) {
				pair->conflict = why;
				is_new = true;
			}
		}
	return is_new;
}

/* Any other failure, such as a full disk, must not hide the list of histories.
 * The command of that history reports it. */
static int try_part(const struct rescue *r, const struct part *p,
                    bool *out_changed, struct err *e)
{
	struct err why = ERR_INIT;
	struct rescue *own;

	/* Fewer WAL directories may be paired differently. */
	if (rescue_begin(&own, &p->options, &why) < 0 && own != NULL &&
	    own->report.history_count > 1 && own->input_count == p->input_count)
		*out_changed |= copy_conflicts(r, p, own);
	rescue_free(own);
	if (why.kind != ERR_STOPPED)
		return 0;
	*e = why;
	return -1;
}

static int try_histories(const struct rescue *r, bool *out_changed,
                         struct err *e)
{
	int rc = 0;

	*out_changed = false;
	for (size_t i = 0; rc == 0 && i < r->report.history_count; i++) {
		const struct rescue_history *h = &r->report.histories[i];
		struct part p = { .input_count = 0 };

		rc = open_part(&p, r, h, e);
		if (rc == 0 && h->is_separable && may_have_conflict(r, &p))
			rc = try_part(r, &p, out_changed, e);
		close_part(&p);
	}
	return rc;
}

int rescue_split(struct rescue *r, struct err *e)
{
	bool changed;
	int rc = 0;

	while (try_histories(r, &changed, e) == 0) {
		if (!changed)
			return rc;
		rescue_history_clear(r);
		rc = rescue_history_require_one(r, e);
		if (e->kind != ERR_REFUSED)
			break;
	}
	return -1;
}
