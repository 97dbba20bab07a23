/* node_plan.c - match hosts to former nodes, and choose their addresses. */
#include "cluster/rebuild/node_plan.h"

#include <arpa/inet.h>

#include "cluster/rebuild/word_map.h"
#include "util/base/str.h"
#include "util/formats/json_lookup.h"

static bool has_name(const struct node_plan *p, const char *name)
{
	return json_is_text(p->facts, "hostname", name);
}

static bool has_address(const struct node_plan *p, const char *address)
{
	return json_lookup_item(json_member(p->facts, "addresses"), "address",
	                        address) != NULL;
}

bool node_plan_is_host(const struct node_plan *p, const char *word)
{
	return has_name(p, word) || has_address(p, word) ||
	       strcmp(p->host, word) == 0;
}

/* ---- matching ---- */

enum criterion { BY_NAME, BY_ADDRESS, BY_ORDER, CRITERIA };

static bool fits(const struct node_plan *p, const struct node_plan_source *s,
                 enum criterion by)
{
	if (by == BY_NAME)
		return has_name(p, s->is.name);
	return by == BY_ORDER || has_address(p, s->is.address);
}

static void match_source(struct node_plan *plans, size_t count,
                         const struct node_plan_source *s, enum criterion by)
{
	for (size_t i = 0; i < count; i++)
		if (plans[i].from == s)
			return;
	for (size_t i = 0; i < count; i++)
		if (plans[i].from == NULL && fits(&plans[i], s, by)) {
			plans[i].from = s;
			return;
		}
}

static int by_name(const void *a, const void *b)
{
	const struct node_plan_source *const *x = a, *const *y = b;

	return strcmp((*x)->is.name, (*y)->is.name);
}

void node_plan_match(struct node_plan *plans, size_t count,
                     const struct node_plan_source *const *sources,
                     size_t source_count)
{
	const struct node_plan_source *sorted[NODE_PLAN_MAX];

	(void)memcpy(sorted, sources, source_count * sizeof(*sorted));
	qsort(sorted, source_count, sizeof(*sorted), by_name);
	for (enum criterion by = BY_NAME; by < CRITERIA; by++)
		for (size_t i = 0; i < source_count; i++)
			match_source(plans, count, sorted[i], by);
	for (size_t i = 0; i < count; i++)
		if (plans[i].from == NULL) {
			plans[i].from = sources[0];
			plans[i].is_copy = true;
		}
}

/* ---- addresses ---- */

/* Do both have the same address family, and the same first `bits`? */
static bool share_prefix(const char *a, const char *b, int64_t bits)
{
	const int family = strchr(a, ':') != NULL ? AF_INET6 : AF_INET;
	unsigned char x[16] = {}, y[16] = {};

	if (inet_pton(family, a, x) != 1 || inet_pton(family, b, y) != 1)
		return false;
	for (int64_t i = 0; i < bits && i < 128; i++)
		if (((x[i / 8] ^ y[i / 8]) & (0x80 >> (i % 8))) != 0)
			return false;
	return true;
}

/* A host that an interrupted run has set up may meanwhile hold the virtual IP,
 * so it keeps the recorded address unless another one is requested. */
enum preference {
	REQUESTED, RECORDED, UNCHANGED, SAME_SUBNET, ANY, PREFERENCES,
};

static bool is_preferred(const struct node_plan *p, const struct json *one,
                         const char *requested, enum preference level)
{
	const char *old = p->from->is.address;
	const char *address = json_text_at(one, "address");

	if (!share_prefix(address, old, 0))
		return false;
	if (level == REQUESTED)
		return str_list_has(requested, ",", address);
	if (level == RECORDED)
		return json_is_text(p->facts, "record.address", address);
	if (level == UNCHANGED)
		return strcmp(address, old) == 0;
	return level == ANY || share_prefix(
		address, old, json_lookup_number(one, "prefix", 128));
}

static int choose_address(struct node_plan *p, const char *requested,
                          struct err *e)
{
	const struct json *all = json_member(p->facts, "addresses");
	const char *old = p->from->is.address, *found = NULL;

