{{- if eq .Values.mode "Deployment" -}}
apiVersion: apps/v1
kind: Deployment
metadata:
  {{- include "lifeboat.metadata" . | nindent 2 }}
spec:
  replicas: 1
  # Two daemons must not write under one node name.
  strategy: {type: Recreate}
  selector:
    matchLabels:
      {{- include "lifeboat.labels" . | nindent 6 }}
  template:
    metadata:
      {{- include "lifeboat.podMetadata" . | nindent 6 }}
    spec:
      {{- include "lifeboat.pod" (dict "top" . "isDaemon" true "args" (list "daemon" "run")) | nindent 6 }}
---
apiVersion: v1
kind: Service
metadata:
  {{- include "lifeboat.metadata" . | nindent 2 }}
spec:
  selector:
    {{- include "lifeboat.labels" . | nindent 4 }}
  ports:
    - {name: metrics, port: {{ int .Values.port }}, targetPort: metrics}
{{- end }}
