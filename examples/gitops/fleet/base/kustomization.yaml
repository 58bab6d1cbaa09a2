# What all environments share. Each environment patches single fields with JSON patches, because a strategic merge patch
# replaces a whole list of a custom resource, such as spec.pools.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources: [namespace.yaml, cluster.yaml, orders.yaml]
