{{/* exchange.earlierPods has the nodes of the pods that the chart of 1.5.0 has made, and says whether
one of these pods has no TLS. It is empty if there is no such pod. */}}
{{- define "exchange.earlierPods" -}}
{{- $found := dict -}}
{{- range (lookup "v1" "Pod" .Release.Namespace "").items -}}
  {{- if and (regexMatch (printf "^%s-voter-[0-9]+$" (regexQuoteMeta $.Release.Name)) .metadata.name)
    (not (hasKey .metadata.labels "exchange/chart")) -}}
    {{- $hasTLS := false -}}
    {{- range .spec.volumes }}{{ $hasTLS = or $hasTLS (eq .name "clients-tls") }}{{ end -}}
    {{- $_ := set $found "plain" (or $found.plain (not $hasTLS)) -}}
    {{- $_ = set $found "nodes" (append ($found.nodes | default list) (.spec.nodeName | default .metadata.name)) -}}
  {{- end -}}
{{- end -}}
{{ toJson $found }}
{{- end }}

{{/* exchange.checkUpgrade stops an upgrade from 1.5.0 that a new default would harm. */}}
{{- define "exchange.checkUpgrade" -}}
{{- if or (hasKey .Values "strict") (hasKey .Values.config "strict") (not .Values.backup) -}}
  {{- fail "the value strict is gone, because the chart now always has its effects; take it out, and upgrade with -f FILE, not with --reuse-values (`helm get values` prints your values)" -}}
{{- end -}}
{{- with include "exchange.earlierPods" . | fromJson -}}
  {{- if and .plain (not $.Values.tls.clientsSecret) (not $.Values.tls.allowPlain) -}}
    {{- fail "this release's clients use no TLS, and the chart now turns it on; upgrade with tls.allowPlain=true, and then see \"Turn TLS on or off\" in docs/operate/kubernetes-updates.md" -}}
  {{- end -}}
  {{- if and (eq $.Values.voters.separateNodes "required") (lt (len (uniq .nodes)) (len .nodes)) -}}
    {{- fail "some voters share a node, and the chart now requires a node for each; upgrade with voters.separateNodes=preferred, and take that out when there are enough nodes" -}}
  {{- end -}}
{{- end -}}
{{- end }}
