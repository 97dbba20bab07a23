/* profile_hosts.c - compares a profile with the hosts, and updates it. */
#include "cluster/unmanaged/profile_hosts.h"

#include "cluster/certs/cert.h"
#include "cluster/hosts/ssh_exec.h"
#include "util/base/embed.h"
#include "util/base/str.h"

EMBED_FILE(ca_script, "share/hosts/read_ca.sh");

enum { CA_MAX = 16384 };

bool profile_hosts_has_ca(const char *pem, const char *hash)
{
	char found[CERT_PEM_HASH];
	const char *cert;
	size_t len;

	while (cert_next(&pem, &cert, &len))
		if (cert_pem_key_hash(cert, len, found) &&
		    strcmp(found, hash) == 0)
			return true;
	return false;
}

/* Return false if the CA is unknown.  The command itself reports a host that
 * fails, and must still be able to repair a damaged file. */
static bool read_ca(const struct fleet_host *h, char pem[CA_MAX],
                    char hash[CERT_PEM_HASH])
{
	static const char *const shell[] = { "/bin/sh", "-s", NULL };
	struct ssh_exec x = SSH_EXEC_INIT;
	struct err why = ERR_INIT;
	int rc = -1;

	if (h->up && ssh_exec_start(&x, h, shell, WAIT_SSH, &why) == 0 &&
	    ssh_exec_write(&x, ca_script, strlen(ca_script), &why) == 0) {
		ssh_exec_end_input(&x);
		rc = ssh_exec_expect(&x, "lifeboat-ca ", pem, CA_MAX, &why);
	}
	(void)ssh_exec_close(&x);       /* the script changes nothing */
	if (rc != 0)
		return false;
	for (char *bar = strchr(pem, '|'); bar != NULL; bar = strchr(bar, '|'))
		*bar = '\n';
	return cert_pem_key_hash(pem, strlen(pem), hash);
}

void profile_hosts_read_ca(struct fleet *f, char out[CERT_PEM_HASH])
{
	char pem[CA_MAX];

	for (size_t i = 0; i < f->count; i++)
		if (read_ca(&f->hosts[i], pem, out))
			return;
	out[0] = '\0';
}

static int check_host(struct fleet_host *h, void *, struct err *e)
{
	const struct profile *p = profile_choice.used;
	char pem[CA_MAX], hash[CERT_PEM_HASH];

	if (!read_ca(h, pem, hash) || profile_hosts_has_ca(pem, p->ca_hash))
		return 0;
	(void)err_set(e, ERR_REFUSED, "%s does not belong to the cluster of "
	              "profile '%s': its Kubernetes CA differs",
	              h->node->address, p->name);
	(void)err_hint(e, "correct 'hosts' in %.300s, or select another "
	               "--profile, or '" PROFILE_OFF "'", p->path);
	return err_hint(e, "if the cluster has a new CA, set 'ca_hash' there "
	                "to %s", hash);
}

int profile_hosts_check(struct session *s, struct err *e)
{
	const struct profile *p = profile_choice.used;
	struct fleet *f = &s->fleet;

	if (!profile_choice.checks_hosts)
		return 0;
	if (p->ca_hash != NULL)
		(void)fleet_each(f, ~0U, check_host, NULL);
	for (size_t i = 0; i < f->count; i++)
		if (f->hosts[i].up && f->hosts[i].err.kind == ERR_REFUSED)
			return err_copy(e, &f->hosts[i].err);
	if (fleet_count(f, ~0U) < f->count)
		reporter_warn(&s->events, "profile", "%zu of %zu hosts cannot "
		              "be reached; if the cluster has other hosts now, "
		              "correct 'hosts' in %s",
		              f->count - fleet_count(f, ~0U), f->count,
		              p->path);
	return 0;
}

static bool describes(const struct profile *p, const char *ca_hash,
                      const char *first_host)
{
	if (p->ca_hash != NULL && ca_hash[0] != '\0')
		return strcmp(p->ca_hash, ca_hash) == 0;
	return p == profile_choice.used ||
	       (p->ca_hash == NULL && str_list_has(p->hosts, ",", first_host));
}

