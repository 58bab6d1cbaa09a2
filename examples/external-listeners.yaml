# Three brokers that clients outside Kubernetes reach through one load balancer, with TLS and a password.
#
# Run it on Kubernetes, with the operator and a load balancer controller installed:
#   ottla example external-listeners | kubectl apply -f -
#   kubectl wait kafkausers.ottla.dev/partner --for=condition=Ready --timeout=10m
#   kubectl get secret partner -o jsonpath='{.data.client\.properties}' | base64 -d > client.properties
#   ottla topics list --command-config client.properties
#
# docs/concepts/listeners.md describes the other types: cluster-ip, nodeport, gateway and ingress.
apiVersion: ottla.dev/v1alpha1
kind: KafkaCluster
metadata:
  name: edge
spec:
  pools:
  - name: nodes
    roles: [broker, controller]
    replicas: 3
    storage: {size: 10Gi}
  listeners:
  - name: internal
    port: 9092
    type: internal
    networkPolicyPeers:               # only pods of this namespace, even if others get a grant
    - podSelector: {}
  - name: external
    port: 9094                        # the bootstrap port
    type: loadbalancer
    tls: true
    authentication: {type: scram-sha-512}
    advertised: {basePort: 9100}      # broker 0 has port 9100, broker 1 has 9101, and so on
    service:
      shared: true                    # without this, each broker has a load balancer of its own
      loadBalancerSourceRanges: [10.0.0.0/8]    # replace this with the networks of your clients
---
apiVersion: ottla.dev/v1alpha1
kind: KafkaUser
metadata:
  name: partner
spec:
  cluster: edge
  listener: external                  # its Secret gets this listener's address and CA
  authentication: {type: scram-sha-512}
