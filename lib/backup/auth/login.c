/* login.c - keep the credentials of an object store valid. */
#include "backup/auth/login.h"

#include "util/base/clock.h"
#include "util/base/wait.h"
#include "util/files/file.h"
#include "util/net/http.h"
#include "util/process/foreground.h"

/* Metadata services have new credentials five minutes before the expiry. */
enum { MARGIN_S = 240, PAUSE_S = 10 };

static const char *copy(struct strvec *to, const char *text)
{
	if (text == NULL || text[0] == '\0')
		return NULL;
	strvec_add(to, "%s", text);
	return to->failed ? NULL : to->list[to->count - 1];
}

void login_default(struct login *l, const char **setting, const char *value)
{
	if (*setting == NULL)
		*setting = copy(&l->strings, value);
}

int login_set(struct login *l, const struct s3_keys *k, int64_t expires,
              struct err *e)
{
	struct strvec all = STRVEC_INIT;
	const struct s3_keys keys = {
		.access = copy(&all, k->access), .token = copy(&all, k->token),
		.secret = copy(&all, k->secret), .sas = copy(&all, k->sas),
	};
	int rc = strvec_check(&all, e);

	if (rc == 0 && !l->o.azure &&
	    (keys.access == NULL || keys.secret == NULL))
		rc = err_set(e, ERR_USAGE, "the access key ID or the secret "
		             "access key is missing");
	for (size_t i = 0; i < all.count; i++)
		if (strpbrk(all.list[i], "\r\n") != NULL)
			rc = err_set(e, ERR_USAGE, "the credentials contain a "
			             "line break");
	strvec_wipe(rc < 0 ? &all : &l->secrets);
	if (rc < 0)
		return -1;
	l->secrets = all;
	l->keys = keys;
	l->expires = expires;
	return 0;
}

int login_open(struct login *l, const struct login_options *o, struct err *e)
{
	const char **const strings[] = {
		&l->o.endpoint, &l->o.region, &l->o.account, &l->o.ca_file,
		&l->o.file, &l->o.config, &l->o.proxy.url,
		&l->o.proxy.password, &l->o.proxy.password_file,
	};

	*l = (struct login){ .o = *o };
	for (size_t i = 0; i < COUNT(strings); i++)
		*strings[i] = copy(&l->strings, *strings[i]);
	if (l->o.file != NULL)
		(void)snprintf(l->source, sizeof(l->source), "'%.300s'",
		               o->file);
	else if (o->machine)
		STR_COPY(l->source, "the instance metadata service");
	if (strvec_check(&l->strings, e) < 0 ||
	    (o->azure ? azure_keys_choose(l, e) : aws_keys_choose(l, e)) < 0 ||
	    strvec_check(&l->command, e) < 0)
		return -1;
	return strvec_check(&l->strings, e);
}

static void hint_setting(const struct login *l, struct err *e)
{
	if (l->o.config != NULL && (l->o.file != NULL || l->o.machine))
		(void)err_hint(e, "'%s' in '%s' selects these credentials; if "
		               "that file is a copy from a host, remove that "
		               "setting to use your own login",
		               l->o.file != NULL ? "credentials_file"
		                                 : "machine_role", l->o.config);
}

static void fetch(struct login *l, int64_t now)
{
	struct err *e = &l->failure;
	int64_t left;

	if (l->fetch(l, e) < 0 && now >= l->expires) {
		/* Callers would blame the backup that they are reading. */
		if (err_is_loss(e) || e->kind == ERR_FORM)
			(void)err_reclassify(e, ERR_USAGE);
		(void)err_wrap(e, "cannot get credentials from %s", l->source);
		hint_setting(l, e);
		l->fetch_at = now + PAUSE_S;
		return;
	}
	*e = (struct err)ERR_INIT;
	left = l->expires - now;
	if (l->expires == 0)
		l->fetch_at = INT64_MAX;
	else if (left <= 0)             /* the local clock may be wrong */
		l->fetch_at = now + MARGIN_S;
	else
		l->fetch_at = l->expires -
		              (left / 2 < MARGIN_S ? left / 2 : MARGIN_S);
}

int login_refresh(struct login *l, int64_t now, struct err *e)
{
	if (l->fetch != NULL && now >= l->fetch_at)
		fetch(l, now);
	if (l->failure.kind == ERR_NONE)
		return 0;
	return err_copy(e, &l->failure);
}

int login_get(struct login *l, const struct login_options *o, struct err *e)
{
	if (login_open(l, o, e) < 0)
		return -1;
	return login_refresh(l, clock_wall_ns() / CLOCK_NS, e);
}

void login_explain(const struct login *l, struct err *e)
{
	char when[CLOCK_TEXT] = "";

	if (l->expires > 0 && l->expires <= clock_wall_ns() / CLOCK_NS) {
		clock_format_local(l->expires * CLOCK_NS, when);
		e->hints[0] = '\0';
		(void)err_hint(e, "renew the credentials");
	}
	(void)err_wrap(e, "with credentials from %s%s%s", l->source,
	               when[0] != '\0' ? ", which expired at " : "", when);
	hint_setting(l, e);
}

int login_print(const struct login *l, struct buf *out, struct err *e)
{
	const struct s3_keys *k = &l->keys;

	if (k->sas == NULL && (k->token != NULL || l->expires != 0)) {
		(void)err_set(e, ERR_REFUSED, "the credentials from %s have a "
		              "session token or an expiry time, so the "
		              "daemon's uploads would stop", l->source);
		return err_hint(e, "give the daemon permanent credentials with "
		                "--credentials-file, or the identity of its "
		                "cloud instance with --machine-role");
	}
	if (k->sas != NULL)
		buf_printf(out, AZURE_KEYS_SAS "='%s'\n", k->sas);
	else if (l->o.azure)
		buf_printf(out, AZURE_KEYS_KEY "=%s\n", k->secret);
	else
		buf_printf(out, "[default]\naws_access_key_id = %s\n"
		           "aws_secret_access_key = %s\n", k->access,
		           k->secret);
	return buf_check(out, e);
}

void login_close(struct login *l)
{
	http_free(l->sts);
	strvec_wipe(&l->command);
	strvec_wipe(&l->strings);
	strvec_wipe(&l->secrets);
}

int login_run(const struct login *l, struct json **out, struct err *e)
{
	AUTO(file_wipe) struct buf text = BUF_INIT(BUF_MAX_TEXT);
	const struct foreground f = {
		.argv = &l->command, .env = &(struct strvec){ .list = environ },
		.shares_input = isatty(STDIN_FILENO),
		.timeout_ms = wait_ms(WAIT_PROGRAM),
	};

	if (foreground_run(&f, &text, e) == 0 &&
	    json_parse_buf(out, &text, e) == 0)
		return 0;
	if (e->kind != ERR_STOPPED)
		(void)err_reclassify(e, ERR_USAGE);
	return err_wrap(e, "'%.200s'", l->command.list[0]);
}

int login_ask_metadata(const struct login *l, const char *method,
                       const char *url, const char *header, struct buf *out,
                       struct err *e)
{
	const char *const headers[] = { header, NULL };
	const struct http_options o = { .name = NULL };
	struct http_call c = {
		.method = method, .url = url, .headers = headers,
		.version = HTTP_1, .on_data = buf_collect, .arg = out,
		.connect_ms = 2000, .total_ms = 10000,
	};

	buf_clear(out);
	return http_once(&o, &c, l->o.stop, e) < 0 ? -1 : c.status;
}
