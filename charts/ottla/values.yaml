# For a parent chart's `condition: ottla.enabled`. This chart does not read it.
enabled: true
# Name of the operator's Deployment and prefix of the chart's other objects. Defaults to a name made of the
# release name and the chart name or alias.
fullnameOverride: ""

# Image of the operator, and of new clusters that do not set spec.image.
image:
  repository: docker.io/library/ottla
  # Defaults to the chart's appVersion.
  tag: ""
  pullPolicy: IfNotPresent
# If true, existing clusters without spec.image are also upgraded to this image, one cluster at a time. If
# false, upgrading the operator does not restart any Kafka pods.
upgradeClusters: false
# If true, a KafkaUser or KafkaConnect may read only Secrets with the label ottla.dev/readable=true.
requireSecretLabel: false
# Image pull secrets for the operator and the Kafka pods, for example [{name: my-registry}]. Each Secret must
# also exist in the namespace of every cluster.
imagePullSecrets: []

# Namespaces that the operator watches. If empty, it watches all namespaces. If set, the operator gets a Role
# in each listed namespace instead of a ClusterRole. The namespaces must already exist.
watchNamespaces: []
# With watchNamespaces, adds a ClusterRole that only allows the operator to read Nodes, PersistentVolumes and CRDs.
# Clusters with spec.rack, storage.autoReplace or a listener's nodeAddressType require it. Without watchNamespaces,
# the operator always has these permissions.
readNodes: false
# Grants the operator `delete` on Secrets and ServiceAccounts. It deletes none, but OpenShift requires the
# permission to change their owner, as after a restore. You can set it to false unless the API server has the
# admission plugin OwnerReferencesPermissionEnforcement.
deleteSecretsAndServiceAccounts: true
# Adds Ottla's resources to Kubernetes' view, edit and admin roles. Defaults to true, and to false with
# watchNamespaces.
aggregateRoles: null

crds:
  # Installs the CRDs. They are upgraded with the chart and kept on uninstall. Set to false if you manage the
  # CRDs separately, for example from the repository's crds/ directory.
  enabled: true

# Number of operator pods. One is elected leader; a standby takes over within seconds if the leader's node
# fails.
replicas: 1
# Name of the leader election Lease. By default the first operator in a namespace uses ottla-operator, and
# any other uses <its Deployment>-leader.
leaseName: ""
# Each time must be shorter than the one before it. Raise the first two if a write to the API server can take
# half of the deadline.
lease:
  # A standby takes over after this time without a renewal.
  durationSeconds: 15
  # A leader exits after this time without a renewal.
  renewDeadlineSeconds: 10
  renewIntervalSeconds: 5

# A topic is deleted this long after its KafkaTopic, and kept if its cluster is deleted or another KafkaTopic
# declares it meanwhile.
topicDeletionDelaySeconds: 15

timeouts:
  # A request to the API server fails after this time.
  requestSeconds: 30
  # A reconciliation is cancelled and retried after this time.
  reconcileSeconds: 180

# Log filter: a level, or comma-separated target=level pairs.
log: info
# Additional environment variables of the operator, as in a container's env.
extraEnv: []

# The operator requests little CPU, so it can respond late on a busy node. It is restarted after about a minute
# of failures.
livenessProbe: {periodSeconds: 10, timeoutSeconds: 10, failureThreshold: 6}
readinessProbe: {periodSeconds: 2, timeoutSeconds: 5, failureThreshold: 3}

# Both limits are set, because a ResourceQuota may require them.
resources:
  requests: {cpu: 10m, memory: 64Mi}
  limits: {cpu: "1", memory: 256Mi}

serviceAccount:
  annotations: {}

# Additional labels of all objects and pods of the chart, except the CRDs. They replace none of the chart's own.
commonLabels: {}
podAnnotations: {}
podLabels: {}
nodeSelector: {}
tolerations: []
affinity: {}
priorityClassName: ""
# Spreads the operator's replicas. A constraint without a labelSelector selects the operator's pods.
topologySpreadConstraints: []
# A PodDisruptionBudget for the operator's replicas.
podDisruptionBudget:
  enabled: false
  maxUnavailable: 1

metrics:
  # PodMonitors for the operator, brokers, agents, schema registries, and Connect and mirror workers. Requires the Prometheus Operator CRDs.
  podMonitor:
    enabled: false
    labels: {}
    interval: 30s
  # A PrometheusRule with the alerts of rules/alerts.yaml. Requires the Prometheus Operator CRDs.
  prometheusRule:
    enabled: false
    labels: {}
    # Additional labels of every alert, for routing.
    alertLabels: {}
    # Names of alerts to leave out.
    disabled: []
    # Where docs/runbooks/alerts.md is published. Each alert links to its entry there.
    runbookUrl: ""
  # A ConfigMap for each Grafana dashboard in dashboards/.
  dashboards:
    enabled: false
    # Defaults to the release's namespace.
    namespace: ""
    # The labels that Grafana's sidecar selects by. Defaults to {grafana_dashboard: "1"}.
    labels: {}
    annotations: {}

# The web console, for all clusters in the watched namespaces. It shares the operator's image and scheduling.
console:
  enabled: false
  # Lets users produce, reset offsets, restart connectors and change topics that no resource owns, as far as their ACLs allow.
  allowWrites: false
  # Shows clusters whose listeners have no authentication to everyone who reaches the console.
  allowAnonymous: false
  # The identity providers at which people may sign in, and the namespaces whose clusters may receive their tokens:
  # [{issuer: "https://id.example.com/realms/company", namespaces: [kafka]}]
  signIn: []
  # Host names under which users reach the console, besides localhost, its Service and ingress.host.
  hosts: []
  # A Secret with tls.crt and tls.key. With it, the console serves HTTPS.
  tlsSecret: ""
  ingress:
    # With a host, the chart creates an Ingress.
    host: ""
    className: ""
    # The Secret with the certificate of the host. Required, because users send passwords.
    tlsSecret: ""
    annotations: {}
  resources:
    requests: {cpu: 10m, memory: 64Mi}
    limits: {cpu: "1", memory: 512Mi}
