# Each environment's `namespace` renames it.
apiVersion: v1
kind: Namespace
metadata:
  name: kafka
  annotations:                        # deleting a namespace deletes its PVCs
    kustomize.toolkit.fluxcd.io/prune: disabled
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
