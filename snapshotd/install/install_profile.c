/* install_profile.c - collects the keys of a profile from an installation. */
#include "snapshotd/install/install_profile.h"

#include <err.h>

#include "backup/store/store_url.h"
#include "cluster/kube/kubeconfig_in.h"
#include "cluster/unmanaged/profile_hosts.h"
#include "snapshotd/install/install_report.h"
#include "util/age/age_identity.h"
#include "util/base/env.h"
#include "util/base/str.h"
#include "util/formats/yaml.h"
#include "util/net/pem.h"

/* ---- the keys ---- */

/* Add those items of `list` that the value of `key` lacks. */
static void extend(struct strvec *keys, const char *key, const char *list)
{
	char text[PATH_MAX];
	const char *item;
	size_t len;

	while (list != NULL && str_list_next(&list, ",", &item, &len)) {
		const char *old = strvec_get(keys, key);
		AUTO_FREE char *copy = strdup(old != NULL ? old : "");

		str_copy_upto(text, sizeof(text), item, len);
		keys->failed |= copy == NULL;
		if (copy != NULL && !str_list_has(copy, ",", text))
			strvec_set(keys, key, "%s%s%s", copy,
			           copy[0] != '\0' ? "," : "", text);
	}
}

/* A pipe or standard input cannot be read again later. */
static void add_file(struct strvec *keys, const char *key, const char *path)
{
	char real[PATH_MAX];
	struct stat st;

	if (path != NULL && !age_identity_is_stream(path) &&
	    realpath(path, real) != NULL && stat(real, &st) == 0 &&
	    S_ISREG(st.st_mode))
		extend(keys, key, real);
}

static size_t count_items(const char *list)
{
	size_t count = 0, len;
	const char *item;

	while (list != NULL && str_list_next(&list, ",", &item, &len))
		count++;
	return count;
}

/* Earlier backups still need the earlier keys. */
static void add_identities(struct strvec *keys, const struct profile *old,
                           const struct install_flags *f)
{
	const char *identity = f->identity;
	char path[PATH_MAX];

	if (old->identity_command != NULL)
		return;
	extend(keys, "identity", old->identity);
	add_file(keys, "identity", f->key_file);
	while (age_identity_next(&identity, path))
		add_file(keys, "identity", path);
}

/* Leave out what applies only to the daemons, such as their role and their
 * retention.  A directory is usually mounted only on the hosts. */
static void add_destination(struct strvec *row, struct strvec *keys,
                            const struct install_input *in)
{
	static const char *const shared[] = {
		"url", "name", "endpoint", "region", "account", "addressing",
		"sse", "sse_kms_key_id",
	};
	const struct strvec *given = &in->request.destination;
	const char *url = strvec_get(given, "url");

	if (url == NULL || (!store_url_is_remote(url) && access(url, R_OK) < 0))
		return;
	for (size_t i = 0; i < COUNT(shared); i++)
		extend(row, shared[i], strvec_get(given, shared[i]));
	add_file(row, "ca", strvec_get(given, "ca"));
	add_file(row, "credentials_file",
	         strvec_get(given, "credentials_file"));
	if (in->is_configured) {
		extend(row, "proxy", strvec_get(given, "proxy"));
		add_file(row, "proxy_password_file",
		         strvec_get(given, "proxy_password_file"));
	}
	if (!str_has_prefix(url, "s3://") ||
	    strvec_get(row, "credentials_file") != NULL)
		return;
	extend(keys, "aws_profile", env_get("AWS_PROFILE"));
	add_file(keys, "aws_config_file", env_get("AWS_CONFIG_FILE"));
	add_file(keys, "aws_credentials_file",
	         env_get("AWS_SHARED_CREDENTIALS_FILE"));
}

/* ---- the kubeconfig ---- */

/* `context` is NULL for the current one. */
static bool try_context(struct strvec *keys, const char *file,
                        const char *context, const char *ca_hash)
{
	AUTO(buf_close) struct buf ca = BUF_INIT(BUF_MAX_TEXT);
	struct err unusable = ERR_INIT;
	struct kubeconfig_in k;
	const bool matches =
		kubeconfig_in_read(&k, file, context, &unusable) == 0 &&
		pem_read_certs(k.ca.path, "CA", &ca, &unusable) == 0 &&
		profile_hosts_has_ca(ca.data, ca_hash);

	if (matches) {
		add_file(keys, "kubeconfig", file);
		strvec_set(keys, "context", "%s", k.context);
	}
	kubeconfig_in_close(&k);
	return matches;
}

static bool try_file(struct strvec *keys, const char *file, const char *ca_hash)
{
	AUTO_YAML struct yaml *doc = NULL;
	struct err unusable = ERR_INIT;
	const struct yaml_node *n;

	if (try_context(keys, file, NULL, ca_hash))
		return true;
	if (yaml_read_loose(&doc, file, &(struct yaml_notes){ .report = NULL },
	                    &unusable) < 0)
		return false;
	for (n = yaml_first(yaml_root(doc), "contexts"); n != NULL; n = n->next)
		if (try_context(keys, file, yaml_text(n, "name"), ca_hash))
			return true;
	return false;
}

