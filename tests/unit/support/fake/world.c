/* world.c - access to the state of the fake cluster, and the invariants that
 * hold for every command. */
#include <assert.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>

#include "cluster/plan/desired.h"
#include "servers.h"
#include "util/base/crc32c.h"

struct world world;
int64_t world_now_ms;

/* ---- strings ---- */

struct kept {
	struct kept *next;
	const char *note;
	size_t len;
	char data[];
};

static struct {
	struct kept *buckets[1 << 14];
	size_t used;
	char space[256 << 20];
} *store;

const char *world_keep(const void *data, size_t len)
{
	struct kept **bucket, *k;

	if (store == NULL)
		store = mmap(NULL, sizeof(*store), PROT_READ | PROT_WRITE,
		             MAP_SHARED | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
	assert(store != MAP_FAILED);
	if (len == 0)
		data = "";
	bucket = &store->buckets[crc32c_update(0, data, len) % (1 << 14)];
	for (k = *bucket; k != NULL; k = k->next)
		if (k->len == len && memcmp(k->data, data, len) == 0)
			return k->data;
	k = (void *)(store->space + store->used);
	store->used += (sizeof(*k) + len + 8) / 8 * 8;
	assert(store->used < sizeof(store->space));
	*k = (struct kept){ .next = *bucket, .len = len };
	(void)memcpy(k->data, data, len);
	*bucket = k;
	return k->data;
}

__attribute__((format(printf, 1, 0)))
static const char *keep_formatted(const char *fmt, va_list ap)
{
	char *text = NULL;
	int len = vasprintf(&text, fmt, ap);
	const char *kept;

	assert(len >= 0);
	kept = world_keep(text, (size_t)len);
	free(text);
	return kept;
}

const char *world_text(const char *fmt, ...)
{
	const char *kept;
	va_list ap;

	va_start(ap, fmt);
	kept = keep_formatted(fmt, ap);
	va_end(ap);
	return kept;
}

static struct kept *header_of(const char *kept)
{
	size_t at = (size_t)(kept - store->space) - offsetof(struct kept, data);

	return (void *)(store->space + at);
}

size_t world_length(const char *kept)
{
	return header_of(kept)->len;
}

const char **world_note(const char *kept)
{
	return &header_of(kept)->note;
}

/* ---- hosts ---- */

int world_number(const struct host *h)
{
	return (int)(h - world.hosts);
}

struct host *world_host_at(const char *text)
{
	const char *at = strstr(text, "192.0.2.");

	return at == NULL ? NULL : &world.hosts[at[strlen("192.0.2.")] - '1'];
}

void world_violate(const char *fmt, ...)
{
	va_list ap;

	va_start(ap, fmt);
	if (world.violation == NULL)
		world.violation = keep_formatted(fmt, ap);
	va_end(ap);
}

void world_require_lock(const char *change)
{
	unsigned locked = 0;

	EACH(h, world.hosts) {
		const struct process *p = world_container(h, "lifeboat-lock");

		locked += p != NULL && p->runs && p->attached;
	}
	if (locked < world.lock_quorum)
		world_violate("'%s' without the cluster lock", change);
}

/* ---- processes ---- */

struct process *world_container(struct host *h, const char *name)
{
	EACH(p, h->containers)
		if (p->name != NULL && strcmp(p->name, name) == 0)
			return p;
	return NULL;
}

struct kubeadm_component *world_kubeadm(struct host *h, const char *name)
{
	for (int i = 0; i < KUBEADM_COMPONENTS; i++)
		if (strcmp(desired_components[i], name) == 0)
			return &h->kubeadm[i];
	return NULL;
}

bool world_by_kubeadm(struct host *h, const char *component)
{
	const struct kubeadm_component *k = world_kubeadm(h, component);

	return k != NULL && k->live.runs;
}

struct process *world_running(struct host *h, const char *component)
{
	EACH(p, h->containers)
		if (p->runs && strcmp(p->component, component) == 0)
			return p;
	return world_by_kubeadm(h, component)
	       ? &world_kubeadm(h, component)->live : NULL;
}

bool world_is_healthy(struct host *h, const char *component)
{
	const struct process *p = world_running(h, component);

	return p != NULL && p->healthy_at_ms <= world_now_ms;
}

unsigned world_count_healthy(const char *component)
{
	unsigned n = 0;

	EACH(h, world.hosts)
		n += world_is_healthy(h, component);
	return n;
}

/* A second instance that is only enabled would start after a reboot. */
static void check_single_instance(struct host *h, const struct process *p)
{
	bool other = world_running(h, p->component) != NULL;

	EACH(c, h->containers)
		other |= c != p && c->starts_at_boot &&
		         c->component == p->component;
	if (other)
		world_violate("node%d has two instances of %s",
		              world_number(h) + 1, p->component);
}

void world_start(struct host *h, struct process *p)
{
	if (p->runs)
		return;
	check_single_instance(h, p);
	p->starts++;
	p->healthy_at_ms = world_now_ms + STARTUP_MS;
	p->runs = strstr(p->config, "--" CRASH_FLAG) == NULL &&
	          (strcmp(p->component, "etcd") != 0 || etcd_boot(h, p));
}

void world_stop(struct host *h, struct process *p)
{
	if (p->runs && strcmp(p->component, "etcd") == 0)
		etcd_note_stop(h);
	p->runs = false;
}

void world_crash(struct host *h, const char *component)
{
	struct process *p = world_running(h, component);

	assert(p != NULL);
	world_stop(h, p);
}

const char *world_flag(const struct process *p, const char *flag)
{
	const char *prefix = world_text("\"%s=", flag);
	const char *at = strstr(p->config, prefix);

	if (at == NULL)
		return "";
	at += strlen(prefix);
	return world_keep(at, strcspn(at, "\""));
}

/* ---- files and objects ---- */

struct file *world_file(struct host *h, const char *path)
{
	EACH(f, h->files)
		if (f->path != NULL && strcmp(f->path, path) == 0)
			return f;
	return NULL;
}

bool world_write_file(struct host *h, struct file f)
{
	struct file *to = world_file(h, f.path);

	if (to != NULL && to->data == f.data && to->mode == f.mode &&
	    to->uid == f.uid && to->gid == f.gid)
		return false;
	EACH(unused, h->files)
		if (to == NULL && unused->path == NULL)
			to = unused;
	assert(to != NULL);
	to->path = f.path;
	to->data = f.data;
	to->mode = f.mode;
	to->uid = f.uid;
	to->gid = f.gid;
	return true;
}

bool world_is_below(const char *path, const char *directory)
{
	size_t n = strlen(directory);

	return strncmp(path, directory, n) == 0 &&
	       (path[n] == '/' || path[n] == '\0');
}

static struct object *find_object(const char *path)
{
	EACH(o, world.objects)
		if (o->path != NULL && strcmp(o->path, path) == 0)
			return o;
	return NULL;
}

const char *world_object(const char *path)
{
	const struct object *o = find_object(path);

	return o == NULL ? NULL : o->json;
}

void world_put_object(const char *path, const char *json)
{
	struct object *o = find_object(path);

	EACH(unused, world.objects)
		if (o == NULL && unused->path == NULL)
			o = unused;
	assert(o != NULL);
	o->path = json == NULL ? NULL : world_text("%s", path);
	o->json = json == NULL ? NULL : world_text("%s", json);
}
