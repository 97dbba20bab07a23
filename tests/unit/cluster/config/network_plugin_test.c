/* network_plugin_test.c - tests of the table of pod networks. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <cmocka.h>

#include "cluster/config/network_plugin.h"
#include "cluster/plan/default_addons.h"

static void read_config(struct config *c, const char *text)
{
	struct err e = ERR_INIT;

	*c = (struct config)CONFIG_INIT;
	if (yaml_parse(&c->file, "x.yml", text, strlen(text), &e) < 0)
		fail_msg("%s", e.text);
}

/* Return the installer of the network in `text`, or -1 if it names none. */
static int installer_of(const char *text)
{
	const struct network_plugin *n;
	struct config c;
	int who;

	read_config(&c, text);
	n = network_plugin_of(&c);
	who = n == NULL ? -1 : (int)n->installer;
	if (n != NULL)
		assert_true(network_plugin_is(&c, n->installer));
	config_clear(&c);
	return who;
}

static void the_plugin_selects_the_installer(void **)
{
	assert_int_equal(installer_of("network: {plugin: routes}"),
	                 NETWORK_PLUGIN_ON_HOSTS);
	assert_int_equal(installer_of("network: {plugin: flannel}"),
	                 NETWORK_PLUGIN_WITH_ADDONS);
	assert_int_equal(installer_of("network: {plugin: canal}"),
	                 NETWORK_PLUGIN_UPSTREAM);
	assert_int_equal(installer_of("network: {plugin: none}"),
	                 NETWORK_PLUGIN_BY_USER);
	/* RKE's default, canal, is not installed unless it is named. */
	assert_int_equal(installer_of("network: {plugin: ''}"), -1);
	assert_int_equal(installer_of("a: b"), -1);
}

/* Check for each network whether it has a built-in manifest. */
static void addon_networks_have_manifests(void **)
{
	char names[NETWORK_PLUGIN_NAMES], text[60];

	network_plugin_names(names);
	for (char *at = names, *name; (name = strsep(&at, " ")) != NULL;) {
		bool has = false;

		for (size_t i = 0; i < DEFAULT_ADDONS_COUNT; i++) {
			const char *of = default_addons_all[i].network;

			has = has || (of != NULL && strcmp(of, name) == 0);
		}
		(void)snprintf(text, sizeof(text), "network: {plugin: %s}",
		               name);
		assert_int_equal(installer_of(text) ==
		                 NETWORK_PLUGIN_WITH_ADDONS, has);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_plugin_selects_the_installer),
		cmocka_unit_test(addon_networks_have_manifests),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
