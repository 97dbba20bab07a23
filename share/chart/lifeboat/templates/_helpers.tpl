{{- define "lifeboat.name" -}}
{{- $name := .Release.Name -}}
{{- if not (contains "lifeboat" $name) }}{{ $name = print $name "-lifeboat" }}{{ end -}}
{{- $name | trunc 52 | trimSuffix "-" -}}
{{- end -}}

{{/* A rebuild finds the DaemonSet by the first label. */}}
{{- define "lifeboat.labels" -}}
app.kubernetes.io/name: lifeboat
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end -}}

{{- define "lifeboat.metadata" -}}
name: {{ include "lifeboat.name" . }}
namespace: {{ .Release.Namespace | quote }}
labels:
  {{- include "lifeboat.labels" . | nindent 2 }}
{{- end -}}

{{- define "lifeboat.image" -}}
image: {{ .Values.image.repository }}:{{ .Values.image.tag | default .Chart.AppVersion }}
imagePullPolicy: {{ .Values.image.pullPolicy }}
{{- end -}}

{{/* The preset with the values applied, as YAML.  Only a DaemonSet has one. */}}
{{- define "lifeboat.host" -}}
{{- $host := dict "hostPaths" dict "config" dict -}}
{{- if eq .Values.mode "DaemonSet" -}}
  {{- $host = merge $host (get (.Files.Get "presets.yaml" | fromYaml) .Values.preset) -}}
  {{- if and (eq .Values.preset "kubeadm") (semverCompare ">=1.34.0-0" .Capabilities.KubeVersion.Version) -}}
    {{- $_ := set $host.hostPaths "/var/lib/kubelet/instance-config.yaml" "File" -}}
  {{- end -}}
  {{- range $path, $type := .Values.hostPaths -}}
    {{- $_ := set $host.hostPaths $path $type -}}
    {{- if eq $type "None" }}{{ $_ := unset $host.hostPaths $path }}{{ end -}}
  {{- end -}}
{{- end -}}
{{- with .Values.nodeSelector }}{{ $_ := set $host "nodeSelector" . }}{{ end -}}
{{- with .Values.hostDirectory }}{{ $_ := set $host "hostDirectory" . }}{{ end -}}
{{- toYaml $host -}}
{{- end -}}

{{/* The text of snapshotd.yml. */}}
{{- define "lifeboat.config" -}}
{{- $config := mergeOverwrite (include "lifeboat.host" . | fromYaml).config (deepCopy .Values.config) -}}
{{- /* Helm reads on and off as booleans. */ -}}
{{- range list "node_files" "full_compare_at" -}}
  {{- $value := get $config . -}}
  {{- if kindIs "bool" $value }}{{ $_ := set $config . (ternary "on" "off" $value) }}{{ end -}}
{{- end -}}
{{- $_ := set $config "listen" (printf "%s:%d" (ternary "[::]" "" .Values.ipv6) (int .Values.port)) -}}
{{- if ne .Values.mode "DaemonSet" -}}
  {{- /* The pod's name changes, but its backups are one series. */ -}}
  {{- $_ := set $config "node" (include "lifeboat.name" .) -}}
  {{- $_ := set $config "host_root" "off" -}}
{{- end -}}
{{- if eq .Values.mode "CronJob" -}}
  {{- $_ := set $config "cron" .Values.cronJob.schedule -}}
  {{- with .Values.cronJob.timeZone }}{{ $_ := set $config "timezone" . }}{{ end -}}
{{- end -}}
{{- toYaml $config -}}
{{- end -}}

