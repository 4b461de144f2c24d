{{- $voters := int .Values.voters.count }}
{{- $gateways := int .Values.gateways.count }}
{{- if eq (mod $voters 2) 0 }}
  {{- fail "voters.count must be odd: 3 survive the failure of one, 5 of two" }}
{{- end }}
{{- if gt (add $voters $gateways) 16 }}
  {{- fail "voters.count and gateways.count: a cluster has at most 16 members" }}
{{- end }}
{{- if gt (len .Release.Name) 44 }}
  {{- fail "the release's name has more than 44 characters, too many for its pods' labels" }}
{{- end }}
{{- $members := include "exchange.members" . | fromYaml }}
{{- $settings := include "exchange.settings" . }}
# One file for each pod. It is a Secret, because it can have the hashes of passwords.
apiVersion: v1
kind: Secret
metadata:
  name: {{ .Release.Name }}-config
  labels: {{- include "exchange.labels" . | nindent 4 }}
data:
  {{- range $pod, $member := $members }}
  {{- $text := printf "id = %d%s\nmembers = [\n" (int $member.id) $settings }}
  {{- range $name := keys $members | sortAlpha }}
    {{- $text = printf "%s  %s,\n" $text (include "exchange.toml" (get $members $name)) }}
  {{- end }}
  {{ $pod }}.toml: {{ print $text "]\n" | b64enc }}
  {{- end }}
