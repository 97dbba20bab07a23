/* schema.c - the table of all cluster.yml keys and their types. */
#include "cluster/config/schema.h"

#include "cluster/config/object_store.h"
#include "util/base/suggest.h"

/* A suffix gives the type of a key: "#" number, "?" boolean, "[]" list, "{}"
 * map with arbitrary keys, "*" any value, and none for a string. ":NAME" refers
 * to the map that defines the nested keys. */
#define TEXT(key) #key " "
#define SWITCH(key) #key "? "

static const struct {
	const char *map, *keys;
} maps[] = {
	{ "cluster",
	  "nodes[]:node services:services network:network "
	  "authentication:authentication addons system_images:images "
	  "ssh_key_path authorization:authorization "
	  "ignore_docker_version? addons_include[] ssh_agent_auth? "
	  "kubernetes_version private_registries[]:registry "
	  "ingress:ingress cluster_name cloud_provider:cloud "
	  "prefix_path addon_job_timeout# bastion_host:bastion "
	  "monitoring:monitoring ssh_cert_path restore:restore "
	  "rotate_certificates:rotate dns:dns win_prefix_path "
	  "rotate_encryption_key? upgrade_strategy:upgrade "
	  "enable_cri_dockerd? cri_dockerd_stream_server_address "
	  "cri_dockerd_stream_server_port "
	  /* Lifeboat extensions */
	  "images[] load_balancer:balancer timeout_factor# patience# engine "
	  "kubeadm:kubeadm" },
	{ "kubeadm",
	  "runtime image_repository control_plane_endpoint defaults "
	  "kube_proxy? kubelet_config* proxy_config*" },
	{ "balancer",
	  "host user ssh_port ssh_key ssh_key_path ssh_cert ssh_cert_path "
	  "docker_socket port# weight# max_fails# fail_timeout "
	  "connect_timeout timeout" },
	{ "upgrade",
	  "max_unavailable_worker max_unavailable_controlplane drain? "
	  "node_drain_input:drain" },
	{ "drain",
	  "force? ignore_daemonsets? delete_local_data? grace_period# "
	  "timeout#" },
	{ "dns",
	  "provider upstreamnameservers[] reversecidrs[] "
	  "node_selector{} stubdomains* options{} nodelocal:nodelocal "
	  "update_strategy:update linear_autoscaler_params:autoscaler "
	  "tolerations*" },
	{ "autoscaler",
	  "cores_per_replica# nodes_per_replica# min# max# "
	  "prevent_single_point_failure?" },
	{ "nodelocal",
	  "ip_address update_strategy:update node_selector{} "
	  "node_local_dns_priority_class_name" },
	{ "rotate",
	  "cacertificates? services[]" },
	{ "restore",
	  "restore? snapshot_name" },
	{ "monitoring",
	  "provider options{} node_selector{} update_strategy:update "
	  "replicas# tolerations* metrics_server_priority_class_name" },
	{ "bastion",
	  "address port user ssh_agent_auth? ssh_key ssh_key_path "
	  "ssh_cert ssh_cert_path ignore_proxy_env_vars?" },
	{ "cloud",
	  "name awsCloudProvider:aws azureCloudProvider:azure "
	  "openstackCloudProvider:openstack "
	  "vsphereCloudProvider:vsphere customCloudProvider "
	  "useInstanceMetadataHostname? "
	  "harvesterCloudProvider:harvester" },
	{ "harvester",
	  "cloud_config" },
	{ "vsphere",
	  "global:vsphere_global virtual_center{}:vsphere_center "
	  "network:vsphere_network disk:vsphere_disk "
	  "workspace:vsphere_workspace" },
	{ "vsphere_workspace",
	  "server datacenter folder default-datastore resourcepool-path" },
	{ "vsphere_disk",
	  "scsicontrollertype" },
	{ "vsphere_network",
	  "public-network" },
	{ "vsphere_center",
	  "user password port datacenters soap-roundtrip-count#" },
	{ "vsphere_global",
	  "user password server port insecure-flag? datacenter "
	  "datacenters datastore working-dir soap-roundtrip-count# "
	  "vm-uuid vm-name" },
	{ "openstack",
	  "global:openstack_global load_balancer:openstack_balancer "
	  "block_storage:openstack_storage route:openstack_route "
	  "metadata:openstack_metadata" },
	{ "openstack_metadata",
	  "search-order request-timeout#" },
	{ "openstack_route",
	  "router-id" },
	{ "openstack_storage",
	  "bs-version trust-device-path? ignore-volume-az?" },
	{ "openstack_balancer",
	  "lb-version use-octavia? subnet-id floating-network-id "
	  "lb-method lb-provider create-monitor? monitor-delay "
	  "monitor-timeout monitor-max-retries# manage-security-groups?" },
	{ "openstack_global",
	  "auth-url username user-id password tenant-id tenant-name "
	  "trust-id domain-id domain-name region ca-file" },
	{ "azure",
	  "cloud tenantId subscriptionId resourceGroup location "
	  "vnetName vnetResourceGroup subnetName securityGroupName "
	  "routeTableName primaryAvailabilitySetName vmType "
	  "primaryScaleSetName aadClientId aadClientSecret "
	  "aadClientCertPath aadClientCertPassword "
	  "cloudProviderBackoff? cloudProviderBackoffRetries# "
	  "cloudProviderBackoffExponent# cloudProviderBackoffDuration# "
	  "cloudProviderBackoffJitter# cloudProviderRateLimit? "
	  "cloudProviderRateLimitQPS# cloudProviderRateLimitBucket# "
	  "useInstanceMetadata? useManagedIdentityExtension? "
	  "maximumLoadBalancerRuleCount# userAssignedIdentityID "
	  "loadBalancerSku excludeMasterFromStandardLB? "
	  "securityGroupResourceGroup tags" },
	{ "aws",
	  "global:aws_global service_override{}:aws_service" },
	{ "aws_service",
	  "service region url signing-region signing-method "
	  "signing-name" },
	{ "aws_global",
	  "zone vpc subnet-id routetable-id role-arn "
	  "kubernetes-cluster-tag kubernetes-cluster-id "
	  "disable-security-group-ingress? elb-security-group "
	  "disable-strict-zone-check?" },
	{ "ingress",
	  "provider options{} node_selector{} extra_args{} dns_policy "
	  "extra_envs* extra_volumes* extra_volume_mounts* "
	  "update_strategy:update http_port# https_port# network_mode "
	  "tolerations* default_backend? "
	  "default_http_backend_priority_class_name "
	  "nginx_ingress_controller_priority_class_name "
	  "default_ingress_class?" },
	{ "registry",
	  "url user password is_default? ecr_credential_plugin:ecr" },
	{ "ecr",
	  "aws_access_key_id aws_secret_access_key aws_session_token" },
	{ "authorization",
	  "mode options{}" },
	{ "images",
	  "etcd alpine nginx_proxy cert_downloader "
	  "kubernetes_services_sidecar kubedns dnsmasq kubedns_sidecar "
	  "kubedns_autoscaler kubernetes flannel flannel_cni "
	  "calico_node calico_cni calico_controllers calico_ctl "
	  "canal_node canal_cni canal_flannel wave_node weave_cni "
	  "pod_infra_container ingress ingress_backend metrics_server "
	  "coredns coredns_autoscaler weave_node calico_flexvol "
	  "canal_flexvol windows_pod_infra_container nodelocal "
	  "canal_controllers aci_cni_deploy_container "
	  "aci_host_container aci_opflex_container aci_mcast_container "
	  "aci_ovs_container aci_controller_container "
	  "aci_gbp_server_container aci_opflex_server_container "
	  "ingress_webhook" },
	{ "authentication",
	  "strategy options{} sans[] webhook:webhook" },
	{ "webhook",
	  "config_file cache_timeout" },
	{ "network",
	  "plugin options{} caliconetworkprovider:calico "
	  "canalnetworkprovider:iface flannelnetworkprovider:iface "
	  "calico_network_provider:calico canal_network_provider:iface "
	  "flannel_network_provider:iface weave_network_provider:weave "
	  "node_selector{} mtu# aci_network_provider:aci "
	  "update_strategy:update tolerations* "
	  /* Lifeboat extension */
	  "manifest:manifest" },
	{ "manifest",
	  "file url sha256" },
	{ "update",
	  "strategy* rollingupdate*" },
	{ "aci",
	  "system_id apic_hosts[] token apic_user_name apic_user_key "
	  "apic_user_crt apic_refresh_time vmm_domain vmm_controller "
	  "encap_type node_subnet mcast_range_start mcast_range_end aep "
	  "vrf_name vrf_tenant l3out l3out_external_networks[] "
	  "extern_dynamic extern_static node_svc_subnet kube_api_vlan "
	  "service_vlan infra_vlan tenant ovs_memory_limit "
	  "image_pull_policy image_pull_secret service_monitor_interval "
	  "pbr_tracking_non_snat install_istio istio_profile "
	  "drop_log_enable controller_log_level host_agent_log_level "
	  "opflex_log_level use_aci_cni_priority_class "
	  "no_priority_class max_nodes_svc_graph snat_contract_scope "
	  "pod_subnet_chunk_size enable_endpoint_slice snat_namespace "
	  "ep_registry opflex_mode snat_port_range_start "
	  "snat_port_range_end snat_ports_per_node opflex_client_ssl "
	  "use_privileged_container use_host_netns_volume "
	  "use_opflex_server_volume subnet_domain_name kafka_brokers[] "
	  "kafka_client_crt kafka_client_key capic use_aci_anywhere_crd "
	  "overlay_vrf_name gbp_pod_subnet run_gbp_container "
	  "run_opflex_server_container opflex_server_port "
	  "ovs_memory_request duration_wait_for_network "
	  "disable_wait_for_network apic_subscription_delay "
	  "apic_refresh_ticker_adjust "
	  "disable_periodic_snat_global_info_sync "
	  "opflex_device_delete_timeout mtu_head_room "
	  "node_pod_if_enable sriov_enable multus_disable "
	  "use_cluster_role no_wait_for_service_ep_readiness "
	  "add_external_subnets_to_rdconfig "
	  "service_graph_endpoint_add_delay "
	  "service_graph_endpoint_add_services* hpp_optimization "
	  "sleep_time_snat_global_info_sync "
	  "opflex_agent_opflex_asyncjson_enabled "
	  "opflex_agent_ovs_asyncjson_enabled "
	  "opflex_agent_policy_retry_delay_timer aci_multipod "
	  "opflex_device_reconnect_wait_timeout aci_multipod_ubuntu "
	  "dhcp_renew_max_retry_count dhcp_delay "
	  "use_system_node_priority_class "
	  "aci_containers_controller_memory_request "
	  "aci_containers_controller_memory_limit "
	  "aci_containers_host_memory_request "
	  "aci_containers_host_memory_limit mcast_daemon_memory_request "
	  "mcast_daemon_memory_limit opflex_agent_memory_request "
	  "opflex_agent_memory_limit aci_containers_memory_request "
	  "aci_containers_memory_limit opflex_agent_statistics "
	  "add_external_contract_to_default_epg "
	  "enable_opflex_agent_reconnect opflex_openssl_compat "
	  "node_snat_redirect_exclude* toleration_seconds "
	  "disable_hpp_rendering apic_connection_retry_limit "
	  "taint_not_ready_node drop_log_disable_events "
	  "opflex_startup_enabled opflex_startup_policy_duration "
	  "opflex_startup_resolve_aft_conn opflex_switch_sync_delay "
	  "opflex_switch_sync_dynamic unknown_mac_unicast_action "
	  "enable_hpp_direct opflex_agent_reset_wait_delay" },
	{ "weave",
	  "password" },
	{ "iface",
	  "iface" },
	{ "calico",
	  "cloudprovider" },
	{ "services",
	  "etcd:etcd kube-api:kube_api kube-controller:kube_controller "
	  "scheduler:service kubelet:kubelet kubeproxy:service" },
	{ "kubelet",
	  "image extra_args{} extra_binds[] extra_env[] "
	  "win_extra_args{} win_extra_binds[] win_extra_env[] "
	  "extra_args_array* win_extra_args_array* cluster_domain "
	  "infra_container_image cluster_dns_server fail_swap_on? "
	  "generate_serving_certificate?" },
	{ "service",
	  "image extra_args{} extra_binds[] extra_env[] "
	  "win_extra_args{} win_extra_binds[] win_extra_env[] "
	  "extra_args_array* win_extra_args_array*" },
	{ "kube_controller",
	  "image extra_args{} extra_binds[] extra_env[] "
	  "win_extra_args{} win_extra_binds[] win_extra_env[] "
	  "extra_args_array* win_extra_args_array* cluster_cidr "
	  "service_cluster_ip_range" },
	{ "kube_api",
	  "image extra_args{} extra_binds[] extra_env[] "
	  "win_extra_args{} win_extra_binds[] win_extra_env[] "
	  "extra_args_array* win_extra_args_array* "
	  "service_cluster_ip_range pod_security_policy? "
	  "service_node_port_range always_pull_images? "
	  "secrets_encryption_config:encryption audit_log:audit "
	  "admission_configuration* event_rate_limit:rate_limit "
	  "pod_security_configuration" },
	{ "rate_limit",
	  "enabled? configuration*" },
	{ "audit",
	  "enabled? configuration:audit_settings" },
	{ "audit_settings",
	  "max_age# max_backup# max_size# path format policy*" },
	{ "encryption",
	  "enabled? custom_config*" },
	{ "etcd",
	  "image extra_args{} extra_binds[] extra_env[] "
	  "win_extra_args{} win_extra_binds[] win_extra_env[] "
	  "extra_args_array* win_extra_args_array* external_urls[] "
	  "ca_cert cert key path snapshot? retention creation "
	  "backup_config:backup uid# gid# "
	  /* Lifeboat extensions */
	  "pitr_window changes drill recipients[] low_priority? gentle? "
	  "own_ca? reserve extra_snapshot_after sign?" },
	{ "backup",
	  "enabled? interval_hours# retention# s3backupconfig:s3 "
	  "safe_timestamp? timeout#" },
	{ "s3",
	  OBJECT_STORE_TEXTS(TEXT) OBJECT_STORE_SWITCHES(SWITCH) },
	{ "node",
	  "machine_name address internal_address role[] "
	  "hostname_override user docker_socket ssh_key ssh_key_path "
	  "nodeName port ssh_agent_auth? labels{} ssh_cert "
	  "ssh_cert_path taints[]:taint "
	  /* Lifeboat extension */
	  "services:node_services" },
	{ "node_services",
	  "etcd:node_service kube-api:node_service "
	  "kube-controller:node_service scheduler:node_service "
	  "kubelet:node_service" },
	{ "node_service",
	  "extra_args{} extra_args_array* extra_binds[] extra_env[]" },
	{ "taint",
	  "key value effect timeAdded*" },
};

