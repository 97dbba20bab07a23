/* initial_cluster.c - parses --initial-cluster and derives etcd's IDs. */
#include "db/raft/initial_cluster.h"

#include "util/base/bytes.h"
#include "util/base/digest.h"
#include "util/base/str.h"
#include "util/base/utf8.h"

/* ---- parsing ---- */

/* etcd stores the name as JSON, which would alter invalid UTF-8. */
static int check_name(const char *name, size_t len, struct err *e)
{
	uint32_t c;
	size_t n;

	if (len == 0 || len > INITIAL_CLUSTER_NAME_LEN)
		return err_set(e, ERR_USAGE,
		               "a member name must be 1 to %d bytes long",
		               INITIAL_CLUSTER_NAME_LEN);
	for (size_t i = 0; i < len; i += n) {
		n = utf8_decode(name + i, len - i, &c);
		if (n == 0)
			return err_set(e, ERR_USAGE,
			               "a member name is not valid UTF-8");
		if (c < ' ' || c == 0x7f)
			return err_set(e, ERR_USAGE, "a member name contains a "
			               "control character");
	}
	return 0;
}

static struct initial_cluster_one *named(const struct initial_cluster *m,
                                         const char *name, size_t len)
{
	for (size_t i = 0; i < m->n; i++)
		if (str_equals(m->list[i].name, name, len))
			return &m->list[i];
	return NULL;
}

static bool url_taken(const struct initial_cluster *m, const char *url)
{
	for (size_t i = 0; i < m->n; i++)
		for (size_t k = 0; k < m->list[i].n_urls; k++)
			if (strcmp(m->list[i].urls[k], url) == 0)
				return true;
	return false;
}

static int add_url(struct initial_cluster_one *one, const char *text,
                   size_t len, struct err *e)
{
	if (one->n_urls == INITIAL_CLUSTER_URLS)
		return err_set(e, ERR_USAGE,
		               "member '%s' has more than %d URLs",
		               one->name, INITIAL_CLUSTER_URLS);
	if (initial_cluster_url(text, len, one->urls[one->n_urls],
	                        sizeof(one->urls[0]), e) < 0)
		return -1;
	one->n_urls++;
	return 0;
}

/* Parse one "name=url" item. */
static int add_pair(struct initial_cluster *m, const char *text, size_t len,
                    struct err *e)
{
	const char *eq = memchr(text, '=', len);
	size_t name_len = eq == NULL ? len : (size_t)(eq - text);
	struct initial_cluster_one *one;
	char url[INITIAL_CLUSTER_URL_LEN + 1];

	while (name_len > 0 && isspace((unsigned char)text[name_len - 1]))
		name_len--;
	if (check_name(text, name_len, e) < 0)
		return -1;
	if (eq == NULL)
		return err_set(e, ERR_USAGE, "'%.*s' is not of the form "
		               "name=url", (int)(len > 100 ? 100 : len), text);
	len -= (size_t)(eq + 1 - text);
	if (initial_cluster_url(eq + 1, len, url, sizeof(url), e) < 0)
		return -1;
	if (url_taken(m, url))
		return err_set(e, ERR_USAGE, "duplicate URL '%s'", url);
	one = named(m, text, name_len);
	if (one == NULL) {
		if (m->n == INITIAL_CLUSTER_MAX)
			return err_set(e, ERR_USAGE, "more than %d members",
			               INITIAL_CLUSTER_MAX);
		one = &m->list[m->n++];
		(void)memcpy(one->name, text, name_len);
	}
	return add_url(one, eq + 1, len, e);
}

static int by_id(const void *a, const void *b)
{
	uint64_t x = ((const struct initial_cluster_one *)a)->id;
	uint64_t y = ((const struct initial_cluster_one *)b)->id;

	return (x > y) - (x < y);
}

static void sort_urls(struct initial_cluster_one *one)
{
	qsort(one->urls, one->n_urls, sizeof(one->urls[0]), str_order);
}

/* ---- IDs ---- */

static int sha1_id(const struct buf *b, uint64_t *out, struct err *e)
{
	unsigned char md[DIGEST_SHA1_LEN];

	if (buf_check(b, e) < 0 ||
	    digest_sha1_of(buf_text(b), b->len, md, e) < 0)
		return -1;
	*out = bytes_be64(md);
	return 0;
}

static int member_id(struct initial_cluster_one *one, const char *token,
                     struct err *e)
{
	AUTO(buf_close) struct buf b = BUF_INIT(INITIAL_CLUSTER_TEXT_MAX);

