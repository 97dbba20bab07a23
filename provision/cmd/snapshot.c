/* snapshot.c - save and list snapshots on the hosts of a cluster. */
#include "provision/cmd/commands.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "backup/catalog/timeline_select.h"
#include "backup/verify/verify.h"
#include "cluster/backups/snapshots.h"
#include "cluster/backups/snapshots_take.h"
#include "provision/conf/settings.h"
#include "util/base/clock.h"
#include "util/base/escape.h"
#include "util/base/interrupt.h"
#include "util/base/units.h"
#include "util/files/tempfile.h"
#include "util/formats/json_lookup.h"
#include "util/formats/jsonout.h"

/* ---- snapshot save: on all etcd hosts in parallel ---- */

/* What one host did.  It may have taken a snapshot and still have failed. */
struct saved {
	struct json *manifest;          /* NULL: it reported no snapshot */
	const char *name, *verdict;
	uint64_t revision;
};

struct saving {
	struct session *session;
	struct buf *output;               /* indexed by host number */
	struct saved *hosts;            /* likewise */
};

static _Bool is_asked(const struct fleet_host *h)
{
	return (h->node->roles & CONFIG_ETCD) != 0;
}

/* Print the error of each etcd host that has one. */
static void print_host_errors(const struct session *session)
{
	(void)fflush(stdout);
	for (size_t i = 0; i < session->fleet.count; i++) {
		const struct fleet_host *h = &session->fleet.hosts[i];

		if (is_asked(h) && h->err.kind != ERR_NONE)
			(void)fprintf(stderr, "%s\n", h->err.text);
	}
}

/* Parse the snapshot manifest that a host printed. A parse error becomes the
 * host's error, unless the host has already failed. */
static void read_saved(struct fleet_host *h, const struct buf *output,
                       struct saved *out)
{
	struct err why = ERR_INIT;
	struct json *m = NULL;

	if (json_parse_buf(&m, output, &why) == 0 &&
	    json_get_str(m, "name", &out->name, &why) == 0 &&
	    json_get_str(m, "verdict", &out->verdict, &why) == 0 &&
	    json_get_u64(m, "database.revision", &out->revision, &why) == 0) {
		out->manifest = m;
		return;
	}
	json_free(m);
	if (h->err.kind == ERR_NONE)
		(void)err_set(&h->err, ERR_REMOTE, "%s: unexpected output of "
		              "'save': %.300s", h->node->address, why.text);
}

static _Bool has_different_member(const struct json *manifest)
{
	return json_lookup_item(json_member(manifest, "members"), "result",
	                        "different") != NULL;
}

static int print_saved_json(const struct saving *j, struct err *e)
{
	struct buf text = BUF_INIT((size_t)64 << 20);
	struct jsonout o = JSONOUT_INIT(&text, 1);

	jsonout_list(&o, NULL);
	for (size_t i = 0; i < j->session->fleet.count; i++) {
		const struct fleet_host *h = &j->session->fleet.hosts[i];
		_Bool ok = h->err.kind == ERR_NONE;

		if (!is_asked(h))
			continue;
		jsonout_object(&o, NULL);
		jsonout_str(&o, "host", h->node->address);
		jsonout_str(&o, "error", ok ? NULL : h->err.text);
		jsonout_raw(&o, "snapshot", j->hosts[i].manifest != NULL
		            ? j->output[i].data : "null");
		jsonout_end(&o);
	}
	jsonout_end(&o);
	return cli_print(&text, e);
}

static void print_saved(const struct saving *j)
{
	for (size_t i = 0; i < j->session->fleet.count; i++) {
		const struct fleet_host *h = &j->session->fleet.hosts[i];
		const struct saved *one = &j->hosts[i];

		if (one->manifest != NULL)
			(void)printf("%-15s  %s  %s, revision %" PRIu64 "\n",
			             h->node->address, one->name, one->verdict,
			             one->revision);
	}
	print_host_errors(j->session);
}

/* Print the summary line and choose the exit code. Diverged etcd members take
 * precedence over other failures. */
