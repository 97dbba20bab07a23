/* node_facts.c - report whether a host is empty, and its name and addresses. */
#include <arpa/inet.h>
#include <ifaddrs.h>
#include <net/if.h>

#include "agent/node/node_setup.h"
#include "agent/node/unmanaged_pod.h"
#include "agent/system/host_ns.h"
#include "cluster/plan/node_collect.h"
#include "util/base/str.h"
#include "util/files/file.h"
#include "util/formats/json.h"

static const void *bytes_of(const struct sockaddr *a, int family)
{
	const struct sockaddr_in *v4 = (const void *)a;
	const struct sockaddr_in6 *v6 = (const void *)a;

	return family == AF_INET ? (const void *)&v4->sin_addr : &v6->sin6_addr;
}

static void put_address(struct jsonout *o, const struct ifaddrs *one)
{
	const int family = one->ifa_addr->sa_family;
	const unsigned char *mask = bytes_of(one->ifa_netmask, family);
	const unsigned char *own = bytes_of(one->ifa_addr, family);
	char text[INET6_ADDRSTRLEN];
	int prefix = 0;

	if (inet_ntop(family, own, text, sizeof(text)) == NULL)
		return;
	/* Loopback and link-local addresses cannot be advertised. */
	if (family == AF_INET
	    ? own[0] == 127 || (own[0] == 169 && own[1] == 254)
	    : own[0] == 0 || own[0] == 0xfe)
		return;
	for (int i = 0; i < (family == AF_INET ? 4 : 16); i++)
		prefix += __builtin_popcount(mask[i]);
	jsonout_object(o, NULL);
	jsonout_str(o, "address", text);
	jsonout_i64(o, "prefix", prefix);
	jsonout_end(o);
}

static bool is_for_containers(const char *interface)
{
	static const char *const prefixes[] = {
		"cilium_", "cni", "docker", "flannel", "kube-", "nodelocaldns",
		"tunl0", "vxlan.calico", "weave", "wireguard.cali",
	};

	for (size_t i = 0; i < COUNT(prefixes); i++)
		if (str_has_prefix(interface, prefixes[i]))
			return true;
	return false;
}

static int put_addresses(struct jsonout *o, struct err *e)
{
	struct ifaddrs *all;

	if (getifaddrs(&all) < 0)
		return err_sys(e, "cannot list the host's addresses");
	jsonout_list(o, "addresses");
	for (const struct ifaddrs *a = all; a != NULL; a = a->ifa_next)
		if (a->ifa_addr != NULL && a->ifa_netmask != NULL &&
		    (a->ifa_flags & IFF_RUNNING) != 0 &&
		    !is_for_containers(a->ifa_name))
			put_address(o, a);
	jsonout_end(o);
	freeifaddrs(all);
	return 0;
}

int node_facts_put_record(struct jsonout *o, struct err *e)
{
	const bool committed = host_ns_has(NODE_SETUP_COMMITTED);
	const char *path = committed ? NODE_SETUP_COMMITTED : NODE_SETUP_BEGUN;
	AUTO(buf_close) struct buf text = BUF_INIT(BUF_MAX_TEXT);
	AUTO_JSON struct json *record = NULL;
	char member[PATH_MAX];

	if (host_ns_has(NODE_SETUP_REHEARSAL))
		jsonout_bool(o, "rehearsal", true);
	if (!host_ns_has(path))
		return 0;
	if (file_read(path, &text, e) < 0)
		return -1;
	if (json_parse_buf(&record, &text, e) < 0) {
		(void)err_wrap(e, "'%s'", path);
		return err_hint(e, "it records an unfinished 'restore rebuild' "
		                "or 'member replace'; if this node has served "
		                "the cluster since, move the file away");
	}
	(void)snprintf(member, sizeof(member), "%s/member",
	               json_text_at(record, "dataDir"));
	jsonout_raw(o, "record", text.data);
	jsonout_bool(o, "committed", committed);
	jsonout_bool(o, "hasData", host_ns_has(member));
	return 0;
}

int node_facts_put_ca(struct jsonout *o, const char *key, struct err *e)
{
	static const char path[] = KUBEADM_PKI "ca.crt";
	AUTO(buf_close) struct buf text = BUF_INIT(BUF_MAX_TEXT);
	int rc = host_ns_has(path) ? file_read(path, &text, e) : 0;

	if (rc == 0 && text.len > 0)
		jsonout_str(o, key, text.data);
	return rc;
}

static int put_control_plane(struct jsonout *o, struct err *e)
{
	AUTO(launch_clear) struct launch l = LAUNCH_INIT;
	struct distro_etcd etcd;
	char path[PATH_MAX];
	int found;

	for (size_t i = 0; node_inspect_pods[i] != NULL; i++)
		if (unmanaged_pod_manifest(node_inspect_pods[i], path)) {
			jsonout_str(o, "controlPlane", path);
			return 0;
		}
	found = distro_find_launch("/", &etcd, &l, e);
	if (found == 1)
		jsonout_str(o, "controlPlane", etcd.source);
	return found < 0 ? -1 : 0;
}

int node_facts_put(struct jsonout *o, struct err *e)
{
	char name[256] = "";

	if (gethostname(name, sizeof(name) - 1) < 0)
		return err_sys(e, "cannot read the host name");
	for (char *c = name; *c != '\0'; c++)
		*c = (char)tolower((unsigned char)*c);
	jsonout_object(o, NULL);
	jsonout_str(o, "hostname", name);
	jsonout_bool(o, "kubelet", host_ns_has(KUBEADM_DIR "kubelet.conf"));
	if (put_addresses(o, e) < 0 || put_control_plane(o, e) < 0 ||
	    node_facts_put_ca(o, "clusterCa", e) < 0 ||
	    node_facts_put_record(o, e) < 0)
		return -1;
	jsonout_end(o);
	return 0;
}

int node_facts_hint_files(struct err *e)
{
	AUTO(node_collect_clear) struct node_collect c = NODE_COLLECT_INIT;
	struct err why = ERR_INIT;      /* `e` is the error to report */

	if (node_collect_run("", &c, &why) < 0 || c.missing.count == 0)
		return -1;
	return err_hint(e, "'%.200s' is missing or invalid: "
	                NODE_INSPECT_RESTORE_HINT, c.missing.list[0]);
}
