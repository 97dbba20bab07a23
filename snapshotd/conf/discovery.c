/* discovery.c - applies and reports the settings of the local etcd. */
#include "snapshotd/conf/discovery.h"

#include <err.h>

#include "db/distro/local_member.h"
#include "db/etcd/etcd_endpoints.h"
#include "util/base/clock.h"
#include "util/base/log.h"
#include "util/base/str.h"

enum { RETRY_MS = 5000 };

/* ---- applying ---- */

static int find(const struct settings *s, struct distro_etcd *out,
                struct err *e)
{
	int found = distro_find(s->host_root, out, e);

	return found == 1 && distro_check_access(out, e) < 0 ? -1 : found;
}

static bool is_default(const char *url)
{
	return strncmp(url, "http:", 5) == 0 &&
	       etcd_endpoints_is_loopback(url) && str_has_suffix(url, ":2379");
}

int discovery_probe(const struct settings *s,
                    struct etcd_maintenance_status *out, struct err *e)
{
	AUTO_ETCD_CLIENT struct etcd_client *c = settings_connect(s, e);
	int rc = -1;

	for (size_t i = 0; c != NULL && rc < 0 && i < etcd_client_count(c); i++)
		rc = etcd_maintenance_status(c, i, out, e);
	return rc;
}

static int adopt(struct settings *s, struct err *e)
{
	const struct distro_etcd *d = &s->discovery.etcd;
	const bool peer = s->peer_cert == NULL;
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

	for (size_t i = 0; i < COUNT(all); i++) {
		char *copy;

		if (all[i].value[0] == '\0')
			continue;
		copy = strdup(all[i].value);
		if (copy == NULL)
			return err_nomem(e);
		free(*all[i].setting);
		*all[i].setting = copy;
	}
	s->discovery.found = true;
	return 0;
}

/* Commands for the default endpoint worked before discovery existed.  Their
 * archives must not start to contain private keys. */
static bool has_node_files(const struct settings *s)
{
	return s->format == 0 && !is_default(s->discovery.etcd.endpoint) &&
	       cli_has_word("kubeadm kubespray",
	                    s->discovery.etcd.distribution);
}

static bool copies_plaintext(const struct settings *s)
{
	bool copies = s->to != NULL ? s->to[0] != '\0' : s->dests.count > 0;

	return copies && !settings_encrypts(s);
}

#define OMITTED "snapshots lack this node's files, with the CA keys and the " \
                "keys for Secrets, because "
#define CHOOSE "; set 'node_files' to 'on' or 'off'"

/* Decide about the node files although the connection is already set.  A
 * managed cluster has its keys in the state. */
static void choose_node_files(struct settings *s)
{
	struct settings_discovery *d = &s->discovery;
	struct err ignored = ERR_INIT;  /* the connection works without it */
	bool named;
	int found;

	if (settings_node_files(s) != SETTINGS_NODE_FILES_AUTO ||
	    s->cluster_state != NULL)
		return;
	found = local_member_find(s->host_root, s->etcd.endpoints, &d->etcd,
	                          &named, &ignored);
	if (found < 0 && s->connection_from_env)
		d->omission = OMITTED "ETCDCTL_ variables are set and "
		              "discovery fails" CHOOSE;
	if (found != 1 || !has_node_files(s))
		return;
	if (!s->connection_from_env)
		d->omission = OMITTED "the connection to etcd is set "
		              "explicitly" CHOOSE;
	else if (!named)
		d->omission = OMITTED "ETCDCTL_ENDPOINTS does not name this "
		              "node's etcd" CHOOSE;
	else if (copies_plaintext(s))
		d->omission = OMITTED "copies are not encrypted; set "
		              "'recipients', or set 'node_files' to 'off'";
	else
		d->named_node = true;
}

