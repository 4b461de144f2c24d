{{- /*
The pods' files only bootstrap the market, so a hook applies the reference data. It runs at every
upgrade, because only the exchange knows what an earlier upgrade has applied. It also runs without
any data in the values, which may have lost their last section.
*/ -}}
{{- if .Values.applyReferenceData }}
{{- include "exchange.checkEarlierData" . }}
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ .Release.Name }}-apply
  labels: {{- include "exchange.labels" . | nindent 4 }}
  annotations:
    # Never at an installation: the replicas may wait for an operator then.
    helm.sh/hook: post-upgrade
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    helm.sh/hook-output-log-policy: hook-failed
spec:
  # The command itself waits for a leader, and retries after a change of leader.
  backoffLimit: 0
  template:
    {{- include "exchange.task" (dict "root" . "args" (list "admin" "apply" "/etc/exchange/settings.toml")) | nindent 4 }}
{{- end }}
