/* rancher_server.c - applies the configuration rules of k3s and RKE2. */
#include "db/distro/rancher_server.h"

#include "db/distro/launch_read.h"
#include "util/base/str.h"

void rancher_server_init(struct rancher_server *s, const char *program)
{
	const bool is_k3s = strcmp(program, "k3s") == 0;

	*s = (struct rancher_server){
		.program = program, .service = is_k3s ? "k3s" : "rke2-server",
		.env_prefix = is_k3s ? "K3S_" : "RKE2_",
	};
	(void)snprintf(s->config, PATH_MAX, "/etc/rancher/%s/config.yaml",
	               program);
	(void)snprintf(s->data_dir, PATH_MAX, "/var/lib/rancher/%s", program);
}

static bool apply(char out[PATH_MAX], const char *value)
{
	if (value == NULL || value[0] == '\0')
		return false;
	(void)snprintf(out, PATH_MAX, "%s", value);
	return true;
}

static const char *variable(const struct rancher_server *s, const char *suffix)
{
	char name[32];

	(void)snprintf(name, sizeof(name), "%s%s", s->env_prefix, suffix);
	return strvec_get(&s->unit.env, name);
}

/* A -c before the subcommand belongs to a wrapper, such as a shell. */
static const char *config_flag(const struct strvec *args)
{
	bool is_server = false;

	for (size_t i = 0; i < args->count; i++) {
		const char *word = args->list[i];

		if (!is_server)
			is_server = strcmp(word, "server") == 0;
		else if (strcmp(word, "--config") == 0 ||
		         strcmp(word, "-c") == 0)
			return args->list[i + 1];
		else if (str_has_prefix(word, "--config=") ||
		         str_has_prefix(word, "-c="))
			return strchr(word, '=') + 1;
	}
	return NULL;
}

static void apply_data_dir(struct rancher_server *s, const struct launch *l)
{
	if (!apply(s->data_dir, launch_flag(l, "data-dir")))
		(void)apply(s->data_dir, launch_flag(l, "d"));
}

int rancher_server_read(struct rancher_server *s, const char *root,
                        struct err *e)
{
	AUTO(launch_clear) struct launch files = LAUNCH_INIT;
	char unit[PATH_MAX];
	int found = launch_read_unit(&s->unit, root, s->service, unit, e);

	if (found < 0 || launch_check(&s->unit, e) < 0)
		return -1;
	s->is_config_from_env = apply(s->config, variable(s, "CONFIG_FILE"));
	if (!s->is_config_from_env)
		(void)apply(s->config, config_flag(&s->unit.args));
	if (launch_read_yaml_all(&files, root, s->config, e) < 0 ||
	    launch_check(&files, e) < 0)
		found = -1;
	(void)apply(s->data_dir, variable(s, "DATA_DIR"));
	apply_data_dir(s, &files);
	apply_data_dir(s, &s->unit);
	return found;
}
