{{- /*
Pods that an update has not reached need their earlier Secret, and so does a rollback: Helm 3 fails
at a Secret that exists and is not in the release. So the release takes over the Secrets that pods
use, and those that it has kept. It does so without the annotation that keeps them, and the next
upgrade deletes those that no pod uses any more.
*/ -}}
{{- $used := dict }}
{{- range (lookup "v1" "Pod" .Release.Namespace "").items }}
  {{- range .spec.volumes }}
    {{- with .secret }}{{ $_ := set $used .secretName true }}{{ end }}
  {{- end }}
{{- end }}
{{- $present := include "exchange.configSecret" . }}
{{- $ours := printf "^%s-config(-[0-9a-f]{10})?$" (regexQuoteMeta .Release.Name) }}
{{- range (lookup "v1" "Secret" .Release.Namespace "").items }}
{{- $name := .metadata.name }}
{{- $annotations := .metadata.annotations | default dict }}
{{- if and (regexMatch $ours $name) (ne $name $present) (eq (get $annotations "meta.helm.sh/release-name") $.Release.Name)
  (or (hasKey $used $name) (hasKey $annotations "helm.sh/resource-policy")) }}
---
apiVersion: v1
kind: Secret
metadata:
  name: {{ $name }}
  labels: {{- include "exchange.labels" $ | nindent 4 }}
data: {{- toYaml .data | nindent 2 }}
{{- end }}
{{- end }}
