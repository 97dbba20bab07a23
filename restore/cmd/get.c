/* get.c - `get`: print objects from a snapshot. */

#include "backup/datadir/database_open.h"
#include "backup/query/selector_filter.h"
#include "restore/cmd/commands.h"
#include "restore/conf/query_flags.h"
#include "restore/objects/object_export.h"
#include "restore/objects/query_args.h"
#include "restore/objects/query_each.h"
#include "util/files/file.h"
#include "util/formats/json_edit.h"

enum { OUTPUT_YAML, OUTPUT_RAW, OUTPUT_JSON, OUTPUT_NAME, OUTPUT_WIDE };
static const char *const outputs[] = {
	"yaml", "raw", "json", "name", "wide", NULL,
};

struct get_flags {
	struct query_flags query;
	char *for_version;
	int output;
	bool no_headers;
};

static const struct cli_opt opts[] = {
	{ .name = "output", CLI_FIELD(get_flags, output), .letter = 'o',
	  .dflt = "yaml", .arg = "FORMAT", .choices = outputs,
	  .help = "output format; raw is the value as stored in etcd, and wide "
	  "the table of 'lifeboat ls'" },
	{ .name = "no-headers", CLI_FIELD(get_flags, no_headers),
	  .help = "omit the first line of the table" },
	{ QUERY_FLAGS_FOR_VERSION(get_flags) },
	{ CLI_GROUP(query_flags, get_flags, query) },
	{ .name = NULL },
};

struct query {
	const struct get_flags *f;
	const struct query_flags *s;
	struct selector pick;
	struct database d;
	struct object_export out;
	size_t printed;
};

/* Without a namespace or -A, use the only object with that name or, like
 * kubectl, the one in 'default'. */
static int choose_namespace(struct query *j, struct err *e)
{
	struct resource_key first = { .name = "" }, n;
	bool has_default = false;
	struct record r;
	size_t others = 0;

	for (size_t i = 0; i < j->d.view.count; i++) {
		keyspace_get(&j->d.view, i, &r);
		if (!selector_has(&j->pick, &r, &n))
			continue;
		if (strcmp(n.space, "default") == 0)
			has_default = true;
		else if (others++ == 0)
			first = n;
	}
	if (has_default)
		j->pick.space = "default";
	if (has_default && others > 0)
		notice_send(print_notice, "warning: using the namespace "
		            "'default'; -A also prints the object in '%s'",
		            first.space);
	if (has_default || others < 2)
		return 0;
	return err_set(e, ERR_USAGE, "%zu namespaces have a %s '%s', including "
	               "'%s': select one with --namespace, or all with -A",
	               others, j->pick.word, j->pick.name, first.space);
}

static int print_json(const struct json *parsed, struct err *e)
{
	AUTO(file_wipe) struct buf text = BUF_INIT(BUF_MAX_RPC);

	json_print(parsed, &text, true);
	if (buf_check(&text, e) < 0)
		return -1;
	(void)printf("%s\n", text.data);
	return 0;
}

/* Omit server-set fields other than the status, so that the output applies to
 * the object that exists now. */
static bool is_server_field(const char *owner, const char *key)
{
	return strcmp(key, "status") != 0 && object_is_server_field(owner, key);
}

static int print_object(struct query *j, const struct record *r, struct err *e)
{
	AUTO(object_export_free) struct document one = DOCUMENT_INIT;
	struct object_export_text text;

	if (object_export_read(&j->out, r, &one, e) < 0)
		return -1;
	if (j->f->output == OUTPUT_JSON) {
		const int rc = print_json(one.json, e);

		object_export_report_unknown(&j->out, &one, NULL);
		return rc;
	}
	if (object_export_convert(&j->out, &one, e) < 0)
		return -1;
	json_edit_prune(one.json, "", is_server_field);
	object_export_format(&j->out, one.json, &text);
	if (object_export_write(&j->out, &text, e) < 0)
		return -1;
	object_export_report_unknown(&j->out, &one, is_server_field);
	return 0;
}

static bool is_secret(const struct record *r)
{
	struct resource_key n;

	return resource_key_parse(&n, r->key, r->key_len) &&
	       strcmp(n.resource, "secrets") == 0;
}

static int print_one(struct query *j, const struct record *r, struct err *e)
{
	int rc = 0;

	if (j->f->output != OUTPUT_RAW)
		rc = print_object(j, r, e);
	else if (!j->s->show_secrets && is_secret(r))
		rc = err_set(e, ERR_REFUSED,
		             "printing a raw Secret requires --show-secrets");
	else if (fwrite(r->value, 1, r->value_len, stdout) != r->value_len)
		rc = err_sys(e, "cannot write");
	j->printed++;
	if (rc == 0 || e->kind == ERR_SYS)
		return rc;
	if (j->f->output != OUTPUT_RAW && selector_is_plain_key(r))
		(void)err_hint(e, "--output raw prints the stored value");
	object_export_fail(&j->out, r, e);
	*e = (struct err)ERR_INIT;
	return 0;
}

