#!/bin/sh
# Remove the links, routes and iptables rules that kubelets, kube-proxy and pod
# networks leave behind.
#
#   clean_network.sh CLUSTER_CIDR
pods=$1 own='\(KUBE\|CNI\|cali\|FLANNEL\)-'
ip -o link | sed -n 's/^[0-9]*: \([^:@]*\).*/\1/p' | while read -r link; do
	case $link in
	cni0|flannel*|cali*|vxlan.calico|kube-ipvs0|kube-bridge)
		ip link delete "$link" ;;
	esac
done
ip route flush root "$pods"
# Rules that jump to their chains go first, because a referenced chain cannot
# be deleted.
for table in filter nat mangle raw; do
	all=$(iptables-save -t $table) || continue
	{
		echo "*$table"
		echo "$all" | sed -n "/^-A $own/d
			/ -j $own/s/^-A/-D/p; \\# $pods #s/^-A/-D/p"
		echo "$all" | sed -n "s/^:\(${own}[^ ]*\).*/-F \1/p"
		echo "$all" | sed -n "s/^:\(${own}[^ ]*\).*/-X \1/p"
		echo COMMIT
	} | iptables-restore -w --noflush
done
