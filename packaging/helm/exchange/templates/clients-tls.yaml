{{- $name := print .Release.Name "-clients-tls" }}
{{- $made := lookup "v1" "Secret" .Release.Namespace $name }}
{{- $used := not (or .Values.tls.clientsSecret .Values.tls.allowPlain) }}
{{- /* The Secret stays in the release when it is not used any more, or Helm 3 could not roll back. */}}
{{- if or $used (eq (dig "metadata" "annotations" "meta.helm.sh/release-name" "" $made) .Release.Name) }}
# The certificate of the clients' ports, unless the values name another one. Clients trust its
# ca.crt, so it outlives the release.
apiVersion: v1
kind: Secret
type: kubernetes.io/tls
metadata:
  name: {{ $name }}
  labels: {{- include "exchange.labels" . | nindent 4 }}
  annotations:
    helm.sh/resource-policy: keep
data:
  {{- with $made }}
  {{- toYaml .data | nindent 2 }}
  {{- else }}
  {{- $names := list "localhost" }}
  {{- range list "orders" "feed" "web" }}
    {{- $service := printf "%s-%s" $.Release.Name . }}
    {{- $long := printf "%s.%s" $service $.Release.Namespace }}
    {{- $names = concat $names (list $service $long (print $long ".svc") (print $long ".svc." $.Values.clusterDomain)) }}
  {{- end }}
  {{- $authority := genCAWithKey "authority for clients" 3650 (genPrivateKey "ecdsa") }}
  {{- $certificate := genSignedCertWithKey "exchange" nil $names 3650 $authority (genPrivateKey "ecdsa") }}
  ca.crt: {{ b64enc $authority.Cert }}
  tls.crt: {{ b64enc $certificate.Cert }}
  tls.key: {{ b64enc $certificate.Key }}
  {{- end }}
{{- end }}