static const char *keys_of(const char *map)
{
	for (size_t i = 0; i < COUNT(maps); i++)
		if (strcmp(maps[i].map, map) == 0)
			return maps[i].keys;
	return "";
}

static size_t name_length(const char *at)
{
	return strcspn(at, "#?[{*: ");
}

static const char *next_key(const char *at)
{
	at += strcspn(at, " ");
	return at + (*at == ' ');
}

static void read_kind(const char *at, struct schema_key *out)
{
	static const struct {
		const char *mark;
		enum schema_kind kind, of_maps;
	} marks[] = {
		{ "#", SCHEMA_NUMBER, SCHEMA_NUMBER },
		{ "?", SCHEMA_BOOL, SCHEMA_BOOL },
		{ "*", SCHEMA_ANY, SCHEMA_ANY },
		{ "[]", SCHEMA_TEXTS, SCHEMA_MAPS },
		{ "{}", SCHEMA_PAIRS, SCHEMA_NAMED },
		{ "", SCHEMA_TEXT, SCHEMA_MAP },
	};
	size_t i = 0;

	while (strncmp(at, marks[i].mark, strlen(marks[i].mark)) != 0)
		i++;
	at += strlen(marks[i].mark);
	out->kind = *at == ':' ? marks[i].of_maps : marks[i].kind;
	out->map[0] = '\0';
	if (*at == ':')
		(void)snprintf(out->map, sizeof(out->map), "%.*s",
		               (int)strcspn(at + 1, " "), at + 1);
}

bool schema_find(const char *map, const char *key, struct schema_key *out)
{
	size_t len = strlen(key);

	for (const char *at = keys_of(map); *at != '\0'; at = next_key(at))
		if (name_length(at) == len && strncmp(at, key, len) == 0) {
			read_kind(at + len, out);
			return true;
		}
	return false;
}

bool schema_nearest(const char *map, const char *key, char out[64])
{
	enum { KEYS = 160, LENGTH = 64 };
	char names[KEYS][LENGTH];
	const char *all[KEYS], *near;
	size_t count = 0;

	for (const char *at = keys_of(map); *at != '\0' && count < KEYS;
	     at = next_key(at), count++) {
		(void)snprintf(names[count], LENGTH, "%.*s",
		               (int)name_length(at), at);
		all[count] = names[count];
	}
	near = suggest_word(key, all, count);
	if (near == NULL)
		return false;
	(void)snprintf(out, LENGTH, "%s", near);
	return true;
}
