/* daemon_request.c - collects settings from the operator's machine. */
#include "cluster/unmanaged/daemon_request.h"

#include "backup/store/store_url.h"
#include "util/age/age_key.h"
#include "util/base/str.h"
#include "util/cli/cli_value.h"
#include "util/files/file.h"
#include "util/net/pem.h"

/* The service sees neither the operator's variables nor ~/.aws. */
static int add_connection(struct daemon_request *r, const struct destination *p,
                          struct err *e)
{
	struct login_options o = destination_login(p);
	AUTO(login_close) struct login l = LOGIN_INIT;

	if (login_open(&l, &o, e) < 0)
		return -1;
	/* Only the host can get the credentials of its role. */
	if ((!p->machine_role || p->keys != NULL) &&
	    (login_refresh(&l, 0, e) < 0 ||
	     login_print(&l, &r->credentials, e) < 0))
		return -1;
	o = l.o;
	if (o.ca_file != NULL && pem_read_certs(o.ca_file, "CA", &r->ca, e) < 0)
		return -1;
	if (p->proxy_password_file != NULL &&
	    file_read_secret(p->proxy_password_file, &r->proxy_password, e) < 0)
		return -1;
	if (o.ca_file != NULL)
		strvec_set(&r->destination, "ca", "%s", o.ca_file);
	if (o.endpoint != NULL)
		strvec_set(&r->destination, "endpoint", "%s", o.endpoint);
	if (o.account != NULL)
		strvec_set(&r->destination, "account", "%s", o.account);
	if (o.region != NULL)
		strvec_set(&r->destination, "region", "%s", o.region);
	return 0;
}

/* Add the keys that are neither zero nor the default. */
static int add_keys(struct daemon_request *r, const struct destination *p,
                    struct err *e)
{
	static const struct destination unset;

	for (const struct cli_opt *o = destination_options; o->name != NULL;
	     o++) {
		AUTO(buf_close) struct buf value = BUF_INIT(BUF_MAX_LINE);
		AUTO(buf_close) struct buf zero = BUF_INIT(BUF_MAX_LINE);

		if (!cli_value_print(o, p, &value))
			continue;
		(void)cli_value_print(o, &unset, &zero);
		buf_puts(&value, "");
		buf_puts(&zero, "");
		if (buf_check(&value, e) < 0 || buf_check(&zero, e) < 0)
			return -1;
		if (strcmp(value.data, zero.data) != 0 &&
		    (o->dflt == NULL || strcmp(value.data, o->dflt) != 0))
			strvec_set(&r->destination, o->yaml, "%s", value.data);
	}
	return 0;
}

int daemon_request_set_destination(struct daemon_request *r,
                                   const struct destination *p, struct err *e)
{
	if (destination_check(p, e) < 0)
		return -1;
	if (!store_url_is_remote(p->at) && p->at[0] != '/')
		return err_set(e, ERR_USAGE, "the daemon's destination "
		               "'%.200s' must be an absolute path", p->at);
	if (add_keys(r, p, e) < 0 ||
	    (store_url_is_bucket(p->at) && add_connection(r, p, e) < 0))
		return -1;
	return strvec_check(&r->destination, e);
}

int daemon_request_set_location(struct daemon_request *r,
                                const struct location_options *o,
                                const char *text, struct err *e)
{
	AUTO(destination_clear) struct destination p = { .name = NULL };

	if (location_describe(&p, o, text, e) < 0)
		return -1;
	return daemon_request_set_destination(r, &p, e);
}

static int add_public_keys(struct daemon_request *r, const struct age_keys *k,
                           struct err *e)
{
	struct buf *all = &r->recipients;
	char text[AGE_KEY_TEXT];

	for (size_t i = 0; i < k->count; i++) {
		age_key_format(k->list[i], text);
		if (all->len == 0 || !str_list_has(all->data, ",", text))
			buf_printf(all, "%s%s", all->len > 0 ? "," : "", text);
	}
	return buf_check(all, e);
}

int daemon_request_add_recipients(struct daemon_request *r, const char *list,
                                  struct err *e)
{
	AUTO(age_key_clear) struct age_keys keys = AGE_KEYS_INIT;

