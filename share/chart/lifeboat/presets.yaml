# What a DaemonSet needs on each platform.
#
#   nodeSelector   the nodes that run etcd
#   hostPaths      mounted read-only below /host, where the daemon discovers etcd
#   hostDirectory  the snapshot directory
#   config         defaults for snapshotd.yml
#   nodeFiles      snapshots include the cluster's CA keys
#   ownKubelet     the kubelet runs in a container, and cannot check host paths

kubeadm: &kubeadm
  nodeSelector: {node-role.kubernetes.io/control-plane: ""}
  nodeFiles: true
  hostPaths:
    /etc: Directory
    # It may be a mount point or a link.
    /etc/kubernetes: Directory
    # A rebuild needs these.  Their directory has the volumes of all pods.
    /var/lib/kubelet/config.yaml: File
    /var/lib/kubelet/kubeadm-flags.env: File

# etcd is a service with /etc/etcd.env and /etc/ssl/etcd, or kubeadm's static pod.
kubespray: *kubeadm

# These label their nodes "true", and may run etcd without an API server.  A
# restore renames server/db/etcd, so its parent is mounted.
k3s:
  nodeSelector: {node-role.kubernetes.io/etcd: "true"}
  hostPaths:
    /etc: Directory
    /var/lib/rancher/k3s/server: Directory

rke2:
  nodeSelector: {node-role.kubernetes.io/etcd: "true"}
  hostPaths:
    /etc: Directory
    /var/lib/rancher/rke2/server: Directory

# No file describes etcd.  Resetting the EPHEMERAL partition erases the snapshots.
talos:
  nodeSelector: {node-role.kubernetes.io/control-plane: ""}
  ownKubelet: true
  hostDirectory: /var/lib/lifeboat
  hostPaths:
    /system/secrets/etcd: Unchecked
  config:
    endpoints: https://127.0.0.1:2379
    cacert: /host/system/secrets/etcd/ca.crt
    cert: /host/system/secrets/etcd/admin.crt
    key: /host/system/secrets/etcd/admin.key
    node_files: "off"

# OpenShift's own backup job selects this label, although Kubernetes has deprecated
# it.  The chart also grants the SecurityContextConstraints "privileged".
openshift:
  nodeSelector: {node-role.kubernetes.io/master: ""}
  hostPaths:
    /etc: Directory
