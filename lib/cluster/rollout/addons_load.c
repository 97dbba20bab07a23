/* addons_load.c - load the manifests that cluster.yml lists. */
#include "cluster/rollout/addons_load.h"

#include "util/base/array.h"
#include "util/base/wait.h"
#include "util/files/file.h"
#include "util/net/http.h"

enum { TEXT_MAX = 32 << 20 };

int addons_load_add(struct addons_load *t, const char *source, struct buf *text,
                    struct err *e)
{
	struct buf *all = array_grow(t->list, t->count, &t->room, sizeof(*all));

	if (all == NULL) {
		file_wipe(text);
		return err_nomem(e);
	}
	t->list = all;
	all[t->count++] = *text;
	*text = (struct buf)BUF_INIT(TEXT_MAX);
	all += t->count - 1;
	return all->data == NULL ? 0
	       : kube_manifests_add(&t->objects, source, all->data, e);
}

static int fetch(const struct session *session, const char *url,
                 struct buf *out, struct err *e)
{
	static const struct http_options o = { .ca_file = NULL };
	struct http_call c = {
		.url = url, .on_data = buf_collect, .arg = out,
		.total_ms = wait_ms(WAIT_FETCH),
	};

	if (http_once(&o, &c, session->fleet.options.stop, e) < 0)
		return -1;
	return c.status == 200 ? 0
	       : err_set(e, ERR_REMOTE, "'%s' returned HTTP %d", url, c.status);
}

bool addons_load_is_url(const char *from)
{
	return strncmp(from, "http://", 7) == 0 ||
	       strncmp(from, "https://", 8) == 0;
}

int addons_load_take(const struct session *session, const char *from,
                     struct buf *out, struct err *e)
{
	const char *slash = strrchr(session->file, '/');
	char path[4096];

	if (addons_load_is_url(from))
		return fetch(session, from, out, e);
	(void)snprintf(path, sizeof(path), "%.*s%s",
	               from[0] == '/' || slash == NULL ? 0
	               : (int)(slash + 1 - session->file), session->file, from);
	return file_read(path, out, e);
}

static int include(struct addons_load *t, const struct session *session,
                   const char *from, struct err *e)
{
	struct buf text = BUF_INIT(TEXT_MAX);

	if (addons_load_take(session, from, &text, e) == 0)
		return addons_load_add(t, from, &text, e);
	file_wipe(&text);
	if (addons_load_is_url(from) && !err_has_hint(e))
		(void)err_hint(e, "download it, and list the file in "
		               "addons_include");
	return err_wrap(e, "addons_include");
}

int addons_load_read(struct addons_load *t, const struct session *session,
                     struct err *e)
{
	const struct yaml_node *n = config_first(&session->c, "addons_include");
	struct buf own = BUF_INIT(TEXT_MAX);

	buf_puts(&own, config_text(&session->c, "addons"));
	if (buf_check(&own, e) < 0 || addons_load_add(t, "addons", &own, e) < 0)
		return -1;
	for (; n != NULL; n = n->next)
		if (include(t, session, n->text, e) < 0)
			return -1;
	return 0;
}

void addons_load_clear(struct addons_load *t)
{
	for (size_t i = 0; i < t->count; i++)
		file_wipe(&t->list[i]);
	free(t->list);
	kube_manifests_clear(&t->objects);
	*t = (struct addons_load)ADDONS_LOAD_INIT;
}
