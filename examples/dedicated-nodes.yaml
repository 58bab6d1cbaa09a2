# Three brokers on Kubernetes nodes of their own, one broker per node. See docs/concepts/pods.md.
#
# Prepare three nodes, and run it with the operator installed:
#   kubectl label node NODE dedicated=kafka
#   kubectl taint node NODE dedicated=kafka:NoSchedule
#   ottla example dedicated-nodes | kubectl apply -f -
# `ottla up` runs the same file, and ignores the template.
apiVersion: ottla.dev/v1alpha1
kind: KafkaCluster
metadata:
  name: dedicated
spec:
  pools:
  - name: nodes
    roles: [broker, controller]
    replicas: 3
    storage:
      size: 10Gi
      metadata: {labels: {backup: daily}}       # on the PVCs
    resources: {requests: {cpu: 500m}, limits: {memory: 1Gi}}
    template:                                   # merged into the operator's pod
      metadata:
        labels: {team: data}
      spec:
        nodeSelector: {dedicated: kafka}
        tolerations:
        - {key: dedicated, value: kafka, effect: NoSchedule}
        affinity:
          podAntiAffinity:
            requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector: {matchLabels: {ottla.dev/cluster: dedicated}}
        initContainers:
        - name: agent                           # the operator's sidecar
          resources: {requests: {memory: 32Mi}, limits: {memory: 128Mi}}
  listeners:
  - {name: internal, port: 9092, type: internal}
  services: {labels: {team: data}}
  serviceAccount: {labels: {team: data}}
