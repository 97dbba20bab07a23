/* apply_finish.c - restore what a create request cannot set. */
#include "restore/apply/apply_finish.h"

#include "restore/recreate/recreate.h"
#include "util/base/interrupt.h"
#include "util/base/parallel.h"
#include "util/base/wait.h"
#include "util/formats/json_lookup.h"
#include "util/formats/jsonout.h"

enum { HELD_CHECKS = 3 };

/* The controller takes the template for the current revision unless the status
 * names another.  While it adopts the Pods, it can overwrite that status from
 * its cache, so this fails with ERR_REMOTE until the status has lasted. */
static int hold_rollout(struct apply_step *s, struct live_cluster *c,
                        const char *path, const struct json *live,
                        int *out_status, struct err *e)
{
	AUTO(buf_close) struct buf body = BUF_INIT(BUF_MAX_LINE);
	struct jsonout o = JSONOUT_INIT(&body, 0);
	char status[LIVE_CLUSTER_PATH + 8];

	if (s->held_revision == NULL)
		return 0;
	if (!json_is_text(live, "status.currentRevision", s->held_revision))
		s->held_checks = 0;
	else if (++s->held_checks >= HELD_CHECKS)
		return 0;
	if (s->held_checks > 0 ||
	    json_find(live, "status.observedGeneration") == NULL)
		return err_set(e, ERR_REMOTE, "the StatefulSet controller has "
		               "not confirmed its status yet");
	jsonout_object(&o, NULL);
	jsonout_object(&o, "status");
	jsonout_str(&o, "currentRevision", s->held_revision);
	jsonout_end(&o);
	jsonout_end(&o);
	(void)snprintf(status, sizeof(status), "%s/status", path);
	if (live_cluster_patch(c, status, &body, NULL, out_status, e) < 0)
		return -1;
	return err_set(e, ERR_REMOTE, "the StatefulSet controller does not "
	               "keep the revision %.100s", s->held_revision);
}

static void path_of(const struct apply_step *s, struct live_cluster *c,
                    char out[LIVE_CLUSTER_PATH])
{
	struct resource_key n;

	(void)resource_key_parse(&n, s->at.key, s->at.key_len);
	if (s->object == NULL)
		live_cluster_path_of(c, &s->at, &n, out);
	else
		live_cluster_path(json_text_at(s->object, "apiVersion"),
		                  s->resource, n.space,
		                  json_text_at(s->object, "metadata.name"),
		                  out);
}

/* Returns false if the step has failed for good. */
static bool finish(struct apply_step *s, struct live_cluster *c,
                   const struct json *created)
{
	AUTO(buf_close) struct buf notes = BUF_INIT(BUF_MAX_TEXT);
	char path[LIVE_CLUSTER_PATH];
	struct ownership_patch p = {
		.path = path, .live = created, .is_new = created != NULL,
		.notes = &notes,
	};
	struct err why = ERR_INIT;
	AUTO_JSON struct json *live = NULL;
	int rc = 0;

	path_of(s, c, path);
	if (created == NULL) {
		rc = live_cluster_get(c, path, &live, &why);
		p.live = live;
	}
	if (rc == 0 && p.live == NULL)
		rc = err_set(&why, ERR_MISSING, "it was deleted again");
	if (rc == 0)
		rc = hold_rollout(s, c, path, p.live, &p.status, &why);
	if (rc == 0)
		rc = ownership_restore(&s->ownership, c, &p, &why);
	if (rc == 0)
		recreate_print_notes(&s->at, &notes);
	s->why = err_record_of(&why);
	/* A user who may create objects but not patch them still gets them. */
	if (rc < 0 && p.status == 403)
		(void)fprintf(stderr, "warning: %s lacks its field managers "
		              "and owners, so its next deployment may report a "
		              "conflict: %s\n", SHOWN_OBJECT(&s->at),
		              SHOWN_LINES(ERR_TEXT(&why)));
	if (rc == 0 || p.status == 403)
		s->state = APPLY_CREATED;
	return rc == 0 || wait_can_cure(&why) || p.status == 409;
}

static void await(sem_t *s)
{
	while (sem_wait(s) < 0 && errno == EINTR)
		;
}

/* The thread exits when it is woken without a step. */
static void *finish_steps(void *arg)
{
	struct apply_finish *f = arg;

	for (;;) {
		await(&f->begun);
		if (f->step == NULL)
			return NULL;
		(void)finish(&f->copy, &f->second, f->created);
		json_free(f->created);
		(void)sem_post(&f->done);
	}
}

/* Without a second connection, the requests are only slower. */
void apply_finish_open(struct apply_finish *f, const struct live_cluster *c)
{
	struct err ignored = ERR_INIT;

	*f = (struct apply_finish){ .second = { .manager = c->manager } };
	(void)sem_init(&f->begun, 0, 0);
	(void)sem_init(&f->done, 0, 0);
	f->has_thread = kube_client_open_second(&f->second.client, &c->client,
	                                        &ignored) == 0 &&
	                f->second.client.session != NULL &&
	                parallel_start(&f->thread, finish_steps, f) == 0;
}

/* Wait for the thread, and record the result of its step. */
static void wait_for_step(struct apply_finish *f)
{
	if (f->step == NULL)
		return;
	await(&f->done);
	f->step->state = f->copy.state;
	f->step->why = f->copy.why;
	f->step = NULL;
}

void apply_finish_early(struct apply_finish *f, struct apply_step *s,
                        struct live_cluster *c, struct json *created)
{
	const bool is_ready = s->ownership.owners == NULL &&
	                      s->held_revision == NULL;

	wait_for_step(f);
	if (is_ready && f->has_thread) {
		f->step = s;
		f->copy = *s;
		f->created = created;
		(void)sem_post(&f->begun);
		return;
	}
	if (is_ready)
		(void)finish(s, c, created);
	json_free(created);
}

void apply_finish_close(struct apply_finish *f)
{
	wait_for_step(f);
	if (f->has_thread) {
		(void)sem_post(&f->begun);
		(void)pthread_join(f->thread, NULL);
	}
	(void)sem_destroy(&f->begun);
	(void)sem_destroy(&f->done);
	kube_client_close(&f->second.client);
}

/* The next run creates the owner, and finishes the step then. */
static bool lacks_owner(struct apply_plan *p, struct apply_step *s)
{
	const struct json *owners = s->ownership.owners;

	for (size_t n = 0; owners != NULL && n < p->count; n++) {
		const struct apply_step *owner = &p->steps[n];

		if ((owner->state != APPLY_PENDING &&
		     owner->state != APPLY_FAILED) ||
		    json_lookup_item(owners, "uid", owner->old_uid) == NULL)
			continue;
		s->why.kind = ERR_REFUSED;
		(void)snprintf(s->why.text, sizeof(s->why.text),
		               "its owner %.400s is missing",
		               SHOWN_OBJECT(&owner->at));
		return true;
	}
	return false;
}

void apply_finish_range(struct apply_plan *p, struct live_cluster *c,
                        size_t from, size_t to)
{
	struct wait w = wait_begin(WAIT_ADMISSION);
	size_t retries;

	do {
		retries = 0;
		for (size_t i = from; i < to && *interrupt_flag() == 0; i++) {
			struct apply_step *s = &p->steps[i];

			if (s->state != APPLY_UNFINISHED || lacks_owner(p, s))
				continue;
			retries += finish(s, c, NULL) &&
			           s->state == APPLY_UNFINISHED;
			if (s->state == APPLY_CREATED)
				w = wait_begin(WAIT_ADMISSION);
		}
	} while (retries > 0 && *interrupt_flag() == 0 && wait_more(&w));
}