static int summarize(const struct saving *j, _Bool json, struct err *e)
{
	size_t asked = 0, taken = 0, verified = 0, failed = 0;
	_Bool diverged = 0;

	for (size_t i = 0; i < j->session->fleet.count; i++) {
		const struct fleet_host *h = &j->session->fleet.hosts[i];
		const struct saved *one = &j->hosts[i];

		asked += is_asked(h);
		failed += is_asked(h) && h->err.kind != ERR_NONE;
		if (one->manifest == NULL)
			continue;
		taken++;
		verified += strcmp(one->verdict,
		                   verdict_word(VERDICT_VERIFIED)) == 0;
		diverged |= has_different_member(one->manifest);
	}
	if (diverged)
		return err_set(e, ERR_CORRUPT,
		               "etcd members hold different data: %zu of %zu "
		               "hosts took a snapshot, %zu verified; 'lifeboat "
		               "cluster status' names the member to replace",
		               taken, asked, verified);
	if (json || failed == 0)
		return fleet_failure(&j->session->fleet, CONFIG_ETCD, e);
	if (taken < asked)
		return err_set(e, ERR_REMOTE, "%zu of %zu hosts took no "
		               "snapshot", asked - taken, asked);
	return err_set(e, ERR_REMOTE, "all hosts took a snapshot, but %zu of "
	               "%zu could not copy it", failed, asked);
}

static int save(const struct settings *s, struct session *session,
                struct err *e)
{
	size_t count = session->fleet.count;
	struct saving j = {
		.session = session,
		.output = calloc(count + 1, sizeof(struct buf)),
		.hosts = calloc(count + 1, sizeof(struct saved)),
	};
	int rc = 0;

	if (j.output == NULL || j.hosts == NULL) {
		rc = err_nomem(e);
		goto out;
	}
	for (size_t i = 0; i < count; i++)
		j.output[i].max = BUF_MAX_TEXT;
	if (s->accept_reset)
		snapshots_take_reset(session, s->name, j.output);
	else
		snapshots_take(session, s->name, 0, j.output);
	for (size_t i = 0; i < count; i++)
		if (is_asked(&session->fleet.hosts[i]))
			read_saved(&session->fleet.hosts[i], &j.output[i],
			           &j.hosts[i]);
	if (s->json)
		rc = print_saved_json(&j, e);
	else
		print_saved(&j);
	if (rc == 0)
		rc = summarize(&j, s->json, e);
	for (size_t i = 0; i < count; i++) {
		json_free(j.hosts[i].manifest);
		buf_close(&j.output[i]);
	}
out:
	free(j.hosts);
	free(j.output);
	return rc;
}

/* ---- snapshot list ---- */

static int print_list_json(const struct snapshots *s, const struct timelines *t,
                           struct err *e)
{
	struct buf text = BUF_INIT((size_t)64 << 20);
	struct jsonout o = JSONOUT_INIT(&text, 1);

	jsonout_list(&o, NULL);
	for (size_t i = 0; i < s->count; i++) {
		const struct snapshots_one *n = &s->list[i];
		const struct timelines_one *timeline = t->items[i].timeline;
		char time[CLOCK_TEXT], id[TIMELINE_TEXT];

		clock_format_utc(n->taken * CLOCK_NS, time);
		jsonout_object(&o, NULL);
		jsonout_str(&o, "host", n->where);
		jsonout_str(&o, "file", n->name);
		jsonout_str(&o, "taken", time);
		jsonout_str(&o, "state", n->state);
		jsonout_u64(&o, "revision", n->revision);
		jsonout_i64(&o, "compactRevision", n->compact_revision);
		jsonout_u64(&o, "hashKv", n->hash);
		jsonout_hex(&o, "clusterId", n->cluster_id);
		jsonout_str(&o, "timeline", timeline == NULL ? NULL
		            : timeline_format(timeline->id, id));
		jsonout_u64(&o, "bytes", n->bytes);
		jsonout_bool(&o, "pinned", n->pinned);
		jsonout_str(&o, "retentionExemption", n->exemption);
		jsonout_str(&o, "spared", n->spared);
		jsonout_str(&o, "note", n->note);
		jsonout_end(&o);
	}
	jsonout_end(&o);
	return cli_print(&text, e);
}

/* Return the first snapshot with the same data; later copies refer to it. */
static const struct snapshots_one *first_of(const struct snapshots *s,
                                            const struct snapshots_one *n)
{
	for (const struct snapshots_one *i = s->list; i < n; i++)
		if (snapshots_is_same(i, n))
			return i;
	return n;
}