	for (size_t i = 0; i < one->n_urls; i++)
		buf_puts(&b, one->urls[i]);
	buf_puts(&b, token);
	if (sha1_id(&b, &one->id, e) < 0)
		return -1;
	if (one->id == 0)
		return err_set(e, ERR_USAGE, "the ID of member '%s' would be "
		               "0; use a different token", one->name);
	return 0;
}

static int cluster_id(struct initial_cluster *m, struct err *e)
{
	AUTO(buf_close) struct buf b = BUF_INIT(INITIAL_CLUSTER_MAX * 8);
	unsigned char id[8];

	for (size_t i = 0; i < m->n; i++) {
		bytes_put_be64(id, m->list[i].id);
		buf_append(&b, id, sizeof(id));
	}
	return sha1_id(&b, &m->cluster_id, e);
}

int initial_cluster_bind_to_data(struct initial_cluster *m, const void *digest,
                                 size_t len, struct err *e)
{
	AUTO(buf_close) struct buf b = BUF_INIT(BUF_MAX_LINE);
	unsigned char id[8];

	bytes_put_be64(id, m->cluster_id);
	buf_append(&b, id, sizeof(id));
	buf_append(&b, digest, len);
	return sha1_id(&b, &m->cluster_id, e);
}

static int derive_ids(struct initial_cluster *m, const char *token,
                      struct err *e)
{
	for (size_t i = 0; i < m->n; i++) {
		sort_urls(&m->list[i]);
		if (member_id(&m->list[i], token, e) < 0)
			return -1;
	}
	qsort(m->list, m->n, sizeof(*m->list), by_id);
	for (size_t i = 1; i < m->n; i++)
		if (m->list[i].id == m->list[i - 1].id)
			return err_set(e, ERR_USAGE,
			               "members '%s' and '%s' have the same ID",
			               m->list[i - 1].name,
			               m->list[i].name);
	return cluster_id(m, e);
}

static int parse(struct initial_cluster *m, const char *text, struct err *e)
{
	const char *item;
	size_t len;

	if (strlen(text) > INITIAL_CLUSTER_TEXT_MAX / 2)
		return err_set(e, ERR_USAGE, "the value is too long");
	while (str_list_next(&text, ",", &item, &len))
		if (add_pair(m, item, len, e) < 0)
			return -1;
	if (m->n == 0)
		return err_set(e, ERR_USAGE, "no members are listed");
	return 0;
}

int initial_cluster_parse(struct initial_cluster *m,
                          const char *initial_cluster, const char *token,
                          struct err *e)
{
	struct initial_cluster got = INITIAL_CLUSTER_INIT;

	if (strlen(token) > INITIAL_CLUSTER_TEXT_MAX / 8)
		return err_set(e, ERR_USAGE, "the cluster token is too long");
	got.list = calloc(INITIAL_CLUSTER_MAX, sizeof(*got.list));
	if (got.list == NULL)
		return err_nomem(e);
	if (parse(&got, initial_cluster, e) < 0 ||
	    derive_ids(&got, token, e) < 0) {
		initial_cluster_close(&got);
		return err_wrap(e, "initial cluster");
	}
	*m = got;
	return 0;
}

static int compare_urls(const struct initial_cluster_one *one, const char *text,
                        struct err *e)
{
	struct initial_cluster_one given = { .n_urls = 0 };
	const char *item;
	size_t len;

	(void)memcpy(given.name, one->name, sizeof(given.name));
	while (str_list_next(&text, ",", &item, &len))
		if (add_url(&given, item, len, e) < 0)
			return err_wrap(e, "advertised peer URLs");
	sort_urls(&given);
	for (size_t i = 0; i < given.n_urls || i < one->n_urls; i++)
		if (i >= given.n_urls || i >= one->n_urls ||
		    strcmp(given.urls[i], one->urls[i]) != 0)
			return err_set(e, ERR_USAGE, "member '%s' advertises "
			               "%s, but the initial cluster has %s",
			               one->name, i < given.n_urls ?
			               given.urls[i] : "fewer URLs",
			               i < one->n_urls ? one->urls[i]
			                               : "fewer URLs");
	return 0;
}

int initial_cluster_self(const struct initial_cluster *m, const char *name,
                         const char *peer_urls,
                         const struct initial_cluster_one **out, struct err *e)
{
	const struct initial_cluster_one *one = named(m, name, strlen(name));

	if (one == NULL)
		return err_set(e, ERR_USAGE, "member '%s' is not in the "
		               "initial cluster", name);
	if (compare_urls(one, peer_urls, e) < 0)
		return -1;
	*out = one;
	return 0;
}

