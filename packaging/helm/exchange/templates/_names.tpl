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
{{ include "exchange.portsWithTLS" (include "exchange.clientsSecret" .) }}
{{- end }}

{{/* exchange.portsWithTLS takes whether the clients use TLS. */}}
{{- define "exchange.portsWithTLS" -}}
fix: 9101
ouch: 9111
itch: 9121
glimpse: 9141
http: 9151
replication: 9171
admin: 9191
{{- if . }}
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

{{/* exchange.clientsSecret is empty if the clients use no TLS. */}}
{{- define "exchange.clientsSecret" -}}
{{ .Values.tls.clientsSecret | default (.Values.tls.allowPlain | ternary "" (print .Release.Name "-clients-tls")) }}
{{- end }}

{{/* exchange.ready takes a pod, and is not empty if that pod is ready. */}}
{{- define "exchange.ready" -}}
{{- range .status.conditions }}{{ if and (eq $.status.phase "Running") (eq .type "Ready") (eq .status "True") }}true{{ end }}{{ end -}}
{{- end }}

{{/* exchange.guarded is not empty if Kubernetes replaces the pods, as guard.yaml allows. */}}
{{- define "exchange.guarded" -}}
{{- if and (ne (toString .Values.updates) "manual") (semverCompare ">=1.30.0-0" .Capabilities.KubeVersion.Version) -}}
true
{{- end -}}
{{- end }}

{{/* exchange.bytes reads a size such as 50Gi. The API server rewrites sizes: 1024Gi becomes 1Ti. */}}
{{- define "exchange.bytes" -}}
{{- $number := regexFind "^[0-9.]+(e[0-9]+)?" . -}}
{{- $units := dict "m" 1e-3 "k" 1e3 "M" 1e6 "G" 1e9 "T" 1e12 "P" 1e15
  "Ki" 0x1p10 "Mi" 0x1p20 "Gi" 0x1p30 "Ti" 0x1p40 "Pi" 0x1p50 -}}
{{ mulf $number (get $units (trimPrefix $number .) | default 1) | ceil | int64 }}
{{- end }}

{{/* exchange.chosenCluster is the name that the chart gives a cluster without config.cluster. Empty:
the program's default. A name can never change, so only a new release beside another one gets the
release's name. The members' Secret remembers it, and outlives the release as the volumes do. */}}
{{- define "exchange.chosenCluster" -}}
{{- $made := lookup "v1" "Secret" .Release.Namespace (print .Release.Name "-members-tls") -}}
{{- if $made -}}
  {{- dig "metadata" "annotations" "exchange/cluster" "" $made -}}
{{- else if and .Release.IsInstall (not .Values.config.cluster) (not .Values.tls.membersSecret)
  (not (lookup "v1" "PersistentVolumeClaim" .Release.Namespace (printf "data-%s-voter-0" .Release.Name))) -}}
  {{- $name := "" -}}
  {{- range (lookup "apps/v1" "StatefulSet" .Release.Namespace "").items -}}
    {{- if eq (dig "metadata" "labels" "app.kubernetes.io/name" "" .) "exchange" -}}
      {{- $name = $.Release.Name -}}
    {{- end -}}
  {{- end -}}
  {{- $name -}}
{{- end -}}
{{- end }}

{{- define "exchange.cluster" -}}
{{ .Values.config.cluster | default (include "exchange.chosenCluster" .) | default "exchange" }}
{{- end }}