	for (enum preference level = REQUESTED;
	     found == NULL && level < PREFERENCES; level++)
		for (size_t i = 0; i < json_count(all); i++) {
			const struct json *one = json_item(all, i);

			if (!is_preferred(p, one, requested, level))
				continue;
			if (found == NULL) {
				found = json_text_at(one, "address");
				continue;
			}
			(void)err_set(e, ERR_REFUSED, "both %s and %s could be "
			              "the node's address", found,
			              json_text_at(one, "address"));
			return err_hint(e, "give --advertise-addresses one "
			                "address of each host");
		}
	if (found == NULL)
		return err_set(e, ERR_REFUSED, "the host has no address of the "
		               "same IP version as %s", old);
	STR_COPY(p->address, found);
	return 0;
}

static int check_requested(const struct node_plan *plans, size_t count,
                           const char *at, struct err *e)
{
	char address[NODE_PROFILE_ADDRESS];
	const char *item;
	size_t len;

	while (str_list_next(&at, ",", &item, &len)) {
		bool is_used = false;

		str_copy_upto(address, sizeof(address), item, len);
		for (size_t i = 0; i < count; i++)
			is_used |= strcmp(plans[i].address, address) == 0;
		if (!is_used)
			return err_set(e, ERR_USAGE, "--advertise-addresses: "
			               "no %shost can use '%s'",
			               plans->in_place ? "" : "empty ",
			               address);
	}
	return 0;
}

/* ---- names ---- */

/* A node whose name was never its host name is recognised by its address. */
static int choose_name(struct node_plan *p, struct err *e)
{
	const struct node_profile *old = &p->from->is;
	const bool keeps = p->in_place ||
	                   (old->overrides_hostname && !p->is_copy &&
	                    strcmp(old->address, p->address) == 0);

	STR_COPY(p->name,
	         keeps ? old->name : json_text_at(p->facts, "hostname"));
	if (p->in_place ||
	    (config_is_host(p->name) && strchr(p->name, '_') == NULL &&
	     !str_has_prefix(p->name, "localhost")))
		return 0;
	(void)err_set(e, ERR_REFUSED, "the host name '%.100s' cannot be the "
	              "name of a node", p->name);
	return err_hint(e, "set another with 'hostnamectl set-hostname'");
}

/* etcd may use a second network, or a DNS name, which is not translated. */
static int choose_peer_url(struct node_plan *p, struct err *e)
{
	const struct node_profile *old = &p->from->is;
	const char *host = old->peer.host;
	AUTO(buf_close) struct buf url = BUF_INIT(BUF_MAX_LINE);

	if (strcmp(host, old->address) == 0)
		host = p->address;
	else if (strcmp(host, old->name) == 0)
		host = p->name;
	else if (config_is_address(host) ? !has_address(p, host) : p->is_copy)
		return err_set(e, ERR_REFUSED, "etcd on %.64s used %.100s, "
		               "which is neither that node's main address nor "
		               "an address of this host", old->name, host);
	buf_puts(&url, old->peer.url);
	if (buf_check(&url, e) < 0 ||
	    word_map_replace(&url, old->peer.host, host, e) < 0)
		return -1;
	str_copy_upto(p->peer_url, sizeof(p->peer_url), url.data, url.len);
	return 0;
}

static int check_distinct(const struct node_plan *a, const struct node_plan *b,
                          struct err *e)
{
	if (strcmp(a->address, b->address) == 0)
		return err_set(e, ERR_REFUSED, "%s and %s have the same "
		               "address, %s", a->host, b->host, a->address);
	if (strcmp(a->name, b->name) == 0)
		return err_set(e, ERR_REFUSED, "%s and %s have the same host "
		               "name, '%.100s'", a->host, b->host, a->name);
	return 0;
}

int node_plan_identify(struct node_plan *plans, size_t count,
                       const char *addresses, struct err *e)
{
	const char *requested = addresses != NULL ? addresses : "";

	for (struct node_plan *p = plans; p < plans + count; p++) {
		if (choose_address(p, requested, e) < 0 ||
		    choose_name(p, e) < 0 || choose_peer_url(p, e) < 0)
			return err_wrap(e, "%s", p->host);
		for (const struct node_plan *other = plans; other < p; other++)
			if (check_distinct(other, p, e) < 0)
				return -1;
	}
	return check_requested(plans, count, requested, e);
}

void node_plan_report(const struct node_plan *p, const struct reporter *events)
{
	char text[BUF_MAX_LINE];

	(void)snprintf(text, sizeof(text), "%s at %s, with %sthe files of %s "
	               "(%s)", p->name, p->address,
	               p->is_copy ? "a copy of " : "", p->from->is.name,
	               p->from->label);
	reporter_change(events, p->host, "node", text);
}
