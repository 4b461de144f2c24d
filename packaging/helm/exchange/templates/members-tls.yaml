{{- $name := print .Release.Name "-members-tls" }}
{{- $made := lookup "v1" "Secret" .Release.Namespace $name }}
{{- /* The Secret stays in the release when another one is used, or Helm 3 could not roll back. */}}
{{- if or (not .Values.tls.membersSecret) (eq (dig "metadata" "annotations" "meta.helm.sh/release-name" "" $made) .Release.Name) }}
# The certificate by which replicas and commands know each other. It has the names of all 16 ids:
# the pods of a StatefulSet mount the same Secrets, so separate keys would not separate them.
# Like the volumes, it outlives the release.
apiVersion: v1
kind: Secret
type: kubernetes.io/tls
metadata:
  name: {{ $name }}
  labels: {{- include "exchange.labels" . | nindent 4 }}
  annotations:
    helm.sh/resource-policy: keep
    {{- with include "exchange.chosenCluster" . }}
    exchange/cluster: {{ quote . }}
    {{- end }}
data:
  {{- with $made }}
  {{- toYaml .data | nindent 2 }}
  {{- else }}
  {{- $names := list }}
  {{- $cluster := include "exchange.cluster" $ }}
  {{- range untilStep 1 17 1 }}
    {{- $names = append $names (printf "replica-%d.%s" . $cluster) }}
  {{- end }}
  {{- /* A replica that returns makes many handshakes at once, and those with RSA cost more. */}}
  {{- $authority := genCAWithKey "authority" 3650 (genPrivateKey "ecdsa") }}
  {{- $certificate := genSignedCertWithKey "replicas" nil $names 3650 $authority (genPrivateKey "ecdsa") }}
  ca.crt: {{ b64enc $authority.Cert }}
  tls.crt: {{ b64enc $certificate.Cert }}
  tls.key: {{ b64enc $certificate.Key }}
  {{- end }}
{{- end }}