static void print_row(const struct snapshots *s, const struct snapshots_one *n,
                      const int width[2], int64_t now)
{
	char age[UNITS_TEXT], size[UNITS_TEXT], revision[24] = "-";
	char name[ESCAPE_MAX], note[ESCAPE_MAX];
	const struct snapshots_one *first = first_of(s, n);

	(void)escape_name(n->name, name);
	units_format_ms(now > n->taken ? (now - n->taken) * 1000 : 0, age);
	if (n->revision != 0)
		(void)snprintf(revision, sizeof(revision), "%" PRIu64,
		               n->revision);
	(void)printf("%-*s  %s%*s  %-14s  %9s  %12s  %10s", width[0], n->where,
	             name, width[1] - (int)escape_width(name), "", n->state,
	             age, revision, units_format_bytes(n->bytes, size));
	if (first != n)
		(void)printf("  same as on %s", first->where);
	(void)printf("%s%s%s%s%s\n", n->pinned ? "  pinned" : "",
	             n->exemption[0] != '\0' ? "  " : "", n->exemption,
	             n->note[0] != '\0' ? "  " : "",
	             escape_name(n->note, note));
}

/* With several timelines, a heading marks each change between them. */
static void print_heading(const struct timelines *t, size_t i)
{
	const struct timelines_one *one = t->items[i].timeline;
	char text[TIMELINE_SELECT_TEXT];

	if (t->count < 2 || (i > 0 && one == t->items[i - 1].timeline))
		return;
	(void)printf("%s\n", one == NULL ? "no timeline:"
	             : timeline_select_describe(one, text));
}

static void print_list(const struct snapshots *s, const struct timelines *t)
{
	int64_t now = clock_wall_ns() / CLOCK_NS;
	char name[ESCAPE_MAX];
	int width[2] = { 15, 4 };

	for (size_t i = 0; i < s->count; i++) {
		int where = (int)strlen(s->list[i].where);
		int n = (int)escape_width(escape_name(s->list[i].name, name));

		width[0] = where > width[0] ? where : width[0];
		width[1] = n > width[1] ? n : width[1];
	}
	if (s->count == 0) {
		if (s->unknown == 0)
			(void)printf("no snapshots in " SNAPSHOTS_DIR
			             " on any host\n");
		return;
	}
	(void)printf("%-*s  %-*s  %-14s  %9s  %12s  %10s\n", width[0], "HOST",
	             width[1], "NAME", "STATE", "AGE", "REVISION", "SIZE");
	for (size_t i = 0; i < s->count; i++) {
		print_heading(t, i);
		print_row(s, &s->list[i], width, now);
	}
}

/* Hosts that did not respond may have newer snapshots. */
static int fail_incomplete(const struct snapshots *all,
                           const struct session *session, struct err *e)
{
	size_t asked = config_count(&session->c, CONFIG_ETCD);

	if (fleet_failure(&session->fleet, CONFIG_ETCD, e) == 0)
		return 0;
	print_host_errors(session);
	if (all->unknown == asked)
		return err_set(e, e->kind, "the snapshots on the hosts are "
		               "unknown: no etcd host could be queried");
	return err_set(e, e->kind, "the list is incomplete: %zu of %zu etcd "
	               "hosts could not be queried", all->unknown, asked);
}

static int list(const struct settings *s, struct session *session,
                struct err *e)
{
	struct timelines timelines = TIMELINES_INIT;
	struct snapshots all = SNAPSHOTS_INIT;
	int rc = snapshots_read(&all, session, e);

	if (rc == 0)
		snapshots_add_store(&all, session);
	if (rc == 0)
		rc = snapshots_timelines(&all, &timelines, e);
	if (rc == 0 && s->json)
		rc = print_list_json(&all, &timelines, e);
	else if (rc == 0)
		print_list(&all, &timelines);
	timelines_clear(&timelines);
	if (rc == 0)
		rc = fail_incomplete(&all, session, e);
	snapshots_clear(&all);
	return rc;
}

/* ---- the commands ---- */

static int run(const struct settings *s,
               int (*action)(const struct settings *s, struct session *session,
                             struct err *e))
{
	const struct fleet_options o = {
		.roles = CONFIG_ETCD,
		.accept_new = s->accept_new_hosts,
		.stop = interrupt_by_signal(),
	};
	struct session session = SESSION_INIT;
	struct err e = ERR_INIT;
	int rc;

	session.store = &s->store;
	rc = session_open(&session, s->cluster_yml, &o, &e);
	if (rc == 0)
		rc = action(s, &session, &e);
	session_close(&session);
	return rc == 0 ? 0 : provision_fail(&e);
}

int provision_cmd_save(void *config, int argc, char **argv)
{
	(void)argc;
	(void)argv;
	return run(config, save);
}

int provision_cmd_list(void *config, int argc, char **argv)
{
	(void)argc;
	(void)argv;
	return run(config, list);
}
