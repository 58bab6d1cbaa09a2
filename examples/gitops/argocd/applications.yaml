# The operator, and one application for each environment of ../fleet. Replace the repository, the image and its tag.
apiVersion: argoproj.io/v1alpha1
kind: Application
metadata:
  name: ottla-operator
  namespace: argocd
spec:
  project: default
  source:
    repoURL: https://git.example.com/platform/ottla.git
    targetRevision: main
    path: charts/ottla
    helm:
      releaseName: ottla
      valuesObject:
        image:
          repository: registry.example.com/ottla
          tag: 0.6.0-3f9a1c0b7e52     # replace it with the tag that you pushed (docs/start/kubernetes.md)
  destination: {server: https://kubernetes.default.svc, namespace: ottla}
  syncPolicy:
    automated: {selfHeal: true}       # no pruning: a pruned CRD takes all its resources with it
    syncOptions: [CreateNamespace=true]
---
apiVersion: argoproj.io/v1alpha1
kind: ApplicationSet
metadata:
  name: kafka
  namespace: argocd
spec:
  generators:
  - list:
      elements:
      - {environment: development}
      - {environment: staging}
      - {environment: production}
  syncPolicy:
    preserveResourcesOnDeletion: true # removing an environment here does not delete its cluster and topics
  template:
    metadata:
      name: "kafka-{{environment}}"
    spec:
      project: default
      source:
        repoURL: https://git.example.com/platform/ottla.git
        targetRevision: main
        path: "examples/gitops/fleet/{{environment}}"
      destination: {server: https://kubernetes.default.svc, namespace: "kafka-{{environment}}"}
      syncPolicy:
        automated: {selfHeal: true, prune: true}    # a user that leaves Git loses its access; a topic keeps its records
        retry: {limit: 10}            # the first sync may precede the CRDs
