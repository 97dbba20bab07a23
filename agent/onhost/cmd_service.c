/* cmd_service.c - the "service" command: the operations of service_manager.h
 * on a host without Docker. */
#include "agent/onhost/commands.h"

#include "agent/service/service_dir.h"
#include "agent/service/service_runner.h"
#include "agent/system/host_ns.h"
#include "util/files/file.h"
#include "util/files/lock.h"
#include "util/formats/jsonout.h"

#define STAGED "/stage/" SERVICE_SPEC_FILE

struct request {
	const char *runtime, *name;
	char **args;                    /* those after the name */
	struct service_spec spec;       /* if the verb needs it */
};

static const struct service_runner *runner_of(const struct request *r)
{
	return r->spec.kind == SERVICE_SPEC_POD ? &service_runner_pod
	       : &service_runner_unit;
}

static unsigned number(const char *text)
{
	return (unsigned)strtoul(text, NULL, 10);
}

/* ---- queries ---- */

static int list(const struct request *, struct err *e)
{
	AUTO(buf_close) struct buf text = BUF_INIT(BUF_MAX_TEXT);
	struct jsonout o = JSONOUT_INIT(&text, 0);
	AUTO(strvec_clear) struct strvec names = STRVEC_INIT;

	if (service_dir_list(&names, e) < 0)
		return -1;
	jsonout_list(&o, NULL);
	for (size_t i = 0; i < names.count; i++) {
		if (!service_dir_exists(names.list[i]))
			continue;
		jsonout_object(&o, NULL);
		jsonout_str(&o, "name", names.list[i]);
		if (service_dir_is_temporary(names.list[i]))
			jsonout_bool(&o, "lease", true);
		jsonout_end(&o);
	}
	jsonout_end(&o);
	return cmd_print(&text, e);
}

static int describe(const struct request *r, struct err *e)
{
	AUTO(buf_close) struct buf text = BUF_INIT(BUF_MAX_RPC);
	AUTO(buf_close) struct buf spec = BUF_INIT(BUF_MAX_TEXT);
	struct jsonout o = JSONOUT_INIT(&text, 0);
	struct service_spec_status status = { .enabled = false };
	struct service_state state = { .running = false };

	if (r->spec.kind != SERVICE_SPEC_FILES &&
	    runner_of(r)->status(&r->spec, &status, &state, e) < 0)
		return -1;
	service_spec_print(&r->spec, &spec);
	jsonout_object(&o, NULL);
	jsonout_bool(&o, "running", state.running);
	jsonout_bool(&o, "outOfMemory", state.out_of_memory);
	jsonout_i64(&o, "exitCode", state.exit_code);
	jsonout_u64(&o, "restarts", state.restarts);
	jsonout_bool(&o, "enabled", status.enabled);
	jsonout_bool(&o, "edited", status.edited);
	jsonout_raw(&o, "spec", spec.failed ? "null" : spec.data);
	jsonout_end(&o);
	text.failed |= spec.failed;
	return cmd_print(&text, e);
}

static int logs(const struct request *r, struct err *e)
{
	AUTO(buf_close) struct buf log = BUF_INIT(BUF_MAX_RPC / 2);
	unsigned lines = number(r->args[0]);
	int rc = runner_of(r)->log(&r->spec, strcmp(r->args[1], "all") == 0,
	                           &log, e);
	size_t at = log.len > 0 ? log.len - 1 : 0;

	while (at > 0 && (log.data[at - 1] != '\n' || --lines > 0))
		at--;
	if (rc == 0 && log.len > 0)
		(void)fputs(log.data + at, stdout);
	return rc;
}

/* ---- creating and removing ---- */

/* This works without the definition, which may be missing or damaged. */
static int uninstall(const char *name, struct err *e)
{
	if (service_runner_unit.uninstall(name, e) < 0)
		return -1;
	return service_runner_pod.uninstall(name, e);
}

static int remove_named(const char *runtime, const char *name, struct err *e)
{
	if (uninstall(name, e) < 0)
		return -1;
	return service_dir_remove(runtime, name, e);
}

static int remove_one(const struct request *r, struct err *e)
{
	return remove_named(r->runtime, r->name, e);
}

/* Remove what an interrupted run left under a name that is to be used. */
static int claim(const char *runtime, const char *name, struct err *e)
{
	if (service_dir_exists(name))
		return err_set(e, ERR_REFUSED, "the service %s already exists",
		               name);
	return remove_named(runtime, name, e);
}

static int create(const struct request *r, struct err *e)
{
	struct err ignored = ERR_INIT;
	int rc = 0;

	if (claim(r->runtime, r->name, e) < 0)
		return -1;
	if (r->spec.kind == SERVICE_SPEC_TEMPORARY)
		rc = service_dir_tie_to_run(r->runtime, r->name, r->args[0], e);
	if (rc == 0)
		rc = service_dir_create(r->runtime, &r->spec, e);
	if (rc == 0 && r->spec.c.runs)
		rc = runner_of(r)->enable(&r->spec, true, e);
	/* If this fails too, the next attempt removes the rest. */
	if (rc < 0)
		(void)!remove_one(r, &ignored);
	return rc;
}

