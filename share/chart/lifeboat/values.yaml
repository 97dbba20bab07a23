# DaemonSet   The daemon runs on each control plane node, as root, and backs up
#             the cluster's own etcd.  Install at most one in a cluster, in a
#             namespace with the Pod Security level "privileged".
# Deployment  One daemon backs up an etcd behind a Service.
# CronJob     Each job takes one snapshot of such an etcd.  There is no
#             point-in-time recovery, and there are no metrics.
# The last two run without root under the level "restricted".
mode: DaemonSet

# kubeadm, kubespray, k3s, rke2, talos or openshift.  presets.yaml has the nodes,
# host paths and settings of each.  Outside a DaemonSet, only openshift has an
# effect: it lets OpenShift choose the user ID.
preset: kubeadm

# There is no public image.  Push the release's image to your own registry.
image:
  repository: lifeboat-backup
  tag: ""                       # default: the chart's appVersion
  pullPolicy: IfNotPresent
imagePullSecrets: []

# The contents of snapshotd.yml.  A change restarts the pods.  The chart sets
# dir, listen and node, and for a CronJob also cron and timezone.
config: {}
#  recipients: age1...
#  signing_key_file: /etc/lifeboat/signing.key
#  destinations:
#    - {url: s3://backups/prod, credentials_file: /etc/lifeboat/s3.keys}
#  interval: 12h
#  retention: {age: 72h}
#  ping_url_file: /etc/lifeboat/ping-url
# A Deployment or a CronJob also needs the connection to etcd:
#  endpoints: https://etcd.shop.svc:2379
#  cacert: /etc/lifeboat/ca.crt
#  cert: /etc/lifeboat/tls.crt
#  key: /etc/lifeboat/tls.key
#  user: root
#  password_file: /etc/lifeboat/etcd-root-password

# Existing Secrets.  Their keys appear as files in /etc/lifeboat.  Never add the
# age private key.
secrets: []
#  - name: lifeboat
#  - name: etcd-client
#    items: [{key: ca.crt, path: etcd-ca.crt}]

# Allow config.destinations without config.signing_key_file.  Anyone who can write
# to a destination can then forge a backup.  Only encrypted backups can be signed.
allowUnsigned: false

# ---- DaemonSet

# Further host paths to mount read-only below /host, with their hostPath types.
# Add the API server's files that are outside /etc.  "Unchecked" mounts a path
# without a type, and "None" removes one of the preset's paths.
hostPaths: {}
#  /srv/encryption: Directory

# The snapshot directory on the nodes.  The default is the preset's.
hostDirectory: ""

# ---- Deployment and CronJob

# A PersistentVolumeClaim for the snapshot directory.  The default is an emptyDir.
existingClaim: ""

# Merged into the pod's security context, which has the user and group 65532.
podSecurityContext: {}

# If you empty etcd on purpose, the jobs fail until you run this for a failed pod:
#   kubectl debug POD --copy-to accept --container lifeboat -- lifeboat snapshot save --accept-reset
cronJob:
  schedule: "0 */6 * * *"
  timeZone: ""                  # default: that of the controller manager
  # A job that hangs would otherwise block all later ones.
  activeDeadlineSeconds: 3600

# ---- Monitoring of a DaemonSet or a Deployment

# The port of the status page and the metrics, which have no authentication.  A
# DaemonSet opens it on all addresses of the node.
port: 9420
ipv6: false

monitoring:
  podMonitor: false             # for the Prometheus Operator
  # A PrometheusRule.  It covers all releases, so enable it in only one.
  alerts: false
  dashboard: false              # a ConfigMap for Grafana's sidecar
  labels: {}                    # that your Prometheus or Grafana selects

# ---- All pods

# Raise the memory limit if a pod is OOMKilled, or its log reports signal 9.
resources:
  requests: {cpu: 50m, memory: 64Mi}
  limits: {cpu: "2", memory: 1Gi}

nodeSelector: {}                # replaces the preset's
tolerations: []                 # a DaemonSet tolerates all taints
podLabels: {}
podAnnotations: {}
env: []                         # such as HTTPS_PROXY
# An existing account, for example with a cloud identity for the bucket.
serviceAccountName: ""
# For example, an NFS share as a destination.
volumes: []
volumeMounts: []

# ---- Restoring a StatefulSet

# Set these only for `helm template`; see restore-etcd.md in the manual.
restore:
  statefulSet: ""               # its name
  replicas: 3
  claim: data                   # the name in its volumeClaimTemplates
  dataDir: .                    # etcd's data directory within that volume
  user: null                    # etcd's user ID; required
  # The peer URL of each member.  {name} stands for the pod's name, which must
  # also be the member's.  Example: http://{name}.etcd.shop.svc:2380
  peerURL: ""
  identitySecret: ""            # has the age private key as backup.key
  snapshot: latest              # in the first destination
  args: []                      # such as [--at, "2026-12-24 14:32:10 UTC"]
  shellImage: busybox:1.37      # moves the old data aside
