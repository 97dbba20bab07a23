/* field_manager.c - find the field manager that wrote a version of an
 * object. */
#include "backup/query/field_manager.h"

#include "db/objects/json_peek.h"
#include "util/base/clock.h"
#include "util/base/crc32c.h"
#include "util/base/str.h"
#include "util/formats/protobuf.h"

/* Field numbers in an object, its ObjectMeta, and a ManagedFieldsEntry. */
enum {
	METADATA = 1, MANAGED_FIELDS = 17,
	MANAGER = 1, OPERATION = 2, API_VERSION = 3, TIME = 4, FIELDS = 7,
	SUBRESOURCE = 8,
};

static void read_protobuf_entry(const struct protobuf_field *entry,
                                struct field_manager_mark *mark,
                                char name[FIELD_MANAGER_NAME])
{
	const unsigned char *at = entry->data;
	struct protobuf_field f;

	while (protobuf_next(&f, &at, entry->data + entry->len)) {
		if (f.type != PROTOBUF_BYTES)
			continue;
		if (f.number == MANAGER)
			str_copy_upto(name, FIELD_MANAGER_NAME, f.data, f.len);
		if (f.number == TIME)
			mark->time_s =
				(int64_t)protobuf_find(f.data, f.len, 1).varint;
		else if (f.number == FIELDS)
			mark->fields_len = (uint32_t)f.len;
		else if (f.number == MANAGER || f.number == OPERATION ||
		         f.number == API_VERSION || f.number == SUBRESOURCE)
			mark->id = crc32c_update(mark->id, f.data, f.len);
	}
}

static int64_t read_json_time(struct json_peek value)
{
	struct err unused = ERR_INIT;   /* an invalid time counts as none */
	char text[64];
	int64_t ns;

	json_peek_text(value, text, sizeof(text));
	return clock_parse(text, &ns, &unused) == 0 ? ns / CLOCK_NS : 0;
}

static void read_json_entry(struct json_peek entry,
                            struct field_manager_mark *mark,
                            char name[FIELD_MANAGER_NAME])
{
	struct json_peek_walk w = { .value = entry };

	while (json_peek_next(&w)) {
		const struct json_peek value = json_peek_value(w.value);
		const size_t len = (size_t)(value.end - value.at);

		if (json_peek_is(&w, "manager"))
			json_peek_text(value, name, FIELD_MANAGER_NAME);
		if (json_peek_is(&w, "time"))
			mark->time_s = read_json_time(value);
		else if (json_peek_is(&w, "fieldsV1"))
			mark->fields_len = (uint32_t)len;
		else
			mark->id = crc32c_update(mark->id, value.at, len);
	}
}

/* Initialise the next entry.  If the list is already at its maximum, empty the
 * list and return false. */
static bool prepare_entry(struct field_manager_list *l)
{
	if (l->count == FIELD_MANAGER_ENTRIES) {
		l->count = 0;
		return false;
	}
	l->marks[l->count] = (struct field_manager_mark){ .id = 0 };
	l->names[l->count][0] = '\0';
	return true;
}

static void read_protobuf(struct field_manager_list *l, const struct object *o)
{
	const struct protobuf_field meta =
		protobuf_find(o->data, o->len, METADATA);
	const unsigned char *at = meta.data;
	struct protobuf_field f;

	while (meta.len > 0 && protobuf_next(&f, &at, meta.data + meta.len)) {
		if (f.number != MANAGED_FIELDS || f.type != PROTOBUF_BYTES)
			continue;
		if (!prepare_entry(l))
			return;
		read_protobuf_entry(&f, &l->marks[l->count],
		                    l->names[l->count]);
		l->count++;
	}
}

static void read_json(struct field_manager_list *l, const struct object *o)
{
	struct json_peek_walk w = { .name = NULL };
	struct json_peek meta;

	if (!json_peek_member(json_peek_bytes(o->data, o->len), "metadata",
	                      &meta) ||
	    !json_peek_member(meta, "managedFields", &w.value))
		return;
	while (json_peek_next_item(&w) && prepare_entry(l)) {
		read_json_entry(w.value, &l->marks[l->count],
		                l->names[l->count]);
		l->count++;
	}
}

void field_manager_read(struct field_manager_list *out, const struct object *o)
{
	out->count = 0;
	if (o->form == OBJECT_PROTOBUF)
		read_protobuf(out, o);
	else if (o->form == OBJECT_JSON)
		read_json(out, o);
	for (size_t i = 0; i < out->count; i++)
		out->marks[i].is_temporary =
			strcmp(out->names[i], "lifeboat-revert") == 0 ||
			strcmp(out->names[i], "lifeboat-undelete") == 0;
}

/* Return the name of the newest of the flagged entries, unless it ties. */
static const char *newest(const struct field_manager_list *l,
                          const bool *flagged)
{
	size_t best = l->count;
	bool tied = false;

	for (size_t i = 0; i < l->count; i++) {
		if (!flagged[i])
			continue;
		if (best == l->count ||
		    l->marks[i].time_s > l->marks[best].time_s) {
			best = i;
			tied = false;
		} else if (l->marks[i].time_s == l->marks[best].time_s) {
			tied = true;
		}
	}
	if (best == l->count || tied || l->names[best][0] == '\0')
		return NULL;
	return l->names[best];
}

/* A field set also shrinks when another client takes or removes a field. */
static bool has_written(const struct field_manager_mark *m,
                        const struct field_manager_mark *before, size_t count)
{
	for (size_t i = 0; i < count; i++)
		if (before[i].id == m->id)
			return m->time_s != before[i].time_s ||
			       m->fields_len > before[i].fields_len;
	return true;
}

static bool has_temporary(const struct field_manager_mark *marks, size_t count)
{
	for (size_t i = 0; i < count; i++)
		if (marks[i].is_temporary)
			return true;
	return false;
}

const char *field_manager_changed(const struct field_manager_list *now,
                                  const struct field_manager_mark *before,
                                  size_t count)
{
	bool flagged[FIELD_MANAGER_ENTRIES] = {};

	/* Lifeboat has only returned its fields to their old managers. */
	if (has_temporary(before, count) &&
	    !has_temporary(now->marks, now->count))
		return NULL;
	for (size_t i = 0; i < now->count; i++)
		flagged[i] = has_written(&now->marks[i], before, count);
	return newest(now, flagged);
}

const char *field_manager_since(const struct field_manager_list *now,
                                int64_t time_ms)
{
	bool flagged[FIELD_MANAGER_ENTRIES] = {};

	for (size_t i = 0; i < now->count; i++)
		flagged[i] = now->marks[i].time_s > time_ms / 1000;
	return newest(now, flagged);
}
