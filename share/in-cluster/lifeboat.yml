# Runs the Lifeboat daemon on the control plane nodes of a kubeadm cluster.
# Set the image before you apply it.  See in-cluster.md in the manual.
# scripts/manifests generates this file from the Helm chart.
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
  namespace: "lifeboat"
  labels:
    app.kubernetes.io/name: lifeboat
    app.kubernetes.io/instance: "lifeboat"
data:
  # Credentials, the signing key and the ping URL belong in a Secret.
  snapshotd.yml: |
    interval: 12h
    listen: :9420
    retention:
      age: 72h
---
apiVersion: apps/v1
kind: DaemonSet
metadata:
  name: lifeboat
  namespace: "lifeboat"
  labels:
    app.kubernetes.io/name: lifeboat
    app.kubernetes.io/instance: "lifeboat"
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
        app.kubernetes.io/instance: "lifeboat"
      annotations:
        checksum/config: f15205579fae5ca8185edad96988dc5b623f99a2cda5bd147ac510e238a532de
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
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
      terminationGracePeriodSeconds: 90
      containers:
        - name: lifeboat
          image: lifeboat-backup:0.1.0
          imagePullPolicy: IfNotPresent
          command: ["/usr/bin/lifeboat","daemon","run","--node=$(NODE_NAME)"]
          terminationMessagePolicy: FallbackToLogsOnError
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
            limits:
              cpu: "2"
              memory: 1Gi
            requests:
              cpu: 50m
              memory: 64Mi
          securityContext:
            # Only root can read etcd's client key.
            runAsUser: 0
            runAsGroup: 0
            allowPrivilegeEscalation: false
            # The key's directory may belong to the user etcd.
            capabilities: {drop: [ALL], add: [DAC_OVERRIDE]}
            # SELinux denies the default type access to the node's files.
            seLinuxOptions: {type: spc_t}
            readOnlyRootFilesystem: true
            seccompProfile: {type: RuntimeDefault}
          volumeMounts:
            - {name: config, mountPath: /etc/lifeboat, readOnly: true}
            - {name: host-0, mountPath: /host/etc, readOnly: true}
            - {name: host-1, mountPath: /host/etc/kubernetes, readOnly: true}
            - {name: host-2, mountPath: /host/var/lib/kubelet/config.yaml, readOnly: true}
            - {name: host-3, mountPath: /host/var/lib/kubelet/kubeadm-flags.env, readOnly: true}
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
              - secret: {"name":"lifeboat","optional":true}
        - name: host-0
          hostPath: {path: /etc, type: Directory}
        - name: host-1
          hostPath: {path: /etc/kubernetes, type: Directory}
        - name: host-2
          hostPath: {path: /var/lib/kubelet/config.yaml, type: File}
        - name: host-3
          hostPath: {path: /var/lib/kubelet/kubeadm-flags.env, type: File}
        - name: etc
          hostPath: {path: /etc, type: Directory}
        - name: resolved
          hostPath: {path: /run/systemd/resolve, type: DirectoryOrCreate}
        - name: node-dns
          hostPath: {path: /etc/resolv.conf, type: File}
        # The runtime's own copy is read-only, like the root file system.
        - name: pod-dns
          hostPath: {path: /run/lifeboat-resolv.conf, type: FileOrCreate}
        - name: snapshots
          # Not a PVC: the backups must be reachable while the cluster is down.
          hostPath: {path: /opt/rke/etcd-snapshots, type: DirectoryOrCreate}
        - name: tmp
          emptyDir: {}
