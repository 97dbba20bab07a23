/* discovery.c - applies and reports the settings of the local etcd. */
#include "snapshotd/conf/discovery.h"

#include <err.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "db/etcd/etcd_endpoints.h"
#include "db/etcd/etcd_maintenance.h"
#include "util/base/clock.h"
#include "util/base/log.h"
#include "util/base/suffix.h"
#include "util/files/file.h"

enum { RETRY_MS = 5000 };

/* ---- applying ---- */

static int find(const struct settings *s, struct distro_etcd *out,
                struct err *e)
{
	int found = distro_find(s->host_root, out, e);

	return found == 1 && distro_check_access(out, e) < 0 ? -1 : found;
}

static _Bool is_default(const char *url)
{
	return strncmp(url, "http:", 5) == 0 &&
	       etcd_endpoints_is_loopback(url) && suffix_matches(url, ":2379");
}

static _Bool default_responds(const struct settings *s)
{
	struct buf password = BUF_INIT(BUF_MAX_LINE);
	struct etcd_maintenance_status status;
	struct err ignored = ERR_INIT;  /* a failure is the usual result */
	struct etcd_client *c = NULL;
	struct take_options o;
	_Bool responds;

	if (etcd_flags_password(&s->etcd, &password, &ignored) == 0) {
		settings_take(s, "", password.data, &o);
		c = etcd_client_new(&o.etcd, &ignored);
	}
	responds = c != NULL &&
	           etcd_maintenance_status(c, 0, &status, &ignored) == 0;
	etcd_client_free(c);
	file_wipe(&password);
	return responds;
}

static int adopt(struct settings *s, struct err *e)
{
	const struct distro_etcd *d = &s->discovery.etcd;
	const _Bool peer = s->peer_cert == NULL;
	const struct {
		char **setting;
		const char *value;
	} all[] = {
		{ &s->etcd.endpoints, d->endpoint },
		{ &s->etcd.cacert, d->cacert },
		{ &s->etcd.cert, d->cert },
		{ &s->etcd.key, d->key },
		{ &s->peer_cacert, s->peer_cacert ? "" : d->peer_cacert },
		{ &s->peer_cert, peer ? d->peer_cert : "" },
		{ &s->peer_key, peer ? d->peer_key : "" },
	};

	for (size_t i = 0; i < sizeof(all) / sizeof(all[0]); i++) {
		char *copy;

		if (all[i].value[0] == '\0')
			continue;
		copy = strdup(all[i].value);
		if (copy == NULL)
			return err_nomem(e);
		free(*all[i].setting);
		*all[i].setting = copy;
	}
	s->discovery.found = 1;
	return 0;
}

static int refuse_none(const char *root, struct err *e)
{
	(void)err_set(e, ERR_USAGE, "no etcd configuration found below "
	              "'%.300s'", root);
	return err_hint(e, "check that --host-root is the host's root "
	                "directory, or give --endpoints");
}

int discovery_apply(struct settings *s, struct err *e)
{
	struct settings_discovery *d = &s->discovery;
	const char *root = distro_root(s->host_root);
	struct err why = ERR_INIT;
	int found;

	if (s->has_connection || root == NULL)
		return 0;
	found = find(s, &d->etcd, &why);
	d->checked_ms = clock_monotonic_ms();
	if (found == 0 && strcmp(root, "/") != 0)
		return refuse_none(root, e);
	if (found != 0 && strcmp(root, "/") == 0 &&
	    (found < 0 || !is_default(d->etcd.endpoint)) &&
	    default_responds(s)) {
		if (found == 1)
			(void)err_set(&why, ERR_USAGE, "this host also has "
			              "%.100s (%s)", d->etcd.endpoint,
			              d->etcd.distribution);
		d->warning = why;
		return 0;
	}
	if (found == 1)
		return adopt(s, e);
	d->pending = strcmp(root, "/") == 0;
	if (found < 0)
		*e = why;
	return found;
}

_Bool discovery_has_changed(struct settings *s)
{
	struct settings_discovery *d = &s->discovery;
	struct err ignored = ERR_INIT;  /* it was logged the first time */

	if (!d->pending || clock_monotonic_ms() - d->checked_ms < RETRY_MS)
		return 0;
	d->checked_ms = clock_monotonic_ms();
	d->pending = find(s, &d->etcd, &ignored) != 1;
	return !d->pending;
}

/* ---- reporting ---- */

#define USING_DEFAULT "using the etcd at %s, because it responds without TLS"

static void print_warning(const struct settings *s)
{
	if (s->discovery.warning.kind != ERR_NONE)
		warnx("warning: " USING_DEFAULT ": %s", s->etcd.endpoints,
		      s->discovery.warning.text);
}

void discovery_report(const struct settings *s)
{
	const struct settings_discovery *d = &s->discovery;

	print_warning(s);
	/* Jobs that have always used the default must stay quiet. */
	if (d->found && !s->quiet &&
	    (!is_default(d->etcd.endpoint) || isatty(STDERR_FILENO)))
		warnx("found etcd at %s (%s, from %s)", d->etcd.endpoint,
		      d->etcd.distribution, d->etcd.source);
}

void discovery_print(const struct settings *s, FILE *to)
{
	const struct distro_etcd *d = &s->discovery.etcd;
	const char *const lines[][2] = {
		{ "member", d->name },
		{ "endpoint", d->endpoint },
		{ "CA", d->cacert },
		{ "certificate", d->cert },
		{ "key", d->key },
		{ "data", d->data_dir },
		{ "encryption", d->encryption_error.kind != ERR_NONE
		  ? d->encryption_error.text : d->encryption_config },
	};

	print_warning(s);
	if (!s->discovery.found)
		return;
	(void)fprintf(to, "found etcd (%s) in %s\n", d->distribution,
	              d->source);
	for (size_t i = 0; i < sizeof(lines) / sizeof(lines[0]); i++)
		if (lines[i][1][0] != '\0')
			(void)fprintf(to, "  %-12s %s\n", lines[i][0],
			              lines[i][1]);
	(void)fflush(to);
}

void discovery_log(const struct settings *s)
{
	const struct settings_discovery *d = &s->discovery;
	struct err line = d->warning;

	if (line.kind != ERR_NONE) {
		(void)err_wrap(&line, USING_DEFAULT, s->etcd.endpoints);
		log_say(LOG_WARN_LINE, "warning", LOG_TEXT("text", line.text));
	}
	if (d->found)
		log_say(LOG_INFO_LINE, "discovered",
		        LOG_TEXT("distribution", d->etcd.distribution),
		        LOG_TEXT("source", d->etcd.source),
		        LOG_TEXT("endpoints", d->etcd.endpoint),
		        LOG_TEXT("cert", d->etcd.cert),
		        LOG_TEXT("data_dir", d->etcd.data_dir),
		        LOG_TEXT("encryption_config",
		                 d->etcd.encryption_config));
}
