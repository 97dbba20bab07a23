{{- define "lifeboat.podMetadata" -}}
labels:
  {{- include "lifeboat.labels" . | nindent 2 }}
  {{- with .Values.podLabels }}{{ toYaml . | nindent 2 }}{{ end }}
annotations:
  checksum/config: {{ include "lifeboat.config" . | sha256sum }}
  {{- with .Values.podAnnotations }}{{ toYaml . | nindent 2 }}{{ end }}
{{- end -}}

{{/* The settings that all pods share, whoever they run as. */}}
{{- define "lifeboat.podAccount" -}}
automountServiceAccountToken: false
enableServiceLinks: false
{{- if .Values.serviceAccountName }}
serviceAccountName: {{ .Values.serviceAccountName }}
{{- else if and (eq .Values.preset "openshift") (eq .Values.mode "DaemonSet") }}
serviceAccountName: {{ include "lifeboat.name" . }}
{{- end }}
{{- with .Values.imagePullSecrets }}
imagePullSecrets: {{ toJson . }}
{{- end }}
{{- end -}}

{{- define "lifeboat.restricted" -}}
securityContext:
  allowPrivilegeEscalation: false
  capabilities: {drop: [ALL]}
  readOnlyRootFilesystem: true
  seccompProfile: {type: RuntimeDefault}
{{- end -}}

{{- define "lifeboat.configVolume" -}}
- name: config
  projected:
    # Lifeboat refuses credentials that other users can read.
    defaultMode: 0400
    sources:
      - configMap: {name: {{ include "lifeboat.name" . }}}
      {{- range .Values.secrets }}
      - secret: {{ toJson . }}
      {{- end }}
{{- end -}}

{{/* A pod's spec.  The argument has the chart's context as "top", the arguments
     of lifeboat as "args", and optionally "isDaemon" or "isTest".  A test gets an
     empty snapshot directory, and leaves the daemon's name servers alone. */}}
{{- define "lifeboat.pod" -}}
{{- $values := .top.Values -}}
{{- $host := include "lifeboat.host" .top | fromYaml -}}
{{- $onHost := eq $values.mode "DaemonSet" -}}
{{- $followsDNS := and $onHost .isDaemon (not $host.ownKubelet) -}}
{{- include "lifeboat.podAccount" .top }}
{{- with $host.nodeSelector }}
nodeSelector:
  {{- toYaml . | nindent 2 }}
{{- end }}
{{- if $onHost }}
# Backups matter most on a node that is in trouble.
tolerations:
  - operator: Exists
priorityClassName: system-node-critical
# etcd listens on the node's loopback address.  The daemon depends on
# neither the pod network, the cluster's DNS nor the Kubernetes API.
hostNetwork: true
dnsPolicy: Default
{{- else }}
{{- with $values.tolerations }}
tolerations: {{ toJson . }}
{{- end }}
{{- $context := dict "runAsNonRoot" true "fsGroupChangePolicy" "OnRootMismatch" }}
{{- if ne $values.preset "openshift" }}
{{- $context = merge $context (dict "runAsUser" 65532 "runAsGroup" 65532 "fsGroup" 65532) }}
{{- end }}
securityContext:
  {{- mergeOverwrite $context $values.podSecurityContext | toYaml | nindent 2 }}
{{- end }}
terminationGracePeriodSeconds: 90
containers:
  - name: lifeboat
    {{- include "lifeboat.image" .top | nindent 4 }}
    command: {{ prepend .args "/usr/bin/lifeboat" | toJson }}
    terminationMessagePolicy: FallbackToLogsOnError
    env:
      {{- if $onHost }}
      - name: NODE_NAME
        valueFrom:
          fieldRef: {fieldPath: spec.nodeName}
      - {name: LIFEBOAT_HOST_ROOT, value: /host}
      {{- end }}
      - {name: TMPDIR, value: /var/tmp}
      {{- with $values.env }}{{ toYaml . | nindent 6 }}{{ end }}
    {{- if .isDaemon }}
    ports:
      - {name: metrics, containerPort: {{ int $values.port }}}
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
    {{- end }}
    resources:
      {{- toYaml $values.resources | nindent 6 }}
    {{- if $onHost }}
    securityContext:
      # Only root can read etcd's client key.
      runAsUser: 0
      runAsGroup: 0
      allowPrivilegeEscalation: false
      # The key's directory may belong to the user etcd.
      capabilities: {drop: [ALL], add: [DAC_OVERRIDE]}
      {{- if ne $values.preset "talos" }}
      # SELinux denies the default type access to the node's files.
      seLinuxOptions: {type: spc_t}
      {{- end }}
      readOnlyRootFilesystem: true
      seccompProfile: {type: RuntimeDefault}
    {{- else }}
    {{- include "lifeboat.restricted" . | nindent 4 }}
    {{- end }}
    volumeMounts:
      - {name: config, mountPath: /etc/lifeboat, readOnly: true}
      {{- range $i, $path := keys $host.hostPaths | sortAlpha }}
      - {name: host-{{ $i }}, mountPath: /host{{ $path }}, readOnly: true}
      {{- end }}
      {{- if $followsDNS }}
      # The daemon keeps its resolv.conf equal to the one in /host-dns.
      - {name: etc, mountPath: /host-dns/etc, readOnly: true}
      - {name: resolved, mountPath: /host-dns/run/systemd/resolve, readOnly: true}
      - {name: node-dns, mountPath: /host-dns/resolv.conf, readOnly: true}
      - {name: pod-dns, mountPath: /etc/resolv.conf}
      {{- end }}
      - {name: snapshots, mountPath: /opt/rke/etcd-snapshots}
      - {name: tmp, mountPath: /var/tmp}
      {{- with $values.volumeMounts }}{{ toYaml . | nindent 6 }}{{ end }}
volumes:
  {{- include "lifeboat.configVolume" .top | nindent 2 }}
  {{- range $i, $path := keys $host.hostPaths | sortAlpha }}
  {{- $type := get $host.hostPaths $path }}
  - name: host-{{ $i }}
    hostPath: {path: {{ $path }}{{ if ne $type "Unchecked" }}, type: {{ $type }}{{ end }}}
  {{- end }}
  {{- if $followsDNS }}
  - name: etc
    hostPath: {path: /etc, type: Directory}
  - name: resolved
    hostPath: {path: /run/systemd/resolve, type: DirectoryOrCreate}
  - name: node-dns
    hostPath: {path: /etc/resolv.conf, type: File}
  # The runtime's own copy is read-only, like the root file system.
  - name: pod-dns
    hostPath: {path: /run/lifeboat-resolv.conf, type: FileOrCreate}
  {{- end }}
  - name: snapshots
    {{- if and $onHost (not .isTest) }}
    # Not a PVC: the backups must be reachable while the cluster is down.
    hostPath: {path: {{ $host.hostDirectory | default "/opt/rke/etcd-snapshots" }}{{ if not $host.ownKubelet }}, type: DirectoryOrCreate{{ end }}}
    {{- else if and $values.existingClaim (not .isTest) }}
    persistentVolumeClaim: {claimName: {{ $values.existingClaim | quote }}}
    {{- else }}
    emptyDir: {}
    {{- end }}
  - name: tmp
    emptyDir: {}
  {{- with $values.volumes }}{{ toYaml . | nindent 2 }}{{ end }}
{{- end -}}
