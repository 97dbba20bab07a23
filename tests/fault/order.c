/* order.c - check that the recorded calls would survive a power failure. */
#include <stdio.h>
#include <string.h>

#include "engine.h"

/* The unsynced changes of one file or directory. */
struct mark {
	char path[ENGINE_PATH];
	bool dirty;             /* the contents were written */
	bool grown;             /* an entry was created */
	bool renamed;              /* an entry was renamed or linked into it */
	bool shrunk;            /* an entry was removed */
};

enum { MARKS_MAX = 1024 };
static struct mark marks[MARKS_MAX];
static unsigned n_marks;
static char why[3 * ENGINE_PATH];

static struct mark *mark_of(const char *path)
{
	struct mark *m;

	for (unsigned i = 0; i < n_marks; i++)
		if (strcmp(marks[i].path, path) == 0)
			return &marks[i];
	m = &marks[n_marks < MARKS_MAX ? n_marks++ : MARKS_MAX - 1];
	*m = (struct mark){ .renamed = false };
	STR_COPY(m->path, path);
	return m;
}

static struct mark *dir_of(const char *path)
{
	char directory[ENGINE_PATH];
	char *slash;

	STR_COPY(directory, path);
	slash = strrchr(directory, '/');
	if (slash != NULL && slash != directory)
		*slash = '\0';
	return mark_of(directory);
}

/* Return whether `path` is `top` or is inside it. */
static bool under(const char *path, const char *top)
{
	size_t n = strlen(top);

	return strncmp(path, top, n) == 0 &&
	       (path[n] == '\0' || path[n] == '/');
}

/* Check that everything that a rename or link publishes was synced before. */
static const char *check_rename(const struct engine_call *c)
{
	char moved[ENGINE_PATH];
	struct mark *m;

	for (m = marks; m < marks + n_marks; m++) {
		if (under(m->path, c->path))
			m->dirty = m->grown = m->renamed = false;
		if (!under(m->path, c->from))
			continue;
		if (m->dirty || m->grown) {
			(void)snprintf(why, sizeof(why),
			               "'%.191s' was not synced before the "
			               "%.20s to '%.191s'", m->path, c->name,
			               c->path);
			return why;
		}
		(void)snprintf(moved, sizeof(moved), "%.90s%.100s", c->path,
		               m->path + strlen(c->from));
		(void)strcpy(m->path, moved);
	}
	m = dir_of(c->path);
	m->grown = m->renamed = true;
	return NULL;
}

static const char *walk(const struct engine_call *c)
{
	switch (c->kind) {
	case ENGINE_WRITE:
		mark_of(c->path)->dirty = true;
		break;
	case ENGINE_SYNC: {
		struct mark *m = mark_of(c->path);

		m->dirty = m->grown = m->renamed = m->shrunk = false;
		break;
	}
	case ENGINE_CREATE:
		dir_of(c->path)->grown = true;
		break;
	case ENGINE_REMOVE:
		mark_of(c->path)->dirty = false;
		mark_of(c->path)->grown = false;
		dir_of(c->path)->shrunk = true;
		break;
	case ENGINE_NAME:
		return check_rename(c);
	case ENGINE_OTHER:
	case ENGINE_MEMORY:
	case ENGINE_HINT:
		break;
	}
	return NULL;
}

const char *order_check(const struct engine_shared *s, bool all_names)
{
	const char *bad;

	n_marks = 0;
	for (unsigned i = 0; i < s->n; i++)
		if (s->call[i].done && (bad = walk(&s->call[i])) != NULL)
			return bad;
	for (struct mark *m = marks; m < marks + n_marks; m++)
		if (m->renamed) {
			(void)snprintf(why, sizeof(why), "directory '%s' was "
			               "not synced after a rename or link",
			               m->path);
			return why;
		}
	for (struct mark *m = marks; all_names && m < marks + n_marks; m++)
		if (m->grown || m->shrunk) {
			(void)snprintf(why, sizeof(why),
			               "directory '%s' was not synced after an "
			               "entry was created or removed", m->path);
			return why;
		}
	if (n_marks == MARKS_MAX)
		return "too many files to follow";
	return NULL;
}
