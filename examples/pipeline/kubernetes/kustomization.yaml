apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources: [cluster.yaml, topics.yaml, users.yaml, programs.yaml]
images:
- {name: wiki-pipeline, newName: registry.example.com/wiki-pipeline, newTag: "1"}
