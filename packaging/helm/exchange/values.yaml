# The values of the chart. docs/operate/kubernetes.md explains them by task.

# The image from packaging/Containerfile, in a registry that your cluster can read.
image:
  repository: exchange
  tag: latest
  pullPolicy: IfNotPresent
  pullSecrets: []

# Who replaces the pods after a change. automatic: Kubernetes does, and an admission policy holds it
# back while a pod is not ready. That needs the right to make ValidatingAdmissionPolicies, and
# Kubernetes 1.30. manual, and on older versions: you delete the pods, one at a time.
updates: automatic

# true turns dangerous defaults into refusals (docs/operate/strict.md), and is recommended. A new
# release then waits until you create its market with the command that Helm prints.
strict: false

# The voters have the ids 1, 2, 3 and so on.
voters:
  count: 3
  # required: each voter needs a node of its own. preferred: voters share nodes if they must.
  separateNodes: preferred
  # After a change of the size, Helm prints the command that lets the volumes grow.
  storage:
    size: 50Gi
    className: ""
  # A replica fits its tables to the memory limit. A CPU limit would stall the leader.
  resources:
    requests: {cpu: "1", memory: 4Gi}
    limits: {memory: 4Gi}
  nodeSelector: {}
  tolerations: []
  podAnnotations: {}
  priorityClassName: ""

# The gateways are non-voters that serve clients. They have the ids 16, 15, 14 and so on.
gateways:
  count: 0
  separateNodes: preferred
  storage:
    size: 50Gi
    className: ""
  resources:
    requests: {cpu: "1", memory: 4Gi}
    limits: {memory: 4Gi}
  nodeSelector: {}
  tolerations: []
  podAnnotations: {}
  priorityClassName: ""

services:
  # Where the Services send clients: all, or gateways.
  clientsAt: all
  orders: {type: ClusterIP, annotations: {}}
  feed: {type: ClusterIP, annotations: {}}
  web: {type: ClusterIP, annotations: {}}

tls:
  # A Secret with tls.crt, tls.key and ca.crt for the replicas' connections to each other.
  # Empty: the chart makes one, and keeps it.
  membersSecret: ""
  # A Secret with tls.crt and tls.key for the clients' ports. Empty: clients use no TLS.
  clientsSecret: ""
  # Allows a Service other than ClusterIP without clientsSecret.
  allowPlain: false

# The DNS domain of the Kubernetes cluster.
clusterDomain: cluster.local

# Settings of the configuration file (docs/operate/configuration.md), as YAML. Write decimals in quotation
# marks. The chart sets id, dir, provider, rolled_out, members and the files for TLS.
config:
  durability: disk
  instruments:
    - {symbol: ABC, tick: "0.01", lot: 1}
  participants: [FIRM1, FIRM2]
  fix_sessions: []
  ouch_accounts: []
