# The operator, and one Kustomization for each environment of ../fleet. Replace the repository, the image and its tag.
# Flux reads the conditions of Ottla's resources itself, so `wait: true` needs no custom health check.
apiVersion: source.toolkit.fluxcd.io/v1
kind: GitRepository
metadata: {name: ottla, namespace: flux-system}
spec:
  url: https://git.example.com/platform/ottla.git
  ref: {branch: main}
  interval: 5m
---
apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata: {name: ottla, namespace: flux-system}
spec:
  releaseName: ottla
  targetNamespace: ottla
  interval: 10m
  install: {createNamespace: true}
  chart:
    spec:
      chart: charts/ottla
      reconcileStrategy: Revision     # otherwise Flux ignores new CRDs and rules until the chart's version changes
      sourceRef: {kind: GitRepository, name: ottla}
  values:
    image:
      repository: registry.example.com/ottla
      tag: 0.6.0-3f9a1c0b7e52     # replace it with the tag that you pushed (docs/start/kubernetes.md)
---
apiVersion: kustomize.toolkit.fluxcd.io/v1
kind: Kustomization
metadata: {name: kafka-development, namespace: flux-system}
spec:
  sourceRef: {kind: GitRepository, name: ottla}
  path: examples/gitops/fleet/development
  prune: true                         # a user that leaves Git loses its access; a topic keeps its records
  wait: true
  interval: 10m
  retryInterval: 30s                  # the first attempt may precede the CRDs
  timeout: 30m                        # long enough for a rolling restart
---
apiVersion: kustomize.toolkit.fluxcd.io/v1
kind: Kustomization
metadata: {name: kafka-staging, namespace: flux-system}
spec:
  sourceRef: {kind: GitRepository, name: ottla}
  path: examples/gitops/fleet/staging
  dependsOn: [{name: kafka-development}]
  prune: true                         # a user that leaves Git loses its access; a topic keeps its records
  wait: true
  interval: 10m
  retryInterval: 30s                  # the first attempt may precede the CRDs
  timeout: 30m                        # long enough for a rolling restart
---
apiVersion: kustomize.toolkit.fluxcd.io/v1
kind: Kustomization
metadata: {name: kafka-production, namespace: flux-system}
spec:
  sourceRef: {kind: GitRepository, name: ottla}
  path: examples/gitops/fleet/production
  dependsOn: [{name: kafka-staging}]  # a change reaches production once staging is Ready with it
  prune: true                         # a user that leaves Git loses its access; a topic keeps its records
  wait: true
  interval: 10m
  retryInterval: 30s                  # the first attempt may precede the CRDs
  timeout: 30m                        # long enough for a rolling restart
