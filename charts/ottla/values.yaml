# Of the operator, and of new clusters that name none.
image:
  repository: docker.io/library/ottla
  # The chart's appVersion when empty.
  tag: ""
  pullPolicy: IfNotPresent
# Gives it to the clusters that run too, one after the other, unless they have spec.image. Else an upgrade of the operator
# restarts none of their pods.
upgradeClusters: false
# For the operator's pod and the brokers': [{name: my-registry}]. The Secret must be in the namespaces of the clusters
# too.
imagePullSecrets: []

# The namespaces whose resources count; all of them when empty. With a list the operator gets a Role in each of these
# namespaces, which must exist, and no ClusterRole.
watchNamespaces: []
# With such a list: lets the operator read all Kubernetes nodes, by a ClusterRole for that alone. Clusters with spec.rack
# need it. Without a list it may in any case.
readNodes: false

crds:
  # The custom resource definitions: upgraded with the chart, kept when it is uninstalled. Turn it off when they are
  # installed by other means, as from crds/.
  enabled: true

# One leads; a second takes over within seconds when the first one's node fails.
replicas: 1

# Which log lines to write: a level, or target=level pairs separated by commas.
log: info

resources:
  requests: {cpu: 10m, memory: 32Mi}
  limits: {memory: 128Mi}

serviceAccount:
  annotations: {}

podAnnotations: {}
podLabels: {}
nodeSelector: {}
tolerations: []
affinity: {}
priorityClassName: ""

metrics:
  # A PodMonitor of the Prometheus operator, whose definitions must be installed.
  podMonitor:
    enabled: false
    labels: {}
    interval: 30s
