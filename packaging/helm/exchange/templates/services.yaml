{{- $ports := include "exchange.ports" . | fromYaml }}
{{- $atGateways := eq .Values.services.clientsAt "gateways" }}
{{- if and $atGateways (eq (int .Values.gateways.count) 0) }}
  {{- fail "services.clientsAt is gateways, but gateways.count is 0" }}
{{- end }}
# The members' names. Replicas become ready only together, so the names must resolve before that.
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}-members
  labels: {{- include "exchange.labels" . | nindent 4 }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {{- include "exchange.selector" . | nindent 4 }}
  ports:
    {{- range list "replication" "admin" "http" }}
    - {name: {{ . }}, port: {{ get $ports . }}}
    {{- end }}
{{- $tls := not (empty (include "exchange.clientsSecret" .)) }}
{{- $plain := dict "orders" (list "fix" "ouch") "feed" (list "itch" "glimpse") "web" (list "http_public") }}
{{- $secure := dict "orders" (list "fix" "ouch") "feed" (list "itch_tls" "glimpse_tls") "web" (list "http_tls") }}
{{- /* An update that turns TLS on or off may wait for a voter, or stop at a wrong Secret. No pod
has the new ports then, so the Services keep the earlier ports too. */}}
{{- $switches := false }}
{{- range (lookup "v1" "Pod" .Release.Namespace "").items }}
  {{- if regexMatch (printf "^%s-(voter|gateway)-[0-9]+$" (regexQuoteMeta $.Release.Name)) .metadata.name }}
    {{- $hasTLS := false }}
    {{- range .spec.volumes }}{{ $hasTLS = or $hasTLS (eq .name "clients-tls") }}{{ end }}
    {{- $switches = or $switches (ne $hasTLS $tls) }}
  {{- end }}
{{- end }}
{{- $ports = merge $ports (include "exchange.portsWithTLS" (not $tls) | fromYaml) }}
{{- range $name, $keys := ternary $secure $plain $tls }}
{{- $service := get $.Values.services $name }}
{{- $mayBePlain := or (eq $service.type "ClusterIP") $.Values.tls.allowPlain }}
{{- if and $switches $mayBePlain }}
  {{- $keys = concat (get $plain $name) (get $secure $name) | uniq }}
{{- end }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ $.Release.Name }}-{{ $name }}
  labels: {{- include "exchange.labels" $ | nindent 4 }}
  annotations: {{- toYaml $service.annotations | nindent 4 }}
spec:
  type: {{ $service.type }}
  {{- if ne $service.type "ClusterIP" }}
  # Keeps the clients' addresses, for the limits per address and a session's networks.
  externalTrafficPolicy: Local
  {{- end }}
  selector:
    {{- include "exchange.selector" $ | nindent 4 }}
    {{- if $atGateways }}
    app.kubernetes.io/component: gateway
    {{- end }}
  # By its name, a port leads only to the pods that have it: an update turns TLS on one at a time.
  ports:
    {{- range $keys }}
    - {name: {{ replace "_" "-" . }}, port: {{ get $ports . }}, targetPort: {{ replace "_" "-" . }}}
    {{- end }}
{{- end }}
