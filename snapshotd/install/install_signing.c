/* install_signing.c - finds or creates the cluster's signing key. */
#include "snapshotd/install/install_signing.h"

#include <err.h>

#include "cluster/backups/download.h"
#include "cluster/unmanaged/profile.h"
#include "snapshotd/install/install_plan.h"
#include "snapshotd/install/install_report.h"
#include "util/age/age_identity.h"
#include "util/age/age_signer.h"
#include "util/base/str.h"
#include "util/files/file.h"
#include "util/formats/yaml.h"

struct survey {
	struct buf key;                 /* of the first host that has one */
	struct age_keys signers;
	bool is_in_use;                 /* a host encrypts, or has copies */
	bool has_plaintext, has_other_key;
	struct err lost;                /* why a host's key cannot be used */
};

static void survey_clear(struct survey *v)
{
	file_wipe(&v->key);
	age_key_clear(&v->signers);
}

/* Returns 1, or 0 if the file does not exist. */
static int read_file(struct fleet_host *h, const char *path, struct buf *out,
                     struct err *e)
{
	const struct download d = {
		.path = path, .write = buf_collect, .arg = out,
	};

	buf_puts(out, "");
	if (h == NULL)
		return !install_plan_exists(path) ? 0
		       : file_read(path, out, e) < 0 ? -1 : 1;
	if (download_run(h, &d, e) == 0)
		return 1;
	return e->kind == ERR_MISSING ? 0 : -1;
}

static int add_signer_of(struct age_keys *signers, const struct buf *key,
                         struct err *e)
{
	AUTO(age_signer_clear) struct age_signer s = { .public = {} };

	if (age_signer_parse(&s, key, e) < 0)
		return -1;
	return age_key_include(signers, s.public, e);
}

static int note_key(struct survey *v, struct fleet_host *h, const char *path,
                    struct err *e)
{
	AUTO(file_wipe) struct buf key = BUF_INIT(BUF_MAX_TEXT);

	if (read_file(h, path, &key, e) < 0)
		return -1;
	if (add_signer_of(&v->signers, &key, e) < 0) {
		(void)err_set(&v->lost, ERR_REFUSED, "the signing key '%.200s' "
		              "is missing or damaged", path);
		return 0;
	}
	v->has_other_key |= v->key.len > 0 &&
	                    strcmp(v->key.data, key.data) != 0;
	return v->key.len > 0 ? 0 : buf_collect(&v->key, key.data, key.len, e);
}

static int note_host(struct survey *v, struct fleet_host *h, struct err *e)
{
	AUTO(file_wipe) struct buf text = BUF_INIT(BUF_MAX_CONFIG);
	AUTO(buf_close) struct buf signers = BUF_INIT(BUF_MAX_TEXT);
	AUTO_YAML struct yaml *file = NULL;
	const struct yaml_node *root;
	bool encrypts;

	if (read_file(h, SETTINGS_FILE, &text, e) < 0 ||
	    yaml_parse(&file, SETTINGS_FILE, text.data, text.len, e) < 0)
		return -1;
	root = yaml_root(file);
	encrypts = location_setting(root, "recipients")[0] != '\0' ||
	           yaml_first(root, "recipients") != NULL;
	v->has_plaintext |= !encrypts;
	v->is_in_use |= encrypts || yaml_first(root, DESTINATION_KEY) != NULL ||
	                yaml_first(root, DESTINATION_KEY_ALIAS) != NULL;
	location_read_signers(root, &signers);
	if (age_signer_add_all(&v->signers, signers.data, e) < 0)
		return -1;
	if (location_setting(root, "signing_key_file")[0] == '\0')
		return 0;
	return note_key(v, h, location_setting(root, "signing_key_file"), e);
}

static int note_hosts(struct survey *v, struct fleet *hosts, struct err *e)
{
	if (hosts == NULL)
		return note_host(v, NULL, e);
	for (size_t i = 0; i < hosts->count; i++)
		if (note_host(v, &hosts->hosts[i], e) < 0)
			return err_wrap(e, "%s", hosts->hosts[i].node->address);
	return 0;
}

