{{- /*
Pods that an update has not reached need their earlier Secret, and so does a rollback: Helm 3 fails
at a Secret that exists and is not in the release. So the release takes over the Secrets that pods
use, and those that it has kept. A Secret that no pod uses loses the annotation that keeps it, and
the next upgrade deletes it. Not sooner: a rollback deletes Secrets without looking at the pods.
*/ -}}
{{- $used := dict }}
{{- range (lookup "v1" "Pod" .Release.Namespace "").items }}
  {{- /* The pod of a failed Job stays for its log, but needs no files. */}}
  {{- if not (has (dig "status" "phase" "" .) (list "Succeeded" "Failed")) }}
    {{- range .spec.volumes }}
      {{- with .secret }}{{ $_ := set $used .secretName true }}{{ end }}
    {{- end }}
  {{- end }}
{{- end }}
{{- $present := include "exchange.configSecret" . }}
{{- $ours := printf "^%s-config-[0-9a-f]{10}$" (regexQuoteMeta .Release.Name) }}
{{- $unusedBytes := 0 }}
{{- range (lookup "v1" "Secret" .Release.Namespace "").items }}
{{- $name := .metadata.name }}
{{- $annotations := .metadata.annotations | default dict }}
{{- if and (regexMatch $ours $name) (ne $name $present) (eq (get $annotations "meta.helm.sh/release-name") $.Release.Name)
  (or (hasKey $used $name) (and (hasKey $annotations "helm.sh/resource-policy") (lt $unusedBytes 1048576))) }}
---
apiVersion: v1
kind: Secret
metadata:
  name: {{ $name }}
  labels: {{- include "exchange.labels" $ | nindent 4 }}
  {{- if hasKey $used $name }}
  annotations:
    helm.sh/resource-policy: keep
  {{- else }}
    {{- /* The release must fit into a Secret too, so further ones wait for a later upgrade. */}}
    {{- $unusedBytes = add $unusedBytes (toJson .data | len) }}
  {{- end }}
data: {{- toYaml .data | nindent 2 }}
{{- end }}
{{- end }}
