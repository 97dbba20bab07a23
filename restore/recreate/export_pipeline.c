/* export_pipeline.c - threads that take turns with batches of objects. */
#include "restore/recreate/export_pipeline.h"

#include <pthread.h>

/* A decoded batch should fit into the CPU's cache. It is many times larger than
 * the stored one. */
enum { BATCH_OBJECTS = 16, BATCH_BYTES = 32 << 10 };

struct shared {
	const struct export_pipeline *p;
	pthread_mutex_t mutex;          /* protects `turn` */
	pthread_cond_t passed;
	unsigned turn;                  /* the worker that may use the rest */
	unsigned workers;
	unsigned rank;                  /* the position of the next batch */
	size_t index;
	size_t pending;                 /* objects claimed, but not finished */
};

struct claimed { struct record at; unsigned rank; };

struct decoded {
	struct claimed from;
	struct document document;       /* `json` is NULL if not decoded yet */
	bool prints;
};

struct formatted { struct record at; struct object_export_text text; };

/* In its turn, a worker writes one batch, adapts the next and claims a third.
 * The turns alternate, so each of these steps sees the batches in order. */
struct worker {
	struct shared *s;
	unsigned number;
	struct claimed claimed[BATCH_OBJECTS];
	struct decoded decoded[BATCH_OBJECTS];
	struct formatted formatted[BATCH_OBJECTS];
	size_t n_claimed, n_decoded, n_formatted;
};

/* Leave an object to adapt_batch() if it needs the reader's decryption buffer,
 * or if it fails, so that the error is reported in order. */
static void decode_batch(struct worker *w)
{
	struct err unused = ERR_INIT;

	for (size_t i = 0; i < w->n_claimed; i++) {
		struct decoded *d = &w->decoded[i];
		const struct record *r = &w->claimed[i].at;
		struct object o;

		*d = (struct decoded){ w->claimed[i], DOCUMENT_INIT, false };
		object_read(&o, r->value, r->value_len);
		if (o.form != OBJECT_ENCRYPTED &&
		    object_export_read(w->s->p->m->reader, r, &d->document,
		                       &unused) < 0)
			object_export_free(&d->document);
	}
	w->n_decoded = w->n_claimed;
}

static void format_batch(struct worker *w)
{
	w->n_formatted = 0;
	for (size_t i = 0; i < w->n_decoded; i++) {
		struct decoded *d = &w->decoded[i];
		struct formatted *f = &w->formatted[w->n_formatted];

		if (d->prints) {
			f->at = d->from.at;
			object_export_format(w->s->p->m->reader,
			                     d->document.json, &f->text);
			w->n_formatted++;
		}
		object_export_free(&d->document);
	}
}

static void write_batch(struct worker *w)
{
	struct object_export *reader = w->s->p->m->reader;
	struct err why = ERR_INIT;

	for (size_t i = 0; i < w->n_formatted; i++)
		if (object_export_write(reader, &w->formatted[i].text,
		                        &why) < 0)
			object_export_fail(reader, &w->formatted[i].at, &why);
	w->s->pending -= w->n_formatted;
}

static void adapt_batch(struct worker *w)
{
	const struct export_pipeline *p = w->s->p;

	for (size_t i = 0; i < w->n_decoded; i++) {
		struct decoded *d = &w->decoded[i];
		struct err why = ERR_INIT;
		int rc = 0;

		if (d->document.json == NULL)
			rc = object_export_read(p->m->reader, &d->from.at,
			                        &d->document, &why);
		if (rc == 0)
			rc = p->adapt(p->arg, &d->document, d->from.rank, &why);
		if (rc < 0)
			object_export_fail(p->m->reader, &d->from.at, &why);
		d->prints = rc == 1;
		w->s->pending -= !d->prints;
	}
}

/* Move to the next object, unless `s` is at one. Returns false at the end. */
static bool find_next(struct shared *s)
{
	const struct deleted_objects *m = s->p->m;

	for (; s->rank < DELETED_OBJECTS_RANKS; s->rank++, s->index = 0)
		for (; s->index < m->d.view.count; s->index++)
			if (m->ranks[s->index] == s->rank)
				return true;
	return false;
}

static void claim_batch(struct worker *w)
{
	struct shared *s = w->s;
	size_t bytes = 0;

	w->n_claimed = 0;
	while (w->n_claimed < BATCH_OBJECTS && bytes < BATCH_BYTES &&
	       find_next(s)) {
		struct claimed *c = &w->claimed[w->n_claimed++];

		keyspace_get(&s->p->m->d.view, s->index++, &c->at);
		c->rank = s->rank;
		bytes += c->at.value_len;
	}
	s->pending += w->n_claimed;
}

/* Returns false once no worker has anything left to do. */
static bool take_turn(struct worker *w)
{
	struct shared *s = w->s;
	bool more;

	(void)pthread_mutex_lock(&s->mutex);
	while (s->turn != w->number)
		(void)pthread_cond_wait(&s->passed, &s->mutex);
	(void)pthread_mutex_unlock(&s->mutex);

	write_batch(w);
	adapt_batch(w);
	claim_batch(w);
	more = s->pending > 0;

	(void)pthread_mutex_lock(&s->mutex);
	s->turn = (w->number + 1) % s->workers;
	(void)pthread_mutex_unlock(&s->mutex);
	(void)pthread_cond_broadcast(&s->passed);
	return more;
}

static void *work(void *arg)
{
	bool more;

	do {
		more = take_turn(arg);
		format_batch(arg);
		decode_batch(arg);
	} while (more);
	return NULL;
}

void export_pipeline_run(const struct export_pipeline *p)
{
	struct shared s = {
		.p = p, .mutex = PTHREAD_MUTEX_INITIALIZER,
		.passed = PTHREAD_COND_INITIALIZER, .workers = 1,
	};
	struct worker first = { .s = &s }, second = { .s = &s, .number = 1 };
	pthread_t thread;

	/* If the thread cannot be started, the first worker gets every turn. It
	 * does not block signals, because it may cause SIGPIPE or SIGBUS. */
	if (!p->single_thread &&
	    pthread_create(&thread, NULL, work, &second) == 0)
		s.workers = 2;
	(void)work(&first);
	if (s.workers == 2)
		(void)pthread_join(thread, NULL);
	(void)pthread_mutex_destroy(&s.mutex);
	(void)pthread_cond_destroy(&s.passed);
}
