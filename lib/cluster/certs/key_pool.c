/* key_pool.c - parallel generation of private keys. */
#include "cluster/certs/key_pool.h"

#include <stdlib.h>
#include <unistd.h>

#include "util/base/parallel.h"
#include "util/files/file.h"

static void *make_keys(void *arg)
{
	struct key_pool *s = arg;
	struct err ignored = ERR_INIT;
	size_t i;

	while ((i = __atomic_fetch_add(&s->next, 1, __ATOMIC_RELAXED)) <
	       s->count) {
		s->list[i] = (struct buf)BUF_INIT(BUF_MAX_TEXT);
		if (cert_generate_key(s->kind, &s->list[i], &ignored) < 0)
			file_wipe(&s->list[i]);
	}
	return NULL;
}

void key_pool_fill(struct key_pool *s, enum cert_key kind, size_t count)
{
	long cpus = sysconf(_SC_NPROCESSORS_ONLN);

	*s = (struct key_pool){
		.list = calloc(count + 1, sizeof(*s->list)), .kind = kind,
	};
	s->count = s->list == NULL ? 0 : count;
	parallel_run(make_keys, s, cpus > 0 && (size_t)cpus < count
	             ? (size_t)cpus : count);
	s->next = 0;
}

const struct buf *key_pool_take(struct key_pool *s)
{
	while (s->next < s->count)
		if (s->list[s->next++].len > 0)
			return &s->list[s->next - 1];
	return NULL;
}

void key_pool_clear(struct key_pool *s)
{
	for (size_t i = 0; i < s->count; i++)
		file_wipe(&s->list[i]);
	free(s->list);
	*s = (struct key_pool)KEY_POOL_INIT;
}