int profile_hosts_find(struct profile *out, const char *ca_hash,
                       const char *hosts, struct err *e)
{
	AUTO(strvec_clear) struct strvec names = STRVEC_INIT;
	const struct profile *used = profile_choice.used;
	const char *name = NULL;
	char first[BUF_MAX_LINE];

	*out = (struct profile){ .hosts = NULL };
	str_copy_upto(first, sizeof(first), hosts, strcspn(hosts, ","));
	if (used != NULL && describes(used, ca_hash, first))
		name = used->name;
	else if (profile_list(&names, e) < 0)
		return -1;
	for (size_t i = 0; i < names.count; i++) {
		AUTO(profile_clear) struct profile p;
		struct err invalid = ERR_INIT;  /* `profile list` reports it */

		if (profile_read(&p, names.list[i], &invalid) < 0 ||
		    !describes(&p, ca_hash, first))
			continue;
		if (name != NULL)
			return err_set(e, ERR_USAGE, "both '%s' and '%s' "
			               "describe this cluster", name, p.name);
		name = names.list[i];
	}
	if (name == NULL)
		return 0;
	return profile_read(out, name, e) < 0 ? -1 : 1;
}

/* Workers are left out, unless the user has put them in the profile. */
static void list_hosts(const struct unmanaged *u, const struct profile *p,
                       const char *hosts, struct buf *out)
{
	char host[BUF_MAX_LINE];
	const char *item;
	size_t len;

	for (size_t i = 0; str_list_next(&hosts, ",", &item, &len); i++) {
		const struct json *survey = u->check.surveys[i];

		str_copy_upto(host, sizeof(host), item, len);
		if (survey == NULL || json_find(survey, "etcd") != NULL ||
		    json_find(survey, "api") != NULL ||
		    str_list_has(p->hosts, ",", host))
			buf_printf(out, "%s%s", out->len > 0 ? "," : "", host);
	}
}

static int update(const struct unmanaged *u, const char *hosts, struct err *e)
{
	AUTO(strvec_clear) struct strvec keys = STRVEC_INIT;
	AUTO(buf_close) struct buf list = BUF_INIT(BUF_MAX_TEXT);
	AUTO(profile_clear) struct profile p = { .hosts = NULL };
	const char *endpoint = NULL;
	char hash[CERT_PEM_HASH] = "";
	int found;

	for (size_t i = 0; i < u->session->c.count; i++) {
		const struct json *survey = u->check.surveys[i];
		const char *ca = json_text_at(survey, "clusterCa");
		const char *to = json_text_at(survey, "record.endpoint");

		if (hash[0] == '\0')
			(void)cert_pem_key_hash(ca, strlen(ca), hash);
		if (str_has_prefix(to, "https://") &&
		    !json_is_text(survey, "record.oldEndpoint", to))
			endpoint = to;
	}
	found = profile_hosts_find(&p, hash, hosts, e);
	if (found <= 0)
		return found;
	list_hosts(u, &p, hosts, &list);
	if (buf_check(&list, e) < 0)
		return -1;
	if (list.len > 0 && strcmp(list.data, p.hosts) != 0)
		strvec_set(&keys, "hosts", "%s", list.data);
	if (endpoint != NULL && p.kubeconfig != NULL)
		strvec_set(&keys, "api_server", "%s", endpoint);
	if (keys.count > 0 && profile_write(p.name, &keys, NULL, e) < 0)
		return -1;
	for (size_t i = 0; i < keys.count; i++)
		reporter_change(&u->session->events, NULL, p.path,
		                keys.list[i]);
	return strvec_check(&keys, e);
}

void profile_hosts_update(const struct unmanaged *u, const char *hosts)
{
	struct err e = ERR_INIT;

	if (profile_choice.is_enabled && update(u, hosts, &e) < 0)
		reporter_warn(&u->session->events, "profile", "its 'hosts' "
		              "were not updated: %s", ERR_TEXT(&e));
}
