{{/* exchange.selector selects all pods of the release. */}}
{{- define "exchange.selector" -}}
app.kubernetes.io/name: exchange
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{- define "exchange.labels" -}}
{{ include "exchange.selector" . }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
helm.sh/chart: {{ .Chart.Name }}-{{ .Chart.Version }}
{{- end }}

{{/* exchange.ports are the same in every pod. Their names are those of the configuration file. */}}
{{- define "exchange.ports" -}}
fix: 9101
ouch: 9111
itch: 9121
glimpse: 9141
http: 9151
replication: 9171
admin: 9191
{{- if .Values.tls.clientsSecret }}
itch_tls: 9221
glimpse_tls: 9241
http_tls: 9251
{{- else }}
http_public: 9181
{{- end }}
{{- end }}

{{- define "exchange.membersSecret" -}}
{{ .Values.tls.membersSecret | default (printf "%s-members-tls" .Release.Name) }}
{{- end }}

{{/* exchange.guarded is not empty if Kubernetes replaces the pods, as guard.yaml allows. */}}
{{- define "exchange.guarded" -}}
{{- if and (ne (toString .Values.updates) "manual") (semverCompare ">=1.30.0-0" .Capabilities.KubeVersion.Version) -}}
true
{{- end -}}
{{- end }}
