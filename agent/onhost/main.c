/* main.c - lifeboat-onhost, the agent that runs on cluster hosts. It is shipped
 * in the image that Lifeboat builds, and is not meant to be run by hand. */

#include <openssl/crypto.h>

#include "agent/onhost/commands.h"
#include "agent/system/host_ns.h"

int main(int argc, char **argv)
{
	static const struct {
		const char *name;
		int (*run)(int argc, char **argv, struct err *e);
	} cmds[] = {
		{ "ask", cmd_etcd_digest_run }, { "clean", cmd_remove_run },
		{ "find", cmd_read_find }, { "holder", cmd_lock_holder },
		{ "lease", cmd_lock_lease }, { "lock", cmd_lock_cluster },
		{ "orphans", cmd_lock_orphans }, { "read", cmd_read_run },
		{ "serve", cmd_serve_run }, { "node", cmd_node_run },
		{ "uninstall", cmd_remove_uninstall },
		{ "unmanaged", cmd_unmanaged_run },
		{ "custom", cmd_custom_files_run },
		{ "backups", cmd_backups_run }, { "certs", cmd_certs_run },
		{ "hold", cmd_lock_run }, { "host", host_ns_run },
		{ "image", cmd_image_run }, { "service", cmd_service_run },
		{ "install", cmd_install_run }, { "kubeadm", cmd_kubeadm_run },
		{ "listen", cmd_ports_listen }, { "look", cmd_facts_run },
		{ "reach", cmd_ports_reach }, { "swap", cmd_swap_run },
		{ "find-api", cmd_ports_find_api },
		{ "health", cmd_health_run },
	};
	struct err e = ERR_INIT;

	/* The host's configuration is for its own OpenSSL, not the bundle's. */
	(void)OPENSSL_init_crypto(OPENSSL_INIT_NO_LOAD_CONFIG, NULL);
	for (size_t i = 0; argc > 1 && i < COUNT(cmds); i++)
		if (strcmp(argv[1], cmds[i].name) == 0) {
			if (cmds[i].run(argc - 2, argv + 2, &e) == 0)
				return 0;
			return err_export(&e, STDERR_FILENO);
		}
	(void)fprintf(stderr, "this is an internal helper of lifeboat\n");
	return 2;
}