/* The service is stopped and disabled afterwards. claim() ensures that the new
 * name replaces no service. */
static int set_name(const struct request *r, struct err *e)
{
	const char *to = r->args[0];

	if (service_spec_check_name(to, e) < 0 ||
	    claim(r->runtime, to, e) < 0 || uninstall(r->name, e) < 0)
		return -1;
	return host_ns_move(service_dir_entry(r->name, "").text,
	                    service_dir_entry(to, "").text, e);
}

static int sweep(const struct request *r, struct err *e)
{
	AUTO(strvec_clear) struct strvec names = STRVEC_INIT;
	int rc = service_dir_list(&names, e);

	for (size_t i = 0; rc == 0 && i < names.count; i++) {
		const char *name = names.list[i];

		if (service_dir_is_temporary(name) && !lock_is_held(
			    service_dir_entry(name, SERVICE_DIR_LEASE).text))
			rc = remove_named(r->runtime, name, e);
	}
	return rc;
}

/* ---- starting and stopping ---- */

static int enable(const struct request *r, struct err *e)
{
	return runner_of(r)->enable(&r->spec, true, e);
}

static int disable(const struct request *r, struct err *e)
{
	return runner_of(r)->enable(&r->spec, false, e);
}

static int start(const struct request *r, struct err *e)
{
	return runner_of(r)->start(&r->spec, e);
}

static int stop(const struct request *r, struct err *e)
{
	return runner_of(r)->stop(r->name, number(r->args[0]), e);
}

static int reload(const struct request *r, struct err *e)
{
	return runner_of(r)->reload(&r->spec, e);
}

/* ---- dispatch ---- */

/* RUNNABLE_SPEC is a stored one that has a program. */
enum source { NO_SPEC, STAGED_SPEC, STORED_SPEC, RUNNABLE_SPEC };

static const struct verb {
	const char *name;
	int args;                       /* including the service's name */
	enum source spec;
	int (*run)(const struct request *r, struct err *e);
} verbs[] = {
	{ "list", 0, NO_SPEC, list }, { "sweep", 0, NO_SPEC, sweep },
	{ "remove", 1, NO_SPEC, remove_one },
	{ "create", 2, STAGED_SPEC, create },
	{ "read", 1, STORED_SPEC, describe }, { "logs", 3, STORED_SPEC, logs },
	{ "enable", 1, RUNNABLE_SPEC, enable },
	{ "disable", 1, STORED_SPEC, disable },
	{ "start", 1, RUNNABLE_SPEC, start }, { "stop", 2, STORED_SPEC, stop },
	{ "reload", 1, STORED_SPEC, reload },
	{ "rename", 2, STORED_SPEC, set_name },
};

static int read_staged(struct request *r, struct err *e)
{
	AUTO(buf_close) struct buf text = BUF_INIT(BUF_MAX_TEXT);

	if (file_read(STAGED, &text, e) < 0)
		return -1;
	return service_spec_parse(&r->spec, r->name, &text, e);
}

static int run_verb(const struct verb *v, struct request *r, struct err *e)
{
	if ((v->args > 0 && service_spec_check_name(r->name, e) < 0) ||
	    (v->spec == STAGED_SPEC && read_staged(r, e) < 0) ||
	    host_ns_enter(e) < 0 ||
	    (v->spec >= STORED_SPEC &&
	     service_dir_read(r->name, &r->spec, e) < 0))
		return -1;
	if (v->spec == RUNNABLE_SPEC && r->spec.kind == SERVICE_SPEC_FILES)
		return err_set(e, ERR_REFUSED, "%s only provides files",
		               r->name);
	if (v->run(r, e) == 0)
		return 0;
	/* To the caller, ERR_MISSING means that the service does not exist. */
	if (e->kind == ERR_MISSING)
		(void)err_reclassify(e, ERR_REMOTE);
	return -1;
}

int cmd_service_run(int argc, char **argv, struct err *e)
{
	for (size_t i = 0; i < COUNT(verbs); i++)
		if (argc == 2 + verbs[i].args &&
		    strcmp(argv[1], verbs[i].name) == 0) {
			struct request r = {
				.runtime = argv[0], .name = argv[2],
				.args = argv + 3, .spec = SERVICE_SPEC_INIT,
			};
			int rc = run_verb(&verbs[i], &r, e);

			service_spec_clear(&r.spec);
			return rc;
		}
	return err_set(e, ERR_USAGE,
	               "unknown service subcommand or wrong arguments");
}
