{{- include "lifeboat.validate" . -}}
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "lifeboat.metadata" . | nindent 2 }}
data:
  # Credentials, the signing key and the ping URL belong in a Secret.
  snapshotd.yml: |
    {{- include "lifeboat.config" . | nindent 4 }}
