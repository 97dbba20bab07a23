/* snapshots_report.c - print the snapshots that the etcd hosts have taken. */
#include "cluster/backups/snapshots_report.h"

#include "backup/archive/verdict.h"
#include "util/cli/cli.h"
#include "util/formats/json_lookup.h"
#include "util/formats/jsonout.h"

/* What one host did.  It may have taken a snapshot and still have failed. */
struct snapshots_report_host {
	struct json *manifest;          /* NULL: it reported no snapshot */
	const char *name, *verdict;
	uint64_t revision;
};

static bool is_asked(const struct fleet_host *h)
{
	return (h->node->roles & CONFIG_ETCD) != 0;
}

void snapshots_report_errors(const struct fleet *f)
{
	(void)fflush(stdout);
	for (size_t i = 0; i < f->count; i++) {
		const struct fleet_host *h = &f->hosts[i];

		if (is_asked(h) && h->err.kind != ERR_NONE)
			(void)fprintf(stderr, "%s\n", ERR_TEXT(&h->err));
	}
}

/* Parse the snapshot manifest that a host printed. A parse error becomes the
 * host's error, unless the host has already failed. */
static void read_saved(struct fleet_host *h, const struct buf *output,
                       struct snapshots_report_host *out)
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

static bool has_different_member(const struct json *manifest)
{
	return json_lookup_item(json_member(manifest, "members"), "result",
	                        "different") != NULL;
}

static int print_saved_json(const struct snapshots_report *r, struct err *e)
{
	struct buf text = BUF_INIT((size_t)64 << 20);
	struct jsonout o = JSONOUT_INIT(&text, 1);

	jsonout_list(&o, NULL);
	for (size_t i = 0; i < r->fleet->count; i++) {
		const struct fleet_host *h = &r->fleet->hosts[i];
		bool ok = h->err.kind == ERR_NONE;

		if (!is_asked(h))
			continue;
		jsonout_object(&o, NULL);
		jsonout_str(&o, "host", h->node->address);
		jsonout_str(&o, "error", ok ? NULL : ERR_TEXT(&h->err));
		jsonout_raw(&o, "snapshot", r->hosts[i].manifest != NULL
		            ? r->output[i].data : "null");
		jsonout_end(&o);
	}
	jsonout_end(&o);
	return cli_print(&text, e);
}

static void print_saved(const struct snapshots_report *r)
{
	for (size_t i = 0; i < r->fleet->count; i++) {
		const struct fleet_host *h = &r->fleet->hosts[i];
		const struct snapshots_report_host *one = &r->hosts[i];

		if (one->manifest != NULL && !r->quiet)
			(void)printf("%-15s  %s  %s, revision %" PRIu64 "\n",
			             h->node->address, one->name, one->verdict,
			             one->revision);
	}
	snapshots_report_errors(r->fleet);
}

/* Print the summary line and choose the exit code. Diverged etcd members take
 * precedence over other failures. */
static int summarize(const struct snapshots_report *r, bool json, struct err *e)
{
	size_t asked = 0, taken = 0, verified = 0, failed = 0;
	bool diverged = false;

	for (size_t i = 0; i < r->fleet->count; i++) {
		const struct fleet_host *h = &r->fleet->hosts[i];
		const struct snapshots_report_host *one = &r->hosts[i];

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
		               "%s' names the member to replace", taken, asked,
		               verified, r->advisor);
	if (json || failed == 0)
		return fleet_failure(r->fleet, CONFIG_ETCD, e);
	if (taken < asked)
		return err_set(e, ERR_REMOTE, "%zu of %zu hosts took no "
		               "snapshot", asked - taken, asked);
	return err_set(e, ERR_REMOTE, "all hosts took a snapshot, but %zu of "
	               "%zu could not copy it", failed, asked);
}

int snapshots_report_open(struct snapshots_report *r, struct err *e)
{
	r->output = calloc(r->fleet->count + 1, sizeof(*r->output));
	r->hosts = calloc(r->fleet->count + 1, sizeof(*r->hosts));
	if (r->output == NULL || r->hosts == NULL)
		return err_nomem(e);
	for (r->count = 0; r->count < r->fleet->count; r->count++)
		r->output[r->count].max = BUF_MAX_TEXT;
	return 0;
}

int snapshots_report_print(struct snapshots_report *r, bool json, struct err *e)
{
	for (size_t i = 0; i < r->count; i++)
		if (is_asked(&r->fleet->hosts[i]))
			read_saved(&r->fleet->hosts[i], &r->output[i],
			           &r->hosts[i]);
	if (!json)
		print_saved(r);
	else if (print_saved_json(r, e) < 0)
		return -1;
	return summarize(r, json, e);
}

void snapshots_report_close(struct snapshots_report *r)
{
	for (size_t i = 0; i < r->count; i++) {
		json_free(r->hosts[i].manifest);
		buf_close(&r->output[i]);
	}
	free(r->hosts);
	free(r->output);
}
