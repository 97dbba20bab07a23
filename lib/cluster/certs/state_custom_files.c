/* state_custom_files.c - store and select the custom files of each node. */
#include "cluster/certs/state_custom_files.h"

#include "util/base/array.h"
#include "util/base/base64.h"
#include "util/base/str.h"
#include "util/files/file.h"

enum { ENCODED_MAX = 2 * STATE_CUSTOM_FILES_BYTES };

static const char *const kinds[] = {
	[STATE_FILE_OTHER] = "file",
	[STATE_FILE_ENCRYPTION] = "encryption",
	[STATE_FILE_MANIFEST] = "staticPod",
};

const struct state_file *
state_custom_files_find(const struct state_fileset *set, const char *path)
{
	for (size_t i = 0; set != NULL && i < set->count; i++)
		if (strcmp(set->list[i].path, path) == 0)
			return &set->list[i];
	return NULL;
}

int state_custom_files_add(struct state_fileset *set,
                           const struct state_file *f, const struct buf *data,
                           struct err *e)
{
	struct state_file *more;

	if (ARRAY_RESERVE(set->list, set->count, set->room, e) < 0)
		return -1;
	more = &set->list[set->count++];
	*more = *f;
	more->data = (struct buf)BUF_INIT(STATE_CUSTOM_FILES_BYTES);
	return buf_collect(&more->data, data->len == 0 ? "" : data->data,
	                   data->len, e);
}

void state_custom_files_clear_set(struct state_fileset *set)
{
	for (size_t i = 0; i < set->count; i++)
		file_wipe(&set->list[i].data);
	free(set->list);
	*set = (struct state_fileset)STATE_FILESET_INIT;
}

void state_custom_files_clear(struct state_custom_files *s)
{
	for (size_t i = 0; i < s->count; i++)
		state_custom_files_clear_set(&s->list[i]);
	free(s->list);
	*s = (struct state_custom_files)STATE_CUSTOM_FILES_INIT;
}

/* Append an empty set, or return NULL. */
static struct state_fileset *add_set(struct state_custom_files *s,
                                     struct err *e)
{
	if (ARRAY_RESERVE(s->list, s->count, s->room, e) < 0)
		return NULL;
	s->list[s->count] = (struct state_fileset)STATE_FILESET_INIT;
	return &s->list[s->count++];
}

/* ---- reading ---- */

static int read_text(const struct json *j, const char *key, char *out,
                     size_t size, struct err *e)
{
	const char *text;

	if (json_get_str(j, key, &text, e) < 0)
		return -1;
	if ((size_t)snprintf(out, size, "%s", text) >= size)
		return err_set(e, ERR_CORRUPT, "'%s' is too long", key);
	return 0;
}

static int read_access(const struct json *j, struct state_file_access *out,
                       struct err *e)
{
	uint64_t mode, uid, gid;

	if (json_get_u64(j, "mode", &mode, e) < 0 ||
	    json_get_u64(j, "uid", &uid, e) < 0 ||
	    json_get_u64(j, "gid", &gid, e) < 0)
		return -1;
	if (mode > 07777 || uid > UINT32_MAX || gid > UINT32_MAX)
		return err_set(e, ERR_CORRUPT, "invalid mode or owner");
	*out = (struct state_file_access){
		(unsigned)mode, (unsigned)uid, (unsigned)gid,
	};
	return 0;
}

int state_custom_files_read_header(struct state_file *f, const struct json *j,
                                   struct err *e)
{
	*f = (struct state_file){ .kind = STATE_FILE_OTHER };
	if (read_text(j, "path", f->path, sizeof(f->path), e) < 0 ||
	    read_text(j, "source", f->source, sizeof(f->source), e) < 0 ||
	    read_text(j, "sha256", f->digest, sizeof(f->digest), e) < 0 ||
	    read_access(json_member(j, "access"), &f->access, e) < 0 ||
	    read_access(json_member(j, "directory"), &f->directory, e) < 0)
		return -1;
	if (f->path[0] != '/' || strstr(f->path, "/../") != NULL ||
	    str_has_suffix(f->path, "/.."))
		return err_set(e, ERR_CORRUPT, "invalid path");
	for (size_t i = 0; i < COUNT(kinds); i++)
		if (json_is_text(j, "kind", kinds[i]))
			f->kind = (enum state_file_kind)i;
	return 0;
}

static int decode(const char *text, const char *digest, struct buf *out,
                  struct err *e)
{
	size_t len = strcspn(text, "=");
	unsigned char *dest = buf_reserve(out, len);
	char actual[DIGEST_HEX + 1];

