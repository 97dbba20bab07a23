{{- /* A destination may have backups from before this release, so its pods are
       tested too.  The tests run where those pods do, with the same files. */ -}}
{{- $name := include "lifeboat.name" . -}}
{{- $tests := list (list "daemon" "check" "--require-etcd") -}}
{{- if eq .Values.mode "CronJob" -}}
  {{- $tests = list (list "daemon" "run" "--once") -}}
{{- else if eq .Values.mode "Deployment" -}}
  {{- $tests = append $tests (list "status" (printf "--listen=%s:%d" $name (int .Values.port))) -}}
{{- else -}}
  {{- $tests = append $tests (list "status") -}}
{{- end -}}
{{- range .Values.config.destinations | default (list (dict "name" "none-is-configured")) -}}
  {{- $tests = append $tests (list "status" (print "--destination=" (.name | default .url))) -}}
{{- end -}}
{{- range $i, $args := $tests }}
---
apiVersion: v1
kind: Pod
metadata:
  name: {{ $name }}-test-{{ $i }}
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    app.kubernetes.io/name: lifeboat-test
    app.kubernetes.io/instance: {{ $.Release.Name | quote }}
    {{- with $.Values.podLabels }}{{ toYaml . | nindent 4 }}{{ end }}
  annotations:
    helm.sh/hook: test
    helm.sh/hook-weight: {{ quote $i }}
    helm.sh/hook-delete-policy: before-hook-creation
    {{- with $.Values.podAnnotations }}{{ toYaml . | nindent 4 }}{{ end }}
spec:
  restartPolicy: Never
  {{- include "lifeboat.pod" (dict "top" $ "isTest" true "args" $args) | nindent 2 }}
{{- end }}
