# See docs/guides/containers.md.

# For "condition: weir.enabled" in a parent chart. This chart does not read it.
enabled: true

# NAME, the name of the objects, is the release's name. In a dependency it is RELEASE-weir, and with nameOverride it is
# RELEASE-OVERRIDE. fullnameOverride sets all of it. Do not change these later: the volumes belong to the name.
nameOverride: ""
fullnameOverride: ""
namespaceOverride: ""
# Labels for the pods and all objects of the chart.
commonLabels: {}

image:
  repository: weir
  # The default is the chart's appVersion.
  tag: ""
  # Pins the image, as in "sha256:...".
  digest: ""
  pullPolicy: IfNotPresent
  pullSecrets: []

# The number of nodes. Run 'weir cluster decommission' for the highest node before you lower it.
replicas: 3
# The number of nodes that form the cluster as its voters. Use 'weir cluster voters' to change the voters later.
initialVoters: 3
# A UUID. By default, the nodes generate one when they form the cluster, and keep it on their volumes.
clusterId: ""

tls:
  # Node N reads tls.crt, tls.key and ca.crt from the secret NAME-N-tls.
  # Without TLS, anyone who can reach the pods has full access.
  enabled: true

# Keys of docs/reference/configuration.md, such as "num.partitions: 6". $(WEIR_NODE_ID) is replaced in values.
config: {}
# Keys whose values are read from existing secrets, such as "schema.registry.url: {name: registry, key: url}".
secretConfig: {}
# Additional environment variables in the format of a pod, such as JAVA_TOOL_OPTIONS. config and secretConfig take
# precedence.
env: []
# Config maps and secrets with further variables. They cannot replace a variable that the chart sets.
envFrom: []

# Kubernetes does not let an upgrade change these values. The guide explains how to enlarge the volumes.
storage:
  size: 20Gi
  # The default is the cluster's default storage class.
  className: ""
  annotations: {}

# Credentials for tiered storage; see docs/guides/storage.md#tiered-storage. The bucket itself is a setting of the running
# cluster. For an IAM role, leave this empty and annotate serviceAccount.
tieredStorage:
  # An existing secret with the keys AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY.
  credentialsSecret: ""
  # The default for remote.storage.region, and the region in which a role is assumed.
  region: ""

# The heap is sized from the memory limit.
resources:
  requests:
    cpu: 500m
    memory: 2Gi
  limits:
    memory: 2Gi

# The service NAME-bootstrap, which gives Kafka and gRPC clients one address. It includes unready pods.
service:
  type: ClusterIP
  annotations: {}
  # A fixed port for NodePort or LoadBalancer. With 0, Kubernetes chooses one.
  nodePort: 0
  loadBalancerSourceRanges: []
  loadBalancerClass: ""
  externalTrafficPolicy: ""
  # Allows NodePort and LoadBalancer although the client port does not require TLS. Everyone who can reach the service
  # then has full access. The chart cannot check an ingress or a service that you add yourself.
  allowInsecure: false

# The service for clients of the schema registry, many of which do not retry. It includes only ready pods. It leads to
# the same port as the service above, and its values have the same meaning.
registryService:
  # The default is NAME-registry.
  name: ""
  type: ClusterIP
  annotations: {}
  nodePort: 0
  loadBalancerSourceRanges: []
  loadBalancerClass: ""
  externalTrafficPolicy: ""
  allowInsecure: false

# Weir needs no permissions in the Kubernetes API.
serviceAccount:
  create: false
  # The default is NAME if the account is created, and otherwise the namespace's default account.
  name: ""
  annotations: {}
  # For additional containers that use the Kubernetes API.
  automountToken: false

# Needs the Prometheus Operator.
serviceMonitor:
  enabled: false
  # The labels by which your Prometheus selects its monitors.
  labels: {}
  # Such as "30s". The default is that of Prometheus.
  interval: ""
  # A secret with ca.crt, tls.crt and tls.key of a user who may describe the cluster. Needed if the metrics use TLS.
  profileSecret: ""
  # The operator's TLS settings, instead of profileSecret. Needed with client.tls.dir.
  tlsConfig: {}
  # Also scrapes the series of kafka-exporter, for existing dashboards. Stop that exporter first.
  kafkaExporter: false
  metricRelabelings: []

# Allows an eviction only while all other nodes are ready.
podDisruptionBudget:
  enabled: true

# Closes the quorum and internal ports to everything but the nodes.
networkPolicy:
  enabled: true
  # The sources that may reach the client and console ports, and the metrics port, as NetworkPolicy peers. An empty list
  # allows all.
  clientsFrom: []
  metricsFrom: []
  # Additional ingress rules, for example for the port of a sidecar or a Java agent.
  extraIngress: []

# With OnDelete, you replace the pods yourself after a change.
updateStrategy: RollingUpdate
# The time that a node has to shut down. The pod gets 5 seconds more, in which it first leaves the registry's service.
terminationGracePeriodSeconds: 60

# Only the timing can be changed, so that a node is never restarted for being unready.
startupProbe: {periodSeconds: 2, timeoutSeconds: 5, failureThreshold: 900}
livenessProbe: {periodSeconds: 10, timeoutSeconds: 5, failureThreshold: 6}
readinessProbe: {periodSeconds: 3, timeoutSeconds: 5, failureThreshold: 1}

# Whether each pod needs its own Kubernetes node. Set it to false only for trials.
requireSeparateHosts: true
zones:
  # Spreads the pods over the zones: "preferred", "required" or "none". With "required", a pod waits rather than
  # unbalance the zones, and every Kubernetes node needs the label topology.kubernetes.io/zone.
  spread: preferred
  # The pod label that sets broker.rack, or "" for none. Kubernetes 1.35 and newer copy this one from the pod's node. A
  # pod without the label has no rack.
  rackLabel: topology.kubernetes.io/zone
# Applies in addition to requireSeparateHosts.
affinity: {}
nodeSelector: {}
tolerations: []
# If set, replaces the constraint of zones.spread.
topologySpreadConstraints: []
priorityClassName: ""
podAnnotations: {}
podLabels: {}
statefulSetAnnotations: {}

# Additions to the pod, in its format. extraVolumeMounts applies to the node's container.
extraVolumes: []
extraVolumeMounts: []
initContainers: []
extraContainers: []
# Complete objects to install with the release, such as the certificates of cert-manager.
extraObjects: []

# On OpenShift, set runAsUser, runAsGroup and fsGroup to null.
podSecurityContext:
  runAsNonRoot: true
  runAsUser: 10001
  runAsGroup: 10001
  fsGroup: 10001
  # Otherwise Kubernetes changes the group of every segment file at each start.
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile:
    type: RuntimeDefault
# Overrides for the node's container, which has a read-only root, no capabilities and no privilege escalation.
securityContext: {}

# While true, running pods are left alone, and a pod that you delete returns without starting its node. This is for
# commands that need a stopped node, such as 'weir recover-quorum'.
maintenance: false
