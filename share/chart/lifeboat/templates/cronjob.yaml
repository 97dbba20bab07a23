{{- if eq .Values.mode "CronJob" -}}
apiVersion: batch/v1
kind: CronJob
metadata:
  {{- include "lifeboat.metadata" . | nindent 2 }}
spec:
  schedule: {{ .Values.cronJob.schedule | quote }}
  {{- with .Values.cronJob.timeZone }}
  timeZone: {{ quote . }}
  {{- end }}
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      backoffLimit: 2
      activeDeadlineSeconds: {{ int .Values.cronJob.activeDeadlineSeconds }}
      template:
        metadata:
          {{- include "lifeboat.podMetadata" . | nindent 10 }}
        spec:
          restartPolicy: Never
          {{- include "lifeboat.pod" (dict "top" . "args" (list "daemon" "run" "--once")) | nindent 10 }}
{{- end }}
