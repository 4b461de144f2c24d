{{- range $role := list "voter" "gateway" }}
{{- $set := get $.Values (print $role "s") }}
{{- $selector := printf "%s\napp.kubernetes.io/component: %s" (include "exchange.selector" $) $role }}
{{- if gt (int $set.count) 0 }}
{{- /* No template of claims can change. NOTES.txt says how the claims themselves grow. */}}
{{- $size := $set.storage.size }}
{{- with lookup "apps/v1" "StatefulSet" $.Release.Namespace (printf "%s-%s" $.Release.Name $role) }}
  {{- $claim := (first .spec.volumeClaimTemplates).spec }}
  {{- $size = $claim.resources.requests.storage }}
  {{- if ne ($claim.storageClassName | default "") $set.storage.className }}
    {{- fail (printf "%ss.storage.className cannot change while the StatefulSet exists; set it back to %q, or see \"Change the volumes\" in docs/operate/kubernetes-updates.md" $role ($claim.storageClassName | default "")) }}
  {{- end }}
{{- end }}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $.Release.Name }}-{{ $role }}
  labels: {{- include "exchange.labels" $ | nindent 4 }}
spec:
  replicas: {{ $set.count }}
  serviceName: {{ $.Release.Name }}-members
  # No replica is ready without the others.
  podManagementPolicy: Parallel
  {{- if include "exchange.guarded" $ }}
  updateStrategy: {type: RollingUpdate, rollingUpdate: {partition: 0}}
  {{- else }}
  updateStrategy: {type: OnDelete, rollingUpdate: null}
  {{- end }}
  minReadySeconds: 5
  selector:
    matchLabels: {{- $selector | nindent 6 }}
  template:
    metadata:
      labels: {{- $selector | nindent 8 }}
        exchange/chart: "3"
      {{- with $set.podAnnotations }}
      annotations: {{- toYaml . | nindent 8 }}
      {{- end }}
    spec:
      {{- include "exchange.podBasics" $ | nindent 6 }}
      # A leader hands over at SIGTERM.
      terminationGracePeriodSeconds: 30
      {{- with $set.priorityClassName }}
      priorityClassName: {{ quote . }}
      {{- end }}
      nodeSelector: {{- toYaml $set.nodeSelector | nindent 8 }}
      tolerations: {{- toYaml $set.tolerations | nindent 8 }}
      {{- $apart := dict "topologyKey" "kubernetes.io/hostname" "labelSelector" (dict "matchLabels" (fromYaml $selector)) }}
      affinity:
        podAntiAffinity:
          {{- if eq $set.separateNodes "required" }}
          requiredDuringSchedulingIgnoredDuringExecution: {{- list $apart | toYaml | nindent 12 }}
          {{- else }}
          preferredDuringSchedulingIgnoredDuringExecution:
            {{- list (dict "weight" 100 "podAffinityTerm" $apart) | toYaml | nindent 12 }}
          {{- end }}
      containers:
        - name: exchange
          {{- include "exchange.containerBasics" $ | nindent 10 }}
          args: [serve, -c, /etc/exchange/$(POD).toml]
          env:
            - name: POD
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
          ports:
            {{- range $key, $port := include "exchange.ports" $ | fromYaml }}
            - {name: {{ replace "_" "-" $key }}, containerPort: {{ $port }}}
            {{- end }}
          # A replica may take an hour to read a large journal.
          startupProbe:
            httpGet: {path: /healthz, port: http}
            periodSeconds: 2
            failureThreshold: 1800
          livenessProbe:
            httpGet: {path: /healthz, port: http}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 3
          # Ready means caught up, so that an update and the disruption budget wait for it.
          readinessProbe:
            httpGet: {path: /readyz, port: http}
            periodSeconds: 2
            failureThreshold: 2
          resources: {{- toYaml $set.resources | nindent 12 }}
          volumeMounts:
            - {name: data, mountPath: /var/lib/exchange}
            - {name: shm, mountPath: /dev/shm}
            {{- include "exchange.fileMounts" $ | nindent 12 }}
      volumes:
        {{- include "exchange.fileVolumes" $ | nindent 8 }}
        # The journal's entries that are not on disk yet survive a killed container here. They need
        # more than the 64 MiB that a pod has by default.
        - name: shm
          emptyDir: {medium: Memory, sizeLimit: 256Mi}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        {{- with $set.storage.className }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources:
          requests:
            storage: {{ quote $size }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ $.Release.Name }}-{{ $role }}
  labels: {{- include "exchange.labels" $ | nindent 4 }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {{- $selector | nindent 6 }}
{{- end }}
{{- end }}
