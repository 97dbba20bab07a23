/* diagnosis.c - the members and findings of a diagnosis. */
#include "restore/doctor/diagnosis.h"

static const struct {
	const char *code, *effect;
	enum diagnosis_severity severity;
} causes[] = {
#define X(cause, code, severity, effect) { code, effect, DIAGNOSIS_##severity },
	DIAGNOSIS_CAUSES(X)
#undef X
};

const char *diagnosis_code(enum diagnosis_cause cause)
{
	return causes[cause].code;
}

const char *diagnosis_effect(enum diagnosis_cause cause)
{
	return causes[cause].effect;
}

enum diagnosis_severity diagnosis_severity(enum diagnosis_cause cause)
{
	return causes[cause].severity;
}

struct diagnosis *diagnosis_new(struct err *e)
{
	struct diagnosis *d = calloc(1, sizeof(*d));

	if (d == NULL) {
		(void)err_nomem(e);
		return NULL;
	}
	d->recoverable.max = BUF_MAX_TEXT;
	for (size_t i = 0; i < DIAGNOSIS_STEPS_MAX; i++)
		d->steps[i].text.max = d->steps[i].command.max = BUF_MAX_TEXT;
	return d;
}

void diagnosis_free(struct diagnosis *d)
{
	if (d == NULL)
		return;
	rescue_free(d->rescue);
	etcd_config_close(&d->config);
	for (size_t i = 0; i < d->node_count; i++)
		json_free(d->nodes[i].report);
	free(d->nodes);
	free(d->removals);
	buf_close(&d->recoverable);
	for (size_t i = 0; i < DIAGNOSIS_STEPS_MAX; i++) {
		buf_close(&d->steps[i].text);
		buf_close(&d->steps[i].command);
	}
	free(d);
}

void diagnosis_add(struct diagnosis *d, const struct diagnosis_member *m,
                   enum diagnosis_cause cause, const char *fmt, ...)
{
	struct diagnosis_finding *f;

	/* A full list gives up its last finding only for a more severe one. */
	if (d->finding_count < DIAGNOSIS_FINDINGS_MAX)
		d->finding_count++;
	else if (diagnosis_severity(cause) <= diagnosis_worst(d, NULL))
		return;
	f = &d->findings[d->finding_count - 1];
	*f = (struct diagnosis_finding){ .cause = cause, .member = m };
	STR_FORMAT_ARGS(f->text, fmt);
	/* The hints of a quoted error would compete with the advice. */
	f->text[strcspn(f->text, "\n")] = '\0';
}

void diagnosis_about(struct diagnosis *d, const char *subject)
{
	STR_COPY(d->findings[d->finding_count - 1].subject, subject);
}

void diagnosis_import(struct diagnosis *d, const struct diagnosis_member *m,
                      const struct json *finding)
{
	enum diagnosis_cause cause = 0;

	while (cause < CAUSE_COUNT &&
	       !json_is_text(finding, "code", diagnosis_code(cause)))
		cause++;
	/* The member list in one host's files may be out of date. */
	if (cause == CAUSE_REMOVED || cause == CAUSE_UNSTARTED ||
	    cause == CAUSE_AHEAD || cause == CAUSE_IN_USE)
		return;
	diagnosis_add(d, m, cause < CAUSE_COUNT ? cause : CAUSE_UNCHECKED, "%s",
	              json_text_at(finding, "message"));
	diagnosis_about(d, json_text_at(finding, "subject"));
}

const struct diagnosis_finding *
diagnosis_find_on(const struct diagnosis *d, const struct diagnosis_node *n,
                  enum diagnosis_cause cause)
{
	for (size_t i = 0; i < d->finding_count; i++)
		if (d->findings[i].node == n && d->findings[i].cause == cause)
			return &d->findings[i];
	return NULL;
}

const struct diagnosis_finding *diagnosis_find(const struct diagnosis *d,
                                               enum diagnosis_cause cause)
{
	for (size_t i = 0; i < d->finding_count; i++)
		if (d->findings[i].cause == cause)
			return &d->findings[i];
	return NULL;
}

bool diagnosis_has(const struct diagnosis *d, const struct diagnosis_member *m,
                   enum diagnosis_cause cause)
{
	for (size_t i = 0; i < d->finding_count; i++)
		if (d->findings[i].member == m && d->findings[i].cause == cause)
			return true;
	return false;
}

enum diagnosis_severity diagnosis_worst(const struct diagnosis *d,
                                        const struct diagnosis_member *m)
{
	enum diagnosis_severity worst = DIAGNOSIS_NOTE;

	for (size_t i = 0; i < d->finding_count; i++) {
		const struct diagnosis_finding *f = &d->findings[i];

		if ((m == NULL || f->member == m) &&
		    diagnosis_severity(f->cause) > worst)
			worst = diagnosis_severity(f->cause);
	}
	return worst;
}

struct diagnosis_member *diagnosis_add_member(struct diagnosis *d,
                                              struct err *e)
{
	if (d->member_count == DIAGNOSIS_MEMBERS_MAX) {
		(void)err_set(e, ERR_LIMIT, "there are more than %d members",
		              DIAGNOSIS_MEMBERS_MAX);
		return NULL;
	}
	return memset(&d->members[d->member_count++], 0, sizeof(*d->members));
}

const struct diagnosis_member *
diagnosis_first_damaged(const struct diagnosis *d)
{
	for (size_t i = 0; i < d->member_count; i++)
		if (!d->members[i].copy &&
		    diagnosis_worst(d, &d->members[i]) == DIAGNOSIS_DAMAGE)
			return &d->members[i];
	return NULL;
}

const char *diagnosis_label(const struct diagnosis_member *m)
{
	return m->name[0] == '\0' && m->dir != NULL ? m->dir : m->name;
}

bool diagnosis_is_serving(const struct diagnosis_member *m)
{
	return m->responds && m->data != DIVERGENCE_FOREIGN &&
	       m->is.leader_id != 0 && !m->is.no_leader;
}

/* A leader steps down when it loses quorum, so one member that follows it is
 * evidence enough, even if the others are not reachable from here.  See also
 * diagnosis_probe_leader(). */
bool diagnosis_has_quorum(const struct diagnosis *d)
{
	for (size_t i = 0; i < d->member_count; i++)
		if (diagnosis_is_serving(&d->members[i]))
			return true;
	return false;
}

size_t diagnosis_responding(const struct diagnosis *d)
{
	size_t n = 0;

	for (size_t i = 0; i < d->member_count; i++)
		n += d->members[i].responds && !d->members[i].learner;
	return n;
}

bool diagnosis_asked_all(const struct diagnosis *d)
{
	size_t n = 0;

	for (size_t i = 0; i < d->member_count; i++) {
		const struct diagnosis_member *m = &d->members[i];

		n += m->asked && !m->learner && !m->copy;
	}
	return d->voters > 0 && n >= d->voters;
}

bool diagnosis_is_live(const struct diagnosis *d)
{
	for (size_t i = 0; i < d->member_count; i++)
		if (d->members[i].asked)
			return true;
	return false;
}
