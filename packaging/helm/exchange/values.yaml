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

# true: each `helm upgrade` applies the reference data in config, by `exchange admin apply`.
# false: that data only bootstraps the market, and you change it with commands.
applyReferenceData: true

# The voters have the ids 1, 2, 3 and so on.
voters:
  count: 3
  # required: each voter needs a node of its own. preferred: voters share nodes if they must, and
  # one node's failure may then take a majority.
  separateNodes: required
  # After a change of the size, Helm prints the command that lets the volumes grow.
  storage:
    size: 200Gi
    className: ""
  # A replica fits its tables to the memory limit. A CPU limit would stall the leader, unless it
  # reserves whole cores: on nodes with the static CPU manager, set it to the request.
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
    size: 200Gi
    className: ""
  resources:
    requests: {cpu: "1", memory: 4Gi}
    limits: {memory: 4Gi}
  nodeSelector: {}
  tolerations: []
  podAnnotations: {}
  priorityClassName: ""

# Backups of the first voter, on a volume of their own.
backup:
  # As in a crontab. Empty: no backups.
  schedule: "0 4 * * *"
  keep: 7
  size: 500Gi
  # A claim of your own, such as one at another site. Empty: the chart makes one of that size.
  claim: ""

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
  # A Secret with tls.crt and tls.key for the clients' ports. Empty: the chart makes one, and keeps it.
  clientsSecret: ""
  # true, without clientsSecret: clients use no TLS, so the network sees their passwords.
  allowPlain: false

# The DNS domain of the Kubernetes cluster.
clusterDomain: cluster.local

# Settings of the configuration file (docs/operate/configuration.md), as YAML. Write decimals in quotation
# marks. The chart sets id, dir, provider, rolled_out, members and the files for TLS.
config:
  durability: disk
  # The chart has no reference data of its own, because Helm would merge it into every release.
  # instruments:
  #   - {symbol: ABC, tick: "0.01", lot: 1}
  # participants: [FIRM1, FIRM2]
