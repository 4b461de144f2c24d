{{/* The pods of the replicas and of the Jobs have these parts in common. */}}

{{- define "exchange.podBasics" -}}
automountServiceAccountToken: false
enableServiceLinks: false
securityContext:
  runAsNonRoot: true
  runAsUser: 999
  runAsGroup: 999
  fsGroup: 999
  # Otherwise each start would open the journal's files to the group.
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: {type: RuntimeDefault}
{{- with .Values.image.pullSecrets }}
imagePullSecrets:
  {{- range . }}
  - name: {{ quote . }}
  {{- end }}
{{- end }}
{{- end }}

{{- define "exchange.containerBasics" -}}
image: {{ printf "%s:%s" .Values.image.repository .Values.image.tag | quote }}
imagePullPolicy: {{ .Values.image.pullPolicy }}
securityContext:
  readOnlyRootFilesystem: true
  allowPrivilegeEscalation: false
  capabilities: {drop: [ALL]}
{{- end }}

{{- define "exchange.fileMounts" -}}
- {name: tmp, mountPath: /tmp}
- {name: config, mountPath: /etc/exchange, readOnly: true}
- {name: members-tls, mountPath: /etc/exchange-members, readOnly: true}
{{- if include "exchange.clientsSecret" . }}
- {name: clients-tls, mountPath: /etc/exchange-clients, readOnly: true}
{{- end }}
{{- end }}

{{- define "exchange.fileVolumes" -}}
- name: tmp
  emptyDir: {}
- name: config
  secret: {secretName: {{ include "exchange.configSecret" . }}, defaultMode: 288} # mode 0440
- name: members-tls
  secret: {secretName: {{ include "exchange.membersSecret" . | quote }}, defaultMode: 288}
{{- with include "exchange.clientsSecret" . }}
- name: clients-tls
  secret: {secretName: {{ quote . }}, defaultMode: 288}
{{- end }}
{{- end }}
