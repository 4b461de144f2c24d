{{- if include "exchange.guarded" . }}
{{- $name := printf "%s.%s.exchange" .Release.Name .Release.Namespace }}
{{- $controller := "'system:serviceaccount:kube-system:statefulset-controller'" }}
{{- /* Helm makes the policy after it has changed the StatefulSets. */}}
{{- if not (lookup "admissionregistration.k8s.io/v1" "ValidatingAdmissionPolicy" "" $name) }}
  {{- with lookup "apps/v1" "StatefulSet" .Release.Namespace (print .Release.Name "-voter") }}
    {{- if lt (int .status.readyReplicas) (int .spec.replicas) }}
      {{- fail "a voter is not ready, and this release has no admission policy yet that would hold the update back; repair that voter first, or set updates=manual" }}
    {{- end }}
  {{- end }}
{{- end }}
# The StatefulSet controller replaces pods without regard to the disruption budget, and to the pods
# with lower numbers. This policy refuses such a deletion, and the controller tries again later.
#
# The policy and its bindings outlive the release. An API server whose last binding for a kind of
# parameter was deleted shows later bindings old objects, until it restarts.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: {{ $name }}
  labels: {{- include "exchange.labels" . | nindent 4 }}
  annotations:
    helm.sh/resource-policy: keep
spec:
  failurePolicy: Fail
  paramKind: {apiVersion: apps/v1, kind: StatefulSet}
  matchConstraints:
    namespaceSelector:
      matchLabels:
        kubernetes.io/metadata.name: {{ quote .Release.Namespace }}
    objectSelector:
      matchLabels: {{- include "exchange.selector" . | nindent 8 }}
    resourceRules:
      - {apiGroups: [""], apiVersions: [v1], resources: [pods], operations: [DELETE]}
  matchConditions:
    - name: the-pod-is-of-a-set
      expression: >-
        'statefulset.kubernetes.io/pod-name' in oldObject.metadata.labels &&
        !has(oldObject.metadata.deletionTimestamp)
    - name: the-set-stays
      expression: params != null && params.spec.replicas > 0 && !has(params.metadata.deletionTimestamp)
    # The controller may see the end of `updates: manual` before this policy does.
    - name: kubernetes-updates-the-set
      expression: >-
        request.userInfo.username == {{ $controller }} ||
        params != null && params.spec.updateStrategy.type == 'RollingUpdate'
  variables:
    - name: controller
      expression: request.userInfo.username == {{ $controller }}
    # A pod whose node was deleted has failed, and still has the condition Ready.
    - name: live
      expression: oldObject.status.?phase.orValue('') == 'Running'
    - name: ready
      expression: variables.live && oldObject.status.?conditions.orValue([]).exists(c, c.type == 'Ready' && c.status == 'True')
    - name: runs
      expression: >-
        variables.live &&
        oldObject.status.?containerStatuses.orValue([]).exists(c, c.name == 'exchange' && c.?started.orValue(false))
    - name: wanted
      expression: int(oldObject.metadata.name.substring(size(params.metadata.name) + 1)) < params.spec.replicas
    # The controller deletes the first pod before it writes the new revision into the status.
    - name: outdated
      expression: >-
        params.status.?observedGeneration.orValue(0) != params.metadata.generation ||
        params.status.?updateRevision.orValue('') != oldObject.metadata.labels[?'controller-revision-hash'].orValue('')
    # Such a pod has the values of the last complete update, so its container may only be restarting.
    - name: proven
      expression: >-
        variables.live && variables.wanted &&
        params.status.?currentRevision.orValue('') == oldObject.metadata.labels[?'controller-revision-hash'].orValue('')
    # A replica that runs may be unready only because the others are away, and they need it to
    # continue. So the controller leaves it alone too. An operator may delete it.
    - name: needed
      expression: >-
        variables.controller ? variables.ready || variables.runs || variables.proven :
        variables.ready && variables.outdated
  validations:
    - expression: variables.wanted || !variables.ready
      reason: Forbidden
      message: this pod is still a member of the exchange; remove it with `exchange admin member remove`
    - expression: >-
        !variables.needed || params.status.?readyReplicas.orValue(0) >= params.spec.replicas
      reason: Forbidden
      message: the update waits, because a pod of this StatefulSet is not ready; repair or delete that pod
{{- range $role := list "voter" "gateway" }}
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: {{ $role }}.{{ $name }}
  labels: {{- include "exchange.labels" $ | nindent 4 }}
  annotations:
    helm.sh/resource-policy: keep
spec:
  policyName: {{ $name }}
  validationActions: [Deny]
  paramRef:
    name: {{ $.Release.Name }}-{{ $role }}
    namespace: {{ quote $.Release.Namespace }}
    parameterNotFoundAction: Allow
  matchResources:
    objectSelector:
      matchLabels:
        app.kubernetes.io/component: {{ $role }}
{{- end }}
{{- end }}
