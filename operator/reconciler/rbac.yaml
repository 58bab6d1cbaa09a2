# Everything that the operator may do, and all of it is used. The chart's Roles are made of this; a test compares them.
# Kubernetes asks for `create` beside `patch` when server-side apply makes an object.
# OpenShift (OwnerReferencesPermissionEnforcement) asks for `delete` when an existing object gets another owner, as after
# a restore. The operator itself deletes no Secret, ServiceAccount or NetworkPolicy.

# In each namespace whose resources count: a Role there, or one ClusterRole for all.
watched:
- apiGroups: [ottla.dev]
  resources: [kafkaclusters, kafkaexternalclusters, kafkaconnects, kafkagroups]
  verbs: [get, list, watch]
- apiGroups: [ottla.dev]
  resources: [kafkatopics, kafkamirrorlinks, kafkaschemas, kafkaconnectors]  # patch: finalizers
  verbs: [get, list, watch, patch]
- apiGroups: [ottla.dev]
  resources: [kafkausers]                         # create, delete: the users of links
  verbs: [get, list, watch, create, patch, delete]
- apiGroups: [ottla.dev]
  resources: [kafkaclusters/status, kafkatopics/status, kafkausers/status, kafkamirrorlinks/status, kafkaschemas/status,
    kafkaconnects/status, kafkaconnectors/status, kafkagroups/status, kafkaexternalclusters/status]
  verbs: [patch]
- apiGroups: [""]
  resources: [namespaces]                         # whether topics go with their whole namespace
  verbs: [get]
- apiGroups: [""]
  resources: [secrets]                            # of clusters, users and links; by name, never listed
  verbs: [get, create, patch, delete]
- apiGroups: [""]
  resources: [configmaps]                         # the serial numbers of refused certificates
  verbs: [get, create, patch]
- apiGroups: [""]
  resources: [services]                           # delete: those of a listener that is removed
  verbs: [get, list, watch, create, patch, delete]
- apiGroups: [""]
  resources: [serviceaccounts]
  verbs: [get, list, watch, create, patch, delete]
- apiGroups: [""]
  resources: [resourcequotas, limitranges]        # the default resources of pods must fit them
  verbs: [list]
- apiGroups: [""]
  resources: [persistentvolumeclaims]             # patch: size, marks and owner; delete: of brokers that left for good
  verbs: [get, list, watch, patch, delete]
- apiGroups: [""]
  resources: [pods]                               # patch: the rack of their brokers; delete: restarts of unready ones
  verbs: [get, list, watch, patch, delete]
- apiGroups: [""]
  resources: [pods/eviction]                      # restarts, within the disruption budget
  verbs: [create]
- apiGroups: [apps]
  resources: [statefulsets]                       # delete: of a pool that is removed, without pods and volumes
  verbs: [get, list, watch, create, patch, delete]
- apiGroups: [apps]
  resources: [statefulsets/status]                # currentRevision, which Kubernetes does not advance under OnDelete
  verbs: [patch]
- apiGroups: [apps]
  resources: [deployments]                        # schema registries, and the workers of links
  verbs: [get, create, patch, delete]
- apiGroups: [policy]
  resources: [poddisruptionbudgets]               # delete: the controllers' PDB, when the main one covers all pods
  verbs: [get, list, watch, create, patch, delete]
- apiGroups: [networking.k8s.io]
  resources: [networkpolicies]                    # delete: when the policy is switched off
  verbs: [get, list, watch, create, patch, delete]
- apiGroups: [networking.k8s.io]
  resources: [ingresses]                          # listeners of type ingress
  verbs: [get, list, create, patch, delete]
- apiGroups: [gateway.networking.k8s.io]
  resources: [tlsroutes, tcproutes]               # listeners of type gateway
  verbs: [get, list, create, patch, delete]
- apiGroups: [route.openshift.io]
  resources: [routes]                             # listeners of type route
  verbs: [get, list, create, patch, delete]
- apiGroups: [route.openshift.io]
  resources: [routes/custom-host]                 # Routes whose host is in the spec
  verbs: [create]
- apiGroups: [discovery.k8s.io]
  resources: [endpointslices]                     # the ports of a shared load balancer
  verbs: [get, list, create, patch, delete]
- apiGroups: [cert-manager.io]
  resources: [certificates]                       # listeners with an issuerRef; delete: once it is removed
  verbs: [get, create, patch, delete]
- apiGroups: [events.k8s.io]
  resources: [events]                             # list: why a pod or a PVC makes no progress
  verbs: [list, create, patch]

# Of what is in no namespace: a ClusterRole.
nodes:
- apiGroups: [apiextensions.k8s.io]
  resources: [customresourcedefinitions]          # whether topics go because their definition does
  verbs: [get]
- apiGroups: [""]
  resources: [nodes]                              # the label that names the rack of a broker; nodeAddressType
  verbs: [get, list]                              # list: the machine of a local volume; the zones of clients
- apiGroups: [""]
  resources: [persistentvolumes]                  # storage.autoReplace: the machine of a local volume
  verbs: [get]

# In the operator's own namespace: the lease by which one of several operators leads.
own:
- apiGroups: [coordination.k8s.io]
  resources: [leases]                             # delete: OpenShift requires it to change an object's owner
  verbs: [get, create, update, delete]
- apiGroups: [apps]
  resources: [deployments]                        # its own, as the owner of the lease
  verbs: [get]