	if (dest == NULL)
		return buf_check(out, e);
	if (!base64_decode(text, len, dest, len, &out->len))
		return err_set(e, ERR_CORRUPT, "invalid base64");
	if (digest_of_hex(dest, out->len, actual, e) < 0)
		return -1;
	if (strcmp(actual, digest) != 0)
		return err_set(e, ERR_CORRUPT, "checksum mismatch");
	return 0;
}

static int read_file(struct state_fileset *set, const struct json *j,
                     struct err *e)
{
	AUTO(file_wipe) struct buf data = BUF_INIT(ENCODED_MAX);
	struct state_file f;
	const char *text;

	if (state_custom_files_read_header(&f, j, e) < 0 ||
	    json_get_u64(j, "generation", &f.generation, e) < 0 ||
	    json_get_str(j, "base64", &text, e) < 0 ||
	    decode(text, f.digest, &data, e) < 0 ||
	    state_custom_files_add(set, &f, &data, e) < 0)
		return err_wrap(e, "custom file '%s'", f.path);
	return 0;
}

static int read_set(struct state_fileset *set, const struct json *j,
                    struct err *e)
{
	const struct json *files;

	if (read_text(j, "node", set->name, sizeof(set->name), e) < 0 ||
	    read_text(j, "address", set->address, sizeof(set->address),
	              e) < 0 ||
	    json_get_bool(j, "controlPlane", &set->control, e) < 0 ||
	    json_get_list(j, "files", &files, e) < 0)
		return -1;
	for (size_t i = 0; i < json_count(files); i++)
		if (read_file(set, json_item(files, i), e) < 0)
			return -1;
	return 0;
}

int state_custom_files_read(struct state_custom_files *s,
                            const struct json *list, struct err *e)
{
	for (size_t i = 0; i < json_count(list); i++) {
		struct state_fileset *set = add_set(s, e);

		if (set == NULL || read_set(set, json_item(list, i), e) < 0)
			return -1;
	}
	return 0;
}

/* ---- writing ---- */

static void print_access(const char *key, const struct state_file_access *a,
                         struct jsonout *o)
{
	jsonout_object(o, key);
	jsonout_u64(o, "mode", a->mode);
	jsonout_u64(o, "uid", a->uid);
	jsonout_u64(o, "gid", a->gid);
	jsonout_end(o);
}

void state_custom_files_print_header(const struct state_file *f,
                                     struct jsonout *o)
{
	jsonout_str(o, "path", f->path);
	jsonout_str(o, "source", f->source);
	jsonout_str(o, "kind", kinds[f->kind]);
	jsonout_str(o, "sha256", f->digest);
	print_access("access", &f->access, o);
	print_access("directory", &f->directory, o);
}

static void print_file(const struct state_file *f, struct jsonout *o)
{
	AUTO(file_wipe) struct buf text = BUF_INIT(ENCODED_MAX);

	jsonout_object(o, NULL);
	state_custom_files_print_header(f, o);
	jsonout_u64(o, "generation", f->generation);
	base64_encode(&text, f->data.data, f->data.len, false);
	jsonout_str(o, "base64", text.len == 0 ? "" : text.data);
	o->b->failed |= text.failed;
	jsonout_end(o);
}

void state_custom_files_print(const struct state_custom_files *s,
                              struct jsonout *o)
{
	jsonout_list(o, "customFiles");
	for (size_t i = 0; i < s->count; i++) {
		const struct state_fileset *set = &s->list[i];

		jsonout_object(o, NULL);
		jsonout_str(o, "node", set->name);
		jsonout_str(o, "address", set->address);
		jsonout_bool(o, "controlPlane", set->control);
		jsonout_list(o, "files");
		for (size_t k = 0; k < set->count; k++)
			print_file(&set->list[k], o);
		jsonout_end(o);
		jsonout_end(o);
	}
	jsonout_end(o);
}

/* ---- choosing the files of a node ---- */

static bool suits(const struct state_fileset *set, const struct config_node *n)
{
	return (n->roles & (CONFIG_CONTROL | CONFIG_ETCD)) != 0 &&
	       set->control == ((n->roles & CONFIG_CONTROL) != 0);
}

static uint64_t generation_of(const struct state_fileset *set)
{
	uint64_t newest = 0;

	for (size_t i = 0; i < set->count; i++)
		if (set->list[i].generation > newest)
			newest = set->list[i].generation;
	return newest;
}

