/* revert_plan.c - the objects that `revert` changes or leaves alone. */
#include "restore/revert/revert_plan.h"

#include "util/base/array.h"

struct revert_step *revert_plan_add(struct revert_plan *p,
                                    const struct resource_key *n,
                                    struct err *e)
{
	struct revert_step *s;

	if (ARRAY_RESERVE(p->steps, p->count, p->capacity, e) < 0)
		return NULL;
	s = &p->steps[p->count++];
	*s = (struct revert_step){
		.resource = strdup(n->resource),
		.space = strdup(n->space), .name = strdup(n->name),
	};
	if (s->resource != NULL && s->space != NULL && s->name != NULL)
		return s;
	revert_plan_drop(p);
	(void)err_nomem(e);
	return NULL;
}

void revert_plan_drop(struct revert_plan *p)
{
	struct revert_step *s = &p->steps[--p->count];

	free(s->resource);
	free(s->space);
	free(s->name);
	free(s->path);
	free(s->saved_as);
	json_free(s->before);
	json_free(s->after);
	json_free(s->live);
	json_free(s->merged);
	strvec_clear(&s->conflicts);
	strvec_clear(&s->notes);
}

static int by_order(const void *a, const void *b)
{
	const struct revert_step *x = a, *y = b;
	int c = (int)deleted_objects_rank(x->resource) -
	        (int)deleted_objects_rank(y->resource);

	if (c == 0)
		c = strcmp(x->resource, y->resource);
	if (c == 0)
		c = strcmp(x->space, y->space);
	return c != 0 ? c : strcmp(x->name, y->name);
}

void revert_plan_sort(struct revert_plan *p)
{
	ARRAY_SORT(p->steps, p->count, by_order);
}

bool revert_plan_has(const struct revert_plan *p, const struct resource_key *n)
{
	for (size_t i = 0; i < p->count; i++)
		if (strcmp(p->steps[i].name, n->name) == 0 &&
		    strcmp(p->steps[i].space, n->space) == 0 &&
		    revert_plan_is(&p->steps[i], n->resource))
			return true;
	return false;
}

size_t revert_plan_count(const struct revert_plan *p, enum revert_state state)
{
	size_t count = 0;

	for (size_t i = 0; i < p->count; i++)
		count += p->steps[i].state == state;
	return count;
}

void revert_plan_leave(struct revert_step *s, enum revert_state state,
                       const char *fmt, ...)
{
	STR_FORMAT_ARGS(s->why.text, fmt);
	s->state = state;
	s->why.kind = ERR_REFUSED;
}

bool revert_plan_is(const struct revert_step *s, const char *resource)
{
	return strcmp(s->resource, resource) == 0;
}

uint64_t revert_plan_revision(const struct json *object)
{
	return strtoull(json_text_at(object, "metadata.resourceVersion"), NULL,
	                10);
}

const char *revert_plan_title(const struct revert_step *s, char out[ESCAPE_MAX])
{
	char title[1024];

	(void)snprintf(title, sizeof(title), "%s/%s%s%s", s->resource, s->name,
	               s->space[0] != '\0' ? " in namespace " : "", s->space);
	return escape_name(title, out);
}

void revert_plan_clear(struct revert_plan *p)
{
	while (p->count > 0)
		revert_plan_drop(p);
	free(p->steps);
	free(p->flags.kubeconfig);
	live_cluster_close(&p->cluster);
	tally_clear(&p->ignored);
	strvec_clear(&p->advice);
	strvec_clear(&p->undo);
	buf_close(&p->undo_start);
}
