/* etcd_config.c - read the settings for etcd from snapshotd.yml. */
#include "restore/conf/etcd_config.h"

#include "backup/source/location.h"
#include "util/formats/yaml.h"

/* Copy a scalar, or a list with commas between its items. */
static void join(const struct yaml_node *n, struct buf *out)
{
	if (n->kind == YAML_SCALAR && !yaml_is_null(n))
		buf_puts(out, n->text);
	for (n = n->kind == YAML_LIST ? n->first : NULL; n != NULL; n = n->next)
		if (n->kind == YAML_SCALAR)
			buf_printf(out, "%s%s", out->len > 0 ? "," : "",
			           n->text);
}

int etcd_config_apply(struct etcd_config *c, const char *path,
                      const struct cli *cli, struct etcd_flags *f,
                      struct err *e)
{
	const struct {
		const char *option, *key;
		char **value;
	} all[ETCD_CONFIG_SETTINGS] = {
		{ "endpoints", "endpoints", &f->endpoints },
		{ "cacert", "cacert", &f->cacert },
		{ "cert", "cert", &f->cert },
		{ "key", "key", &f->key },
		{ "user", "user", &f->user },
		{ "password-file", "password_file", &f->password_file },
	};
	const struct location_options o = { .config = path };
	AUTO_YAML struct yaml *file = NULL;

	if (location_read_config(&o, &file, e) < 0)
		return -1;
	if (file == NULL)
		return 0;
	c->has_host_root = yaml_get(yaml_root(file), "host_root") != NULL;
	for (size_t i = 0; i < ETCD_CONFIG_SETTINGS; i++) {
		const struct yaml_node *n =
			yaml_get(yaml_root(file), all[i].key);

		if (n == NULL || cli_typed(cli, all[i].option) != NULL)
			continue;
		c->texts[i] = (struct buf)BUF_INIT(BUF_MAX_TEXT);
		join(n, &c->texts[i]);
		if (buf_check(&c->texts[i], e) < 0)
			return -1;
		if (c->texts[i].len > 0)
			*all[i].value = c->texts[i].data;
	}
	return 0;
}

void etcd_config_close(struct etcd_config *c)
{
	for (size_t i = 0; i < ETCD_CONFIG_SETTINGS; i++)
		buf_close(&c->texts[i]);
}
