# Configuration of the Lifeboat backup daemon.  `lifeboat daemon install` starts
# the service, and applies later changes to this file.  `lifeboat daemon check
# --print-config` lists the other keys with their defaults.

# The etcd members, their CA and a client certificate.  Without these keys, the
# daemon finds the etcd of this host; `lifeboat daemon check` shows the result.
#endpoints: https://10.0.0.11:2379
#cacert: /etc/kubernetes/ssl/kube-ca.pem
#cert: /etc/kubernetes/ssl/kube-node.pem
#key: /etc/kubernetes/ssl/kube-node-key.pem

# The snapshot directory.  If you change it, create the directory first.
#dir: /opt/rke/etcd-snapshots

# How often to take a snapshot, and how long to keep it.
#interval: 12h
#retention:
#  age: 72h
