/* node_host.c - call `lifeboat-onhost node`. */
#include "cluster/rebuild/node_host.h"

#include "backup/source/location.h"
#include "cluster/certs/cert.h"
#include "cluster/hosts/agent.h"
#include "util/base/shown.h"
#include "util/files/file.h"
#include "util/formats/json_lookup.h"
#include "util/formats/jsonout.h"

#define ARGS(...) ((const char *const[]){ "node", __VA_ARGS__, NULL })

enum { CLOCK_SKEW_MINUTES = 60 };

static void warn_of_lines(const struct session *s, const struct fleet_host *h,
                          const struct buf *output)
{
	for (const char *at = output->data; at != NULL && *at != '\0';) {
		const size_t len = strcspn(at, "\n");

		reporter_warn(&s->events, h->node->address, "%.*s", (int)len,
		              at);
		at += len + (at[len] == '\n');
	}
}

/* ---- facts ---- */

static int inspect(struct fleet_host *h, void *arg, struct err *e)
{
	const struct agent o = AGENT_HOST_CALL("node", "facts");
	struct node_host_set *s = arg;

	return agent_ask(h, &o, &s->facts[h->number], e);
}

int node_host_inspect(struct node_host_set *s, struct err *e)
{
	node_host_clear(s);
	s->facts = calloc(s->session->fleet.count + 1, sizeof(struct json *));
	if (s->facts == NULL)
		return err_nomem(e);
	return fleet_all(&s->session->fleet, ~0U, inspect, s, e);
}

void node_host_clear(struct node_host_set *s)
{
	for (size_t i = 0; s->facts != NULL && i < s->session->fleet.count; i++)
		json_free(s->facts[i]);
	free(s->facts);
	s->facts = NULL;
}

bool node_host_is_empty(const struct json *facts)
{
	return json_find(facts, "controlPlane") == NULL &&
	       !json_lookup_flag(facts, "kubelet");
}

const struct json *node_host_record(const struct json *facts,
                                    const char *command)
{
	return json_is_text(facts, "record.command", command)
	       ? json_find(facts, "record") : NULL;
}

int node_host_check_others(const struct node_host_set *s, const char *command,
                           struct err *e)
{
	for (size_t i = 0; i < s->session->c.count; i++) {
		const char *other = json_text_at(s->facts[i], "record.command");
		const char *host = s->session->c.nodes[i].address;

		if (json_lookup_flag(s->facts[i], "rehearsal")) {
			(void)err_set(e, ERR_BUSY, "%s has a rehearsal copy",
			              host);
			return err_hint(e, NODE_HOST_DISCARD_HINT, host);
		}
		if (other[0] == '\0' || strcmp(other, command) == 0 ||
		    json_lookup_flag(s->facts[i], "committed"))
			continue;
		(void)err_set(e, ERR_BUSY, "%s: 'lifeboat %.40s' has not "
		              "finished setting up this host", host, other);
		return err_hint(e, "run that command again");
	}
	return 0;
}

int node_host_check_cas(const struct node_host_set *s,
                        const struct node_tar *files, struct err *e)
{
	const struct buf *ca = node_profile_text(files, KUBEADM_PKI "ca.crt");

	for (size_t i = 0; i < s->session->c.count; i++) {
		const char *text = json_text_at(s->facts[i], "clusterCa");
		const struct buf own = {
			.data = (char *)(uintptr_t)text, .len = strlen(text),
		};

		if (own.len > 0 && !cert_share_key(&own, ca))
			return err_set(e, ERR_REFUSED, "%s: " KUBEADM_PKI
			               "ca.crt belongs to another cluster",
			               s->session->c.nodes[i].address);
	}
	return 0;
}

/* ---- setting up a host ---- */

static int pack(const struct node_plan *p, const char *record,
                struct memtar *out, struct err *e)
{
	AUTO(memtar_clear) struct memtar tar = MEMTAR_INIT;
	const struct tar_entry entry = { .mode = 0600 };