/* The current context may belong to another cluster, so the CA decides. */
static bool add_kubeconfig(struct strvec *keys, const char *ca_hash)
{
	const char *list = env_get("KUBECONFIG"), *home = env_get("HOME");
	char path[PATH_MAX];
	const char *item;
	size_t len;

	while (list != NULL && str_list_next(&list, ":", &item, &len)) {
		str_copy_upto(path, sizeof(path), item, len);
		if (try_file(keys, path, ca_hash))
			return true;
	}
	(void)snprintf(path, sizeof(path), "%s/.kube/config", home ? home : "");
	return try_file(keys, path, ca_hash);
}

/* ---- the profile ---- */

/* Use the end of the destination's URL, and never an existing name. */
static int invent_name(const char *url, char out[PROFILE_NAME], struct err *e)
{
	AUTO(strvec_clear) struct strvec taken = STRVEC_INIT;
	char base[PROFILE_NAME - 12] = "";
	struct err invalid = ERR_INIT;
	const char *item;
	size_t len;

	while (url != NULL && str_list_next(&url, "/", &item, &len))
		str_copy_upto(base, sizeof(base), item, len);
	if (profile_check_name(base, &invalid) < 0)
		STR_COPY(base, "cluster");
	if (profile_list(&taken, e) < 0)
		return -1;
	(void)snprintf(out, PROFILE_NAME, "%s", base);
	for (unsigned n = 2; strvec_has(&taken, out); n++)
		(void)snprintf(out, PROFILE_NAME, "%s-%u", base, n);
	return 0;
}

/* Set the name of `p`, and its keys if it exists. */
static int choose(struct profile *p, const struct install_input *in,
                  const struct install_flags *f, const char *ca_hash,
                  struct err *e)
{
	const char *name = cli_typed(f->settings.cli, "profile");
	int found;

	if (name != NULL)
		return profile_read(p, name, e) < 0 && e->kind != ERR_MISSING
		       ? -1 : 0;
	found = profile_hosts_find(p, ca_hash, f->ssh, e);
	if (found != 0)
		return found;
	return invent_name(strvec_get(&in->request.destination, "url"), p->name,
	                   e);
}

static int report(const char *name, const char *ca_hash, bool json,
                  struct err *e)
{
	AUTO(strvec_clear) struct strvec all = STRVEC_INIT;
	AUTO(profile_clear) struct profile p;
	char usual[PROFILE_NAME];

	if (profile_read(&p, name, e) < 0 || profile_default(usual, e) < 0 ||
	    profile_list(&all, e) < 0)
		return -1;
	if (!strvec_has(&all, usual) && profile_set_default(name, e) < 0)
		return -1;
	if (!strvec_has(&all, usual) || strcmp(usual, name) == 0)
		install_report(json, "saved the default profile %s", p.path);
	else
		install_report(json, "saved the profile %s; select it with "
		               "--profile %s", p.path, name);
	if (p.destinations.count == 0)
		install_report(json, "the profile has no destination, so it "
		               "finds backups only on the hosts");
	if (p.kubeconfig == NULL && ca_hash[0] != '\0')
		install_report(json, "neither $KUBECONFIG nor ~/.kube/config "
		               "has this cluster; add 'kubeconfig: FILE' to "
		               "the profile");
	return 0;
}

static int save(const struct install_input *in, const struct install_flags *f,
                const char *ca_hash, struct err *e)
{
	AUTO(strvec_clear) struct strvec keys = STRVEC_INIT;
	AUTO(strvec_clear) struct strvec row = STRVEC_INIT;
	AUTO(profile_clear) struct profile old = { .hosts = NULL };

	if (choose(&old, in, f, ca_hash, e) < 0)
		return -1;
	/* An upgrade of some hosts does not shrink the cluster. */
	if (count_items(f->ssh) < count_items(old.hosts))
		extend(&keys, "hosts", old.hosts);
	extend(&keys, "hosts", f->ssh);
	extend(&keys, "ca_hash", ca_hash);
	add_identities(&keys, &old, f);
	if (in->request.signers.len > 0)
		extend(&keys, "signers", in->request.signers.data);
	else if (in->request.stops_signing && old.signers != NULL)
		strvec_set(&keys, "signers", "%s", "");
	add_destination(&row, &keys, in);
	if (old.destinations.count == 0 && strvec_get(&row, "name") == NULL)
		strvec_set(&row, "name", "offsite");
	if (old.kubeconfig == NULL && ca_hash[0] != '\0')
		(void)add_kubeconfig(&keys, ca_hash);   /* see report() */
	if (profile_write(old.name, &keys, &row, e) < 0)
		return -1;
	return report(old.name, ca_hash, f->json, e);
}

void install_profile_save(const struct install_input *in,
                          const struct install_flags *f, const char *ca_hash)
{
	struct err e = ERR_INIT;

	if (profile_choice.is_enabled && save(in, f, ca_hash, &e) < 0)
		warnx("warning: the profile was not saved: %s", ERR_TEXT(&e));
}
