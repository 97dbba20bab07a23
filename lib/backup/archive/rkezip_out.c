/* rkezip_out.c - the snapshot writer for RKE's zip format. */
#include "backup/archive/rkezip_out.h"

#include "util/pack/tarball.h"

struct rkezip_out {
	struct snapshot_writer s;       /* base struct; must be first */
	struct tarball_zip *z;
	int64_t mtime;                  /* of the parts */
	char name[ATOMIC_FILE_NAME_MAX + 1];
};

static bool takes(enum tar_entry_role role)
{
	return role == TAR_ENTRY_DATABASE || role == TAR_ENTRY_STATE;
}

static int begin(struct snapshot_writer *s, const struct tar_entry *p,
                 struct err *e)
{
	struct rkezip_out *r = (struct rkezip_out *)s;
	char path[ATOMIC_FILE_NAME_MAX + 40];

	if (p->role == TAR_ENTRY_DATABASE)
		(void)snprintf(path, sizeof(path), RKEZIP_OUT_DATABASE "%s",
		               r->name);
	else
		(void)snprintf(path, sizeof(path), RKEZIP_OUT_STATE "%s"
		               RKEZIP_OUT_STATE_SUFFIX, r->name);
	r->mtime = p->mtime;
	return tarball_zip_begin(r->z, path, p, e);
}

static int add(struct snapshot_writer *s, const void *data, size_t len,
               struct err *e)
{
	return tarball_zip_write(((struct rkezip_out *)s)->z, data, len, e);
}

static int end(struct snapshot_writer *s, const struct tar_entry *,
               struct err *e)
{
	return tarball_zip_end(((struct rkezip_out *)s)->z, e);
}

static int finish(struct snapshot_writer *s, const char *text, size_t len,
                  struct err *e)
{
	struct rkezip_out *r = (struct rkezip_out *)s;
	const struct tar_entry p = {
		.size = len, .mode = 0600, .mtime = r->mtime};

	if (text != NULL &&
	    (tarball_zip_begin(r->z, TAR_ENTRY_NAME_MANIFEST, &p, e) < 0 ||
	     tarball_zip_write(r->z, text, len, e) < 0 ||
	     tarball_zip_end(r->z, e) < 0))
		return -1;
	return tarball_zip_finish(r->z, e);
}

static void release(struct snapshot_writer *s)
{
	struct rkezip_out *r = (struct rkezip_out *)s;

	tarball_zip_free(r->z);
	free(r);
}

static const struct snapshot_writer_ops ops = {
	.takes = takes, .begin = begin, .write = add, .end = end,
	.finish = finish, .free = release,
};

int rkezip_out_new(struct snapshot_writer **out, struct atomic_file *st,
                   const char *name, struct err *e)
{
	struct rkezip_out *r;

	if (name[0] == '\0' || strlen(name) > ATOMIC_FILE_NAME_MAX - 4 ||
	    strchr(name, '/') != NULL)
		return err_set(e, ERR_USAGE, "invalid snapshot name '%s'",
		               name);
	r = calloc(1, sizeof(*r));
	if (r == NULL)
		return err_nomem(e);
	STR_COPY(r->name, name);
	r->s = (struct snapshot_writer){ .ops = &ops, .stage = st };
	if (tarball_zip_new(&r->z, snapshot_writer_put, &r->s, e) < 0) {
		snapshot_writer_free(&r->s);
		return -1;
	}
	*out = &r->s;
	return 0;
}
