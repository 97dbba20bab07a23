{{- $labels := .Values.monitoring.labels -}}
{{- if .Values.monitoring.podMonitor }}
---
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  {{- include "lifeboat.metadata" . | nindent 2 }}
  {{- with $labels }}{{ toYaml . | nindent 4 }}{{ end }}
spec:
  selector:
    matchLabels:
      {{- include "lifeboat.labels" . | nindent 6 }}
  # The alerts expect the job "lifeboat", and name the instance.
  jobLabel: app.kubernetes.io/name
  podMetricsEndpoints:
    - port: metrics
      relabelings:
        - action: replace
          {{- if eq .Values.mode "DaemonSet" }}
          sourceLabels: [__meta_kubernetes_pod_node_name]
          {{- else }}
          replacement: {{ .Release.Namespace }}/{{ include "lifeboat.name" . }}
          {{- end }}
          targetLabel: instance
{{- end }}
{{- if .Values.monitoring.alerts }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  {{- include "lifeboat.metadata" . | nindent 2 }}
  {{- with $labels }}{{ toYaml . | nindent 4 }}{{ end }}
spec:
  {{- .Files.Get "files/lifeboat.rules.yml" | required "the chart lacks files/lifeboat.rules.yml" | nindent 2 }}
{{- end }}
{{- if .Values.monitoring.dashboard }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "lifeboat.name" . }}-dashboard
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "lifeboat.labels" . | nindent 4 }}
    {{- merge (dict) $labels (dict "grafana_dashboard" "1") | toYaml | nindent 4 }}
data:
  lifeboat.json: |
    {{- .Files.Get "files/dashboard.json" | required "the chart lacks files/dashboard.json" | nindent 4 }}
{{- end }}
