{{- if eq .Values.mode "DaemonSet" -}}
apiVersion: apps/v1
kind: DaemonSet
metadata:
  {{- include "lifeboat.metadata" . | nindent 2 }}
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
      {{- include "lifeboat.podMetadata" . | nindent 6 }}
    spec:
      {{- include "lifeboat.pod" (dict "top" . "isDaemon" true "args" (list "daemon" "run" "--node=$(NODE_NAME)")) | nindent 6 }}
{{- end }}
