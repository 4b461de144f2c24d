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
{{- /* A removed member is not ready. Any other would count as down without its pod. */}}
{{- range (lookup "v1" "Pod" .Release.Namespace "").items }}
  {{- $pod := .metadata.name }}
  {{- if and (regexMatch (printf "^%s-voter-[0-9]+$" (regexQuoteMeta $.Release.Name)) $pod) (not (hasKey $members $pod)) }}
    {{- if include "exchange.ready" . }}
      {{- fail (printf "voters.count leaves out %s, which is still a voter; remove it with `exchange admin member remove`, and wait until its pod is not ready" $pod) }}
    {{- end }}
  {{- end }}
{{- end }}
{{- $list := "" }}
{{- range $members }}
  {{- $list = printf "%s  %s,\n" $list (include "exchange.toml" .) }}
{{- end }}
{{- $files := dict "settings.toml" (include "exchange.settings" .) }}
{{- range $pod, $member := $members }}
  {{- $_ := set $files (print $pod ".toml") (printf
    "id = %d\ndir = \"/var/lib/exchange/data\"\nmembers = [\n%s]\ninclude = \"settings.toml\"\n" (int $member.id) $list) }}
{{- end }}
{{- $bytes := values $files | join "" | len }}
{{- if gt $bytes 1048576 }}
  {{- fail (printf "config makes %d bytes of files, and a Secret holds 1 MiB; leave the reference data out of config, and load it with `exchange admin apply`" $bytes) }}
{{- end }}
# The settings, and a small file for each pod that includes them. It is a Secret, because it can
# have the hashes of passwords. Each version of the settings has a Secret of its own, so a pod keeps
# its files until it is replaced: neither an upgrade nor a rollback may delete them.
apiVersion: v1
kind: Secret
metadata:
  name: {{ include "exchange.configSecret" . }}
  labels: {{- include "exchange.labels" . | nindent 4 }}
  annotations:
    helm.sh/resource-policy: keep
    argocd.argoproj.io/sync-options: PruneLast=true,ServerSideApply=true
data:
  {{- range $name, $text := $files }}
  {{ $name }}: {{ b64enc $text }}
  {{- end }}
