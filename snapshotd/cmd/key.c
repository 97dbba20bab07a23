/* key.c - `lifeboat key create`. */

#include "util/age/age_signer.h"
#include "util/base/notice.h"
#include "util/cli/cli.h"
#include "util/cli/cli_json.h"
#include "util/files/atomic_file.h"
#include "util/files/file.h"

struct key_flags {
	char *identity, *signing_key_file;
	bool json;
};

static const struct cli_opt opts[] = {
	{ .name = "identity", CLI_PATH_FIELD(key_flags, identity),
	  .letter = 'i', .arg = "FILE",
	  .help = "the age key, which decrypts; keep it off the cluster" },
	{ .name = "signing-key-file", .arg = "FILE",
	  CLI_PATH_FIELD(key_flags, signing_key_file),
	  .help = "the signing key, which every daemon of the cluster needs" },
	{ CLI_JSON(key_flags) },
	{ .name = NULL },
};

static int create_missing(const struct key_flags *f, struct err *e)
{
	AUTO(file_wipe) struct buf age = BUF_INIT(BUF_MAX_LINE);
	AUTO(file_wipe) struct buf pem = BUF_INIT(BUF_MAX_LINE);
	char recipient[AGE_KEY_TEXT];

	if (access(f->identity, F_OK) < 0 &&
	    (age_key_generate(&age, recipient, e) < 0 ||
	     atomic_file_save(f->identity, &age, 0600, false, e) < 0))
		return -1;
	if (access(f->signing_key_file, F_OK) < 0 &&
	    (age_signer_generate(&pem, e) < 0 ||
	     atomic_file_save(f->signing_key_file, &pem, 0600, false, e) < 0))
		return -1;
	return 0;
}

static int print(const char *recipient, const struct age_keys *signers,
                 bool json, struct err *e)
{
	AUTO(buf_close) struct buf list = BUF_INIT(BUF_MAX_TEXT);
	struct buf text = BUF_INIT(BUF_MAX_TEXT);
	struct jsonout o;

	age_signer_print_all(signers, &list);
	if (buf_check(&list, e) < 0)
		return -1;
	if (!json) {
		buf_printf(&text, "recipients: %s\nsigners: %s", recipient,
		           list.data);
		return cli_print(&text, e);
	}
	o = cli_json_begin(&text);
	jsonout_str(&o, "recipients", recipient);
	jsonout_str(&o, "signers", list.data);
	return cli_json_print(&o, e);
}

static int cmd_create(struct cli *cli, struct err *e)
{
	const struct key_flags *f = cli->options;
	AUTO(age_signer_clear) struct age_signer key = { .public = {} };
	AUTO(age_key_clear) struct age_keys recipients = AGE_KEYS_INIT;
	AUTO(age_key_clear) struct age_keys signers = AGE_KEYS_INIT;
	char recipient[AGE_KEY_TEXT];

	if (f->identity == NULL || f->signing_key_file == NULL)
		return err_set(e, ERR_USAGE, "--identity and "
		               "--signing-key-file are required");
	if (create_missing(f, e) < 0 ||
	    age_key_read_public(&recipients, f->identity, e) < 0 ||
	    age_signer_read(&key, f->signing_key_file, e) < 0 ||
	    age_signer_add_named(&signers, f->identity, e) < 0 ||
	    age_key_include(&signers, key.public, e) < 0 ||
	    age_signer_record(f->identity, &signers, e) < 0)
		return -1;
	if (signers.count > 1)
		notice_send(cli_notice, "note: the key file also trusts other "
		            "signers; if one has leaked, delete its line there "
		            "and keep only %s",
		            age_signer_format(key.public, recipient));
	age_key_format(recipients.list[0], recipient);
	return print(recipient, &signers, f->json, e);
}

const struct cli_cmd snapshotd_cmd_key_create = {
	.name = "key create",
	.help = "create the keys that encrypt and sign backups",
	.example = "lifeboat key create -i backup.key --signing-key-file "
	"signing.key",
	.text = "'lifeboat daemon install' creates both keys by itself; use "
	"this command for a daemon that you configure in another way. A file "
	"that exists keeps its key. The signer is added to the age key file, "
	"so commands that get this file refuse unsigned backups. The public "
	"keys are printed as settings for snapshotd.yml.",
	.opts = opts, .size = sizeof(struct key_flags), .run = cmd_create,
};
