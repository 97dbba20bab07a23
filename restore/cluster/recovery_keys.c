/* recovery_keys.c - check that the API servers can decrypt the data that a
 * cluster restore would give them. */

#include "backup/keys/key_check.h"
#include "restore/cluster/recovery.h"

struct inspection {
	const struct recovery *r;
	const struct db_check_summary *sum;
	int fd;
	struct database data;           /* opened on first use */
	bool opened;
	struct key_set keys;
};

/* Lifeboat never overwrites an operator's own encryption configuration. */
static void hint_at_keys(const struct recovery *r, struct err *e)
{
	const struct state_file *f =
		state_custom_files_encryption(&r->session.state.files);

	if (r->session.c.unmanaged)
		(void)err_hint(e, "add it on each control plane node; "
		               "'lifeboat snapshot extract' extracts the keys "
		               "that a snapshot has saved");
	else if (f != NULL && r->command != RECOVERY_REBUILD)
		(void)err_hint(e, "add it to %s on each control plane node and "
		               "run 'lifeboat cluster up'", f->path);
	else if (config_find(&r->session.c, "services.kube-api."
	                     "secrets_encryption_config.custom_config") != NULL)
		(void)err_hint(e, "add it to custom_config in cluster.yml%s",
		               r->command == RECOVERY_REBUILD ? ""
		               : " and run 'lifeboat cluster up'");
	else
		(void)err_hint(e, "move the state file away, then run "
		               "'lifeboat cert recover' on a snapshot that has "
		               "the key");
}

/* The members' own data is no less readable after the restore, and a resumed
 * restore was accepted when it began. With a cluster.yml, --other-cluster
 * accepts all keys that differ from those of the state. */
static bool only_warns(const struct recovery *r)
{
	return r->accept_missing_keys || r->own_data ||
	       (r->other_cluster && !r->session.c.unmanaged) ||
	       r->task == RECOVERY_RESUME || r->task == RECOVERY_RESUME_REST;
}

static int check(struct inspection *x, struct err *e)
{
	struct key_check c = { .keys = &x->keys };
	enum key_check_result result;
	char text[KEY_CHECK_TEXT];

	if (!key_check_is_needed(&x->keys, x->sum))
		return 0;
	if (!x->opened && key_check_open(&x->data, x->fd, e) < 0)
		return -1;
	x->opened = true;
	if (key_check_view(&c, &x->data.view, e) < 0)
		return -1;
	result = key_check_describe(&c, text);
	if (result == KEY_CHECK_FAILED && !only_warns(x->r)) {
		(void)err_set(e, ERR_REFUSED, "%s", text);
		hint_at_keys(x->r, e);
		if (x->r->command == RECOVERY_DRILL)
			return -1;
		return err_hint(e, "if the key is lost, pass "
		                "--accept-missing-keys");
	}
	if (result == KEY_CHECK_FAILED || result == KEY_CHECK_UNKNOWN)
		reporter_warn(&x->r->session.events, "Secrets", "%s", text);
	return 0;
}

/* Each API server has its own file. */
static int check_hosts(struct inspection *x, struct err *e)
{
	const struct config *c = &x->r->session.c;

	if (config_count(c, CONFIG_CONTROL) == 0) {
		key_set_unknown(&x->keys, "no host runs an API server");
		return check(x, e);
	}
	for (size_t i = 0; i < c->count; i++) {
		const struct json *api =
			json_find(x->r->unmanaged.check.surveys[i], "api");
		const char *path = json_text_at(api, "encryptionPath");
		const char *text = json_text_at(api, "encryption");

		if (api == NULL)
			continue;
		key_set_init(&x->keys, "%s on %s", path[0] != '\0' ? path
		             : "the API server's configuration",
		             c->nodes[i].address);
		key_set_unknown(&x->keys, json_text_at(api, "encryptionError"));
		if (text[0] != '\0')
			key_set_from_text(&x->keys, text, strlen(text));
		if (check(x, e) < 0)
			return -1;
	}
	return 0;
}

int recovery_keys_check(const struct recovery *r, int fd,
                        const struct db_check_summary *sum, struct err *e)
{
	const struct session *s = &r->session;
	struct inspection x = {
		.r = r, .sum = sum, .fd = fd, .data = DATABASE_INIT,
	};
	int rc;

	if (s->c.unmanaged) {
		rc = check_hosts(&x, e);
	} else {
		key_set_init(&x.keys, "the state of '%s'", s->file);
		key_set_from_cluster(&x.keys, state_encryption(&s->state),
			state_custom_files_encryption(&s->state.files) != NULL,
			yaml_root(s->c.file));
		rc = check(&x, e);
	}
	key_set_clear(&x.keys);
	database_close(&x.data);
	return rc;
}