	if (node_tar_write(&p->files, &tar, e) < 0 ||
	    memtar_add(out, NODE_HOST_FILES, &entry, tar.tar.data, tar.tar.len,
	               e) < 0 ||
	    memtar_add(out, NODE_HOST_RECORD, &entry, record, strlen(record),
	               e) < 0)
		return -1;
	return memtar_finish(out, e);
}

/* Run the agent with the files of `p`, if that is set.  Its output consists of
 * warnings. */
static int call(const struct session *s, struct fleet_host *h,
                const char *const *args, const struct node_plan *p,
                const char *record, struct err *e)
{
	AUTO(memtar_clear) struct memtar stage = MEMTAR_INIT;
	AUTO(buf_close) struct buf output = BUF_INIT(BUF_MAX_TEXT);
	const struct agent o = {
		.args = args, .files = p != NULL ? &stage : NULL,
		.host_pid = true,
	};
	int rc;

	if (p != NULL && pack(p, record, &stage, e) < 0)
		return -1;
	rc = agent_run(h, &o, &output, e);
	warn_of_lines(s, h, &output);
	return rc;
}

int node_host_check_clock(struct fleet_host *h, int minutes, struct err *e)
{
	struct transport_facts is;

	if (h->transport->facts(h, &is, e) < 0)
		return -1;
	if (is.now_ns == 0 ||
	    llabs(is.now_ns - clock_wall_ns()) < CLOCK_NS * 60 * minutes)
		return 0;
	return err_set(e, ERR_REFUSED, "%s: the host's clock shows %s, which "
	               "differs from this machine's by more than %d minutes",
	               h->node->address, SHOWN_TIME(is.now_ns), minutes);
}

int node_host_check(const struct session *s, struct fleet_host *h,
                    const struct node_plan *p, uint64_t database_bytes,
                    struct err *e)
{
	char bytes[24];

	if (node_host_check_clock(h, CLOCK_SKEW_MINUTES, e) < 0)
		return -1;
	(void)snprintf(bytes, sizeof(bytes), "%" PRIu64, database_bytes);
	return call(s, h, ARGS("check", bytes, s->dry_run ? "-" : "pull"), p,
	            "", e);
}

int node_host_isolate(const struct session *s, struct fleet_host *h,
                      const struct node_plan *p, bool applies, struct err *e)
{
	if (applies)
		reporter_change(&s->events, h->node->address, "firewall",
		                "blocking all new outgoing connections");
	return call(s, h, ARGS("isolate", applies ? "apply" : "-"), p, "", e);
}

int node_host_discard(struct fleet_host *h, void *arg, struct err *e)
{
	const struct session *s = arg;

	reporter_change(&s->events, h->node->address, "rehearsal copy",
	                "removing");
	return call(s, h, ARGS("discard"), NULL, "", e);
}

int node_host_install(const struct session *s, struct fleet_host *h,
                      const struct node_plan *p,
                      const struct node_host_record *r, struct err *e)
{
	AUTO(buf_close) struct buf text = BUF_INIT(BUF_MAX_TEXT);
	struct jsonout o = JSONOUT_INIT(&text, 1);

	jsonout_object(&o, NULL);
	jsonout_str(&o, "command", r->command);
	jsonout_str(&o, "id", r->id);
	jsonout_str(&o, "request", r->request);
	jsonout_str(&o, "members", r->members);
	jsonout_i64(&o, "began", r->began);
	jsonout_str(&o, "oldEndpoint", r->old_endpoint);
	jsonout_str(&o, "endpoint", r->endpoint);
	jsonout_str(&o, "name", p->name);
	jsonout_str(&o, "address", p->address);
	if (p->in_place)
		jsonout_str(&o, "oldAddress", p->from->is.address);
	jsonout_str(&o, "source", p->from->is.name);
	jsonout_str(&o, "dataDir", p->from->is.data_dir);
	jsonout_bool(&o, "daemon",
	             node_tar_find(&p->files, LOCATION_CONFIG) != NULL);
	jsonout_end(&o);
	reporter_change(&s->events, h->node->address, "node files",
	                p->in_place ? "staging" : "writing");
	fleet_forget_look(h);
	if (buf_check(&text, e) < 0)
		return -1;
	return call(s, h, p->in_place ? ARGS("plan-move", r->id)
	            : ARGS("install"), p, text.data, e);
}