/* Returns 1 if the hosts are to sign with `v->key`, and 0 if they do not. */
static int choose_key(struct survey *v, const struct install_flags *f,
                      bool is_new, struct err *e)
{
	if (f->sign == INSTALL_SIGNING_NEW_KEY)
		age_key_clear(&v->signers);
	if (f->sign == INSTALL_SIGNING_NEW_KEY || f->signing_key != NULL)
		file_wipe(&v->key);
	if (f->signing_key != NULL)
		return file_read_secret(f->signing_key, &v->key, e) < 0 ? -1
		                                                        : 1;
	if (v->has_other_key && v->key.len > 0)
		warnx("warning: the hosts had different signing keys; all now "
		      "get that of the first");
	if (v->key.len > 0)
		return 1;
	if (f->sign != INSTALL_SIGNING_AUTO || is_new)
		return age_signer_generate(&v->key, e) < 0 ? -1 : 1;
	if (v->lost.kind == ERR_NONE)
		return 0;
	*e = v->lost;
	return err_hint(e, "add a host that has it to --ssh; or, for all "
	                "hosts, create another key with '--sign on'");
}

int install_signing_decide(struct install_input *in,
                           const struct install_flags *f, struct fleet *hosts,
                           size_t members, struct err *e)
{
	AUTO(survey_clear) struct survey v = { .key = BUF_INIT(BUF_MAX_TEXT) };
	struct daemon_request *r = &in->request;
	/* Nodes that are installed one by one would each get another key. */
	const bool has_all = (hosts != NULL ? hosts->count : 1) >= members;
	bool encrypts;
	int rc;

	r->stops_signing = f->sign == INSTALL_SIGNING_OFF;
	if (r->stops_signing)
		return 0;
	/* Backups that an earlier key has signed stay usable. */
	if (note_hosts(&v, hosts, e) < 0 ||
	    age_signer_add_named(&v.signers, f->identity, e) < 0 ||
	    (!r->new_key &&
	     age_signer_add_named(&v.signers, f->key_file, e) < 0))
		return -1;
	encrypts = r->recipients.len > 0 || !v.has_plaintext;
	rc = choose_key(&v, f, encrypts && has_all && !v.is_in_use, e);
	if (rc == 0 && v.signers.count > 0)
		warnx("warning: the age key names a signer, so it will not "
		      "open these unsigned backups; add a host that signs to "
		      "--ssh, or give '--sign on'");
	else if (rc == 0 && encrypts && !v.is_in_use)
		install_report(f->json, "the backups will not be signed; give "
		               "all etcd hosts with --ssh, and '--sign on'");
	if (rc <= 0)
		return rc;
	if (!encrypts)
		return err_set(e, ERR_USAGE, "only encrypted backups can be "
		               "signed; give --identity or --recipients");
	if (add_signer_of(&v.signers, &v.key, e) < 0)
		return err_wrap(e, "--signing-key");
	age_signer_print_all(&v.signers, &r->signers);
	install_report(f->json, "%s %s", f->dry_run ? "would sign as"
	               : "signing as", r->signers.data);
	return buf_collect(&r->signing_key, v.key.data, v.key.len, e);
}

/* A key file must name the signers, or it would accept forged backups.  The
 * daemons are installed by now, so a failure is only a warning. */
static void record(const char *path, const struct age_keys *signers,
                   const struct install_flags *f)
{
	struct err e = ERR_INIT;
	int rc = -1;

	if (age_identity_is_stream(path))
		(void)err_set(&e, ERR_REFUSED, "it is not a regular file");
	else
		rc = age_signer_record(path, signers, &e);
	if (rc < 0)
		warnx("warning: cannot update the signers in the age key '%s': "
		      "%s", path, ERR_BRIEF(&e));
	else if (rc > 0)
		install_report(f->json, "updated the signers in the age key %s",
		               path);
}

int install_signing_record(const struct install_input *in,
                           const struct install_flags *f, struct err *e)
{
	AUTO(age_key_clear) struct age_keys signers = AGE_KEYS_INIT;
	const struct daemon_request *r = &in->request;
	const struct profile *p = profile_choice.used;
	const char *identity = f->identity, *item;
	char path[PATH_MAX];
	size_t len;

	if (r->signers.len == 0 && !r->stops_signing)
		return 0;
	if (age_signer_add_all(&signers, r->signers.data, e) < 0)
		return -1;
	if (f->key_file != NULL)
		record(f->key_file, &signers, f);
	while (age_identity_next(&identity, path))
		record(path, &signers, f);
	identity = p != NULL ? p->identity : NULL;
	while (identity != NULL && str_list_next(&identity, ",", &item, &len)) {
		str_copy_upto(path, sizeof(path), item, len);
		record(path, &signers, f);
	}
	if (r->stops_signing)
		install_report(f->json, "no copy of the age key may keep a "
		               "line '" AGE_SIGNER_COMMENT "...'");
	else
		install_report(f->json, "every copy of the age key needs the "
		               "line '" AGE_SIGNER_COMMENT "%s', and no other "
		               "signer", r->signers.data);
	return 0;
}
