/* host_file.c - download a backup file, whole or from its segments. */
#include "cluster/backups/host_file.h"

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "backup/archive/name.h"
#include "backup/store/segments.h"
#include "cluster/backups/download.h"
#include "util/base/progress.h"
#include "util/base/str.h"
#include "util/process/interrupt_scope.h"

struct transfer {
	const struct host_file *file;
	struct tempfile *to;
	uint64_t at, end, received;
	_Bool skips;                    /* this entry is not a segment */
	struct progress bar;
};

static int write_chunk(void *arg, const void *data, size_t len, struct err *e)
{
	struct transfer *t = arg;

	if (t->skips)
		return 0;
	progress_add(&t->bar, len);
	t->received += len;
	t->at += len;
	if (t->at > t->end)
		t->end = t->at;
	return tempfile_write(t->to, t->at - len, data, len, e);
}

static int begin_segment(void *arg, const struct tar_entry *entry,
                         struct err *e)
{
	struct transfer *t = arg;
	char path[SEGMENTS_PATH];

	(void)e;
	t->at = strtoull(basename(entry->name), NULL, 10);
	segments_path(t->file->name, t->at, path);
	t->skips = t->at == 0 ||
	           strcmp(path + strlen(SEGMENTS_DIR "/"), entry->name) != 0;
	return 0;
}

static int receive(struct transfer *t, const char *name, _Bool is_directory,
                   struct err *e)
{
	char path[PATH_MAX];
	const struct download d = {
		.path = path, .begin = is_directory ? begin_segment : NULL,
		.write = write_chunk, .arg = t,
	};

	(void)snprintf(path, sizeof(path), "%s/%s", t->file->directory, name);
	return download_run(t->file->h, &d, e);
}

/* Download the first segment, and then all others as one archive, because
 * segments_open() would need one agent call for each. If there are no segments,
 * fail without changing `e`, which already reports the missing file. */
static int receive_segments(struct transfer *t, struct err *e)
{
	char first[SEGMENTS_PATH], later[SEGMENTS_PATH];
	struct err why = ERR_INIT;

	segments_path(t->file->name, 0, first);
	(void)snprintf(later, sizeof(later), SEGMENTS_DIR "/%s", t->file->name);
	if ((receive(t, first, 0, &why) < 0 && why.kind != ERR_MISSING) ||
	    (receive(t, later, 1, &why) < 0 && why.kind != ERR_MISSING)) {
		*e = why;
		return -1;
	}
	if (t->end > t->received + SEGMENTS_GAP_MAX)
		return err_set(e, ERR_CORRUPT, "'%s' is damaged: many of its "
		               "segments are missing", t->file->name);
	return t->received > 0 ? 0 : -1;
}

int host_file_fetch(const struct host_file *f, struct tempfile *to,
                    struct err *e)
{
	struct transfer t = { .file = f, .to = to };
	struct interrupt_scope signals;
	int rc;

	if (tempfile_open(to, tempfile_dir(), e) < 0)
		return -1;
	interrupt_scope_begin(&signals, f->h->stop);
	progress_start_brief(&t.bar, 2, "fetch", f->size, 0);
	rc = receive(&t, f->name, 0, e);
	if (rc < 0 && e->kind == ERR_MISSING && t.received == 0 &&
	    str_has_suffix(f->name, NAME_CHANGES))
		rc = receive_segments(&t, e);
	progress_end(&t.bar);
	return interrupt_scope_end(&signals, rc, e);
}
