{{- if and (eq .Values.preset "openshift") (eq .Values.mode "DaemonSet") -}}
{{- if not .Values.serviceAccountName -}}
apiVersion: v1
kind: ServiceAccount
metadata:
  {{- include "lifeboat.metadata" . | nindent 2 }}
---
{{ end -}}
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  {{- include "lifeboat.metadata" . | nindent 2 }}
rules:
  - apiGroups: [security.openshift.io]
    resources: [securitycontextconstraints]
    resourceNames: [privileged]
    verbs: [use]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  {{- include "lifeboat.metadata" . | nindent 2 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ include "lifeboat.name" . }}}
subjects:
  - kind: ServiceAccount
    name: {{ .Values.serviceAccountName | default (include "lifeboat.name" .) }}
    namespace: {{ .Release.Namespace | quote }}
{{- end }}
