{{- /* Each pod has the name of the member that it restores.  It can therefore be
       created only while that member is stopped, and the member cannot start
       until the pod is deleted. */ -}}
{{- $r := .Values.restore -}}
{{- if $r.statefulSet -}}
{{- if or .Release.IsUpgrade (lookup "v1" "ServiceAccount" .Release.Namespace "default") -}}
  {{- fail "restore.statefulSet is only for 'helm template'" -}}
{{- end -}}
{{- if kindIs "invalid" $r.user }}{{ fail "set restore.user to etcd's user ID" }}{{ end -}}
{{- $user := int $r.user -}}
{{- $url := required "set restore.peerURL" $r.peerURL -}}
{{- $from := first (required "a restore requires config.destinations" .Values.config.destinations) -}}
{{- $time := now | unixEpoch -}}
{{- $members := list -}}
{{- range until (int $r.replicas) -}}
  {{- $name := printf "%s-%d" $r.statefulSet . -}}
  {{- $members = append $members (printf "%s=%s" $name (replace "{name}" $name $url)) -}}
{{- end -}}
{{- range until (int $r.replicas) }}
{{- $name := printf "%s-%d" $r.statefulSet . }}
---
apiVersion: v1
kind: Pod
metadata:
  name: {{ $name }}
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    app.kubernetes.io/name: lifeboat-restore
    {{- with $.Values.podLabels }}{{ toYaml . | nindent 4 }}{{ end }}
  annotations: {{ toJson $.Values.podAnnotations }}
spec:
  restartPolicy: Never
  {{- include "lifeboat.podAccount" $ | nindent 2 }}
  tolerations: [{operator: Exists}]
  securityContext:
    runAsNonRoot: {{ ne $user 0 }}
    runAsUser: {{ $user }}
    runAsGroup: {{ $user }}
    fsGroup: {{ $user }}
    fsGroupChangePolicy: OnRootMismatch
  initContainers:
    - name: restore
      {{- include "lifeboat.image" $ | nindent 6 }}
      command:
        - /usr/bin/lifeboat
        - restore
        - data-dir
        - {{ quote $r.snapshot }}
        - {{ print "--destination=" ($from.name | default $from.url) | quote }}
        - --data-dir=/volume/lifeboat-new-{{ $time }}
        - --name={{ $name }}
        - --initial-advertise-peer-urls={{ replace "{name}" $name $url }}
        - --initial-cluster={{ join "," $members }}
        - --safe-revision={{ $time }}
        - --clear-alarms
        {{- if $r.identitySecret }}
        - --identity=/identity/backup.key
        {{- end }}
        {{- range $r.args }}
        - {{ kindIs "string" . | ternary . (int64 .) | quote }}
        {{- end }}
      terminationMessagePolicy: FallbackToLogsOnError
      env:
        - {name: TMPDIR, value: /var/tmp}
        {{- with $.Values.env }}{{ toYaml . | nindent 8 }}{{ end }}
      resources: {{ toJson $.Values.resources }}
      {{- include "lifeboat.restricted" $ | nindent 6 }}
      volumeMounts:
        - {name: config, mountPath: /etc/lifeboat, readOnly: true}
        - {name: etcd, mountPath: /volume}
        - {name: tmp, mountPath: /var/tmp}
        {{- if $r.identitySecret }}
        - {name: identity, mountPath: /identity, readOnly: true}
        {{- end }}
        {{- with $.Values.volumeMounts }}{{ toYaml . | nindent 8 }}{{ end }}
  containers:
    - name: swap
      image: {{ $r.shellImage }}
      workingDir: /volume
      command: [sh, -ec, {{ $.Files.Get "files/swap.sh" | replace "$" "$$" | quote }}, swap, {{ quote $r.dataDir }}, {{ quote $time }}]
      terminationMessagePolicy: FallbackToLogsOnError
      resources: {{ toJson $.Values.resources }}
      {{- include "lifeboat.restricted" $ | nindent 6 }}
      volumeMounts:
        - {name: etcd, mountPath: /volume}
  volumes:
    {{- include "lifeboat.configVolume" $ | nindent 4 }}
    - name: etcd
      persistentVolumeClaim: {claimName: {{ $r.claim }}-{{ $name }}}
    - name: tmp
      emptyDir: {}
    {{- with $r.identitySecret }}
    - name: identity
      secret: {secretName: {{ quote . }}, defaultMode: 0400}
    {{- end }}
    {{- with $.Values.volumes }}{{ toYaml . | nindent 4 }}{{ end }}
{{- end }}
{{- end }}