{{/* Refuse values that would look like a working backup. */}}
{{- define "lifeboat.validate" -}}
{{- $config := .Values.config -}}
{{- $host := include "lifeboat.host" . | fromYaml -}}
{{- range list "cron" "timezone" "interval" -}}
  {{- if and (eq $.Values.mode "CronJob") (hasKey $config .) -}}
    {{- fail (printf "remove config.%s: the values under cronJob set the schedule" .) -}}
  {{- end -}}
{{- end -}}
{{- range list "dir" "listen" "node" -}}
  {{- if hasKey $config . }}{{ fail (printf "remove config.%s: the chart derives it from other values" .) }}{{ end -}}
{{- end -}}
{{- if $config.ping_url -}}
  {{- fail "config.ping_url would be stored in a ConfigMap; put the URL into a Secret, and set config.ping_url_file" -}}
{{- end -}}
{{- if contains "AGE-SECRET-KEY-" (toJson $config | upper) -}}
  {{- fail "config contains an age private key, which would be stored in a ConfigMap; give its public key, from 'age-keygen -y'" -}}
{{- end -}}
{{- range $config.destinations -}}
  {{- include "lifeboat.validateDirectory" (list $.Values (trimPrefix "file://" .url)) -}}
{{- end -}}
{{- if eq .Values.mode "DaemonSet" -}}
  {{- if and $host.nodeFiles $config.destinations (not $config.recipients) (not (hasKey $config "node_files")) -}}
    {{- fail "snapshots contain the cluster's CA keys, and would be copied without encryption; set config.recipients to an age public key" -}}
  {{- end -}}
  {{- include "lifeboat.validateNodes" $host.nodeSelector -}}
{{- else if not $config.endpoints -}}
  {{- fail (printf "a %s requires config.endpoints" .Values.mode) -}}
{{- else if not (or $config.destinations .Values.existingClaim) -}}
  {{- fail "the backups would be deleted with the pod; set config.destinations or existingClaim" -}}
{{- end -}}
{{- if and $config.destinations (not $config.signing_key_file) (not .Values.allowUnsigned) -}}
  {{- fail "the backups would not be signed; add the signing key of 'lifeboat key create' to a Secret, and set config.signing_key_file" -}}
{{- end -}}
{{- with .Values.monitoring -}}
  {{- if and (eq $.Values.mode "CronJob") (or .podMonitor .alerts .dashboard) -}}
    {{- fail "a CronJob has no metrics; disable monitoring, and set config.ping_url_file" -}}
  {{- end -}}
{{- end -}}
{{- end -}}

{{/* A destination that is a directory must outlive the pod.  The arguments are the
     values and its URL. */}}
{{- define "lifeboat.validateDirectory" -}}
{{- $values := first . -}}
{{- $path := last . -}}
{{- $lasts := not (hasPrefix "/" $path) -}}
{{- range $mount := $values.volumeMounts -}}
  {{- if hasPrefix (print (clean $mount.mountPath) "/") (print (clean $path) "/") -}}
    {{- range $values.volumes -}}
      {{- $isTemporary := or (hasKey . "emptyDir") (hasKey . "ephemeral") -}}
      {{- $lasts = or $lasts (and (eq .name $mount.name) (not $isTemporary)) -}}
    {{- end -}}
  {{- end -}}
{{- end -}}
{{- if not $lasts -}}
  {{- fail (printf "the destination %s would be deleted with the pod; mount a lasting volume there with volumes and volumeMounts" $path) -}}
{{- end -}}
{{- end -}}

{{/* Kubernetes reports a DaemonSet without pods as rolled out.  `helm template`
     sees no nodes, and cannot check this. */}}
{{- define "lifeboat.validateNodes" -}}
{{- $selector := . -}}
{{- $nodes := (lookup "v1" "Node" "" "").items -}}
{{- $found := not $nodes -}}
{{- range $nodes -}}
  {{- $labels := .metadata.labels | default dict -}}
  {{- $matches := true -}}
  {{- range $key, $value := $selector -}}
    {{- $matches = and $matches (hasKey $labels $key) (eq (get $labels $key) $value) -}}
  {{- end -}}
  {{- $found = or $found $matches -}}
{{- end -}}
{{- if not $found -}}
  {{- fail (printf "no node has the labels %s; set preset or nodeSelector" (toJson $selector)) -}}
{{- end -}}
{{- end -}}
