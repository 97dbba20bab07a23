# Runs the Lifeboat daemon on the control plane nodes of a kubeadm cluster.
# Set the image before you apply it.  See in-cluster.md in the manual.
apiVersion: v1
kind: Namespace
metadata:
  name: lifeboat
  labels:
    # The other levels forbid hostPath volumes and the host network.
    pod-security.kubernetes.io/enforce: privileged
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: lifeboat
  namespace: lifeboat
data:
  # Credentials and the ping URL belong in the Secret "lifeboat".
  snapshotd.yml: |
    listen: ":9420"
    interval: 12h
    retention: {age: 72h}
---
apiVersion: apps/v1
kind: DaemonSet
metadata:
  name: lifeboat
  namespace: lifeboat
  labels:
    app.kubernetes.io/name: lifeboat
spec:
  selector:
    matchLabels:
      app.kubernetes.io/name: lifeboat
  # Each node records every change, so updating one at a time loses none.
  minReadySeconds: 10
  updateStrategy:
    type: RollingUpdate
    rollingUpdate: {maxUnavailable: 1}
  template:
    metadata:
      labels:
        app.kubernetes.io/name: lifeboat
    spec:
      nodeSelector:
        node-role.kubernetes.io/control-plane: ""
      # Backups matter most on a node that is in trouble.
      tolerations:
        - operator: Exists
      priorityClassName: system-node-critical
      # etcd listens on the node's loopback address.  The daemon depends on
      # neither the pod network, the cluster's DNS nor the Kubernetes API.
      hostNetwork: true
      dnsPolicy: Default
      automountServiceAccountToken: false
      enableServiceLinks: false
      terminationGracePeriodSeconds: 90
      containers:
        - name: lifeboat
          image: lifeboat-backup:0.1.0
          command: [/usr/bin/lifeboat, daemon, run, --node=$(NODE_NAME)]
          env:
            - name: NODE_NAME
              valueFrom:
                fieldRef: {fieldPath: spec.nodeName}
            - {name: LIFEBOAT_HOST_ROOT, value: /host}
            - {name: TMPDIR, value: /var/tmp}
          ports:
            - {name: metrics, containerPort: 9420}
          # Do not probe /healthz: a restart does not fix a failing backup.
          startupProbe:
            httpGet: {path: /livez, port: metrics}
            periodSeconds: 5
            timeoutSeconds: 5
            failureThreshold: 120
          readinessProbe:
            httpGet: {path: /livez, port: metrics}
            timeoutSeconds: 10
          livenessProbe:
            httpGet: {path: /livez, port: metrics}
            periodSeconds: 20
            timeoutSeconds: 10
            failureThreshold: 6
          resources:
            requests: {cpu: 50m, memory: 64Mi}
            limits: {cpu: "2", memory: 1Gi}
          securityContext:
            # Only root can read etcd's client key.
            runAsUser: 0
            runAsGroup: 0
            allowPrivilegeEscalation: false
            # With kubespray, the key's directory belongs to the user etcd.
            capabilities: {drop: [ALL], add: [DAC_OVERRIDE]}
            # SELinux denies the default type access to the node's files.
            seLinuxOptions: {type: spc_t}
            readOnlyRootFilesystem: true
            seccompProfile: {type: RuntimeDefault}
          volumeMounts:
            - {name: config, mountPath: /etc/lifeboat, readOnly: true}
            - {name: etc, mountPath: /host/etc, readOnly: true}
            - {name: kubernetes, mountPath: /host/etc/kubernetes, readOnly: true}
            - {name: kubelet-config, mountPath: /host/var/lib/kubelet/config.yaml, readOnly: true}
            - {name: kubelet-flags, mountPath: /host/var/lib/kubelet/kubeadm-flags.env, readOnly: true}
            # The daemon keeps its resolv.conf equal to the one in /host-dns.
            - {name: etc, mountPath: /host-dns/etc, readOnly: true}
            - {name: resolved, mountPath: /host-dns/run/systemd/resolve, readOnly: true}
            - {name: node-dns, mountPath: /host-dns/resolv.conf, readOnly: true}
            - {name: pod-dns, mountPath: /etc/resolv.conf}
            - {name: snapshots, mountPath: /opt/rke/etcd-snapshots}
            - {name: tmp, mountPath: /var/tmp}
      volumes:
        - name: config
          projected:
            # Lifeboat refuses credentials that other users can read.
            defaultMode: 0400
            sources:
              - configMap: {name: lifeboat}
              - secret: {name: lifeboat, optional: true}
        # With the whole directory mounted, renewed certificates are visible.
        - name: kubernetes
          hostPath: {path: /etc/kubernetes, type: Directory}
        - name: etc
          hostPath: {path: /etc, type: Directory}
        # A rebuild needs these.  Their directory has the volumes of all pods.
        - name: kubelet-config
          hostPath: {path: /var/lib/kubelet/config.yaml, type: File}
        - name: kubelet-flags
          hostPath: {path: /var/lib/kubelet/kubeadm-flags.env, type: File}
        - name: resolved
          hostPath: {path: /run/systemd/resolve, type: DirectoryOrCreate}
        - name: node-dns
          hostPath: {path: /etc/resolv.conf, type: File}
        # The runtime's own copy is read-only, like the root file system.
        - name: pod-dns
          hostPath: {path: /run/lifeboat-resolv.conf, type: FileOrCreate}
        # Not a PVC: the backups must be reachable while the cluster is down.
        - name: snapshots
          hostPath: {path: /opt/rke/etcd-snapshots, type: DirectoryOrCreate}
        - name: tmp
          emptyDir: {}