static int print_all(struct query *j, struct err *e)
{
	struct resource_key n;
	struct record r;

	if (j->pick.name != NULL && j->pick.space == NULL &&
	    !j->s->all_namespaces && !j->pick.has_keys &&
	    choose_namespace(j, e) < 0)
		return -1;
	for (size_t i = 0; i < j->d.view.count; i++) {
		keyspace_get(&j->d.view, i, &r);
		if (selector_has(&j->pick, &r, &n) &&
		    object_export_has_labels(&j->out, &r, j->s->labels) &&
		    print_one(j, &r, e) < 0)
			return -1;
	}
	return 0;
}

static int check_object(const struct query_args *q, struct err *e)
{
	const char *key = query_args_possible_key(q);

	if (q->argc > 0)
		return 0;
	if (key != NULL)
		return err_set(e, ERR_USAGE, "'get' needs a snapshot before "
		               "the key: 'lifeboat get latest %s'", key);
	return err_set(e, ERR_USAGE, "'get' needs an object: KIND/NAME or "
	               "/KEY");
}

static int run(struct query *j, struct query_args *q, struct err *e)
{
	const struct query_flags *s = j->s;
	struct keyspace_options o = { .prefix = NULL };

	if (query_args_select(q, &j->pick, e) < 0)
		return -1;
	j->pick.accepts_keys = true;
	if (check_object(q, e) < 0 || query_args_locate(q, e) < 0)
		return -1;
	o.revision = s->target.revision;
	/* For YAML, other keys are needed to detect the Kubernetes version. */
	o.filter = selector_filter_for(&j->pick, SELECTOR_FILTER_VERSION);
	if (j->f->output != OUTPUT_YAML || j->f->for_version != NULL) {
		o.prefix = j->pick.prefix;
		o.filter = selector_filter_for(&j->pick,
		                               SELECTOR_FILTER_MATCHES);
	}
	j->d.in.identity = s->backups.identity;
	j->d.in.target = s->target;
	j->out.secrets = s->show_secrets;
	if (object_export_open(&j->out, s, j->f->for_version, e) < 0 ||
	    database_open(&j->d, q->refs, &o, print_notice, e) < 0 ||
	    database_check(&j->d, e) < 0 ||
	    etcd_prefix_restrict(query_args_prefix(q, &j->pick), &j->d.view,
	                         e) < 0 ||
	    secret_keys_load(&j->out.keys, &j->d, NULL, e) < 0 ||
	    secret_keys_learn(&j->out.keys, &j->pick, &j->d.view, e) < 0)
		return -1;
	object_export_for(&j->out, &j->d.view);
	if (print_all(j, e) < 0 || database_done(&j->d, e) < 0 ||
	    object_export_check(&j->out, e) < 0)
		return -1;
	return j->printed > 0 ? 0 : query_args_none(q, &j->pick, &j->d.view, e);
}

static int get(const struct query_flags *given, int argc, char **argv,
               void *arg)
{
	struct query_args q;
	struct query j = {
		.f = arg, .s = &q.s, .d = DATABASE_INIT,
		.out = OBJECT_EXPORT_INIT,
	};
	struct err e = ERR_INIT;
	int rc;

	query_args_split(&q, given, 1, argc, argv);
	rc = run(&j, &q, &e);
	object_export_warn(&j.out);
	database_close(&j.d);
	object_export_close(&j.out);
	return query_args_finish(&q, rc, &e);
}

static int cmd_get(struct cli *cli, struct err *e)
{
	struct get_flags *f = cli->options;

	if (f->query.json)
		f->output = OUTPUT_JSON;
	if (f->output == OUTPUT_NAME || f->output == OUTPUT_WIDE)
		return ls_print(&f->query, f->output == OUTPUT_NAME,
		                f->no_headers, e);
	return query_each_run(&f->query, cli->n_args, cli->args, get, f, e);
}

const struct cli_cmd restore_cmd_get = {
	.name = "get", .args = "[SNAPSHOT] KIND/NAME...|/KEY", .min_args = 1,
	.max_args = -1, .reads_backups = true,
	.help = "print objects from a snapshot",
	.example = "lifeboat get configmap/settings -n shop --at 14:30",
	.text = "Objects are printed as YAML without uid and managedFields, so "
	"that 'kubectl apply' accepts them even if the object has been "
	"recreated. '-o json' prints all fields.",
	.opts = opts, .size = sizeof(struct get_flags), .run = cmd_get,
};