	if (age_key_add_all(&keys, list, e) < 0)
		return -1;
	return add_public_keys(r, &keys, e);
}

int daemon_request_add_identity(struct daemon_request *r, const char *identity,
                                struct err *e)
{
	AUTO(age_key_clear) struct age_keys keys = AGE_KEYS_INIT;

	if (age_key_read_public(&keys, identity, e) < 0)
		return -1;
	return add_public_keys(r, &keys, e);
}

int daemon_request_add_file(struct daemon_request *r, const char *option,
                            const char *path, struct err *e)
{
	AUTO(file_wipe) struct buf text = BUF_INIT(BUF_MAX_TEXT);

	if (file_read(path, &text, e) < 0)
		return err_wrap(e, "--%s", option);
	if (text.len == 0 || strlen(text.data) != text.len)
		return err_set(e, ERR_USAGE, "--%s: cannot copy '%s', which is "
		               "empty or not a text file", option, path);
	strvec_set(&r->files, option, "%s", text.data);
	strvec_add(&r->options, "--%s=" DAEMON_REQUEST_COPY "%s", option,
	           option);
	return strvec_check(&r->files, e);
}

void daemon_request_clear(struct daemon_request *r)
{
	strvec_wipe(&r->files);
	strvec_clear(&r->options);
	strvec_clear(&r->destination);
	buf_close(&r->recipients);
	buf_close(&r->ca);
	file_wipe(&r->credentials);
	file_wipe(&r->proxy_password);
	file_wipe(&r->signing_key);
	buf_close(&r->signers);
}

enum {
	RECOVERY = 'r', NEW_KEY = 'n', UNSIGNED = 'u', KEY = 'k', COPY = 'f',
	FIRST_TEXT = '0',
};
#define TEXTS(r) { \
	&(r)->ca, &(r)->credentials, &(r)->proxy_password, &(r)->signing_key, \
	&(r)->signers }

static void print_record(struct buf *out, size_t type, const char *text)
{
	buf_printf(out, "%c", (int)type);
	buf_append(out, text, strlen(text) + 1);
}

void daemon_request_print(const struct daemon_request *r, struct buf *out)
{
	const struct buf *const texts[] = TEXTS(r);

	buf_puts(out, "");
	if (r->recovery)
		print_record(out, RECOVERY, "");
	if (r->new_key)
		print_record(out, NEW_KEY, "");
	if (r->stops_signing)
		print_record(out, UNSIGNED, "");
	for (size_t i = 0; i < r->destination.count; i++)
		print_record(out, KEY, r->destination.list[i]);
	for (size_t i = 0; i < r->files.count; i++)
		print_record(out, COPY, r->files.list[i]);
	for (size_t i = 0; i < COUNT(texts); i++)
		if (texts[i]->len > 0)
			print_record(out, FIRST_TEXT + i, texts[i]->data);
}

int daemon_request_parse(struct daemon_request *r, const struct buf *text,
                         struct err *e)
{
	struct buf *const texts[] = TEXTS(r);

	if (text->len > 0 && text->data[text->len - 1] != '\0')
		return err_set(e, ERR_USAGE, "the request is truncated");
	for (size_t at = 0; at < text->len; at += strlen(text->data + at) + 1) {
		const char type = text->data[at], *value = text->data + at + 1;
		const size_t i = (size_t)(type - FIRST_TEXT);

		if (type == RECOVERY)
			r->recovery = true;
		else if (type == NEW_KEY)
			r->new_key = true;
		else if (type == UNSIGNED)
			r->stops_signing = true;
		else if (type == KEY)
			strvec_add(&r->destination, "%s", value);
		else if (type == COPY)
			strvec_add(&r->files, "%s", value);
		else if (i >= COUNT(texts))
			return err_set(e, ERR_USAGE, "the request is invalid");
		else if (buf_collect(texts[i], value, strlen(value), e) < 0)
			return -1;
	}
	if (strvec_check(&r->files, e) < 0)
		return -1;
	return strvec_check(&r->destination, e);
}