void initial_cluster_close(struct initial_cluster *m)
{
	free(m->list);
	*m = (struct initial_cluster)INITIAL_CLUSTER_INIT;
}

/* ---- JSON, byte for byte as Go writes it ---- */

static void append_string(struct buf *b, const char *s)
{
	buf_puts(b, "\"");
	for (; *s != '\0'; s++) {
		if (*s == '"' || *s == '\\')
			buf_printf(b, "\\%c", *s);
		else if (strchr("<>&", *s) != NULL)
			buf_printf(b, "\\u%04x", *s);
		else if (strncmp(s, "\xe2\x80\xa8", 3) == 0 ||
		         strncmp(s, "\xe2\x80\xa9", 3) == 0) {
			buf_puts(b, s[2] == '\xa8' ? "\\u2028" : "\\u2029");
			s += 2;
		} else {
			buf_append(b, s, 1);
		}
	}
	buf_puts(b, "\"");
}

static void append_urls(const struct initial_cluster_one *m, struct buf *b)
{
	buf_puts(b, "\"peerURLs\":[");
	for (size_t i = 0; i < m->n_urls; i++) {
		buf_puts(b, i > 0 ? "," : "");
		append_string(b, m->urls[i]);
	}
	buf_puts(b, "]");
}

void initial_cluster_json(const struct initial_cluster_one *m, struct buf *b)
{
	buf_printf(b, "{\"id\":%" PRIu64 ",", m->id);
	append_urls(m, b);
	buf_puts(b, ",\"name\":");
	append_string(b, m->name);
	buf_puts(b, "}");
}

void initial_cluster_attributes_json(const struct initial_cluster_one *m,
                                     struct buf *b)
{
	buf_puts(b, "{");
	append_urls(m, b);
	buf_puts(b, "}");
}

/* ---- peer URLs, by etcd's rules ---- */

/* Check that `s` is exactly host:port. An IPv6 host must be in brackets. */
static bool is_host_port(const char *s)
{
	const char *port = strrchr(s, ':');
	size_t host = port == NULL ? 0 : (size_t)(port - s);
	char *end;
	long n;

	if (host == 0 || !isdigit((unsigned char)port[1]))
		return false;
	n = strtol(port + 1, &end, 10);
	if (*end != '\0' || end - port > 6 || n < 1 || n > 65535)
		return false;
	if (s[0] == '[')
		return host > 2 && memchr(s, ']', host) == s + host - 1;
	return memchr(s, ':', host) == NULL && strpbrk(s, "[]") == NULL;
}

static int check_network(const char *url, const char *host, struct err *e)
{
	const char *slash = strpbrk(host, "/?#@");

	if (slash != NULL && *slash == '/')
		return err_set(e, ERR_USAGE,
		               "URL must not contain a path: '%s'", url);
	if (slash != NULL)
		return err_set(e, ERR_USAGE, "URL must contain only a scheme, "
		               "host and port: '%s'", url);
	if (!is_host_port(host))
		return err_set(e, ERR_USAGE, "URL does not have the form "
		               "scheme://host:port: '%s'", url);
	return 0;
}

static int check(const char *url, struct err *e)
{
	for (const char *p = url; *p != '\0'; p++)
		if (*p <= ' ' || *p > '~' || strchr("\"<>\\^`{|}%", *p) != NULL)
			return err_set(e, ERR_USAGE, "URL contains an invalid "
			               "character: '%s'", url);
	if (strncmp(url, "http://", 7) == 0)
		return check_network(url, url + 7, e);
	if (strncmp(url, "https://", 8) == 0)
		return check_network(url, url + 8, e);
	if (strncmp(url, "unix://", 7) == 0 && url[7] != '\0')
		return 0;
	if (strncmp(url, "unixs://", 8) == 0 && url[8] != '\0')
		return 0;
	return err_set(e, ERR_USAGE,
	               "URL scheme must be http, https, unix or unixs: '%s'",
	               url);
}

int initial_cluster_url(const char *text, size_t len, char *out, size_t size,
                        struct err *e)
{
	char *p;

	while (len > 0 && isspace((unsigned char)text[0])) {
		text++;
		len--;
	}
	while (len > 0 && isspace((unsigned char)text[len - 1]))
		len--;
	if (len >= size)
		return err_set(e, ERR_USAGE,
		               "URL is longer than %zu bytes: '%.60s...'",
		               size - 1, text);
	(void)snprintf(out, size, "%.*s", (int)len, text);
	for (p = out; *p != '\0' && *p != ':'; p++)
		*p = (char)tolower((unsigned char)*p);
	return check(out, e);
}
