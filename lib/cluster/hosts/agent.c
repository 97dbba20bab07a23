/* agent.c - run a Lifeboat program on a host. */
#include "cluster/hosts/agent.h"

#include "util/base/clock.h"

enum { ANSWER_MAX = 64 << 20 };

int agent_run(struct fleet_host *h, const struct agent *o, struct buf *output,
              struct err *e)
{
	AUTO(strvec_clear) struct strvec args = STRVEC_INIT;
	struct agent joined = *o;

	if (o->more == NULL)
		return h->transport->run(h, o, output, e);
	for (size_t i = 0; o->args[i] != NULL; i++)
		strvec_add(&args, "%s", o->args[i]);
	for (size_t i = 0; o->more[i] != NULL; i++)
		strvec_add(&args, "%s", o->more[i]);
	if (strvec_check(&args, e) < 0)
		return -1;
	joined.args = (const char *const *)args.list;
	return h->transport->run(h, &joined, output, e);
}

int agent_shell(struct fleet_host *h, const char *script,
                const char *const *words, struct err *e)
{
	struct agent o = AGENT_HOST_CALL("host", "/bin/sh", "-c", script, "sh");

	o.more = words;
	return agent_run(h, &o, NULL, e);
}

int agent_clean(struct fleet_host *h, const struct strvec *paths, struct err *e)
{
	struct agent o = AGENT_HOST_CALL("clean");

	if (strvec_check(paths, e) < 0)
		return -1;
	o.more = (const char *const *)paths->list;
	return paths->count == 0 ? 0 : agent_run(h, &o, NULL, e);
}

int agent_ask(struct fleet_host *h, const struct agent *o,
              struct json **out, struct err *e)
{
	AUTO(buf_close) struct buf output = BUF_INIT(ANSWER_MAX);

	if (agent_run(h, o, &output, e) < 0)
		return -1;
	if (json_parse_buf(out, &output, e) < 0)
		return agent_bad_response(h, e);
	return 0;
}

int agent_free_space(struct fleet_host *h, const char *directory,
                     uint64_t *out_bytes, struct err *e)
{
	const struct agent o = AGENT_CALL("look", AGENT_ROOT, directory);
	AUTO_JSON struct json *facts = NULL;

	if (agent_ask(h, &o, &facts, e) < 0)
		return -1;
	return json_get_u64(facts, "disks[0].freeBytes", out_bytes, e);
}

int agent_bad_response(const struct fleet_host *h, struct err *e)
{
	(void)err_reclassify(e, ERR_REMOTE);
	return err_wrap(e, "%s: unexpected response from %s", h->node->address,
	                h->transport->name);
}

/* Programs other than lifeboat-onhost process whole databases. */
enum wait_limit agent_time_limit(const struct agent *o)
{
	return o->program == NULL ? WAIT_HELPER : WAIT_DATA_JOB;
}

static enum err_kind kind_of(int status)
{
	static const enum err_kind kinds[] = {
		ERR_CORRUPT, ERR_REFUSED, ERR_BUSY, ERR_MISSING,
	};

	for (size_t i = 0; i < COUNT(kinds); i++)
		if (err_exit_code(kinds[i]) == status)
			return kinds[i];
	return ERR_REMOTE;
}

int agent_failed(const struct fleet_host *h, int status, const char *errors,
                 struct err *e)
{
	(void)err_import(e, kind_of(status), errors);
	if (e->text[0] == '\0')
		(void)err_set(e, e->kind, "the helper failed");
	(void)err_about(e, h->node->address);
	return err_wrap(e, "%s", h->node->address);
}

void agent_describe_run(char out[TRANSPORT_HOLDER])
{
	char machine[65] = "", now[CLOCK_TEXT];

	(void)gethostname(machine, sizeof(machine) - 1);
	clock_format_utc(clock_wall_ns(), now);
	(void)snprintf(out, TRANSPORT_HOLDER, "'%.80s' on %s since %s",
	               program_invocation_short_name, machine, now);
}