const struct state_fileset *
state_custom_files_own(const struct state_custom_files *s,
                       const struct config_node *n)
{
	const struct state_fileset *at_address = NULL;

	for (size_t i = 0; i < s->count; i++) {
		const struct state_fileset *set = &s->list[i];

		if (suits(set, n) && strcmp(set->name, n->name) == 0)
			return set;
		if (suits(set, n) && strcmp(set->address, n->address) == 0)
			at_address = set;
	}
	return at_address;
}

const struct state_fileset *
state_custom_files_source(const struct state_custom_files *s,
                          const struct config_node *n)
{
	const struct state_fileset *best = state_custom_files_own(s, n);

	if (best != NULL)
		return best;
	for (size_t i = 0; i < s->count; i++)
		if (suits(&s->list[i], n) && (best == NULL ||
		    generation_of(&s->list[i]) > generation_of(best)))
			best = &s->list[i];
	return best;
}

static bool is_everywhere(const struct state_custom_files *s,
                          const struct config_node *n, const char *path)
{
	for (size_t i = 0; i < s->count; i++)
		if (suits(&s->list[i], n) &&
		    state_custom_files_find(&s->list[i], path) == NULL)
			return false;
	return true;
}

static const struct state_file *newest_copy(const struct state_custom_files *s,
                                            const struct state_file *f)
{
	for (size_t i = 0; i < s->count; i++) {
		const struct state_file *other =
			state_custom_files_find(&s->list[i], f->path);

		if (other != NULL && other->generation > f->generation)
			f = other;
	}
	return f;
}

int state_custom_files_select(const struct state_custom_files *s,
                              const struct config_node *n, bool fresh,
                              struct state_fileset *out, struct err *e)
{
	const struct state_fileset *from = state_custom_files_source(s, n);
	bool own = state_custom_files_own(s, n) != NULL;

	for (size_t i = 0; from != NULL && i < from->count; i++) {
		const struct state_file *f = &from->list[i];

		if (f->kind == STATE_FILE_MANIFEST && !own &&
		    !is_everywhere(s, n, f->path))
			continue;
		if (f->kind == STATE_FILE_ENCRYPTION && fresh)
			f = newest_copy(s, f);
		if (state_custom_files_add(out, f, &f->data, e) < 0)
			return -1;
	}
	return 0;
}

const struct state_file *
state_custom_files_encryption(const struct state_custom_files *s)
{
	const struct state_file *best = NULL;

	for (size_t i = 0; i < s->count; i++)
		for (size_t k = 0; k < s->list[i].count; k++) {
			const struct state_file *f = &s->list[i].list[k];

			if (f->kind == STATE_FILE_ENCRYPTION &&
			    (best == NULL || f->generation > best->generation))
				best = f;
		}
	return best;
}

/* ---- updating ---- */

/* Return the generation number for a collected file; the highest marks the
 * newest version. Contents that the state already has keep their number, so
 * that an outdated file on one node does not become the newest. */
static uint64_t generation_for(const struct state_custom_files *s,
                               const struct state_file *f)
{
	uint64_t newest = 0;

	for (size_t i = 0; i < s->count; i++) {
		const struct state_file *old =
			state_custom_files_find(&s->list[i], f->path);

		if (old != NULL && strcmp(old->digest, f->digest) == 0)
			return old->generation;
		if (generation_of(&s->list[i]) > newest)
			newest = generation_of(&s->list[i]);
	}
	return newest + 1;
}

static int keep_set(const struct state_custom_files *s,
                    const struct config_node *n, struct state_fileset *out,
                    struct err *e)
{
	const struct state_fileset *old = state_custom_files_own(s, n);

	if (old == NULL)
		return 0;
	*out = *old;
	out->list = NULL;
	out->count = out->room = 0;
	return state_custom_files_select(s, n, false, out, e);
}

int state_custom_files_update(struct state_custom_files *s,
                              const struct config *c,
                              struct state_fileset *sets, struct err *e)
{
	struct state_custom_files next = STATE_CUSTOM_FILES_INIT;

	for (size_t i = 0; i < c->count; i++) {
		struct state_fileset *set = &sets[i], *slot;

		if (set->name[0] == '\0' &&
		    keep_set(s, &c->nodes[i], set, e) < 0)
			goto fail;
		if (set->name[0] == '\0')
			continue;
		for (size_t k = 0; k < set->count; k++)
			set->list[k].generation = generation_for(s,
			                                         &set->list[k]);
		slot = add_set(&next, e);
		if (slot == NULL)
			goto fail;
		*slot = *set;
		*set = (struct state_fileset)STATE_FILESET_INIT;
	}
	state_custom_files_clear(s);
	*s = next;
	return 0;
fail:
	state_custom_files_clear(&next);
	return -1;
}
