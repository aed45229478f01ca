# See docs/guides/containers.md.
image:
  repository: weir
  # The default is the chart's appVersion.
  tag: ""
  pullPolicy: IfNotPresent
  pullSecrets: []

# The number of nodes. Run 'weir cluster decommission' for the highest node before you lower it.
replicas: 3
# The number of nodes that form the cluster as its voters. Use 'weir cluster voters' to change the voters later.
initialVoters: 3
# A UUID. The default is derived from the namespace and the release name, so a reinstallation accepts the old volumes.
clusterId: ""

tls:
  # Node N reads tls.crt, tls.key and ca.crt from the secret RELEASE-N-tls.
  # Without TLS, anyone who can reach the pods has full access.
  enabled: true

# Keys of docs/reference/configuration.md, such as "num.partitions: 6". $(WEIR_NODE_ID) is replaced in values.
config: {}
# Keys whose values are read from existing secrets, such as "schema.registry.url: {name: registry, key: url}".
secretConfig: {}
# Additional environment variables in the format of a pod, for example from secrets.
env: []

storage:
  size: 20Gi
  # The default is the cluster's default storage class.
  className: ""

# The heap is sized from the memory limit.
resources:
  requests:
    cpu: 500m
    memory: 2Gi
  limits:
    memory: 2Gi

# The service RELEASE-bootstrap, which gives clients one address.
service:
  type: ClusterIP
  annotations: {}

# Closes the quorum and internal ports to everything but the nodes.
networkPolicy:
  enabled: true
  # The sources that may reach the client and console ports, and the metrics port, as NetworkPolicy peers. An empty list
  # allows all.
  clientsFrom: []
  metricsFrom: []

# With OnDelete, you replace the pods yourself after a change.
updateStrategy: RollingUpdate

# Whether each pod needs its own Kubernetes node. Set it to false only for trials.
requireSeparateHosts: true
zones:
  # Spreads the pods over the zones: "preferred", "required" or "none". With "required", a pod waits rather than
  # unbalance the zones, and every Kubernetes node needs the label topology.kubernetes.io/zone.
  spread: preferred
  # The pod label that sets broker.rack, or "" for none. Kubernetes 1.35 and newer copy this one from the pod's node. A
  # pod without the label has no rack.
  rackLabel: topology.kubernetes.io/zone
nodeSelector: {}
tolerations: []
# If set, replaces the constraint of zones.spread.
topologySpreadConstraints: []
priorityClassName: ""
podAnnotations: {}
podLabels: {}

podSecurityContext:
  runAsNonRoot: true
  runAsUser: 10001
  runAsGroup: 10001
  fsGroup: 10001
  # Otherwise Kubernetes changes the group of every segment file at each start.
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile:
    type: RuntimeDefault

# While true, running pods are left alone, and a pod that you delete returns without starting its node. This is for
# commands that need a stopped node, such as 'weir recover-quorum'.
maintenance: false
