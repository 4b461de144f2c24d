{{- if and .Values.backup.schedule (ne (toString .Values.config.durability) "none") }}
{{- $name := print .Release.Name "-backup" }}
{{- $voter := print .Release.Name "-voter-0" }}
{{- $beside := dict "topologyKey" "kubernetes.io/hostname"
  "labelSelector" (dict "matchLabels" (dict "statefulset.kubernetes.io/pod-name" $voter)) }}
{{- $affinity := dict "podAffinity" (dict "requiredDuringSchedulingIgnoredDuringExecution" (list $beside)) }}
{{- $mount := dict "name" "backups" "mountPath" "/var/backups/exchange" }}
{{- $volume := dict "name" "backups" "persistentVolumeClaim" (dict "claimName" (.Values.backup.claim | default $name)) }}
{{- if not .Values.backup.claim }}
{{- $made := lookup "v1" "PersistentVolumeClaim" .Release.Namespace $name }}
# Like the replicas' volumes, the backups outlive the release.
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: {{ $name }}
  labels: {{- include "exchange.labels" . | nindent 4 }}
  annotations:
    helm.sh/resource-policy: keep
spec:
  accessModes: [ReadWriteOnce]
  {{- /* The class of a claim never changes. */}}
  {{- with empty $made | ternary .Values.voters.storage.className (dig "spec" "storageClassName" "" $made) }}
  storageClassName: {{ quote . }}
  {{- end }}
  resources:
    requests:
      storage: {{ quote .Values.backup.size }}
---
{{- if ne (dig "status" "phase" "" $made) "Bound" }}
{{- $pod := include "exchange.task" (dict "root" . "args" (list "version") "withoutFiles" true
  "affinity" $affinity "mounts" (list $mount) "volumes" (list $volume)) }}
# Many storage classes bind a claim only when a pod uses it, and `helm --wait` waits for the claim.
# So this Job uses it at once, where the backups will run. It is no hook, because hooks run only
# after that wait. The pod of a Job cannot change, so the Job's name changes with it.
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ .Release.Name }}-bind-{{ sha256sum $pod | trunc 10 }}
  labels: {{- include "exchange.labels" . | nindent 4 }}
spec:
  template: {{- $pod | nindent 4 }}
---
{{- end }}
{{- end }}
# The Job reads the first voter's volume, which only pods on that voter's node can mount.
apiVersion: batch/v1
kind: CronJob
metadata:
  name: {{ $name }}
  labels: {{- include "exchange.labels" . | nindent 4 }}
spec:
  schedule: {{ quote .Values.backup.schedule }}
  concurrencyPolicy: Forbid
  # A pod that has ended would keep its claims from being deleted.
  successfulJobsHistoryLimit: 0
  jobTemplate:
    spec:
      backoffLimit: 2
      activeDeadlineSeconds: 72000
      template:
        {{- include "exchange.task" (dict "root" .
          "args" (list "backup" "-o" "/var/backups/exchange/replica-1" "--keep" (toString (int .Values.backup.keep)))
          "affinity" $affinity
          "mounts" (list (dict "name" "data" "mountPath" "/var/lib/exchange") $mount)
          "volumes" (list (dict "name" "data" "persistentVolumeClaim" (dict "claimName" (print "data-" $voter))) $volume)
          ) | nindent 8 }}
{{- end }}