static int discover(struct settings *s, struct err *e)
{
	struct settings_discovery *d = &s->discovery;
	const char *root = distro_root(s->host_root);
	struct err why = ERR_INIT, no_default = ERR_INIT;
	struct etcd_maintenance_status status;
	int found;

	if (s->has_connection && root != NULL)
		choose_node_files(s);
	if (s->has_connection || root == NULL)
		return 0;
	found = find(s, &d->etcd, &why);
	d->checked_ms = clock_monotonic_ms();
	if (found == 0 && strcmp(root, "/") != 0) {
		(void)err_set(e, ERR_USAGE, "no etcd configuration found below "
		              "'%.300s'", root);
		return err_hint(e, "check that --host-root is the host's root "
		                "directory, or give --endpoints");
	}
	if (found != 0 && strcmp(root, "/") == 0 &&
	    (found < 0 || !is_default(d->etcd.endpoint)) &&
	    discovery_probe(s, &status, &no_default) == 0) {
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

bool discovery_wants_node_files(const struct settings *s)
{
	enum settings_node_files mode = settings_node_files(s);

	if (mode != SETTINGS_NODE_FILES_AUTO)
		return mode != SETTINGS_NODE_FILES_OFF;
	return s->discovery.named_node ||
	       (s->discovery.found && has_node_files(s));
}

static int check_copies(const struct settings *s, struct err *e)
{
	if (!copies_plaintext(s) || !discovery_wants_node_files(s) ||
	    settings_node_files(s) == SETTINGS_NODE_FILES_PLAINTEXT)
		return 0;
	(void)err_set(e, ERR_USAGE, "snapshots of this node contain the "
	              "cluster's CA and service account keys, and would be "
	              "copied to a destination without encryption");
	return err_hint(e, "set 'recipients' to an age public key; or set "
	                "'node_files' to 'plaintext' to copy the keys anyway, "
	                "or to 'off' to leave them out");
}

int discovery_apply(struct settings *s, struct err *e)
{
	/* The daemon outlasts a failed discovery, but not invalid settings. */
	if (check_copies(s, e) < 0 || discover(s, e) < 0)
		return -1;
	return check_copies(s, e);
}

bool discovery_has_changed(struct settings *s)
{
	struct settings_discovery *d = &s->discovery;
	struct err ignored = ERR_INIT;  /* it was logged the first time */

	if (!d->pending || clock_monotonic_ms() - d->checked_ms < RETRY_MS)
		return false;
	d->checked_ms = clock_monotonic_ms();
	d->pending = find(s, &d->etcd, &ignored) != 1;
	return !d->pending;
}

/* ---- reporting ---- */

#define USING_DEFAULT "using the etcd at %s, because it responds without TLS"
#define HAS_KEYS "snapshots include this node's files, with the cluster's CA " \
                 "and service account keys"

static void print_warning(const struct settings *s)
{
	if (s->discovery.warning.kind != ERR_NONE)
		warnx("warning: " USING_DEFAULT ": %s", s->etcd.endpoints,
		      ERR_TEXT(&s->discovery.warning));
}

void discovery_report(const struct settings *s)
{
	const struct settings_discovery *d = &s->discovery;

	print_warning(s);
	/* Existing cron jobs use the default endpoint, and expect no output. */
	if (d->found && !s->quiet &&
	    (!is_default(d->etcd.endpoint) || isatty(STDERR_FILENO)))
		warnx("found etcd at %s (%s, from %s)%s", d->etcd.endpoint,
		      d->etcd.distribution, d->etcd.source,
		      discovery_wants_node_files(s) ? "; " HAS_KEYS : "");
}

void discovery_report_node_files(const struct settings *s)
{
	if (s->discovery.omission != NULL)
		warnx("warning: %s", s->discovery.omission);
	else if (s->discovery.named_node && !s->quiet)
		warnx(HAS_KEYS);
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
		  ? ERR_TEXT(&d->encryption_error) : d->encryption_config },
	};

	print_warning(s);
	discovery_report_node_files(s);
	if (!s->discovery.found)
		return;
	(void)fprintf(to, "found etcd (%s) in %s\n", d->distribution,
	              d->source);
	for (size_t i = 0; i < COUNT(lines); i++)
		if (lines[i][1][0] != '\0')
			(void)fprintf(to, "  %-12s %s\n", lines[i][0],
			              lines[i][1]);
	if (discovery_wants_node_files(s))
		(void)fprintf(to, HAS_KEYS "\n");
	(void)fflush(to);
}

void discovery_log(const struct settings *s)
{
	const struct settings_discovery *d = &s->discovery;
	struct err line = d->warning;

	if (line.kind != ERR_NONE) {
		(void)err_wrap(&line, USING_DEFAULT, s->etcd.endpoints);
		log_say(LOG_WARN_LINE, "warning",
		        LOG_TEXT("text", ERR_TEXT(&line)));
	}
	if (d->omission != NULL)
		log_say(LOG_WARN_LINE, "warning",
		        LOG_TEXT("text", d->omission));
	if (d->found)
		log_say(LOG_INFO_LINE, "discovered",
		        LOG_TEXT("distribution", d->etcd.distribution),
		        LOG_TEXT("source", d->etcd.source),
		        LOG_TEXT("endpoints", d->etcd.endpoint),
		        LOG_TEXT("cert", d->etcd.cert),
		        LOG_TEXT("data_dir", d->etcd.data_dir),
		        LOG_TEXT("encryption_config",
		                 d->etcd.encryption_config),
		        LOG_BOOL("node_files", discovery_wants_node_files(s)));
}
