{{- /*
The pods' files only bootstrap the market, so a hook applies later changes of the reference data.
It runs only if that data has changed since the last revision, or if its last run has failed. So an
upgrade of the image does not stumble over what commands have changed.
*/ -}}
{{- if .Values.applyReferenceData }}
{{- $name := print .Release.Name "-apply" }}
{{- $first := print .Release.Name "-voter" }}
{{- $spec := dig "spec" "template" "spec" dict (lookup "apps/v1" "StatefulSet" .Release.Namespace $first) |
  default (dig "spec" dict (lookup "v1" "Pod" .Release.Namespace (print $first "-0"))) }}
{{- $before := "" }}
{{- range $spec.volumes }}
  {{- if eq .name "config" }}
    {{- $before = dig "data" "settings.toml" "" (lookup "v1" "Secret" $.Release.Namespace .secret.secretName) | b64dec }}
  {{- end }}
{{- end }}
{{- $hasData := false }}
{{- $changed := false }}
{{- range $key := list "calendars" "instruments" "participants" "participant_groups" "participant_limits"
  "fix_sessions" "ouch_accounts" "operators" "day" }}
  {{- if hasKey $.Values.config $key }}
    {{- $hasData = true }}
    {{- $line := printf "\n%s = %s" $key (include "exchange.toml" (get $.Values.config $key)) }}
    {{- $changed = or $changed (not (contains $line $before)) }}
  {{- else if regexMatch (printf "\n%s = [\\[{][^\\]}]" $key) $before }}
    {{- fail (printf "config.%s is gone, but the cluster would keep its entries; to remove them, write it as %s. To keep them and change them by commands, upgrade once with applyReferenceData=false" $key (has $key (list "day" "participant_groups" "participant_limits") | ternary "{}" "[]")) }}
  {{- end }}
{{- end }}
{{- if and $hasData (or $changed (lookup "batch/v1" "Job" .Release.Namespace $name)) }}
{{- /* A leader of 1.5.0 would undo commands without a confirmation. */}}
{{- if include "exchange.earlierPods" . | fromJson }}
  {{- fail "the reference data in config has changed, and some voters still have the chart of 1.5.0; upgrade with the earlier data first, and change it when all pods are replaced" }}
{{- end }}
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $name }}
  labels: {{- include "exchange.labels" . | nindent 4 }}
  annotations:
    # Never at an installation: the replicas may wait for an operator then.
    helm.sh/hook: post-upgrade
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    helm.sh/hook-output-log-policy: hook-failed
spec:
  # The command retries by itself after a change of leader.
  backoffLimit: 0
  template:
    {{- include "exchange.task" (dict "root" . "args" (list "admin" "apply" "/etc/exchange/settings.toml")) | nindent 4 }}
{{- end }}
{{- end }}