int node_host_move(const struct session *s, struct fleet_host *h,
                   const char *id, bool has_moved, struct err *e)
{
	const struct agent o =
		AGENT_HOST_CALL("node", "move", id, has_moved ? "stop" : "-");

	reporter_change(&s->events, h->node->address, "node files",
	                "replacing; the old ones are kept in " NODE_HOST_KEPT);
	fleet_forget_look(h);
	return agent_run(h, &o, NULL, e);
}

int node_host_commit(struct fleet_host *h, void *arg, struct err *e)
{
	return call(arg, h, ARGS("commit"), NULL, "", e);
}

int node_host_finish(struct fleet_host *h, void *arg, struct err *e)
{
	return call(arg, h, ARGS("finish"), NULL, "", e);
}

/* ---- running nodes ---- */

/* A NUL separates the warnings from the archive. */
int node_host_collect(const struct session *s, struct fleet_host *h,
                      struct node_plan_source *out, struct err *e)
{
	AUTO(file_wipe) struct buf output = BUF_INIT(BUF_MAX_RPC);
	size_t start;

	if (node_host_ask(h, "collect", NULL, &output, e) < 0)
		return -1;
	start = output.len > 0 ? strlen(output.data) + 1 : 1;
	if (start > output.len)
		return err_set(e, ERR_REMOTE, "%s sent no node files",
		               h->node->address);
	warn_of_lines(s, h, &output);
	STR_COPY(out->label, "the running node");
	if (node_tar_parse(&out->files, output.data + start, output.len - start,
	                   e) < 0 ||
	    node_profile_read(&out->is, &out->files, e) < 0)
		return err_wrap(e, "%s", h->node->address);
	return 0;
}

int node_host_set_endpoint(const struct session *s, struct fleet_host *h,
                           const char *from, const char *to, struct err *e)
{
	reporter_change(&s->events, h->node->address, "kubelet.conf",
	                "setting the endpoint");
	return call(s, h, ARGS("endpoint", from, to), NULL, "", e);
}

int node_host_ask(struct fleet_host *h, const char *verb, const char *word,
                  struct buf *out, struct err *e)
{
	const struct agent o = AGENT_HOST_CALL("node", verb, word);

	return agent_run(h, &o, out, e);
}

int node_host_send(const struct session *s, struct fleet_host *h,
                   const char *verb, const char *word,
                   const struct node_plan *p, struct err *e)
{
	return call(s, h, ARGS(verb, word), p, "", e);
}

int node_host_compare(const struct session *s, struct fleet_host *h,
                      const struct node_plan *p, bool with_data,
                      struct json **out, struct err *e)
{
	AUTO(memtar_clear) struct memtar stage = MEMTAR_INIT;
	const struct agent o = {
		.args = ARGS("compare", with_data ? "with-data" : "-"),
		.files = &stage, .host_pid = true,
	};
	const char *host = h->node->address;
	const struct json *list;

	reporter_change(&s->events, host, "files from", p->from->label);
	if (pack(p, "", &stage, e) < 0 || agent_ask(h, &o, out, e) < 0)
		return -1;
	list = json_find(*out, "warnings");
	for (size_t i = 0; i < json_count(list); i++)
		reporter_warn(&s->events, host, "%s",
		              json_text_at(json_item(list, i), ""));
	list = json_find(*out, "lines");
	for (size_t i = 0; i < json_count(list); i++)
		reporter_change(&s->events, host, "plan:",
		                json_text_at(json_item(list, i), ""));
	return node_host_send(s, h, "images", s->dry_run ? "-" : "pull", p, e);
}
