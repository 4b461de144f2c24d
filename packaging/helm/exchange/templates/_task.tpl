{{/* exchange.task is the template of a Job's pod. It runs a command with the files of the first
voter. The argument has root, args, and optionally further mounts, volumes, affinity and
withoutFiles. Its labels keep it out of the Services and the disruption budgets. */}}
{{- define "exchange.task" -}}
{{- $root := .root -}}
metadata:
  labels:
    app.kubernetes.io/name: exchange-task
    app.kubernetes.io/instance: {{ quote $root.Release.Name }}
spec:
  restartPolicy: Never
  {{- include "exchange.podBasics" $root | nindent 2 }}
  nodeSelector: {{- toYaml $root.Values.voters.nodeSelector | nindent 4 }}
  tolerations: {{- toYaml $root.Values.voters.tolerations | nindent 4 }}
  affinity: {{- .affinity | default dict | toYaml | nindent 4 }}
  containers:
    - name: exchange
      {{- include "exchange.containerBasics" $root | nindent 6 }}
      {{- if .withoutFiles }}
      args: {{ toJson .args }}
      {{- else }}
      args: {{ concat .args (list "-c" (printf "/etc/exchange/%s-voter-0.toml" $root.Release.Name)) | toJson }}
      {{- end }}
      resources:
        requests: {cpu: 100m, memory: 128Mi}
        limits: {{- $root.Values.voters.resources.limits | default dict | toYaml | nindent 10 }}
      volumeMounts:
        {{- if not .withoutFiles }}{{ include "exchange.fileMounts" $root | nindent 8 }}{{ end }}
        {{- range .mounts }}
        - {{ toJson . }}
        {{- end }}
  volumes:
    {{- if not .withoutFiles }}{{ include "exchange.fileVolumes" $root | nindent 4 }}{{ end }}
    {{- range .volumes }}
    - {{ toJson . }}
    {{- end }}
{{- end }}
